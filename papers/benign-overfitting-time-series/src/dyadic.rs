//! Infinite-dimensional covariates: block j ≥ 0 has 2^j coordinates with the same variance and
//! process.
//!
//! Blocks much larger than the sample size are replaced with their expectation.

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::{axpy, dot, matrix_vector};
use harness_numerics::normal::normal_vector;
use libm::exp2;
use rand::Rng;
use serde::Deserialize;

use crate::axes::{Lengths, Shortest, lengths, stream_name};
use crate::interpolation::{direction, wishart_factor};
use crate::matrices::{Lower, gram, trace_of_product};
use crate::processes::{Process, colour_columns, toeplitz};

/// The decay rate of the variances.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Spectrum {
    /// 2^(−j)/(j + 1)², about 1/(i ln² i) for coordinate i: benign for independent data.
    Slow,
    /// 4^(−j), about 1/i²: not benign.
    Fast,
}

impl Spectrum {
    /// Returns the total variance of block j.
    fn mass(self, block: u32) -> f64 {
        let index = f64::from(block);
        match self {
            Self::Slow => 1.0 / ((index + 1.0) * (index + 1.0)),
            Self::Fast => exp2(-index),
        }
    }

    /// Returns the variance of each coordinate in block j.
    pub fn variance(self, block: u32) -> f64 {
        self.mass(block) * exp2(-f64::from(block))
    }

    /// Returns the sums of variances and of squared variances over the blocks `first`,
    /// `first + stride`, ….
    pub fn rest(self, first: u32, stride: u32) -> [f64; 2] {
        const TERMS: u32 = 10_000;
        let blocks = |count| (0..count).map(move |index| first + index * stride);

        // Approximate the remaining terms by an integral (midpoint rule).
        let end = f64::from(first + TERMS * stride) + 1.0 - 0.5 * f64::from(stride);
        let remainder = match self {
            Self::Slow => 1.0 / (end * f64::from(stride)),
            Self::Fast => 0.0,
        };

        // Each term is less than half the previous one, so 60 suffice.
        let squares = blocks(60).map(|block| self.mass(block) * self.variance(block));
        let masses = blocks(TERMS).map(|block| self.mass(block));
        [masses.sum::<f64>() + remainder, squares.sum()]
    }
}

/// The sample statistics of one draw of the covariates.
#[derive(Clone, Debug)]
pub struct Covariates {
    /// The Gram matrix X Xᵀ.
    pub gram: Vec<f64>,
    /// The weighted Gram matrix X Σ Xᵀ, for the covariance Σ.
    pub weighted: Vec<f64>,
    /// The vectors Xβ and X Σ β.
    pub signals: [Vec<f64>; 2],
    /// The signal power βᵀΣβ.
    pub power: f64,
}

impl Covariates {
    /// Draws the covariates. The blocks cycle through `processes`, which are given by their
    /// autocorrelations. β is supported on the three coordinates of the first two blocks.
    pub fn new(
        spectrum: Spectrum,
        processes: &[Vec<f64>],
        target: &[f64],
        rng: &mut impl Rng,
    ) -> Self {
        let samples = processes[0].len();
        let mut covariates = Self {
            gram: vec![0.0; samples * samples],
            weighted: vec![0.0; samples * samples],
            signals: [vec![0.0; samples], vec![0.0; samples]],
            power: 0.0,
        };

        let period = processes.len() as u32;
        let sampled_blocks = (16 * samples).next_power_of_two().ilog2() + 1;
        for block in 0..sampled_blocks {
            let width = 1 << block;
            let white = if width < samples {
                normal_vector(rng, 1.0, samples * width)
            } else {
                wishart_factor(samples, width, 1.0, rng)
            };
            let columns = white.len() / samples;
            let series = colour_columns(&processes[(block % period) as usize], white);

            let block_gram = gram(&series, columns);
            let variance = spectrum.variance(block);
            covariates.add(&block_gram, variance, variance * variance);

            let coefficients = target.iter().skip(width - 1).take(width);
            for (column, coefficient) in coefficients.enumerate() {
                let values: Vec<f64> = series
                    .iter()
                    .skip(column)
                    .step_by(columns)
                    .copied()
                    .collect();
                let weight = coefficient * variance.sqrt();
                axpy(weight, &values, &mut covariates.signals[0]);
                axpy(weight * variance, &values, &mut covariates.signals[1]);
                covariates.power += variance * coefficient * coefficient;
            }
        }

        // The infinitely many remaining blocks enter by their expectation, one sum per process.
        for block in sampled_blocks..sampled_blocks + period {
            let process = &processes[(block % period) as usize];
            let [variances, squares] = spectrum.rest(block, period);
            covariates.add(&toeplitz(process), variances, squares);
        }
        covariates
    }

    fn add(&mut self, block_gram: &[f64], variance: f64, squared_variance: f64) {
        axpy(variance, block_gram, &mut self.gram);
        axpy(squared_variance, block_gram, &mut self.weighted);
    }

    /// Returns the interpolator's bias and variance for noise with the given autocorrelations, or
    /// `None` if the Gram matrix is singular to working precision.
    pub fn risks(&self, noise: &[f64]) -> Option<[f64; 2]> {
        let samples = noise.len();
        let inverse = Lower::cholesky(&self.gram, samples)?.inverse();
        let factors = [&toeplitz(noise), &inverse, &self.weighted, &inverse];
        let variance = trace_of_product(factors.map(Vec::as_slice), samples);

        let [signal, weighted] = &self.signals;
        let mut weights = vec![0.0; samples];
        matrix_vector(&inverse, signal, &mut weights);
        let mut image = vec![0.0; samples];
        matrix_vector(&self.weighted, &weights, &mut image);
        let bias = self.power - 2.0 * dot(weighted, &weights) + dot(&weights, &image);
        Some([bias, variance])
    }
}

/// Tests whether the variance vanishes in infinite dimensions.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Dyadic {
    shortest: Shortest,
    lengths: Lengths,
    draws: BoundedInt<1, 1000>,
    memory: Memory,
    spectrum: Spectrum,
}

/// The processes through which the blocks cycle, and the process of the noise.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Memory {
    None,
    Short,
    Long,
}

impl Memory {
    fn processes(self) -> (Vec<Process>, Process) {
        let white = Process::White;
        let short = Process::Autoregressive(0.5);
        let long = Process::Fractional(0.4);
        match self {
            Self::None => (vec![white], white),
            Self::Short => (vec![short, Process::MovingAverage(0.5), white], short),
            Self::Long => (vec![long, white], long),
        }
    }
}

impl Experiment for Dyadic {
    fn validate(&self) -> Result<(), AxisError> {
        lengths(self.shortest, self.lengths).map(|_| ())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let target = direction(3, &mut cell.stream("instance")?);
        let (blocks, noise) = self.memory.processes();
        let lengths = lengths(self.shortest, self.lengths).unwrap_or_default();

        for (index, samples) in lengths.into_iter().enumerate() {
            let blocks: Vec<Vec<f64>> = blocks
                .iter()
                .map(|process| process.autocorrelations(samples))
                .collect();
            let noise = noise.autocorrelations(samples);

            let mut means = [0.0; 2];
            for draw in 0..self.draws.size() {
                let mut rng = cell.substream("tail", &stream_name(samples, draw))?;
                let covariates = Covariates::new(self.spectrum, &blocks, &target, &mut rng);
                let risks = covariates.risks(&noise).unwrap_or([f64::NAN; 2]);
                for (mean, risk) in means.iter_mut().zip(risks) {
                    *mean += risk / self.draws.size() as f64;
                }
            }

            let [bias, variance] = means;
            let samples = samples as f64;
            let values = [("samples", samples), ("bias", bias), ("variance", variance)];
            cell.at(index as u64 + 1, &values)?;
        }
        Ok(Outcome::Done)
    }
}
