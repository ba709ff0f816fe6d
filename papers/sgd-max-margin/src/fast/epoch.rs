//! Minibatch SGD on one dataset, with a kernel for each dimension and batch size.
//!
//! The update is w ← w + s Σ_{n ∈ batch} (−ℓ′(w·xₙ)) xₙ, where s = η/B is the step size per sample.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::elementary::exp;
use harness_numerics::kernels::{inlined, vectorised_call};

use crate::fast::{lookahead, speculation};
use crate::problems::losses::{Loss, with_pull};
use crate::problems::separator::Rows;

/// Runs one epoch on one dataset, visiting the rows in `order`.
pub fn epoch(rows: &Rows, loss: Loss, step: f64, batch: usize, order: &[u32], weights: &mut [f64]) {
    complete_batches(&rows.values, loss, step, batch, order, weights);
}

/// Implements [`epoch`] on row-major entries.
fn complete_batches(
    values: &[f64],
    loss: Loss,
    step: f64,
    batch: usize,
    order: &[u32],
    weights: &mut [f64],
) {
    // With a batch size of 1, speculation takes the steps that it can and returns the remaining rows.
    let (order, increments) = match batch {
        1 => (
            speculation::take_steps(values, loss, step, order, weights),
            &mut Vec::new(),
        ),
        _ => (order, &mut vec![0.0; batch]),
    };

    with_pull!(loss, pull => vectorised_call(
        #[inline(always)]
        // Constant lengths let the compiler keep a single increment, and the four weights of iris,
        // in registers.
        || match (<[f64; 4]>::try_from(&*weights), batch) {
            (Ok(mut four), 1) => {
                lookahead::take_steps(values, order, step, pull, &mut four);
                weights.copy_from_slice(&four);
            }
            (Ok(mut four), _) => {
                sweep(values, order, step, pull, increments, &mut four);
                weights.copy_from_slice(&four);
            }
            (_, 1) if weights.len() <= lookahead::MAX_DIMENSION => {
                lookahead::take_steps(values, order, step, pull, weights);
            }
            (_, 1) => sweep(values, order, step, pull, &mut [0.0], weights),
            _ => sweep(values, order, step, pull, increments, weights),
        },
    ));
}

/// Like [`epoch`], on row-major entries, and with a shorter last batch if `batch` does not divide the
/// number of rows.
pub(crate) fn full_epoch(
    values: &[f64],
    loss: Loss,
    step: f64,
    batch: usize,
    order: &[u32],
    weights: &mut [f64],
) {
    let (complete, rest) = order.split_at(order.len() - order.len() % batch);
    complete_batches(values, loss, step, batch, complete, weights);
    if !rest.is_empty() {
        complete_batches(values, loss, step, rest.len(), rest, weights);
    }
}

/// Implements [`epoch`] for batches as long as `increments`. The derivatives have a separate loop
/// so that it vectorises.
#[inline(always)]
fn sweep(
    rows: &[f64],
    order: &[u32],
    step: f64,
    pull: impl Fn(f64) -> f64,
    increments: &mut [f64],
    weights: &mut [f64],
) {
    let dimension = weights.len();
    let row = |row: &u32| &rows[*row as usize * dimension..][..dimension];
    for batch in order.chunks_exact(increments.len()) {
        for (increment, position) in increments.iter_mut().zip(batch) {
            *increment = inlined::dot(row(position), weights);
        }
        for increment in &mut *increments {
            *increment = step * pull(*increment);
        }
        add_rows(batch.iter().map(row), increments, weights);
    }
}

/// Takes a gradient step on ln Σ e^(−w·xₙ). This is the exponential loss's gradient divided by the
/// loss, so steps do not shrink as the loss vanishes. `softmax` is scratch space with one value per
/// row.
pub fn divided_step(rows: &Rows, step: f64, softmax: &mut [f64], weights: &mut [f64]) {
    vectorised_call(
        #[inline(always)]
        || {
            inlined::matrix_vector(&rows.values, weights, softmax);
            // The shift by the smallest margin keeps the exponentials from all underflowing.
            let smallest = softmax.iter().copied().fold(f64::INFINITY, f64::min);
            for term in &mut *softmax {
                *term = exp(smallest - *term);
            }

            let sum: f64 = softmax.iter().sum();
            for term in &mut *softmax {
                *term = step * *term / sum;
            }
            add_rows(rows.each(), softmax, weights);
        },
    );
}

/// Computes w ← w + Σ cₙ xₙ in row order. Adding four rows per pass saves three of four stores, whose
/// speed depends on the alignment of `weights`.
#[inline(always)]
pub(super) fn add_rows<'a>(
    mut rows: impl Iterator<Item = &'a [f64]>,
    coefficients: &[f64],
    weights: &mut [f64],
) {
    let (blocks, rest) = coefficients.as_chunks::<4>();
    for [a, b, c, d] in blocks {
        let [p, q, r, s] = [(); 4].map(|()| rows.next().unwrap_or_default());
        let entries = p.iter().zip(q).zip(r.iter().zip(s));
        for (w, ((p, q), (r, s))) in weights.iter_mut().zip(entries) {
            *w = (((*w + a * p) + b * q) + c * r) + d * s;
        }
    }
    for (coefficient, row) in rest.iter().zip(rows) {
        inlined::axpy(*coefficient, row, weights);
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;
    use crate::problems::data::normals;

    #[test]
    fn adding_rows_in_blocks_gives_the_bits_of_adding_them_singly() {
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        for (count, dimension) in [(0, 3), (3, 1), (4, 5), (11, 64)] {
            let rows = normals(count * dimension, rng);
            let coefficients = normals(count, rng);
            let mut plain = normals(dimension, rng);
            let mut fast = plain.clone();
            add_rows(rows.chunks(dimension), &coefficients, &mut fast);
            for (coefficient, row) in coefficients.iter().zip(rows.chunks(dimension)) {
                inlined::axpy(*coefficient, row, &mut plain);
            }
            assert_eq!(fast, plain);
        }
    }
}
