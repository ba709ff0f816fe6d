//! The experiments. Each struct's fields are its axes.
//!
//! τ is the sampler's noise level: 0 for the ODE, 1 for the usual reverse diffusion.

use harness_cell::ranges::{BoundedInt, NonNegative};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::normal::{fill_inverted, normal_vector};
use harness_numerics::random::uniform;
use harness_numerics::statistics::median;
use libm::{exp, expm1, log, pow};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::adams::{Prediction, Sde};
use crate::denoisers::{Erroneous as PerturbedDenoiser, Errors as PerturbedRange, Gaussians};
use crate::methods::{Method, Sampler, SolverVariant};
use crate::mixture::{Mixture, wasserstein};
use crate::schedule::{FIRST as FIRST_LAMBDA, Grid, LAST as LAST_LAMBDA};

/// A family of random Gaussian mixtures in one dimension.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
enum MixtureFamily {
    #[default]
    #[serde(rename = "mixture")]
    Wide,
    #[serde(rename = "narrow-mixture")]
    Narrow,
    #[serde(rename = "sharp-mixture")]
    Sharp,
}

impl MixtureFamily {
    fn draw(self, rng: &mut ChaCha8Rng) -> Mixture {
        match self {
            Self::Wide => Mixture::draw(4, [0.1, 0.4], rng),
            Self::Narrow => Mixture::draw(8, [0.05, 0.3], rng),
            Self::Sharp => Mixture::draw(8, [0.017, 0.1], rng),
        }
    }
}

// ── Strong error ─────────────────────────────────────────────────────────────────────────────────

/// Random initial points and their reference solution, from P3C4 on a fine grid.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct ReferencePaths {
    #[serde(default)]
    data: MixtureFamily,
    particles: BoundedInt<1, 1_000_000>,
    noise_level: NonNegative,
    reference_steps: BoundedInt<1, 100_000>,
}

pub(crate) struct ReferenceSolution {
    mixture: Mixture,
    start: Vec<f64>,
    end: Vec<f64>,
    /// Standard normal numbers, a row for each fine step; none for τ = 0.
    noise: Vec<f64>,
}

impl ReferenceSolution {
    /// Returns the endpoints of a method whose steps each combine `merged_steps` fine steps and
    /// their noise.
    fn solve(
        &self,
        method: Method,
        noise_level: f64,
        fine_steps: usize,
        merged_steps: usize,
    ) -> Vec<f64> {
        let sde = Sde::new(noise_level);
        let fine_step = (LAST_LAMBDA - FIRST_LAMBDA) / fine_steps as f64;

        // Each fine step's noise decays until the end of the coarse step, as it does on the fine
        // grid.
        let decay = exp(-sde.pull * fine_step);
        let variance = |steps: f64| -expm1(-2.0 * sde.pull * steps * fine_step);
        let scale = (variance(1.0) / variance(merged_steps as f64)).sqrt();
        let mut rows = self.noise.chunks_exact(self.start.len());
        let mut merged_noise = |out: &mut [f64]| {
            out.fill(0.0);
            for row in rows.by_ref().take(merged_steps) {
                for (out, draw) in out.iter_mut().zip(row) {
                    *out = decay * *out + scale * draw;
                }
            }
        };

        let sampler = Sampler {
            method,
            sde,
            prediction: Prediction::Data,
            full_order: true,
            mode: SolverVariant::Plain,
        };
        let steps = fine_steps / merged_steps;
        let mut x = self.start.clone();
        sampler.sample(
            Grid::Lambda,
            steps,
            &self.mixture,
            &mut merged_noise,
            &mut x,
        );
        x
    }
}

impl Shared for ReferencePaths {
    const STREAMS: &'static [&'static str] = &["data", "start", "noise"];

    type Made = ReferenceSolution;

    fn validate(&self) -> Result<(), AxisError> {
        if self.particles.get() * self.reference_steps.get() <= 100_000_000 {
            return Ok(());
        }
        let message = "`particles` × `reference-steps` must not exceed 1e8";
        Err(AxisError::invalid("particles", message))
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<ReferenceSolution, CellError> {
        let particles = self.particles.size();
        let fine_steps = self.reference_steps.size();
        let mut reference = ReferenceSolution {
            mixture: self.data.draw(&mut setup.stream("data")?),
            start: normal_vector(&mut setup.stream("start")?, 1.0, particles),
            end: Vec::new(),
            noise: Vec::new(),
        };
        if *self.noise_level > 0.0 {
            reference.noise.resize(particles * fine_steps, 0.0);
            fill_inverted(&mut setup.stream("noise")?, &mut reference.noise);
        }

        reference.end = reference.solve(Method::P3C4, *self.noise_level, fine_steps, 1);
        Ok(reference)
    }

    fn bytes(reference: &ReferenceSolution) -> usize {
        8 * (reference.noise.len() + 2 * reference.start.len())
    }
}

/// The pathwise error against a reference solution with the same initial point and noise.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct PathError {
    method: Method,
    noise_level: NonNegative,
    reference_steps: BoundedInt<1, 100_000>,
    steps: BoundedInt<1, 100_000>,
}

impl Experiment for PathError {
    fn validate(&self) -> Result<(), AxisError> {
        if self.reference_steps.get().is_multiple_of(self.steps.get()) {
            return Ok(());
        }
        let message = "must divide `reference-steps`";
        Err(AxisError::invalid("steps", message))
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let reference = cell.shared::<ReferencePaths>()?;
        let fine_steps = self.reference_steps.size();
        let merged_steps = fine_steps / self.steps.size();
        let x = reference.solve(self.method, *self.noise_level, fine_steps, merged_steps);

        let distances: Vec<f64> = x
            .iter()
            .zip(&reference.end)
            .map(|(x, y)| (x - y).abs())
            .collect();
        let squares = distances.iter().map(|distance| distance * distance);
        cell.scalars(&[
            ("rms-error", (squares.sum::<f64>() / x.len() as f64).sqrt()),
            ("typical-error", median(&distances)),
        ])?;
        Ok(Outcome::Done)
    }
}

// ── Error in distribution ────────────────────────────────────────────────────────────────────────

/// The data distribution.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct DataSetup {
    data: Distribution,
    /// The number of samples generated from a mixture.
    particles: Option<BoundedInt<1, 1_000_000>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Distribution {
    /// Four Gaussians in one dimension.
    Mixture,
    /// Eight narrower Gaussians in one dimension.
    NarrowMixture,
    /// Like `NarrowMixture`, with components three times narrower.
    SharpMixture,
    /// A Gaussian in one dimension.
    Gaussian,
    /// A Gaussian in 16 dimensions.
    Spectrum,
}

pub(crate) enum TargetDistribution {
    Mixture {
        mixture: Mixture,
        /// Quantiles of the initial noise.
        start: Vec<f64>,
        /// Quantiles of the target distribution.
        end: Vec<f64>,
    },
    Gaussians(Gaussians),
}

impl DataSetup {
    fn mixture_target(&self, mixture: Mixture) -> TargetDistribution {
        let particles = self.particles.map_or(1000, BoundedInt::size);
        TargetDistribution::Mixture {
            start: Mixture::standard_normal().quantiles(particles),
            end: mixture.noisy(LAST_LAMBDA).quantiles(particles),
            mixture,
        }
    }
}

/// Draws variances with mean 1 that roughly follow a power law.
fn draw_spectrum(rng: &mut ChaCha8Rng) -> Gaussians {
    const DIMENSION: usize = 16;

    let power = uniform(rng, 0.5, 2.0);
    let variances: Vec<f64> = normal_vector(rng, 0.3, DIMENSION)
        .into_iter()
        .zip(1..)
        .map(|(factor, index)| exp(factor) * pow(f64::from(index), -power))
        .collect();

    let mean = variances.iter().sum::<f64>() / DIMENSION as f64;
    Gaussians(variances.iter().map(|variance| variance / mean).collect())
}

impl Shared for DataSetup {
    const STREAMS: &'static [&'static str] = &["data"];

    type Made = TargetDistribution;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<TargetDistribution, CellError> {
        let rng = &mut setup.stream("data")?;
        Ok(match self.data {
            Distribution::Mixture => self.mixture_target(MixtureFamily::Wide.draw(rng)),
            Distribution::NarrowMixture => self.mixture_target(MixtureFamily::Narrow.draw(rng)),
            Distribution::SharpMixture => self.mixture_target(MixtureFamily::Sharp.draw(rng)),
            Distribution::Gaussian => {
                let variance = exp(uniform(rng, log(0.01), log(4.0)));
                TargetDistribution::Gaussians(Gaussians(vec![variance]))
            }
            Distribution::Spectrum => TargetDistribution::Gaussians(draw_spectrum(rng)),
        })
    }

    fn bytes(target: &TargetDistribution) -> usize {
        match target {
            TargetDistribution::Mixture { start, .. } => 16 * start.len(),
            TargetDistribution::Gaussians(variances) => 8 * variances.0.len(),
        }
    }
}

/// The distance between the generated and the target distribution.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct SamplingDistance {
    method: Method,
    noise_level: NonNegative,
    steps: BoundedInt<1, 10_000>,
    /// If omitted, all grids are tried and the minimum error counts.
    grid: Option<Grid>,
    #[serde(default)]
    mode: SolverVariant,
    #[serde(default)]
    prediction: Prediction,
    /// Whether noise is injected without the matching drift term.
    #[serde(default)]
    wrong_drift: bool,
    #[serde(default)]
    errors: PerturbedRange,
    /// The number of draws of the denoiser's errors. Defaults to 1.
    error_draws: Option<BoundedInt<1, 100>>,
}

impl Experiment for SamplingDistance {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let target = cell.shared::<DataSetup>()?;
        let mut sde = Sde::new(*self.noise_level);
        if self.wrong_drift {
            sde.pull = 0.0;
        }
        let sampler = Sampler {
            method: self.method,
            sde,
            prediction: self.prediction,
            full_order: false,
            mode: self.mode,
        };

        let grids = self.grid.map_or(Grid::ALL.to_vec(), |grid| vec![grid]);
        let mut min_error = f64::INFINITY;
        for grid in grids {
            let error = match &*target {
                TargetDistribution::Gaussians(data) => {
                    data.error(&sampler, grid, self.steps.size())
                }
                TargetDistribution::Mixture {
                    mixture,
                    start,
                    end,
                } => self.distance(cell, &sampler, grid, mixture, start, end)?,
            };
            // `min` ignores NaN, so an overflow counts as an infinite error.
            min_error = min_error.min(error);
        }

        cell.scalar("error", min_error)?;
        Ok(Outcome::Done)
    }
}

impl SamplingDistance {
    /// Returns the Wasserstein-1 distance from a mixture, as a geometric mean over draws of the
    /// denoiser's errors.
    fn distance(
        &self,
        cell: &CellContext<'_>,
        sampler: &Sampler,
        grid: Grid,
        mixture: &Mixture,
        start: &[f64],
        end: &[f64],
    ) -> Result<f64, CellError> {
        let mut noise = cell.stream("noise")?;
        let mut fill_normal = |draws: &mut [f64]| fill_inverted(&mut noise, draws);
        let draws = match self.errors {
            PerturbedRange::None => 1,
            _ => self.error_draws.map_or(1, BoundedInt::get),
        };

        let mut logarithms = 0.0;
        for draw in 0..draws {
            cell.check_stop()?;
            let mut errors = cell.substream("errors", &format!("draw={draw}"))?;
            let denoiser = PerturbedDenoiser::draw(mixture, self.errors, &mut errors);
            let mut x = start.to_vec();
            sampler.sample(grid, self.steps.size(), &denoiser, &mut fill_normal, &mut x);
            logarithms += log(wasserstein(&mut x, end));
        }
        Ok(exp(logarithms / draws as f64))
    }
}
