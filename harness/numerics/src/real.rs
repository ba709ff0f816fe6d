//! A trait for code that is generic over `f32` and `f64`.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::fmt::Debug;
use std::ops::{Add, AddAssign, Div, Mul, MulAssign, Neg, Sub, SubAssign};

use crate::elementary;
use crate::kernels::widest_call;
use crate::products::{View, dispatch};

/// `f32` or `f64`, with arithmetic and elementary functions that give the same bits in every loop
/// and on every CPU.
pub trait Real:
    Copy
    + Debug
    + PartialOrd
    + Add<Output = Self>
    + Sub<Output = Self>
    + Mul<Output = Self>
    + Div<Output = Self>
    + Neg<Output = Self>
    + AddAssign
    + SubAssign
    + MulAssign
    + Default
    + Send
    + Sync
    + 'static
{
    /// Zero.
    const ZERO: Self;
    /// One.
    const ONE: Self;
    /// Rounds to this precision.
    #[must_use]
    fn from_f64(value: f64) -> Self;
    /// Converts exactly to `f64`.
    fn to_f64(self) -> f64;
    /// Returns the correctly rounded square root.
    #[must_use]
    fn sqrt(self) -> Self;
    /// Returns the absolute value.
    #[must_use]
    fn abs(self) -> Self;
    /// Returns the hyperbolic tangent.
    #[must_use]
    fn tanh(self) -> Self;
    /// Returns eˣ.
    #[must_use]
    fn exp(self) -> Self;
    /// Returns the natural logarithm.
    #[must_use]
    fn ln(self) -> Self;

    /// Implements [`add_product`](crate::products::add_product). `f32` and `f64` override it with a
    /// SIMD version.
    #[doc(hidden)]
    fn add_product(left: View<'_, Self>, right: &[Self], columns: usize, out: &mut [Self]) {
        for (i, sums) in out.chunks_exact_mut(columns).enumerate() {
            for (k, entries) in right.chunks_exact(columns).enumerate() {
                let factor = left.entries[i * left.row_stride + k * left.column_stride];
                for (sum, entry) in sums.iter_mut().zip(entries) {
                    *sum += factor * *entry;
                }
            }
        }
    }

    /// Applies [`Real::tanh`] elementwise, using the widest SIMD available.
    fn tanh_in_place(values: &mut [Self]) {
        widest_call(
            #[inline(always)]
            || {
                for value in &mut *values {
                    *value = value.tanh();
                }
            },
        );
    }

    /// Applies [`Real::exp`] elementwise, using the widest SIMD available.
    fn exp_in_place(values: &mut [Self]) {
        widest_call(
            #[inline(always)]
            || {
                for value in &mut *values {
                    *value = value.exp();
                }
            },
        );
    }
}

impl Real for f64 {
    const ZERO: Self = 0.0;
    const ONE: Self = 1.0;

    // Not inlined, so that it is compiled here and not in every paper.
    #[inline(never)]
    fn add_product(left: View<'_, Self>, right: &[Self], columns: usize, out: &mut [Self]) {
        dispatch::double::add_product(left, right, columns, out);
    }

    #[inline(always)]
    fn from_f64(value: f64) -> Self {
        value
    }

    #[inline(always)]
    fn to_f64(self) -> f64 {
        self
    }

    #[inline(always)]
    fn sqrt(self) -> Self {
        self.sqrt()
    }

    #[inline(always)]
    fn abs(self) -> Self {
        self.abs()
    }

    #[inline(always)]
    fn tanh(self) -> Self {
        elementary::tanh(self)
    }

    fn tanh_in_place(values: &mut [Self]) {
        elementary::tanh_in_place(values);
    }

    #[inline(always)]
    fn exp(self) -> Self {
        elementary::exp(self)
    }

    #[inline(always)]
    fn ln(self) -> Self {
        elementary::ln(self)
    }
}

impl Real for f32 {
    const ZERO: Self = 0.0;
    const ONE: Self = 1.0;

    // Not inlined, so that it is compiled here and not in every paper.
    #[inline(never)]
    fn add_product(left: View<'_, Self>, right: &[Self], columns: usize, out: &mut [Self]) {
        dispatch::single::add_product(left, right, columns, out);
    }

    #[inline(always)]
    fn from_f64(value: f64) -> Self {
        value as Self
    }

    #[inline(always)]
    fn to_f64(self) -> f64 {
        f64::from(self)
    }

    #[inline(always)]
    fn sqrt(self) -> Self {
        self.sqrt()
    }

    #[inline(always)]
    fn abs(self) -> Self {
        self.abs()
    }

    #[inline(always)]
    fn tanh(self) -> Self {
        tanh_single(self)
    }

    fn tanh_in_place(values: &mut [Self]) {
        elementary::in_stages(values, tanh_argument, small_exp_m1, assemble_tanh);
    }

    #[inline(always)]
    fn exp(self) -> Self {
        elementary::exp(f64::from(self)) as Self
    }

    #[inline(always)]
    fn ln(self) -> Self {
        elementary::ln(f64::from(self)) as Self
    }
}

/// Returns tanh x in single precision, without branches. The largest error observed over all
/// exponents is 3 ulp (1.6 · 10⁻⁷ absolute). NaN propagates.
#[inline(always)]
pub fn tanh_single(x: f32) -> f32 {
    let (power, r) = tanh_argument(x);
    assemble_tanh(x, power, small_exp_m1(r))
}

/// Splits 2|x| = k ln 2 + r, and returns 2ᵏ and r.
#[inline(always)]
fn tanh_argument(x: f32) -> (f32, f32) {
    /// 1.5 · 2²³. Adding it rounds to an integer, which ends up in the low bits of the mantissa.
    const ROUNDER: f32 = 12_582_912.0;
    /// The leading bits of ln 2, whose product with a small integer is exact. `LN2_LOW` is the
    /// remainder.
    const LN2_HIGH: f32 = 0.693_359_4;
    const LN2_LOW: f32 = -2.121_944_4e-4;

    // Above 9.02 the result rounds to exactly 1.
    let size = if x.abs() > 10.0 { 10.0 } else { x.abs() };
    let y = size + size;
    let shifted = y * std::f32::consts::LOG2_E + ROUNDER;
    let k = shifted - ROUNDER;
    let r = (y - k * LN2_HIGH) - k * LN2_LOW;
    let bits = shifted.to_bits().wrapping_sub(ROUNDER.to_bits());
    (f32::from_bits(bits.wrapping_add(127) << 23), r)
}

/// Returns eʳ − 1 for |r| ≤ ln 2 / 2.
#[inline(always)]
fn small_exp_m1(r: f32) -> f32 {
    // (eʳ − 1 − r)/r² interpolated at six Chebyshev nodes on |r| ≤ ln 2 / 2, then rounded to single
    // precision. Before rounding, the relative error of eʳ − 1 is 5.4e-10.
    const C: [f32; 6] = [
        0.5,
        0.166_666_67,
        0.041_666_467,
        0.008_333_310_5,
        0.001_393_364_2,
        0.000_198_909_81,
    ];

    let r2 = r * r;
    let low = C[0] + C[1] * r;
    let middle = C[2] + C[3] * r;
    let high = C[4] + C[5] * r;
    r + r2 * (low + r2 * (middle + r2 * high))
}

/// Returns tanh x from 2ᵏ and eʳ − 1.
#[inline(always)]
fn assemble_tanh(x: f32, power: f32, fraction: f32) -> f32 {
    let growth = power * fraction + (power - 1.0);
    (growth / (growth + 2.0)).copysign(x)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the error in ulps of the exact value.
    fn error_in_ulps(x: f32) -> f64 {
        let exact = libm::tanh(f64::from(x));
        let rounded = exact as f32;
        let ulp = f64::from(f32::from_bits(rounded.abs().to_bits() + 1)) - f64::from(rounded.abs());
        (f64::from(tanh_single(x)) - exact).abs() / ulp
    }

    #[test]
    fn tanh_is_accurate_over_all_magnitudes() {
        let mut worst: (f64, f32) = (0.0, 0.0);
        for bits in (0x0080_0000_u32..0x4140_0000).step_by(97) {
            let x = f32::from_bits(bits);
            let error = error_in_ulps(x);
            if error > worst.0 {
                worst = (error, x);
            }
        }
        assert!(worst.0 <= 3.0, "{worst:?}");
        assert!(worst.0 > 0.5, "the sample saw no rounding at all");
    }

    #[test]
    fn slices_of_any_length_have_the_bits_of_the_scalar_tanh() {
        for length in [0, 1, 63, 64, 160, 161, 333] {
            let values: Vec<f32> = (0..length).map(|i| 0.07 * i as f32 - 11.0).collect();
            let mut images = values.clone();
            f32::tanh_in_place(&mut images);
            let expected = values.iter().map(|x| tanh_single(*x).to_bits());
            assert!(expected.eq(images.iter().map(|y| y.to_bits())), "{length}");
        }
    }

    #[test]
    fn tanh_is_odd_bounded_and_passes_on_what_is_no_number() {
        for x in [0.0_f32, 1e-30, 0.1, 3.0, 8.9, 9.5, 1e30, f32::INFINITY] {
            assert_eq!(tanh_single(-x).to_bits(), (-tanh_single(x)).to_bits());
            assert!(tanh_single(x) <= 1.0);
        }
        assert_eq!(tanh_single(f32::INFINITY).to_bits(), 1.0_f32.to_bits());
        assert!(tanh_single(f32::NAN).is_nan());
    }
}
