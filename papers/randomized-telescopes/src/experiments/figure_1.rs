//! Figure 1: the loss against the compute on five Lotka–Volterra problems, as the authors' code
//! computes it and as the text describes it.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::elementary::{exp, ln};
use serde::Deserialize;

use super::streams;
use crate::descent::{Objective, StepRule};
use crate::greedy::Model;
use crate::lotka_volterra::{LAST_LEVEL, LotkaVolterra, Reading};
use crate::training::{Settings, Training};

/// The observed prey and predators for the paper's seeds 0 to 4. We regenerated them with NumPy's
/// algorithm `RandomState`, which draws six parameters and then the noise of 10,000 states.
const OBSERVED: [[[f64; 2]; 5]; 5] = [
    [
        [1.3694, 0.5279],
        [2.9934, 0.3577],
        [6.8898, 0.4952],
        [4.8179, 6.3509],
        [0.9372, 3.2752],
    ],
    [
        [1.1557, 0.4368],
        [2.3208, 0.3040],
        [4.8485, 0.0565],
        [8.9585, 0.5861],
        [5.7205, 5.8239],
    ],
    [
        [1.2683, 0.2807],
        [2.8999, 0.2943],
        [7.4820, 0.1779],
        [8.5978, 5.6618],
        [0.7734, 4.3951],
    ],
    [
        [1.2477, 0.5062],
        [2.6830, 0.1823],
        [5.9753, 0.2625],
        [7.1441, 3.9182],
        [1.0979, 3.8654],
    ],
    [
        [1.4417, 0.3510],
        [4.0375, 0.2350],
        [10.8899, 0.8710],
        [3.0176, 7.6622],
        [0.7957, 1.9198],
    ],
];

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Estimator {
    Deterministic,
    SingleSample,
    Roulette,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Figure1 {
    reading: Reading,
    estimator: Estimator,
    horizon: BoundedInt<3, { LAST_LEVEL as u64 }>,
    step_rule: StepRule,
}

impl Experiment for Figure1 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let released = self.reading != Reading::Text;
        let settings = Settings {
            model: match self.estimator {
                Estimator::Deterministic => None,
                Estimator::SingleSample => Some(Model::SingleSample),
                Estimator::Roulette if released => Some(Model::ReleasedRoulette),
                Estimator::Roulette => Some(Model::Roulette),
            },
            horizon: self.horizon.size(),
            step_rule: self.step_rule,
            released,
        };

        let mut rng = cell.stream("evaluation")?;
        let mut losses = vec![0.0; cell.checkpoints().len()];
        for (index, observed) in (0..).zip(OBSERVED) {
            let problem = LotkaVolterra::new(self.reading, observed, &mut rng);
            let mut training = Training::new(
                &problem,
                settings,
                LotkaVolterra::start(),
                streams(cell, index)?,
            );
            for (compute, mean) in cell.checkpoints().iter().zip(&mut losses) {
                cell.check_stop()?;
                while training.compute() < *compute as f64 {
                    training.step();
                }
                // `min` turns NaN into infinity.
                *mean += problem.loss(&training.x).min(f64::INFINITY) / OBSERVED.len() as f64;
            }
        }

        for (compute, loss) in cell.checkpoints().iter().zip(&losses) {
            cell.at(*compute, &[("loss", *loss)])?;
        }
        let last_fifth = &losses[losses.len() * 4 / 5..];
        let mean_logarithm = losses.iter().map(|loss| ln(*loss)).sum::<f64>() / losses.len() as f64;
        cell.scalars(&[
            ("overall-loss", exp(mean_logarithm)),
            (
                "late-loss",
                last_fifth.iter().sum::<f64>() / last_fifth.len() as f64,
            ),
        ])?;
        Ok(Outcome::Done)
    }
}
