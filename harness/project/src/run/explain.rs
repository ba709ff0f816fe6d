//! Explains why the cells of a request are not cached.

use anyhow::Result;
use harness_scheduler::Explanation;

use crate::own_data;
use crate::request::RunRequest;
use crate::selection::{select, work};
use crate::workspace::Project;

/// A cell that has to run.
#[derive(Clone, Debug)]
pub struct Miss {
    /// The comparison with the nearest cached cell.
    pub explanation: Explanation,
    /// Why the run of a script or a worker is outdated, which its cache key may not show.
    pub outdated: Option<String>,
}

impl Project {
    /// Returns the number of cells of a request, and those that [`Self::plan`] would run.
    pub fn explain(&self, request: &RunRequest) -> Result<(usize, Vec<Miss>)> {
        let _files = self.enter_file_scope();
        let request = &request.parse()?;
        let store = self.store();
        let mut selection = select(self, request)?;
        let engine = self.engine(&store, own_data::datasets(self, &store, request)?)?;

        let cells = selection.take_cells();
        let mut plan = engine.plan(work(&selection, cells))?;
        self.supply_recorded(&engine, &mut plan);
        let checks_hits = true;
        let mut outdated = plan.look_up_saved_runs(checks_hits);

        let uncached = plan
            .jobs()
            .iter()
            .enumerate()
            .filter(|(_, job)| !job.is_hit());
        let misses = uncached
            .zip(engine.explain(&plan))
            .filter(|((_, job), _)| !job.is_reused())
            .map(|((index, _), explanation)| Miss {
                explanation,
                outdated: outdated.remove(&index),
            });
        Ok((plan.jobs().len(), misses.collect()))
    }
}
