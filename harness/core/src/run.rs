//! Finished cells.

use std::borrow::Cow;

use crate::cell::Cell;
pub use harness_cell::record::{Curve, Outcome, Records, Run};

/// The replicate number of the first pilot, which no count of measured replicates reaches.
pub const FIRST_PILOT: u32 = 1 << 31;

/// Returns whether a replicate only serves to choose a tuned value.
pub const fn is_pilot(replicate: u32) -> bool {
    replicate >= FIRST_PILOT
}

/// Returns whether a cell with this outcome has recorded metrics.
pub const fn has_results(outcome: &Outcome) -> bool {
    !matches!(outcome, Outcome::Skipped { .. } | Outcome::Failed { .. })
}

/// Finished cells, ordered by paper, experiment, axes and replicate.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RunTable(Vec<Run>);

impl RunTable {
    /// Sorts the runs and removes duplicates.
    pub fn new(mut runs: Vec<Run>) -> Self {
        runs.sort_by(|a, b| a.cell.cmp(&b.cell));
        runs.dedup_by(|a, b| a.cell == b.cell);
        Self(runs)
    }

    /// Returns all runs in order.
    pub fn runs(&self) -> &[Run] {
        &self.0
    }

    /// Returns the runs without the pilots of tuned experiments, which no estimate may include.
    pub fn without_pilots(&self) -> Cow<'_, Self> {
        let is_measured = |run: &Run| !is_pilot(run.cell.replicate);
        if self.0.iter().all(is_measured) {
            return Cow::Borrowed(self);
        }
        let measured = self.0.iter().filter(|run| is_measured(run));
        Cow::Owned(Self(measured.cloned().collect()))
    }

    /// Returns the run of one cell.
    pub fn get(&self, cell: &Cell) -> Option<&Run> {
        let index = self.0.binary_search_by(|run| run.cell.cmp(cell));
        index.ok().map(|index| &self.0[index])
    }
}
