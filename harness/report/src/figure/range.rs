//! Chooses the axis ranges of each panel.

use super::plot::{Curve, Panel, Plot};
use super::scale::{MIN_RANGE, coordinate};

/// A range of coordinates (logarithms on a logarithmic axis).
pub(crate) type Range = (f64, f64);

/// A panel that would use less than this fraction of a shared linear range gets its own range.
const MIN_SHARED_FRACTION: f64 = 0.2;

/// The ranges of one axis over all panels.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Ranges {
    /// One for each panel.
    pub(crate) per_panel: Vec<Range>,
    /// Whether they are all the same.
    pub(crate) shared: bool,
}

/// Returns the horizontal ranges.
pub(crate) fn horizontal(plot: &Plot) -> Ranges {
    let range_of = |panel: &Panel| {
        let curves = panel.curves.iter();
        let points = curves.flat_map(|curve| &curve.points);
        let drawn = points.filter(|(_, y)| coordinate(y.median, plot.y_log).is_some());
        let diverged = panel.measured().flat_map(|it| plot.diverged_settings(it));
        let positions = drawn.map(|(x, _)| *x).chain(diverged);
        extent(positions.filter_map(|x| coordinate(x, plot.x_log)))
    };
    arrange(plot, range_of, plot.x_limits, plot.x_log, 0.02)
}

/// Returns the vertical ranges.
pub(crate) fn vertical(plot: &Plot) -> Ranges {
    let range_of = |panel: &Panel| vertical_extent(plot, panel);
    arrange(plot, range_of, plot.y_limits, plot.y_log, 0.04)
}

/// Returns the range of all measured medians. Bands and overlays extend it by at most half, so that an outlier or a
/// loose bound cannot flatten the curves. An overlay that would be entirely invisible is shown in full.
fn vertical_extent(plot: &Plot, panel: &Panel) -> Option<Range> {
    let log = plot.y_log;
    let y_coordinate = |x: f64, y: f64| {
        coordinate(x, plot.x_log)?;
        coordinate(y, log)
    };
    let medians = |curve: &Curve| {
        let points = curve.points.iter();
        extent(points.filter_map(|(x, y)| y_coordinate(*x, y.median)))
    };
    let (overlays, measured): (Vec<&Curve>, Vec<&Curve>) = panel
        .curves
        .iter()
        .partition(|curve| curve.overlay.is_some());
    let overlays: Vec<Range> = overlays.into_iter().filter_map(medians).collect();
    let core = union(measured.iter().copied().filter_map(medians));
    let Some((low, high)) = core else {
        return union(overlays);
    };
    let bands = measured
        .iter()
        .flat_map(|curve| &curve.points)
        .flat_map(|(x, y)| [y_coordinate(*x, y.low), y_coordinate(*x, y.high)]);
    let min_extension = if log {
        0.5
    } else {
        (high.abs() + low.abs()) * 0.02
    };
    let extension = ((high - low) / 2.0).max(min_extension);
    let near = (low - extension, high + extension);
    let clamped = |range: Range| (range.0.clamp(near.0, near.1), range.1.clamp(near.0, near.1));
    let others = overlays.into_iter().map(|range| {
        let is_hidden = range.1 < near.0 || range.0 > near.1;
        if is_hidden { range } else { clamped(range) }
    });
    let bands = extent(bands.flatten()).map(clamped);
    union(others.chain(bands).chain([(low, high)]))
}

/// Returns the range of each panel. The manifest's limits can widen it but never clip it.
fn arrange(
    plot: &Plot,
    range_of: impl Fn(&Panel) -> Option<Range>,
    limits: Option<(f64, f64)>,
    log: bool,
    padding: f64,
) -> Ranges {
    let given = limits.and_then(|(a, b)| Some((coordinate(a, log)?, coordinate(b, log)?)));
    let extents: Vec<Option<Range>> = plot
        .panels
        .iter()
        .map(range_of)
        .map(|range| union(range.into_iter().chain(given)))
        .collect();
    let common = union(extents.iter().flatten().copied()).unwrap_or((0.0, 1.0));
    let length = common.1 - common.0;
    let fills = |(low, high): &Range| high - low >= MIN_SHARED_FRACTION * length;
    let shared = if plot.has_large_panels {
        extents.len() == 1
    } else {
        log || extents.iter().flatten().all(fills)
    };
    let range =
        |extent: Option<Range>| padded(extent.filter(|_| !shared).unwrap_or(common), padding);
    Ranges {
        per_panel: extents.into_iter().map(range).collect(),
        shared,
    }
}

/// Extends a range at both ends by a fraction of its length.
pub(super) fn padded((low, high): Range, fraction: f64) -> Range {
    let length = high - low;
    if length <= MIN_RANGE.max(1e-12 * (low.abs() + high.abs())) {
        // Pad a range that holds a single value.
        let padding = (0.1 * low.abs()).max(0.1);
        return (low - padding, high + padding);
    }
    (low - fraction * length, high + fraction * length)
}

pub(super) fn extent(values: impl IntoIterator<Item = f64>) -> Option<Range> {
    union(values.into_iter().map(|value| (value, value)))
}

fn union(ranges: impl IntoIterator<Item = Range>) -> Option<Range> {
    ranges
        .into_iter()
        .reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))
}
