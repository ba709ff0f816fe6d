//! The runs of a one-line claim, with the facts that were recorded about them.

use super::contains_any;
use super::lengths::{Ending, Unit};
use crate::axes::Axes;
use crate::claims::finding::{Measured, Measurement, Part};
use crate::claims::part::{self, Levels};
use crate::claims::row_kind::RowKind;
use crate::grid;
use crate::model::{Combine, Concern, Field, Rules, Statistic, Study, Test};
use crate::statistics::best::{Sample, Side};

/// The audit's rows for one test, ordered by kind, grid point and replicate.
pub(in crate::claims) struct Facts<'a>(Vec<&'a Measurement>);

impl<'a> Facts<'a> {
    pub(in crate::claims) fn new(rows: impl Iterator<Item = &'a Measurement>) -> Self {
        let mut rows: Vec<_> = rows.filter(|row| !row.is_claim()).collect();
        rows.sort_by_key(|row| (&row.kind, &row.group, row.replicate));
        Self(rows)
    }

    pub(super) fn rows(&self, kind: &RowKind, point: &Axes) -> &[&'a Measurement] {
        let order = |row: &&Measurement| (&row.kind, &row.group).cmp(&(kind, point));
        let rows = &self.0[self.0.partition_point(|row| order(row).is_lt())..];
        &rows[..rows.partition_point(|row| order(row).is_eq())]
    }

    /// Returns whether the test reads a target.
    pub(in crate::claims) fn reads_target(&self) -> bool {
        self.0
            .iter()
            .any(|row| matches!(row.kind, RowKind::Count(..)))
    }

    /// Returns the lengths that were recorded for a grid point, with their unit.
    pub(super) fn lengths(&self, point: &Axes) -> (Unit<'a>, &[&'a Measurement]) {
        // The unit is part of the kind, so each distinct kind is tried.
        let mut rest = self.0.as_slice();
        while let Some(&first) = rest.first() {
            let rows = self.rows(&first.kind, point);
            if let Some(unit) = Unit::of(&first.kind)
                && !rows.is_empty()
            {
                return (unit, rows);
            }
            rest = &rest[rest.partition_point(|row| row.kind == first.kind)..];
        }
        (Unit::Step, &[])
    }

    /// Returns the grid points that lack a run, each once.
    pub(in crate::claims) fn incomplete(&self) -> impl Iterator<Item = &'a Axes> + '_ {
        self.0
            .chunk_by(|a, b| a.kind == b.kind && a.group == b.group)
            .filter(|rows| rows[0].kind == RowKind::Missing)
            .map(|rows| &rows[0].group)
    }
}

/// Returns a row's number, NaN for a divergence, or `None` if it is unusable.
pub(super) fn number(row: &Measurement) -> Option<f64> {
    match &row.value {
        Measured::Number(number) if number.is_finite() => Some(*number),
        other => other.is_usable().then_some(f64::NAN),
    }
}

/// One run of a setting.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::claims) struct Observation<'a> {
    /// Its measurement, which names its cell; `None` if the audit has invented it.
    pub(super) row: Option<&'a Measurement>,
    pub(in crate::claims) replicate: u32,
    /// The score in the metric's units; NaN if the run diverged.
    pub(in crate::claims) value: f64,
    /// The metric that chooses settings, if it is another one. Higher is better.
    pub(super) tuning: Option<f64>,
    /// How it ended, if the runs differ in length.
    pub(super) ending: Option<Ending>,
    pub(super) at_common_step: Option<f64>,
    pub(super) off_peak: Option<f64>,
    /// A summary of the curve, if the score is its cost of reaching a target.
    pub(in crate::claims) curve: Option<f64>,
    /// Whether it diverged after the step that is read.
    pub(super) diverged_later: bool,
}

impl Observation<'_> {
    /// Returns the value that chooses settings, where higher is better. `sign` orients the judged metric.
    pub(in crate::claims) fn tuning_score(&self, sign: f64) -> f64 {
        self.tuning.unwrap_or(sign * self.value)
    }
}

/// The runs of one grid point.
#[derive(Clone, Debug)]
pub(in crate::claims) struct SettingRuns<'a> {
    pub(in crate::claims) point: &'a Axes,
    /// Ordered by replicate.
    pub(in crate::claims) runs: Vec<Observation<'a>>,
    /// The runs on new seeds, which played no part in tuning.
    pub(in crate::claims) confirmation: Vec<Observation<'a>>,
    /// The replicates that were planned, but have no value.
    pub(in crate::claims) missing: Vec<u32>,
    /// The replicates that diverged and are left out, because the claim accepts that.
    pub(in crate::claims) dropped: Vec<u32>,
    /// The point without its fold and the number of folds, if these are the runs of all folds.
    pub(in crate::claims) pooled: Option<(Axes, usize)>,
    /// The unit of its runs' lengths.
    pub(in crate::claims) unit: Unit<'a>,
}

impl<'a> SettingRuns<'a> {
    /// Returns `None` if a run failed or is absent.
    pub(in crate::claims) fn new(
        point: &'a Axes,
        rows: &[&'a Measurement],
        facts: &Facts<'a>,
    ) -> Option<Self> {
        let (unit, lengths) = facts.lengths(point);
        let rows_of = |kind| facts.rows(&kind, point);
        let tuning = rows_of(RowKind::Tuning);
        let at_common_step = rows_of(RowKind::AtCommonStep);
        let off_peak = rows_of(RowKind::OffPeak);
        let curve = rows_of(RowKind::Curve);
        let diverged_later = rows_of(RowKind::DivergedLater);
        let patience = rows_of(RowKind::Patience);
        let flat = rows_of(RowKind::Flat);
        let complete = rows_of(RowKind::Complete);

        // The rows of each kind are ordered by replicate.
        let observe = |row: &&'a Measurement| {
            let find = |rows: &[&Measurement]| {
                let index = rows.binary_search_by_key(&row.replicate, |fact| fact.replicate);
                number(rows[index.ok()?])
            };
            Some(Observation {
                row: Some(*row),
                replicate: row.replicate,
                value: number(row)?,
                tuning: find(tuning),
                ending: find(lengths).map(|length| Ending {
                    length,
                    patience: find(patience).unwrap_or_default() as usize,
                    is_flat: find(flat).is_some(),
                    is_complete: find(complete).is_some(),
                }),
                at_common_step: find(at_common_step),
                off_peak: find(off_peak),
                curve: find(curve),
                diverged_later: find(diverged_later).is_some(),
            })
        };

        let confirmation = rows_of(RowKind::Confirmation).iter();
        let missing = rows_of(RowKind::Missing).iter();
        Some(Self {
            point,
            runs: rows.iter().map(observe).collect::<Option<_>>()?,
            confirmation: confirmation.filter_map(observe).collect(),
            missing: missing.map(|row| row.replicate).collect(),
            dropped: Vec::new(),
            pooled: None,
            unit,
        })
    }

    /// Leaves out the diverged runs, if the claim accepts that.
    pub(in crate::claims) fn under(mut self, rules: &Rules) -> Self {
        if rules.accepts(Concern::DivergedRuns) {
            let diverged = self.runs.extract_if(.., |run| run.value.is_nan());
            self.dropped = diverged.map(|run| run.replicate).collect();
        }
        self
    }

    pub(in crate::claims) fn diverged(&self) -> usize {
        self.dropped.len() + self.runs.iter().filter(|run| run.value.is_nan()).count()
    }

    /// Returns the axis values that all runs share.
    pub(in crate::claims) fn axes(&self) -> &Axes {
        self.pooled.as_ref().map_or(self.point, |(axes, _)| axes)
    }

    pub(in crate::claims) fn folds(&self) -> Option<usize> {
        self.pooled.as_ref().map(|(_, folds)| *folds)
    }

    pub(in crate::claims) fn label(&self) -> String {
        if self.axes().is_empty() {
            "the only setting".to_owned()
        } else {
            self.axes().to_string()
        }
    }
}

/// One part of a one-line claim, before it is judged.
pub(in crate::claims) struct Question<'a> {
    pub(in crate::claims) test: &'a Test,
    pub(in crate::claims) study: Option<&'a Study>,
    pub(in crate::claims) rules: &'a Rules,
    /// The part without any numbers.
    pub(in crate::claims) empty: Part,
    pub(in crate::claims) levels: Levels,
    /// The factor that makes higher values better.
    pub(in crate::claims) sign: f64,
    /// The axis values of each side. A comparison with a number has no second side.
    pub(in crate::claims) sides: [Option<Axes>; 2],
    /// Whether the metric is a target. A run without a finite value then never reached it.
    pub(in crate::claims) reads_target: bool,
}

impl<'a> Question<'a> {
    pub(in crate::claims) fn new(
        test: &'a Test,
        study: Option<&'a Study>,
        rules: &'a Rules,
        group: Axes,
        levels: Levels,
        reads_target: bool,
    ) -> Self {
        let sides = match &test.statistic {
            Statistic::Compare {
                numerator,
                denominators,
                ..
            } => [Some(numerator.clone()), denominators.first().cloned()],
            _ => [Some(Axes::new()), None],
        };
        let is_higher = test
            .statistic
            .reading()
            .is_some_and(|reading| reading.combine == Combine::Max);

        Self {
            test,
            study,
            rules,
            empty: Part {
                group,
                ..part::judge(test, &[], levels)
            },
            levels,
            sign: if is_higher { 1.0 } else { -1.0 },
            sides,
            reads_target,
        }
    }

    /// Returns the indices of the settings on one side.
    pub(in crate::claims) fn side(&self, settings: &[SettingRuns<'_>], side: usize) -> Vec<usize> {
        let Some(values) = &self.sides[side] else {
            return Vec::new();
        };
        (0..settings.len())
            .filter(|index| grid::has(settings[*index].point, values))
            .collect()
    }

    /// Returns the factor that makes higher values better on the task of a grid point.
    pub(in crate::claims) fn sign_at(&self, point: &Axes) -> f64 {
        let metrics = self.study.map_or(&[][..], |study| &study.metrics);
        let metric = metrics
            .iter()
            .find(|metric| Some(metric.name.as_str()) == self.test.statistic.metric());
        metric.map_or(self.sign, |metric| metric.sign_at(point))
    }

    /// Returns the results of a setting, where higher is better.
    pub(in crate::claims) fn sample(&self, setting: &SettingRuns<'_>) -> Sample {
        let sign = self.sign_at(setting.point);
        let mut sample = sample(setting, |run| sign * run.value);
        sample.folds = setting.folds();
        // Costs lie on a grid of checkpoints, so equal differences are no sign of rounding.
        sample.trusts_constant_difference =
            self.reads_target || self.rules.accepts(Concern::ConstantDifference);
        if self.reads_target {
            sample.curves = Some(setting.runs.iter().filter_map(|run| run.curve).collect());
        }
        sample
    }

    /// Returns the metric that chooses the settings, if it is not the judged one.
    pub(in crate::claims) fn tuning_metric(&self) -> Option<&'a Field> {
        let judged = self.test.statistic.metric().unwrap_or_default();
        self.rules.scoring.tuning_metric(judged)
    }

    /// Returns the settings that have runs left under the claim's rules.
    pub(in crate::claims) fn usable<'s>(&self, all: &[SettingRuns<'s>]) -> Vec<SettingRuns<'s>> {
        let settings = all.iter().map(|setting| setting.clone().under(self.rules));
        settings.filter(|it| !it.runs.is_empty()).collect()
    }

    /// Returns the best of some settings, by the metric that tunes.
    pub(in crate::claims) fn choose(
        &self,
        settings: &[SettingRuns<'_>],
        indices: &[usize],
    ) -> Option<usize> {
        let samples = indices
            .iter()
            .map(|index| sample(&settings[*index], |run| run.tuning_score(self.sign)))
            .collect();
        Side::new(samples).map(|side| indices[side.chosen])
    }

    /// Returns whether the replicates of two settings are different problems, such as datasets, rather than seeds.
    /// A column that names neither holds problems if the settings share some, and otherwise the names of runs.
    pub(in crate::claims) fn has_problems(&self, a: &Sample, b: &Sample) -> bool {
        const SEEDS: [&str; 4] = ["seed", "run", "rep", "trial"];
        const PROBLEMS: [&str; 8] = [
            "dataset",
            "data-set",
            "task",
            "env",
            "game",
            "problem",
            "benchmark",
            "subject",
        ];

        let Some(column) = self.study.and_then(|study| study.seed.as_deref()) else {
            return false;
        };
        let name = Study::name_of(column);
        if contains_any(&name, &SEEDS) {
            return false;
        }
        contains_any(&name, &PROBLEMS) || a.shared(b).next().is_some()
    }
}

fn sample(setting: &SettingRuns<'_>, score: impl Fn(&Observation<'_>) -> f64) -> Sample {
    let replicates = setting.runs.iter().map(|run| run.replicate).collect();
    Sample::new(replicates, setting.runs.iter().map(score).collect())
}
