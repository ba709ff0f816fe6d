//! Measures a metric against another that serves as its bound, or as the x of its slope.
//!
//! A gap in that other metric says nothing about the method, so it leaves the claim untested. If the method's own metric
//! is not finite either, the run has diverged, and gets the worst value.

use super::finding::Measured;
use super::reason::Reason;

/// A metric's value at a step, and the other metric's there. A scalar has no step.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pair {
    pub(super) step: Option<u64>,
    pub(super) value: f64,
    pub(super) other: f64,
}

/// Refuses finite values beside which the other metric is unusable, and names the longest window without a gap.
pub(super) fn check_gaps(
    subject: &str,
    pairs: &[Pair],
    last_step: f64,
    is_usable: impl Fn(f64) -> bool,
) -> Result<(), Measured> {
    let Some(gap) = pairs.iter().find(|pair| !is_usable(pair.other)) else {
        return Ok(());
    };
    if !pairs.iter().all(|pair| pair.value.is_finite()) {
        return Ok(());
    }

    let fault = if gap.other.is_nan() {
        "not a number"
    } else {
        "infinite"
    };
    let stretches = pairs.split(|pair| !is_usable(pair.other));
    let longest = stretches.rev().max_by_key(|stretch| stretch.len());
    let ends = longest.and_then(|stretch| Some([stretch.first()?.step?, stretch.last()?.step?]));
    let reason = match gap.step.zip(ends) {
        Some((step, ends)) => {
            let is_tail = pairs
                .iter()
                .all(|pair| pair.step < gap.step || !is_usable(pair.other));
            let place = if is_tail { "from" } else { "at" };
            let [low, high] = ends.map(|end| end as f64 / last_step);
            format!(
                "{subject} is {fault} {place} step {step}; to test only the steps that have it, set \
                 `window = [{low}, {high}]`"
            )
        }
        None => format!("{subject} is {fault}; record a finite value"),
    };
    Err(Measured::Absent(Reason::Other(reason)))
}

/// Returns the relative excess of a value over an upper or a lower bound.
pub(super) fn excess(pair: Pair, upper: bool) -> f64 {
    if upper {
        relative_excess(pair.value, pair.other)
    } else {
        relative_excess(-pair.value, -pair.other)
    }
}

/// Returns the infinite bound that every finite value meets.
pub(super) const fn vacuous(upper: bool) -> f64 {
    if upper {
        f64::INFINITY
    } else {
        f64::NEG_INFINITY
    }
}

/// Returns (value − bound)/|bound| for an upper bound, or −1 if the bound is infinite and harmless.
fn relative_excess(value: f64, bound: f64) -> f64 {
    let equal = value.is_finite() && value.total_cmp(&bound).is_eq();
    // This also covers +0 and −0.
    if equal || value.abs() <= 0.0 && bound.abs() <= 0.0 {
        0.0
    } else if bound >= f64::INFINITY && value < f64::INFINITY {
        -1.0
    } else {
        (value - bound) / bound.abs()
    }
}
