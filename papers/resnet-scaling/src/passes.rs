//! Forward and backward passes of 32 samples, with the update of each layer fused into the backward
//! pass.
//!
//! The lanes are samples; for the gradient in A they are neurons. Every number is a sum in the order
//! of its indices, of products that are rounded, so no vector width changes a bit. Kept for the
//! backward pass is s = σ(z) of every layer; h is got back by undoing the steps, up to rounding.
//!
//! The products, σ and the update are functions of their own, so that each is compiled once and not
//! again for every pair of a width and an activation.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]
#![expect(
    clippy::needless_range_loop,
    reason = "several arrays are read at one index, as in the formulas"
)]

use std::slice;

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;
use kit_optimisers::{Adam, descend};

use crate::network::{Activation, Delta, Network};

/// Samples in a batch.
pub const BATCH: usize = 32;

/// One number for each neuron and sample, samples innermost.
pub type Panel<T, const D: usize> = [[T; BATCH]; D];

/// Neurons whose sums stand in registers together. Every width is a multiple.
const TOGETHER: usize = 5;

/// Lanes of the gradient in A.
const LANES: usize = 16;

/// out(o) ← out(o) + Σᵢ matrix(o, i) x(i), or the same with matrix(i, o), for W samples at a time.
#[inline(never)]
fn add_product<T: Real, const D: usize, const W: usize, const TRANSPOSED: bool>(
    matrix: &[T],
    x: &Panel<T, D>,
    out: &mut Panel<T, D>,
) {
    const { assert!(D.is_multiple_of(TOGETHER) && BATCH.is_multiple_of(W)) };
    vectorised_call(
        #[inline(always)]
        || {
            let (matrix, x, out) = (&matrix.as_chunks::<D>().0[..D], x, &mut *out);
            for chunk in 0..BATCH / W {
                for group in 0..D / TOGETHER {
                    let first = group * TOGETHER;
                    let mut sums = [[T::ZERO; W]; TOGETHER];
                    for n in 0..TOGETHER {
                        sums[n] = out[first + n].as_chunks::<W>().0[chunk];
                    }
                    for i in 0..D {
                        let x = x[i].as_chunks::<W>().0[chunk];
                        for n in 0..TOGETHER {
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
                    for n in 0..TOGETHER {
                        out[first + n].as_chunks_mut::<W>().0[chunk] = sums[n];
                    }
                }
            }
        },
    );
}

/// σ of every number.
#[inline(never)]
fn activate<A: Activation, T: Real>(values: &mut [T]) {
    vectorised_call(
        #[inline(always)]
        || {
            for value in &mut *values {
                *value = A::value(*value);
            }
        },
    );
}

/// s ← σ(h A + b) for a layer's block.
#[inline(always)]
fn branch<A: Activation, T: Real, const D: usize, const W: usize>(
    block: &[T],
    h: &Panel<T, D>,
    s: &mut Panel<T, D>,
) {
    for (s, bias) in s.iter_mut().zip(&block[D * D..]) {
        *s = [*bias; BATCH];
    }
    add_product::<T, D, W, true>(block, h, s);
    activate::<A, T>(s.as_flattened_mut());
}

/// The sum of all lanes, halves added to halves.
#[inline(always)]
fn total<T: Real>(mut sums: [T; BATCH]) -> T {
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

/// Σ (x − y)² over samples and neurons.
#[inline(always)]
pub fn squared_distance<T: Real, const D: usize>(x: &Panel<T, D>, y: &Panel<T, D>) -> f64 {
    let mut sums = [0.0; BATCH];
    for j in 0..D {
        for lane in 0..BATCH {
            let difference = (x[j][lane] - y[j][lane]).to_f64();
            sums[lane] += difference * difference;
        }
    }
    total(sums)
}

/// The output for one batch in double precision.
pub fn output<A: Activation, const D: usize>(
    network: &Network<f64, D>,
    x: &Panel<f64, D>,
) -> Panel<f64, D> {
    forward::<A, D>(network, x, |_| ())
}

/// The same; `see` is shown the step δₖ σ(zₖ) of every layer.
pub fn forward<A: Activation, const D: usize>(
    network: &Network<f64, D>,
    x: &Panel<f64, D>,
    mut see: impl FnMut(&Panel<f64, D>),
) -> Panel<f64, D> {
    vectorised_call(
        #[inline(always)]
        || {
            let (mut h, mut step) = (*x, *x);
            for layer in 0..network.depth() {
                branch::<A, f64, D, 8>(network.block(layer), &h, &mut step);
                let scale = network.scale(layer);
                for (h, step) in h.as_flattened_mut().iter_mut().zip(step.as_flattened_mut()) {
                    *step *= scale;
                    *h += *step;
                }
                see(&step);
            }
            h
        },
    )
}

/// What is done with a gradient as soon as it is known.
#[derive(Clone, Debug)]
pub enum Method<T> {
    /// ADAM; its moments are those of the weights, then those of the δ.
    Adam(Adam<T>),
    /// Gradient descent with this step size.
    Descent(T),
}

impl<T: Real> Method<T> {
    #[inline(never)]
    fn update(&mut self, offset: usize, parameters: &mut [T], gradient: &[T]) {
        vectorised_call(
            #[inline(always)]
            || match self {
                Self::Adam(adam) => adam.update(offset, parameters, gradient),
                Self::Descent(step_size) => descend(*step_size, parameters, gradient),
            },
        );
    }
}

/// Room for training networks of width D; P is D up to the next multiple of 16.
#[derive(Debug)]
// The arrays come first and are aligned, so that no vector straddles two cache lines.
#[repr(C, align(64))]
pub struct Passes<T, const D: usize, const P: usize> {
    h: Panel<T, D>,
    /// The gradient in h.
    g: Panel<T, D>,
    /// The gradient in z.
    u: Panel<T, D>,
    /// The same, neurons innermost.
    rows: [[T; P]; BATCH],
    /// The gradient in A, in rows of P numbers.
    in_matrix: [[T; P]; D],
    /// The gradient in a layer's block.
    gradient: Vec<T>,
    /// σ(z) of every layer.
    branches: Vec<Panel<T, D>>,
}

impl<T: Real, const D: usize, const P: usize> Passes<T, D, P> {
    /// For networks of at most this depth.
    pub fn new(depth: usize) -> Self {
        const { assert!(P >= D && P.is_multiple_of(LANES)) };
        let panel = [[T::ZERO; BATCH]; D];
        Self {
            h: panel,
            g: panel,
            u: panel,
            rows: [[T::ZERO; P]; BATCH],
            in_matrix: [[T::ZERO; P]; D],
            gradient: vec![T::ZERO; Network::<T, D>::BLOCK],
            branches: vec![panel; depth],
        }
    }

    /// One step on a batch (x, y): its mean squared error before, and every parameter updated.
    pub fn step<A: Activation>(
        &mut self,
        network: &mut Network<T, D>,
        batch: &[Panel<T, D>; 2],
        method: &mut Method<T>,
    ) -> f64 {
        self.step_above::<A>(network, batch, method, 0.0)
    }

    /// The same, but nothing is updated if the error is below `enough`.
    #[inline(never)]
    pub fn step_above<A: Activation>(
        &mut self,
        network: &mut Network<T, D>,
        batch: &[Panel<T, D>; 2],
        method: &mut Method<T>,
        enough: f64,
    ) -> f64 {
        vectorised_call(
            #[inline(always)]
            || self.both::<A>(network, batch, method, enough),
        )
    }

    #[inline(always)]
    fn both<A: Activation>(
        &mut self,
        network: &mut Network<T, D>,
        [x, y]: &[Panel<T, D>; 2],
        method: &mut Method<T>,
        enough: f64,
    ) -> f64 {
        let (depth, block) = (network.depth(), Network::<T, D>::BLOCK);
        self.h = *x;
        for (layer, s) in self.branches[..depth].iter_mut().enumerate() {
            branch::<A, T, D, 16>(network.block(layer), &self.h, s);
            let scale = network.scale(layer);
            for (h, s) in self.h.as_flattened_mut().iter_mut().zip(s.as_flattened()) {
                *h += scale * *s;
            }
        }
        let count = (BATCH * D) as f64;
        let loss = squared_distance(&self.h, y) / count;
        if loss < enough {
            return loss;
        }

        let factor = T::from_f64(2.0 / count);
        let ends = self.h.as_flattened().iter().zip(y.as_flattened());
        for (g, (h, y)) in self.g.as_flattened_mut().iter_mut().zip(ends) {
            *g = factor * (*h - *y);
        }
        if let Method::Adam(adam) = method {
            adam.begin();
        }
        let scales_from = network.weights.len();
        let mut in_shared = T::ZERO;
        for layer in (0..depth).rev() {
            let in_scale = self.through_branch::<A>(layer, network.scale(layer));
            self.outer_product();
            add_product::<T, D, 16, false>(network.block(layer), &self.u, &mut self.g);
            let weights = &mut network.weights[layer * block..][..block];
            method.update(layer * block, weights, &self.gradient);
            match network.delta {
                Delta::Shared => in_shared += in_scale,
                Delta::Layered => {
                    let scale = slice::from_mut(&mut network.scales[layer]);
                    method.update(scales_from + layer, scale, &[in_scale]);
                }
                Delta::One | Delta::Held => {}
            }
        }
        if network.delta == Delta::Shared {
            // Only |δ| is used, so the sign of δ comes in.
            let is_negative = network.scales[0] < T::ZERO;
            let in_shared = if is_negative { -in_shared } else { in_shared };
            method.update(scales_from, &mut network.scales, &[in_shared]);
        }
        loss
    }

    /// u ← δ g σ′(z), h ← h − δ s; returns ⟨g, s⟩, the gradient in δ.
    #[inline(always)]
    fn through_branch<A: Activation>(&mut self, layer: usize, scale: T) -> T {
        let s = &self.branches[layer];
        let mut sums = [T::ZERO; BATCH];
        for j in 0..D {
            for lane in 0..BATCH {
                let (g, s) = (self.g[j][lane], s[j][lane]);
                self.u[j][lane] = scale * g * A::slope(s);
                self.h[j][lane] -= scale * s;
                sums[lane] += g * s;
            }
        }
        total(sums)
    }

    /// gradient ← (hᵀ u, column sums of u).
    #[inline(never)]
    fn outer_product(&mut self) {
        vectorised_call(
            #[inline(always)]
            || self.sum_over_samples(),
        );
    }

    #[inline(always)]
    fn sum_over_samples(&mut self) {
        for (sample, row) in self.rows.iter_mut().enumerate() {
            for j in 0..D {
                row[j] = self.u[j][sample];
            }
        }
        for chunk in 0..P / LANES {
            for group in 0..D / TOGETHER {
                let first = group * TOGETHER;
                let mut sums = [[T::ZERO; LANES]; TOGETHER];
                for sample in 0..BATCH {
                    let row = self.rows[sample].as_chunks::<LANES>().0[chunk];
                    for n in 0..TOGETHER {
                        let h = self.h[first + n][sample];
                        for lane in 0..LANES {
                            sums[n][lane] += h * row[lane];
                        }
                    }
                }
                for n in 0..TOGETHER {
                    self.in_matrix[first + n].as_chunks_mut::<LANES>().0[chunk] = sums[n];
                }
            }
        }
        let mut in_biases = [T::ZERO; P];
        for row in &self.rows {
            for lane in 0..P {
                in_biases[lane] += row[lane];
            }
        }
        let gradient = &mut self.gradient.as_chunks_mut::<D>().0[..=D];
        for i in 0..D {
            gradient[i].copy_from_slice(&self.in_matrix[i][..D]);
        }
        gradient[D].copy_from_slice(&in_biases[..D]);
    }
}
