//! Random sampling whose results depend only on the generator.
//!
//! Library samplers may call the C library's logarithm or change between versions; these do
//! neither. Each function documents how many words it consumes from the generator.

use rand::Rng;

use crate::normal::pair;

/// Draws uniformly from [0, 1), using the upper 53 bits of one 64-bit word.
#[inline]
pub fn unit(rng: &mut impl Rng) -> f64 {
    const STEP: f64 = 1.0 / 9_007_199_254_740_992.0;
    (rng.next_u64() >> 11) as f64 * STEP
}

/// Draws uniformly from [low, high). Consumes one 64-bit word.
#[inline]
pub fn uniform(rng: &mut impl Rng, low: f64, high: f64) -> f64 {
    low + (high - low) * unit(rng)
}

/// Draws a standard normal sample by Marsaglia's polar method, discarding the second of the pair.
/// Each trial consumes two 64-bit words and succeeds with probability π/4.
pub fn standard_normal(rng: &mut impl Rng) -> f64 {
    pair(rng)[0]
}

/// Draws uniformly from {0, …, bound − 1} without bias, by Lemire's multiply-and-reject method
/// (2019, "Fast random integer generation in an interval"). Returns 0 if `bound` is 0.
///
/// Each trial consumes one 32-bit word. It is rejected with probability below bound/2³², and never
/// if `bound` is a power of two.
#[inline]
pub fn uniform_below(rng: &mut impl Rng, bound: u32) -> u32 {
    let mut product = u64::from(rng.next_u32()) * u64::from(bound);
    if (product as u32) < bound {
        let biased = bound.wrapping_neg() % bound;
        while (product as u32) < biased {
            product = u64::from(rng.next_u32()) * u64::from(bound);
        }
    }
    (product >> 32) as u32
}

/// Moves a uniform random sample of `count` elements, in random order, to the front of `items`.
/// This is a partial Fisher–Yates shuffle, so the initial order does not matter.
#[inline]
pub fn select_front<T>(rng: &mut impl Rng, items: &mut [T], count: usize) {
    let length = items.len();
    for index in 0..count.min(length.saturating_sub(1)) {
        let offset = uniform_below(rng, (length - index) as u32) as usize;
        items.swap(index, index + offset);
    }
}

/// Shuffles `items` uniformly.
#[inline]
pub fn shuffle<T>(rng: &mut impl Rng, items: &mut [T]) {
    let length = items.len();
    select_front(rng, items, length);
}
