//! Compares the best settings of two sides on one problem.

use super::runs::{Question, SettingRuns};
use crate::claims::comparison::Comparison;
use crate::claims::finding::{IDENTICAL_CAUSE, Part, PartState};
use crate::claims::part::{self, Levels};
use crate::claims::reason::REMEDY;
use crate::model::{Concern, Criterion};
use crate::statistics::best::{MIN_RUNS, Method, Sample, Side};

/// The reason that the runs cannot decide a comparison.
struct Obstacle {
    cause: String,
    is_divergence: bool,
}

impl Obstacle {
    const fn new(cause: String) -> Self {
        Self {
            cause,
            is_divergence: false,
        }
    }
}

/// The two sides of one part. A comparison with a number has the constant 0 as its second side.
pub struct Contrast<'a> {
    question: &'a Question<'a>,
    settings: &'a [SettingRuns<'a>],
    sides: [Side; 2],
    /// The index of each side's samples among the settings.
    indices: [Vec<usize>; 2],
    /// An audit's explanation of an unbounded interval, in case the usual ones do not apply.
    pub other_cause: Option<String>,
}

impl<'a> Contrast<'a> {
    /// Returns `None` if a side has no runs.
    pub fn new(question: &'a Question<'a>, settings: &'a [SettingRuns<'a>]) -> Option<Self> {
        let indices = [0, 1].map(|side| question.side(settings, side));
        let first = tune_side(question, settings, &indices[0])?;
        let second = match question.sides[1] {
            Some(_) => tune_side(question, settings, &indices[1])?,
            None => Side::zero(),
        };
        Some(Self {
            question,
            settings,
            sides: [first, second],
            indices,
            other_cause: None,
        })
    }

    /// Returns the runs of each side's best setting; `None` for a comparison with a number.
    pub fn best(&self) -> Option<[&Sample; 2]> {
        (!self.indices[1].is_empty()).then(|| self.sides.each_ref().map(Side::best))
    }

    /// Returns the runs of every setting, which an audit may mark before [`Self::judge`].
    pub fn samples_mut(&mut self) -> impl Iterator<Item = &mut Sample> {
        self.sides.iter_mut().flat_map(|side| &mut side.samples)
    }

    /// Returns the sides that consist of runs, with the indices of their settings.
    fn sides_with_runs(&self) -> impl Iterator<Item = (&Side, &Vec<usize>)> {
        self.sides
            .iter()
            .zip(&self.indices)
            .filter(|(_, indices)| !indices.is_empty())
    }

    fn label(&self, index: usize) -> String {
        self.settings[index].label()
    }

    /// Judges the difference between the best settings of the two sides. An undecided result gives
    /// the obstacle to a decision or, if there is none, estimates the runs needed.
    pub fn judge(&self) -> Comparison {
        let Question { empty, levels, .. } = self.question;

        // Swapping the sides undoes the sign.
        let [first, second] = &self.sides;
        let (plus, minus) = if self.question.sign > 0.0 {
            (first, second)
        } else {
            (second, first)
        };
        let (a, b) = (plus.best(), minus.best());
        let difference = a.difference(b);
        let criterion = empty.criterion;
        let inner = plus.interval(minus, levels.meet);
        let state = match self.explain_identical() {
            Some(_) => PartState::Undecided,
            None => part::state(&criterion, &inner, &plus.interval(minus, levels.miss)),
        };

        let part = Part {
            n: difference.runs,
            estimate: difference.mean + self.unreached(),
            low: inner.low,
            high: inner.high,
            coverage: inner.coverage,
            smallest: a.min - b.max,
            largest: a.max - b.min,
            margin: part::margin(&criterion, &inner),
            state,
            needed: None,
            ..empty.clone()
        };
        let chosen = [0, 1].map(|side| self.indices[side].get(self.sides[side].chosen).copied());
        let settings = chosen.iter().flatten().map(|index| &self.settings[*index]);
        let mut result = Comparison {
            chosen: vec![chosen],
            settings: settings.map(|setting| setting.axes().clone()).collect(),
            description: self.describe(difference.method, difference.runs),
            ..Comparison::new(part, None)
        };

        if state != PartState::Undecided {
            result.notes.extend(self.constant_side());
        } else if let Some(obstacle) = self.obstacle(difference.method) {
            result.part.margin = 0.0;
            result.cause = Some(obstacle.cause);
            result.is_diverged = obstacle.is_divergence;
        } else {
            result.part.needed = runs_needed(plus, minus, &criterion, *levels);
        }
        result
    }

    /// Returns what the runs that never reach a target add to the difference: ±∞, NaN if both sides have some, or nothing.
    fn unreached(&self) -> f64 {
        let [first, second] = self.sides.each_ref().map(|side| {
            let is_unreached = self.question.reads_target && side.best().diverged > 0;
            if is_unreached { f64::INFINITY } else { 0.0 }
        });
        // Only −0 leaves the sign of every number unchanged.
        -(second - first)
    }

    /// Explains an undecided comparison, unless it only lacks precision.
    fn obstacle(&self, method: Method) -> Option<Obstacle> {
        self.explain_identical()
            .map(Obstacle::new)
            .or_else(|| self.explain_unbounded())
            .or_else(|| self.explain_width(method).map(Obstacle::new))
    }

    fn describe(&self, method: Method, pairs: usize) -> String {
        let sides: Vec<String> = self
            .sides_with_runs()
            .map(|(side, indices)| self.describe_side(side, indices))
            .collect();

        let is_fully_paired = self
            .sides
            .iter()
            .all(|side| side.best().values.len() == pairs);
        let interval = match method {
            _ if sides.len() == 1 => "t interval".to_owned(),
            Method::Paired if is_fully_paired => "t interval, paired by seed".to_owned(),
            Method::Paired => {
                format!("t interval, paired on the {pairs} replicates that both have")
            }
            Method::Unpaired => {
                "Welch's interval, since the runs do not share all seeds".to_owned()
            }
            Method::ConstantDifference => {
                "Welch's interval, since the paired differences do not vary".to_owned()
            }
            Method::ConstantSide => "t interval against the constant side".to_owned(),
        };

        let is_tuned = self.indices.iter().any(|indices| indices.len() > 1);
        let widened = if is_tuned {
            ", widened for the choice of settings"
        } else {
            ""
        };
        format!("{}; {interval}{widened}.", sides.join(" against "))
    }

    /// Names a side's chosen setting, with its number of runs and how it was chosen.
    fn describe_side(&self, side: &Side, indices: &[usize]) -> String {
        let choice = match (indices.len(), self.question.tuning_metric()) {
            (1, _) => String::new(),
            (count, None) => format!(", best of {count} settings"),
            (count, Some(metric)) => format!(", best of {count} settings by {}", metric.column),
        };

        let label = self.label(indices[side.chosen]);
        format!("{label} (n = {}{choice})", side.best().values.len())
    }

    /// Names the first side whose runs all give the same result.
    fn constant_side(&self) -> Option<String> {
        let (side, indices) = self
            .sides_with_runs()
            .find(|(side, _)| side.best().is_constant())?;
        let n = side.best().values.len();
        let label = self.label(indices[side.chosen]);
        Some(format!("all {n} runs of {label} give identical results"))
    }

    /// Explains why the runs are no independent evidence, if they are not.
    fn explain_identical(&self) -> Option<String> {
        if self
            .sides_with_runs()
            .all(|(side, _)| side.best().is_constant())
        {
            return Some(format!("{}; {IDENTICAL_CAUSE}", self.constant_side()?));
        }

        let [a, b] = self.sides.each_ref().map(Side::best);
        let is_copy = a.replicates == b.replicates && a.observed() == b.observed();
        (is_copy && a.diverged == 0 && !a.has_fewer(2)).then(|| {
            "both sides give identical results for every seed; the script probably ignores the argument that should \
             distinguish them".to_owned()
        })
    }

    /// Explains an interval that is wide because some runs do not vary.
    fn explain_width(&self, method: Method) -> Option<String> {
        if method == Method::ConstantDifference {
            return Some(format!(
                "the sides differ by an identical amount for every seed, probably through rounding, so a paired interval \
                 would have no width{}",
                Concern::ConstantDifference.remedy(self.question.rules, "log more digits, or ")
            ));
        }

        let fact = self.constant_side()?;
        Some(format!(
            "{fact}; {IDENTICAL_CAUSE}{REMEDY}write that side's number in `test` if it has no randomness"
        ))
    }

    /// Explains an infinite end of the interval.
    fn explain_unbounded(&self) -> Option<Obstacle> {
        for (side, indices) in self.sides_with_runs() {
            for (position, (sample, index)) in side.samples.iter().zip(indices).enumerate() {
                let n = sample.values.len();
                let is_chosen = position == side.chosen;
                let min_runs = if is_chosen { MIN_RUNS } else { 2 };
                if side.is_contender(position) && sample.has_fewer(min_runs) {
                    let label = self.label(*index);
                    let cause =
                        format!("at least {MIN_RUNS} seeds are needed, and {label} has {n}");
                    return Some(Obstacle::new(cause));
                }

                if is_chosen && sample.diverged > 0 {
                    let label = self.label(*index);
                    let mut cause =
                        format!("{} of the {n} runs of {label} diverged", sample.diverged);
                    if self.question.design.manifest.has_external_runs() {
                        cause.push_str(&Concern::DivergedRuns.remedy(self.question.rules, ""));
                    }
                    return Some(Obstacle {
                        cause,
                        is_divergence: true,
                    });
                }
            }
        }
        self.other_cause.clone().map(Obstacle::new)
    }
}

/// Collects the settings with these indices, and chooses the best; `None` if there are none.
fn tune_side(
    question: &Question<'_>,
    settings: &[SettingRuns<'_>],
    indices: &[usize],
) -> Option<Side> {
    let samples = indices
        .iter()
        .map(|index| question.sample(&settings[*index]))
        .collect();
    let mut side = Side::new(samples)?;
    if question.tuning_metric().is_some() {
        let chosen = question.choose(settings, indices)?;
        side.fix(indices.binary_search(&chosen).ok()?);
    }
    Some(side)
}

/// Estimates the runs per setting that would decide a part, if means and variances stayed the same.
fn runs_needed(plus: &Side, minus: &Side, criterion: &Criterion, levels: Levels) -> Option<u64> {
    let estimate = plus.best().difference(minus.best()).mean;
    let above = |limit: f64, level| plus.runs_to_exceed(minus, limit, level);
    let below = |limit: f64, level| minus.runs_to_exceed(plus, -limit, level);
    if criterion.lies_above(estimate) {
        below(criterion.low, levels.miss)
    } else if criterion.lies_below(estimate) {
        above(criterion.high, levels.miss)
    } else {
        Some(above(criterion.low, levels.meet)?.max(below(criterion.high, levels.meet)?))
    }
}
