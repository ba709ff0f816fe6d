//! Forward and backward passes for 32 samples, with the updates fused into the backward pass.
//!
//! SIMD lanes hold samples, except in the gradient of A, where they hold neurons. Every sum adds
//! rounded products in index order, so results do not depend on the vector width. The backward pass
//! needs only s = σ(z) of each layer; it recovers h by reversing the steps, up to rounding.
//!
//! The products, the activation and the update are separate functions, so that each is compiled
//! once rather than for every combination of width and activation.
//!
//! A layer maps h to h + δ σ(z), where z = h A + b.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]
#![expect(
    clippy::needless_range_loop,
    reason = "several arrays are read at one index, as in the formulas"
)]

use std::hint::black_box;
use std::slice;

use harness_numerics::kernels::{prefetch, widest_call};
use harness_numerics::real::Real;
use kit_optimisers::{Adam, descend};

use crate::fast::network::{Activation, Delta, Network};

/// The batch size.
pub const BATCH: usize = 32;

/// One value per neuron and sample, with the sample index innermost.
pub type Panel<T, const D: usize> = [[T; BATCH]; D];

/// The number of neurons whose sums stay in registers at once. It divides every width.
const TILE: usize = 5;

/// The number of SIMD lanes in the gradient of A.
const LANES: usize = 16;

/// The number of layers that are updated together. One layer is too short a loop to hide the
/// latency of Adam's square roots and divisions.
const GROUP: usize = 32;

/// The depth from which the activations no longer fit in the L2 cache.
const MIN_UNCACHED_DEPTH: usize = 128;

/// Adds the product of `matrix`, or its transpose, with x to `out`, for W samples at a time.
#[inline(never)]
fn add_product<T: Real, const D: usize, const W: usize, const TRANSPOSED: bool>(
    matrix: &[T],
    x: &Panel<T, D>,
    out: &mut Panel<T, D>,
) {
    const { assert!(D.is_multiple_of(TILE) && BATCH.is_multiple_of(W)) };
    widest_call(
        #[inline(always)]
        || {
            let (matrix, x, out) = (&matrix.as_chunks::<D>().0[..D], x, &mut *out);
            for chunk in 0..BATCH / W {
                for group in 0..D / TILE {
                    let first = group * TILE;
                    let mut sums = [[T::ZERO; W]; TILE];
                    for n in 0..TILE {
                        sums[n] = out[first + n].as_chunks::<W>().0[chunk];
                    }

                    for i in 0..D {
                        let x = x[i].as_chunks::<W>().0[chunk];
                        for n in 0..TILE {
                            let o = first + n;
                            let weight = if TRANSPOSED {
                                matrix[i][o]
                            } else {
                                matrix[o][i]
                            };
                            for lane in 0..W {
                                sums[n][lane] += weight * x[lane];
                            }
                        }
                    }

                    for n in 0..TILE {
                        out[first + n].as_chunks_mut::<W>().0[chunk] = sums[n];
                    }
                }
            }
        },
    );
}

/// Sets z ← h A + b and s ← σ(z) for one layer's block.
#[inline(always)]
fn branch<A: Activation, T: Real, const D: usize, const W: usize>(
    block: &[T],
    h: &Panel<T, D>,
    z: &mut Panel<T, D>,
    s: &mut Panel<T, D>,
) {
    for (z, bias) in z.iter_mut().zip(&block[D * D..]) {
        *z = [*bias; BATCH];
    }
    add_product::<T, D, W, true>(block, h, z);
    A::activate(z.as_flattened(), s.as_flattened_mut());
}

/// Interleaves up to four rows. Zeros replace the missing ones.
#[inline(always)]
fn interleave<T: Real>(rows: &[[T; BATCH]], quads: &mut [[T; 4]; BATCH]) {
    let zeros = [T::ZERO; BATCH];
    let row = |index| rows.get(index).unwrap_or(&zeros);
    let (a, b, c, d) = (row(0), row(1), row(2), row(3));
    // With a known length, the loop would be unrolled instead of vectorised.
    for sample in 0..black_box(BATCH).min(BATCH) {
        quads[sample] = [a[sample], b[sample], c[sample], d[sample]];
    }
}

/// Sums the lanes pairwise.
#[inline(always)]
fn sum_lanes<T: Real>(mut sums: [T; BATCH]) -> T {
    let mut half = BATCH / 2;
    while half > 0 {
        for lane in 0..half {
            let other = sums[lane + half];
            sums[lane] += other;
        }
        half /= 2;
    }
    sums[0]
}

/// Returns Σ (x − y)² over samples and neurons.
#[inline(always)]
pub fn squared_distance<T: Real, const D: usize>(x: &Panel<T, D>, y: &Panel<T, D>) -> f64 {
    let mut sums = [0.0; BATCH];
    for j in 0..D {
        for lane in 0..BATCH {
            let difference = (x[j][lane] - y[j][lane]).to_f64();
            sums[lane] += difference * difference;
        }
    }
    sum_lanes(sums)
}

/// Returns the output for one batch, in double precision.
pub fn output<A: Activation, const D: usize>(
    network: &Network<f64, D>,
    x: &Panel<f64, D>,
) -> Panel<f64, D> {
    forward::<A, D>(network, x, |_| ())
}

/// Like [`output`], and passes each layer's step δₖ σ(zₖ) to `observe`.
pub fn forward<A: Activation, const D: usize>(
    network: &Network<f64, D>,
    x: &Panel<f64, D>,
    mut observe: impl FnMut(&Panel<f64, D>),
) -> Panel<f64, D> {
    widest_call(
        #[inline(always)]
        || {
            let (mut h, mut z, mut step) = (*x, *x, *x);
            for layer in 0..network.depth() {
                branch::<A, f64, D, 8>(network.block(layer), &h, &mut z, &mut step);
                let scale = network.scale(layer);
                for (h, step) in h.as_flattened_mut().iter_mut().zip(step.as_flattened_mut()) {
                    *step *= scale;
                    *h += *step;
                }
                observe(&step);
            }
            h
        },
    )
}

/// The optimiser, which is applied to a group of layers as soon as their gradients are known.
#[derive(Clone, Debug)]
pub enum Method<T> {
    /// Adam. Its moments cover the weights and then the δₖ.
    Adam(Adam<T>),
    /// SGD with this step size.
    Descent(T),
}

impl<T: Real> Method<T> {
    #[inline(never)]
    fn update(&mut self, offset: usize, parameters: &mut [T], gradient: &[T]) {
        widest_call(
            #[inline(always)]
            || match self {
                Self::Adam(adam) => adam.update(offset, parameters, gradient),
                Self::Descent(step_size) => descend(*step_size, parameters, gradient),
            },
        );
    }
}

/// Buffers for training networks of width D. P is D rounded up to a multiple of 16.
#[derive(Debug)]
// The arrays come first and are aligned, so that no vector straddles two cache lines.
#[repr(C, align(64))]
pub struct Passes<T, const D: usize, const P: usize> {
    h: Panel<T, D>,
    /// The gradient with respect to h.
    g: Panel<T, D>,
    /// The gradient with respect to z, and z itself in the forward pass.
    u: Panel<T, D>,
    /// The rows of `u`, interleaved in fours. Only the first ⌈D/4⌉ are used.
    quads: [[[T; 4]; BATCH]; D],
    /// The transpose of `u`, with the neuron index innermost.
    rows: [[T; P]; BATCH],
    /// The gradient with respect to A, in rows of length P.
    matrix_gradient: [[T; P]; D],
    /// The gradient with respect to b.
    bias_gradient: [T; P],
    /// The gradient with respect to the blocks of one group of layers.
    gradient: Vec<T>,
    /// The activations σ(z) of each layer.
    branches: Vec<Panel<T, D>>,
}

impl<T: Real, const D: usize, const P: usize> Passes<T, D, P> {
    /// Allocates buffers for networks of at most this depth.
    pub fn new(depth: usize) -> Self {
        const { assert!(P >= D && P.is_multiple_of(LANES)) };
        let panel = [[T::ZERO; BATCH]; D];
        Self {
            h: panel,
            g: panel,
            u: panel,
            quads: [[[T::ZERO; 4]; BATCH]; D],
            rows: [[T::ZERO; P]; BATCH],
            matrix_gradient: [[T::ZERO; P]; D],
            bias_gradient: [T::ZERO; P],
            gradient: vec![T::ZERO; GROUP * Network::<T, D>::BLOCK],
            branches: vec![panel; depth],
        }
    }

    /// Takes one training step on a batch (x, y) and returns its mean squared error before the
    /// update.
    #[inline(never)]
    pub fn step<A: Activation>(
        &mut self,
        network: &mut Network<T, D>,
        batch: &[Panel<T, D>; 2],
        method: &mut Method<T>,
    ) -> f64 {
        widest_call(
            #[inline(always)]
            || self.forward_backward::<A>(network, batch, method),
        )
    }

    #[inline(always)]
    fn forward_backward<A: Activation>(
        &mut self,
        network: &mut Network<T, D>,
        [x, y]: &[Panel<T, D>; 2],
        method: &mut Method<T>,
    ) -> f64 {
        let depth = network.depth();
        let block = Network::<T, D>::BLOCK;

        // The forward pass sets h ← h + δ s and keeps each layer's s.
        self.h = *x;
        for (layer, s) in self.branches[..depth].iter_mut().enumerate() {
            branch::<A, T, D, 16>(network.block(layer), &self.h, &mut self.u, s);
            let scale = network.scale(layer);
            for (h, s) in self.h.as_flattened_mut().iter_mut().zip(s.as_flattened()) {
                *h += scale * *s;
            }
        }

        let count = (BATCH * D) as f64;
        let loss = squared_distance(&self.h, y) / count;

        // The gradient of the mean squared error with respect to the output.
        let factor = T::from_f64(2.0 / count);
        let pairs = self.h.as_flattened().iter().zip(y.as_flattened());
        for (g, (h, y)) in self.g.as_flattened_mut().iter_mut().zip(pairs) {
            *g = factor * (*h - *y);
        }
        if let Method::Adam(adam) = method {
            adam.begin();
        }

        // The backward pass sets g ← g + u Aᵀ for each layer, before that layer's A is updated.
        let scales_offset = network.weights.len();
        let mut shared_gradient = T::ZERO;
        for layer in (0..depth).rev() {
            // The processor does not foresee that the layers are read backwards.
            if depth >= MIN_UNCACHED_DEPTH && layer > 0 {
                prefetch(&self.branches[layer - 1]);
                prefetch(network.block(layer - 1));
            }
            let scale_gradient = self.backward_branch::<A>(layer, network.scale(layer));
            // The product with Aᵀ runs while the transposition's narrow stores complete.
            self.transpose();
            add_product::<T, D, 16, false>(network.block(layer), &self.u, &mut self.g);
            self.outer_product(layer % GROUP * block);

            // The lowest layer of a group completes the group's gradient.
            if layer.is_multiple_of(GROUP) {
                let size = GROUP.min(depth - layer) * block;
                let weights = &mut network.weights[layer * block..][..size];
                method.update(layer * block, weights, &self.gradient[..size]);
            }
            match network.delta {
                Delta::Shared => shared_gradient += scale_gradient,
                Delta::Layered => {
                    let scale = slice::from_mut(&mut network.scales[layer]);
                    method.update(scales_offset + layer, scale, &[scale_gradient]);
                }
                Delta::One | Delta::Held => {}
            }
        }

        if network.delta == Delta::Shared {
            // The network uses |δ|, so the gradient carries the sign of δ.
            let is_negative = network.scales[0] < T::ZERO;
            let shared_gradient = if is_negative {
                -shared_gradient
            } else {
                shared_gradient
            };
            method.update(scales_offset, &mut network.scales, &[shared_gradient]);
        }
        loss
    }

    /// Sets u ← δ g σ′(z) and h ← h − δ s, and returns the gradient ⟨g, s⟩ with respect to δ.
    #[inline(always)]
    fn backward_branch<A: Activation>(&mut self, layer: usize, scale: T) -> T {
        let mut sums = [T::ZERO; BATCH];
        for j in 0..D {
            // A copy cannot overlap the other buffers, which spares a check for each row.
            let s = self.branches[layer][j];
            for lane in 0..BATCH {
                let (g, s) = (self.g[j][lane], s[lane]);
                self.u[j][lane] = scale * g * A::slope(s);
                self.h[j][lane] -= scale * s;
                sums[lane] += g * s;
            }
        }
        sum_lanes(sums)
    }

    /// Sets `rows` to the transpose of u.
    #[inline(never)]
    fn transpose(&mut self) {
        // Moving four neurons at a time takes a quarter of the copies.
        widest_call(
            #[inline(always)]
            || {
                for j in 0..D.div_ceil(4) {
                    interleave(&self.u[4 * j..], &mut self.quads[j]);
                }
            },
        );

        // With AVX-512, this loop would compile to slow scatters.
        for (sample, row) in self.rows.iter_mut().enumerate() {
            for j in 0..D.div_ceil(4) {
                row.as_chunks_mut::<4>().0[j] = self.quads[j][sample];
            }
        }
    }

    /// Sets the gradient's block at `offset` to hᵀ u and the column sums of u.
    #[inline(never)]
    fn outer_product(&mut self, offset: usize) {
        widest_call(
            #[inline(always)]
            || self.sum_over_samples(offset),
        );
    }

    #[inline(always)]
    fn sum_over_samples(&mut self, offset: usize) {
        // The gradient of A is hᵀ u, computed in tiles of `TILE` rows and `LANES` columns. Every tile
        // also sums u, which is cheaper than waiting for that chain of additions on its own.
        for chunk in 0..P / LANES {
            for group in 0..D / TILE {
                let first = group * TILE;
                let mut sums = [[T::ZERO; LANES]; TILE];
                let mut bias = [T::ZERO; LANES];
                for sample in 0..BATCH {
                    let row = self.rows[sample].as_chunks::<LANES>().0[chunk];
                    for n in 0..TILE {
                        let h = self.h[first + n][sample];
                        for lane in 0..LANES {
                            sums[n][lane] += h * row[lane];
                        }
                    }
                    for lane in 0..LANES {
                        bias[lane] += row[lane];
                    }
                }
                for n in 0..TILE {
                    self.matrix_gradient[first + n].as_chunks_mut::<LANES>().0[chunk] = sums[n];
                }
                self.bias_gradient.as_chunks_mut::<LANES>().0[chunk] = bias;
            }
        }

        // Drop the padding. A block holds the D rows of A and then b.
        let gradient = &mut self.gradient[offset..].as_chunks_mut::<D>().0[..=D];
        for i in 0..D {
            gradient[i].copy_from_slice(&self.matrix_gradient[i][..D]);
        }
        gradient[D].copy_from_slice(&self.bias_gradient[..D]);
    }
}
