//! Recognises a metric that has converged to rounding error.
//!
//! A gap such as f(x) − f* ends at 0 or slightly below, where it has no logarithm. That is the best possible result,
//! so it must not count like the NaN of a run that diverged.

use crate::run::Curve;

/// The largest fraction of a curve's peak that counts as rounding error. It allows for single precision.
const ROUNDING: f64 = 1e-6;
/// The fraction of its peak to which a curve must fall before it reaches 0. A sudden drop has no rate.
const DECAY: f64 = 0.01;
/// The rounding error of a sum of many terms of order 1.
pub(super) const TINY: f64 = 1e-12;

/// Returns the first step at which a curve is lost in rounding error; `None` unless it decays to 0 and stays there.
pub(super) fn first_step(curve: &Curve) -> Option<u64> {
    let zero = curve.values.iter().position(|value| *value <= 0.0)?;
    let (before, after) = curve.values.split_at(zero);
    let peak = before.iter().copied().fold(0.0, f64::max);
    let noise = after.iter().map(|value| value.abs()).fold(0.0, f64::max);
    if noise > ROUNDING * peak || *before.last()? > DECAY * peak {
        return None;
    }

    // Rounding errors of either sign may precede the first zero, and would flatten a fit.
    let last_clear = before.iter().rposition(|value| *value > noise)?;
    Some(curve.steps[last_clear + 1])
}

/// Divides two readings. A divisor that rounding has made negative counts as 0, so that it cannot reverse the sign.
pub(super) fn ratio(method: f64, baseline: f64) -> f64 {
    if method > TINY && (-TINY..=0.0).contains(&baseline) {
        f64::INFINITY
    } else {
        method / baseline
    }
}
