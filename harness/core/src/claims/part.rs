//! Computes the confidence interval and state of one part of a claim.
//!
//! All parts must be met, so their number needs no correction (the intersection–union test of Berger, 1982). One missed
//! part refutes a claim, so the intervals that decide this have Bonferroni's correction (Dunn, 1961).
//!
//! The worst value is a miss for a proportion, and infinite for a mean. For a median, it is −∞ if the criterion is a
//! lower limit, and +∞ if it is an upper limit. With both limits, the less favourable result counts. Each of the two
//! evaluations can be wrong in only one direction, so the error rate stays that of one interval.
//!
//! Replicates that differ never meet a deterministic test. They are an error, except under a control, which may introduce
//! randomness.

use super::finding::{Measured, Measurement, Part, PartState};
use crate::axes::Axes;
use crate::model::{Criterion, Estimand, Test};
use crate::statistics::{
    Interval, Target, binomial_interval, mean, mean_interval, median, median_interval,
    replicates_for_mean, replicates_for_median, replicates_for_share, sorted, standard_deviation,
};

/// The confidence level of a claim with one part and one look.
pub(super) const LEVEL: f64 = 0.95;

/// The confidence levels at which a part is evaluated.
#[derive(Clone, Copy)]
pub struct Levels {
    /// The level of the interval that must lie inside the criterion.
    pub meet: f64,
    /// The level of the interval that must lie outside, so that a true claim is refuted with
    /// probability at most 5 %.
    pub miss: f64,
}

impl Levels {
    /// Returns the levels for one of `parts` parts, at one of `looks` looks.
    pub(super) fn new(parts: usize, looks: u32) -> Self {
        let error = (1.0 - LEVEL) / f64::from(looks);
        Self {
            meet: 1.0 - error,
            miss: 1.0 - error / parts.max(1) as f64,
        }
    }
}

/// Evaluates the measurements of one test and group, one for each replicate in order.
pub fn judge(test: &Test, rows: &[&Measurement], levels: Levels) -> Part {
    let part = Part {
        test: test.name.clone(),
        group: rows.first().map_or_else(Axes::new, |row| row.group.clone()),
        estimand: test.estimand,
        criterion: test.criterion,
        n: rows.iter().filter(|row| row.value.is_usable()).count(),
        estimate: f64::NAN,
        low: f64::NAN,
        high: f64::NAN,
        coverage: f64::NAN,
        smallest: f64::NAN,
        largest: f64::NAN,
        margin: f64::NAN,
        state: PartState::Undecided,
        needed: None,
    };

    let mut numbers = Vec::with_capacity(rows.len());
    for row in rows {
        match row.value {
            Measured::Number(number) if !number.is_nan() => numbers.push(Some(number)),
            Measured::Number(_) | Measured::Worst(_) | Measured::OutOfBudget(_) => {
                numbers.push(None);
            }
            Measured::Absent(_) | Measured::Failed(_) | Measured::NotComputable(_) => return part,
        }
    }

    if numbers.is_empty() {
        part
    } else {
        part.evaluate(&numbers, levels)
    }
}

impl Part {
    /// Fills in the estimate, the interval and the state. `None` among the numbers is the worst value.
    fn evaluate(self, numbers: &[Option<f64>], levels: Levels) -> Self {
        let criterion = &self.criterion;
        let successes = numbers.iter().filter(|x| meets(criterion, **x)).count();

        match self.estimand {
            Estimand::Mean => self.mean(numbers, levels),
            Estimand::Median => self.median(numbers, levels),
            Estimand::Share { .. } => self.proportion(numbers, successes, levels),
            Estimand::ViolationsAtMost { .. } => {
                self.proportion(numbers, numbers.len() - successes, levels)
            }
            Estimand::Surely => self.all_replicates(numbers, true),
            Estimand::Deterministic => {
                let bits = |number: &Option<f64>| number.map(f64::to_bits);
                let agree = numbers
                    .windows(2)
                    .all(|pair| bits(&pair[0]) == bits(&pair[1]));
                self.all_replicates(numbers, agree)
            }
        }
    }

    /// Judges the mean by its confidence intervals. A `None` counts as the worst value for the
    /// criterion.
    fn mean(self, numbers: &[Option<f64>], levels: Levels) -> Self {
        let criterion = &self.criterion;
        let [worst, _] = worst_values(criterion);
        let numbers = fill_worst(numbers, worst);
        let centre = mean(&numbers);
        if centre.is_nan() {
            // +∞ and −∞ together have no mean, which counts as the worst value.
            return Self {
                state: PartState::Missed,
                margin: f64::NEG_INFINITY,
                ..self.with_estimate(&numbers, worst, Interval::point(worst, levels.meet))
            };
        }

        let inner = mean_interval(&numbers, levels.meet);
        let outer = mean_interval(&numbers, levels.miss);
        let state = state(criterion, &inner, &outer);
        let needed = (state == PartState::Undecided).then(|| {
            let deviation = standard_deviation(&numbers);
            let inside = criterion.holds(centre);
            let level = if inside { levels.meet } else { levels.miss };
            let distance = margin(criterion, &Interval::point(centre, levels.meet)).abs();
            replicates_for_mean(deviation, distance, level, numbers.len() as u64)
        });

        Self {
            state,
            margin: margin(criterion, &inner),
            needed: needed.flatten(),
            ..self.with_estimate(&numbers, centre, inner)
        }
    }

    /// Tries the worst values on each side in turn and keeps the less favourable result.
    fn median(self, numbers: &[Option<f64>], levels: Levels) -> Self {
        let [first, second] = worst_values(&self.criterion);
        let one = self.clone().median_of(&fill_worst(numbers, first), levels);
        let other = self.median_of(&fill_worst(numbers, second), levels);
        if severity(other.state) > severity(one.state) {
            other
        } else {
            one
        }
    }

    fn median_of(self, numbers: &[f64], levels: Levels) -> Self {
        let criterion = &self.criterion;
        let inner = median_interval(numbers, levels.meet);
        let outer = median_interval(numbers, levels.miss);
        let state = state(criterion, &inner, &outer);
        let centre = median(numbers);
        let needed = match state {
            PartState::Undecided => needed_for_median(criterion, numbers, centre, levels),
            PartState::Met | PartState::Missed => None,
        };

        Self {
            state,
            margin: margin(criterion, &inner),
            needed,
            ..self.with_estimate(numbers, centre, inner)
        }
    }

    /// Evaluates the proportion of `successes`, which must lie in `region`.
    fn proportion(self, numbers: &[Option<f64>], successes: usize, levels: Levels) -> Self {
        let region = &self.region();
        let n = numbers.len();
        let inner = binomial_interval(successes, n, levels.meet);
        let outer = binomial_interval(successes, n, levels.miss);
        let state = state(region, &inner, &outer);
        let observed = successes as f64 / n as f64;

        let needed = (state == PartState::Undecided).then(|| {
            let (target, level) = match (region.holds(observed), region.low.is_finite()) {
                (true, true) => (Target::Above(region.low), levels.meet),
                (true, false) => (Target::Below(region.high), levels.meet),
                (false, true) => (Target::Below(region.low), levels.miss),
                (false, false) => (Target::Above(region.high), levels.miss),
            };
            replicates_for_share(observed, target, level, n as u64)
        });

        let [worst, _] = worst_values(&self.criterion);
        Self {
            state,
            margin: margin(region, &inner),
            needed: needed.flatten(),
            ..self.with_estimate(&fill_worst(numbers, worst), observed, inner)
        }
    }

    /// Evaluates every replicate. One violation is a miss; otherwise the part is met only if `agreed`.
    fn all_replicates(self, numbers: &[Option<f64>], agreed: bool) -> Self {
        let criterion = &self.criterion;
        let state = if !numbers.iter().all(|number| meets(criterion, *number)) {
            PartState::Missed
        } else if agreed {
            PartState::Met
        } else {
            PartState::Undecided
        };

        let [worst, _] = worst_values(criterion);
        let numbers = fill_worst(numbers, worst);
        let margin_of = |number: &f64| signed_distance(criterion, *number);
        let nearest = numbers
            .iter()
            .copied()
            .min_by(|a, b| margin_of(a).total_cmp(&margin_of(b)))
            .unwrap_or(worst);

        let ordered = sorted(&numbers);
        let range = Interval {
            low: ordered[0],
            high: ordered[ordered.len() - 1],
            coverage: 1.0,
        };
        Self {
            state,
            margin: margin_of(&nearest),
            ..self.with_estimate(&numbers, nearest, range)
        }
    }

    fn with_estimate(self, numbers: &[f64], estimate: f64, interval: Interval) -> Self {
        let ordered = sorted(numbers);
        Self {
            estimate,
            low: interval.low,
            high: interval.high,
            coverage: interval.coverage,
            smallest: ordered[0],
            largest: ordered[ordered.len() - 1],
            ..self
        }
    }
}

/// Estimates the replicates that would decide a median, from the fraction of numbers across a limit from it.
fn needed_for_median(
    criterion: &Criterion,
    numbers: &[f64],
    centre: f64,
    levels: Levels,
) -> Option<u64> {
    let n = numbers.len() as f64;
    let too_low = numbers.iter().filter(|x| criterion.lies_above(**x)).count() as f64 / n;
    let too_high = numbers.iter().filter(|x| criterion.lies_below(**x)).count() as f64 / n;

    let (across, level) = if criterion.lies_above(centre) {
        (1.0 - too_low, levels.miss)
    } else if criterion.lies_below(centre) {
        (1.0 - too_high, levels.miss)
    } else {
        (too_low.max(too_high), levels.meet)
    };
    replicates_for_median(across, level, numbers.len() as u64)
}

fn meets(criterion: &Criterion, number: Option<f64>) -> bool {
    number.is_some_and(|number| criterion.holds(number))
}

/// Returns the infinities that represent the worst value; they differ only if the criterion has two
/// limits.
fn worst_values(criterion: &Criterion) -> [f64; 2] {
    let below = criterion.low.is_finite().then_some(f64::NEG_INFINITY);
    let above = criterion.high.is_finite().then_some(f64::INFINITY);
    let first = above.or(below).unwrap_or(f64::INFINITY);
    [first, below.unwrap_or(first)]
}

fn fill_worst(numbers: &[Option<f64>], worst: f64) -> Vec<f64> {
    // Sorted, so that sums do not depend on which replicate gave which number.
    let numbers: Vec<f64> = numbers
        .iter()
        .map(|number| number.unwrap_or(worst))
        .collect();
    sorted(&numbers)
}

/// Classifies a part. It is met if `inner` lies inside `region`, and missed if the wider interval
/// `outer` lies outside.
pub fn state(region: &Criterion, inner: &Interval, outer: &Interval) -> PartState {
    if region.lies_above(outer.high) || region.lies_below(outer.low) {
        PartState::Missed
    } else if region.holds(inner.low) && region.holds(inner.high) {
        PartState::Met
    } else {
        PartState::Undecided
    }
}

const fn severity(state: PartState) -> u8 {
    match state {
        PartState::Met => 0,
        PartState::Undecided => 1,
        PartState::Missed => 2,
    }
}

/// Returns how far a number lies inside the criterion; negative outside.
pub(super) fn signed_distance(criterion: &Criterion, number: f64) -> f64 {
    // An infinite end is infinitely far, even from an infinite number.
    let above_low = if criterion.low.is_finite() {
        number - criterion.low
    } else {
        f64::INFINITY
    };
    let below_high = if criterion.high.is_finite() {
        criterion.high - number
    } else {
        f64::INFINITY
    };
    above_low.min(below_high)
}

/// Returns how far an interval lies inside a region: negative if wholly outside, and 0 if it contains an end.
pub fn margin(region: &Criterion, interval: &Interval) -> f64 {
    let low = signed_distance(region, interval.low);
    let high = signed_distance(region, interval.high);
    if low >= 0.0 && high >= 0.0 {
        low.min(high)
    } else if interval.high < region.low || interval.low > region.high {
        low.max(high)
    } else {
        0.0
    }
}
