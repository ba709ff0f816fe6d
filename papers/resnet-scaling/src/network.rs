//! Residual networks hₖ₊₁ = hₖ + δₖ σ(hₖ Aₖ + bₖ) of one width, rows being samples, and what is read
//! from their weights.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::elementary;
use harness_numerics::kernels::axpy;
use harness_numerics::normal::Paired;
use harness_numerics::real::Real;
use rand::Rng;
use serde::Deserialize;

use crate::method::norms;

/// σ, known when the kernels are compiled.
pub trait Activation: Copy + 'static {
    /// σ″(0); 0 where there is none.
    const CURVATURE: f64 = 0.0;
    /// σ(z).
    fn value<T: Real>(z: T) -> T;
    /// σ′(z) from s = σ(z).
    fn slope<T: Real>(s: T) -> T;
}

/// tanh.
#[derive(Clone, Copy, Debug)]
pub struct Tanh;

impl Activation for Tanh {
    #[inline(always)]
    fn value<T: Real>(z: T) -> T {
        z.tanh()
    }

    #[inline(always)]
    fn slope<T: Real>(s: T) -> T {
        T::ONE - s * s
    }
}

/// max(z, 0), with slope 0 at 0.
#[derive(Clone, Copy, Debug)]
pub struct Relu;

impl Activation for Relu {
    #[inline(always)]
    fn value<T: Real>(z: T) -> T {
        // A product passes on what is no number, so that divergence is seen, and is faster than the
        // masked store that the compiler makes of a choice.
        z * if z < T::ZERO { T::ZERO } else { T::ONE }
    }

    #[inline(always)]
    fn slope<T: Real>(s: T) -> T {
        if s > T::ZERO { T::ONE } else { T::ZERO }
    }
}

/// 2 (ln(1 + eᶻ) − ln 2): smooth, with σ(0) = 0, σ′(0) = 1 and σ″(0) = ½.
#[derive(Clone, Copy, Debug)]
pub struct Softplus;

impl Activation for Softplus {
    const CURVATURE: f64 = 0.5;

    #[inline(always)]
    fn value<T: Real>(z: T) -> T {
        T::from_f64(2.0 * (elementary::softplus(z.to_f64()) - std::f64::consts::LN_2))
    }

    #[inline(always)]
    fn slope<T: Real>(s: T) -> T {
        T::from_f64(2.0 - elementary::exp(-0.5 * s.to_f64()))
    }
}

/// σ(z) = z.
#[derive(Clone, Copy, Debug)]
pub struct Identity;

impl Activation for Identity {
    #[inline(always)]
    fn value<T: Real>(z: T) -> T {
        z
    }

    #[inline(always)]
    fn slope<T: Real>(_s: T) -> T {
        T::ONE
    }
}

/// What δₖ is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Delta {
    /// One trained number for all layers, of which the magnitude counts; 1/L at first.
    Shared,
    /// A trained number for each layer; N(0, 1/L²) at first.
    Layered,
    /// 1, not trained.
    One,
    /// 1/L, not trained.
    Held,
}

/// A network of width D.
#[derive(Clone, Debug, PartialEq)]
pub struct Network<T, const D: usize> {
    /// What δ is.
    pub delta: Delta,
    /// A block for each layer: A row by row, b, and zeros up to [`Network::BLOCK`] numbers.
    pub weights: Vec<T>,
    /// δₖ of every layer, or the one δ.
    pub scales: Vec<T>,
}

impl<T: Real, const D: usize> Network<T, D> {
    /// Numbers in a layer's block: a multiple of eight, so that no vector is left half full.
    pub const BLOCK: usize = (D * D + D).next_multiple_of(8);

    /// The released initialisation, with deviation s = 0.01: entries of A from N(0, (s/(L d))²), of b
    /// from N(0, (s/(L √d))²), layer by layer, then the δ.
    pub fn draw(delta: Delta, depth: usize, rng: &mut impl Rng) -> Self {
        const DEVIATION: f64 = 0.01;
        let (width, length) = (D as f64, depth as f64);
        let mut normal = Paired::default();
        let mut weights = vec![T::ZERO; depth * Self::BLOCK];
        for block in weights.chunks_exact_mut(Self::BLOCK) {
            for (place, entry) in block[..D * D + D].iter_mut().enumerate() {
                let size = if place < D * D { width } else { width.sqrt() };
                *entry = T::from_f64(DEVIATION / (length * size) * normal.draw(rng));
            }
        }
        let scales = match delta {
            Delta::One => vec![T::ONE],
            Delta::Shared | Delta::Held => vec![T::from_f64(1.0 / length)],
            Delta::Layered => (0..depth)
                .map(|_| T::from_f64(normal.draw(rng) / length))
                .collect(),
        };
        Self {
            delta,
            weights,
            scales,
        }
    }

    /// L.
    pub const fn depth(&self) -> usize {
        self.weights.len() / Self::BLOCK
    }

    /// The block of a layer.
    #[inline(always)]
    pub fn block(&self, layer: usize) -> &[T] {
        &self.weights[layer * Self::BLOCK..][..Self::BLOCK]
    }

    /// The factor of a layer's branch.
    #[inline(always)]
    pub fn scale(&self, layer: usize) -> T {
        match self.delta {
            Delta::Layered => self.scales[layer],
            _ => self.scales[0].abs(),
        }
    }

    /// The same numbers in double precision.
    pub fn widened(&self) -> Network<f64, D> {
        let widen = |values: &[T]| values.iter().map(|value| value.to_f64()).collect();
        Network {
            delta: self.delta,
            weights: widen(&self.weights),
            scales: widen(&self.scales),
        }
    }
}

/// Frobenius norms of Aₖ over the layers; of |δₖ| Aₖ where every layer has its own δₖ.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Norms {
    /// maxₖ ‖Aₖ‖.
    pub largest: f64,
    /// maxₖ ‖Aₖ₊₁ − Aₖ‖.
    pub largest_increment: f64,
    /// (Σ ‖Aₖ‖²)^½.
    pub root_sum_of_squares: f64,
    /// Σ ‖Aₖ₊₁ − Aₖ‖².
    pub variation: f64,
}

/// Layers that share their mean weights in [`Network::trend`]: one in so many.
const WINDOWS: usize = 32;

/// What is averaged over neighbouring layers where each has its own δₖ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Smoothing {
    /// δₖ (Aₖ, bₖ).
    Signed,
    /// |δₖ| (Aₖ, bₖ), with the sign of δₖ left outside, which is exact for `ReLU`.
    Magnitudes,
    /// The same, layers of either sign apart.
    BySign,
}

impl Smoothing {
    /// All of them, in order.
    pub const ALL: [Self; 3] = [Self::Signed, Self::Magnitudes, Self::BySign];
}

impl<const D: usize> Network<f64, D> {
    /// The norms of its weights.
    pub fn norms(&self) -> Norms {
        norms((0..self.depth()).map(|layer| {
            let factor = match self.delta {
                Delta::Layered => self.scales[layer].abs(),
                _ => 1.0,
            };
            (factor, &self.block(layer)[..D * D])
        }))
    }

    /// The mean of |δₖ|.
    pub fn mean_scale(&self) -> f64 {
        self.scales.iter().map(|scale| scale.abs()).sum::<f64>() / self.scales.len() as f64
    }

    /// The Euler scheme that a neural ODE would make of the same weights: steps of 1/L, and L δₖ
    /// inside of σ.
    #[must_use]
    pub fn neural(&self) -> Self {
        let length = self.depth() as f64;
        let mut neural = self.clone();
        for (layer, block) in neural.weights.chunks_exact_mut(Self::BLOCK).enumerate() {
            let factor = length * self.scale(layer);
            for entry in block {
                *entry *= factor;
            }
        }
        neural.delta = Delta::Held;
        neural.scales = vec![1.0 / length];
        neural
    }

    /// The network whose weights are means over 32 windows of neighbouring layers.
    #[must_use]
    pub fn trend(&self, smoothing: Smoothing) -> Self {
        let mut smooth = self.clone();
        if self.delta == Delta::Layered {
            let signed = smoothing == Smoothing::Signed;
            let blocks = smooth.weights.chunks_exact_mut(Self::BLOCK);
            for (block, scale) in blocks.zip(&mut smooth.scales) {
                let factor = if signed { *scale } else { scale.abs() };
                for entry in block {
                    *entry *= factor;
                }
                *scale = if signed {
                    1.0
                } else {
                    1.0_f64.copysign(*scale)
                };
            }
        }
        let edge = |window: usize| window * self.depth() / WINDOWS;
        for window in 0..WINDOWS {
            for apart in [false, true] {
                let is_apart = |layer: &usize| {
                    (smoothing == Smoothing::BySign && self.scale(*layer) < 0.0) == apart
                };
                let layers = (edge(window)..edge(window + 1)).filter(is_apart);
                let share = 1.0 / layers.clone().count() as f64;
                let mut mean = vec![0.0; Self::BLOCK];
                for layer in layers.clone() {
                    axpy(share, smooth.block(layer), &mut mean);
                }
                for layer in layers {
                    smooth.weights[layer * Self::BLOCK..][..Self::BLOCK].copy_from_slice(&mean);
                }
            }
        }
        smooth
    }
}
