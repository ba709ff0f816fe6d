//! Measures a test of running times again, with the times that its runs may really have taken.

use super::target::{EXTREMES, Member, raises, with_extreme_costs};
use super::{Group, Source};
use crate::axes::Axes;
use crate::claims::finding::{Measured, Sink};
use crate::claims::reason::Reason;
use crate::claims::row_kind::{CostBound, RowKind};
use crate::model::{Claim, ExperimentSpec};
use crate::run::{Run, RunTable};
use crate::timing::doubt::{Amount, Doubt, shifted};

impl Source<'_> {
    /// Records one group's statistic at its lowest and its highest, each with the doubt that contributes most.
    pub(super) fn record_unattributed(
        &self,
        claim: &Claim,
        spec: &ExperimentSpec,
        group: &Group,
        replicates: u32,
        sink: Sink<'_>,
    ) {
        let Ok(group) = self.tuned(group, None) else {
            return;
        };
        let statistic = &self.test.statistic;
        let members = self.members(&group, None, replicates, false);
        let is_longer = |label: &Axes, end: f64| (end > 0.0) == raises(statistic, &group, label);

        for (bound, extreme) in CostBound::UNATTRIBUTED.into_iter().zip(EXTREMES) {
            let shift = |it: &Member<'_>| shifted(spec, it.run, is_longer(it.label, extreme));
            let runs: Vec<Run> = members.iter().map(shift).collect();
            let table = match self.target {
                Some(target) => {
                    let labels = members.iter().map(|member| member.label);
                    let members = labels.zip(&runs).map(|(label, run)| Member { label, run });
                    let members: Vec<_> = members.collect();
                    with_extreme_costs(target, statistic, &group, &members, extreme > 0.0)
                }
                None => RunTable::new(runs),
            };

            let source = self.at_end(&table, extreme);
            source.record_end(claim, &group, None, replicates, bound, sink);
            if let Some(reason) = self.main_doubt(&members, |label| is_longer(label, extreme)) {
                let kind = RowKind::Bound(bound, RowKind::Unattributed.into());
                sink(kind, &group.values, 0, Measured::Absent(reason));
            }
        }
    }

    /// Explains the doubt that could change a setting's time by the largest factor, in the given direction.
    fn main_doubt(
        &self,
        members: &[Member<'_>],
        is_longer: impl Fn(&Axes) -> bool,
    ) -> Option<Reason> {
        let target = self.target.map(|target| target.name.as_str());
        let mut amounts = Vec::new();
        for setting in members.chunk_by(|a, b| a.label == b.label) {
            let label = setting[0].label;
            let runs: Vec<&Run> = setting.iter().map(|member| member.run).collect();
            let doubts = Doubt::toward(is_longer(label)).iter();
            amounts.extend(doubts.filter_map(|it| Some((label, Amount::of(*it, &runs, target)?))));
        }
        let amounts = amounts.into_iter();
        let (label, amount) = amounts.max_by(|a, b| a.1.relative().total_cmp(&b.1.relative()))?;

        let labels: Vec<&Axes> = members.iter().map(|member| member.label).collect();
        let fact = amount.describe(label, &labels) + ", and that could reverse the claim";
        let is_worker = self.design.manifest.worker.is_some();
        Some(Reason::unsettled(fact, amount.doubt.remedy(is_worker)))
    }
}
