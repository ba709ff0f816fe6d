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

/// Names the first metric in which two runs of a cell differ, or else their outcome; `None` if they have the same bits.
pub fn difference(one: &Run, other: &Run) -> Option<String> {
    let bits = |run: &Run, name: &String| {
        let scalar = run.records.scalars.get(name).map(|value| value.to_bits());
        let points = run
            .records
            .curves
            .get(name)
            .into_iter()
            .flat_map(Curve::points);
        let points = points.map(|(step, value)| (step, value.to_bits()));
        (scalar, points.collect::<Vec<_>>())
    };

    // A target's scalar is derived from a curve, so the curves come first.
    let records = [&one.records, &other.records];
    let curves = records.iter().flat_map(|it| it.curves.keys());
    let mut names = curves.chain(records.iter().flat_map(|it| it.scalars.keys()));
    match names.find(|name| bits(one, name) != bits(other, name)) {
        Some(name) => Some(format!("the metric `{name}`")),
        None => (one.outcome != other.outcome).then(|| "the outcome".to_owned()),
    }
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

    /// Returns the runs of one experiment, whose records may be changed.
    pub(crate) fn of_experiment_mut(&mut self, name: &str) -> impl Iterator<Item = &mut Run> {
        let runs = self.0.iter_mut();
        runs.filter(move |run| *run.cell.experiment == *name)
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
