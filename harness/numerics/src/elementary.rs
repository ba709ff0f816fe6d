//! Portable elementary functions.
//!
//! Every function is a fixed sequence of `f64` additions, multiplications, divisions and selects,
//! without branches, lookup tables or FMA. It therefore gives the same bits on every CPU, in scalar
//! and vectorised code. The slice versions use the widest SIMD available.
//!
//! The maximum differences from `libm` on dense samples, in units in the last place (ulp), are:
//! `exp` 1, `ln` 0, `log1p` 1, `sigmoid` 2, `softplus` 3, `tanh` 4. For the first three, `libm`
//! itself is accurate to within 1 ulp. The tests assert these bounds.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use crate::kernels::widest_call;

/// 1.5 · 2⁵². Adding it rounds to an integer, which ends up in the low bits of the mantissa.
const ROUNDER: f64 = 6_755_399_441_055_744.0;
const LOG2_E: f64 = std::f64::consts::LOG2_E;
/// The leading 33 bits of ln 2, so that its product with an exponent is exact.
const LN2_HIGH: f64 = 0.693_147_180_485_539_1;
/// The remainder ln 2 − `LN2_HIGH`.
const LN2_LOW: f64 = 7.440_617_110_012_397e-11;
/// The threshold below which eˣ is treated as subnormal.
const EXP_SUBNORMAL: f64 = -708.0;

/// Reduces x = k ln 2 + r with |r| ≤ ln 2 / 2. Returns (k, k as integer bits, eʳ − 1).
#[inline(always)]
fn reduce(x: f64) -> (f64, u64, f64) {
    let (k, bits, r) = split(x);
    (k, bits, small_exp_m1(r))
}

/// Splits x = k ln 2 + r with |r| ≤ ln 2 / 2. Returns (k, k as integer bits, r).
#[inline(always)]
fn split(x: f64) -> (f64, u64, f64) {
    let shifted = x * LOG2_E + ROUNDER;
    let k = shifted - ROUNDER;
    let bits = shifted.to_bits().wrapping_sub(ROUNDER.to_bits());
    (k, bits, (x - k * LN2_HIGH) - k * LN2_LOW)
}

/// Returns eʳ − 1 for |r| ≤ ln 2 / 2.
#[inline(always)]
fn small_exp_m1(r: f64) -> f64 {
    // (eʳ − 1 − r)/r² interpolated at ten Chebyshev nodes; relative error of eʳ below 2e-17.
    const C: [f64; 10] = [
        0.5,
        0.166_666_666_666_666_69,
        0.041_666_666_666_623_99,
        0.008_333_333_333_330_051,
        0.001_388_888_891_728_179_4,
        0.000_198_412_698_631_059_68,
        2.480_152_119_021_773e-5,
        2.755_726_837_868_419_2e-6,
        2.762_013_871_973_399_4e-7,
        2.510_042_415_700_506_7e-8,
    ];

    let r2 = r * r;
    let r4 = r2 * r2;
    let low = (C[0] + C[1] * r) + (C[2] + C[3] * r) * r2;
    let high = (C[4] + C[5] * r) + (C[6] + C[7] * r) * r2;
    let quotient = low + (high + (C[8] + C[9] * r) * r4) * r4;
    r + r2 * quotient
}

/// Returns 2ᵏ from the low bits of k, for −1022 ≤ k ≤ 1023.
#[inline(always)]
const fn power_of_two(k: u64) -> f64 {
    f64::from_bits(k.wrapping_add(1023) << 52)
}

/// Returns eˣ. The result overflows to infinity above 709.78…, is subnormal (rounded once) below
/// −708.40…, and is 0 below −745.13…. NaN propagates.
#[inline(always)]
pub fn exp(x: f64) -> f64 {
    let bounded = if x > 710.0 { 710.0 } else { x };
    let bounded = if bounded < -746.0 { -746.0 } else { bounded };
    let (k, bits, fraction) = reduce(bounded);
    // Scale in two steps, since 2ᵏ itself may be out of range.
    let half = (k * 0.5 + ROUNDER)
        .to_bits()
        .wrapping_sub(ROUNDER.to_bits());
    let value = (1.0 + fraction) * power_of_two(half) * power_of_two(bits.wrapping_sub(half));
    if x.is_nan() { x } else { value }
}

/// Returns eˣ for x ≤ 0, flushing subnormal results to 0. Cheaper than [`exp`].
#[inline(always)]
pub fn exp_of_nonpositive(x: f64) -> f64 {
    let (_, bits, fraction) = reduce(x);
    assemble_nonpositive(x, bits, fraction)
}

/// Returns eˣ for x ≤ 0 from the results of [`reduce`].
#[inline(always)]
fn assemble_nonpositive(x: f64, bits: u64, fraction: f64) -> f64 {
    let value = f64::from_bits((1.0 + fraction).to_bits().wrapping_add(bits << 52));
    let value = if x < EXP_SUBNORMAL { 0.0 } else { value };
    if x.is_nan() { x } else { value }
}

/// Returns the natural logarithm: −∞ at 0 and NaN for negative x. Subnormal x is supported.
#[inline(always)]
pub fn ln(x: f64) -> f64 {
    const TWO_TO_54: f64 = 18_014_398_509_481_984.0;
    const TWO_TO_52: f64 = 4_503_599_627_370_496.0;
    const SQRT_HALF_BITS: u64 = 0x3fe6_a09e_0000_0000;
    // Coefficients of (ln(1+f) − f + f²/2)/s − f²/2 in s² for s = f/(2+f): Sun's fdlibm, e_log.c.
    const L: [f64; 7] = [
        0.666_666_666_666_673_5,
        0.399_999_999_994_094_2,
        0.285_714_287_436_623_9,
        0.222_221_984_321_497_84,
        0.181_835_721_616_180_5,
        0.153_138_376_992_093_73,
        0.147_981_986_051_165_86,
    ];
    const LN2_HIGH: f64 = 0.693_147_180_369_123_8;
    const LN2_LOW: f64 = 1.908_214_929_270_587_7e-10;

    let subnormal = x < f64::MIN_POSITIVE;
    let scaled = if subnormal { x * TWO_TO_54 } else { x };
    let shifted = scaled
        .to_bits()
        .wrapping_add(1.0_f64.to_bits() - SQRT_HALF_BITS);
    // The biased exponent, turned into a float through the low bits of 2⁵² + exponent.
    let biased = f64::from_bits(TWO_TO_52.to_bits() | (shifted >> 52)) - TWO_TO_52;
    let k = biased - if subnormal { 1077.0 } else { 1023.0 };
    let f = f64::from_bits((shifted & 0x000f_ffff_ffff_ffff) + SQRT_HALF_BITS) - 1.0;

    let half_square = 0.5 * f * f;
    let s = f / (2.0 + f);
    let z = s * s;
    let w = z * z;
    let even = w * (L[1] + w * (L[3] + w * L[5]));
    let odd = z * (L[0] + w * (L[2] + w * (L[4] + w * L[6])));
    let tail = s * (half_square + (odd + even)) + k * LN2_LOW;
    let value = k * LN2_HIGH - ((half_square - tail) - f);

    let value = if x < f64::INFINITY { value } else { x };
    let value = if x == 0.0 { f64::NEG_INFINITY } else { value };
    if x < 0.0 { f64::NAN } else { value }
}

/// Returns ln(1 + x), accurately even for small x.
#[inline(always)]
pub fn log1p(x: f64) -> f64 {
    let sum = 1.0 + x;
    let lost = (x - (sum - 1.0)) / sum;
    let regular = sum > 0.0 && x < f64::INFINITY;
    ln(sum) + if regular { lost } else { 0.0 }
}

/// Returns the logistic function 1/(1 + e⁻ˣ). It is accurate in both tails, and 0 below −708.
#[inline(always)]
pub fn sigmoid(x: f64) -> f64 {
    let decayed = exp_of_nonpositive(-x.abs());
    (if x < 0.0 { decayed } else { 1.0 }) / (1.0 + decayed)
}

/// Writes the [`sigmoid`] of each input to `out`, with the same bits, for inlining into a vectorised
/// loop.
///
/// The function is one long dependency chain, of which a processor overlaps only about two. Three
/// loops with short chains keep its arithmetic units busy.
#[inline(always)]
pub fn sigmoids(inputs: &[f64], out: &mut [f64]) {
    for (out, x) in out.iter_mut().zip(inputs) {
        *out = split(-x.abs()).2;
    }
    for (out, _) in out.iter_mut().zip(inputs) {
        *out = small_exp_m1(*out);
    }
    for (out, x) in out.iter_mut().zip(inputs) {
        let decayed = assemble_nonpositive(-x.abs(), split(-x.abs()).1, *out);
        *out = (if *x < 0.0 { decayed } else { 1.0 }) / (1.0 + decayed);
    }
}

/// Returns ln(1 + eˣ) without overflow.
#[inline(always)]
pub fn softplus(x: f64) -> f64 {
    let positive = if x > 0.0 { x } else { 0.0 };
    positive + log1p(exp_of_nonpositive(-x.abs()))
}

/// Returns the hyperbolic tangent.
#[inline(always)]
pub fn tanh(x: f64) -> f64 {
    let (power, r) = tanh_argument(x);
    assemble_tanh(x, power, small_exp_m1(r))
}

/// Splits 2|x| = k ln 2 + r, and returns 2ᵏ and r.
#[inline(always)]
fn tanh_argument(x: f64) -> (f64, f64) {
    // Above 22 the result rounds to exactly 1.
    let size = if x.abs() > 22.0 { 22.0 } else { x.abs() };
    let (_, bits, r) = split(2.0 * size);
    (power_of_two(bits), r)
}

/// Returns tanh x from 2ᵏ and eʳ − 1.
#[inline(always)]
fn assemble_tanh(x: f64, power: f64, fraction: f64) -> f64 {
    let growth = power * fraction + (power - 1.0);
    (growth / (growth + 2.0)).copysign(x)
}

/// Applies [`tanh`] elementwise, with the same bits as the scalar function.
pub fn tanh_in_place(values: &mut [f64]) {
    in_stages(values, tanh_argument, small_exp_m1, assemble_tanh);
}

/// Replaces each x by `assemble(x, p, series(r))`, where (p, r) = `reduce(x)`. Each stage has its own
/// loop, for the reason given at [`sigmoids`].
#[inline]
pub(crate) fn in_stages<T: Copy + Default>(
    values: &mut [T],
    reduce: impl Fn(T) -> (T, T),
    series: impl Fn(T) -> T,
    assemble: impl Fn(T, T, T) -> T,
) {
    const BLOCK: usize = 160;
    const MIN_LENGTH: usize = 64;
    widest_call(
        #[inline(always)]
        || {
            if values.len() < MIN_LENGTH {
                for x in &mut *values {
                    let (power, r) = reduce(*x);
                    *x = assemble(*x, power, series(r));
                }
                return;
            }

            let mut powers = [T::default(); BLOCK];
            let mut terms = [T::default(); BLOCK];
            // With blocks of a constant length, the compiler would unroll the loops and merge them again.
            for block in values.chunks_mut(BLOCK) {
                let (powers, terms) = (&mut powers[..block.len()], &mut terms[..block.len()]);
                for index in 0..block.len() {
                    (powers[index], terms[index]) = reduce(block[index]);
                }
                for term in &mut *terms {
                    *term = series(*term);
                }
                for index in 0..block.len() {
                    block[index] = assemble(block[index], powers[index], terms[index]);
                }
            }
        },
    );
}

macro_rules! slice_form {
    ($(#[$doc:meta])* $name:ident = $function:path) => {
        $(#[$doc])*
        pub fn $name(values: &mut [f64]) {
            widest_call(
                #[inline(always)]
                || {
                    for value in &mut *values {
                        *value = $function(*value);
                    }
                },
            );
        }
    };
}

slice_form! {
    /// Applies [`exp`] elementwise, with the same bits as the scalar function.
    exp_in_place = exp
}
slice_form! {
    /// Applies [`ln`] elementwise, with the same bits as the scalar function.
    ln_in_place = ln
}
slice_form! {
    /// Applies [`log1p`] elementwise, with the same bits as the scalar function.
    log1p_in_place = log1p
}
slice_form! {
    /// Applies [`sigmoid`] elementwise, with the same bits as the scalar function.
    sigmoid_in_place = sigmoid
}
slice_form! {
    /// Applies [`softplus`] elementwise, with the same bits as the scalar function.
    softplus_in_place = softplus
}
