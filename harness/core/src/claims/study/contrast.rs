//! Compares the best settings of two sides on one problem.

use super::audit::{Comparison, Question, REMEDY, SettingRuns, remedy};
use crate::claims::finding::{IDENTICAL_CAUSE, Part, PartState};
use crate::claims::part::{self, Levels};
use crate::model::{Concern, Criterion};
use crate::statistics::best::{MIN_RUNS, Method, Side};

/// The two sides of one part. A comparison with a number has the constant 0 as its second side.
pub(super) struct Contrast<'a> {
    question: &'a Question<'a>,
    settings: &'a [SettingRuns<'a>],
    sides: [Side; 2],
    /// The index of each side's samples among the settings.
    indices: [Vec<usize>; 2],
}

impl<'a> Contrast<'a> {
    /// Returns `None` if a side has no runs.
    pub(super) fn new(question: &'a Question<'a>, settings: &'a [SettingRuns<'a>]) -> Option<Self> {
        let indices = [0, 1].map(|side| question.side(settings, side));
        let side = |indices: &[usize]| {
            let mut side = Side::new(
                indices
                    .iter()
                    .map(|index| question.sample(&settings[*index]))
                    .collect(),
            )?;
            if question.tunes_on_other_metric() {
                let chosen = question.choose(settings, indices.iter().copied())?;
                side.fix(indices.binary_search(&chosen).ok()?);
            }
            Some(side)
        };
        let second = question.sides[1]
            .as_ref()
            .map_or_else(|| Some(Side::zero()), |_| side(&indices[1]));
        let mut sides = [side(&indices[0])?, second?];
        if !indices[1].is_empty() && question.has_problems(sides[0].best(), sides[1].best()) {
            sides
                .iter_mut()
                .flat_map(|side| &mut side.samples)
                .for_each(|sample| sample.must_pair = true);
        }
        Some(Self {
            question,
            settings,
            sides,
            indices,
        })
    }

    /// Returns the sides that consist of runs, with the indices of their settings.
    fn measured(&self) -> impl Iterator<Item = (&Side, &Vec<usize>)> {
        let sides = self.sides.iter().zip(&self.indices);
        sides.filter(|(_, indices)| !indices.is_empty())
    }

    fn label(&self, index: usize) -> String {
        self.settings[index].label()
    }

    pub(super) fn judge(&self) -> Comparison {
        let Question {
            empty,
            levels,
            sign,
            ..
        } = self.question;
        // Swapping the sides undoes the sign.
        let [first, second] = &self.sides;
        let (plus, minus) = if *sign > 0.0 {
            (first, second)
        } else {
            (second, first)
        };
        let (a, b) = (plus.best(), minus.best());
        let (criterion, difference) = (empty.criterion, a.difference(b));
        let inner = plus.interval(minus, levels.meet);
        let identical = self.identical();
        let state = match identical {
            Some(_) => PartState::Undecided,
            None => part::state(&criterion, &inner, &plus.interval(minus, levels.miss)),
        };
        let is_open = state == PartState::Undecided;
        let unbounded = self.unbounded().filter(|_| is_open && identical.is_none());
        let (unbounded, is_diverged) = unbounded.unzip();
        let widened = || self.widened(difference.method).filter(|_| is_open);
        let cause = identical.or(unbounded).or_else(widened);
        let needed = (is_open && cause.is_none()).then(|| needed(plus, minus, &criterion, *levels));
        let part = Part {
            n: difference.runs,
            estimate: difference.mean,
            low: inner.low,
            high: inner.high,
            coverage: inner.coverage,
            smallest: a.min - b.max,
            largest: a.max - b.min,
            margin: if cause.is_some() {
                0.0
            } else {
                part::margin(&criterion, &inner)
            },
            state,
            needed: needed.flatten(),
            ..empty.clone()
        };
        Comparison {
            notes: self
                .constant_side()
                .filter(|_| !is_open)
                .into_iter()
                .collect(),
            chosen: vec![
                [0, 1].map(|side| self.indices[side].get(self.sides[side].chosen).copied()),
            ],
            is_diverged: is_diverged == Some(true) && self.question.study.is_some(),
            description: self.describe(difference.method, difference.runs),
            ..Comparison::new(part, cause)
        }
    }

    fn describe(&self, method: Method, pairs: usize) -> String {
        let scoring = &self.question.rules.scoring;
        let tuning =
            scoring.tuning_metric(self.question.test.statistic.metric().unwrap_or_default());
        let tuning = tuning.map_or_else(String::new, |metric| format!(" by {}", metric.column));
        let sides = self.measured().map(|(side, indices)| {
            let choice = match indices.len() {
                1 => String::new(),
                count => format!(", best of {count} settings{tuning}"),
            };
            format!(
                "{} (n = {}{choice})",
                self.label(indices[side.chosen]),
                side.best().values.len()
            )
        });
        let sides: Vec<String> = sides.collect();
        let interval = match method {
            _ if sides.len() == 1 => "t interval".to_owned(),
            Method::Paired
                if self
                    .sides
                    .iter()
                    .all(|side| side.best().values.len() == pairs) =>
            {
                "t interval, paired by seed".to_owned()
            }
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

    /// Names the first side whose runs all give the same result.
    fn constant_side(&self) -> Option<String> {
        let (side, indices) = self
            .measured()
            .find(|(side, _)| side.best().is_constant())?;
        let (n, label) = (side.best().values.len(), self.label(indices[side.chosen]));
        Some(format!("all {n} runs of {label} give identical results"))
    }

    /// Explains why the runs are no independent evidence, if they are not.
    fn identical(&self) -> Option<String> {
        if self.measured().all(|(side, _)| side.best().is_constant()) {
            return Some(format!("{}; {IDENTICAL_CAUSE}", self.constant_side()?));
        }
        let [a, b] = [0, 1].map(|index| self.sides[index].best());
        (a.replicates == b.replicates && a.values == b.values && a.diverged == 0 && !a.has_fewer(2)).then(|| {
            "both sides give identical results for every seed; the script probably ignores the argument that should \
             distinguish them".to_owned()
        })
    }

    /// Explains an interval that is wide because some runs do not vary.
    fn widened(&self, method: Method) -> Option<String> {
        if method == Method::ConstantDifference {
            return Some(format!(
                "the sides differ by an identical amount for every seed, probably through rounding, so a paired interval \
                 would have no width{}",
                remedy(Concern::ConstantDifference, "log more digits, or ")
            ));
        }
        let fact = self.constant_side()?;
        Some(format!(
            "{fact}; {IDENTICAL_CAUSE}{REMEDY}write that side's number in `test` if it has no randomness"
        ))
    }

    /// Explains an infinite end of the interval, and says whether its cause is that runs diverged.
    fn unbounded(&self) -> Option<(String, bool)> {
        for (side, indices) in self.measured() {
            for (position, (sample, index)) in side.samples.iter().zip(indices).enumerate() {
                let (n, is_chosen) = (sample.values.len(), position == side.chosen);
                if side.is_contender(position)
                    && sample.has_fewer(if is_chosen { MIN_RUNS } else { 2 })
                {
                    let label = self.label(*index);
                    let cause =
                        format!("at least {MIN_RUNS} seeds are needed, and {label} has {n}");
                    return Some((cause, false));
                }
                if is_chosen && sample.diverged > 0 {
                    let remedy = self
                        .question
                        .study
                        .map(|_| remedy(Concern::DivergedRuns, ""))
                        .unwrap_or_default();
                    let (count, label) = (sample.diverged, self.label(*index));
                    let cause = format!("{count} of the {n} runs of {label} diverged{remedy}");
                    return Some((cause, true));
                }
            }
        }
        let [a, b] = [0, 1].map(|index| self.sides[index].best());
        let (shared, column) = (a.shared(b).count(), self.question.study?.seed.as_ref()?);
        (a.must_pair && shared < MIN_RUNS).then(|| {
            let needed = format!("at least {MIN_RUNS} are needed to compare like with like");
            (
                format!("the sides share {shared} values of {column}, and {needed}"),
                false,
            )
        })
    }
}

/// Estimates the runs per setting that would decide a part, if means and variances stayed the same.
fn needed(plus: &Side, minus: &Side, criterion: &Criterion, levels: Levels) -> Option<u64> {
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
