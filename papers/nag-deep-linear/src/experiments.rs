//! Experiments that compare a run with the convergence bound and with the linear recursion.
//!
//! κ is the condition number of the data, and t the step.

use harness_cell::follow::End;
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::norm;
use libm::{exp, log, pow};
use serde::Deserialize;

use crate::descent::{Recursion, Training, distance, diverges};
use crate::parameters::Choice as MethodChoice;
use crate::setup::{InitialisedNetwork, RandomSetup};
use crate::start::Architecture;

/// The rate constant c = 0.8/√5, for which the linear recursion stays below 2.25(1 − c/√κ)^t.
const RATE_CONSTANT: f64 = 0.357_770_876_399_966_3;

/// The constant C of the bound C(1 − c/√κ)^t, which leaves a margin above the recursion's 2.25.
const BOUND_CONSTANT: f64 = 2.5;

/// The tightest bounds C(1 − c/√κ)^t that a run satisfies, down to an error of 1e-11.
struct TightestBound {
    /// The smallest C for c = 0.8/√5.
    constant: f64,
    /// The largest c for C = 2.5.
    rate_constant: f64,
    /// The step at which the run diverged, if it did.
    diverged: Option<u64>,
}

impl TightestBound {
    /// Measures the constants of the bound error ≤ C · (1 − c/√κ)ᵗ along one run: the smallest C ≥
    /// 1 for c = `RATE_CONSTANT`, and the largest c for C = `BOUND_CONSTANT`.
    fn run(
        cell: &CellContext<'_>,
        initial: &InitialisedNetwork,
        method: MethodChoice,
    ) -> Result<Self, CellError> {
        const TARGET: f64 = 1e-11;
        const MAX_CONSTANT: f64 = 1e3;

        let sqrt_condition = initial.spectral_info.condition.sqrt();
        let decay = log(1.0 - RATE_CONSTANT / sqrt_condition);
        // At the last step the bound is a third of the target, so a run that is still above the
        // target violates it.
        let last_step = (log(0.333_333 * TARGET) / decay) as u64 + 2;

        let mut training =
            Training::new(&initial.network, method.methods(&initial.spectral_info)[0]);
        let mut log_constant = 0.0_f64;
        let mut log_contraction = f64::NEG_INFINITY;
        let mut diverged = None;
        for step in 0..=last_step {
            cell.check_stop()?;
            let error = training.error();
            if diverges(error) {
                log_constant = f64::INFINITY;
                log_contraction = 0.0;
                diverged = Some(step);
                break;
            }
            if error <= TARGET || log_constant > log(MAX_CONSTANT) {
                break;
            }

            log_constant = log_constant.max(log(error) - step as f64 * decay);
            if step > 0 {
                log_contraction = log_contraction.max(log(error / BOUND_CONSTANT) / step as f64);
            }
            training.step();
        }

        Ok(Self {
            constant: exp(log_constant),
            rate_constant: sqrt_condition * (1.0 - exp(log_contraction)),
            diverged,
        })
    }
}

/// Tests whether the error stays below the bound all the way to the global minimum.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ConvergenceBound {
    method: MethodChoice,
}

impl Experiment for ConvergenceBound {
    fn validate(&self) -> Result<(), AxisError> {
        self.method.check_untuned()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let initial = &cell.shared::<RandomSetup>()?[0];
        let tightest = TightestBound::run(cell, initial, self.method)?;
        cell.scalars(&[
            ("constant", tightest.constant),
            ("speed", tightest.rate_constant),
        ])?;
        let outcome = tightest.diverged.map(|step| Outcome::Diverged { step });
        Ok(outcome.unwrap_or(Outcome::Done))
    }
}

/// Tests whether the residual follows Nesterov's linear recursion with the initial Gram matrix.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ResidualDynamics {
    method: MethodChoice,
}

impl Experiment for ResidualDynamics {
    fn validate(&self) -> Result<(), AxisError> {
        self.method.check_untuned()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let initial_networks = cell.shared::<RandomSetup>()?;

        // Sum logarithms to obtain geometric means over the draws of weights.
        let mut log_deviations = 0.0;
        let mut log_movements = 0.0;
        for initial in &*initial_networks {
            let steps = (12.0 * (5.0 * initial.spectral_info.condition).sqrt()).round() as u64;
            let (mut training, mut recursion) = initial.start_with_recursion(self.method);
            let initial_norm = norm(&training.residual);

            let mut deviation = 0.0_f64;
            for step in 1..=steps {
                cell.check_stop()?;
                training.step();
                recursion.step();
                if diverges(training.error()) {
                    let infinite = f64::INFINITY;
                    cell.scalars(&[("deviation", infinite), ("layer-movement", infinite)])?;
                    return Ok(Outcome::Diverged { step });
                }
                deviation = deviation.max(distance(&training.residual, &recursion.residual));
            }

            log_deviations += log(deviation / initial_norm);
            log_movements += log(initial.largest_layer_movement(&training));
        }

        let geometric_mean = |sum: f64| exp(sum / initial_networks.len() as f64);
        cell.scalars(&[
            ("deviation", geometric_mean(log_deviations)),
            ("layer-movement", geometric_mean(log_movements)),
        ])?;
        Ok(Outcome::Done)
    }
}

impl InitialisedNetwork {
    /// Starts `method` on the network, and Nesterov's recursion on the residual with the initial
    /// Gram matrix.
    fn start_with_recursion(&self, method: MethodChoice) -> (Training, Recursion<'_>) {
        let training = Training::new(&self.network, method.methods(&self.spectral_info)[0]);
        let nesterov = MethodChoice::Nesterov.methods(&self.spectral_info)[0];
        let recursion = Recursion::new(&self.gram, &training.residual, nesterov);
        (training, recursion)
    }

    /// Returns the largest distance that a layer has moved. In a fully connected network, it is
    /// relative to the layer's initial norm.
    fn largest_layer_movement(&self, training: &Training) -> f64 {
        let layers = training.network.weights.iter().zip(&self.network.weights);
        let movement = layers.map(|(end, before)| match self.architecture {
            Architecture::FullyConnected => distance(end, before) / norm(before),
            Architecture::Residual => distance(end, before),
        });
        movement.fold(0.0, f64::max)
    }
}

/// Records the error, the recursion and the bound at each step.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ErrorCurves {
    method: MethodChoice,
}

impl Experiment for ErrorCurves {
    fn validate(&self) -> Result<(), AxisError> {
        self.method.check_untuned()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let initial = &cell.shared::<RandomSetup>()?[0];
        let mut runs = initial.start_with_recursion(self.method);
        let initial_norm = norm(&runs.0.residual);

        cell.run_steps(
            &mut runs,
            |(training, recursion)| {
                training.step();
                recursion.step();
                diverges(training.error()).then_some(End::Diverged)
            },
            |(training, recursion), step| {
                let bound = pow(
                    1.0 - RATE_CONSTANT / initial.spectral_info.condition.sqrt(),
                    step as f64,
                );
                [
                    ("error", training.error()),
                    ("recursion", norm(&recursion.residual) / initial_norm),
                    ("bound", BOUND_CONSTANT * bound),
                ]
            },
        )
    }
}
