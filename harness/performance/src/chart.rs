//! The data of the report's charts. `harness-report` draws them, as it draws the papers' figures.

/// The index of a revision, and a ratio there with the ends of its confidence interval.
pub type ChartPoint = (usize, [f64; 3]);

/// Ratios over a sequence of revisions.
#[derive(Clone, Debug, PartialEq)]
pub struct Chart {
    /// The file name, without its extension.
    pub stem: String,
    /// The title.
    pub title: String,
    /// The description of the ratios.
    pub y_label: String,
    /// The label of each revision, oldest first.
    pub revisions: Vec<String>,
    /// The name and the points of each line.
    pub lines: Vec<(String, Vec<ChartPoint>)>,
}
