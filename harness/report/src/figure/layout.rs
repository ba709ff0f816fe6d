//! The layout of a figure.

use super::end_labels;
use super::plot::{Panel, Plot};
use super::range::{Ranges, horizontal, vertical};
use super::scale::{Scale, Tick};
use super::scene::{LINE_HEIGHT, Rectangle, WIDE, WIDTH, text_width, wrapped};

/// The margin around a figure.
const MARGIN: f64 = 8.0;
/// The height reserved for horizontal tick labels.
const TICK_LABEL_HEIGHT: f64 = 26.0;
/// The length of a legend sample, including the space after it.
pub(crate) const SAMPLE_WIDTH: f64 = 34.0;

/// The positions of labels, legend and panels.
#[derive(Clone, Debug)]
pub(crate) struct Layout {
    pub(crate) width: f64,
    pub(crate) height: f64,
    /// The lines of the vertical axis label, shown above the panels.
    pub(crate) y_name: Vec<String>,
    /// The lines of the horizontal axis label, shown below the panels.
    pub(crate) x_name: Vec<String>,
    pub(crate) legend: Vec<PlacedLabel>,
    /// The labels at the ends of lines.
    pub(crate) end_labels: Vec<PlacedLabel>,
    pub(crate) panels: Vec<PanelFrame>,
}

/// The position and scales of one panel.
#[derive(Clone, Debug)]
pub(crate) struct PanelFrame {
    pub(crate) area: Rectangle,
    pub(crate) x: Scale,
    pub(crate) y: Scale,
    pub(crate) x_ticks: Vec<Tick>,
    pub(crate) y_ticks: Vec<Tick>,
    /// Whether this panel has vertical tick labels.
    pub(crate) has_y_tick_labels: bool,
}

/// A label with a sample of its line.
#[derive(Clone, Debug)]
pub(crate) struct PlacedLabel {
    pub(crate) entry: LegendEntry,
    /// The left edge of its sample.
    pub(crate) x: f64,
    /// The baseline of its first line.
    pub(crate) y: f64,
    /// The lines of its text.
    pub(crate) name: Vec<String>,
}

/// A legend entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LegendEntry {
    /// A series, by index.
    Series(usize),
    /// An overlay, by index.
    Overlay(usize),
    /// The cross that marks where runs ended.
    Ended,
}

impl LegendEntry {
    /// Returns whether the label is set in bold.
    pub(crate) fn is_emphasised(self, plot: &Plot) -> bool {
        matches!(self, Self::Series(index) if plot.emphasised.contains(&index))
    }

    /// Returns the entry's label.
    pub(crate) fn name<'a>(&self, plot: &'a Plot) -> &'a str {
        match self {
            Self::Series(number) => &plot.series[*number].name,
            Self::Overlay(number) => &plot.overlays[*number],
            Self::Ended => "diverged, or far beyond",
        }
    }
}

impl Layout {
    /// Lays out a plot at this width.
    pub(crate) fn new(plot: &Plot, width: f64) -> Self {
        let inside = width - 2.0 * MARGIN;
        let y_name = wrapped(&plot.y_label, inside);
        let (mut x, y) = (horizontal(plot), vertical(plot));
        let grid = PanelGrid::new(plot, width);
        let named = entries(plot);
        let label_width = end_labels::required_width(plot, &named, grid, &x, width);
        let is_end_label =
            |entry: &LegendEntry| label_width.is_some() && matches!(entry, LegendEntry::Series(_));
        let (end_labels, legend): (Vec<LegendEntry>, Vec<LegendEntry>) =
            named.into_iter().partition(is_end_label);
        let mut top = MARGIN + LINE_HEIGHT * y_name.len() as f64;
        let legend = flow(plot, &legend, top, width);
        let below =
            |named: &PlacedLabel| named.y + LINE_HEIGHT * named.name.len().saturating_sub(1) as f64;
        top = legend.last().map_or(top, below) + 12.0;
        let scale = |ranges: &Ranges, index: usize, log, pixels| Scale {
            log,
            range: ranges.per_panel[index],
            pixels,
        };
        // The vertical tick labels depend only on the height, and determine the remaining width.
        let tick_label_width = (0..grid.count)
            .map(|index| {
                let scale = scale(&y, index, plot.y_log, (grid.height, 0.0));
                let ticks = scale.ticks((grid.height / 38.0) as usize);
                ticks.iter().map(Tick::width).fold(0.0, f64::max)
            })
            .fold(0.0, f64::max)
            + 12.0;
        let left = MARGIN + tick_label_width;
        // A study's last tick label can be a long step count.
        let right = label_width.unwrap_or(if plot.has_legend_above { 32.0 } else { 16.0 });
        let gap = if y.shared {
            18.0
        } else {
            tick_label_width + 10.0
        };
        let panel = |gap: f64| {
            let gaps = gap * (grid.columns - 1) as f64;
            (width - left - right - gaps) / grid.columns as f64
        };
        if plot.has_equal_scales() {
            let ((low, high), (bottom, top)) = (x.per_panel[0], y.per_panel[0]);
            let excess = ((top - bottom) * panel(gap) / grid.height - (high - low)).max(0.0);
            x.per_panel[0] = (low - excess / 2.0, high + excess / 2.0);
        }
        let x_ticks = |index: usize, pixels: (f64, f64)| {
            let scale = scale(&x, index, plot.x_log, pixels);
            if plot.x_names.is_empty() {
                scale.ticks_or(&plot.x_values, ((pixels.1 - pixels.0) / 62.0) as usize)
            } else {
                scale.named_ticks(&plot.x_names)
            }
        };
        // The tick labels of neighbouring panels must not touch.
        let needed = (1..grid.count)
            .filter(|index| index % grid.columns > 0)
            .map(|index| {
                let length = panel(gap);
                let [before, after] = [index - 1, index].map(|index| x_ticks(index, (0.0, length)));
                let right = before
                    .iter()
                    .map(|tick| tick.pixel + tick.width() / 2.0 - length);
                let left = after.iter().map(|tick| tick.width() / 2.0 - tick.pixel);
                right.fold(0.0, f64::max) + left.fold(0.0, f64::max) + 8.0
            });
        let gap = needed.fold(gap, f64::max);
        let panel = panel(gap);
        let is_titled = plot.panels.iter().any(|panel| !panel.title.is_empty());
        let title = if is_titled { LINE_HEIGHT } else { 0.0 };
        let row = title + grid.height + TICK_LABEL_HEIGHT + 6.0;
        let frame = |index: usize| {
            let column = index % grid.columns;
            let area = Rectangle {
                x: left + column as f64 * (panel + gap),
                y: top + (index / grid.columns) as f64 * row + title,
                width: panel,
                height: grid.height,
            };
            let x = scale(&x, index, plot.x_log, (area.x, area.right()));
            let y_scale = scale(&y, index, plot.y_log, (area.bottom(), area.y));
            PanelFrame {
                x_ticks: x_ticks(index, (area.x, area.right())),
                y_ticks: y_scale.ticks((grid.height / 38.0) as usize),
                area,
                x,
                y: y_scale,
                has_y_tick_labels: column == 0 || !y.shared,
            }
        };
        let panels: Vec<PanelFrame> = (0..grid.count).map(frame).collect();
        let x_name = wrapped(&plot.x_label, inside);
        let bottom = top + grid.count.div_ceil(grid.columns) as f64 * row;
        let end_labels = end_labels::place_labels(plot, &end_labels, grid, &panels, width);
        Self {
            width,
            height: libm::ceil(bottom + LINE_HEIGHT * x_name.len() as f64 + 4.0),
            y_name,
            x_name,
            legend,
            end_labels,
            panels,
        }
    }
}

impl Plot {
    /// Returns whether the figure shows a plane, whose angles must be kept.
    fn has_equal_scales(&self) -> bool {
        let is_linear = !self.x_log && !self.y_log;
        is_linear
            && self.panels.len() == 1
            && self.x_limits.is_some()
            && self.x_limits == self.y_limits
    }

    /// Returns the width of the figure's file: wider than usual if a legend above would take more than three lines.
    pub(crate) fn width(&self) -> f64 {
        let fits = |width: &f64| {
            let legend = flow(self, &entries(self), 0.0, *width);
            let last = legend.last().map_or(0.0, |label| label.y);
            !self.has_legend_above || self.panels.len() < 2 && last <= 3.0 * LINE_HEIGHT
        };
        [WIDTH, WIDTH.midpoint(WIDE)]
            .into_iter()
            .find(fits)
            .unwrap_or(WIDE)
    }
}

/// The arrangement of a figure's panels.
#[derive(Clone, Copy, Debug)]
pub(super) struct PanelGrid {
    count: usize,
    pub(super) columns: usize,
    /// The height of each panel.
    pub(super) height: f64,
}

impl PanelGrid {
    fn new(plot: &Plot, width: f64) -> Self {
        let (count, is_wide) = (plot.panels.len(), width >= WIDE);
        let max_columns = match (is_wide, plot.has_large_panels) {
            (true, false) => 4,
            (true, true) | (false, false) => 2,
            (false, true) => 1,
        };
        let columns = count.clamp(1, max_columns);
        Self {
            count,
            columns,
            height: match (columns, is_wide) {
                (1, _) if count <= 1 => 270.0,
                (1, _) | (_, true) => 230.0,
                (_, false) => 170.0,
            },
        }
    }
}

/// Returns the legend entries: the series if there are several, the overlays and the cross.
fn entries(plot: &Plot) -> Vec<LegendEntry> {
    let curves = || plot.panels.iter().flat_map(|panel| &panel.curves);
    let is_drawn = |overlay: &usize| curves().any(|curve| curve.overlay == Some(*overlay));
    let series = (0..plot.series.len()).filter(|number| !plot.series[*number].name.is_empty());
    let overlays = (0..plot.overlays.len()).filter(is_drawn);
    let mut measured = plot.panels.iter().flat_map(Panel::measured);
    let has_ended = measured.any(|curve| {
        curve.divergence_points().next().is_some() || !plot.diverged_settings(curve).is_empty()
    });
    series
        .map(LegendEntry::Series)
        .chain(overlays.map(LegendEntry::Overlay))
        .chain(has_ended.then_some(LegendEntry::Ended))
        .collect()
}

/// Arranges legend entries left to right, wrapping as needed.
fn flow(plot: &Plot, entries: &[LegendEntry], top: f64, width: f64) -> Vec<PlacedLabel> {
    let (mut x, mut y) = (MARGIN, top + LINE_HEIGHT);
    let mut legend = Vec::new();
    for entry in entries {
        let name = wrapped(entry.name(plot), width - 2.0 * MARGIN - SAMPLE_WIDTH);
        let widths = name.iter().map(|line| text_width(line));
        let is_wide = plot.has_legend_above || entry.is_emphasised(plot);
        let stretch = if is_wide { 1.1 } else { 1.0 };
        let needed = SAMPLE_WIDTH + stretch * widths.fold(0.0, f64::max);
        if x > MARGIN && x + needed > width - MARGIN {
            (x, y) = (MARGIN, y + LINE_HEIGHT);
        }
        let extra_height = LINE_HEIGHT * name.len().saturating_sub(1) as f64;
        let entry = *entry;
        legend.push(PlacedLabel { entry, x, y, name });
        // After a multi-line label, continue beside its last line.
        (x, y) = (x + needed + 14.0, y + extra_height);
    }
    legend
}
