//! A counterexample to the factor ξ/P in the paper's Lemmas 1 and 3.
//!
//! It copies the two nodes of Section 3.1, whose gradients are (−1001, 500) and (1001, 500), with
//! K = 1 and α = 1. Copies change neither ξ nor ‖v − x‖, but the printed bounds shrink.

use std::f64::consts::FRAC_1_SQRT_2;

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::norm;
use serde::Deserialize;

use crate::extremes::max_or_nan;
use crate::method::simulation::Simulation;

/// γ = √(1 − K/n).
const GAMMA: f64 = FRAC_1_SQRT_2;
/// The length of each step of x, which follows the mean gradient (0, 500).
const LENGTH: f64 = 500.0;
/// The residuals repeat every three steps, so the largest ξ of these steps holds for ever.
const STEPS: u32 = 12;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Lemma1 {
    copies: BoundedInt<1, 1000>,
}

impl Experiment for Lemma1 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let nodes = 2 * self.copies.size();
        let mut run = Simulation::new(2, nodes, 1);
        let gradient = |p: usize, _: &[f64]| vec![[-1001.0, 1001.0][p % 2], LENGTH];
        let mut xi = 0.0;
        let mut distances = Vec::new();
        for t in 1..=STEPS {
            xi = max_or_nan(xi, run.step_and_measure_xi(1.0, gradient));
            let v = run.parameters();
            distances.push(norm(&[v[0], v[1] + f64::from(t) * LENGTH]));
        }

        // Each bound is a function of ξ/P and t. In Lemma 3, 2γ² = 1.
        let lemma_1 = |xi: f64, t: f64| (GAMMA + xi) * (1.0 - libm::pow(GAMMA, t)) / (1.0 - GAMMA);
        let lemma_3 = |xi: f64, t: f64| (1.0 + xi / GAMMA) * t.sqrt();
        let largest_ratio = |bound: &dyn Fn(f64, f64) -> f64, xi: f64| {
            let ratio = |(t, distance)| distance / (LENGTH * bound(xi, f64::from(t)));
            let steps = (1..=STEPS).zip(distances.iter().copied());
            steps.map(ratio).fold(0.0, max_or_nan)
        };
        cell.scalars(&[
            ("largest-xi", xi),
            ("over-lemma-1", largest_ratio(&lemma_1, xi / nodes as f64)),
            ("over-lemma-3", largest_ratio(&lemma_3, xi / nodes as f64)),
            ("over-corrected", largest_ratio(&lemma_1, xi)),
        ])?;
        Ok(Outcome::Done)
    }
}
