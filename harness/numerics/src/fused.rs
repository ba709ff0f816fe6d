//! Functions that use fused multiply-add (FMA), whose result IEEE 754 defines.
//!
//! They give the same bits on every CPU, but are fast only inside
//! [`vectorised_call`](crate::kernels::vectorised_call). Elsewhere on x86-64 each FMA is a function
//! call, which a CPU without the instruction emulates in software.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::f64::consts::{LN_2, LOG2_E};

/// Returns a · b + c, rounded once.
#[inline(always)]
#[expect(clippy::disallowed_methods, reason = "the documented entry point")]
pub fn mul_add(a: f64, b: f64, c: f64) -> f64 {
    a.mul_add(b, c)
}

/// Returns the logistic function 1/(1 + e⁻ˣ), with a relative error below 10⁻¹⁵ for x ≥ −708. The
/// result is 0 below −709.5, and NaN propagates.
///
/// With −x = k ln 2 + r and the rational approximation eʳ = P(r)/P(−r), one division serves both
/// the exponential and the logistic function.
#[inline(always)]
pub fn sigmoid(x: f64) -> f64 {
    /// Adding 1.5 · 2⁵² + 1023 leaves the biased exponent of 2ᵏ in the low bits of the mantissa.
    const ROUNDER: f64 = 6_755_399_441_056_767.0;
    /// The remainder ln 2 − `LN_2`.
    const LN2_LOW: f64 = 2.319_046_813_846_299_6e-17;
    // P interpolates at the eight outer of eleven Chebyshev nodes; relative error of eʳ below 2e-18.
    const EVEN: [f64; 2] = [0.111_107_895_409_038_51, 0.000_991_741_965_717_395_6];
    const ODD: [f64; 2] = [0.013_887_281_037_853_989, 3.304_200_739_576_927e-5];

    // At these bounds, 2ᵏ is infinite or negligible.
    let x = x.clamp(-710.0, 64.0);
    let shifted = mul_add(x, -LOG2_E, ROUNDER);
    let k = shifted - ROUNDER;
    let power = f64::from_bits(shifted.to_bits() << 52);
    let r = mul_add(k, -LN2_LOW, mul_add(k, -LN_2, -x));

    let square = r * r;
    let even = mul_add(mul_add(EVEN[1], square, EVEN[0]), square, 1.0);
    let odd = mul_add(mul_add(ODD[1], square, ODD[0]), square, 0.5);
    let (plus, minus) = (mul_add(r, odd, even), mul_add(-r, odd, even));
    minus / mul_add(power, plus, minus)
}
