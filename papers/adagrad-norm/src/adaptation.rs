//! Fixed hyperparameters against SGD tuned for each smoothness and noise level. `A_N` is the mean of
//! ‖∇F‖² over a run.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use libm::exp2;
use serde::Deserialize;

use crate::landscapes::{Ripple, Robust};
use crate::methods::{Descent, Method, Run};
use crate::noisy::{Doublings, NEGLIGIBLE, reject_methods, steps};

/// The noise levels σ/L on the rippled valleys.
const NOISES: [f64; 4] = [0.0, 0.1, 1.0, 10.0];
/// The values of log₂ L.
const SMOOTHNESS: [i32; 4] = [-4, 2, 8, 14];
/// The tuning grid: log₂ of L times a constant step size. Decaying schedules start four times higher.
const EXPONENTS: [i32; 21] = [
    -12, -11, -10, -9, -8, -7, -6, -5, -4, -3, -2, -1, 0, 1, 2, 3, 5, 8, 11, 14, 17,
];
/// The amount that a decaying schedule adds to each of [`EXPONENTS`].
const DECAYING_OFFSET: i32 = 2;

/// The families of functions with noise.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Family {
    /// [`Ripple`], with every σ of [`NOISES`].
    #[default]
    Ripple,
    /// [`Robust`], with single-sample gradient noise.
    Robust,
}

/// An objective with the noise sequence that all its runs share.
enum Landscape {
    Ripple(Ripple, Vec<f64>),
    Robust(Box<Robust>),
}

impl Landscape {
    /// Returns a method's `A_N` at each noise level.
    fn means(&self, descent: &Descent, steps: u64) -> Vec<f64> {
        let sums = match self {
            Self::Ripple(ripple, noise) => Vec::from(NOISES.map(|deviation| {
                let tolerance = if deviation > 0.0 { 0.0 } else { NEGLIGIBLE };
                let mut problem = ripple.with_noise(deviation, noise);
                Run::new(&mut problem, descent.clone(), tolerance, steps).sum()
            })),
            Self::Robust(robust) => {
                let run = Run::new(&mut Robust::clone(robust), descent.clone(), 0.0, steps);
                vec![run.estimated_sum()]
            }
        };
        sums.iter().map(|sum| sum / steps as f64).collect()
    }

    /// Runs a baseline at each step size of the tuning grid, multiplied by 2 to the power `offset`.
    fn sweep(&self, method: Method, offset: i32, steps: u64) -> MeansByStepSize {
        EXPONENTS.map(|exponent| {
            let step_size = exp2(f64::from(exponent + offset));
            self.means(&Descent::new(method, step_size, 1.0), steps)
        })
    }
}

/// The set-up that runs SGD at every step size and noise level on one objective.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct TunedSgd {
    #[serde(default)]
    family: Family,
    /// The number of rows of [`Robust`]; 256 by default.
    rows: Option<BoundedInt<20, 1_000_000>>,
    doublings: Doublings,
}

/// `A_N` by step size, then by noise level.
type MeansByStepSize = [Vec<f64>; EXPONENTS.len()];

/// The results of [`TunedSgd`].
pub(crate) struct TuningResults {
    landscape: Landscape,
    steps: u64,
    constant: MeansByStepSize,
    decaying: MeansByStepSize,
    /// The minimum over both tables at each noise level.
    best: Vec<f64>,
}

impl TuningResults {
    /// Returns the largest ratio of `A_N` to the tuned one over the noise levels.
    fn worst_ratio(&self, means: &[f64]) -> f64 {
        let ratios = means.iter().zip(&self.best).map(|(mean, best)| mean / best);
        ratios.fold(0.0, f64::max)
    }
}

impl Shared for TunedSgd {
    const STREAMS: &'static [&'static str] = &["instance", "noise"];
    type Made = TuningResults;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<TuningResults, CellError> {
        let instance = &mut setup.stream("instance")?;
        let noise = setup.stream("noise")?;
        let steps = steps(*self.doublings);
        let landscape = match self.family {
            Family::Ripple => {
                let ripple = Ripple::draw(instance);
                let noise = ripple.noise(steps, noise);
                Landscape::Ripple(ripple, noise)
            }
            Family::Robust => {
                let rows = self.rows.map_or(256, BoundedInt::size);
                Landscape::Robust(Box::new(Robust::draw(rows, instance, noise)?))
            }
        };

        let constant = landscape.sweep(Method::Constant, 0, steps);
        let decaying = landscape.sweep(Method::Decaying, DECAYING_OFFSET, steps);
        let best = (0..constant[0].len())
            .map(|level| {
                let means = constant.iter().chain(&decaying).map(|row| row[level]);
                means.fold(f64::INFINITY, f64::min)
            })
            .collect();

        Ok(TuningResults {
            landscape,
            steps,
            constant,
            decaying,
            best,
        })
    }

    fn bytes(shared: &TuningResults) -> usize {
        match &shared.landscape {
            Landscape::Ripple(_, noise) => size_of_val(&noise[..]),
            Landscape::Robust(robust) => robust.bytes(),
        }
    }
}

/// The worst-case ratio of one hyperparameter setting to tuned SGD.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Adaptation {
    method: Method,
    /// η of AdaGrad-Norm; the baselines use their best single value.
    step_size: Positive,
    /// b₀, the square root of the initial accumulator.
    start: Positive,
    /// Whether the baseline knows L, and so uses one multiple of 1/L instead of one step size.
    #[serde(default)]
    known: bool,
}

impl Adaptation {
    /// Returns the worst ratio over all σ and L, for the best single step size of a table.
    fn best_fixed_ratio(
        &self,
        tables: &TuningResults,
        table: &MeansByStepSize,
        offset: i32,
    ) -> f64 {
        let mut best = f64::INFINITY;
        for exponent in -26..=9 {
            let mut worst = 0.0_f64;
            for smoothness in SMOOTHNESS {
                // The table has L = 1, and scaling L is equivalent to scaling the step size.
                let shift = if self.known { 0 } else { smoothness };
                let means = &table[nearest_grid_index(exponent - offset + shift)];
                worst = worst.max(tables.worst_ratio(means));
            }
            best = best.min(worst);
        }
        best
    }
}

/// Returns the index of the nearest of [`EXPONENTS`].
fn nearest_grid_index(exponent: i32) -> usize {
    (0..EXPONENTS.len())
        .min_by_key(|index| EXPONENTS[*index].abs_diff(exponent))
        .unwrap_or(0)
}

impl Experiment for Adaptation {
    fn validate(&self) -> Result<(), AxisError> {
        reject_methods(
            self.method,
            &[Method::Unit, Method::Coordinate, Method::Late],
        )
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let tables = cell.shared::<TunedSgd>()?;
        let worst = |step_size: f64, start: f64| {
            let descent = Descent::new(self.method, step_size, start);
            tables.worst_ratio(&tables.landscape.means(&descent, tables.steps))
        };

        let ratio = match self.method {
            Method::Constant => self.best_fixed_ratio(&tables, &tables.constant, 0),
            Method::Decaying => self.best_fixed_ratio(&tables, &tables.decaying, DECAYING_OFFSET),
            Method::Normalised => {
                let ratios = [-4.0, -2.0, 0.0, 2.0, 4.0].map(|e| worst(exp2(e), 1.0));
                ratios.into_iter().fold(f64::INFINITY, f64::min)
            }
            // Multiplying F and G by L is equivalent to dividing b₀ by L.
            _ => {
                let starts = SMOOTHNESS.map(|l| *self.start / exp2(f64::from(l)));
                let ratios = starts.map(|start| worst(*self.step_size, start));
                ratios.into_iter().fold(0.0, f64::max)
            }
        };

        cell.scalar("worst-ratio", ratio)?;
        Ok(Outcome::Done)
    }
}
