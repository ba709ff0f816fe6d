//! Rounding to a coarse grid: fixed point and block floating point, stochastic or to the nearest.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::iter::repeat;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;
use rand::Rng;
use serde::Deserialize;

use crate::words::Words;

/// How a number between two grid points is rounded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Rounding {
    /// Up with the chance that makes the mean right.
    Stochastic,
    /// To the nearer one; a half goes up in fixed point, to even in block floating point.
    Nearest,
    /// Not at all.
    None,
}

/// δ: a power of two between 2⁻⁶⁰ and 2¹⁰.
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
    /// δ.
    pub spacing: f64,
    /// May be infinite.
    pub limit: f64,
}

impl Grid {
    /// The fixed-point numbers of so many bits: δ·k for −2^(W−1) ≤ k < 2^(W−1).
    pub fn word(spacing: f64, bits: u32) -> Self {
        let limit = spacing * power_of_two(bits as i32 - 1);
        Self { spacing, limit }
    }

    /// The grid point nearest to a number.
    pub fn nearest(&self, value: f64) -> f64 {
        let point = self.spacing * (value / self.spacing + 0.5).floor();
        point.clamp(-self.limit, self.limit - self.spacing)
    }
}

/// What rounding needs of single and double precision.
pub trait Number: Real {
    /// The largest whole number that is not above it.
    #[must_use]
    fn floor(self) -> Self;
    /// The nearest whole number; a half goes to the even one.
    #[must_use]
    fn round_ties_even(self) -> Self;
    /// The larger one; a number that is not one is the smaller.
    #[must_use]
    fn or_larger(self, other: Self) -> Self;
    /// 1/2ᵏ for a normal 2ᵏ whose inverse is normal.
    #[must_use]
    fn inverse_power(self) -> Self;
    /// Uniform on [0, 1), from the upper bits of a random word.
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
    fn or_larger(self, other: Self) -> Self {
        self.max(other)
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
    fn or_larger(self, other: Self) -> Self {
        self.max(other)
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

/// Rounds vectors, with random words of its own.
#[derive(Clone, Debug)]
pub struct Rounder<T> {
    rounding: Rounding,
    words: Words,
    spacings: Vec<T>,
}

impl<T: Number> Rounder<T> {
    /// Takes the seeds of its words from a random stream.
    pub fn new(rounding: Rounding, mut rng: impl Rng) -> Self {
        Self {
            rounding,
            words: Words::new(&mut rng),
            spacings: Vec::new(),
        }
    }

    /// Rounds a block in block floating point of W bits: to whole multiples of 2^(E+2−W), where E
    /// is the exponent of its largest entry. A block of zeros is left as it is.
    pub fn block(&mut self, bits: u32, values: &mut [T]) {
        vectorised_call(
            #[inline(always)]
            || {
                let mut largest = [T::ZERO; 8];
                let (blocks, rest) = values.as_chunks::<8>();
                for block in blocks {
                    for lane in 0..8 {
                        largest[lane] = largest[lane].or_larger(block[lane].abs());
                    }
                }
                let rest = rest.iter().map(|value| value.abs());
                let largest = largest.into_iter().chain(rest).fold(T::ZERO, T::or_larger);
                let spacings = repeat(block_spacing(bits, largest));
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

    /// Rounds every column of a row-major matrix as a block of its own.
    pub fn columns(&mut self, bits: u32, columns: usize, values: &mut [T]) {
        let mut spacings = std::mem::take(&mut self.spacings);
        spacings.clear();
        spacings.resize(columns, T::ZERO);
        vectorised_call(
            #[inline(always)]
            || {
                for row in values.chunks_exact(columns) {
                    for (largest, value) in spacings.iter_mut().zip(row) {
                        *largest = largest.or_larger(value.abs());
                    }
                }
                for spacing in &mut spacings {
                    *spacing = block_spacing(bits, *spacing);
                }
                let end = T::from_f64(word_end(bits));
                self.apply(&spacings.iter().copied(), columns, end, true, values);
            },
        );
        self.spacings = spacings;
    }

    /// Rounds rows of `width` numbers to multiples of the spacings, from −`end` times to
    /// `end` − 1 times.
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
    /// Rounds to a grid: to one of the two neighbours, within the grid's ends. To be inlined into
    /// a loop for wide vectors.
    #[inline(always)]
    pub fn onto_grid(&mut self, grid: &Grid, values: &mut [f64]) {
        let end = grid.limit / grid.spacing;
        self.apply(&repeat(grid.spacing), values.len(), end, false, values);
    }
}

/// A whole number within a word: from −`end` to `end` − 1.
#[inline(always)]
fn clamped<T: Number>(whole: T, end: T) -> T {
    let whole = if whole < -end { -end } else { whole };
    let last = end - T::ONE;
    if whole > last { last } else { whole }
}

fn power_of_two(exponent: i32) -> f64 {
    libm::ldexp(1.0, exponent)
}

/// 2^(W−1).
fn word_end(bits: u32) -> f64 {
    power_of_two(bits as i32 - 1)
}

/// 2^(E+2−W) for E = ⌊log₂ largest⌋, at most 127. What is below 2⁻¹⁰⁰ counts as 0: the 8 bits of
/// an exponent reach a little further, the inverses of single precision do not.
#[inline(always)]
fn block_spacing<T: Number>(bits: u32, largest: T) -> T {
    let exponent = (largest.to_f64().to_bits() >> 52) as i32 - 1023;
    let exponent = exponent.clamp(-100, 127) + 2 - bits as i32;
    T::from_f64(f64::from_bits(((exponent + 1023) as u64) << 52))
}
