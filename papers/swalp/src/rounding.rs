//! Stochastic and nearest rounding to fixed point and block floating point.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::iter::repeat;

use harness_numerics::kernels::widest_call;
use harness_numerics::real::Real;
use rand::Rng;
use serde::Deserialize;

use crate::column_maxima::{column_maxima, joined_width};
use crate::words::Words;

/// A rounding mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Rounding {
    /// Rounds up or down at random, without bias.
    Stochastic,
    /// Rounds to the nearest value. Ties go up in fixed point, and to even in block floating point.
    Nearest,
    /// Does not round.
    None,
}

/// The quantisation gap δ, a power of two from 10⁻¹⁸ to 1024.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(try_from = "f64")]
pub(crate) struct Spacing(pub(crate) f64);

impl TryFrom<f64> for Spacing {
    type Error = String;

    fn try_from(value: f64) -> Result<Self, String> {
        let is_power = value.is_normal() && value.to_bits() << 12 == 0;
        if is_power && (1e-18..=1024.0).contains(&value) {
            Ok(Self(value))
        } else {
            Err(format!("{value} is not a power of two from 1e-18 to 1024"))
        }
    }
}

/// The multiples of a spacing δ, a power of two, from −limit to limit − δ.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Grid {
    /// The quantisation gap δ.
    pub spacing: f64,
    /// The bound on the magnitude, which may be infinite.
    pub limit: f64,
}

impl Grid {
    /// Returns the fixed-point numbers of W bits: δ·k for −2^(W−1) ≤ k < 2^(W−1).
    pub fn word(spacing: f64, bits: u32) -> Self {
        let limit = spacing * power_of_two(bits as i32 - 1);
        Self { spacing, limit }
    }

    /// Returns the grid point nearest to `value`.
    pub fn nearest(&self, value: f64) -> f64 {
        let point = self.spacing * (value / self.spacing + 0.5).floor();
        point.clamp(-self.limit, self.limit - self.spacing)
    }
}

/// The operations that rounding needs in single and double precision.
pub trait Number: Real {
    /// Rounds down to an integer.
    #[must_use]
    fn floor(self) -> Self;
    /// Rounds to the nearest integer, with ties to even.
    #[must_use]
    fn round_ties_even(self) -> Self;
    /// Returns 1/2ᵏ for a power of two 2ᵏ. Both must be normal numbers.
    #[must_use]
    fn inverse_power(self) -> Self;
    /// Converts the high bits of a random word to a uniform sample from [0, 1).
    fn unit(word: u32) -> Self;
}

impl Number for f64 {
    #[inline(always)]
    fn floor(self) -> Self {
        self.floor()
    }

    #[inline(always)]
    fn round_ties_even(self) -> Self {
        self.round_ties_even()
    }

    #[inline(always)]
    fn inverse_power(self) -> Self {
        Self::from_bits((2046 << 52) - self.to_bits())
    }

    #[inline(always)]
    fn unit(word: u32) -> Self {
        Self::from((word >> 1).cast_signed()) * (1.0 / 2_147_483_648.0)
    }
}

impl Number for f32 {
    #[inline(always)]
    fn floor(self) -> Self {
        self.floor()
    }

    #[inline(always)]
    fn round_ties_even(self) -> Self {
        self.round_ties_even()
    }

    #[inline(always)]
    fn inverse_power(self) -> Self {
        Self::from_bits((254 << 23) - self.to_bits())
    }

    #[inline(always)]
    fn unit(word: u32) -> Self {
        (word >> 8).cast_signed() as Self * (1.0 / 16_777_216.0)
    }
}

/// A quantiser for vectors, with its own random generator.
#[derive(Clone, Debug)]
pub struct Rounder<T> {
    rounding: Rounding,
    words: Words,
    spacings: Vec<T>,
}

impl<T: Number> Rounder<T> {
    /// Creates a quantiser seeded from `rng`.
    pub fn new(rounding: Rounding, mut rng: impl Rng) -> Self {
        Self {
            rounding,
            words: Words::new(&mut rng),
            spacings: Vec::new(),
        }
    }

    /// Rounds a block to W-bit block floating point: to integer multiples of 2^(E+2−W), where E is
    /// the exponent of its largest magnitude. A block of zeros is unchanged.
    pub fn block(&mut self, bits: u32, values: &mut [T]) {
        if self.rounding == Rounding::None {
            return;
        }

        widest_call(
            #[inline(always)]
            || {
                column_maxima(values, 1, &mut self.spacings);
                let spacings = repeat(block_spacing(bits, self.spacings[0]));
                self.apply(
                    &spacings,
                    values.len(),
                    T::from_f64(word_end(bits)),
                    true,
                    values,
                );
            },
        );
    }

    /// Rounds each column of a row-major matrix as a separate block.
    pub fn columns(&mut self, bits: u32, columns: usize, values: &mut [T]) {
        if self.rounding == Rounding::None {
            return;
        }

        let mut spacings = std::mem::take(&mut self.spacings);
        widest_call(
            #[inline(always)]
            || {
                column_maxima(values, columns, &mut spacings);
                for spacing in &mut spacings {
                    *spacing = block_spacing(bits, *spacing);
                }

                let width = joined_width(columns);
                while spacings.len() < width {
                    spacings.extend_from_within(..);
                }
                let end = T::from_f64(word_end(bits));
                self.apply(&spacings.iter().copied(), width, end, true, values);
            },
        );
        self.spacings = spacings;
    }

    /// Rounds rows of `width` numbers to k times their spacings, with −`end` ≤ k < `end`.
    #[inline(always)]
    fn apply(
        &mut self,
        spacings: &(impl Iterator<Item = T> + Clone),
        width: usize,
        end: T,
        ties_to_even: bool,
        values: &mut [T],
    ) {
        match self.rounding {
            Rounding::None => {}
            Rounding::Nearest => {
                for row in values.chunks_mut(width) {
                    for (value, spacing) in row.iter_mut().zip(spacings.clone()) {
                        let scaled = *value * spacing.inverse_power();
                        let even = scaled.round_ties_even();
                        let up = (scaled + T::from_f64(0.5)).floor();
                        *value = spacing * clamped(if ties_to_even { even } else { up }, end);
                    }
                }
            }
            Rounding::Stochastic => {
                let words = self.words.take(values.len());
                for (row, words) in values.chunks_mut(width).zip(words.chunks(width)) {
                    let row = row.iter_mut().zip(words);
                    for ((value, word), spacing) in row.zip(spacings.clone()) {
                        let scaled = *value * spacing.inverse_power();
                        let below = scaled.floor();
                        // −1 where the random number is smaller than the fraction, else 0.
                        let up = (T::unit(*word) - (scaled - below)).floor();
                        *value = spacing * clamped(below - up, end);
                    }
                }
            }
        }
    }
}

impl Rounder<f64> {
    /// Rounds each value to a neighbouring grid point, saturating at the ends. Inline this into a
    /// vectorised loop.
    #[inline(always)]
    pub fn onto_grid(&mut self, grid: &Grid, values: &mut [f64]) {
        let end = grid.limit / grid.spacing;
        self.apply(&repeat(grid.spacing), values.len(), end, false, values);
    }
}

/// Clamps an integer to the range from −`end` to `end` − 1.
#[inline(always)]
fn clamped<T: Number>(integer: T, end: T) -> T {
    let integer = if integer < -end { -end } else { integer };
    let last = end - T::ONE;
    if integer > last { last } else { integer }
}

fn power_of_two(exponent: i32) -> f64 {
    libm::ldexp(1.0, exponent)
}

/// Returns 2^(W−1).
fn word_end(bits: u32) -> f64 {
    power_of_two(bits as i32 - 1)
}

/// Returns 2^(E+2−W) for E = ⌊log₂ largest⌋, clamped to [−100, 127]. An 8-bit exponent reaches
/// lower, but the reciprocal of the spacing would overflow in single precision.
#[inline(always)]
fn block_spacing<T: Number>(bits: u32, largest: T) -> T {
    let exponent = (largest.to_f64().to_bits() >> 52) as i32 - 1023;
    let exponent = exponent.clamp(-100, 127) + 2 - bits as i32;
    T::from_f64(f64::from_bits(((exponent + 1023) as u64) << 52))
}
