//! The authors' test of the power laws: one line through all depths, converged or not.

use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::statistics::median;
use serde::Deserialize;

use super::study::{DepthRange, NetworkSummary, Study, slope};
use crate::fast::library::log_log_slope;

/// Fits α, and β from both the largest weight matrix and the cumulative sum of the matrices.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct PowerLaws {}

impl Experiment for PowerLaws {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let networks = &*cell.shared::<Study>()?;
        let scale = |row: &NetworkSummary| row.scale;
        let max_norm = |row: &NetworkSummary| row.norms.largest;
        let sum_norm = |row: &NetworkSummary| row.sum_norm;
        let mean_norm = |row: &NetworkSummary| row.sum_norm / row.depth;
        let total_norm = |row: &NetworkSummary| row.norms.root_sum_of_squares;
        let increment = |row: &NetworkSummary| row.norms.largest_increment / row.norms.largest;
        for row in networks {
            let values = [
                ("scale", scale(row)),
                ("max-norm", max_norm(row)),
                ("mean-norm", mean_norm(row)),
                ("root-sum-of-squares", total_norm(row)),
                ("linear-reading", row.diagnostics.linear),
                ("neural-reading", row.diagnostics.neural),
                ("training-loss", row.outcome.loss),
            ];
            cell.at(row.depth as u64, &values)?;
        }
        let within = |range: DepthRange| networks.iter().filter(move |row| range.contains(row));
        let (shallow, deep) = (within(DepthRange::Shallow), within(DepthRange::Deep));
        let losses: Vec<f64> = networks.iter().map(|row| row.outcome.loss).collect();
        let unconverged = networks.iter().filter(|row| !row.outcome.converged);
        let neural_over_linear = networks.last().map_or(f64::NAN, |deepest| {
            deepest.diagnostics.neural / deepest.diagnostics.linear
        });
        cell.scalars(&[
            ("alpha-of-all", -slope(networks, scale)),
            ("beta-of-all", -slope(networks, max_norm)),
            ("beta-of-sum", -slope(networks, mean_norm)),
            ("shallow-beta", -slope(shallow.clone(), max_norm)),
            ("deep-beta", -slope(deep.clone(), max_norm)),
            ("shallow-beta-of-sum", -slope(shallow, mean_norm)),
            ("deep-beta-of-sum", -slope(deep, mean_norm)),
            ("scale-fit", r_squared(networks, scale)),
            ("sum-fit", r_squared(networks, sum_norm)),
            ("max-fit", r_squared(networks, max_norm)),
            ("squares-slope", slope(networks, total_norm)),
            ("increment-slope-of-all", slope(networks, increment)),
            ("neural-over-linear-of-all", neural_over_linear),
            ("unconverged", unconverged.count() as f64),
            ("median-loss", median(&losses)),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Returns the fraction of the variance of ln(value) that a line in ln(depth) explains. It is the
/// product of the slopes of y on x and of x on y.
fn r_squared(rows: &[NetworkSummary], value: impl Fn(&NetworkSummary) -> f64) -> f64 {
    let inverse = rows.iter().map(|row| (value(row), row.depth));
    log_log_slope(inverse) * slope(rows, &value)
}
