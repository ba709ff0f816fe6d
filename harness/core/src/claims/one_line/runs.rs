//! The runs of a one-line claim, with the facts that were recorded about them.

use crate::axes::Axes;
use crate::claims::comparison::Comparison;
use crate::claims::facts::{Facts, number};
use crate::claims::finding::{Measurement, Part};
use crate::claims::looks::Design;
use crate::claims::part::{self, Levels};
use crate::claims::row_kind::RowKind;
use crate::grid;
use crate::manifest::plugin::TuningMetric;
use crate::model::{Combine, Concern, Rules, Statistic, Test};
use crate::statistics::best::{Sample, Side};

/// One run of a setting.
#[derive(Clone, Copy, Debug, Default)]
pub struct Observation<'a> {
    /// Its measurement, which names its cell; `None` if the audit has invented it.
    pub row: Option<&'a Measurement>,
    /// The replicate by which it is paired.
    pub replicate: u32,
    /// The score in the metric's units; NaN if the run diverged.
    pub value: f64,
    /// The metric that chooses settings, if it is another one. Higher is better.
    pub tuning: Option<f64>,
    /// A summary of the curve, if the score is its cost of reaching a target.
    pub curve: Option<f64>,
}

impl<'a> Observation<'a> {
    /// Returns `None` if the run failed or is absent.
    pub fn new(row: &'a Measurement, facts: &Facts<'_>) -> Option<Self> {
        Some(Self {
            row: Some(row),
            replicate: row.replicate,
            value: number(row)?,
            tuning: facts.about(row, &RowKind::Tuning),
            curve: facts.about(row, &RowKind::Curve),
        })
    }

    /// Returns the value that chooses settings, where higher is better. `sign` orients the judged metric.
    pub fn tuning_score(&self, sign: f64) -> f64 {
        self.tuning.unwrap_or(sign * self.value)
    }
}

/// The runs of one grid point.
#[derive(Clone, Debug)]
pub struct SettingRuns<'a> {
    /// The grid point.
    pub point: &'a Axes,
    /// Ordered by replicate.
    pub runs: Vec<Observation<'a>>,
    /// The replicates that were planned, but have no value.
    pub missing: Vec<u32>,
    /// The replicates that diverged and are left out, because the claim accepts that.
    pub dropped: Vec<u32>,
    /// The point without its fold and the number of folds, if these are the runs of all folds.
    pub pooled: Option<(Axes, usize)>,
}

impl<'a> SettingRuns<'a> {
    /// Returns `None` if a run failed or is absent.
    pub(super) fn new(
        point: &'a Axes,
        rows: &[&'a Measurement],
        facts: &Facts<'a>,
    ) -> Option<Self> {
        let runs = rows.iter().map(|row| Observation::new(row, facts));
        let missing = facts.rows(&RowKind::Missing, point).iter();
        Some(Self {
            point,
            runs: runs.collect::<Option<_>>()?,
            missing: missing.map(|row| row.replicate).collect(),
            dropped: Vec::new(),
            pooled: None,
        })
    }

    /// Leaves out the diverged runs, if the claim accepts that.
    #[must_use]
    pub fn under(mut self, rules: &Rules) -> Self {
        if rules.accepts(Concern::DivergedRuns) {
            let diverged = self.runs.extract_if(.., |run| run.value.is_nan());
            self.dropped = diverged.map(|run| run.replicate).collect();
        }
        self
    }

    /// Returns the number of runs that diverged.
    pub fn diverged(&self) -> usize {
        self.dropped.len() + self.runs.iter().filter(|run| run.value.is_nan()).count()
    }

    /// Returns the axis values that all runs share.
    pub fn axes(&self) -> &Axes {
        self.pooled.as_ref().map_or(self.point, |(axes, _)| axes)
    }

    /// Returns the number of folds, if they are pooled.
    pub fn folds(&self) -> Option<usize> {
        self.pooled.as_ref().map(|(_, folds)| *folds)
    }

    /// Names the setting in a sentence.
    pub fn label(&self) -> String {
        if self.axes().is_empty() {
            "the only setting".to_owned()
        } else {
            self.axes().to_string()
        }
    }
}

/// One part of a one-line claim, before it is judged.
pub struct Question<'a> {
    /// The manifest and the size.
    pub design: Design<'a>,
    /// The claim's test.
    pub test: &'a Test,
    /// The claim's rules.
    pub rules: &'a Rules,
    /// The recorded facts about the test's runs.
    pub facts: Facts<'a>,
    /// The part without any numbers.
    pub empty: Part,
    /// The confidence levels.
    pub levels: Levels,
    /// The factor that makes higher values better.
    pub sign: f64,
    /// The axis values of each side. A comparison with a number has no second side.
    pub sides: [Option<Axes>; 2],
    /// Whether the metric is a target. A run without a finite value then never reached it.
    pub reads_target: bool,
}

impl<'a> Question<'a> {
    pub(super) fn new(
        design: Design<'a>,
        test: &'a Test,
        rules: &'a Rules,
        group: Axes,
        levels: Levels,
        facts: &Facts<'a>,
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
            design,
            test,
            rules,
            facts: facts.clone(),
            empty: Part {
                group,
                ..part::judge(test, &[], levels)
            },
            levels,
            sign: if is_higher { 1.0 } else { -1.0 },
            sides,
            reads_target: facts.reads_target(),
        }
    }

    /// Returns the result of a part in which a side has no runs.
    pub fn without_runs(&self) -> Comparison {
        let group = &self.empty.group;
        let cause = if group.is_empty() {
            "a side has no finished runs".to_owned()
        } else {
            format!("only one side has runs at {group}; `where` selects the settings to compare")
        };
        Comparison::new(self.empty.clone(), Some(cause))
    }

    /// Returns the indices of the settings on one side.
    pub fn side(&self, settings: &[SettingRuns<'_>], side: usize) -> Vec<usize> {
        let Some(values) = &self.sides[side] else {
            return Vec::new();
        };
        (0..settings.len())
            .filter(|index| grid::has(settings[*index].point, values))
            .collect()
    }

    /// Returns the factor that makes higher values better on the task of a grid point.
    pub fn sign_at(&self, point: &Axes) -> f64 {
        let is_target = self.design.manifest.target_of(self.test).is_some();
        let metric = self.test.statistic.metric().filter(|_| !is_target);
        let sign = metric.and_then(|metric| self.declared_sign(metric, point));
        sign.unwrap_or(self.sign)
    }

    /// Returns that factor for any metric; `None` unless its direction comes with the user's columns.
    pub(super) fn declared_sign(&self, metric: &str, point: &Axes) -> Option<f64> {
        let columns = self.design.manifest.columns();
        let is_higher = columns.is_higher_better(metric, &[point])?;
        Some(if is_higher { 1.0 } else { -1.0 })
    }

    /// Returns the results of a setting, where higher is better.
    pub fn sample(&self, setting: &SettingRuns<'_>) -> Sample {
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
    pub fn tuning_metric(&self) -> Option<TuningMetric> {
        let judged = self.test.statistic.metric().unwrap_or_default();
        self.rules.plugin.as_deref()?.tuning_metric(judged)
    }

    /// Returns the settings that have runs left under the claim's rules.
    pub fn usable<'s>(&self, all: &[SettingRuns<'s>]) -> Vec<SettingRuns<'s>> {
        let settings = all.iter().map(|setting| setting.clone().under(self.rules));
        settings.filter(|it| !it.runs.is_empty()).collect()
    }

    /// Returns the best of some settings, by the metric that tunes.
    pub fn choose(&self, settings: &[SettingRuns<'_>], indices: &[usize]) -> Option<usize> {
        let samples = indices
            .iter()
            .map(|index| sample(&settings[*index], |run| run.tuning_score(self.sign)))
            .collect();
        Side::new(samples).map(|side| indices[side.chosen])
    }
}

fn sample(setting: &SettingRuns<'_>, score: impl Fn(&Observation<'_>) -> f64) -> Sample {
    let replicates = setting.runs.iter().map(|run| run.replicate).collect();
    Sample::new(replicates, setting.runs.iter().map(score).collect())
}
