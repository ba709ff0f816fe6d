//! Speed-ups: the multiple of the budget that the reference baseline needs to match a method.
//!
//! In each replicate, the reference's score is interpolated linearly in the logarithm of the budget. The
//! confidence interval holds the factors at which a paired t-test finds no difference, as in Fieller (1954).

use std::collections::BTreeSet;

use harness_core::statistics::{mean, mean_interval, student_t_quantile};
use serde::Serialize;

use super::runs::{Case, Runs, ScoredRun, differences, replicate_scores};

/// A speed-up over the reference baseline. A number beyond the reference's budgets is `None`.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Speedup {
    /// The factor at which the mean paired difference is zero.
    #[serde(rename = "speedup")]
    pub estimate: Option<f64>,
    /// The lower end of the confidence interval.
    #[serde(rename = "speedup_low")]
    pub low: Option<f64>,
    /// The upper end of the confidence interval.
    #[serde(rename = "speedup_high")]
    pub high: Option<f64>,
    /// The largest factor that the reference ran, if the estimate is above it.
    #[serde(rename = "speedup_above")]
    pub above: Option<f64>,
    /// The smallest factor that the reference ran, if the estimate is below it.
    #[serde(rename = "speedup_below")]
    pub below: Option<f64>,
    /// The estimate with its interval, as in `1.83× [1.70, > 2]`. A bound has no interval if all of that
    /// lies beyond it.
    #[serde(rename = "speedup_text")]
    pub text: String,
    /// The ends of the interval, limited to the reference's factors.
    #[serde(skip)]
    pub(super) limited: [f64; 2],
}

impl Speedup {
    /// Returns the speed-up of the reference itself.
    pub(super) fn one() -> Self {
        Self {
            estimate: Some(1.0),
            low: Some(1.0),
            high: Some(1.0),
            above: None,
            below: None,
            text: "1".to_owned(),
            limited: [1.0; 2],
        }
    }

    /// Drops the confidence interval, for replicates that are copies of one run.
    pub(super) fn without_interval(self) -> Self {
        Self {
            low: None,
            high: None,
            text: self.short_text().to_owned(),
            limited: [self.estimate.or(self.above).or(self.below).unwrap_or(1.0); 2],
            ..self
        }
    }

    /// Returns the estimate or its bound, without the interval.
    pub fn short_text(&self) -> &str {
        self.text.split(" [").next().unwrap_or_default()
    }
}

/// The reference's score in each replicate, by increasing factor. One factor is 1.
#[derive(Clone, Debug)]
pub(super) struct ReferenceCurve(Vec<(f64, Vec<f64>)>);

impl ReferenceCurve {
    /// Combines the reference's runs in the leaderboard, `ranked`, with those at other factors. Uses the cases
    /// of `ranked` and the replicates that all factors have. Returns `None` without a second factor.
    pub(super) fn new(ranked: &[&ScoredRun], others: &Runs) -> Option<Self> {
        let cases: BTreeSet<_> = ranked.iter().map(|run| &run.case).collect();
        let mut points = Vec::new();
        for (factor, runs) in &others.0 {
            let factor: f64 = factor.parse().ok()?;
            let complete = (0..).map_while(|replicate| complete_replicate(runs, &cases, replicate));
            let scores = replicate_scores(complete.flatten());
            if factor > 0.0 && factor.total_cmp(&1.0).is_ne() && !scores.is_empty() {
                points.push((factor, scores));
            }
        }
        points.push((1.0, replicate_scores(ranked.iter().copied())));
        points.sort_by(|a, b| a.0.total_cmp(&b.0));

        let replicates = points.iter().map(|(_, scores)| scores.len()).min()?;
        for (_, scores) in &mut points {
            scores.truncate(replicates);
        }
        (points.len() > 1).then_some(Self(points))
    }

    pub(super) fn factors(&self) -> Vec<f64> {
        self.0.iter().map(|(factor, _)| *factor).collect()
    }

    pub(super) fn replicates(&self) -> usize {
        self.0[0].1.len()
    }

    /// Returns the first two factors between which the mean score does not rise.
    pub(super) fn first_decline(&self) -> Option<[f64; 2]> {
        let pair = self
            .0
            .windows(2)
            .find(|pair| mean(&pair[1].1) <= mean(&pair[0].1))?;
        Some([pair[0].0, pair[1].0])
    }

    /// Returns the speed-up of a method with these scores.
    ///
    /// If the reference is not monotonic, the estimate is the first crossing on the way from 1, so that it
    /// exceeds 1 exactly if the method beats the reference. The interval covers all crossings.
    pub(super) fn speedup(&self, scores: &[f64], level: f64) -> Speedup {
        let factors = self.factors();
        let leads = Leads {
            factors: &factors,
            by_factor: self
                .0
                .iter()
                .map(|(_, reference)| differences(scores, reference))
                .collect(),
            level,
        };
        let last = factors.len() - 1;

        let one = factors.partition_point(|factor| *factor < 1.0);
        let lead = mean(&leads.by_factor[one]);
        let estimate = if lead > 0.0 {
            (one..last).find_map(|index| leads.crossing(index))
        } else if lead < 0.0 {
            (0..one).rev().find_map(|index| leads.crossing(index))
        } else {
            Some(1.0)
        };
        let above = (estimate.is_none() && lead > 0.0).then_some(factors[last]);
        let below = (estimate.is_none() && lead < 0.0).then_some(factors[0]);

        // An end of the interval is unknown if it may lie beyond the factors that were run.
        let accepted = leads.accepted_factors();
        let low = if below.is_some() || leads.is_accepted(0) {
            None
        } else {
            accepted.first().copied()
        };
        let high = if above.is_some() || leads.is_accepted(last) {
            None
        } else {
            accepted.last().copied()
        };

        let number = |value: f64| format!("{value:.2}");
        let lowest = format!("< {}", factors[0]);
        let highest = format!("> {}", factors[last]);
        let bound = if above.is_some() { &highest } else { &lowest };
        let mut text = estimate.map_or_else(|| bound.clone(), number) + "×";
        let mut limited = [above.or(below).unwrap_or(1.0); 2];
        if !accepted.is_empty() {
            limited = [low.unwrap_or(factors[0]), high.unwrap_or(factors[last])];
            let low = low.map_or(lowest, number);
            let high = high.map_or(highest, number);
            text = format!("{text} [{low}, {high}]");
        }

        Speedup {
            estimate,
            low,
            high,
            above,
            below,
            text,
            limited,
        }
    }
}

/// Returns a replicate's run of each case; `None` if one is missing, or if there is no case.
fn complete_replicate<'a>(
    runs: &'a [ScoredRun],
    cases: &BTreeSet<&Case>,
    replicate: u32,
) -> Option<Vec<&'a ScoredRun>> {
    if cases.is_empty() {
        return None;
    }
    cases
        .iter()
        .map(|case| {
            runs.iter()
                .find(|run| run.case == **case && run.replicate == replicate)
        })
        .collect()
}

/// A method's lead over the reference, at each factor of the reference's budget.
struct Leads<'a> {
    factors: &'a [f64],
    /// The lead in each replicate.
    by_factor: Vec<Vec<f64>>,
    /// The confidence level.
    level: f64,
}

impl Leads<'_> {
    /// Interpolates geometrically between the factor at `index` and the next one.
    fn factor_between(&self, index: usize, fraction: f64) -> f64 {
        self.factors[index] * libm::pow(self.factors[index + 1] / self.factors[index], fraction)
    }

    /// Returns the factor at which the mean lead is zero, if it lies between that at `index` and the next one.
    fn crossing(&self, index: usize) -> Option<f64> {
        let start = mean(&self.by_factor[index]);
        let end = mean(&self.by_factor[index + 1]);
        let fraction = start / (start - end);
        (0.0..=1.0)
            .contains(&fraction)
            .then(|| self.factor_between(index, fraction))
    }

    /// Returns whether the t-test finds no difference at the factor with this index.
    fn is_accepted(&self, index: usize) -> bool {
        let interval = mean_interval(&self.by_factor[index], self.level);
        interval.low <= 0.0 && 0.0 <= interval.high
    }

    /// Returns increasing factors at which the t-test finds no difference, including the smallest and the largest.
    fn accepted_factors(&self) -> Vec<f64> {
        let mut accepted: Vec<f64> = (0..self.factors.len())
            .filter(|index| self.is_accepted(*index))
            .map(|index| self.factors[index])
            .collect();
        for (index, pair) in self.by_factor.windows(2).enumerate() {
            accepted.extend(self.crossing(index));
            let fractions = critical_fractions(&pair[0], &pair[1], self.level);
            accepted.extend(fractions.map(|fraction| self.factor_between(index, fraction)));
        }
        accepted.sort_by(f64::total_cmp);
        accepted
    }
}

/// Returns the s in [0, 1] at which the t statistic of (1 − s)·`start` + s·`end` is at its critical value.
/// They solve mean² = t²·variance / n, which is quadratic in s.
fn critical_fractions(start: &[f64], end: &[f64], level: f64) -> impl Iterator<Item = f64> {
    let n = start.len() as f64;
    let slope = differences(end, start);
    let roots = (start.len() > 1).then(|| {
        let t = student_t_quantile(0.5 + 0.5 * level, n - 1.0);
        let form = |x: &[f64], y: &[f64]| {
            let (mean_x, mean_y) = (mean(x), mean(y));
            let products = x.iter().zip(y).map(|(x, y)| (x - mean_x) * (y - mean_y));
            mean_x * mean_y - t * t * products.sum::<f64>() / (n * (n - 1.0))
        };

        let a = form(&slope, &slope);
        let half_b = form(start, &slope);
        let c = form(start, start);
        // This form avoids cancellation. Without a real root, both are NaN.
        let q = -(half_b + (half_b * half_b - a * c).sqrt().copysign(half_b));
        [q / a, c / q]
    });
    roots
        .into_iter()
        .flatten()
        .filter(|fraction| (0.0..=1.0).contains(fraction))
}

#[cfg(test)]
mod tests {
    use harness_numerics::normal::normal_vector;
    use harness_testkit::near;

    use super::*;

    const FACTORS: [f64; 4] = [0.25, 0.5, 1.0, 2.0];
    const NOISE: [f64; 4] = [0.03, -0.01, 0.02, -0.04];

    /// Returns a reference that scores log₂(factor) in every replicate.
    fn logarithmic() -> ReferenceCurve {
        let point = |factor| (factor, vec![libm::log2(factor); 4]);
        ReferenceCurve(FACTORS.map(point).into())
    }

    fn numbers(speedup: &Speedup) -> [f64; 3] {
        [speedup.low, speedup.estimate, speedup.high].map(|number| number.unwrap())
    }

    #[test]
    fn a_logarithmic_reference_maps_students_interval_to_powers_of_two() {
        for centre in [-1.5, -0.02, 0.5] {
            let speedup = logarithmic().speedup(&NOISE.map(|noise| centre + noise), 0.95);
            // The tabulated quantile for three degrees of freedom, times the standard error.
            let half = 3.182_446_305 * (0.003_f64 / 3.0 / 4.0).sqrt();
            let expected = [centre - half, centre, centre + half].map(libm::exp2);
            near(&numbers(&speedup), &expected, 1e-9);
        }
    }

    /// Each replicate has a shared effect of its seeds, a skewed loss from tuning, and the mean noise of its runs.
    #[test]
    fn the_interval_covers_the_speedup_with_the_luck_of_tuning() {
        const RACES: usize = 4000;
        let mut rng = kit_race::seeded(1, 0);
        let mut covered = 0;
        for _ in 0..RACES {
            let shared = normal_vector(&mut rng, 0.05, 6);
            let mut scores = |factor: f64| -> Vec<f64> {
                let replicate = |shared: &f64| {
                    let miss = normal_vector(&mut rng, 0.2, 1)[0];
                    libm::log(factor) + shared - miss * miss
                        + mean(&normal_vector(&mut rng, 0.06, 4))
                };
                shared.iter().map(replicate).collect()
            };
            let curve = ReferenceCurve(FACTORS.map(|factor| (factor, scores(factor))).into());
            let [low, high] = curve.speedup(&scores(1.2), 0.9875).limited;
            covered += usize::from((low..=high).contains(&1.2));
        }
        // Four standard errors of the simulation.
        near(&[covered as f64 / RACES as f64], &[0.9875], 0.007);
    }

    #[test]
    fn nothing_is_extrapolated() {
        let at = |centre: f64| logarithmic().speedup(&NOISE.map(|noise| centre + noise), 0.95);
        let texts = [3.0, 1.02, 0.98, -1.99, -4.0].map(|centre| at(centre).text);
        let expected = [
            "> 2×",
            "> 2× [1.96, > 2]",
            "1.97× [1.90, > 2]",
            "0.25× [< 0.25, 0.26]",
            "< 0.25×",
        ];
        assert_eq!(texts, expected);
        let fast = at(3.0);
        assert_eq!(
            (fast.estimate, fast.low, fast.high, fast.above, fast.below),
            (None, None, None, Some(2.0), None)
        );
        assert_eq!(at(-4.0).below, Some(0.25));
    }

    #[test]
    fn the_interval_is_the_hull_of_a_search_even_if_the_reference_declines() {
        let wobble = |index: usize, mean: f64| {
            let noise = (0..4).map(|replicate| 2.0 * NOISE[(replicate + index) % 4]);
            (FACTORS[index], noise.map(|noise| mean + noise).collect())
        };
        let means = [-2.0, 0.6, 0.0, 2.0].into_iter().enumerate();
        let curve = ReferenceCurve(means.map(|(index, mean)| wobble(index, mean)).collect());
        assert_eq!(curve.first_decline(), Some([0.5, 1.0]));
        let scores = NOISE.map(|noise| 0.3 + noise);
        let accepted: Vec<f64> = (0..30_000)
            .filter(|step| {
                let (index, s) = (step / 10_000, (step % 10_000) as f64 / 1e4);
                let (a, b) = (&curve.0[index].1, &curve.0[index + 1].1);
                let leads = (0..4).map(|r| scores[r] - (1.0 - s) * a[r] - s * b[r]);
                let interval = mean_interval(&leads.collect::<Vec<_>>(), 0.95);
                interval.low <= 0.0 && 0.0 <= interval.high
            })
            .map(|step| libm::exp2(step as f64 / 1e4 - 2.0))
            .collect();
        let expected = [accepted[0], libm::exp2(0.15), accepted[accepted.len() - 1]];
        near(&numbers(&curve.speedup(&scores, 0.95)), &expected, 2e-4);
        assert!(accepted[0] < 0.5);
    }

    #[test]
    fn a_copy_of_the_reference_has_one_and_a_single_replicate_has_no_interval() {
        assert_eq!(
            logarithmic().speedup(&[0.0; 4], 0.95).text,
            "1.00× [1.00, 1.00]"
        );
        assert_eq!(
            logarithmic().speedup(&[0.5], 0.95).text,
            "1.41× [< 0.25, > 2]"
        );
    }
}
