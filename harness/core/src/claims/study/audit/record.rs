//! Measures a study's runs together with the facts that the audit needs. Regular runs give no further rows.

use std::borrow::Cow;
use std::collections::BTreeMap;

use super::lengths::{Ending, Lengths, Unit, extremes, is_axis, is_by_design};
use super::{
    AT_COMMON_STEP, COMPLETE, CONFIRMATION, DIVERGED_LATER, FLAT, MISSING, OFF_PEAK, PATIENCE,
    TUNING,
};
use crate::axes::Axes;
use crate::claims::finding::{Measured, NOT_A_NUMBER};
use crate::claims::reduce::recorded;
use crate::claims::study::score::{best_step, truncated, value_at};
use crate::model::{At, Checkpoint, Scoring, Study};
use crate::run::{Curve, Run, RunTable};

/// Receives a row of `claims.csv`: its control name, grid point, replicate and value.
pub(in crate::claims) type Sink<'s> = &'s mut dyn FnMut(Option<&str>, &Axes, u32, Measured);

/// A run that a one-line claim reads.
pub(in crate::claims) struct Entry<'a> {
    pub(in crate::claims) point: &'a Axes,
    pub(in crate::claims) replicate: u32,
    pub(in crate::claims) side: usize,
    /// Whether its seed is new, and played no part in tuning.
    pub(in crate::claims) is_confirmation: bool,
    pub(in crate::claims) run: Result<Cow<'a, Run>, Measured>,
}

/// Reads one metric from the runs of a study.
pub(in crate::claims) struct Reader<'a> {
    /// `None` for a paper's one-line claim, which is not audited.
    pub(in crate::claims) study: Option<&'a Study>,
    pub(in crate::claims) scoring: &'a Scoring,
    pub(in crate::claims) metric: &'a str,
    pub(in crate::claims) at: At,
}

fn measured(value: Result<f64, Measured>) -> Measured {
    match value {
        Ok(number) if number.is_nan() => Measured::Worst(NOT_A_NUMBER.to_owned()),
        Ok(number) => Measured::Number(number),
        Err(reason) => reason,
    }
}

impl Reader<'_> {
    fn curve<'r>(&self, run: &'r Run) -> Option<&'r Curve> {
        run.records
            .curves
            .get(self.metric)
            .filter(|curve| !curve.values.is_empty())
    }

    fn read(&self, run: &Run) -> Result<f64, Measured> {
        self.scoring.read(run, self.metric, &self.at)
    }

    /// Returns the last step of a run that did not diverge.
    fn end(&self, run: &Run) -> Option<u64> {
        let is_finite = self.study.is_some() && self.read(run).is_ok_and(f64::is_finite);
        self.curve(run)?.steps.last().copied().filter(|_| is_finite)
    }

    /// Returns whether a table lists a run without the values that are read.
    pub(in crate::claims) fn is_blank(&self, run: &Run) -> bool {
        let lacks_best = matches!(&self.scoring.checkpoint, Some(Checkpoint::Best(other)) if recorded(run, &other.name).is_empty());
        self.study.is_some_and(Study::is_imported)
            && (recorded(run, self.metric).is_empty() || lacks_best)
    }

    /// Returns whether higher is better, if the judged metric itself chooses the step that is read.
    fn peak(&self, point: &Axes) -> Option<bool> {
        let field = self
            .study?
            .metrics
            .iter()
            .find(|field| field.name == self.metric)?;
        let is_higher = field.is_higher_better_at(point);
        let is_peak = match (&self.scoring.checkpoint, &self.at) {
            (Some(Checkpoint::Best(other)), _) => other.name == field.name,
            (None, At::Max) => is_higher,
            (None, At::Min) => !is_higher,
            _ => false,
        };
        is_peak.then_some(is_higher)
    }

    /// Reads each run of one setting at the peak of the next. That step is good, but independent of the run's noise.
    fn off_peak<'r>(&self, runs: &[&'r Run]) -> Vec<(&'r Run, f64)> {
        let read = |(run, next): (&&'r Run, &&Run)| {
            let curve = self.curve(run).filter(|curve| curve.values.len() > 1)?;
            let step = self
                .curve(next)
                .and_then(|next| best_step(next, self.peak(&run.cell.axes)?));
            let step = step.filter(|_| runs.len() > 1).unwrap_or(u64::MAX);
            Some((*run, value_at(curve, step)))
        };
        let pairs = runs.iter().zip(runs.iter().cycle().skip(1));
        pairs
            .filter(|(run, _)| self.peak(&run.cell.axes).is_some())
            .filter_map(read)
            .collect()
    }

    /// Measures the runs of one part of a one-line claim, which are ordered by side, grid point and replicate.
    pub(in crate::claims) fn record_runs(mut self, mut entries: Vec<Entry<'_>>, sink: Sink<'_>) {
        // The counters of a run describe its end, not the step at which it is read.
        let uses_counters = !matches!(self.at, At::Step(_));
        self.stop_at_step(&mut entries);
        entries.retain(|entry| {
            let reason = match &entry.run {
                Ok(run) if self.is_blank(run) => "no value",
                Err(Measured::Absent(reason)) if reason == ENDS_EARLY => ENDS_EARLY,
                _ => return true,
            };
            if !entry.is_confirmation {
                sink(
                    Some(MISSING),
                    entry.point,
                    entry.replicate,
                    Measured::Absent(reason.to_owned()),
                );
            }
            false
        });
        for entry in &entries {
            let mut push =
                |control, value| sink(control, entry.point, entry.replicate, measured(value));
            let run = entry.run.as_deref().map_err(Clone::clone);
            let value = run.clone().and_then(|run| self.read(run));
            let is_finite = value.as_ref().is_ok_and(|value| value.is_finite());
            push(entry.is_confirmation.then_some(CONFIRMATION), value);
            let Ok(run) = run else { continue };
            if let Some(value) = self.tuning(run) {
                push(Some(TUNING), Ok(value));
            }
            if is_finite
                && recorded(run, self.metric)
                    .last()
                    .is_some_and(|last| !last.is_finite())
            {
                push(Some(DIVERGED_LATER), Ok(f64::NAN));
            }
        }
        for setting in entries
            .chunk_by(|a, b| a.point == b.point)
            .filter(|setting| self.peak(setting[0].point).is_some())
        {
            let runs: Vec<&Run> = setting
                .iter()
                .filter_map(|entry| entry.run.as_deref().ok())
                .collect();
            for (run, value) in self.off_peak(&runs) {
                sink(
                    Some(OFF_PEAK),
                    setting[0].point,
                    run.cell.replicate,
                    measured(Ok(value)),
                );
            }
        }
        // Tasks may differ in length.
        let mut tasks: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for entry in &entries {
            if let Some((run, end)) = entry
                .run
                .as_deref()
                .ok()
                .and_then(|run| Some((run, self.end(run)?)))
            {
                let task = self
                    .study
                    .and_then(Study::task_axis)
                    .and_then(|axis| entry.point.get(&axis.name));
                tasks.entry(task).or_default().push((entry, run, end));
            }
        }
        tasks
            .values()
            .for_each(|runs| self.record_lengths(runs, uses_counters, sink));
    }

    /// Ends every run at the claim's `step`. Runs that log at other steps give their latest value.
    fn stop_at_step(&mut self, entries: &mut [Entry<'_>]) {
        let (&At::Step(step), Some(_)) = (&self.at, self.study) else {
            return;
        };
        let curve = |entry: &'_ Entry<'_>| Some(self.curve(entry.run.as_deref().ok()?)?.clone());
        if !entries
            .iter()
            .filter_map(curve)
            .any(|curve| curve.steps.contains(&step))
        {
            return;
        }
        for entry in entries {
            let (Some(curve), Ok(run)) = (curve(entry), &entry.run) else {
                continue;
            };
            let is_covered = (curve.steps[0]..=curve.steps[curve.steps.len() - 1]).contains(&step);
            entry.run = if is_covered || !value_at(&curve, step).is_finite() {
                Ok(Cow::Owned(truncated(run, step)))
            } else {
                Err(Measured::Absent(ENDS_EARLY.to_owned()))
            };
        }
        self.at = At::Last;
    }

    /// Returns a run's value of the metric that chooses settings, negated if lower is better.
    fn tuning(&self, run: &Run) -> Option<f64> {
        let metric = self.scoring.tuning_metric(self.metric)?;
        let (sign, peak) = if metric.is_higher_better_at(&run.cell.axes) {
            (1.0, At::Max)
        } else {
            (-1.0, At::Min)
        };
        let at = if matches!(self.at, At::Max | At::Min) {
            &peak
        } else {
            &self.at
        };
        Some(sign * self.scoring.read(run, &metric.name, at).unwrap_or(f64::NAN))
    }

    /// Describes how each run ended, by the metric that a rule for stopping would watch.
    fn endings(&self, runs: &[(&Run, u64)], lengths: &Lengths<'_>) -> Vec<Ending> {
        let judged = || {
            self.study?
                .metrics
                .iter()
                .find(|field| field.name == self.metric)
        };
        let watched = match &self.scoring.checkpoint {
            Some(Checkpoint::Best(metric)) => Some(metric),
            _ => self.scoring.tune_on.as_ref().or_else(judged),
        };
        let is_planned = is_axis(runs);
        let describe = |((run, _), length): (&(&Run, u64), &f64)| {
            let curve = watched.and_then(|metric| {
                Some((
                    run.records.curves.get(&metric.name)?,
                    metric.is_higher_better_at(&run.cell.axes),
                ))
            });
            let mut ending = Ending::new(*length, curve);
            ending.is_complete |= is_planned;
            ending
        };
        runs.iter().zip(&lengths.values).map(describe).collect()
    }

    /// Records how each run ended and its value at the common length, if the lengths differ. The common length is the
    /// greatest that all runs of some setting on each side reach, so that pruned settings do not count.
    fn record_lengths(
        &self,
        entries: &[(&Entry<'_>, &Run, u64)],
        uses_counters: bool,
        sink: Sink<'_>,
    ) {
        let runs: Vec<(&Run, u64)> = entries.iter().map(|(_, run, end)| (*run, *end)).collect();
        let Some(lengths) = Lengths::new(&runs, uses_counters) else {
            return;
        };
        let ended: Vec<(&Entry<'_>, Ending)> = entries
            .iter()
            .map(|entry| entry.0)
            .zip(self.endings(&runs, &lengths))
            .collect();
        let sides = ended
            .chunk_by(|a, b| a.0.side == b.0.side)
            .filter_map(|side| {
                let settings = side.chunk_by(|a, b| a.0.point == b.0.point);
                let shortest = settings
                    .filter_map(|setting| setting.iter().map(|run| run.1.length).reduce(f64::min));
                shortest.reduce(f64::max)
            });
        let (common, control) = (sides.fold(f64::INFINITY, f64::min), lengths.unit.control());
        for ((entry, ending), (run, end)) in ended.iter().zip(runs) {
            let mut push = |control: &str, value: Result<f64, Measured>| {
                sink(Some(control), entry.point, entry.replicate, measured(value));
            };
            push(&control, Ok(ending.length));
            for (control, value) in [
                (PATIENCE, ending.patience as f64),
                (FLAT, f64::from(ending.is_flat)),
                (COMPLETE, f64::from(ending.is_complete)),
            ] {
                if value > 0.0 {
                    push(control, Ok(value));
                }
            }
            if ending.length > common {
                push(
                    AT_COMMON_STEP,
                    self.read(&shortened(run, end, ending.length, common)),
                );
            }
        }
    }

    /// Returns copies of runs whose last value is the score.
    pub(in crate::claims) fn scored<'r>(&self, runs: impl Iterator<Item = &'r Run>) -> RunTable {
        let scored = runs.map(|run| self.with_last(run, self.read(run).unwrap_or(f64::NAN)));
        RunTable::new(scored.collect())
    }

    fn with_last(&self, run: &Run, value: f64) -> Run {
        let mut run = run.clone();
        let curve = run.records.curves.get_mut(self.metric);
        if let Some(last) = curve.and_then(|curve| curve.values.last_mut()) {
            *last = value;
        }
        run
    }

    /// Records the facts of one part of a longer claim. `evaluate` computes its statistic from other runs, for each
    /// replicate, and reads their last values if its flag is set.
    pub(in crate::claims) fn record_statistic(
        &self,
        (group, runs): (&Axes, &[&Run]),
        evaluate: impl Fn(&RunTable, bool) -> Vec<Measured>,
        sink: Sink<'_>,
    ) {
        let mut push = |control: &str, values: Vec<Measured>| {
            (0..)
                .zip(values)
                .for_each(|(replicate, value)| sink(Some(control), group, replicate, value));
        };
        let finished: Vec<(&Run, u64)> = runs
            .iter()
            .filter_map(|run| Some((*run, self.end(run)?)))
            .collect();
        let is_irregular = |lengths: &Lengths<'_>| {
            let ended: Vec<_> = finished
                .iter()
                .zip(self.endings(&finished, lengths))
                .collect();
            let settings = ended.chunk_by(|a, b| a.0.0.cell.axes == b.0.0.cell.axes);
            let settings: Vec<Vec<Ending>> = settings
                .map(|runs| runs.iter().map(|run| run.1).collect())
                .collect();
            lengths.unit == Unit::Printed
                || !is_by_design(&settings, self.study.is_some_and(Study::is_imported))
        };
        if let Some(lengths) = Lengths::new(&finished, true).filter(is_irregular)
            && let Some((common, longest)) = extremes(lengths.values.iter().copied())
            && !matches!(self.at, At::Step(_))
        {
            let cut = finished.iter().zip(&lengths.values);
            let cut = cut.map(|((run, end), length)| shortened(run, *end, *length, common));
            // Of two runs of one cell, a table keeps the first.
            let mut table =
                RunTable::new(cut.chain(runs.iter().map(|run| (*run).clone())).collect());
            if self.scoring.checkpoint.is_some() {
                table = self.scored(table.runs().iter());
            }
            push(
                &lengths.unit.control(),
                [common, longest].map(Measured::Number).to_vec(),
            );
            push(AT_COMMON_STEP, evaluate(&table, false));
        }
        let settings = runs.chunk_by(|a, b| a.cell.axes == b.cell.axes);
        let off_peak = settings.flat_map(|runs| self.off_peak(runs));
        let off_peak: Vec<Run> = off_peak
            .map(|(run, value)| self.with_last(run, value))
            .collect();
        if !off_peak.is_empty() {
            // Of two runs of one cell, a table keeps the first.
            let all = off_peak
                .into_iter()
                .chain(runs.iter().map(|run| (*run).clone()));
            push(OFF_PEAK, evaluate(&RunTable::new(all.collect()), true));
        }
    }
}

/// Returns a run whose last step is `end` as if its `length` had been `common`.
fn shortened(run: &Run, end: u64, length: f64, common: f64) -> Run {
    let step = (end as f64 * common / length).round();
    truncated(run, if length > common { step as u64 } else { end })
}

/// The reason that a run has no value at a claim's `step`.
const ENDS_EARLY: &str = "no value at that step";
