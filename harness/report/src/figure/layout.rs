//! The layout of a figure.

use super::end_labels;
use super::plot::{PUBLISHED, Panel, Plot};
use super::range::{Ranges, horizontal, vertical};
use super::scale::{Scale, Tick};
use super::scene::{LINE_HEIGHT, Rectangle, STRETCH, WIDE, WIDTH, widest, wrapped};

/// The margin around a figure.
const MARGIN: f64 = 8.0;
/// The height reserved for horizontal tick labels.
const TICK_LABEL_HEIGHT: f64 = 26.0;
/// The length of axis that one tick label gets, horizontally and vertically.
const X_LABEL_SPACING: f64 = 62.0;
const Y_LABEL_SPACING: f64 = 38.0;
/// The number of legend entries that fit beside a plane.
const MAX_BESIDE: usize = 8;
/// The length of a legend sample, including the space after it.
pub(crate) const SAMPLE_WIDTH: f64 = 34.0;

/// The positions of labels, legend and panels.
#[derive(Clone, Debug)]
pub(crate) struct Layout {
    pub(crate) width: f64,
    pub(crate) height: f64,
    /// The lines of the vertical axis label, shown above the panels.
    pub(crate) y_name: Vec<String>,
    /// The baseline of its first line.
    pub(crate) y_name_baseline: f64,
    /// The lines of the horizontal axis label, shown below the panels.
    pub(crate) x_name: Vec<String>,
    /// The horizontal position of its centre.
    pub(crate) x_name_centre: f64,
    pub(crate) legend: Vec<PlacedLabel>,
    /// The labels at the ends of lines.
    pub(crate) end_labels: Vec<PlacedLabel>,
    pub(crate) panels: Vec<PanelFrame>,
}

/// The position and scales of one panel.
#[derive(Clone, Debug)]
pub(crate) struct PanelFrame {
    pub(crate) area: Rectangle,
    /// The lines of its title.
    pub(crate) title: Vec<String>,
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
    /// The hollow marker or the dashed line of the paper's own points.
    Published,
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
            Self::Published => PUBLISHED,
            Self::Ended if plot.is_of_target => "did not reach the target",
            Self::Ended if plot.may_miss_target() => "diverged, or target not reached",
            Self::Ended => "diverged, or far beyond",
        }
    }
}

impl Layout {
    /// Lays out a plot at this width.
    pub(crate) fn new(plot: &Plot, width: f64) -> Self {
        let y_name = wrapped(&plot.y_label, width - 2.0 * MARGIN);
        let grid = PanelGrid::new(plot, width);
        let mut axes = PanelAxes {
            plot,
            grid,
            x: horizontal(plot),
            y: vertical(plot),
        };

        // Series are named at the ends of their lines if those labels fit. Everything else is named in the legend.
        let entries = entries(plot);
        let label_width = end_labels::required_width(plot, &entries, grid, &axes.x, width);
        let (end_labels, legend): (Vec<_>, Vec<_>) = entries
            .into_iter()
            .partition(|entry| label_width.is_some() && matches!(entry, LegendEntry::Series(_)));

        // A plane's legend is long, so it goes above the label instead of between the label and its axis.
        let name_height = LINE_HEIGHT * y_name.len() as f64;
        let (above_legend, below_legend) = if plot.has_equal_scales() {
            (0.0, name_height + 4.0)
        } else {
            (name_height, 0.0)
        };
        let mut top = MARGIN + above_legend;
        // A plane keeps its angles, so a wide figure gives the spare width to the legend.
        let is_legend_beside = plot.has_equal_scales()
            && width >= WIDE
            && label_width.is_none()
            && legend.len() <= MAX_BESIDE;
        let legend = if is_legend_beside {
            stack(plot, &legend, width / 2.0 + 32.0, width)
        } else {
            flow(plot, &legend, top, width)
        };
        if let Some(last) = legend.last().filter(|_| !is_legend_beside) {
            top = last.y + LINE_HEIGHT * last.name.len().saturating_sub(1) as f64;
        }
        let name_top = if plot.has_equal_scales() { top } else { 0.0 };
        top += below_legend + 12.0;

        // The last tick label can be a long step count.
        let right_margin = match label_width {
            Some(label_width) => label_width,
            None if is_legend_beside => width / 2.0,
            None if plot.has_legend_above => 32.0,
            None => 16.0,
        };
        let columns = axes.fit_columns(width, right_margin);
        let titles = titles(plot, grid, &columns, width);
        let title_height = LINE_HEIGHT * titles.iter().map(Vec::len).max().unwrap_or(0) as f64;
        let row_height = title_height + grid.height + TICK_LABEL_HEIGHT + 6.0;

        let mut panels = Vec::new();
        for (index, title) in titles.into_iter().enumerate() {
            let (row, column) = (index / grid.columns, index % grid.columns);
            let area = Rectangle {
                x: columns.left + column as f64 * (columns.width + columns.gap),
                y: top + row as f64 * row_height + title_height,
                width: columns.width,
                height: grid.height,
            };
            panels.push(axes.frame(index, area, title));
        }

        let end_labels = end_labels::place_labels(plot, &end_labels, grid, &panels, width);
        let name_width = if is_legend_beside { width / 2.0 } else { width };
        let x_name = wrapped(&plot.x_label, name_width - 2.0 * MARGIN);
        let bottom = top + grid.count.div_ceil(grid.columns) as f64 * row_height;
        Self {
            width,
            height: libm::ceil(bottom + LINE_HEIGHT * x_name.len() as f64 + 4.0),
            y_name,
            y_name_baseline: name_top + 4.0 + LINE_HEIGHT,
            x_name,
            x_name_centre: name_width / 2.0,
            legend,
            end_labels,
            panels,
        }
    }
}

/// The horizontal positions of the panels.
struct Columns {
    /// The left edge of the first column.
    left: f64,
    /// The width of each column.
    width: f64,
    gap: f64,
}

/// Returns the lines of each panel's title, which are no wider than its column.
fn titles(plot: &Plot, grid: PanelGrid, columns: &Columns, width: f64) -> Vec<Vec<String>> {
    let available = match grid.columns {
        1 => width - 2.0 * MARGIN,
        _ => columns.width + columns.gap,
    };
    let title = |panel: &Panel| {
        let lines = panel.title.lines();
        lines
            .flat_map(|line| wrapped(line, available / STRETCH))
            .collect()
    };
    plot.panels.iter().map(title).collect()
}

/// The axes of a figure's panels, before those have positions.
struct PanelAxes<'a> {
    plot: &'a Plot,
    grid: PanelGrid,
    x: Ranges,
    y: Ranges,
}

impl PanelAxes<'_> {
    /// Divides the figure's width among the panels and their tick labels.
    fn fit_columns(&mut self, figure_width: f64, right_margin: f64) -> Columns {
        // The vertical tick labels depend only on the height, and determine the remaining width.
        let widest_label = (0..self.grid.count)
            .flat_map(|index| self.y_ticks(index, (self.grid.height, 0.0)))
            .map(|tick| tick.width())
            .fold(0.0, f64::max);
        let label_width = widest_label + 12.0;
        let left = MARGIN + label_width;
        let available = figure_width - left - right_margin;

        let mut gap = if self.y.shared {
            18.0
        } else {
            label_width + 10.0
        };
        let trial_width = self.grid.column_width(available, gap);
        if self.plot.has_equal_scales() {
            self.equalise_scales(trial_width);
        }
        for index in (1..self.grid.count).filter(|index| index % self.grid.columns > 0) {
            gap = gap.max(self.gap_before(index, trial_width));
        }

        Columns {
            left,
            width: self.grid.column_width(available, gap),
            gap,
        }
    }

    /// Widens the horizontal range of the only panel until a unit is as long on both axes.
    fn equalise_scales(&mut self, panel_width: f64) {
        let (left, right) = self.x.per_panel[0];
        let (bottom, top) = self.y.per_panel[0];
        let excess = ((top - bottom) * panel_width / self.grid.height - (right - left)).max(0.0);
        self.x.per_panel[0] = (left - excess / 2.0, right + excess / 2.0);
    }

    /// Returns the gap at which a panel's tick labels do not touch those of its left neighbour.
    fn gap_before(&self, index: usize, panel_width: f64) -> f64 {
        let [before, after] =
            [index - 1, index].map(|index| self.x_ticks(index, (0.0, panel_width)));
        let right_overhang = before
            .iter()
            .map(|tick| tick.pixel + tick.width() / 2.0 - panel_width)
            .fold(0.0, f64::max);
        let left_overhang = after
            .iter()
            .map(|tick| tick.width() / 2.0 - tick.pixel)
            .fold(0.0, f64::max);
        right_overhang + left_overhang + 8.0
    }

    fn frame(&self, index: usize, area: Rectangle, title: Vec<String>) -> PanelFrame {
        let x_pixels = (area.x, area.right());
        let y_pixels = (area.bottom(), area.y);
        PanelFrame {
            area,
            title,
            x: self.x_scale(index, x_pixels),
            y: self.y_scale(index, y_pixels),
            x_ticks: self.x_ticks(index, x_pixels),
            y_ticks: self.y_ticks(index, y_pixels),
            has_y_tick_labels: index.is_multiple_of(self.grid.columns) || !self.y.shared,
        }
    }

    fn x_scale(&self, index: usize, pixels: (f64, f64)) -> Scale {
        Scale {
            log: self.plot.x_log,
            range: self.x.per_panel[index],
            pixels,
        }
    }

    fn y_scale(&self, index: usize, pixels: (f64, f64)) -> Scale {
        Scale {
            log: self.plot.y_log,
            range: self.y.per_panel[index],
            pixels,
        }
    }

    fn x_ticks(&self, index: usize, pixels: (f64, f64)) -> Vec<Tick> {
        let scale = self.x_scale(index, pixels);
        if self.plot.x_names.is_empty() {
            let max_labels = ((pixels.1 - pixels.0) / X_LABEL_SPACING) as usize;
            scale.ticks_or(&self.plot.x_values, max_labels)
        } else {
            scale.named_ticks(&self.plot.x_names)
        }
    }

    fn y_ticks(&self, index: usize, pixels: (f64, f64)) -> Vec<Tick> {
        let max_labels = (self.grid.height / Y_LABEL_SPACING) as usize;
        self.y_scale(index, pixels).ticks(max_labels)
    }
}

impl Plot {
    /// Returns whether the figure shows a plane, whose angles must be kept.
    pub(super) fn has_equal_scales(&self) -> bool {
        let is_linear = !self.x_log && !self.y_log;
        is_linear
            && self.panels.len() == 1
            && self.x_limits.is_some()
            && self.x_limits == self.y_limits
    }

    /// Returns the width of the figure's file: wider than usual if a legend above would take more than three lines.
    pub fn width(&self) -> f64 {
        if !self.has_legend_above {
            return WIDTH;
        }
        if self.panels.len() > 1 {
            return WIDE;
        }

        for width in [WIDTH, WIDTH.midpoint(WIDE)] {
            let legend = flow(self, &entries(self), 0.0, width);
            if legend
                .last()
                .is_none_or(|label| label.y <= 3.0 * LINE_HEIGHT)
            {
                return width;
            }
        }
        WIDE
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
        let count = plot.panels.len();
        let is_wide = width >= WIDE;
        let max_columns = match (is_wide, plot.has_large_panels) {
            (true, false) => 4,
            (true, true) | (false, false) => 2,
            (false, true) => 1,
        };
        let row_length = plot
            .row_length
            .filter(|length| (2..=max_columns).contains(length));
        let columns = match row_length {
            Some(length) => count.min(max_columns / length * length),
            None => count.clamp(1, max_columns),
        };
        Self {
            count,
            columns,
            height: match (columns, is_wide) {
                (_, true) if plot.has_equal_scales() => 320.0,
                (1, _) if count <= 1 => 270.0,
                (1, _) | (_, true) => 230.0,
                (_, false) => 170.0,
            },
        }
    }

    fn column_width(self, available: f64, gap: f64) -> f64 {
        (available - gap * (self.columns - 1) as f64) / self.columns as f64
    }
}

/// Returns the legend entries: the series if there are several, the overlays, the published points and the cross.
fn entries(plot: &Plot) -> Vec<LegendEntry> {
    let series = (0..plot.series.len()).filter(|number| !plot.series[*number].name.is_empty());
    let overlays = (0..plot.overlays.len()).filter(|overlay| {
        plot.panels
            .iter()
            .flat_map(|panel| &panel.curves)
            .any(|curve| curve.overlay == Some(*overlay))
    });
    let has_ended = plot.panels.iter().flat_map(Panel::measured).any(|curve| {
        curve.divergence_points().next().is_some() || !plot.diverged_settings(curve).is_empty()
    });

    series
        .map(LegendEntry::Series)
        .chain(overlays.map(LegendEntry::Overlay))
        .chain(plot.has_published().then_some(LegendEntry::Published))
        .chain(has_ended.then_some(LegendEntry::Ended))
        .collect()
}

/// Arranges legend entries one below another, from `x` to the figure's right edge.
fn stack(plot: &Plot, entries: &[LegendEntry], x: f64, width: f64) -> Vec<PlacedLabel> {
    let mut next_y = 3.0 * LINE_HEIGHT;
    let place = |&entry: &LegendEntry| {
        let name = wrapped(entry.name(plot), width - x - MARGIN - SAMPLE_WIDTH);
        let y = next_y;
        next_y += LINE_HEIGHT * name.len() as f64;
        PlacedLabel { entry, x, y, name }
    };
    entries.iter().map(place).collect()
}

/// Arranges legend entries left to right, wrapping as needed.
fn flow(plot: &Plot, entries: &[LegendEntry], top: f64, width: f64) -> Vec<PlacedLabel> {
    let (mut x, mut y) = (MARGIN, top + LINE_HEIGHT);
    let mut legend = Vec::new();
    for entry in entries {
        let name = wrapped(entry.name(plot), width - 2.0 * MARGIN - SAMPLE_WIDTH);
        let is_wide = plot.has_legend_above || entry.is_emphasised(plot);
        let stretch = if is_wide { STRETCH } else { 1.0 };
        let needed = SAMPLE_WIDTH + stretch * widest(&name);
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
