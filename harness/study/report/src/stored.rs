//! The shape and the limits of what a study's report stores.

use std::collections::BTreeMap;

use harness_core::{Axes, Run};
use harness_formats::summaries::{TableRow, TableRows};

/// The name of the table of means.
pub(super) const MEANS: &str = "runs-means";
/// The number of curves in a panel, and of panels in a figure.
pub(super) const MAX_CURVES: usize = 8;
pub(super) const MAX_PANELS: usize = 12;
/// The number of points of one curve.
pub(super) const MAX_POINTS: usize = 400;

/// The runs of each setting, with those of all folds together.
pub(super) type Settings<'a> = BTreeMap<Axes, Vec<&'a Run>>;

/// Returns a table with a column for each axis that its rows have.
pub(super) fn table_of(rows: Vec<TableRow>) -> TableRows {
    let axes = rows.first().into_iter().flat_map(|row| row.axes.names());
    TableRows {
        axes: axes.map(str::to_owned).collect(),
        rows,
    }
}
