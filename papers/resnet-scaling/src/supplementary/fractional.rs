//! Networks whose random weights are correlated across layers.

use harness_cell::ranges::{BoundedInt, Fraction, NonNegative};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use serde::Deserialize;

use crate::experiments::depths::{check_depths, powers_of_two};
use crate::fast::network::{Activation, Tanh};
use crate::problems::noise::{coarsened, fractional_noise};
use crate::problems::smooth::squared_distance;

/// The width of the networks with fractional weights.
const WIDTH: usize = 5;
const INPUT: [f64; WIDTH] = [1.0; WIDTH];
const MIN_DEPTH: usize = 16;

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
            return check_depths(MIN_DEPTH, self.max_depth.size());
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

        for depth in powers_of_two(MIN_DEPTH, self.max_depth.size()) {
            let group = self.max_depth.size() / depth;
            let factor = libm::pow(group as f64, -*self.hurst) / (WIDTH as f64).sqrt();
            let weights = coarsened(&rows, columns, group, factor);
            let residual_scale = libm::pow(depth as f64, -*self.alpha);

            let mut sum = 0.0;
            for first in (0..columns).step_by(WIDTH * WIDTH) {
                let matrices = weights
                    .chunks_exact(columns)
                    .map(|row| &row[first..][..WIDTH * WIDTH]);
                let h = output(matrices, residual_scale);
                sum += squared_distance(&h, &INPUT) / WIDTH as f64;
            }
            let draws = (columns / (WIDTH * WIDTH)) as f64;
            cell.at(depth as u64, &[("displacement", (sum / draws).sqrt())])?;
        }
        Ok(Outcome::Done)
    }
}

/// Returns the output of a network with these row-major matrices.
fn output<'a>(matrices: impl Iterator<Item = &'a [f64]>, residual_scale: f64) -> [f64; WIDTH] {
    let mut h = INPUT;
    for matrix in matrices {
        let previous = h;
        for (h, row) in h.iter_mut().zip(matrix.chunks_exact(WIDTH)) {
            let pre_activation = row.iter().zip(&previous).map(|(a, h)| a * h).sum();
            *h += residual_scale * Tanh::value::<f64>(pre_activation);
        }
    }
    h
}
