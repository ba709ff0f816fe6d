//! Single-sample SGD in few dimensions, with a short dependency chain between steps.
//!
//! A plain step waits for a dot product, the loss's derivative and an update. After the update
//! w ← w + p x, the next row x′ has the margin w·x′ + p x·x′ in terms of the old w. Both dot products
//! are computed while the derivative is pending, which leaves one FMA between two derivatives.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::fused::mul_add;
use harness_numerics::kernels::inlined::{axpy, dot};

/// The largest dimension in which the shorter chain pays for the second dot product.
pub(crate) const MAX_DIMENSION: usize = 64;

/// Takes one step on each row in `order`. `pull` is the loss's −ℓ′.
#[inline(always)]
pub(crate) fn take_steps(
    rows: &[f64],
    order: &[u32],
    step: f64,
    pull: impl Fn(f64) -> f64,
    weights: &mut [f64],
) {
    let dimension = weights.len();
    let mut rows = order
        .iter()
        .map(|row| &rows[*row as usize * dimension..][..dimension]);
    let Some(mut row) = rows.next() else { return };

    let mut margin = dot(row, weights);
    for next in rows {
        let pull = pull(margin);
        margin = mul_add(pull, step * dot(next, row), dot(next, weights));
        axpy(step * pull, row, weights);
        row = next;
    }
    axpy(step * pull(margin), row, weights);
}

#[cfg(test)]
mod tests {
    use harness_numerics::random::uniform_below;
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::problems::data::normals;
    use crate::problems::losses::pulls::logistic;

    #[test]
    fn agrees_with_the_plain_loop() {
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        for (dimension, steps) in [(3, 0), (3, 1), (1, 200), (4, 200), (19, 200)] {
            let rows = normals(20 * dimension, rng);
            let order: Vec<u32> = (0..steps).map(|_| uniform_below(rng, 20)).collect();
            let mut plain = normals(dimension, rng);
            let mut fast = plain.clone();
            take_steps(&rows, &order, 0.1, logistic, &mut fast);
            for index in order {
                let row = &rows[index as usize * dimension..][..dimension];
                axpy(0.1 * logistic(dot(row, &plain)), row, &mut plain);
            }
            harness_testkit::near(&fast, &plain, 1e-12);
        }
    }
}
