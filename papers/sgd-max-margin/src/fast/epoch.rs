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
    let values = &rows.values[..];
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

/// Like [`epoch`], with a shorter last batch if `batch` does not divide the number of rows.
pub(crate) fn full_epoch(
    rows: &Rows,
    loss: Loss,
    step: f64,
    batch: usize,
    order: &[u32],
    weights: &mut [f64],
) {
    let (complete, rest) = order.split_at(order.len() - order.len() % batch);
    epoch(rows, loss, step, batch, complete, weights);
    if !rest.is_empty() {
        epoch(rows, loss, step, rest.len(), rest, weights);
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
        for (increment, position) in increments.iter().zip(batch) {
            inlined::axpy(*increment, row(position), weights);
        }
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
            for (term, row) in softmax.iter().zip(rows.each()) {
                inlined::axpy(step * term / sum, row, weights);
            }
        },
    );
}
