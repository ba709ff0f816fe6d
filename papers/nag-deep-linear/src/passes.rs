//! Passes through one layer, for all examples at once and with sums in registers. Weights are the
//! large part: each pass reads them once.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]

use std::array::{from_fn, from_mut};
use std::hint::black_box;

use harness_numerics::kernels::{inlined, vectorised_call};

use crate::descent::{Memory, Method};

/// The most examples that there can be: data count with their rank.
const MOST_EXAMPLES: usize = 6;

/// Rows of weights that go forward together.
const ROWS: usize = 4;

/// Weights that go backward together.
const LANES: usize = 8;

/// outputs ← W · inputs, vector after vector; W stands column after column.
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

/// out ← out + up to [`ROWS`] rows times these factors, summed in the order of the rows.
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

/// A layer with what its method remembers, on the way back.
pub(crate) struct Layer<'a> {
    /// Wᵀ, row-major.
    pub(crate) weights: &'a mut [f64],
    /// As [`Method::step`] has it.
    pub(crate) memory: &'a mut [f64],
    /// What the layer was given, vector after vector.
    pub(crate) inputs: &'a [f64],
}

/// next ← Wᵀ · slopes, vector after vector, and a step of W with the gradient Σ slopes · inputsᵀ.
pub(crate) fn backward(
    examples: usize,
    method: Method,
    layer: &mut Layer<'_>,
    slopes: &[f64],
    next: &mut [f64],
) {
    // The number of examples is known when each loop is compiled.
    vectorised_call(
        #[inline(always)]
        || match examples {
            1 => backward_all::<1>(method, layer, slopes, next),
            2 => backward_all::<2>(method, layer, slopes, next),
            3 => backward_all::<3>(method, layer, slopes, next),
            4 => backward_all::<4>(method, layer, slopes, next),
            5 => backward_all::<5>(method, layer, slopes, next),
            MOST_EXAMPLES => backward_all::<MOST_EXAMPLES>(method, layer, slopes, next),
            more => panic!("{more} examples, not 1 to {MOST_EXAMPLES}"),
        },
    );
}

#[inline(always)]
fn backward_all<const N: usize>(
    method: Method,
    layer: &mut Layer<'_>,
    slopes: &[f64],
    next: &mut [f64],
) {
    // Written out, so that each loop is compiled for one form.
    let form = |memory| Method { memory, ..method };
    match method.memory {
        Memory::None => backward_rows::<N>(form(Memory::None), layer, slopes, next),
        Memory::HeavyBall => backward_rows::<N>(form(Memory::HeavyBall), layer, slopes, next),
        Memory::Nesterov => backward_rows::<N>(form(Memory::Nesterov), layer, slopes, next),
    }
}

#[inline(always)]
fn backward_rows<const N: usize>(
    method: Method,
    layer: &mut Layer<'_>,
    slopes: &[f64],
    next: &mut [f64],
) {
    let (width, columns) = (next.len() / N, slopes.len() / N);
    let slopes: [_; N] =
        from_fn(|example| slopes[example * columns..][..columns].as_chunks::<LANES>());
    let weights = layer.weights.chunks_exact_mut(columns);
    let rows = weights.zip(layer.memory.chunks_exact_mut(columns));
    for (row, (weights, memory)) in rows.enumerate() {
        let inputs = from_fn(|example| layer.inputs[example * width + row]);
        let (mut sums, mut rest) = ([[0.0; LANES]; N], [[0.0; 1]; N]);
        let (weights, last_weights) = weights.as_chunks_mut();
        let (memory, last_memory) = memory.as_chunks_mut();
        for (place, (weights, memory)) in weights.iter_mut().zip(memory).enumerate() {
            let slopes = from_fn(|example| slopes[example].0[place]);
            backward_tile(method, weights, memory, &slopes, &inputs, &mut sums);
        }
        for (place, (weight, memory)) in last_weights.iter_mut().zip(last_memory).enumerate() {
            let slopes = from_fn(|example| [slopes[example].1[place]]);
            let (weight, memory) = (from_mut(weight), from_mut(memory));
            backward_tile(method, weight, memory, &slopes, &inputs, &mut rest);
        }
        if columns < LANES {
            for example in 0..N {
                next[example * width + row] = rest[example][0];
            }
            continue;
        }
        // The sums below would else be entangled with the loop above, at several times its cost.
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
    memory: &mut [f64; C],
    slopes: &[[f64; C]; N],
    inputs: &[f64; N],
    sums: &mut [[f64; C]; N],
) {
    // Copies, since weights and memory would else have to be taken as overlapping.
    let (mut own, mut remembered) = (*weights, *memory);
    let mut gradient = [0.0; C];
    for example in 0..N {
        for lane in 0..C {
            sums[example][lane] += own[lane] * slopes[example][lane];
        }
        for lane in 0..C {
            gradient[lane] += inputs[example] * slopes[example][lane];
        }
    }
    method.step(&mut own, &mut remembered, &gradient);
    *memory = remembered;
    *weights = own;
}
