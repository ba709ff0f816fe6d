//! Chooses the axis ranges of each panel.

use super::plot::{Curve, Panel, Plot};
use super::scale::{MIN_RANGE, coordinate};

/// A range of coordinates (logarithms on a logarithmic axis).
pub type Range = (f64, f64);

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
    arrange(plot, horizontal_extent, plot.x_limits, plot.x_log, 0.02)
}

/// Returns the vertical ranges.
pub(crate) fn vertical(plot: &Plot) -> Ranges {
    arrange(plot, vertical_extent, plot.y_limits, plot.y_log, 0.04)
}

/// Returns the range of the points that are drawn, or marked as diverged, and of their horizontal bands. On a linear
/// axis, the bands extend it by at most its length, so that one slow run cannot squeeze the curves together.
fn horizontal_extent(plot: &Plot, panel: &Panel) -> Option<Range> {
    let drawn = panel
        .curves
        .iter()
        .chain(&panel.published)
        .flat_map(|curve| &curve.points)
        .filter(|(_, y)| coordinate(y.median, plot.y_log).is_some())
        .map(|(x, _)| *x);
    let diverged = panel
        .measured()
        .flat_map(|curve| plot.diverged_settings(curve));
    let (low, high) = extent(
        drawn
            .chain(diverged)
            .filter_map(|x| coordinate(x, plot.x_log)),
    )?;

    let is_limited = !plot.x_log && low < high;
    let reach = if is_limited {
        high - low
    } else {
        f64::INFINITY
    };
    let bands = panel.measured().flat_map(|curve| {
        let points = curve.points.iter();
        let drawn = points.filter(move |(x, y)| y_coordinate(plot, *x, y.median).is_some());
        drawn.filter_map(move |(x, _)| curve.x_band(*x)).flatten()
    });
    let ends = bands.filter_map(|end| coordinate(end, plot.x_log));
    extent(
        ends.map(|end| end.clamp(low - reach, high + reach))
            .chain([low, high]),
    )
}

/// Returns a point's vertical coordinate; `None` unless both axes can represent the point.
fn y_coordinate(plot: &Plot, x: f64, y: f64) -> Option<f64> {
    coordinate(x, plot.x_log)?;
    coordinate(y, plot.y_log)
}

fn median_extent(plot: &Plot, curve: &Curve) -> Option<Range> {
    extent(
        curve
            .points
            .iter()
            .filter_map(|(x, y)| y_coordinate(plot, *x, y.median)),
    )
}

/// Returns the range of all medians and published points. Bands and overlays extend it by at most half, so that an outlier or a
/// loose bound cannot flatten the curves. An overlay that would be entirely invisible is shown in full.
fn vertical_extent(plot: &Plot, panel: &Panel) -> Option<Range> {
    let overlays = panel
        .curves
        .iter()
        .filter(|curve| curve.overlay.is_some())
        .filter_map(|curve| median_extent(plot, curve));
    let medians = panel
        .measured()
        .chain(&panel.published)
        .filter_map(|curve| median_extent(plot, curve));
    let Some((low, high)) = union(medians) else {
        return union(overlays);
    };

    let min_extension = if plot.y_log {
        0.5
    } else {
        (high.abs() + low.abs()) * 0.02
    };
    let extension = ((high - low) / 2.0).max(min_extension);
    let (floor, ceiling) = (low - extension, high + extension);
    let clamped = |(start, end): Range| (start.clamp(floor, ceiling), end.clamp(floor, ceiling));

    let overlays = overlays.map(|range| {
        let is_hidden = range.1 < floor || range.0 > ceiling;
        if is_hidden { range } else { clamped(range) }
    });
    let band_ends = panel
        .measured()
        .chain(&panel.published)
        .flat_map(|curve| &curve.points)
        .flat_map(|(x, y)| [y.low, y.high].map(|end| y_coordinate(plot, *x, end)));
    let bands = extent(band_ends.flatten()).map(clamped);
    union(overlays.chain(bands).chain([(low, high)]))
}

/// Returns the range of each panel. The manifest's limits can widen it but never clip it.
fn arrange(
    plot: &Plot,
    range_of: fn(&Plot, &Panel) -> Option<Range>,
    limits: Option<(f64, f64)>,
    log: bool,
    padding: f64,
) -> Ranges {
    let given = limits.and_then(|(a, b)| Some((coordinate(a, log)?, coordinate(b, log)?)));
    let extents: Vec<Option<Range>> = plot
        .panels
        .iter()
        .map(|panel| union(range_of(plot, panel).into_iter().chain(given)))
        .collect();

    let common = union(extents.iter().flatten().copied()).unwrap_or((0.0, 1.0));
    let length = common.1 - common.0;
    let shared = if plot.has_large_panels {
        extents.len() == 1
    } else {
        log || extents
            .iter()
            .flatten()
            .all(|(low, high)| high - low >= MIN_SHARED_FRACTION * length)
    };

    let ranges = extents.into_iter().map(|extent| match extent {
        Some(range) if !shared => range,
        _ => common,
    });
    Ranges {
        per_panel: ranges.map(|range| padded(range, padding)).collect(),
        shared,
    }
}

/// Extends a range at both ends by a fraction of its length.
pub fn padded((low, high): Range, fraction: f64) -> Range {
    let length = high - low;
    if length <= MIN_RANGE.max(1e-12 * (low.abs() + high.abs())) {
        // Pad a range that holds a single value.
        let padding = (0.1 * low.abs()).max(0.1);
        return (low - padding, high + padding);
    }
    (low - fraction * length, high + fraction * length)
}

/// Returns the smallest and the largest value; `None` if there are none.
pub fn extent(values: impl IntoIterator<Item = f64>) -> Option<Range> {
    union(values.into_iter().map(|value| (value, value)))
}

fn union(ranges: impl IntoIterator<Item = Range>) -> Option<Range> {
    ranges
        .into_iter()
        .reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))
}
