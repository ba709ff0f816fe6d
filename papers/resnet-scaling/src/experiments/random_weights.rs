//! Networks with random weights: when the noise averages out, and when it blows up.
//!
//! A network has L layers, hidden states hₖ, weights Aₖ, the activation σ and the input x.

use harness_cell::ranges::{BoundedInt, Fraction};
use harness_cell::{AxisError, CellContext, CellResult, Experiment, Outcome};
use harness_numerics::normal::fill_inverted;
use rand::Rng;
use serde::Deserialize;

use super::depths::{check_depths, powers_of_two};
use crate::fast::network::{Activation, Relu, Softplus};
use crate::problems::noise::{coarsened, noisy_output};
use crate::problems::smooth::{Coefficients, squared_distance};

type Depth = BoundedInt<1, 65_536>;

/// The factor on the Brownian increments in [`NoisyWeights`].
const NOISE_LEVEL: f64 = 0.5;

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
        let sigma = match self.activation {
            NoiseActivation::Nsp => Softplus::value::<f64>,
            NoiseActivation::Relu => Relu::value::<f64>,
        };

        for depth in powers_of_two(self.min_depth.size(), self.max_depth.size()) {
            let mut rng = cell.substream("paths", &format!("depth={depth}"))?;
            let mut noise = vec![0.0; depth];

            let mut sum = 0.0;
            let mut signed_sum = 0.0;
            let mut signed_squares = 0.0;
            for _ in 0..*self.paths {
                fill_inverted(&mut rng, &mut noise);
                let mut signed = 0.0;
                for xi in &noise {
                    let step = sigma(xi / (depth as f64).sqrt());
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
        let noiseless: Vec<Vec<f64>> = depths
            .iter()
            .map(|depth| noisy_output(&coefficients, *self.alpha, &vec![0.0; depth * D * D]))
            .collect();

        // All depths share each path, which is drawn on the grid of the deepest network.
        let mut rng = cell.stream("paths")?;
        let mut motions = vec![0.0; self.max_depth.size() * D * D];
        let noise_scale = NOISE_LEVEL / (*self.max_depth as f64).sqrt();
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
