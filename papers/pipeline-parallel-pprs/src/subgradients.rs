//! The subgradients of a maximum and of an absolute value, which the problems share.

use std::array::from_fn;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;

/// Returns the index of the largest value, or the first such index in a tie.
pub(crate) fn argmax(values: &[f64]) -> usize {
    // `max` is slower, because it handles NaN.
    let larger = |largest: f64, value: &f64| if *value > largest { *value } else { largest };
    let (blocks, rest) = values.as_chunks::<16>();
    vectorised_call(
        #[inline(always)]
        || {
            let mut largest = [f64::NEG_INFINITY; 16];
            for block in blocks {
                for (largest, value) in largest.iter_mut().zip(block) {
                    *largest = larger(*largest, value);
                }
            }

            let largest: [f64; 4] = from_fn(|k| {
                larger(
                    larger(largest[k], &largest[k + 4]),
                    &larger(largest[k + 8], &largest[k + 12]),
                )
            });
            let largest = rest
                .iter()
                .fold(largest.iter().fold(f64::NEG_INFINITY, larger), larger);

            // Skip entire blocks without branching on each value.
            let is_smaller =
                |block: &&[f64; 16]| block.iter().filter(|value| **value >= largest).count() == 0;
            let start = 16 * blocks.iter().take_while(is_smaller).count();
            let index = values[start..].iter().position(|value| *value >= largest);
            index.map_or(0, |index| start + index)
        },
    )
}

/// Returns the subgradient of |x| used by these problems: −1, 0 or 1.
#[inline]
pub(crate) fn sign<T: Real>(x: T) -> T {
    T::from_f64(f64::from(i8::from(x > T::ZERO) - i8::from(x < T::ZERO)))
}
