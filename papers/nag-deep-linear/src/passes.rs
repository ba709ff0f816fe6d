//! Forward and backward passes through one layer, for all examples at once, with sums kept in
//! registers. The weights dominate memory traffic, so each pass reads them only once.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]

use std::array::{from_fn, from_mut};
use std::hint::black_box;

use harness_numerics::kernels::{inlined, vectorised_call};

use crate::descent::{Method, MomentumKind};

/// The maximum number of examples, which equals the rank of the data.
const MAX_EXAMPLES: usize = 6;

/// The number of weight rows processed together in the forward pass.
const ROWS: usize = 4;

/// The number of weights processed together in the backward pass.
const LANES: usize = 8;

/// Computes outputs ← W · inputs for concatenated vectors and a column-major W.
pub(crate) fn forward(examples: usize, weights: &[f64], inputs: &[f64], outputs: &mut [f64]) {
    let (width, columns) = (inputs.len() / examples, outputs.len() / examples);
    outputs.fill(0.0);
    vectorised_call(
        #[inline(always)]
        || {
            for (block, rows) in weights.chunks(ROWS * columns).enumerate() {
                for example in 0..examples {
                    let factors = &inputs[example * width..][block * ROWS..width];
                    add_rows(factors, rows, &mut outputs[example * columns..][..columns]);
                }
            }
        },
    );
}

/// Adds up to [`ROWS`] rows, multiplied by `factors`, to `out` in row order.
#[inline(always)]
fn add_rows(factors: &[f64], rows: &[f64], out: &mut [f64]) {
    let columns = out.len();
    let Some(&[a, b, c, d]) = factors.first_chunk::<ROWS>() else {
        for (row, factor) in factors.iter().enumerate() {
            inlined::axpy(*factor, &rows[row * columns..], out);
        }
        return;
    };
    let (upper, lower) = rows.split_at(2 * columns);
    let ((p, q), (r, s)) = (upper.split_at(columns), lower.split_at(columns));
    let rows = p.iter().zip(q).zip(r.iter().zip(s));
    for (out, ((p, q), (r, s))) in out.iter_mut().zip(rows) {
        *out = (((*out + a * p) + b * q) + c * r) + d * s;
    }
}

/// A layer and its optimiser state during the backward pass.
pub(crate) struct Layer<'a> {
    /// Wᵀ, row-major.
    pub(crate) weights: &'a mut [f64],
    /// The momentum state, as in [`Method::step`].
    pub(crate) previous: &'a mut [f64],
    /// The layer's input vectors, concatenated.
    pub(crate) inputs: &'a [f64],
}

/// Computes next ← Wᵀ · upstream for concatenated vectors, and updates W with the gradient Σ
/// upstream · inputsᵀ.
pub(crate) fn backward(
    examples: usize,
    method: Method,
    layer: &mut Layer<'_>,
    upstream: &[f64],
    next: &mut [f64],
) {
    // Specialise the loops for each number of examples at compile time.
    vectorised_call(
        #[inline(always)]
        || match examples {
            1 => backward_all::<1>(method, layer, upstream, next),
            2 => backward_all::<2>(method, layer, upstream, next),
            3 => backward_all::<3>(method, layer, upstream, next),
            4 => backward_all::<4>(method, layer, upstream, next),
            5 => backward_all::<5>(method, layer, upstream, next),
            MAX_EXAMPLES => backward_all::<MAX_EXAMPLES>(method, layer, upstream, next),
            count => panic!("{count} examples, not 1 to {MAX_EXAMPLES}"),
        },
    );
}

#[inline(always)]
fn backward_all<const N: usize>(
    method: Method,
    layer: &mut Layer<'_>,
    upstream: &[f64],
    next: &mut [f64],
) {
    // Match explicitly, so that each loop is compiled for a single momentum type.
    let with_momentum = |memory| Method { memory, ..method };
    match method.memory {
        MomentumKind::None => {
            backward_rows::<N>(with_momentum(MomentumKind::None), layer, upstream, next);
        }
        MomentumKind::HeavyBall => {
            backward_rows::<N>(
                with_momentum(MomentumKind::HeavyBall),
                layer,
                upstream,
                next,
            );
        }
        MomentumKind::Nesterov => {
            backward_rows::<N>(with_momentum(MomentumKind::Nesterov), layer, upstream, next);
        }
    }
}

/// Backpropagates `N` examples through a layer, one row of weights at a time. Both `upstream`
/// and the result, `next`, hold one row per example.
#[inline(always)]
fn backward_rows<const N: usize>(
    method: Method,
    layer: &mut Layer<'_>,
    upstream: &[f64],
    next: &mut [f64],
) {
    let (width, columns) = (next.len() / N, upstream.len() / N);
    let upstream: [_; N] =
        from_fn(|example| upstream[example * columns..][..columns].as_chunks::<LANES>());

    let weights = layer.weights.chunks_exact_mut(columns);
    let rows = weights.zip(layer.previous.chunks_exact_mut(columns));
    for (row, (weights, previous)) in rows.enumerate() {
        let inputs = from_fn(|example| layer.inputs[example * width + row]);
        let (mut sums, mut rest) = ([[0.0; LANES]; N], [[0.0; 1]; N]);
        let (weights, last_weights) = weights.as_chunks_mut();
        let (previous, last_previous) = previous.as_chunks_mut();

        for (index, (weights, previous)) in weights.iter_mut().zip(previous).enumerate() {
            let upstream = from_fn(|example| upstream[example].0[index]);
            backward_tile(method, weights, previous, &upstream, &inputs, &mut sums);
        }
        for (index, (weight, previous)) in last_weights.iter_mut().zip(last_previous).enumerate() {
            let upstream = from_fn(|example| [upstream[example].1[index]]);
            let (weight, previous) = (from_mut(weight), from_mut(previous));
            backward_tile(method, weight, previous, &upstream, &inputs, &mut rest);
        }

        if columns < LANES {
            for example in 0..N {
                next[example * width + row] = rest[example][0];
            }
            continue;
        }

        // Without `black_box`, the compiler entangles the sums below with the loop above, making it
        // several times slower.
        let sums = black_box(sums);
        for example in 0..N {
            let [a, b, c, d, e, f, g, h] = sums[example];
            let sum = ((a + e) + (b + f)) + ((c + g) + (d + h));
            next[example * width + row] = sum + rest[example][0];
        }
    }
}

#[inline(always)]
fn backward_tile<const N: usize, const C: usize>(
    method: Method,
    weights: &mut [f64; C],
    previous: &mut [f64; C],
    upstream: &[[f64; C]; N],
    inputs: &[f64; N],
    sums: &mut [[f64; C]; N],
) {
    // Work on copies, so that the compiler need not assume that the two arrays alias.
    let (mut new_weights, mut new_previous) = (*weights, *previous);
    let mut gradient = [0.0; C];
    for example in 0..N {
        for lane in 0..C {
            sums[example][lane] += new_weights[lane] * upstream[example][lane];
        }
        for lane in 0..C {
            gradient[lane] += inputs[example] * upstream[example][lane];
        }
    }

    method.step(&mut new_weights, &mut new_previous, &gradient);
    *previous = new_previous;
    *weights = new_weights;
}
