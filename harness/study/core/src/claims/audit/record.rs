//! Measures a study's runs together with the facts that the audit needs. Regular runs give no further rows.

use std::borrow::Cow;
use std::collections::BTreeMap;

use harness_core::claims::audit::{Sink, has_diverged_later, recorded, to_measured};
use harness_core::claims::{Measured, Reason, RowKind};
use harness_core::manifest::At;
use harness_core::run::Curve;
use harness_core::{Axes, Run, RunTable};

use super::lengths::{Ending, Lengths, Unit, extremes, is_axis, is_by_design};
use crate::claims::score::{best_step, score, truncated, value_at};
use crate::model::{Checkpoint, Field, Scoring, Study};

/// A run that a one-line claim reads.
pub(in crate::claims) struct Entry<'a> {
    pub(in crate::claims) point: &'a Axes,
    pub(in crate::claims) replicate: u32,
    pub(in crate::claims) side: usize,
    /// Whether its seed is new, and played no part in tuning.
    pub(in crate::claims) is_confirmation: bool,
    pub(in crate::claims) run: Result<Cow<'a, Run>, Measured>,
}

impl Entry<'_> {
    fn usable_run(&self) -> Option<&Run> {
        self.run.as_deref().ok()
    }

    /// Passes a row about this run to `sink`.
    fn record(&self, kind: RowKind, value: Result<f64, Measured>, sink: Sink<'_>) {
        sink(kind, self.point, self.replicate, to_measured(value));
    }
}

/// Reads one metric from the runs of a study.
pub(in crate::claims) struct Reader<'a> {
    pub(in crate::claims) study: &'a Study,
    pub(in crate::claims) scoring: &'a Scoring,
    pub(in crate::claims) metric: &'a str,
    pub(in crate::claims) at: At,
}

impl Reader<'_> {
    fn curve<'r>(&self, run: &'r Run) -> Option<&'r Curve> {
        run.records
            .curves
            .get(self.metric)
            .filter(|curve| !curve.values.is_empty())
    }

    fn read(&self, run: &Run) -> Result<f64, Measured> {
        score(self.scoring, run, self.metric, &self.at)
    }

    /// Returns the study's declaration of the judged metric.
    fn field(&self) -> Option<&Field> {
        self.study
            .metrics
            .iter()
            .find(|field| field.name == self.metric)
    }

    /// Returns the last step of a run that did not diverge.
    fn end(&self, run: &Run) -> Option<u64> {
        if !self.read(run).is_ok_and(f64::is_finite) {
            return None;
        }
        self.curve(run)?.steps.last().copied()
    }

    /// Returns whether a table lists a run without the values that are read.
    pub(in crate::claims) fn is_blank(&self, run: &Run) -> bool {
        let lacks_best = match &self.scoring.checkpoint {
            Some(Checkpoint::Best(other)) => recorded(run, &other.name).is_empty(),
            _ => false,
        };
        self.study.is_imported() && (recorded(run, self.metric).is_empty() || lacks_best)
    }

    /// Returns whether higher is better, if the judged metric itself chooses the step that is read.
    fn peak(&self, point: &Axes) -> Option<bool> {
        let field = self.field()?;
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
        let mut values = Vec::new();
        for (index, &run) in runs.iter().enumerate() {
            if let Some(higher_is_better) = self.peak(&run.cell.axes)
                && let Some(curve) = self.curve(run)
                && curve.values.len() > 1
            {
                let next = runs[(index + 1) % runs.len()];
                let step = match self.curve(next) {
                    Some(other) if runs.len() > 1 => best_step(other, higher_is_better),
                    _ => None,
                };
                // Without another run's peak, the last value is read.
                values.push((run, value_at(curve, step.unwrap_or(u64::MAX))));
            }
        }
        values
    }

    /// Measures the runs of one part of a one-line claim, which are ordered by side, grid point and replicate.
    pub(in crate::claims) fn record_runs(mut self, mut entries: Vec<Entry<'_>>, sink: Sink<'_>) {
        // The counters of a run describe its end, not the step at which it is read.
        let uses_counters = !matches!(self.at, At::Step(_));
        self.stop_at_step(&mut entries);

        let mut present = Vec::new();
        for entry in entries {
            match self.missing_reason(&entry) {
                None => present.push(entry),
                Some(_) if entry.is_confirmation => {}
                Some(reason) => {
                    let absent = Measured::Absent(reason);
                    entry.record(RowKind::Missing, Err(absent), sink);
                }
            }
        }

        for entry in &present {
            self.record_value(entry, sink);
        }
        for setting in present.chunk_by(|a, b| a.point == b.point) {
            self.record_off_peak(setting, sink);
        }

        // Tasks may differ in length.
        let task_axis = self.study.task_axis();
        let mut tasks: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for entry in &present {
            if let Some(run) = entry.usable_run()
                && let Some(end) = self.end(run)
            {
                let task = task_axis.and_then(|axis| entry.point.get(&axis.name));
                tasks.entry(task).or_default().push((entry, run, end));
            }
        }
        for runs in tasks.values() {
            self.record_lengths(runs, uses_counters, sink);
        }
    }

    /// Explains why a run that exists has no value; `None` for any other run.
    fn missing_reason(&self, entry: &Entry<'_>) -> Option<Reason> {
        match &entry.run {
            Ok(run) if self.is_blank(run) => Some("no value".into()),
            Err(Measured::Absent(Reason::EndsEarly)) => Some(Reason::EndsEarly),
            _ => None,
        }
    }

    /// Records a run's value, its value of the metric that tunes, and whether it diverged after the step that is read.
    fn record_value(&self, entry: &Entry<'_>, sink: Sink<'_>) {
        let value = match &entry.run {
            Ok(run) => self.read(run),
            Err(reason) => Err(reason.clone()),
        };
        let run = entry.usable_run();
        let is_late = run.is_some_and(|run| has_diverged_later(run, self.metric, &value));
        let kind = if entry.is_confirmation {
            RowKind::Confirmation
        } else {
            RowKind::Claim
        };
        entry.record(kind, value, sink);

        if let Some(value) = run.and_then(|run| self.tuning(run)) {
            entry.record(RowKind::Tuning, Ok(value), sink);
        }
        if is_late {
            entry.record(RowKind::DivergedLater, Ok(f64::NAN), sink);
        }
    }

    /// Records the [`Self::off_peak`] values of one setting, if its runs are read at their peaks.
    fn record_off_peak(&self, setting: &[Entry<'_>], sink: Sink<'_>) {
        let point = setting[0].point;
        if self.peak(point).is_none() {
            return;
        }

        let runs: Vec<&Run> = setting.iter().filter_map(Entry::usable_run).collect();
        for (run, value) in self.off_peak(&runs) {
            let value = to_measured(Ok(value));
            sink(RowKind::OffPeak, point, run.cell.replicate, value);
        }
    }

    /// Ends every run at the claim's `step`. Runs that log at other steps give their latest value.
    fn stop_at_step(&mut self, entries: &mut [Entry<'_>]) {
        let At::Step(step) = self.at else { return };
        let is_logged = entries
            .iter()
            .filter_map(|entry| self.curve(entry.usable_run()?))
            .any(|curve| curve.steps.contains(&step));
        if !is_logged {
            return;
        }

        for entry in entries {
            let Ok(run) = &entry.run else { continue };
            let Some(curve) = self.curve(run) else {
                continue;
            };
            let is_covered = (curve.steps[0]..=curve.steps[curve.steps.len() - 1]).contains(&step);
            entry.run = if is_covered || !value_at(curve, step).is_finite() {
                Ok(Cow::Owned(truncated(run, step)))
            } else {
                Err(Measured::Absent(Reason::EndsEarly))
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
        Some(sign * score(self.scoring, run, &metric.name, at).unwrap_or(f64::NAN))
    }

    /// Describes how each run ended, by the metric that a rule for stopping would watch.
    fn endings(&self, runs: &[(&Run, u64)], lengths: &Lengths<'_>) -> Vec<Ending> {
        let watched = match &self.scoring.checkpoint {
            Some(Checkpoint::Best(metric)) => Some(metric),
            _ => self.scoring.tune_on.as_ref().or_else(|| self.field()),
        };
        let is_planned = is_axis(runs);

        let mut endings = Vec::new();
        for ((run, _), &length) in runs.iter().zip(&lengths.values) {
            let ending = watched.and_then(|metric| {
                let curve = run.records.curves.get(&metric.name)?;
                Ending::of_curve(length, curve, metric.is_higher_better_at(&run.cell.axes))
            });
            let mut ending = ending.unwrap_or(Ending {
                length,
                ..Ending::default()
            });
            ending.is_complete |= is_planned;
            endings.push(ending);
        }
        endings
    }

    /// Records how each run ended and its value at the common length, if the lengths differ.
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

        let endings: Vec<(&Entry<'_>, Ending)> = entries
            .iter()
            .map(|(entry, ..)| *entry)
            .zip(self.endings(&runs, &lengths))
            .collect();
        let common = common_length(&endings);

        for ((entry, ending), (run, end)) in endings.iter().zip(runs) {
            entry.record(lengths.unit.row_kind(), Ok(ending.length), sink);
            for (kind, value) in [
                (RowKind::Patience, ending.patience as f64),
                (RowKind::Flat, f64::from(ending.is_flat)),
                (RowKind::Complete, f64::from(ending.is_complete)),
            ] {
                if value > 0.0 {
                    entry.record(kind, Ok(value), sink);
                }
            }
            if ending.length > common {
                let value = self.read(&shorten(run, end, ending.length, common));
                entry.record(RowKind::AtCommonStep, value, sink);
            }
        }
    }

    /// Returns copies of runs whose last value is the score.
    pub(in crate::claims) fn score_runs<'r>(
        &self,
        runs: impl Iterator<Item = &'r Run>,
    ) -> RunTable {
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
        group: &Axes,
        runs: &[&Run],
        evaluate: impl Fn(&RunTable, bool) -> Vec<Measured>,
        sink: Sink<'_>,
    ) {
        let mut push = |kind: RowKind, values: Vec<Measured>| {
            for (replicate, value) in (0..).zip(values) {
                sink(kind.clone(), group, replicate, value);
            }
        };

        let finished: Vec<(&Run, u64)> = runs
            .iter()
            .filter_map(|run| Some((*run, self.end(run)?)))
            .collect();
        if let Some(lengths) = Lengths::new(&finished, true)
            && self.is_irregular(&finished, &lengths)
            && let Some((common, longest)) = extremes(lengths.values.iter().copied())
            && !matches!(self.at, At::Step(_))
        {
            let shortened = finished
                .iter()
                .zip(&lengths.values)
                .map(|((run, end), length)| shorten(run, *end, *length, common))
                .collect();
            let mut table = replace_runs(runs, shortened);
            if self.scoring.checkpoint.is_some() {
                table = self.score_runs(table.runs().iter());
            }
            push(
                lengths.unit.row_kind(),
                [common, longest].map(Measured::Number).to_vec(),
            );
            push(RowKind::AtCommonStep, evaluate(&table, false));
        }

        let off_peak: Vec<Run> = runs
            .chunk_by(|a, b| a.cell.axes == b.cell.axes)
            .flat_map(|setting| self.off_peak(setting))
            .map(|(run, value)| self.with_last(run, value))
            .collect();
        if !off_peak.is_empty() {
            push(
                RowKind::OffPeak,
                evaluate(&replace_runs(runs, off_peak), true),
            );
        }
    }

    /// Returns whether the unequal lengths of some runs may be accidental.
    fn is_irregular(&self, runs: &[(&Run, u64)], lengths: &Lengths<'_>) -> bool {
        if lengths.unit == Unit::Printed {
            return true;
        }

        let mut endings = self.endings(runs, lengths).into_iter();
        let mut settings: Vec<Vec<Ending>> = Vec::new();
        for setting in runs.chunk_by(|(a, _), (b, _)| a.cell.axes == b.cell.axes) {
            settings.push(endings.by_ref().take(setting.len()).collect());
        }
        !is_by_design(&settings, self.study.is_imported())
    }
}

/// Returns the greatest length that all runs of some setting on each side reach, so that pruned settings do not count.
fn common_length(endings: &[(&Entry<'_>, Ending)]) -> f64 {
    let mut common = f64::INFINITY;
    for side in endings.chunk_by(|(a, _), (b, _)| a.side == b.side) {
        let reached = side
            .chunk_by(|(a, _), (b, _)| a.point == b.point)
            .filter_map(|setting| setting.iter().map(|(_, end)| end.length).reduce(f64::min))
            .reduce(f64::max);
        if let Some(reached) = reached {
            common = common.min(reached);
        }
    }
    common
}

/// Returns a table of `runs` in which some are replaced by altered copies.
fn replace_runs(runs: &[&Run], mut altered: Vec<Run>) -> RunTable {
    // Of two runs of one cell, a table keeps the first.
    altered.extend(runs.iter().map(|run| (*run).clone()));
    RunTable::new(altered)
}

/// Returns a run whose last step is `end` as if its `length` had been `common`.
fn shorten(run: &Run, end: u64, length: f64, common: f64) -> Run {
    let step = (end as f64 * common / length).round();
    truncated(run, if length > common { step as u64 } else { end })
}
