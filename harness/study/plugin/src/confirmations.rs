//! Chooses the runs on new seeds that confirm a script's tuned settings.

use harness_core::manifest::Manifest;
use harness_core::{Paper, RunTable, Size, claims};
use harness_project::plugin::FurtherCells;

/// Returns the confirmations that the results of a script's grid call for, if there are any.
pub(crate) fn cells(
    paper: &Paper,
    manifest: &Manifest,
    size: Size,
    runs: &RunTable,
) -> Option<FurtherCells> {
    if !manifest.runs_script() {
        return None;
    }

    let rows = claims::measure(manifest, paper.checks, size, runs);
    let cells = manifest.audit().confirmations(manifest, size, &rows);
    let count = cells.len();
    (count > 0).then(|| FurtherCells {
        cells,
        notice: format!(
            "confirming the tuned settings of {} with {count} runs on new seeds",
            paper.slug
        ),
    })
}
