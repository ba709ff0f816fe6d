//! Fast bulk Gaussian sampling, which dominates the cost of randomised smoothing.
#![expect(
    clippy::inline_always,
    reason = "compiled for wider vectors by `fill_normal`"
)]

use std::f32::consts::{FRAC_PI_2, LN_2};

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;
use rand::Rng;

const BLOCK: usize = 128;

/// Fills `out` with independent standard normal samples by the Box–Muller transform (1958), in
/// single precision. Eight random bytes give an angle and a radius of at most 6.7, and hence two
/// samples.
pub fn fill_normal<T: Real>(rng: &mut impl Rng, out: &mut [T]) {
    let mut bytes = [[0; 4]; BLOCK];
    let mut values = [0.0; BLOCK];
    for block in out.chunks_mut(BLOCK) {
        rng.fill_bytes(bytes.as_flattened_mut());
        let (radii, angles) = bytes.split_at(BLOCK / 2);
        let (first, second) = values.split_at_mut(BLOCK / 2);
        vectorised_call(
            #[inline(always)]
            || {
                let draws = radii.iter().zip(angles);
                for ((x, y), (radius, angle)) in first.iter_mut().zip(&mut *second).zip(draws) {
                    let (cosine, sine) = cos_sin(i32::from_le_bytes(*angle) as f32);
                    let radius = box_muller_radius(i32::from_le_bytes(*radius) as f32);
                    (*x, *y) = (radius * cosine, radius * sine);
                }
            },
        );

        for (out, value) in block.iter_mut().zip(values) {
            *out = T::from_f64(f64::from(value));
        }
    }
}

/// Returns √(−2 ln u) for u = (|draw| + ½)/2³¹.
#[inline(always)]
fn box_muller_radius(draw: f32) -> f32 {
    // |draw| + ½ = 2^exponent · m with m from √½ to √2.
    let bits = (draw.abs() + 0.5).to_bits().cast_signed();
    let exponent = (bits - 0.5_f32.sqrt().to_bits().cast_signed()) >> 23;
    let m = f32::from_bits((bits - (exponent << 23)).cast_unsigned());

    // ln m = 2 artanh s.
    let s = (m - 1.0) / (m + 1.0);
    let z = s * s;
    let logarithm =
        2.0 * s * (1.0 + z * (1.0 / 3.0 + z * (0.2 + z * (1.0 / 7.0 + z * (1.0 / 9.0)))));
    let minus_logarithm = (31 - exponent) as f32 * LN_2 - logarithm;
    (2.0 * minus_logarithm.abs()).sqrt()
}

/// Returns the cosine and sine of `turn`/2³² full turns.
#[inline(always)]
fn cos_sin(turn: f32) -> (f32, f32) {
    // Evaluate the Taylor series at a quarter of the angle, then double the angle twice.
    let x = turn * (FRAC_PI_2 / 4_294_967_296.0);
    let z = x * x;
    let sine = x * (1.0 - z * (1.0 / 6.0 - z * (1.0 / 120.0 - z * (1.0 / 5040.0))));
    let cosine = 1.0 - z * (0.5 - z * (1.0 / 24.0 - z * (1.0 / 720.0 - z * (1.0 / 40_320.0))));
    let double = |(c, s): (f32, f32)| (c * c - s * s, 2.0 * c * s);
    double(double((cosine, sine)))
}
