//! The convergence rate of the gradient norm on a quadratic with skewed noise.

use harness_cell::ranges::{BoundedInt, Fraction};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use harness_numerics::elementary::ln_in_place;
use harness_numerics::kernels::{axpy, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{uniform, unit};
use serde::Deserialize;

use crate::co3::{Co3, Design};

/// The dimension of the iterate.
const DIMENSION: usize = 100;
/// The number of steps between updates of the scale.
const EPOCH: usize = 32;

/// A set-up with a quadratic and its gradient noise, shared by all methods.
#[derive(Debug, Deserialize)]
pub(crate) struct Quadratic {
    steps: BoundedInt<64, 262_144>,
}

/// F(x) = ½ Σ hᵢxᵢ².
pub(crate) struct Instance {
    curvatures: Vec<f64>,
    start: Vec<f64>,
    /// The gradient noise, one row per step.
    noise: Vec<f64>,
}

impl Shared for Quadratic {
    const STREAMS: &'static [&'static str] = &["instance", "noise"];

    type Made = Instance;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Instance, CellError> {
        let mut rng = setup.stream("instance")?;
        let logarithms = (0..DIMENSION).map(|_| uniform(&mut rng, libm::log(0.3), 0.0));
        let curvatures = logarithms.map(libm::exp).collect();
        let start = normal_vector(&mut rng, 1.0, DIMENSION);

        // −ln(1 − U) − 1 has mean 0 and variance 1.
        let mut rng = setup.stream("noise")?;
        let mut noise: Vec<f64> = (0..DIMENSION * self.steps.size())
            .map(|_| 1.0 - unit(&mut rng))
            .collect();
        ln_in_place(&mut noise);
        for x in &mut noise {
            *x = -1.0 - *x;
        }

        Ok(Instance {
            curvatures,
            start,
            noise,
        })
    }

    fn bytes(shared: &Instance) -> usize {
        8 * shared.noise.len()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    Sgd,
    Co3,
}

/// Runs N steps with step size 1/√N.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ConvergenceRate {
    method: Method,
    /// The error-feedback factor γ of CO3.
    memory: Fraction,
}

impl Experiment for ConvergenceRate {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instance = cell.shared::<Quadratic>()?;
        let Instance {
            curvatures,
            start,
            noise,
        } = &*instance;
        let steps = noise.len() / DIMENSION;
        let step_size = 1.0 / (steps as f64).sqrt();

        let mut co3 = Co3::new(Design::Shared, *self.memory, 1, &[DIMENSION]);
        let mut x = start.clone();
        let mut exact_gradient = vec![0.0; DIMENSION];
        let mut gradient = vec![0.0; DIMENSION];
        let mut sent = vec![0.0; DIMENSION];
        let mut mean_squared_gradient = 0.0;
        for (step, noise) in noise.chunks_exact(DIMENSION).enumerate() {
            cell.check_stop()?;
            for index in 0..DIMENSION {
                exact_gradient[index] = curvatures[index] * x[index];
                gradient[index] = exact_gradient[index] + noise[index];
            }
            if step >= steps / 2 {
                mean_squared_gradient += squared_norm(&exact_gradient);
            }

            if self.method == Method::Co3 {
                co3.exchange(&gradient, &mut sent);
                if (step + 1).is_multiple_of(EPOCH) {
                    co3.end_epoch();
                }
            } else {
                sent.copy_from_slice(&gradient);
            }
            axpy(-step_size, &sent, &mut x);
        }
        mean_squared_gradient /= (DIMENSION * (steps - steps / 2)) as f64;

        // SGD's stationary level is η/2 times the mean of h/(1 − ηh/2), for the step size η and the
        // curvatures h.
        let terms = curvatures.iter().map(|h| h / (1.0 - 0.5 * step_size * h));
        let expected = 0.5 * step_size * terms.sum::<f64>() / DIMENSION as f64;
        cell.scalars(&[
            ("level", mean_squared_gradient),
            ("excess", mean_squared_gradient / expected),
        ])?;
        Ok(Outcome::Done)
    }
}
