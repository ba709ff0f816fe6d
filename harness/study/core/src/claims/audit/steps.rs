//! Finds the runs of a test whose steps are unclear, and lists the ways to read them.

use std::collections::BTreeMap;

use harness_core::claims::Reason;
use harness_core::claims::audit::groups;
use harness_core::manifest::{At, Claim, Manifest, Statistic, Target, Test};
use harness_core::run::Curve;
use harness_core::{Axes, Outcome, Run, RunTable, Size, stored_names};

use super::lengths::extremes;
use crate::model::{Checkpoint, StepLine, Study, StudyRules};

/// The remedy for runs without a counter.
const NAME_A_COUNTER: &str = "print a counter such as `step 10` on each value's line, or add \
    `step-line = \"none\"` to [study] to pair the values by their order";

/// One run for each counter that gives steps; `None` stands for those with an unusual name.
type Counted<'a> = BTreeMap<Option<&'a str>, &'a Run>;

/// How a test depends on steps.
#[derive(Clone, Copy)]
enum Dependence<'a> {
    /// It reads the value at this step.
    Step(u64),
    /// It reads the value at the best step of this metric.
    Best(&'a str),
    /// It reads several steps, as a slope does.
    Several,
}

impl<'a> Dependence<'a> {
    /// Returns `None` if the order of the values is all that matters.
    fn of(statistic: &Statistic, checkpoint: Option<&'a Checkpoint>) -> Option<Self> {
        let Some(reading) = statistic.reading() else {
            let reads_last =
                matches!(statistic, Statistic::Trend { points, .. } if points.is_empty());
            return (!reads_last).then_some(Self::Several);
        };
        match (&reading.at, checkpoint) {
            (At::Step(step), _) => Some(Self::Step(*step)),
            (At::Share(_) | At::RatioFrom(_), _) => Some(Self::Several),
            (At::Last, Some(Checkpoint::Best(metric))) => Some(Self::Best(&metric.name)),
            (At::Last | At::Max | At::Min, _) => None,
        }
    }
}

/// The runs of a test that depends on steps.
pub(super) struct UnclearSteps<'a> {
    study: &'a Study,
    table: &'a RunTable,
    metric: &'a str,
    dependence: Dependence<'a>,
    /// The finished runs that the test reads, and whether each is a baseline's.
    runs: Vec<(&'a Run, bool)>,
}

impl<'a> UnclearSteps<'a> {
    /// Returns `None` unless a test depends on the steps of a script.
    pub(super) fn find(
        study: &'a Study,
        manifest: &'a Manifest,
        claim: &'a Claim,
        test: &'a Test,
        target: Option<&'a Target>,
        size: Size,
        table: &'a RunTable,
    ) -> Option<Self> {
        if study.is_imported() {
            return None;
        }
        let scoring = if claim.is_one_line {
            &StudyRules::of(&claim.rules).scoring
        } else {
            &study.scoring
        };
        let (metric, dependence) = match target {
            Some(target) => (target.metric.as_str(), Dependence::Several),
            None => (
                test.statistic.metric()?,
                Dependence::of(&test.statistic, scoring.checkpoint.as_ref())?,
            ),
        };

        let mut sides: BTreeMap<Axes, bool> = BTreeMap::new();
        for group in groups(manifest.experiment(&test.experiment)?, test, size) {
            sides.extend(
                group
                    .all_points()
                    .map(|point| (point.clone(), !group.points.contains(point))),
            );
        }
        let finished = table
            .runs()
            .iter()
            .filter(|run| run.outcome == Outcome::Done);
        Some(Self {
            study,
            table,
            metric,
            dependence,
            runs: finished
                .filter_map(|run| Some((run, *sides.get(&run.cell.axes)?)))
                .collect(),
        })
    }

    /// Returns the runs under each other reading, with a description of what is unclear.
    pub(super) fn readings(&self) -> impl Iterator<Item = (RunTable, Reason)> {
        let counts = self.runs.iter().flat_map(|(run, _)| {
            self.study
                .metrics
                .iter()
                .map(|metric| alternatives(run, &metric.name).len())
        });
        let count = counts.max().unwrap_or(0);
        let choices = move || std::iter::once(None).chain((0..count).map(Some));

        // One metric may be printed above its counter, and another below it.
        choices()
            .flat_map(move |others| choices().map(move |judged| (judged, others)))
            .filter_map(|(judged, others)| self.with_alternatives(judged, others))
            .chain(
                [false, true]
                    .into_iter()
                    .filter_map(|is_high| self.with_extremes(is_high)),
            )
    }

    /// Reads the `judged` metric and the `others` in one of the ways that each run lists; `None` keeps their curves.
    fn with_alternatives(
        &self,
        judged: Option<usize>,
        others: Option<usize>,
    ) -> Option<(RunTable, Reason)> {
        let mut causes = Vec::new();
        let mut runs = Vec::new();
        for run in self.table.runs() {
            let judged_curves = alternatives(run, self.metric);
            let mut altered = None;
            for metric in &self.study.metrics {
                let curves = alternatives(run, &metric.name);
                // Metrics that always appear together are on the same side of the counter.
                let is_together = curves
                    .iter()
                    .map(|curve| &curve.steps)
                    .eq(judged_curves.iter().map(|curve| &curve.steps));
                if let Some(index) = if is_together { judged } else { others }
                    && !curves.is_empty()
                {
                    let copy = altered.get_or_insert_with(|| run.clone());
                    copy.records
                        .curves
                        .insert(metric.name.clone(), curves[index % curves.len()].clone());
                    causes.extend(
                        doubt(run, &metric.name).map(|cause| (self.relevance(&metric.name), cause)),
                    );
                }
            }
            runs.extend(altered);
        }

        let (_, cause) = causes.into_iter().min_by_key(|cause| cause.0)?;
        Some((self.replacing(runs), Reason::parse(cause)))
    }

    /// Ranks a metric by how directly the test reads it.
    fn relevance(&self, metric: &str) -> u8 {
        match self.dependence {
            _ if metric == self.metric => 0,
            Dependence::Best(best) if metric == best => 1,
            _ => 2,
        }
    }

    /// Gives each run whose steps are unknown its highest or lowest value, and a baseline's run the opposite one.
    fn with_extremes(&self, is_high: bool) -> Option<(RunTable, Reason)> {
        let counted: Counted<'_> = self
            .runs
            .iter()
            .filter(|(run, _)| !self.is_numbered(run))
            .map(|&(run, _)| (Study::counter_of(run, self.metric), run))
            .collect();

        let mut first_cause = None;
        let mut runs = Vec::new();
        for &(run, is_baseline) in &self.runs {
            let Some(cause) = self.unknown_cause(run, &counted) else {
                continue;
            };
            first_cause.get_or_insert(cause);

            let mut run = run.clone();
            let curve = run.records.curves.get_mut(self.metric)?;
            let (low, high) = extremes(curve.values.iter().copied())?;
            let value = if is_high == is_baseline { low } else { high };
            match self.dependence {
                Dependence::Step(step) => (curve.steps, curve.values) = (vec![step], vec![value]),
                Dependence::Best(_) => curve.values.fill(value),
                // No single value bounds a slope, so the test has no result under this reading.
                Dependence::Several => drop(run.records.curves.remove(self.metric)),
            }
            runs.push(run);
        }
        first_cause.map(|cause| (self.replacing(runs), cause))
    }

    /// Explains why any of a run's values could be the one that the test means; `None` if that is not so.
    fn unknown_cause(&self, run: &Run, counted: &Counted<'_>) -> Option<Reason> {
        let field = self
            .study
            .metrics
            .iter()
            .find(|field| field.name == self.metric)?;
        let count = run.records.curves.get(self.metric)?.values.len();
        if count < 2 || self.study.step_lines.get(&field.column) == Some(&StepLine::None) {
            return None;
        }

        let setting = &run.cell.axes;
        if let Dependence::Best(best) = self.dependence {
            let other = run.records.curves.get(best)?.values.len();
            let is_unpaired =
                count != other && (self.is_numbered(run) || has_unknown_steps(run, best));
            if !is_unpaired && other > 1 {
                return self.other_counter(run, best);
            }
            let fact = format!(
                "a run of {setting} reports `{}` and `{best}` a different number of times, without a common counter",
                self.metric
            );
            return is_unpaired.then(|| Reason::unsettled(fact, NAME_A_COUNTER));
        }
        if has_unknown_steps(run, self.metric) {
            return doubt(run, self.metric).map(Reason::parse);
        }

        if self.is_numbered(run) {
            let other = &counted.values().next()?.cell.axes;
            let fact = format!(
                "a run of {setting} has no counter and is numbered from 1, but one of {other} has steps"
            );
            return Some(Reason::unsettled(fact, NAME_A_COUNTER));
        }
        self.other_unit(run, counted)
    }

    /// Says that a run counts the metric that chooses the step in another unit than the judged one.
    fn other_counter(&self, run: &Run, best: &str) -> Option<Reason> {
        let [own, other] = [self.metric, best].map(|metric| Study::counter_of(run, metric));
        let length = |name: Option<&str>| {
            let key = format!("{}{}", Study::LENGTH, name?);
            run.records.scalars.get(&key).map(|length| length.to_bits())
        };
        if self.study.step.is_some() || length(own) == length(other) {
            return None;
        }
        let fact = format!(
            "a run of {} reports `{}` and `{best}` by different counters",
            run.cell.axes, self.metric
        );
        Some(Reason::unsettled(fact, name_the_step(other.or(own)?)))
    }

    /// Says that another run is counted in a different unit. Two libraries may call one unit `iter` and `step`, but a
    /// run that logs both shows that they differ.
    fn other_unit(&self, run: &Run, counted: &Counted<'_>) -> Option<Reason> {
        if self.study.step.is_some() {
            return None;
        }

        let own = Study::counter_of(run, self.metric)?;
        let length = |name| run.records.scalars.get(&format!("{}{name}", Study::LENGTH));
        counted.iter().find_map(|(other, example)| {
            let other = (*other)?;
            let differs =
                !own.eq_ignore_ascii_case(other) && length(own)?.total_cmp(length(other)?).is_ne();
            differs.then(|| {
                let fact = format!(
                    "a run of {} is counted by `{own}`, but one of {} by `{other}`",
                    run.cell.axes, example.cell.axes
                );
                Reason::unsettled(fact, name_the_step(other))
            })
        })
    }

    /// Returns whether no counter gives the steps of a run under any reading.
    fn is_numbered(&self, run: &Run) -> bool {
        let is_uncounted = run.records.scalars.contains_key(stored_names::UNCOUNTED);
        is_uncounted && doubt(run, self.metric).is_none() || has_unknown_steps(run, self.metric)
    }

    /// Returns the table with some runs replaced. Of two runs of one cell, a table keeps the first.
    fn replacing(&self, mut runs: Vec<Run>) -> RunTable {
        runs.extend_from_slice(self.table.runs());
        RunTable::new(runs)
    }
}

fn name_the_step(counter: &str) -> String {
    format!("add `step = {counter:?}` to [study]")
}

/// Returns a run's stored description of what is unclear about a metric's steps.
fn doubt<'a>(run: &'a Run, metric: &str) -> Option<&'a str> {
    let prefix = format!("{}{metric}:", Study::UNCLEAR);
    run.records
        .scalars
        .keys()
        .find_map(|name| name.strip_prefix(&prefix))
}

/// Returns the curves that a run's log may mean for a metric.
fn alternatives<'a>(run: &'a Run, metric: &str) -> Vec<&'a Curve> {
    let prefix = format!("{}{metric}:", stored_names::READING);
    let curves = run.records.curves.iter();
    curves
        .filter(|(name, _)| name.starts_with(&prefix))
        .map(|(_, curve)| curve)
        .collect()
}

fn has_unknown_steps(run: &Run, metric: &str) -> bool {
    doubt(run, metric).is_some() && alternatives(run, metric).is_empty()
}
