//! The derived bound on the squared gradient norm of a non-convex objective.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::spectrum;
use serde::Deserialize;

use crate::experiments::nonconvex::{CANCER, NODES};
use crate::experiments::watch::Watch;
use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::{Method, kept};
use crate::problems::nonconvex::{Nonconvex, PENALTY_WEIGHT};
use crate::problems::partition::partition_randomly;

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
        let (dimension, kept) = (model.dimension, kept(10.0, model.dimension));
        let (horizon, step_size) = (*self.horizon as f64, 1.0 / (*self.horizon as f64).sqrt());
        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let partitions = partition_randomly(model.rows(), NODES, &mut cell.stream("split")?);
        let start = vec![0.0; dimension];
        let mut watch = Watch::new(self.method, kept, &start, streams("compressor", "watch")?);
        let mut cluster = Cluster::new(start, &partitions, self.method, kept, streams)?;
        let (mut sum, mut gradient) = (0.0, Vec::new());
        while cluster.steps < *self.horizon {
            cell.check_stop()?;
            sum += model.squared_gradient(&cluster.parameters, &mut gradient);
            watch.step(&mut cluster, &mut model, step_size);
        }
        let largest = spectrum::largest_singular_value(&model.matrix, model.rows(), dimension)
            .map_err(|error| CellError::Bug(error.to_string()))?;
        // L ≤ λₘₐₓ(AᵀA/m)/4 + 2μ and M ≤ 1 + μ (3√3/8) √n.
        let smoothness = largest * largest / model.rows() as f64 / 4.0 + 2.0 * PENALTY_WEIGHT;
        let moment = 1.0 + PENALTY_WEIGHT * 0.375 * (3.0 * dimension as f64).sqrt();
        let disagreements = watch.readings.iter().map(|reading| reading.disagreement);
        let contraction = (1.0 - kept as f64 / dimension as f64).sqrt();
        let factor = (contraction + disagreements.fold(0.0, f64::max)) / (1.0 - contraction);
        let alpha_l_m = step_size * smoothness * moment;
        let initial_gap_term = 2.0 * std::f64::consts::LN_2 / (step_size * horizon);
        cell.scalars(&[
            ("mean-squared-gradient", sum / horizon),
            (
                "bound",
                initial_gap_term + alpha_l_m * moment + alpha_l_m * alpha_l_m * factor * factor,
            ),
        ])?;
        Ok(Outcome::Done)
    }
}
