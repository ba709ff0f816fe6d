//! The derived bound on the squared gradient norm of a non-convex objective.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::spectrum;
use serde::Deserialize;

use crate::experiments::nonconvex::{CANCER, NODES};
use crate::experiments::watch::Watch;
use crate::extremes::max_or_nan;
use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::{Method, kept};
use crate::problems::nonconvex::{Nonconvex, PENALTY_WEIGHT};
use crate::problems::partition::partition_randomly;

/// The percentage of entries that a node sends.
const PERCENT: f64 = 10.0;

/// Compares the mean of ‖∇f(vₜ)‖² with its derived bound `2 ln 2/(αT) + αLM² + (αLMC′)²`, where C′
/// = (γ + ξ)/(1 − γ) and ξ is the largest of the run. The run takes T steps of size α = 1/√T from 0
/// on the breast-cancer data. L is the smoothness constant, M bounds the gradient norm, γ = √(1 −
/// K/n), and ξ is defined in [`crate::experiments::watch::Reading`].
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct GradientBound {
    horizon: BoundedInt<1, 10_000_000>,
    method: Method,
}

impl Experiment for GradientBound {
    fn datasets(&self) -> Vec<&'static str> {
        vec![CANCER]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut model = Nonconvex::cancer(cell.dataset(CANCER)?);
        let dimension = model.dimension;
        let kept = kept(PERCENT, dimension);
        let horizon = *self.horizon as f64;
        let alpha = 1.0 / horizon.sqrt();

        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let partitions = partition_randomly(model.rows(), NODES, &mut cell.stream("split")?);
        let start = vec![0.0; dimension];
        let mut watch = Watch::new(self.method, kept, &start, streams("compressor", "watch")?);
        let mut cluster = Cluster::new(start, &partitions, self.method, kept, streams)?;

        let mut sum = 0.0;
        let mut gradient = Vec::new();
        while cluster.steps < *self.horizon {
            cell.check_stop()?;
            sum += model.squared_gradient(&cluster.parameters, &mut gradient);
            watch.step(&mut cluster, &mut model, alpha);
        }

        let xi = watch
            .readings
            .iter()
            .map(|reading| reading.disagreement)
            .fold(0.0, max_or_nan);
        let gamma = (1.0 - kept as f64 / dimension as f64).sqrt();
        let c = (gamma + xi) / (1.0 - gamma);
        let m = max_gradient_norm(dimension);
        let alpha_l_m = alpha * smoothness(&model)? * m;
        let initial_gap_term = 2.0 * std::f64::consts::LN_2 / (alpha * horizon);
        let bound = initial_gap_term + alpha_l_m * m + alpha_l_m * alpha_l_m * c * c;

        cell.scalars(&[("mean-squared-gradient", sum / horizon), ("bound", bound)])?;
        Ok(Outcome::Done)
    }
}

/// Returns L = λₘₐₓ(AᵀA/m)/4 + 2μ.
fn smoothness(model: &Nonconvex) -> Result<f64, CellError> {
    let largest = spectrum::largest_singular_value(&model.matrix, model.rows(), model.dimension)
        .map_err(|error| CellError::Bug(error.to_string()))?;
    Ok(largest * largest / model.rows() as f64 / 4.0 + 2.0 * PENALTY_WEIGHT)
}

/// Returns M = 1 + μ (3/8) √(3n).
fn max_gradient_norm(dimension: usize) -> f64 {
    1.0 + PENALTY_WEIGHT * (3.0 / 8.0) * (3.0 * dimension as f64).sqrt()
}
