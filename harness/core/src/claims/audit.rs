//! The interface through which a plug-in adds its doubts to the one judge.
//!
//! An [`Audit`] records facts about irregular runs among the measurements, so that a report gives the same verdict as its
//! run. It then leaves the parts undecided that these facts could change. This module also exports the parts of the judge
//! that an audit needs.

use std::collections::BTreeSet;

pub use super::comparison::Comparison;
pub use super::facts::{Facts, has_enough, is_missing, number};
use super::finding::{Finding, Measurement};
pub use super::finding::{IDENTICAL_CAUSE, Sink};
pub use super::group::{Group, groups};
pub use super::looks::Design;
pub use super::measure::Source;
pub use super::measure::single_runs::{has_diverged_later, to_measured};
pub use super::measure::target::Member;
pub use super::one_line::{Contrast, Observation, Question, SettingRuns, parts_of};
pub use super::part::{Levels, judge as judge_part, margin, state};
pub use super::reason::REMEDY;
pub use super::reduce::{curve, read, recorded};
use super::row_kind::CostKind;
use crate::axes::Axes;
use crate::cell::Cell;
use crate::model::{Claim, Control, Manifest, Target, Test};
use crate::run::{Outcome, Records, Run, RunTable};
use crate::size::Size;

/// Measures one claim from some runs.
pub type MeasureClaim<'a> = &'a dyn Fn(&Claim, &RunTable) -> Vec<Measurement>;

/// The steps of measuring and judging that a plug-in may extend. Each defaults to what a paper needs.
pub trait Audit {
    /// Returns the measurements of all claims. An audit may measure a claim again from altered runs.
    fn measure(
        &self,
        design: &Design<'_>,
        table: &RunTable,
        measure: MeasureClaim<'_>,
    ) -> Vec<Measurement> {
        let claims = design.manifest.claims.iter();
        claims.flat_map(|claim| measure(claim, table)).collect()
    }

    /// Records the statistic of each replicate in one group of a test.
    fn record_replicates(
        &self,
        source: &Source<'_>,
        group: &Group,
        control: Option<&Control>,
        replicates: u32,
        sink: Sink<'_>,
    ) {
        source.record_statistics(group, control, replicates, sink);
    }

    /// Records the value of each run in one group of a one-line claim.
    fn record_runs(
        &self,
        source: &Source<'_>,
        _: &Claim,
        group: &Group,
        replicates: u32,
        sink: Sink<'_>,
    ) {
        source.record_values(group, replicates, sink);
    }

    /// Adds a target's scalar to a run's records.
    ///
    /// # Errors
    /// The reason why the records cannot give that cost.
    fn derive_cost(
        &self,
        target: &Target,
        outcome: &Outcome,
        records: &mut Records,
    ) -> Result<(), String> {
        target.derive(outcome, records)
    }

    /// Explains why a run that did not fail has no cost of reaching a target.
    fn target_fault(&self, _: &Target, _: &Run) -> Option<String> {
        None
    }

    /// Returns an irregularity that the costs of all runs of one part share.
    fn doubt_costs(&self, _: &Target, _: &[Member<'_>]) -> Option<CostKind> {
        None
    }

    /// Returns whether a compiled cell with these results may have run a user's code that ignores its seed.
    fn may_ignore_seed(&self, _: &Manifest, _: &Axes, _results: &[f64]) -> bool {
        false
    }

    /// Judges one part of a test from its replicates.
    fn judge_replicates(
        &self,
        _: &Claim,
        test: &Test,
        rows: &[&Measurement],
        _: &Facts<'_>,
        levels: Levels,
    ) -> Comparison {
        Comparison::new(judge_part(test, rows, levels), None)
    }

    /// Merges the grid points of a one-line claim that count as one setting.
    fn pool<'a>(&self, settings: Vec<SettingRuns<'a>>) -> Vec<SettingRuns<'a>> {
        settings
    }

    /// Chooses the settings of one part of a one-line claim, and estimates it. All settings have runs.
    fn compare(&self, question: &Question<'_>, settings: &[SettingRuns<'_>]) -> Comparison {
        Contrast::new(question, settings).map_or_else(|| question.without_runs(), |it| it.judge())
    }

    /// Judges one part of a one-line claim.
    fn judge_settings<'a>(
        &self,
        question: &Question<'a>,
        settings: Vec<SettingRuns<'a>>,
    ) -> Comparison {
        self.compare(question, &question.usable(&settings))
    }

    /// Applies the doubts about a whole claim. `judge` evaluates that claim from other measurements.
    fn review(
        &self,
        _: &mut Finding,
        _: &[Measurement],
        _judge: &dyn Fn(&[Measurement]) -> Finding,
    ) {
    }

    /// Returns the cells beyond the grid that would confirm the choices in these measurements, whether or not they have run.
    fn confirmations(&self, _: &Manifest, _: Size, _: &[Measurement]) -> BTreeSet<Cell> {
        BTreeSet::new()
    }

    /// Returns every cell that [`Self::confirmations`] could return, whatever the results.
    fn possible_confirmations(&self, _: &Manifest, _: Size) -> BTreeSet<Cell> {
        BTreeSet::new()
    }
}

/// The audit of a paper, which adds nothing.
struct Plain;

impl Audit for Plain {}

impl Manifest {
    /// Returns the audit of its plug-in's table, or that of a paper.
    pub fn audit(&self) -> &dyn Audit {
        match self.table.as_deref() {
            Some(table) => table,
            None => &Plain,
        }
    }
}
