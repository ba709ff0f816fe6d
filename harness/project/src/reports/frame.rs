//! An experiment's results as one tidy polars table.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Result;
use harness_core::grid;
use harness_core::run::{Run, RunTable};
use harness_report::{frame_as_csv, tidy_frame, write_atomically};
use polars::prelude::DataFrame;

use crate::error::usage_error;
use crate::project::Project;
use crate::request::RunRequest;
use crate::request::selection::select;

impl Project {
    /// Runs the cells of one experiment that are not cached, and returns a table with one row per cell and step.
    ///
    /// The columns are the axes, `replicate`, `outcome`, `step` and the metrics. A metric that is recorded once is
    /// repeated in all rows of its cell, and a cell without curves has one row with a null `step`. Cells that run only
    /// for a claim's control are left out. No report is written.
    pub fn frame(&self, request: &RunRequest) -> Result<DataFrame> {
        let _files = self.enter_file_scope();
        let request = request.resolved()?;
        let selection = select(self, &request)?;
        let cells = selection.papers.iter().flat_map(|paper| &paper.cells);
        let experiments: BTreeSet<_> = cells.map(|cell| (&cell.paper, &cell.experiment)).collect();
        let (Some((slug, name)), 1) = (experiments.first().copied(), experiments.len()) else {
            let names = experiments.iter();
            let names: Vec<String> = names.map(|(slug, name)| format!("{slug}/{name}")).collect();
            return usage_error(format!(
                "a table holds one experiment; request one of {}",
                names.join(", ")
            ));
        };
        let spec = crate::project::experiment(&selection.papers[0].manifest, name)?;
        let points = grid::points(spec, request.size);
        let execution = self.run_cells(&request)?;
        let runs = execution
            .tables
            .get(&**slug)
            .map_or(&[][..], RunTable::runs);
        let is_in_grid = |run: &&Run| points.binary_search(&run.cell.axes).is_ok();
        Ok(tidy_frame(runs.iter().filter(is_in_grid)))
    }
}

/// Writes a table as a CSV file, with every number in full precision.
pub fn write_csv(table: &DataFrame, path: impl AsRef<Path>) -> Result<()> {
    write_atomically(path.as_ref(), &frame_as_csv(table))?;
    Ok(())
}
