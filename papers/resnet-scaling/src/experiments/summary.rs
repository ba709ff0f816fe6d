//! The measurements of a trained network, and the power laws that are fitted over several depths.

use serde::Deserialize;

use crate::fast::diagnostics::Diagnostics;
use crate::fast::library::log_log_slope;
use crate::fast::network::Norms;
use crate::fast::training::TrainingOutcome;

/// The summary of one trained network.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NetworkSummary {
    /// The number of layers L.
    pub(crate) depth: usize,
    pub(crate) outcome: TrainingOutcome,
    /// The mean of |δₖ|.
    pub(crate) scale: f64,
    pub(crate) norms: Norms,
    /// ‖Σₖ Aₖ‖.
    pub(crate) sum_norm: f64,
    pub(crate) diagnostics: Diagnostics,
    /// The error of the neural ODE that takes its constant from a shallower network. NaN if there
    /// is no such network, or if each layer has its own δₖ.
    pub(crate) calibrated: f64,
}

impl NetworkSummary {
    /// Returns ‖Σₖ Aₖ‖ / L.
    pub(crate) fn mean_norm(&self) -> f64 {
        self.sum_norm / self.depth as f64
    }
}

/// A range of depths that is fitted separately, because the curves bend at about 500 layers.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum DepthRange {
    /// At most 256 layers.
    Shallow,
    /// At least 512 layers.
    Deep,
}

impl DepthRange {
    /// Returns the networks in this range.
    pub(crate) fn select(self, networks: &[NetworkSummary]) -> Vec<NetworkSummary> {
        select(networks, |network| match self {
            Self::Shallow => network.depth <= 256,
            Self::Deep => network.depth >= 512,
        })
    }
}

/// Returns the networks that meet a condition.
pub(crate) fn select(
    networks: &[NetworkSummary],
    condition: impl Fn(&NetworkSummary) -> bool,
) -> Vec<NetworkSummary> {
    networks.iter().copied().filter(condition).collect()
}

/// Returns the slope of ln(value) against ln L, or NaN if it is undefined.
pub(crate) fn slope(networks: &[NetworkSummary], value: fn(&NetworkSummary) -> f64) -> f64 {
    log_log_slope(networks.iter().map(|n| (n.depth as f64, value(n))))
}

/// Returns α in |δ| ∝ L^−α.
pub(crate) fn alpha(networks: &[NetworkSummary]) -> f64 {
    -slope(networks, |n| n.scale)
}

/// Returns β in maxₖ ‖Aₖ‖ ∝ L^−β.
pub(crate) fn beta(networks: &[NetworkSummary]) -> f64 {
    -slope(networks, |n| n.norms.largest)
}

/// Returns the exponent of the relative difference between neighbouring layers.
pub(crate) fn increment_slope(networks: &[NetworkSummary]) -> f64 {
    slope(networks, |n| n.norms.increment_ratio())
}

/// Returns the exponent of (Σ ‖Aₖ‖²)^½.
pub(crate) fn squares_slope(networks: &[NetworkSummary]) -> f64 {
    slope(networks, |n| n.norms.root_sum_of_squares)
}

/// Returns a value of the deepest network, which is the last, or NaN if there is none.
pub(crate) fn deepest(networks: &[NetworkSummary], value: fn(&NetworkSummary) -> f64) -> f64 {
    networks.last().map_or(f64::NAN, value)
}

/// Returns the ratio of the neural to the linear ODE's error for the deepest network.
pub(crate) fn neural_over_linear(networks: &[NetworkSummary]) -> f64 {
    deepest(networks, |n| n.diagnostics.neural / n.diagnostics.linear)
}

/// Returns that ratio for the neural ODE that takes its constant from a shallower network.
pub(crate) fn calibrated_over_linear(networks: &[NetworkSummary]) -> f64 {
    deepest(networks, |n| n.calibrated / n.diagnostics.linear)
}
