//! Residual networks hₖ₊₁ = hₖ + δₖ σ(hₖ Aₖ + bₖ) of constant width, with one sample per row, and
//! statistics of their weights.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::elementary;
use harness_numerics::kernels::{axpy, widest_call};
use harness_numerics::normal::{Paired, fill_normal};
use harness_numerics::real::Real;
use rand::Rng;
use serde::Deserialize;

use crate::fast::dispatch;
use crate::fast::library::{norms, sum_norm};

/// An activation function σ, chosen at compile time.
pub trait Activation: Copy + 'static {
    /// σ″(0), or 0 if it does not exist.
    const CURVATURE: f64 = 0.0;
    /// Returns σ(z).
    fn value<T: Real>(z: T) -> T;
    /// Returns the derivative σ′(z), given s = σ(z).
    fn slope<T: Real>(s: T) -> T;
    /// Sets s ← σ(z) elementwise. In place, `ReLU` would compile to a masked store, which is slow.
    #[doc(hidden)]
    #[inline(never)]
    fn activate<T: Real>(z: &[T], s: &mut [T]) {
        widest_call(
            #[inline(always)]
            || {
                for (s, z) in s.iter_mut().zip(z) {
                    *s = Self::value(*z);
                }
            },
        );
    }
}

/// The hyperbolic tangent.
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

    #[inline(always)]
    fn activate<T: Real>(z: &[T], s: &mut [T]) {
        dispatch::tanh(z, s);
    }
}

/// max(z, 0), with derivative 0 at 0.
#[derive(Clone, Copy, Debug)]
pub struct Relu;

impl Activation for Relu {
    #[inline(always)]
    fn value<T: Real>(z: T) -> T {
        // A product propagates NaN, so divergence is detected. It is also faster than the masked
        // store that a conditional compiles to.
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

/// The identity σ(z) = z.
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

/// The parametrisation of the residual scale δₖ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Delta {
    /// One trained scalar for all layers, used in absolute value and initialised to 1/L.
    Shared,
    /// One trained scalar per layer, initialised from N(0, 1/L²).
    Layered,
    /// Fixed at 1.
    One,
    /// Fixed at 1/L.
    Held,
}

/// The factor s on the standard deviations of the initial weights, in the authors' configuration.
const DEVIATION: f64 = 0.01;

/// A network of width D.
#[derive(Clone, Debug, PartialEq)]
pub struct Network<T, const D: usize> {
    /// The parametrisation of δ.
    pub delta: Delta,
    /// One block per layer: A in row-major order, then b, zero-padded to [`Network::BLOCK`] values.
    pub weights: Vec<T>,
    /// Each layer's δₖ, or the single δ.
    pub scales: Vec<T>,
}

impl<T: Real, const D: usize> Network<T, D> {
    /// The size of a layer's block, rounded up to a multiple of eight to fill whole SIMD vectors.
    pub const BLOCK: usize = (D * D + D).next_multiple_of(8);

    /// Initialises a network as the authors' code does, with s = 0.01. Layer by layer, draws A from
    /// N(0, (s/(L d))²) and b from N(0, (s/(L √d))²); then draws the δₖ.
    pub fn draw(delta: Delta, depth: usize, rng: &mut impl Rng) -> Self {
        Self::draw_with(DEVIATION, delta, depth, rng)
    }

    /// Like [`Network::draw`], with any factor s.
    pub(crate) fn draw_with(s: f64, delta: Delta, depth: usize, rng: &mut impl Rng) -> Self {
        let width = D as f64;
        let length = depth as f64;

        let mut weights = vec![T::ZERO; depth * Self::BLOCK];
        let mut draws = vec![0.0; D * D + D];
        for block in weights.chunks_exact_mut(Self::BLOCK) {
            fill_normal(rng, 1.0, &mut draws);
            for (range, divisor) in [(0..D * D, width), (D * D..D * D + D, width.sqrt())] {
                let deviation = s / (length * divisor);
                for (entry, draw) in block[range.clone()].iter_mut().zip(&draws[range]) {
                    *entry = T::from_f64(deviation * draw);
                }
            }
        }

        let mut normal = Paired::default();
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

    /// Returns the depth L.
    pub const fn depth(&self) -> usize {
        self.weights.len() / Self::BLOCK
    }

    /// Returns a layer's weights.
    #[inline(always)]
    pub fn block(&self, layer: usize) -> &[T] {
        &self.weights[layer * Self::BLOCK..][..Self::BLOCK]
    }

    /// Returns the scale δₖ of a layer's residual branch.
    #[inline(always)]
    pub fn scale(&self, layer: usize) -> T {
        match self.delta {
            Delta::Layered => self.scales[layer],
            _ => self.scales[0].abs(),
        }
    }

    /// Converts the network to double precision.
    pub fn widened(&self) -> Network<f64, D> {
        let widen = |values: &[T]| values.iter().map(|value| value.to_f64()).collect();
        Network {
            delta: self.delta,
            weights: widen(&self.weights),
            scales: widen(&self.scales),
        }
    }
}

/// Statistics of the Frobenius norms of Aₖ over the layers, or of |δₖ| Aₖ if each layer has its own
/// δₖ.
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

impl Norms {
    /// Returns the largest difference between neighbouring layers, relative to the largest norm.
    pub(crate) fn increment_ratio(&self) -> f64 {
        self.largest_increment / self.largest
    }
}

/// The number of windows of layers in [`Network::trend`].
pub(crate) const WINDOWS: usize = 32;

/// The quantity that is averaged over neighbouring layers if each has its own δₖ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Smoothing {
    /// δₖ (Aₖ, bₖ).
    Signed,
    /// |δₖ| (Aₖ, bₖ), with the sign of δₖ kept outside σ, which is exact for `ReLU`.
    Magnitudes,
    /// Like `Magnitudes`, averaging layers of each sign separately.
    BySign,
}

impl Smoothing {
    /// All variants, in order.
    pub const ALL: [Self; 3] = [Self::Signed, Self::Magnitudes, Self::BySign];
}

impl<const D: usize> Network<f64, D> {
    /// Returns the norms of the weights.
    pub fn norms(&self) -> Norms {
        norms(self.matrices())
    }

    /// Returns ‖Σₖ Aₖ‖, or ‖Σₖ |δₖ| Aₖ‖ if each layer has its own δₖ.
    pub(crate) fn sum_norm(&self) -> f64 {
        sum_norm(self.matrices())
    }

    /// Returns each layer's matrix, with the factor that it has in the statistics.
    fn matrices(&self) -> impl Iterator<Item = (f64, &[f64])> {
        (0..self.depth()).map(|layer| {
            let factor = match self.delta {
                Delta::Layered => self.scales[layer].abs(),
                _ => 1.0,
            };
            (factor, &self.block(layer)[..D * D])
        })
    }

    /// Returns the mean of |δₖ|.
    pub fn mean_scale(&self) -> f64 {
        self.scales.iter().map(|scale| scale.abs()).sum::<f64>() / self.scales.len() as f64
    }

    /// Returns the Euler scheme of the neural ODE with the same weights: steps of 1/L, with the
    /// factor L δₖ moved inside σ.
    #[must_use]
    pub fn neural(&self) -> Self {
        self.neural_with(1.0)
    }

    /// Returns the Euler scheme of the neural ODE dh/dt = c σ((L δₖ / c)(h A + b)), whose steps are
    /// c/L.
    pub(crate) fn neural_with(&self, constant: f64) -> Self {
        let length = self.depth() as f64;
        let mut neural = self.clone();
        for (layer, block) in neural.weights.chunks_exact_mut(Self::BLOCK).enumerate() {
            let factor = length * self.scale(layer) / constant;
            for entry in block {
                *entry *= factor;
            }
        }

        neural.delta = Delta::Held;
        neural.scales = vec![constant / length];
        neural
    }

    /// Returns the network whose weights are averaged over 32 windows of neighbouring layers.
    #[must_use]
    pub fn trend(&self, smoothing: Smoothing) -> Self {
        let mut smooth = self.clone();
        if self.delta == Delta::Layered {
            smooth.absorb_scales(smoothing);
        }

        let depth = self.depth();
        for window in 0..WINDOWS {
            let layers = window * depth / WINDOWS..(window + 1) * depth / WINDOWS;
            if smoothing == Smoothing::BySign {
                let (negative, positive): (Vec<_>, Vec<_>) =
                    layers.partition(|layer| self.scale(*layer) < 0.0);
                smooth.average(&positive);
                smooth.average(&negative);
            } else {
                smooth.average(&layers.collect::<Vec<_>>());
            }
        }
        smooth
    }

    /// Moves each δₖ, or only its magnitude, into the weights of its layer.
    fn absorb_scales(&mut self, smoothing: Smoothing) {
        let blocks = self.weights.chunks_exact_mut(Self::BLOCK);
        for (block, scale) in blocks.zip(&mut self.scales) {
            let (inside, outside) = match smoothing {
                Smoothing::Signed => (*scale, 1.0),
                Smoothing::Magnitudes | Smoothing::BySign => {
                    (scale.abs(), f64::copysign(1.0, *scale))
                }
            };
            for entry in block {
                *entry *= inside;
            }
            *scale = outside;
        }
    }

    /// Replaces the weights of these layers by their mean.
    fn average(&mut self, layers: &[usize]) {
        let weight = 1.0 / layers.len() as f64;
        let mut mean = vec![0.0; Self::BLOCK];
        for &layer in layers {
            axpy(weight, self.block(layer), &mut mean);
        }

        for &layer in layers {
            self.weights[layer * Self::BLOCK..][..Self::BLOCK].copy_from_slice(&mean);
        }
    }
}
