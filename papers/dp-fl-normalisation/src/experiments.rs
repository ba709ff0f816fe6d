//! Experiments on clients with quadratic losses, drawn by a shared [`QuadraticSetup`]. The fields of
//! the experiment and of the set-up are the axes.

use std::f64::consts::LN_2;

use harness_cell::ranges::{BoundedInt, Positive, Within};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::normal::normal_vector;
use libm::{exp2, log, round, sqrt};
use serde::Deserialize;

use crate::privacy::Epsilon;
use crate::problems::{QuadraticSetup, median_norm, shifted};
use crate::quadratics::{Mean, Packed};
use crate::server::{Bound, Round, Training};

/// The rule by which clients bound their updates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Method {
    Normalise,
    Clip,
}

impl Method {
    pub(crate) const fn bound(self, length: f64) -> Bound {
        match self {
            Self::Normalise => Bound::normalise(length),
            Self::Clip => Bound::clip(length),
        }
    }
}

/// The threshold C, in units of the median update norm.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(
    untagged,
    expecting = "expected a finite number above 0, `any`, `noise-level` or `longest`"
)]
pub(crate) enum Threshold {
    Medians(Positive),
    Named(NamedThreshold),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum NamedThreshold {
    /// For normalisation, where C does not matter.
    Any,
    /// The noise level ν.
    NoiseLevel,
    /// The largest possible update norm, for Lipschitz losses.
    Longest,
}

impl Threshold {
    /// Returns C in units of the median update norm. `level` is the noise level ν, and `longest` is
    /// the bound on update norms, or 0 if there is none.
    pub(crate) fn medians(
        self,
        method: Method,
        level: f64,
        longest: f64,
    ) -> Result<f64, AxisError> {
        let medians = match (method, self) {
            (Method::Normalise, _) => 1.0,
            (Method::Clip, Self::Medians(medians)) => *medians,
            (Method::Clip, Self::Named(NamedThreshold::Any)) => 0.0,
            (Method::Clip, Self::Named(NamedThreshold::NoiseLevel)) => level,
            (Method::Clip, Self::Named(NamedThreshold::Longest)) => longest,
        };
        if medians > 0.0 {
            Ok(medians)
        } else {
            Err(AxisError::invalid(
                "threshold",
                "must be a number if `method` is `clip`",
            ))
        }
    }
}

/// Draws standard normal noise for K rounds in d dimensions, once per draw. All methods use the
/// same noise.
pub(crate) fn draw_noise(
    cell: &CellContext<'_>,
    draws: usize,
    count: usize,
) -> Result<Vec<Vec<f64>>, CellError> {
    let mut rng = cell.stream("noise")?;
    Ok((0..draws)
        .map(|_| normal_vector(&mut rng, 1.0, count))
        .collect())
}

/// Returns log₂ of `ratio`, rounded to the nearest integer and at least 0.
pub(crate) fn nonnegative_log2(ratio: f64) -> f64 {
    round(log(ratio) / LN_2).max(0.0)
}

/// Yields 2^min, 2^(min + 1), …, 2^max, ending early if the run is interrupted.
pub(crate) fn powers_of_two(
    cell: &CellContext<'_>,
    min: f64,
    max: f64,
) -> impl Iterator<Item = f64> {
    (0..=(max - min) as u32)
        .map(move |index| exp2(min + f64::from(index)))
        .take_while(|_| cell.check_stop().is_ok())
}

/// Compares the methods' final optimality gaps, each with a tuned step size.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct TunedGap {
    method: Method,
    threshold: Threshold,
    epsilon: Epsilon,
    /// The number of rounds K.
    rounds: BoundedInt<1, 10_000>,
    /// The number of noise draws over which losses are averaged.
    draws: BoundedInt<1, 10>,
    /// The base-2 logarithm of the smallest candidate server step length γ, in units of ‖w₀ − w*‖.
    least_reach: Within<-40, 0>,
    /// The base-2 logarithm of the largest candidate γ. The range is extended to cover a threshold
    /// above the median update norm.
    most_reach: Within<0, 40>,
}

impl Experiment for TunedGap {
    fn validate(&self) -> Result<(), AxisError> {
        // Quadratic losses have unbounded updates.
        let level = self.epsilon.level(1, 1);
        self.threshold.medians(self.method, level, 0.0).map(|_| ())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<QuadraticSetup>()?;
        let (clients, dimension) = (instance.losses.clients(), instance.losses.dimension);
        let mean = instance.losses.mean();
        let messages = instance.messages();
        let start = shifted(&mean.minimiser, &instance.offset);

        let level = self.epsilon.level(clients, dimension);
        // `validate` has rejected the cases without a threshold.
        let threshold = self
            .threshold
            .medians(self.method, level, 0.0)
            .unwrap_or(f64::NAN);
        let bound = self.method.bound(threshold * instance.median_update_norm);
        let noise = draw_noise(cell, self.draws.size(), self.rounds.size() * dimension)?;
        let mut training = Training {
            clients: Packed::new(&messages),
            start: &start,
            bound,
            noise: self.epsilon.noise(clients, self.rounds.size()),
            // Without noise all draws are the same.
            draws: if level > 0.0 { &noise } else { &noise[..1] },
        };

        let max = self.most_reach.max(nonnegative_log2(threshold));
        let step_lengths = powers_of_two(cell, *self.least_reach, max)
            .map(|step_length| step_length * instance.distance);
        let initial_gap = mean.gap(&start);
        let best = training.tune(step_lengths, |weights| mean.gap(weights) / initial_gap);
        cell.check_stop()?;
        let Some(best) = best else {
            return Ok(Outcome::Diverged { step: *self.rounds });
        };

        let final_weights = &best.ends;
        let lengths = final_weights
            .iter()
            .flat_map(|weights| messages.each(weights));
        let clipped = lengths.filter(|(_, length)| *length > bound.length).count() as f64;
        cell.scalars(&[
            ("gap", best.loss),
            ("reach", best.reach / instance.distance),
            ("clipped", clipped / (clients * final_weights.len()) as f64),
            ("level", level),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Measures the bias of clipping without noise.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ClippingBias {
    method: Method,
    /// The threshold C, in units of the median update norm at the limit of federated averaging.
    threshold: Positive,
    /// The number of local steps with which that median is measured.
    unit: ThresholdUnit,
    rounds: BoundedInt<1, 100_000>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum ThresholdUnit {
    /// One local step.
    OneStep,
    /// As many local steps as in training.
    AllSteps,
}

impl Experiment for ClippingBias {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<QuadraticSetup>()?;
        let losses = instance.losses.mean();
        let messages = instance.messages();
        let averaging = messages.mean().minimiser;
        let training_median = median_norm(&messages, &averaging);
        let median = match self.unit {
            ThresholdUnit::OneStep => median_norm(&instance.losses, &losses.minimiser),
            ThresholdUnit::AllSteps => training_median,
        };
        let length = *self.threshold * median;
        let bound = self.method.bound(length);

        // A small threshold needs a larger step size to converge.
        let round = Round::exact(bound, 0.5 * (0.3 * training_median / length).max(1.0));
        let start = shifted(&losses.minimiser, &instance.offset);
        let weights = round.repeat(&mut Packed::new(&messages), &start, *self.rounds);
        cell.scalars(&[
            ("distance", distance(&weights, &averaging)),
            ("excess", losses.gap(&weights)),
        ])?;
        Ok(Outcome::Done)
    }
}

fn distance(one: &[f64], other: &[f64]) -> f64 {
    let squares = one.iter().zip(other).map(|(a, b)| (a - b) * (a - b));
    sqrt(squares.sum())
}

/// Measures the extra rounds that a threshold costs, without noise and at the step size of
/// federated averaging.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RoundsToTarget {
    method: Method,
    /// The threshold C, in units of the median update norm.
    threshold: Positive,
    /// A multiplier for all thresholds.
    #[serde(default)]
    factor: Option<Positive>,
}

/// The target, as a fraction of the initial gap.
const TARGET: f64 = 1e-3;

/// A run that misses the target counts as this multiple of its round budget.
const MISS_PENALTY: f64 = 10.0;

/// Counts the rounds until the gap falls to [`TARGET`], with a budget of `max` rounds.
fn count_rounds(clients: &mut Packed, losses: &Mean, start: &[f64], bound: Bound, max: f64) -> f64 {
    let target = TARGET * losses.gap(start);
    let round = Round::exact(bound, 1.0);

    let mut weights = start.to_vec();
    let mut rounds = 0.0;
    while losses.gap(&weights) > target {
        if rounds >= max {
            return MISS_PENALTY * max;
        }
        round.run(clients, &mut weights, &[]);
        rounds += 1.0;
    }
    rounds
}

impl Experiment for RoundsToTarget {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<QuadraticSetup>()?;
        let messages = instance.messages();
        let mut clients = Packed::new(&messages);

        // Measure gaps from the limit of federated averaging, which is w* if all clients share it.
        let losses = Mean {
            minimiser: messages.mean().minimiser,
            ..instance.losses.mean()
        };
        let start = shifted(&losses.minimiser, &instance.offset);
        let unbounded = Bound::clip(f64::INFINITY);
        let averaging = count_rounds(&mut clients, &losses, &start, unbounded, 1e6);

        let length = *self.threshold
            * instance.median_update_norm
            * self.factor.map_or(1.0, |factor| *factor);
        let expected = averaging + instance.distance / length;
        let bound = self.method.bound(length);
        let rounds = count_rounds(&mut clients, &losses, &start, bound, 4.0 * expected);
        cell.scalars(&[("rounds", rounds), ("over-expected", rounds / expected)])?;
        Ok(Outcome::Done)
    }
}
