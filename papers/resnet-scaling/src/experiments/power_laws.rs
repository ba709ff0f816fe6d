//! The authors' test of the power laws: one line through all depths, converged or not.

use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::statistics::median;
use serde::Deserialize;

use super::study::Study;
use super::summary::{
    DepthRange, NetworkSummary, alpha, beta, calibrated_over_linear, increment_slope,
    neural_over_linear, slope, squares_slope,
};
use crate::fast::library::log_log_slope;

/// Fits α, and β from both the largest weight matrix and the cumulative sum of the matrices.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PowerLaws {}

impl Experiment for PowerLaws {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let networks = &*cell.shared::<Study>()?;
        for network in networks {
            let values = [
                ("scale", network.scale),
                ("max-norm", network.norms.largest),
                ("mean-norm", network.mean_norm()),
                ("root-sum-of-squares", network.norms.root_sum_of_squares),
                ("linear-reading", network.diagnostics.linear),
                ("neural-reading", network.diagnostics.neural),
                ("calibrated-reading", network.calibrated),
                ("training-loss", network.outcome.loss),
            ];
            cell.at(network.depth as u64, &values)?;
        }

        let shallow = DepthRange::Shallow.select(networks);
        let deep = DepthRange::Deep.select(networks);
        let losses: Vec<f64> = networks.iter().map(|n| n.outcome.loss).collect();
        let unconverged = networks.iter().filter(|n| !n.outcome.converged);
        cell.scalars(&[
            ("alpha-of-all", alpha(networks)),
            ("beta-of-all", beta(networks)),
            ("beta-of-sum", beta_of_sum(networks)),
            ("shallow-beta", beta(&shallow)),
            ("deep-beta", beta(&deep)),
            ("shallow-beta-of-sum", beta_of_sum(&shallow)),
            ("deep-beta-of-sum", beta_of_sum(&deep)),
            ("scale-fit", r_squared(networks, |n| n.scale)),
            ("sum-fit", r_squared(networks, |n| n.sum_norm)),
            ("max-fit", r_squared(networks, |n| n.norms.largest)),
            ("squares-slope", squares_slope(networks)),
            ("increment-slope-of-all", increment_slope(networks)),
            ("neural-over-linear-of-all", neural_over_linear(networks)),
            (
                "calibrated-over-linear-of-all",
                calibrated_over_linear(networks),
            ),
            ("unconverged", unconverged.count() as f64),
            ("median-loss", median(&losses)),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Returns β in ‖Σₖ Aₖ‖ ∝ L^(1−β).
fn beta_of_sum(networks: &[NetworkSummary]) -> f64 {
    -slope(networks, NetworkSummary::mean_norm)
}

/// Returns the fraction of the variance of ln(value) that a line in ln(depth) explains. It is the
/// product of the slopes of y on x and of x on y.
fn r_squared(networks: &[NetworkSummary], value: fn(&NetworkSummary) -> f64) -> f64 {
    let inverse = networks.iter().map(|n| (value(n), n.depth as f64));
    log_log_slope(inverse) * slope(networks, value)
}
