//! The task: estimate a smooth flow that is observed only at textured pixels.

use harness_numerics::normal::fill_inverted;
use harness_numerics::random::unit;
use harness_numerics::real::Real;
use libm::exp;
use rand::Rng;

use crate::lanes::{LANES, Lanes, lanes};

/// Standard deviation of the flow.
const FLOW_DEVIATION: f64 = 0.5;

/// Standard deviation of the observation noise.
const NOISE_DEVIATION: f64 = 0.1;

/// The distribution of frames.
#[derive(Clone, Debug)]
pub struct Scenes {
    /// The number of pixels n.
    pub pixels: usize,
    /// The probability that a pixel is textured.
    pub texture: f64,
    /// The correlation of the flow at neighbouring pixels.
    pub correlation: f64,
}

impl Scenes {
    /// Creates scenes whose flow has a correlation length of `length` pixels.
    pub fn new(pixels: usize, texture: f64, length: f64) -> Self {
        Self {
            pixels,
            texture,
            correlation: exp(-1.0 / length),
        }
    }
}

/// Up to eight frames, one per SIMD lane. Each vector has one entry per pixel.
#[derive(Clone, Debug)]
pub struct Frames<T> {
    /// The number of lanes in use. The others are 0.
    pub count: usize,
    /// The mask m: 1 at textured pixels and 0 elsewhere.
    pub texture: Vec<Lanes<T>>,
    /// The observations y: the noisy flow at textured pixels and 0 elsewhere.
    pub seen: Vec<Lanes<T>>,
    /// The true flow u*.
    pub flow: Vec<Lanes<T>>,
    normal: Vec<f64>,
}

impl<T: Real> Frames<T> {
    /// Draws frames of independent scenes.
    pub fn draw(scenes: &Scenes, count: usize, rng: &mut impl Rng) -> Self {
        let empty = vec![Lanes::default(); scenes.pixels];
        let mut frames = Self {
            count: count.min(LANES),
            texture: empty.clone(),
            seen: empty.clone(),
            flow: empty,
            normal: vec![0.0; scenes.pixels],
        };
        frames.cut(scenes, rng);
        frames
    }

    /// Replaces the frames with those of new scenes.
    pub fn cut(&mut self, scenes: &Scenes, rng: &mut impl Rng) {
        for pixel in &mut self.texture {
            for textured in &mut pixel[..self.count] {
                *textured = T::from_f64(f64::from(unit(rng) < scenes.texture));
            }
        }
        self.drift(scenes, 1.0, rng);
    }

    /// Advances to the next frames of the same videos. New flow is mixed in with weight `fraction`,
    /// and the texture is unchanged.
    pub fn drift(&mut self, scenes: &Scenes, fraction: f64, rng: &mut impl Rng) {
        let r = scenes.correlation;
        let decay = (1.0 - fraction * fraction).sqrt();
        for frame in 0..self.count {
            // The new flow is a stationary AR(1) process along the pixels.
            fill_inverted(rng, &mut self.normal);
            let mut new = 0.0;
            let mut deviation = FLOW_DEVIATION;
            for (flow, normal) in self.flow.iter_mut().zip(&self.normal) {
                new = r * new + deviation * normal;
                deviation = FLOW_DEVIATION * (1.0 - r * r).sqrt();
                flow[frame] = T::from_f64(decay * flow[frame].to_f64() + fraction * new);
            }

            fill_inverted(rng, &mut self.normal);
            let truth = self.flow.iter().zip(&self.texture).zip(&self.normal);
            for (seen, ((flow, texture), normal)) in self.seen.iter_mut().zip(truth) {
                seen[frame] =
                    texture[frame] * (flow[frame] + T::from_f64(NOISE_DEVIATION * normal));
            }
        }
    }

    /// Returns the squared error of `flow` for each frame.
    pub fn squared_errors(&self, flow: &[Lanes<T>]) -> Vec<f64> {
        (0..self.count)
            .map(|frame| {
                let errors = flow
                    .iter()
                    .zip(&self.flow)
                    .map(|(u, truth)| u[frame] - truth[frame]);
                errors.map(|error| error.to_f64() * error.to_f64()).sum()
            })
            .collect()
    }

    /// Returns the optimal estimate, the posterior mean of the flow. It solves (C⁻¹ + m/σ²) u =
    /// y/σ², where the inverse of the flow's covariance C is tridiagonal and σ² is the noise
    /// variance.
    pub fn posterior_mean(&self, scenes: &Scenes) -> Vec<Lanes<T>> {
        let r = scenes.correlation;
        let scale = 1.0 / (FLOW_DEVIATION * FLOW_DEVIATION * (1.0 - r * r));
        let precision = 1.0 / (NOISE_DEVIATION * NOISE_DEVIATION);

        // Forward elimination leaves a uᵢ = b + scale r uᵢ₊₁ for each pixel.
        let mut a = [f64::INFINITY; LANES];
        let mut b = [0.0; LANES];
        let mut rows = Vec::with_capacity(self.texture.len());
        for (pixel, (texture, seen)) in self.texture.iter().zip(&self.seen).enumerate() {
            let is_inner = (1..scenes.pixels - 1).contains(&pixel);
            let prior = scale * if is_inner { 1.0 + r * r } else { 1.0 };
            b = lanes(|f| precision * seen[f].to_f64() + scale * r / a[f] * b[f]);
            a = lanes(|f| prior + precision * texture[f].to_f64() - scale * r * scale * r / a[f]);
            rows.push([a, b]);
        }

        // Substitute backwards from the last pixel.
        let mut u = [0.0; LANES];
        let mut mean = vec![Lanes::default(); rows.len()];
        for (pixel, [a, b]) in rows.into_iter().enumerate().rev() {
            u = lanes(|f| (b[f] + scale * r * u[f]) / a[f]);
            mean[pixel] = u.map(T::from_f64);
        }
        mean
    }
}
