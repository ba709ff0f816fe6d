//! The exponents of trained networks, their smoothness, and how well each ODE describes them.

use std::ops::RangeInclusive;

use harness_cell::{CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::statistics::median;
use serde::Deserialize;

use super::study::{ActivationKind, Study};
use super::summary::{
    DepthRange, NetworkSummary, alpha, beta, deepest, increment_slope, neural_over_linear, select,
    slope, squares_slope,
};
use crate::fast::diagnostics::MIN_SMOOTHED_DEPTH;
use crate::fast::network::Smoothing;

/// The depths between the bend in the curves and the networks that miss the released target loss.
/// They were chosen after the curves were seen, so no claim uses them.
const MIDDLE_DEPTHS: RangeInclusive<usize> = 256..=2580;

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
        let networks = &cell.shared::<Study>()?[..];
        for network in networks {
            self.record_network(cell, network)?;
        }

        let middle = select(networks, |network| MIDDLE_DEPTHS.contains(&network.depth));
        let converged = select(networks, |network| network.outcome.converged);
        let unconverged = networks.len() - converged.len();
        let most_epochs = networks.iter().map(|network| network.outcome.epochs).max();
        cell.scalars(&[
            ("unconverged", unconverged as f64),
            ("most-epochs", most_epochs.unwrap_or_default() as f64),
            ("alpha-of-all", alpha(networks)),
            ("beta-of-all", beta(networks)),
            ("increment-slope-of-all", increment_slope(networks)),
            ("neural-over-linear-of-all", neural_over_linear(networks)),
            ("alpha-of-converged", alpha(&converged)),
            ("beta-of-converged", beta(&converged)),
            ("middle-alpha", alpha(&middle)),
            ("middle-beta", beta(&middle)),
        ])?;

        // If any network misses its target loss, the remaining metrics are NaN.
        let usable = if unconverged == 0 { networks } else { &[] };
        let shallow = DepthRange::Shallow.select(usable);
        let deep = DepthRange::Deep.select(usable);
        cell.scalar("beta-fall", beta(&shallow) - beta(&deep))?;

        match self.depths {
            Some(range) => self.record_fits(cell, &range.select(usable))?,
            None => self.record_fits(cell, usable)?,
        }
        Ok(Outcome::Done)
    }
}

impl Exponents {
    fn smoothing(&self) -> Smoothing {
        self.smoothed.unwrap_or(match self.activation {
            ActivationKind::Relu => Smoothing::Magnitudes,
            _ => Smoothing::Signed,
        })
    }

    /// Records one network's metrics, with its depth as the step.
    fn record_network(
        &self,
        cell: &CellContext<'_>,
        network: &NetworkSummary,
    ) -> Result<(), CellError> {
        let diagnostics = &network.diagnostics;
        let values = [
            ("scale", network.scale),
            ("max-norm", network.norms.largest),
            ("increment-ratio", network.norms.increment_ratio()),
            ("root-sum-of-squares", network.norms.root_sum_of_squares),
            ("linear-reading", diagnostics.linear),
            ("neural-reading", diagnostics.neural),
            ("path-variation", diagnostics.path_variation),
            ("bend", diagnostics.bend),
            ("trend-ratio", diagnostics.trend[self.smoothing() as usize]),
            ("training-loss", network.outcome.loss),
            ("epochs", network.outcome.epochs as f64),
        ];
        cell.at(network.depth as u64, &values)
    }

    /// Records the metrics of the networks that the axis `depths` selects.
    fn record_fits(
        &self,
        cell: &CellContext<'_>,
        networks: &[NetworkSummary],
    ) -> Result<(), CellError> {
        let alpha = alpha(networks);
        let beta = beta(networks);
        let linear_slope = slope(networks, |n| n.diagnostics.linear);
        let path_slope = slope(networks, |n| n.diagnostics.path_variation);
        let trend_by_sign = median_trend(networks, Smoothing::BySign);

        cell.scalars(&[
            ("alpha", alpha),
            ("beta", beta),
            ("alpha-plus-beta", alpha + beta),
            ("increment-slope", increment_slope(networks)),
            ("squares-slope", squares_slope(networks)),
            ("variation-slope", slope(networks, |n| n.norms.variation)),
            ("linear-slope", linear_slope),
            // The error as a power of L^−(1−α), which is the size of the argument of σ.
            ("linear-rate", -linear_slope / (1.0 - alpha)),
            ("neural-over-linear", neural_over_linear(networks)),
            ("path-slope", path_slope),
            ("bend-slope", slope(networks, |n| n.diagnostics.bend)),
            ("deepest-bend", deepest(networks, |n| n.diagnostics.bend)),
            ("own-trend", median_trend(networks, self.smoothing())),
            ("own-trend-by-sign", trend_by_sign),
        ])
    }
}

/// Returns the median of the loss with smoothed weights, relative to the trained loss.
fn median_trend(networks: &[NetworkSummary], smoothing: Smoothing) -> f64 {
    let ratios: Vec<f64> = networks
        .iter()
        .filter(|network| network.depth >= MIN_SMOOTHED_DEPTH)
        .map(|network| network.diagnostics.trend[smoothing as usize])
        .collect();
    median(&ratios)
}
