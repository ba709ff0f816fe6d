//! Theorem 1: layers whose matrices tend to A fast enough converge to a solution (Appendix B.3).

use harness_cell::ranges::{BoundedInt, NonNegative};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::layer::{Layer, State};
use crate::sparse::{ProblemBatch, draw_problems, gaussian_problem};

/// ‖W − A‖/‖A‖ in the first layer.
const FIRST_DISTANCE: f64 = 0.5;

/// η/‖A‖². It exceeds ‖W‖/‖A‖, so the operator of equation 12 is positive definite.
const LINEARISATION: f64 = 2.0;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Theorem1 {
    rows: BoundedInt<1, 1000>,
    columns: BoundedInt<1, 1000>,
    few_problems: BoundedInt<1, 100_000>,
    /// The exponent p in ‖W − A‖ ∝ 1/kᵖ. The proof needs more than 2.
    decay: NonNegative,
}

impl Experiment for Theorem1 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (rows, columns) = (self.rows.size(), self.columns.size());
        let problem = gaussian_problem(rows, columns, &mut cell.substream("problems", "matrix")?);
        let direction =
            gaussian_problem(rows, columns, &mut cell.substream("problems", "direction")?);
        let x = draw_problems(cell, &problem, "test", self.few_problems.size())?;
        let sample = ProblemBatch::new(&problem, x);

        // A layer stores W divided by η.
        let ladmm = Layer::ladmm(&problem, [1.0, LINEARISATION]);
        let scale = FIRST_DISTANCE
            / (LINEARISATION * (problem.squared_norm * direction.squared_norm).sqrt());
        let mut state = State::new(&problem, &sample.x);
        for k in 1..=cell.last_step() {
            let distance = (scale / libm::pow(k as f64, *self.decay)) as f32;
            let mut layer = ladmm.clone();
            for (entry, direction) in layer.matrix.iter_mut().zip(&direction.matrix) {
                *entry += distance * direction;
            }

            state.step(&problem, &sample.x, &layer);
            if cell.checkpoints().contains(&k) {
                cell.at(k, &[("excess", sample.excess(&state))])?;
            }
        }
        Ok(Outcome::Done)
    }
}
