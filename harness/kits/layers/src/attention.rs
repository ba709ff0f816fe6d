//! Causal multi-head attention for one group of sequences.

use crate::lanes::{Buffer, Lanes, ZERO};
use crate::softmax::exponentiate;
use crate::vector::{Cpu, dispatch};

/// Number of positions that are computed together.
const TILE: usize = 4;

/// Computes softmax(Q Kᵀ / √head width) V for each head, where a position attends to itself and to
/// earlier ones. Queries, keys, values and outputs are context × (heads · head width).
#[derive(Clone, Debug)]
pub struct Attention {
    shape: Shape,
    /// Each head's attention weights in the last forward pass.
    weights: Buffer,
    /// The gradient of one head's scores.
    dscores: Buffer,
}

impl Attention {
    /// Allocates the layer's buffers.
    pub fn new(context: usize, heads: usize, head_width: usize) -> Self {
        let padded = context.next_multiple_of(TILE);
        let shape = Shape {
            context,
            head_width,
            width: heads * head_width,
            // An odd stride spreads a column over the cache's sets.
            stride: padded + 1,
        };
        Self {
            shape,
            weights: Buffer::new(heads * padded * shape.stride),
            dscores: Buffer::new(padded * shape.stride),
        }
    }

    /// Computes the output `y` from queries, keys and values.
    pub fn forward(&mut self, [q, k, v]: [&[Lanes]; 3], y: &mut [Lanes]) {
        let shape = self.shape;
        shape.check(&[q, k, v, y]);

        for (head, weights) in self.weights.chunks_mut(self.dscores.len()).enumerate() {
            let at = head * shape.head_width;
            dispatch!(|cpu| shape.scores(cpu, &q[at..], &k[at..], weights));
            dispatch!(|cpu| shape.softmax(cpu, weights));
            dispatch!(|cpu| shape.mix(cpu, weights, &v[at..], &mut y[at..]));
        }
    }

    /// Computes the gradients of the last forward pass's queries, keys and values.
    pub fn backward(
        &mut self,
        [q, k, v]: [&[Lanes]; 3],
        dy: &[Lanes],
        [dq, dk, dv]: [&mut [Lanes]; 3],
    ) {
        let shape = self.shape;
        let dscores = &mut *self.dscores;
        shape.check(&[q, k, v, dy, dq, dk, dv]);

        // With scores S = Q Kᵀ and weights P: dP = dY Vᵀ, dV = Pᵀ dY, dQ = dS K and dK = dSᵀ Q.
        // `dscores` holds dP until `softmax_backward` turns it into dS.
        for (head, weights) in self.weights.chunks(dscores.len()).enumerate() {
            let at = head * shape.head_width;
            dispatch!(|cpu| shape.scores(cpu, &dy[at..], &v[at..], dscores));
            dispatch!(|cpu| shape.mix_transposed(cpu, weights, &dy[at..], &mut dv[at..]));
            dispatch!(|cpu| shape.softmax_backward(cpu, weights, dscores));
            dispatch!(|cpu| shape.mix(cpu, dscores, &k[at..], &mut dq[at..]));
            dispatch!(|cpu| shape.mix_transposed(cpu, dscores, &q[at..], &mut dk[at..]));
        }
    }
}

/// The kernels of one head. Its scores are a lower triangle, with zeros up to the edge of each tile.
#[derive(Clone, Copy, Debug)]
struct Shape {
    context: usize,
    head_width: usize,
    width: usize,
    /// Distance between rows of scores.
    stride: usize,
}

impl Shape {
    fn check(self, activations: &[&[Lanes]]) {
        for activation in activations {
            assert_eq!(activation.len(), self.context * self.width);
        }
    }

    fn scale(self) -> f32 {
        1.0 / (self.head_width as f32).sqrt()
    }

    /// Sets score (i, j) to aᵢ · bⱼ.
    #[inline(always)]
    fn scores<C: Cpu>(self, cpu: C, a: &[Lanes], b: &[Lanes], out: &mut [Lanes]) {
        for first in (0..self.context).step_by(TILE) {
            // A tile that passes the end of the context repeats the last row.
            let mut rows = [a; TILE];
            for (i, row) in (first..).zip(&mut rows) {
                *row = &a[i.min(self.context - 1) * self.width..][..self.head_width];
            }

            for j in 0..self.context.min(first + TILE) {
                let b = &b[j * self.width..][..self.head_width];
                let mut sums = [cpu.splat(0.0); TILE];
                for feature in 0..self.head_width {
                    let b = cpu.load(&b[feature]);
                    for (sum, row) in sums.iter_mut().zip(rows) {
                        *sum = cpu.load(&row[feature]).fma(b, *sum);
                    }
                }
                for (i, sum) in (first..).zip(&sums) {
                    out[i * self.stride + j] = sum.lanes();
                }
            }
        }
    }

    /// Returns row `i` up to the diagonal, and clears the rest of its tile.
    #[inline(always)]
    fn causal_row(self, scores: &mut [Lanes], i: usize) -> &mut [Lanes] {
        let row = &mut scores[i * self.stride..][..(i + 1).next_multiple_of(TILE)];
        let (past, future) = row.split_at_mut(i + 1);
        future.fill(ZERO);
        past
    }

    #[inline(always)]
    fn softmax<C: Cpu>(self, cpu: C, scores: &mut [Lanes]) {
        for i in 0..self.context {
            let row = self.causal_row(scores, i);
            let [_, sum] = exponentiate(cpu, self.scale(), row);
            let factor = cpu.splat(1.0) / sum;
            for value in row {
                *value = (cpu.load(value) * factor).lanes();
            }
        }
    }

    /// Turns the gradient g of each row of weights p into that of its scores, scale · p ⊙ (g − p · g).
    #[inline(always)]
    fn softmax_backward<C: Cpu>(self, cpu: C, weights: &[Lanes], gradient: &mut [Lanes]) {
        let scale = cpu.splat(self.scale());
        for i in 0..self.context {
            let weights = &weights[i * self.stride..][..=i];
            let row = self.causal_row(gradient, i);
            let mean = cpu.dot(weights, row);
            for (value, weight) in row.iter_mut().zip(weights) {
                *value = ((cpu.load(value) - mean) * scale * cpu.load(weight)).lanes();
            }
        }
    }

    /// Sets outᵢ to Σⱼ score (i, j) · bⱼ.
    #[inline(always)]
    fn mix<C: Cpu>(self, cpu: C, scores: &[Lanes], b: &[Lanes], out: &mut [Lanes]) {
        for first in (0..self.context).step_by(TILE) {
            let end = self.context.min(first + TILE);
            let mut rows = [scores; TILE];
            for (i, row) in (first..).zip(&mut rows) {
                *row = &scores[i * self.stride..][..end];
            }

            for feature in 0..self.head_width {
                let mut sums = [cpu.splat(0.0); TILE];
                for j in 0..end {
                    let b = cpu.load(&b[j * self.width + feature]);
                    for (sum, row) in sums.iter_mut().zip(rows) {
                        *sum = cpu.load(&row[j]).fma(b, *sum);
                    }
                }
                for (i, sum) in (first..).zip(&sums) {
                    if i < end {
                        out[i * self.width + feature] = sum.lanes();
                    }
                }
            }
        }
    }

    /// Sets outⱼ to Σᵢ score (i, j) · bᵢ.
    #[inline(always)]
    fn mix_transposed<C: Cpu>(self, cpu: C, scores: &[Lanes], b: &[Lanes], out: &mut [Lanes]) {
        for first in (0..self.context).step_by(TILE) {
            for feature in 0..self.head_width {
                let mut sums = [cpu.splat(0.0); TILE];
                for i in first..self.context {
                    let b = cpu.load(&b[i * self.width + feature]);
                    let scores = &scores[i * self.stride + first..][..TILE];
                    for (sum, score) in sums.iter_mut().zip(scores) {
                        *sum = cpu.load(score).fma(b, *sum);
                    }
                }
                for (j, sum) in (first..).zip(&sums) {
                    if j < self.context {
                        out[j * self.width + feature] = sum.lanes();
                    }
                }
            }
        }
    }
}
