//! What the theory says of a data set: step limits, the asymptotic path, and how far weights are
//! from the separator.

use harness_numerics::elementary::ln;
use harness_numerics::kernels::{axpy, dot, norm};
use serde::Deserialize;

use crate::data::Instance;
use crate::descent::Order;
use crate::losses::Loss;
use crate::method::practical_step;

/// What a step factor is counted in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepUnit {
    /// The largest step with which the loss provably vanishes, for the order in hand.
    Limit,
    /// 1/(βσ²), half of gradient descent's limit, with β at least ¼.
    Practical,
    /// 1/σ, the published figure's step.
    InverseSigma,
    /// 1.
    One,
}

impl StepUnit {
    /// The unit as a step per sample.
    pub fn step(self, set: &Instance, loss: Loss, order: Order, batch: usize) -> f64 {
        match self {
            Self::Limit => limit(set, loss, order, batch),
            Self::Practical => practical_step(loss, set.sigma),
            Self::InverseSigma => 1.0 / set.sigma,
            Self::One => 1.0,
        }
    }
}

/// How the step changes from epoch to epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Schedule {
    /// Not at all, as in the paper.
    #[default]
    Constant,
    /// s/√E in epoch E = 1, 2, …: the usual remedy for noise.
    Decaying,
}

impl Schedule {
    /// The step after so many epochs, given the first.
    pub(crate) fn step(self, first: f64, epochs: u64) -> f64 {
        match self {
            Self::Constant => first,
            Self::Decaying => first / (epochs as f64 + 1.0).sqrt(),
        }
    }
}

/// The largest step per sample with which the loss provably vanishes, K steps being an epoch:
/// 2/(βσ²) for gradient descent, 2γ²/(βσ⁴) with replacement, and in any order without
/// min{1/(2Kβσ²), γ/(2βσ³(K + σ/γ))}.
pub fn limit(set: &Instance, loss: Loss, order: Order, batch: usize) -> f64 {
    let (sigma, margin) = (set.sigma, set.separator.margin);
    let bend = loss.smoothness() * sigma * sigma;
    match order {
        Order::FullBatch => 2.0 / bend,
        Order::WithReplacement | Order::Skewed => 2.0 * margin * margin / (bend * sigma * sigma),
        Order::Reshuffled | Order::Cyclic | Order::Adverse => {
            let steps = set.rows.count().div_ceil(batch) as f64;
            let descends = margin / (2.0 * bend * sigma * (steps + sigma / margin));
            descends.min(1.0 / (2.0 * steps * bend))
        }
    }
}

/// Where weights lie, seen from the separator.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Place {
    /// minₙ w·xₙ.
    pub smallest: f64,
    /// ‖w/‖w‖ − ŵ/‖ŵ‖‖.
    pub direction_gap: f64,
    /// γ − minₙ w·xₙ/‖w‖.
    pub margin_gap: f64,
    /// ∠(w, ŵ) from its sine and cosine, accurate also where it is small.
    pub angle: f64,
    /// 1 − cos∠(w, ŵ), from the angle.
    pub cosine_gap: f64,
}

impl Instance {
    /// Looks at weights.
    pub fn place(&self, weights: &[f64]) -> Place {
        let (length, separator) = (norm(weights), &self.separator);
        let unit = separator.weights.iter().map(|w| w * separator.margin);
        let unit: Vec<f64> = unit.collect();
        let gap = weights.iter().zip(&unit).map(|(w, u)| w / length - u);
        let along = dot(weights, &unit);
        let mut across = weights.to_vec();
        axpy(-along, &unit, &mut across);
        let margins = self.rows.margins(weights).into_iter();
        let smallest = margins.fold(
            f64::INFINITY,
            |a, b| if b < a || b.is_nan() { b } else { a },
        );
        let angle = libm::atan2(norm(&across), along);
        let half_sine = libm::sin(0.5 * angle);
        Place {
            smallest,
            direction_gap: norm(&gap.collect::<Vec<_>>()),
            margin_gap: separator.margin - smallest / length,
            angle,
            cosine_gap: 2.0 * half_sine * half_sine,
        }
    }

    /// The asymptotic path (ŵ/a) ln E + w̃ for a step per sample. Its part off the support's span
    /// is 0; the theory leaves that to the early steps.
    pub fn path(&self, step: f64, tail: f64, log_epochs: f64) -> Vec<f64> {
        let mut weights = self.separator.offset(step, tail);
        axpy(log_epochs / tail, &self.separator.weights, &mut weights);
        weights
    }
}

/// ‖a − b‖.
pub fn distance(a: &[f64], b: &[f64]) -> f64 {
    let differences: Vec<f64> = a.iter().zip(b).map(|(a, b)| a - b).collect();
    norm(&differences)
}

/// |ln(a/b)|, how far two positive numbers are apart.
pub fn apart(a: f64, b: f64) -> f64 {
    ln(a / b).abs()
}
