//! SIMD operations on eight frames at once.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::real::Real;

/// The number of frames processed together.
pub const LANES: usize = 8;

/// One number per frame.
pub type Lanes<T> = [T; LANES];

/// Builds a value for each lane from its index.
#[inline(always)]
pub fn lanes<T>(number: impl FnMut(usize) -> T) -> Lanes<T> {
    std::array::from_fn(number)
}

/// Returns sum + Σ wᵢ xᵢ over the shorter length, with the same weights for all frames. Three
/// independent sums hide the latency of addition.
#[inline(always)]
pub fn weighted<T: Real>(sum: Lanes<T>, weights: &[T], x: &[Lanes<T>]) -> Lanes<T> {
    let length = weights.len().min(x.len());
    let (weights, last_weights) = weights[..length].as_chunks::<3>();
    let (x, last_x) = x[..length].as_chunks::<3>();

    let mut sums = [sum, Lanes::default(), Lanes::default()];
    for (weights, x) in weights.iter().zip(x) {
        for k in 0..3 {
            sums[k] = lanes(|f| sums[k][f] + weights[k] * x[k][f]);
        }
    }

    let [mut first, second, third] = sums;
    for (weight, x) in last_weights.iter().zip(last_x) {
        first = lanes(|f| first[f] + *weight * x[f]);
    }
    lanes(|f| first[f] + (second[f] + third[f]))
}

/// Computes sumₖ ← sumₖ + Σ xᵢ yᵢₖ for each k.
#[inline(always)]
pub fn add_products<'a, T: Real, const K: usize>(
    sums: &mut [Lanes<T>; K],
    x: impl IntoIterator<Item = &'a Lanes<T>>,
    y: impl IntoIterator<Item = [&'a Lanes<T>; K]>,
) {
    let mut new = *sums;
    for (x, y) in x.into_iter().zip(y) {
        for k in 0..K {
            new[k] = lanes(|f| new[k][f] + x[f] * y[k][f]);
        }
    }
    *sums = new;
}

/// Returns Σ xᵢ yᵢ over the shorter length.
#[inline(always)]
pub fn dot<'a, T: Real>(
    x: impl IntoIterator<Item = &'a Lanes<T>>,
    y: impl IntoIterator<Item = &'a Lanes<T>>,
) -> Lanes<T> {
    let mut sum = Lanes::default();
    for (x, y) in x.into_iter().zip(y) {
        sum = lanes(|f| sum[f] + x[f] * y[f]);
    }
    sum
}

/// Computes y ← y + a x.
#[inline(always)]
pub fn add<T: Real>(a: Lanes<T>, x: &[Lanes<T>], y: &mut [Lanes<T>]) {
    for (y, x) in y.iter_mut().zip(x) {
        *y = lanes(|f| y[f] + a[f] * x[f]);
    }
}
