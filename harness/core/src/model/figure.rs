//! Figures and tables of an experiment.

use super::ExperimentSpec;
use super::selection::Selection;
use crate::axes::Axes;
use crate::value::Value;

/// One figure, an element of `figures`. Shows the median over replicates with a quantile band.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Figure {
    /// Unique in the experiment; part of the file name.
    pub id: String,
    /// The title, as a short sentence.
    pub title: String,
    /// The quantity on the horizontal axis.
    pub x: FigureX,
    /// The metric on the vertical axis.
    pub y: String,
    /// The label of the horizontal axis.
    pub x_label: String,
    /// The label of the vertical axis.
    pub y_label: String,
    /// Whether the horizontal axis is logarithmic.
    pub x_log: bool,
    /// Whether the vertical axis is logarithmic.
    pub y_log: bool,
    /// Whether `x-scale` and `y-scale` are given. A default scale gives way if it would hide values.
    pub has_declared_scales: [bool; 2],
    /// Axes whose values are distinguished by colour.
    pub series: Vec<String>,
    /// The values of those axes whose series are drawn as points.
    pub points: Vec<Value>,
    /// The axis that has one panel for each value.
    pub panels: Option<String>,
    /// The filter that selects the cells to draw.
    pub select: Selection,
    /// Other experiments whose cells are drawn too; `series` or `panels` names `experiment`.
    pub with: Vec<String>,
    /// Predictions and bounds, recorded beside the measurement, drawn dashed.
    pub overlays: Vec<Overlay>,
    /// Reference lines.
    pub lines: Vec<ReferenceLine>,
    /// The id of the published curve whose points it shows.
    pub published: Option<String>,
    /// The range to which the horizontal axis is cropped.
    pub x_range: Option<(f64, f64)>,
    /// The minimum range of the horizontal axis.
    pub x_limits: Option<(f64, f64)>,
    /// The minimum range of the vertical axis.
    pub y_limits: Option<(f64, f64)>,
    /// The paragraph under the figure; may be empty.
    pub caption: String,
    /// Whether it stands beside a sweep's table, whose spelling of values it follows.
    pub is_sweep: bool,
    /// The axes of `series` that a sweep draws as further panels.
    pub further_panels: Vec<String>,
}

impl Figure {
    /// Returns whether the series with these axis values is drawn as points.
    pub fn draws_points(&self, series: &Axes) -> bool {
        series.iter().any(|(_, value)| self.points.contains(value))
    }

    /// Returns whether `x` is one of the experiment's scalars, so that each grid point is one point of a line.
    pub fn is_over_scalar(&self, experiment: &ExperimentSpec) -> bool {
        let FigureX::Metric(name) = &self.x else {
            return false;
        };
        let metrics = &experiment.metrics;
        metrics.scalars.contains(name) || experiment.is_time(name) && metrics.curves.is_empty()
    }
}

/// The quantity on the horizontal axis of a figure.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum FigureX {
    /// `x = "step"`.
    #[default]
    Step,
    /// `x = "some-metric"`: the median of another metric recorded at the same steps, or of a scalar.
    Metric(String),
    /// `x = "axis:name"`: a numeric axis; the vertical value is the last one recorded.
    Axis(String),
}

impl FigureX {
    /// Returns the name of the quantity in the manifest.
    pub fn name(&self) -> &str {
        match self {
            Self::Step => "step",
            Self::Metric(name) | Self::Axis(name) => name,
        }
    }
}

/// Returns a number for a sentence or a label. A computed one such as 2/3, with more than twelve digits, keeps six.
pub fn readable(number: f64) -> Value {
    let rounded = |decimals: usize| format!("{number:.decimals$e}").parse().unwrap_or(number);
    match Value::from(number) {
        Value::Float(_) if rounded(11).to_bits() != number.to_bits() => rounded(5).into(),
        value => value,
    }
}

/// A prediction or bound in a figure: `overlays = { metric = "label" }`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Overlay {
    /// The recorded metric to draw.
    pub metric: String,
    /// The legend entry.
    pub label: String,
}

/// A reference line: y = coefficient · x^exponent.
#[derive(Clone, Debug, PartialEq)]
pub struct ReferenceLine {
    /// The value at x = 1.
    pub coefficient: f64,
    /// The slope on log-log axes.
    pub exponent: f64,
    /// The legend entry.
    pub label: String,
}

/// One table, an element of `tables`. A row for each grid point, a column for each metric
/// (last value: median and range over replicates).
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TableSpec {
    /// Unique in the experiment; part of the file name.
    pub id: String,
    /// The title.
    pub title: String,
    /// The metrics shown as columns.
    pub metrics: Vec<String>,
    /// The filter that selects the cells to show.
    pub select: Selection,
    /// The id of a published curve. The table then has a row for each of its points.
    pub published: Option<String>,
    /// The positions at which that curve is shown instead of its own.
    pub at: Vec<f64>,
}

impl TableSpec {
    /// The further columns of a table with a published curve: its value, and ours divided by it.
    pub const PUBLISHED_COLUMNS: [&str; 2] = ["published", "ratio-to-published"];

    /// Returns the names of the columns that follow the axes.
    pub fn columns(&self) -> Vec<String> {
        let further = self.published.iter().flat_map(|_| Self::PUBLISHED_COLUMNS);
        let metrics = self.metrics.iter().cloned();
        metrics.chain(further.map(str::to_owned)).collect()
    }
}
