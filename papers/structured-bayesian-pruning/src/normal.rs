//! Vectorisable functions of the standard normal distribution.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::elementary::{exp_of_nonpositive, ln};

/// 1/√(2π).
const PEAK: f64 = 0.398_942_280_401_432_7;

/// Returns the density φ(x).
#[inline(always)]
pub fn density(x: f64) -> f64 {
    PEAK * exp_of_nonpositive(-0.5 * x * x)
}

/// Returns the CDF Φ(x), with an error below 1e-15.
#[inline(always)]
pub fn cumulative(x: f64) -> f64 {
    let tail = exp_of_nonpositive(-0.5 * x * x) * tail_quotient(x.abs());
    if x < 0.0 { tail } else { 1.0 - tail }
}

/// Returns (1 − Φ(x)) e^(x²/2) for x ≥ 0 without overflow, with a relative error below 1e-12.
pub fn scaled_tail(x: f64) -> f64 {
    if x < 3.0 {
        return tail_quotient(x);
    }
    let fraction = (1..=30).rev().fold(x, |rest, k| x + f64::from(k) / rest);
    PEAK / fraction
}

/// Approximates [`scaled_tail`] by a rational function (Hart 1968, no. 5666). The relative error
/// grows from 1e-14 at x = 3 to 1e-6 at x = 20, where it no longer affects Φ.
#[inline(always)]
fn tail_quotient(x: f64) -> f64 {
    const NUMERATOR: [f64; 7] = [
        0.035_262_496_599_891_1,
        0.700_383_064_443_688,
        6.373_962_203_531_65,
        33.912_866_078_383,
        112.079_291_497_871,
        221.213_596_169_931,
        220.206_867_912_376,
    ];
    const DENOMINATOR: [f64; 8] = [
        0.088_388_347_648_318_4,
        1.755_667_163_182_64,
        16.064_177_579_207,
        86.780_732_202_946_1,
        296.564_248_779_674,
        637.333_633_378_831,
        793.826_512_519_948,
        440.413_735_824_752,
    ];
    polynomial(&NUMERATOR, x) / polynomial(&DENOMINATOR, x)
}

#[inline(always)]
fn polynomial(coefficients: &[f64], x: f64) -> f64 {
    coefficients.iter().fold(0.0, |sum, c| sum * x + c)
}

/// Returns Φ⁻¹(p) for p in [1e-5, 1 − 1e-5], with an error below 1e-11.
///
/// Starts from approximation 26.2.23 of Abramowitz and Stegun, which is accurate to 4.5e-4, and
/// refines it with three Taylor terms.
#[inline(always)]
pub fn quantile(p: f64) -> f64 {
    let smaller = if p < 0.5 { p } else { 1.0 - p };
    let t = (-2.0 * ln(smaller)).sqrt();
    let numerator = polynomial(&[0.010_328, 0.802_853, 2.515_517], t);
    let denominator = polynomial(&[0.001_308, 0.189_269, 1.432_788, 1.0], t);
    let magnitude = t - numerator / denominator;
    let x = if p < 0.5 { -magnitude } else { magnitude };

    let r = (cumulative(x) - p) / density(x);
    x - r * (1.0 - r * (0.5 * x - r * (2.0 * x * x + 1.0) / 6.0))
}
