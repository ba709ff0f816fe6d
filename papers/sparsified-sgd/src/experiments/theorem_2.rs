//! The paper's Theorem 2: a bound on the squared gradient norm of a smooth non-convex loss.

use std::f64::consts::LN_2;

use harness_cell::ranges::Within;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::random::uniform_below;
use harness_numerics::spectrum::largest_singular_value;
use serde::Deserialize;

use crate::experiments::nonconvex::{CANCER, NODES};
use crate::extremes::max_or_nan;
use crate::fast::compressors::kept;
use crate::method::simulation::Simulation;
use crate::problems::gradients::Gradients;
use crate::problems::nonconvex::{Nonconvex, PENALTY_WEIGHT};

/// Compares both sides of equation 14 for the step sizes αₜ = 1/√(t + 1), t = 0, 1, ….
///
/// The loss is ln 2 at the start and never negative, so ln 2 replaces f(x₀) − f*. The constants ξ
/// (equation 8) and D (equation 13) are the smallest that hold for all steps so far.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Theorem2 {
    /// Equation 13 holds for all t only if K > n/2.
    percent: Within<51, 95>,
    error_feedback: bool,
}

impl Experiment for Theorem2 {
    fn datasets(&self) -> Vec<&'static str> {
        vec![CANCER]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut model = Nonconvex::cancer(cell.dataset(CANCER)?);
        let (rows, n) = (model.rows(), model.dimension);
        // The bound divides by γ, so at least one entry is withheld.
        let k = kept(*self.percent, n).min(n - 1);
        let gamma = (1.0 - k as f64 / n as f64).sqrt();
        // With rows of unit length, L = λₘₐₓ(AᵀA/m)/4 + 2μ and M = 1 + μ·(3/8)·√(3n).
        let sigma = largest_singular_value(&model.matrix, rows, n)
            .map_err(|error| CellError::Bug(error.to_string()))?;
        let l = sigma * sigma / rows as f64 / 4.0 + 2.0 * PENALTY_WEIGHT;
        let m = 1.0 + PENALTY_WEIGHT * (3.0 / 8.0) * (3.0 * n as f64).sqrt();

        let mut run = Simulation::new(n, NODES, k);
        run.error_feedback = self.error_feedback;
        let mut rng = cell.stream("batch")?;
        let alpha = |t: u64| 1.0 / (t as f64 + 1.0).sqrt();
        let (mut xi, mut d, mut series) = (0.0, 0.0_f64, 0.0);
        let (mut sum_alpha, mut sum_squares, mut weighted) = (0.0, 0.0, 0.0);
        let mut buffer = Vec::new();
        for t in 1..=cell.last_step() {
            cell.check_stop()?;
            let step_xi = run.step_and_measure_xi(alpha(t - 1), |_, v| {
                let mut gradient = vec![0.0; n];
                let row = uniform_below(&mut rng, rows as u32);
                model.add_gradient(v, &[row], 1.0, &mut gradient);
                gradient
            });
            xi = max_or_nan(xi, step_xi);
            // The series is Σₖ (2γ²)ᵏ·α²ₜ₋ₖ for k = 1, …, t.
            series = 2.0 * gamma * gamma * (series + alpha(t - 1) * alpha(t - 1));
            d = d.max(series / alpha(t));

            sum_alpha += alpha(t);
            sum_squares += alpha(t) * alpha(t);
            weighted += alpha(t) * model.squared_gradient(run.parameters(), &mut buffer);
            if cell.checkpoints().contains(&t) {
                let delay = l * m * (1.0 + xi / (NODES as f64 * gamma));
                let bound = 4.0 * LN_2 + (2.0 * l * m * m + 4.0 * delay * delay * d) * sum_squares;
                let metrics = [
                    ("weighted-gradient", weighted / sum_alpha),
                    ("bound", bound / sum_alpha),
                    ("over-bound", weighted / bound),
                ];
                cell.at(t, &metrics)?;
            }
        }
        Ok(Outcome::Done)
    }
}
