//! Networks with random weights: when the noise averages out, when it blows up, and when it is
//! correlated across layers.
//!
//! A network has L layers, hidden states hₖ, weights Aₖ, the activation σ and the input x.

use harness_cell::ranges::{BoundedInt, Fraction, NonNegative};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::normal::fill_inverted;
use rand::Rng;
use serde::Deserialize;

use super::depths::{check_depths, powers_of_two};
use crate::fast::network::{Activation, Relu, Softplus, Tanh};
use crate::problems::noise::{coarsened, fractional_noise, noisy_output};
use crate::problems::smooth::{Coefficients, squared_distance};

type Depth = BoundedInt<1, 65_536>;

/// The activation in the pure-noise experiment.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum NoiseActivation {
    /// The normalised [`Softplus`].
    Nsp,
    Relu,
}

/// Simulates hₖ₊₁ = hₖ ± σ(ξₖ/√L) for standard normal ξₖ. For `ReLU`, E `h_L` − x is exactly
/// √(L/2π) if all signs are +, and the variance is ½ with random signs.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct PureNoise {
    activation: NoiseActivation,
    paths: BoundedInt<2, 1_000_000>,
    min_depth: Depth,
    max_depth: Depth,
}

impl Experiment for PureNoise {
    fn validate(&self) -> Result<(), AxisError> {
        check_depths(self.min_depth.size(), self.max_depth.size())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let value = match self.activation {
            NoiseActivation::Nsp => Softplus::value::<f64>,
            NoiseActivation::Relu => Relu::value::<f64>,
        };
        for depth in powers_of_two(self.min_depth.size(), self.max_depth.size()) {
            let mut rng = cell.substream("paths", &format!("depth={depth}"))?;
            let mut noise = vec![0.0; depth];
            let (mut sum, mut signed_sum, mut signed_squares) = (0.0, 0.0, 0.0);
            for _ in 0..*self.paths {
                fill_inverted(&mut rng, &mut noise);
                let mut signed = 0.0;
                for noise in &noise {
                    let step = value(noise / (depth as f64).sqrt());
                    sum += step;
                    signed += if rng.next_u32() & 1 == 0 { step } else { -step };
                }
                signed_sum += signed;
                signed_squares += signed * signed;
            }
            let count = *self.paths as f64;
            let variance = (signed_squares - signed_sum * signed_sum / count) / (count - 1.0);
            let values = [("displacement", sum / count), ("variance", variance)];
            cell.at(depth as u64, &values)?;
        }
        Ok(Outcome::Done)
    }
}

/// Measures the effect of adding half a Brownian increment to each entry of Aₖ, for smooth weights
/// in three dimensions with δ = L^(−α).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct NoisyWeights {
    alpha: Fraction,
    paths: BoundedInt<1, 1_000_000>,
    min_depth: Depth,
    max_depth: Depth,
}

impl Experiment for NoisyWeights {
    fn validate(&self) -> Result<(), AxisError> {
        check_depths(self.min_depth.size(), self.max_depth.size())
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        const D: usize = 3;
        let coefficients = Coefficients::draw(D, &mut cell.stream("coefficients")?);
        let depths = powers_of_two(self.min_depth.size(), self.max_depth.size());
        let mut rng = cell.stream("paths")?;
        let mut motions = vec![0.0; self.max_depth.size() * D * D];
        let noise_scale = 0.5 / (*self.max_depth as f64).sqrt();
        let noiseless = depths.iter().map(|depth| {
            let zeros = vec![0.0; depth * D * D];
            noisy_output(&coefficients, *self.alpha, &zeros)
        });
        let noiseless: Vec<Vec<f64>> = noiseless.collect();
        let mut squares = vec![0.0; depths.len()];
        for _ in 0..*self.paths {
            fill_inverted(&mut rng, &mut motions);
            for ((depth, noiseless), square) in depths.iter().zip(&noiseless).zip(&mut squares) {
                let group = self.max_depth.size() / depth;
                let noise = coarsened(&motions, D * D, group, noise_scale);
                let output = noisy_output(&coefficients, *self.alpha, &noise);
                *square += squared_distance(&output, noiseless);
            }
        }
        for (depth, square) in depths.iter().zip(&squares) {
            let error = (square / *self.paths as f64).sqrt();
            cell.at(*depth as u64, &[("noise", error)])?;
        }
        Ok(Outcome::Done)
    }
}

/// The width of the networks with fractional weights.
const WIDTH: usize = 5;

/// The weights of many networks. Each entry is fractional Gaussian noise across the layers.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Weights {
    hurst: Fraction,
    draws: BoundedInt<1, 1_000>,
    max_depth: BoundedInt<1, 4_096>,
}

impl Shared for Weights {
    const STREAMS: &'static [&'static str] = &["weights"];

    type Made = Vec<f64>;

    fn validate(&self) -> Result<(), AxisError> {
        if (0.5..1.0).contains(&*self.hurst) {
            return check_depths(16, self.max_depth.size());
        }
        let message = format!(
            "must be at least 0.5 and less than 1, found {}",
            *self.hurst
        );
        Err(AxisError::invalid("hurst", message))
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Vec<f64>, CellError> {
        let columns = self.draws.size() * WIDTH * WIDTH;
        let mut rng = setup.stream("weights")?;
        Ok(fractional_noise(
            *self.hurst,
            self.max_depth.size(),
            columns,
            &mut rng,
        ))
    }

    fn bytes(weights: &Vec<f64>) -> usize {
        size_of_val(&weights[..])
    }
}

/// Simulates hₖ₊₁ = hₖ + L^(−α) tanh(Aₖ hₖ) from (1, …, 1). The entries of Aₖ have variance 1/d and
/// Hurst index H across the layers, so sums of L of them are of order `L^H` (Marion, Fermanian,
/// Biau and Vert, JMLR 2025).
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Fractional {
    hurst: Fraction,
    alpha: NonNegative,
    max_depth: BoundedInt<1, 4_096>,
}

impl Experiment for Fractional {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let rows = cell.shared::<Weights>()?;
        let columns = rows.len() / self.max_depth.size();
        for depth in powers_of_two(16, self.max_depth.size()) {
            let group = self.max_depth.size() / depth;
            let factor = libm::pow(group as f64, -*self.hurst) / (WIDTH as f64).sqrt();
            let weights = coarsened(&rows, columns, group, factor);
            let residual_scale = libm::pow(depth as f64, -*self.alpha);
            let mut sum = 0.0;
            for first in (0..columns).step_by(WIDTH * WIDTH) {
                let mut h = [1.0; WIDTH];
                for row in weights.chunks_exact(columns) {
                    let previous = h;
                    let matrix = row[first..][..WIDTH * WIDTH].chunks_exact(WIDTH);
                    for (h, row) in h.iter_mut().zip(matrix) {
                        let pre_activation = row.iter().zip(&previous).map(|(a, h)| a * h).sum();
                        *h += residual_scale * Tanh::value::<f64>(pre_activation);
                    }
                }
                sum += squared_distance(&h, &[1.0; WIDTH]) / WIDTH as f64;
            }
            let draws = (columns / (WIDTH * WIDTH)) as f64;
            cell.at(depth as u64, &[("displacement", (sum / draws).sqrt())])?;
        }
        Ok(Outcome::Done)
    }
}
