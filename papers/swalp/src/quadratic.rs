//! Quadratics with Gaussian noise: the error of the average, and the cost of averaging less often.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared};
use harness_numerics::normal::fill_inverted;
use harness_numerics::random::{uniform, uniform_below};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::descent::{Descent, LowPrecision, Mean, squared_distance};
use crate::rounding::{Grid, Rounder, Rounding};
use crate::theory::{added_noise_variance, small_step_variance, variance_of_mean};

/// The curvature λ.
const CURVATURE: f64 = 0.5;

/// An SGD update with g̃ = λ(w − w*) + σ·N(0, 1) in each coordinate.
#[derive(Clone, Debug)]
struct QuadraticDescent {
    /// The minimiser w*.
    minimiser: Vec<f64>,
    /// The standard deviation σ of the gradient noise.
    noise: f64,
    /// The step size α.
    step_size: f64,
    /// The generator of the gradient noise.
    rng: ChaCha8Rng,
    /// A buffer for the noise, with one entry per coordinate.
    draws: Vec<f64>,
}

impl Descent for QuadraticDescent {
    #[expect(
        clippy::inline_always,
        reason = "must be inlined into the loop over steps"
    )]
    #[inline(always)]
    fn descend(&mut self, weights: &mut [f64]) {
        fill_inverted(&mut self.rng, &mut self.draws);
        let coordinates = weights.iter_mut().zip(&self.minimiser).zip(&self.draws);
        for ((weight, minimiser), draw) in coordinates {
            let gradient = CURVATURE * (*weight - minimiser) + self.noise * draw;
            *weight -= self.step_size * gradient;
        }
    }
}

/// A set-up that runs chains on one random quadratic, starting at the grid point nearest to its
/// minimiser. Iterates are averaged at every step and at two longer intervals.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Chains {
    dimension: BoundedInt<1, 1000>,
    chains: BoundedInt<1, 1000>,
}

/// The errors of the three averages.
pub(crate) struct Averages {
    step_size: f64,
    noise: f64,
    spacing: f64,
    steps: u64,
    /// For each [`Cycle`], its length and the mean of (w̄ − `w*`)² over all coordinates.
    cycles: [(u64, f64); 3],
}

impl Shared for Chains {
    const STREAMS: &'static [&'static str] = &["instance", "noise", "rounding"];
    type Made = Averages;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Averages, CellError> {
        let mut rng = setup.stream("instance")?;
        let noise = uniform(&mut rng, 0.5, 1.0);
        let spacing = [0.5, 0.25, 0.125][uniform_below(&mut rng, 3) as usize];
        let step_size = uniform(&mut rng, 0.05, 0.15) * spacing / noise;
        let minimiser: Vec<f64> = (0..self.dimension.size())
            .map(|_| uniform(&mut rng, 0.0, 1.0))
            .collect();
        // The coordinates are independent, so the chains run as one long vector.
        let minimiser = minimiser.repeat(self.chains.size());
        let count = minimiser.len();

        let grid = Grid {
            spacing,
            limit: f64::INFINITY,
        };
        let mut sgd = LowPrecision {
            weights: minimiser.iter().map(|w| grid.nearest(*w)).collect(),
            descent: QuadraticDescent {
                minimiser,
                noise,
                step_size,
                rng: setup.stream("noise")?,
                draws: vec![0.0; count],
            },
            grid,
            rounder: Rounder::new(Rounding::Stochastic, setup.stream("rounding")?),
        };

        // Lengths are in units of 1/α.
        let [short, warm_up, long] =
            [2.0, 12.0, 16.0].map(|time: f64| (time / step_size).round() as u64);
        let cycles = [1, short, long];
        let steps = 24 * long;
        sgd.steps(warm_up, |_| {});

        let mut averages = cycles.map(|cycle| (cycle, Mean::new(count)));
        let mut step = 0;
        sgd.steps(
            steps,
            #[inline(always)]
            |weights| {
                step += 1;
                for (cycle, average) in &mut averages {
                    if step % *cycle == 0 {
                        average.add(weights);
                    }
                }
            },
        );

        let square = |mean: &[f64]| squared_distance(mean, &sgd.descent.minimiser) / count as f64;
        Ok(Averages {
            step_size,
            noise,
            spacing,
            steps,
            cycles: averages.map(|(cycle, average)| (cycle, square(&average.value()))),
        })
    }

    fn bytes(_: &Averages) -> usize {
        size_of::<Averages>()
    }
}

/// The interval between averaged iterates.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Cycle {
    EveryStep,
    /// Every 2/α steps: the correlation time of the iterates.
    Short,
    /// Every 16/α steps.
    Long,
}

/// The variance of the rounding error that the predicted error of the average assumes.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum NoiseModel {
    /// δα|g̃| − α²g̃², the exact variance for a step shorter than δ.
    #[default]
    OfTheStep,
    /// δ²/6, for a uniform fractional part.
    Sixth,
    /// δ²/4, the maximum.
    Quarter,
}

/// Measures the error of the average and the cost of averaging less often (E2).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RareAverages {
    cycle: Cycle,
    #[serde(default)]
    noise_law: NoiseModel,
}

impl Experiment for RareAverages {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let averages = cell.shared::<Chains>()?;
        let Averages {
            step_size,
            noise,
            spacing,
            steps,
            ..
        } = *averages;
        let added = |divisor| {
            added_noise_variance(CURVATURE, noise, step_size, spacing * spacing / divisor)
        };
        let variance = match self.noise_law {
            NoiseModel::OfTheStep => small_step_variance(CURVATURE, noise, spacing),
            NoiseModel::Sixth => added(6.0),
            NoiseModel::Quarter => added(4.0),
        };

        let (cycle, square) = averages.cycles[self.cycle as usize];
        let correlation = libm::pow(1.0 - step_size * CURVATURE, cycle as f64);
        let predicted = variance_of_mean(variance, correlation, steps as f64 / cycle as f64);
        cell.scalars(&[
            ("cost", square / averages.cycles[0].1),
            // The measured squared error divided by the predicted one.
            ("against-law", square / predicted),
        ])?;
        Ok(Outcome::Done)
    }
}
