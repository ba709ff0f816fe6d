//! Audits a study's runs and judges its one-line claims, on one problem or across tasks.

mod audit;
mod confirm;
mod costs;
mod estimate;
mod folds;
mod improvements;
mod measure;
mod one_line;
mod score;
mod tasks;
mod winners;

use std::collections::BTreeSet;

use harness_core::claims::audit::{
    Audit, Comparison, Design, Facts, Group, Levels, MeasureClaim, Member, Question, SettingRuns,
    Sink, Source,
};
use harness_core::claims::{Claim, Control, CostKind, Finding, Measurement, Test};
use harness_core::manifest::{Manifest, Target};
use harness_core::run::Records;
use harness_core::{Cell, Outcome, Run, RunTable, Size};

use self::audit::{flags, readings, statistic};
pub use self::one_line::describe_comparison;
pub use self::tasks::Tuning;
pub use self::winners::{tuned_settings, unrejected};
use crate::model::Study;

impl Audit for Study {
    fn measure(
        &self,
        design: &Design<'_>,
        table: &RunTable,
        measure: MeasureClaim<'_>,
    ) -> Vec<Measurement> {
        let with_flags = |claim: &Claim, table: &RunTable| {
            let mut rows = measure(claim, table);
            rows.extend(flags::measure(self, design, claim, table, &rows));
            rows
        };

        let claims = &design.manifest.claims;
        let mut rows: Vec<_> = claims
            .iter()
            .flat_map(|claim| with_flags(claim, table))
            .collect();
        for claim in claims {
            let again = |table: &RunTable| with_flags(claim, table);
            rows.extend(readings::measure(self, design, claim, table, &rows, again));
        }
        rows
    }

    fn record_replicates(
        &self,
        source: &Source<'_>,
        group: &Group,
        control: Option<&Control>,
        replicates: u32,
        sink: Sink<'_>,
    ) {
        measure::record_replicates(self, source, group, control, replicates, sink);
    }

    fn record_runs(
        &self,
        source: &Source<'_>,
        claim: &Claim,
        group: &Group,
        replicates: u32,
        sink: Sink<'_>,
    ) {
        measure::record_runs(self, source, claim, group, replicates, sink);
    }

    fn derive_cost(
        &self,
        target: &Target,
        outcome: &Outcome,
        records: &mut Records,
    ) -> Result<(), String> {
        costs::derive(target, outcome, records)
    }

    fn target_fault(&self, target: &Target, run: &Run) -> Option<String> {
        self.explain_missing_cost(target, run)
    }

    fn doubt_costs(&self, target: &Target, members: &[Member<'_>]) -> Option<CostKind> {
        improvements::hold_only_improvements(target, members).then_some(CostKind::Improving)
    }

    fn judge_replicates(
        &self,
        claim: &Claim,
        test: &Test,
        rows: &[&Measurement],
        facts: &Facts<'_>,
        levels: Levels,
    ) -> Comparison {
        statistic::audit(test, self, &claim.rules, rows, facts, levels)
    }

    fn pool<'a>(&self, settings: Vec<SettingRuns<'a>>) -> Vec<SettingRuns<'a>> {
        folds::pool(self, settings)
    }

    fn compare(&self, question: &Question<'_>, settings: &[SettingRuns<'_>]) -> Comparison {
        estimate::compare(self, question, settings)
    }

    fn judge_settings<'a>(
        &self,
        question: &Question<'a>,
        settings: Vec<SettingRuns<'a>>,
    ) -> Comparison {
        let mut result = one_line::judge_part(self, question, settings);
        flags::apply(&question.facts, &mut result);
        result
    }

    fn review(
        &self,
        finding: &mut Finding,
        measurements: &[Measurement],
        judge: &dyn Fn(&[Measurement]) -> Finding,
    ) {
        readings::audit(finding, measurements, judge);
    }

    fn confirmations(
        &self,
        manifest: &Manifest,
        size: Size,
        measurements: &[Measurement],
    ) -> BTreeSet<Cell> {
        one_line::confirmations(self, manifest, size, measurements)
    }

    fn possible_confirmations(&self, manifest: &Manifest, size: Size) -> BTreeSet<Cell> {
        confirm::possible_confirmations(manifest, size)
    }
}
