//! Labels at the ends of lines, which are easier to read than a long legend.

use super::layout::{LegendEntry, PanelFrame, PanelGrid, PlacedLabel, SAMPLE_WIDTH};
use super::plot::{Curve, Panel, Plot};
use super::range::Ranges;
use super::scale::coordinate;
use super::scene::{LINE_HEIGHT, Rectangle, STRETCH, WIDE, widest, wrapped};

/// A legend with more entries than this is replaced by end labels.
const MAX_LEGEND_ENTRIES: usize = 4;
/// The fraction of the width that every line must reach, so that its label is close to it.
const MIN_REACH: f64 = 0.85;
/// The gap between the panel and the line samples.
const GAP: f64 = 10.0;

/// Returns the width at which labels wrap.
fn wrap_width(width: f64) -> f64 {
    if width >= WIDE { 240.0 } else { 118.0 }
}

/// Returns the width that the labels need to the right of the panels; `None` if a legend should be used. With
/// several panels, only a wide figure has end labels.
pub(super) fn required_width(
    plot: &Plot,
    entries: &[LegendEntry],
    grid: PanelGrid,
    x: &Ranges,
    width: f64,
) -> Option<f64> {
    let last_column = grid.columns - 1;
    let panel = plot.panels.get(last_column)?;
    // The titles of a sweep's further panels need their whole width.
    let needs_width = width < WIDE || plot.has_large_panels || plot.row_length.is_some();
    if plot.has_legend_above || plot.panels.len() > 1 && needs_width {
        return None;
    }

    let (low, high) = x.per_panel[last_column];
    let all_reach_the_end = panel.measured().all(|curve| {
        last_point(plot, curve).is_some_and(|(x, _)| (x - low) / (high - low) >= MIN_REACH)
    });
    let series = entries
        .iter()
        .filter(|entry| matches!(entry, LegendEntry::Series(_)));
    let names: Vec<Vec<String>> = series
        .map(|entry| wrapped(entry.name(plot), wrap_width(width)))
        .collect();
    let lines: usize = names.iter().map(Vec::len).sum();

    let fits = entries.len() > MAX_LEGEND_ENTRIES
        && names.len() > 1
        && names.len() == panel.measured().count()
        && lines as f64 * LINE_HEIGHT <= grid.height
        && all_reach_the_end;
    // The image's edge would clip a wide font.
    fits.then(|| GAP + SAMPLE_WIDTH + STRETCH * widest(names.iter().flatten()))
}

/// Returns the horizontal coordinate and the value of a curve's last plottable point.
fn last_point(plot: &Plot, curve: &Curve) -> Option<(f64, f64)> {
    curve.points.iter().rev().find_map(|(x, y)| {
        let x = coordinate(*x, plot.x_log)?;
        coordinate(y.median, plot.y_log).map(|_| (x, y.median))
    })
}

/// Returns the value at which a series ends in a panel.
fn last_value(plot: &Plot, panel: &Panel, entry: LegendEntry) -> Option<f64> {
    let LegendEntry::Series(index) = entry else {
        return None;
    };
    let curve = panel.measured().find(|curve| curve.series == Some(index))?;
    last_point(plot, curve).map(|(_, y)| y)
}

/// Positions each label as close to the end of its line as possible without overlap.
pub(super) fn place_labels(
    plot: &Plot,
    entries: &[LegendEntry],
    grid: PanelGrid,
    frames: &[PanelFrame],
    width: f64,
) -> Vec<PlacedLabel> {
    let last_column = grid.columns - 1;
    let (Some(panel), Some(frame)) = (plot.panels.get(last_column), frames.get(last_column)) else {
        return Vec::new();
    };

    let x = frame.area.right() + GAP;
    let mut labels: Vec<PlacedLabel> = entries
        .iter()
        .map(|entry| {
            let name = wrapped(entry.name(plot), wrap_width(width));
            let middle = last_value(plot, panel, *entry)
                .and_then(|y| frame.y.pixel_of(y))
                .unwrap_or(frame.area.y);
            PlacedLabel {
                entry: *entry,
                x,
                // Align the sample with the end of the line.
                y: middle + 5.0,
                name,
            }
        })
        .collect();
    separate(&mut labels, &frame.area);
    labels
}

/// Pushes overlapping labels down, and then back up if the last ones leave the panel.
fn separate(labels: &mut [PlacedLabel], area: &Rectangle) {
    labels.sort_by(|a, b| a.y.total_cmp(&b.y));
    let height = |label: &PlacedLabel| LINE_HEIGHT * label.name.len() as f64;

    let mut next_y = area.y + 5.0;
    for label in labels.iter_mut() {
        label.y = label.y.max(next_y);
        next_y = label.y + height(label);
    }

    let mut next_y = area.bottom() + LINE_HEIGHT;
    for label in labels.iter_mut().rev() {
        label.y = label.y.min(next_y - height(label));
        next_y = label.y;
    }
}
