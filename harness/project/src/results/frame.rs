//! Results as polars tables.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::Result;
use harness_core::run::{Run, RunTable};
use harness_core::tuning::is_pilot;
use harness_core::{Size, grid};
use harness_report::{frame_as_csv, tidy_frame, with_real_axes, write_atomically};
use polars::prelude::DataFrame;

use crate::error::usage_error;
use crate::records::committed::{committed_folder, committed_results};
use crate::request::RunRequest;
use crate::selection::select;
use crate::staleness::warnings::warn_of_report;
use crate::workspace::Project;

impl Project {
    /// Runs the cells of one experiment that are not cached, and returns a table with one row per cell and step.
    ///
    /// The columns are the axes, `replicate`, `outcome`, `step` and the metrics. A metric that is recorded once is
    /// repeated in all rows of its cell, and a cell without curves has one row with a null `step`. Cells that run only
    /// for a claim's control or as pilots are left out. No report is written.
    pub fn frame(&self, request: &RunRequest) -> Result<DataFrame> {
        let _files = self.enter_file_scope();
        let request = request.parse()?;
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

        let spec = crate::workspace::experiment(&selection.papers[0].manifest, name)?;
        let points = grid::points(spec, request.size);
        let execution = self.run_parsed_cells(&request)?;

        let runs = execution
            .tables
            .get(&**slug)
            .map_or(&[][..], RunTable::runs);
        let is_in_grid = |run: &&Run| {
            points.binary_search(&run.cell.axes).is_ok() && !is_pilot(run.cell.replicate)
        };
        let frame = tidy_frame(runs.iter().filter(is_in_grid));
        Ok(with_real_axes(
            frame,
            &selection.papers[0].manifest.real_axes,
        ))
    }

    /// Returns the numbers of a paper's committed report as the tables `claims`, `parts`, `figures` and `tables`,
    /// without running anything. `docs/tables.md` describes their columns.
    pub fn report_frames(
        &self,
        slug: &str,
        size: Size,
    ) -> Result<BTreeMap<&'static str, DataFrame>> {
        let paper = self.load_one(slug)?;
        if !committed_folder(self, size, slug).is_dir() {
            let call = self.call();
            let size = size.word();
            return usage_error(format!(
                "{slug} has no committed report of size {size}; `{call} run {slug} --size full` writes one of size full"
            ));
        }

        warn_of_report(self, slug, size);
        Ok(committed_results(self, &paper, size)?.frames())
    }
}

/// Writes a table as a CSV file, with every number in full precision.
pub fn write_csv(table: &DataFrame, path: impl AsRef<Path>) -> Result<()> {
    write_atomically(path.as_ref(), &frame_as_csv(table))?;
    Ok(())
}
