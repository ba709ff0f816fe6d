//! A custom statistic for this paper's claims.

use harness_cell::{Check, CheckView, Value};

pub(crate) const CUSTOM_STATISTICS: &[Check] = &[Check {
    name: "gap-closed",
    evaluate: gap_closed,
}];

/// Returns the fraction of the error gap between all blocks and the image's own blocks that the
/// search closes.
fn gap_closed(view: &CheckView<'_>) -> f64 {
    let with_all = error(view, "all");
    (with_all - error(view, "asng")) / (with_all - error(view, "own"))
}

fn error(view: &CheckView<'_>, choice: &str) -> f64 {
    let choice = Value::from(choice);
    view.runs
        .iter()
        .find(|(axes, _)| axes.get("choice") == Some(&choice))
        .map_or(f64::NAN, |(_, run)| run.records.scalars["error"])
}
