//! The regression with geometrically decaying step sizes, which converge linearly at a sharp minimum.

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use serde::Deserialize;

use crate::noise::fill_normal;
use crate::pprs::{Momentum, Pprs, sweep_ticks};
use crate::regression::{Error, Regression, check_budget};

const INITIAL_STEP_SIZES: [f64; 5] = [0.03, 0.1, 0.3, 1.0, 3.0];

/// The factors by which the step size shrinks over the whole run.
const TOTAL_DECAYS: [f64; 4] = [1e-2, 1e-4, 1e-8, 1e-12];

const MOMENTA: [f64; 3] = [0.0, 0.5, 0.8];

/// PPRS's number of points per sweep, K.
const COPIES: u64 = 16;

/// PPRS's smoothing radius, as a multiple of the current step size.
const RADIUS_PER_STEP_SIZE: f64 = 0.1;

/// Measures the last iterate's maximum error after a budget of ticks, with the best of 60 settings.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct DecayingSteps {
    rows: BoundedInt<1, 10_000>,
    dimension: BoundedInt<1, 1000>,
    stages: BoundedInt<1, 100_000>,
    budget: BoundedInt<2, 1_000_000_000>,
    method: Method,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    Pprs,
    /// One unperturbed point per sweep. With a momentum of 0, this is the subgradient method.
    Nag,
}

impl Experiment for DecayingSteps {
    fn validate(&self) -> Result<(), AxisError> {
        check_budget(*self.budget, COPIES, *self.stages)
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (rows, dimension) = (self.rows.size(), self.dimension.size());
        let mut f = Regression::draw(
            Error::Largest,
            rows,
            dimension,
            &mut cell.stream("instance")?,
        );
        let perturbations = match self.method {
            Method::Pprs => COPIES,
            Method::Nag => 0,
        };
        let sweeps = *self.budget / sweep_ticks(perturbations.max(1), *self.stages);

        let start = vec![0.0; dimension];
        let mut runs = Vec::new();
        for step_size in INITIAL_STEP_SIZES {
            for total_decay in TOTAL_DECAYS {
                for momentum in MOMENTA {
                    let radius = RADIUS_PER_STEP_SIZE * step_size;
                    let run = Pprs::new(&start, step_size, radius, Momentum::Constant(momentum));
                    runs.push((run, libm::pow(total_decay, 1.0 / sweeps as f64)));
                }
            }
        }

        let mut rng = cell.stream("noise")?;
        let mut noise = vec![0.0; perturbations as usize * dimension];
        for _ in 0..sweeps {
            cell.check_stop()?;
            fill_normal(&mut rng, &mut noise);
            for (run, decay) in &mut runs {
                run.step(&mut f, &noise);
                run.step_size *= *decay;
                run.radius *= *decay;
            }
        }

        let errors = runs.iter().map(|(run, _)| f.value(run.point()));
        cell.scalar("error", errors.fold(f64::INFINITY, f64::min))?;
        Ok(Outcome::Done)
    }
}
