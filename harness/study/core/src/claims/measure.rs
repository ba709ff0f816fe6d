//! Finds the runs that the claims of a study read, and passes them to the audit.

use std::borrow::Cow;

use harness_core::claims::audit::{Group, Sink, Source};
use harness_core::claims::{Measured, Reason, RowKind};
use harness_core::manifest::{At, Claim, Control, Statistic};
use harness_core::{Axes, Run, RunTable};

use super::audit::record::{Entry, Reader};
use crate::model::{Scoring, Study, StudyRules};

/// Measures each run in one group of a one-line claim, with the runs on new seeds that confirm it.
pub(super) fn record_runs(
    study: &Study,
    source: &Source<'_>,
    claim: &Claim,
    group: &Group,
    replicates: u32,
    sink: Sink<'_>,
) {
    let Some(reading) = source.test.statistic.reading() else {
        return;
    };
    let manifest = source.design.manifest;
    let confirms = source.design.confirms(source.test);

    // A target that only chooses the settings needs its costs too.
    let tune_on = StudyRules::of(&claim.rules).scoring.tune_on.as_ref();
    let tune_on = tune_on.filter(|_| !StudyRules::of(&claim.rules).tuned.is_empty());
    let tune_on = tune_on.and_then(|it| manifest.target(&source.test.experiment, &it.name));
    let usable = |point: &Axes, replicate| {
        let run = source.run(point, None, replicate)?;
        match tune_on.and_then(|target| study.explain_missing_cost(target, run)) {
            Some(fault) => Err(Measured::NotComputable(fault)),
            None => Ok(Cow::Borrowed(run)),
        }
    };

    let mut entries = Vec::new();
    for point in group.all_points() {
        let side = usize::from(group.points.binary_search(point).is_err());
        let mut existing = manifest.replicates(point, replicates);
        if confirms {
            existing.extend((replicates..).take_while(|replicate| {
                !matches!(
                    source.run(point, None, *replicate),
                    Err(Measured::Absent(_))
                )
            }));
        }
        entries.extend(existing.into_iter().map(|replicate| Entry {
            point,
            replicate,
            side,
            is_confirmation: replicate >= replicates,
            run: usable(point, replicate),
        }));
    }

    let reader = Reader {
        study,
        scoring: &StudyRules::of(&claim.rules).scoring,
        metric: &reading.metric,
        at: reading.at.clone(),
    };
    reader.record_runs(entries, sink);
}

/// Measures one group of a longer claim under the study's `at`.
pub(super) fn record_replicates(
    study: &Study,
    source: &Source<'_>,
    group: &Group,
    control: Option<&Control>,
    replicates: u32,
    sink: Sink<'_>,
) {
    let statistic = &source.test.statistic;
    let at = statistic.reading().map(|reading| reading.at.clone());
    let is_scored = at == Some(At::Last)
        && study.scoring.checkpoint.is_some()
        && !statistic.reads_outcomes()
        && source.target.is_none();
    let reader = Reader {
        study,
        scoring: if is_scored {
            &study.scoring
        } else {
            &Scoring::default()
        },
        metric: statistic.metric().unwrap_or_default(),
        at: at.unwrap_or(At::Last),
    };

    let mut runs: Vec<&Run> = Vec::new();
    for point in group.all_points() {
        runs.extend(
            (0..replicates).filter_map(|replicate| source.run(point, control, replicate).ok()),
        );
    }

    // The audit evaluates the test again on altered copies of the runs.
    let evaluate = |table: &RunTable, reads_last: bool| -> Vec<Measured> {
        let mut test = source.test.clone();
        if reads_last {
            read_last_value(&mut test.statistic);
        }
        let altered = source.altered(&test, table);
        (0..replicates)
            .map(|replicate| measure_altered(source, &altered, &reader, group, control, replicate))
            .collect()
    };

    let values = if is_scored {
        evaluate(&reader.score_runs(runs.iter().copied()), false)
    } else {
        evaluate(source.table, false)
    };
    let kind = RowKind::under(control.map(|control| control.name.as_str()));
    for (replicate, value) in (0..).zip(values) {
        sink(kind.clone(), &group.values, replicate, value);
    }

    if control.is_none() {
        reader.record_statistic(&group.values, &runs, evaluate, sink);
    }
}

/// Measures one replicate from `altered`. That holds only usable runs, so the original runs explain any gap.
fn measure_altered(
    source: &Source<'_>,
    altered: &Source<'_>,
    reader: &Reader<'_>,
    group: &Group,
    control: Option<&Control>,
    replicate: u32,
) -> Measured {
    let is_imported = reader.study.is_imported();
    let mut is_usable = true;
    for point in group.all_points() {
        let run = source.run(point, control, replicate);
        let is_missing = match &run {
            Ok(run) => !source.test.statistic.reads_outcomes() && reader.is_blank(run),
            Err(reason) => matches!(reason, Measured::Absent(_)),
        };
        if is_imported && is_missing {
            return Measured::Absent(Reason::MissingRun(point.to_string()));
        }
        is_usable &= run.is_ok();
    }

    if is_usable {
        altered.measure(group, control, replicate)
    } else {
        source.measure(group, control, replicate)
    }
}

/// Makes a statistic that reads one value of each run read the last one.
fn read_last_value(statistic: &mut Statistic) {
    if let Statistic::Value(reading)
    | Statistic::SlopeOverAxis { reading, .. }
    | Statistic::Compare { reading, .. } = statistic
    {
        reading.at = At::Last;
    }
}
