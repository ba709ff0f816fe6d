//! The noise schedule, parameterised by λ = ln(α/σ). Sampling goes from noise at low λ to data at
//! high λ.

use libm::{exp, expm1, log};
use serde::Deserialize;

/// λ at the start, which is t = 1 of the linear schedule.
pub const FIRST: f64 = -5.0246;
/// λ at the end, which is t = 0.001.
pub const LAST: f64 = 4.5576;

/// Returns α(λ), the scale of the data, where α² + σ² = 1.
pub fn signal(lambda: f64) -> f64 {
    (1.0 + exp(-2.0 * lambda)).sqrt().recip()
}

/// Returns σ(λ), the standard deviation of the noise.
pub fn noise(lambda: f64) -> f64 {
    signal(-lambda)
}

/// Returns λ at time t of the linear schedule with β from 0.1 to 20.
pub fn at_time(t: f64) -> f64 {
    let log_signal = -0.25 * t * t * 19.9 - 0.5 * t * 0.1;
    log_signal - 0.5 * log(-expm1(2.0 * log_signal))
}

/// The spacing of the time steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Grid {
    /// Uniform in λ.
    Lambda,
    /// Uniform in t.
    Time,
    /// Uniform in the seventh root of σ/α (Karras et al. 2022).
    Karras,
}

impl Grid {
    /// All grids.
    pub const ALL: [Self; 3] = [Self::Lambda, Self::Time, Self::Karras];

    /// Returns λ before the first step and after each step.
    pub fn points(self, steps: usize) -> Vec<f64> {
        self.points_from(FIRST, steps)
    }

    /// Returns the grid of the authors' code, whose Karras grid starts at σ/α = 80.
    pub fn released_points(self, steps: usize) -> Vec<f64> {
        self.points_from(-log(80.0), steps)
    }

    fn points_from(self, karras_start: f64, steps: usize) -> Vec<f64> {
        (0..=steps)
            .map(|step| self.point(karras_start, step as f64 / steps as f64))
            .collect()
    }

    /// Returns λ after the given fraction of the steps.
    fn point(self, karras_start: f64, fraction: f64) -> f64 {
        match self {
            Self::Lambda => FIRST + fraction * (LAST - FIRST),
            Self::Time => at_time(1.0 - 0.999 * fraction),
            Self::Karras => {
                let [first, last] = [karras_start, LAST].map(|lambda| exp(-lambda / 7.0));
                -7.0 * log(first + fraction * (last - first))
            }
        }
    }
}
