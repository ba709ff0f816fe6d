//! The inequalities of the convergence proof, tested at random points.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::elementary::exp;
use harness_numerics::kernels::squared_norm;
use harness_numerics::random::{shuffle, uniform};
use serde::Deserialize;

use crate::extremes::min_or_nan;
use crate::fast::epoch::epoch;
use crate::problems::data::{Instance, Sets, normals};
use crate::problems::losses::Loss;
use crate::problems::sampler::Order;
use crate::problems::theory::limit;

/// Counts the violations of an inequality from the convergence proof, at random weights and step
/// sizes.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Inequalities {
    inequality: Inequality,
    /// A factor on the claimed decrease.
    claim_factor: Positive,
    points: BoundedInt<1, 10_000_000>,
}

/// An inequality from the convergence proof. L and L⁺ are the loss before and after the update, s
/// is the step size and N the number of rows. β is the loss's smoothness, γ the maximum margin
/// and σ the largest singular value of the data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Inequality {
    /// One step on a uniformly sampled row, in exact expectation: E L⁺ ≤ L − (s/N)(γ² − βσ⁴s/2) Σ
    /// ℓ′(w·xₙ)².
    WithReplacement,
    /// One epoch of single-row steps in any order: L⁺ ≤ L − s(1 − (2βσ³s/γ)(N + σ/γ))‖∇L‖².
    WithoutReplacement,
}

impl Inequality {
    /// Returns the logistic loss before and after the update, and the claimed decrease.
    pub fn descent(self, set: &Instance, step: f64, order: &[u32], weights: &[f64]) -> [f64; 3] {
        let rows = &set.rows;
        let loss = Loss::Logistic;
        let sigma = set.sigma;
        let margin = set.separator.margin;
        let after = |order: &[u32]| {
            let mut moved = weights.to_vec();
            epoch(rows, loss, step, 1, order, &mut moved);
            set.loss(loss, &moved)
        };
        let count = rows.count() as f64;
        let smoothness = loss.smoothness() * sigma * sigma;

        let (after, claimed) = match self {
            Self::WithReplacement => {
                let pulls = rows.margins(weights).into_iter().map(|u| loss.pull(u));
                let squares = squared_norm(&pulls.collect::<Vec<_>>());
                let bracket = margin * margin - 0.5 * smoothness * sigma * sigma * step;
                let sum: f64 = order.iter().map(|row| after(&[*row])).sum();
                (sum / count, step / count * bracket * squares)
            }
            Self::WithoutReplacement => {
                // A full-batch step of size 1 moves the weights by −∇L.
                let mut moved = weights.to_vec();
                epoch(rows, loss, 1.0, rows.count(), order, &mut moved);
                let gradient: Vec<f64> = moved.iter().zip(weights).map(|(a, b)| a - b).collect();
                let lost = 2.0 * smoothness * sigma * step / margin * (count + sigma / margin);
                (after(order), step * (1.0 - lost) * squared_norm(&gradient))
            }
        };
        [set.loss(loss, weights), after, claimed]
    }
}

/// The relative error of a loss that is attributed to rounding, and counts as no violation.
const ROUNDING: f64 = 1e-13;

impl Experiment for Inequalities {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sets = &cell.shared::<Sets>()?[..];
        let rng = &mut cell.stream("order")?;
        let sampler = match self.inequality {
            Inequality::WithReplacement => Order::WithReplacement,
            Inequality::WithoutReplacement => Order::Reshuffled,
        };

        let mut violations = 0_u32;
        let mut tightest = f64::INFINITY;
        for index in 0..self.points.size() {
            cell.check_stop()?;
            let set = &sets[index % sets.len()];
            let size = exp(std::f64::consts::LN_10 * uniform(rng, -1.0, 0.5));
            let weights = normals(set.rows.dimension, rng);
            let weights: Vec<f64> = weights.iter().map(|w| size * w).collect();
            let step = limit(set, Loss::Logistic, sampler, 1) * uniform(rng, 0.01, 0.999);
            let mut order: Vec<u32> = (0..set.rows.count() as u32).collect();
            shuffle(rng, &mut order);

            let [before, after, claimed] = self.inequality.descent(set, step, &order, &weights);
            let allowed = before - *self.claim_factor * claimed + ROUNDING * before;
            violations += u32::from(after > allowed || after.is_nan() || allowed.is_nan());
            tightest = min_or_nan(tightest, (before - after) / claimed);
        }

        cell.scalars(&[
            ("violations", f64::from(violations)),
            ("tightest-ratio", tightest),
        ])?;
        Ok(Outcome::Done)
    }
}
