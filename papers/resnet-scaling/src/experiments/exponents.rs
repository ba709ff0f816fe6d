//! The exponents of trained networks, their smoothness, and how well each ODE describes them.

use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::statistics::median;
use serde::Deserialize;

use super::study::{ActivationKind, DepthRange, NetworkSummary, Study, slope};
use crate::fast::diagnostics::Diagnostics;
use crate::fast::network::Smoothing;

/// Fits the exponents and records the other metrics that the claims use. α and β are defined in
/// [`crate::method::Exponents`], and a `slope` is the exponent of a power law in the depth.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Exponents {
    activation: ActivationKind,
    /// The depths to fit; all by default.
    depths: Option<DepthRange>,
    /// The smoothing. The default is `Magnitudes` for `ReLU`, which is homogeneous, and `Signed`
    /// otherwise.
    smoothed: Option<Smoothing>,
}

impl Experiment for Exponents {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let networks = cell.shared::<Study>()?;
        let smoothing = self.smoothed.unwrap_or(match self.activation {
            ActivationKind::Relu => Smoothing::Magnitudes,
            _ => Smoothing::Signed,
        });
        let trend = |row: &NetworkSummary| row.diagnostics.trend[smoothing as usize];
        let increment = |row: &NetworkSummary| row.norms.largest_increment / row.norms.largest;
        let max_norm = |row: &NetworkSummary| row.norms.largest;
        for row in networks.iter() {
            let (diagnostics, norms) = (&row.diagnostics, &row.norms);
            let values = [
                ("scale", row.scale),
                ("max-norm", norms.largest),
                ("increment-ratio", increment(row)),
                ("root-sum-of-squares", norms.root_sum_of_squares),
                ("linear-reading", diagnostics.linear),
                ("neural-reading", diagnostics.neural),
                ("path-variation", diagnostics.path_variation),
                ("bend", diagnostics.bend),
                ("trend-ratio", trend(row)),
                ("training-loss", row.outcome.loss),
                ("epochs", row.outcome.epochs as f64),
                ("updates", row.outcome.updates as f64),
            ];
            cell.at(row.depth as u64, &values)?;
        }
        let converged = || networks.iter().filter(|row| row.outcome.converged);
        let unconverged = networks.len() - converged().count();
        let max_epochs = networks
            .iter()
            .map(|row| row.outcome.epochs)
            .max()
            .unwrap_or_default();
        // If any network misses its target loss, the replicate's fitted metrics are NaN.
        let usable = if unconverged == 0 { &networks[..] } else { &[] };
        let within = |depths: DepthRange| usable.iter().filter(move |row| depths.contains(row));
        let rows = || {
            let is_included =
                |row: &&NetworkSummary| self.depths.is_none_or(|depths| depths.contains(row));
            usable.iter().filter(is_included)
        };
        let (alpha, beta) = (-slope(rows(), |row| row.scale), -slope(rows(), max_norm));
        let linear = slope(rows(), |row| row.diagnostics.linear);
        let deepest = |value: fn(&Diagnostics) -> f64| {
            let row = rows().next_back();
            row.map_or(f64::NAN, |row| value(&row.diagnostics))
        };
        let median_of_deep = |value: &dyn Fn(&NetworkSummary) -> f64| {
            let deep = rows().filter(|row| row.depth >= 64.0);
            median(&deep.map(value).collect::<Vec<f64>>())
        };
        let by_sign = |row: &NetworkSummary| row.diagnostics.trend[Smoothing::BySign as usize];
        cell.scalars(&[
            ("unconverged", unconverged as f64),
            ("most-epochs", max_epochs as f64),
            ("alpha", alpha),
            ("beta", beta),
            ("alpha-plus-beta", alpha + beta),
            // β of the shallow networks minus β of the deep ones.
            (
                "beta-fall",
                slope(within(DepthRange::Deep), max_norm)
                    - slope(within(DepthRange::Shallow), max_norm),
            ),
            ("increment-slope", slope(rows(), increment)),
            (
                "squares-slope",
                slope(rows(), |row| row.norms.root_sum_of_squares),
            ),
            ("variation-slope", slope(rows(), |row| row.norms.variation)),
            ("linear-slope", linear),
            ("linear-rate", -linear / (1.0 - alpha)),
            (
                "neural-over-linear",
                deepest(|last| last.neural / last.linear),
            ),
            (
                "path-slope",
                slope(rows(), |row| row.diagnostics.path_variation),
            ),
            ("bend-slope", slope(rows(), |row| row.diagnostics.bend)),
            ("deepest-bend", deepest(|last| last.bend)),
            // The loss with smoothed weights, relative to the trained loss.
            ("own-trend", median_of_deep(&trend)),
            ("own-trend-by-sign", median_of_deep(&by_sign)),
            (
                "neural-over-linear-of-all",
                networks.last().map_or(f64::NAN, |row| {
                    row.diagnostics.neural / row.diagnostics.linear
                }),
            ),
            ("alpha-of-all", -slope(networks.iter(), |row| row.scale)),
            ("beta-of-all", -slope(networks.iter(), max_norm)),
            ("increment-slope-of-all", slope(networks.iter(), increment)),
            ("alpha-of-converged", -slope(converged(), |row| row.scale)),
            ("beta-of-converged", -slope(converged(), max_norm)),
        ])?;
        Ok(Outcome::Done)
    }
}
