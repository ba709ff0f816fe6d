//! A custom statistic for this paper's claims.

use harness_cell::{Axes, Check, CheckView};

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
    let run = view.find(&Axes::new().with("choice", choice));
    run.map_or(f64::NAN, |run| run.records.scalars["error"])
}
