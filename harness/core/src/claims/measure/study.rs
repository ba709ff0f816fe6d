//! Finds the runs that the claims of a study read, and passes them to the audit.

use std::borrow::Cow;

use super::{Group, Source};
use crate::axes::Axes;
use crate::claims::finding::Measured;
use crate::claims::looks::Design;
use crate::claims::study::audit::record::{Entry, Reader, Sink};
use crate::claims::study::audit::statistic::MISSING_RUN;
use crate::model::{At, Control, Scoring, Statistic, Study, TypedClaim};
use crate::run::{Run, RunTable};

impl Source<'_> {
    /// Measures each run that a one-line claim reads.
    pub(super) fn single_runs(
        &self,
        design: &Design<'_>,
        claim: TypedClaim<'_>,
        (groups, replicates): (&[Group], u32),
        sink: Sink<'_>,
    ) {
        let Some(reading) = self.test.statistic.reading() else {
            return;
        };
        let (existing, confirms) = (self.model.replicates(), design.confirms(self.test));
        for group in groups {
            let mut entries = Vec::new();
            for point in group.all_points() {
                let side = usize::from(group.points.binary_search(point).is_err());
                let has_run = |replicate: &u32| {
                    confirms
                        && !matches!(self.run(point, None, *replicate), Err(Measured::Absent(_)))
                };
                let all = existing
                    .of(point, replicates)
                    .into_iter()
                    .chain((replicates..).take_while(has_run));
                entries.extend(all.map(|replicate| Entry {
                    point,
                    replicate,
                    side,
                    is_confirmation: replicate >= replicates,
                    run: self.run(point, None, replicate).map(Cow::Borrowed),
                }));
            }
            let reader = Reader {
                study: self.model.study(),
                scoring: &claim.rules.scoring,
                metric: &reading.metric,
                at: reading.at.clone(),
            };
            reader.record_runs(entries, sink);
        }
    }

    /// Measures one group of a longer claim under the study's `at`.
    pub(super) fn audited(
        &self,
        study: &Study,
        (group, control, replicates): (&Group, Option<&Control>, u32),
        sink: Sink<'_>,
    ) {
        let statistic = &self.test.statistic;
        let at = statistic.reading().map(|reading| reading.at.clone());
        let is_scored = at == Some(At::Last)
            && study.scoring.checkpoint.is_some()
            && !statistic.reads_outcomes();
        let reader = Reader {
            study: Some(study),
            scoring: if is_scored {
                &study.scoring
            } else {
                &Scoring::default()
            },
            metric: statistic.metric().unwrap_or_default(),
            at: at.unwrap_or(At::Last),
        };
        let run = |point: &Axes, replicate| self.run(point, control, replicate).ok();
        let runs = group
            .all_points()
            .flat_map(|point| (0..replicates).filter_map(move |replicate| run(point, replicate)));
        let runs: Vec<&Run> = runs.collect();
        let is_lacking = |point: &Axes, replicate| match self.run(point, control, replicate) {
            Ok(run) => !statistic.reads_outcomes() && reader.is_blank(run),
            Err(reason) => matches!(reason, Measured::Absent(_)),
        };
        let evaluate = |table: &RunTable, reads_last: bool| {
            let mut test = self.test.clone();
            if let Statistic::Value(reading)
            | Statistic::SlopeOverAxis { reading, .. }
            | Statistic::Compare { reading, .. } = &mut test.statistic
                && reads_last
            {
                reading.at = At::Last;
            }
            let other = Source {
                table,
                test: &test,
                skip_reason: None,
                ..*self
            };
            let measure = |replicate| {
                let lacking = group
                    .all_points()
                    .find(|point| study.is_imported() && is_lacking(point, replicate));
                // Other tables hold only the usable runs.
                let is_usable = group
                    .all_points()
                    .all(|point| run(point, replicate).is_some());
                match lacking {
                    Some(point) => Measured::Absent(format!("{MISSING_RUN}a seed of {point}")),
                    None if is_usable => other.measure(group, control, replicate),
                    None => self.measure(group, control, replicate),
                }
            };
            (0..replicates).map(measure).collect::<Vec<_>>()
        };
        let scored = is_scored.then(|| reader.scored(runs.iter().copied()));
        for (replicate, value) in (0..).zip(evaluate(scored.as_ref().unwrap_or(self.table), false))
        {
            sink(
                control.map(|control| control.name.as_str()),
                &group.values,
                replicate,
                value,
            );
        }
        if control.is_none() {
            reader.record_statistic((&group.values, &runs), evaluate, sink);
        }
    }
}
