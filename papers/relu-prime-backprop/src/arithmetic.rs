//! Layers in low-precision arithmetic. Every pre-activation is summed in input order with the bias
//! last, regardless of the SIMD width.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::widest_call;
use harness_numerics::real::Real;
use serde::Deserialize;

/// A simulated number format, defined by the rounding that it adds to the hardware's.
pub trait Arithmetic: Copy {
    /// The hardware type used for calculation.
    type Number: Real;

    /// Rounds the result of a product or sum within a layer.
    #[must_use]
    #[inline(always)]
    fn calculated(self, value: Self::Number) -> Self::Number {
        value
    }

    /// Rounds a stored value: a weight, bias, input or pre-activation.
    #[must_use]
    #[inline(always)]
    fn kept(self, value: Self::Number) -> Self::Number {
        value
    }

    /// Rounds a slice of values for storage.
    fn kept_all(self, values: &[f64]) -> Vec<Self::Number> {
        values
            .iter()
            .map(|value| self.kept(Self::Number::from_f64(*value)))
            .collect()
    }
}

/// Double precision (f64).
#[derive(Clone, Copy, Debug)]
pub struct Double;

/// Single precision (f32).
#[derive(Clone, Copy, Debug)]
pub struct Single;

/// Half precision (f16), with all sums including the bias in f32. Values beyond ±65504 do not
/// overflow.
#[derive(Clone, Copy, Debug)]
pub struct Half;

/// A format with a t-bit significand and unbounded exponent.
///
/// `T` must have at least 2t + 2 bits so that double rounding is harmless, which allows t ≤ 11 in
/// f32 and t ≤ 25 in f64.
#[derive(Clone, Copy, Debug)]
pub struct FewBits<T> {
    /// 2^(p−t) + 1, where T has p bits.
    splitter: T,
}

impl Arithmetic for Double {
    type Number = f64;
}

impl Arithmetic for Single {
    type Number = f32;
}

impl Arithmetic for Half {
    type Number = f32;

    #[inline(always)]
    fn kept(self, value: f32) -> f32 {
        /// 2⁻¹⁴, the smallest normal number.
        const SMALLEST: f32 = 6.103_515_6e-5;
        // Subnormal values are 2⁻²⁴ apart, as are f32 values between ½ and 1.
        let subnormal = (value + 0.75) - 0.75;
        let bits = value.to_bits();
        let normal = f32::from_bits((bits + 0x0FFF + ((bits >> 13) & 1)) & !0x1FFF);
        if value.abs() < SMALLEST {
            subnormal
        } else {
            normal
        }
    }
}

impl<T: Real> FewBits<T> {
    /// Creates the format with the given number of significand bits.
    pub fn new(bits: Bits) -> Self {
        let hardware_bits = if size_of::<T>() == 4 { 24 } else { 53 };
        let splitter = T::from_f64(libm::ldexp(1.0, hardware_bits - bits.0) + 1.0);
        Self { splitter }
    }
}

impl<T: Real> Arithmetic for FewBits<T> {
    type Number = T;

    /// Rounds by Veltkamp splitting.
    #[inline(always)]
    fn calculated(self, value: T) -> T {
        let product = value * self.splitter;
        product - (product - value)
    }

    #[inline(always)]
    fn kept(self, value: T) -> T {
        self.calculated(value)
    }
}

/// The number of significand bits t. It is either 2 to 25, so that products are exact before
/// rounding, or 53 for f64 itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "f64")]
pub struct Bits(pub(crate) i32);

impl Bits {
    /// The precision of f64.
    pub const DOUBLE: Self = Self(53);
}

impl TryFrom<f64> for Bits {
    type Error = String;

    fn try_from(value: f64) -> Result<Self, String> {
        (2..=25)
            .chain([53])
            .find(|bits| f64::from(*bits).to_bits() == value.to_bits())
            .map(Self)
            .ok_or_else(|| format!("expected an integer from 2 to 25, or 53, found {value}"))
    }
}

/// The number of inputs per mask, and of outputs accumulated together in registers. With fewer, the
/// compiler unrolls the loops instead of vectorising them.
const BLOCK: usize = 32;

/// Rows of inputs after a ReLU. About half of the entries are zero and are skipped, which does not
/// change any sum.
#[derive(Clone, Debug, Default)]
pub struct Inputs<T> {
    /// The rows, each zero-padded to full blocks.
    blocks: Vec<[T; BLOCK]>,
    /// For each block, a bit mask of its positive entries.
    masks: Vec<u32>,
    width: usize,
}

impl<T: Real> Inputs<T> {
    /// Replaces the contents with rows of the given width.
    pub fn read(&mut self, rows: &[T], width: usize) {
        self.width = width;
        widest_call(
            #[inline(always)]
            || {
                self.blocks.clear();
                if width.is_multiple_of(BLOCK) {
                    self.blocks.extend_from_slice(rows.as_chunks().0);
                } else {
                    let length = width.next_multiple_of(BLOCK);
                    let count = rows.len() / width * length / BLOCK;
                    self.blocks.resize(count, [T::ZERO; BLOCK]);
                    let filled = self.blocks.as_flattened_mut().chunks_exact_mut(length);
                    for (filled, row) in filled.zip(rows.chunks_exact(width)) {
                        filled[..width].copy_from_slice(row);
                    }
                }

                self.masks.clear();
                for block in &self.blocks {
                    let mut mask = 0;
                    for (index, value) in block.iter().enumerate() {
                        mask |= u32::from(*value > T::ZERO) << index;
                    }
                    self.masks.push(mask);
                }
            },
        );
    }
}

/// One input's weights for a block of outputs, zero-padded. The alignment keeps SIMD vectors within
/// a cache line.
#[repr(align(32))]
struct Weights<T>([T; BLOCK]);

/// Computes the pre-activations out ← inputs · weights + bias, of shape rows × outputs. The weights
/// are row-major, inputs × outputs. All arguments must already be rounded by
/// [`kept`](Arithmetic::kept).
pub fn affine<A: Arithmetic>(
    arithmetic: A,
    inputs: &Inputs<A::Number>,
    weights: &[A::Number],
    bias: &[A::Number],
    out: &mut [A::Number],
) {
    let columns = bias.len();
    let blocks = inputs.width.div_ceil(BLOCK);
    let mut packed = Vec::new();
    for (start, bias) in (0..).step_by(BLOCK).zip(bias.chunks(BLOCK)) {
        let rows = weights.chunks_exact(columns);
        packed.clear();
        packed.extend(rows.map(|row| Weights(zero_padded(&row[start..start + bias.len()]))));
        let count = bias.len();
        let bias = zero_padded(bias);

        widest_call(
            #[inline(always)]
            || {
                let rows = inputs.blocks.chunks_exact(blocks);
                let rows = rows.zip(inputs.masks.chunks_exact(blocks));
                for ((row, masks), out) in rows.zip(out.chunks_exact_mut(columns)) {
                    let mut sums = sums(arithmetic, row, masks, &packed);
                    for (sum, bias) in sums.iter_mut().zip(&bias) {
                        *sum = arithmetic.kept(*sum + *bias);
                    }
                    match out[start..].first_chunk_mut() {
                        Some(block) => *block = sums,
                        None => out[start..].copy_from_slice(&sums[..count]),
                    }
                }
            },
        );
    }
}

/// Zero-pads up to one block of values.
#[inline(always)]
fn zero_padded<T: Real>(values: &[T]) -> [T; BLOCK] {
    values.first_chunk().copied().unwrap_or_else(|| {
        let mut block = [T::ZERO; BLOCK];
        block[..values.len()].copy_from_slice(values);
        block
    })
}

/// Returns Σ input · weights over one row's positive inputs, in order.
#[inline(always)]
fn sums<A: Arithmetic>(
    arithmetic: A,
    row: &[[A::Number; BLOCK]],
    masks: &[u32],
    weights: &[Weights<A::Number>],
) -> [A::Number; BLOCK] {
    let mut sums = [A::Number::ZERO; BLOCK];
    for ((block, mask), weights) in row.iter().zip(masks).zip(weights.chunks(BLOCK)) {
        let mut remaining = *mask;
        while remaining != 0 {
            let index = remaining.trailing_zeros() as usize;
            remaining &= remaining - 1;
            for (sum, weight) in sums.iter_mut().zip(&weights[index].0) {
                let product = arithmetic.calculated(block[index] * *weight);
                *sum = arithmetic.calculated(*sum + product);
            }
        }
    }
    sums
}

#[cfg(test)]
mod tests {
    #![expect(clippy::float_cmp, reason = "rounded numbers are exact, to the bit")]

    use harness_numerics::random::uniform;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;

    #[test]
    fn short_formats_round_as_an_independent_library() {
        let unit = libm::ldexpf(1.0, -25);
        let half = libm::ldexpf(1.0, -11);
        for (value, expected) in [
            (unit, 0.0),
            (1.0001 * unit, 2.0 * unit),
            (3.0 * unit, 4.0 * unit),
            (1.0 + half, 1.0),
            (1.0 + 3.0 * half, 1.0 + 4.0 * half),
        ] {
            assert_eq!(Half.kept(value), expected);
        }
        let (single, double) = (FewBits::new(Bits(24)), FewBits::new(Bits::DOUBLE));
        let (in_single, in_double) = (FewBits::<f32>::new(Bits(10)), FewBits::new(Bits(10)));
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        for _ in 0..100_000 {
            let size = libm::exp2(uniform(&mut rng, -30.0, 15.9)) as f32;
            for value in [size, -size] {
                assert_eq!(Half.kept(value), half::f16::from_f32(value).to_f32());
                let fine = f64::from(value) * 1.234_567_89;
                assert_eq!(single.kept(fine), f64::from(fine as f32));
                assert_eq!(double.kept(fine), fine);
                let (a, b) = (in_single.kept(value), in_single.kept(value * 1.7 - 0.3));
                let (wide_a, wide_b) = (f64::from(a), f64::from(b));
                for (actual, expected) in [(a + b, wide_a + wide_b), (a * b, wide_a * wide_b)] {
                    assert_eq!(f64::from(in_single.kept(actual)), in_double.kept(expected));
                }
            }
        }
    }

    #[test]
    fn a_layer_is_summed_in_its_order() {
        fn check<A: Arithmetic>(arithmetic: A, [rows, width, columns]: [usize; 3]) {
            let mut rng = ChaCha8Rng::seed_from_u64(2);
            let mut draw = |count| -> Vec<A::Number> {
                let mut number = || A::Number::from_f64(uniform(&mut rng, -1.0, 1.0));
                (0..count).map(|_| arithmetic.kept(number())).collect()
            };
            let (before, weights) = (draw(rows * width), draw(width * columns));
            let (bias, mut out) = (draw(columns), draw(rows * columns));
            let mut inputs = Inputs::default();
            inputs.read(&before, width);
            affine(arithmetic, &inputs, &weights, &bias, &mut out);
            for (index, actual) in out.iter().enumerate() {
                let (row, column) = (index / columns, index % columns);
                let mut sum = A::Number::ZERO;
                for k in 0..width {
                    let product = before[row * width + k] * weights[k * columns + column];
                    if before[row * width + k] > A::Number::ZERO {
                        sum = arithmetic.calculated(sum + arithmetic.calculated(product));
                    }
                }
                assert!(*actual == arithmetic.kept(sum + bias[column]));
            }
        }
        for shape in [[11, 5, 43], [3, 70, 32], [4, 64, 64]] {
            check(Double, shape);
            check(Half, shape);
            check(FewBits::<f32>::new(Bits(10)), shape);
            check(FewBits::<f64>::new(Bits(10)), shape);
        }
    }
}
