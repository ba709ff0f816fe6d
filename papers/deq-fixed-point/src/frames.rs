//! The task: a smooth flow of which only textured pixels tell something.

use harness_numerics::normal::fill_inverted;
use harness_numerics::random::unit;
use harness_numerics::real::Real;
use libm::exp;
use rand::Rng;

use crate::lanes::{LANES, Lanes, lanes};

/// Standard deviation of the flow.
const FLOW: f64 = 0.5;

/// Standard deviation of what is added to the flow where it is seen.
const NOISE: f64 = 0.1;

/// What frames are drawn from.
#[derive(Clone, Debug)]
pub struct Scenes {
    /// n.
    pub pixels: usize,
    /// The probability that a pixel is textured.
    pub texture: f64,
    /// The correlation of the flow at neighbouring pixels.
    pub correlation: f64,
}

impl Scenes {
    /// Scenes whose flow is correlated over so many pixels.
    pub fn new(pixels: usize, texture: f64, length: f64) -> Self {
        Self {
            pixels,
            texture,
            correlation: exp(-1.0 / length),
        }
    }
}

/// Up to eight frames side by side; a vector has an entry for each pixel.
#[derive(Clone, Debug)]
pub struct Frames<T> {
    /// How many of the lanes are frames; the others are 0.
    pub count: usize,
    /// m: 1 where a pixel is textured, else 0.
    pub texture: Vec<Lanes<T>>,
    /// y: the flow with noise where a pixel is textured, else 0.
    pub seen: Vec<Lanes<T>>,
    /// u*: the true flow.
    pub flow: Vec<Lanes<T>>,
    normal: Vec<f64>,
}

impl<T: Real> Frames<T> {
    /// Frames of different scenes.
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

    /// Puts frames of other scenes in their place.
    pub fn cut(&mut self, scenes: &Scenes, rng: &mut impl Rng) {
        for pixel in &mut self.texture {
            for textured in &mut pixel[..self.count] {
                *textured = T::from_f64(f64::from(unit(rng) < scenes.texture));
            }
        }
        self.drift(scenes, 1.0, rng);
    }

    /// Goes on to the next frames of the same videos: a share of the flow is new, the texture stays.
    pub fn drift(&mut self, scenes: &Scenes, share: f64, rng: &mut impl Rng) {
        let (r, kept) = (scenes.correlation, (1.0 - share * share).sqrt());
        for frame in 0..self.count {
            fill_inverted(rng, &mut self.normal);
            let (mut new, mut deviation) = (0.0, FLOW);
            for (flow, normal) in self.flow.iter_mut().zip(&self.normal) {
                new = r * new + deviation * normal;
                deviation = FLOW * (1.0 - r * r).sqrt();
                flow[frame] = T::from_f64(kept * flow[frame].to_f64() + share * new);
            }
            fill_inverted(rng, &mut self.normal);
            let truth = self.flow.iter().zip(&self.texture).zip(&self.normal);
            for (seen, ((flow, texture), normal)) in self.seen.iter_mut().zip(truth) {
                seen[frame] = texture[frame] * (flow[frame] + T::from_f64(NOISE * normal));
            }
        }
    }

    /// The squared error of a flow, frame by frame.
    pub fn squared_errors(&self, flow: &[Lanes<T>]) -> Vec<f64> {
        let square = |frame: usize| {
            let errors = flow
                .iter()
                .zip(&self.flow)
                .map(|(u, truth)| u[frame] - truth[frame]);
            errors.map(|error| error.to_f64() * error.to_f64()).sum()
        };
        (0..self.count).map(square).collect()
    }

    /// The best possible estimate, the mean of the flow given what is seen: it solves
    /// (C⁻¹ + m/σ²) u = y/σ², where the inverse of the flow's covariance C has three diagonals.
    pub fn posterior_mean(&self, scenes: &Scenes) -> Vec<Lanes<T>> {
        let r = scenes.correlation;
        let scale = 1.0 / (FLOW * FLOW * (1.0 - r * r));
        let precision = 1.0 / (NOISE * NOISE);
        // Elimination leaves a uᵢ = b + scale r uᵢ₊₁ for each pixel.
        let (mut a, mut b) = ([f64::INFINITY; LANES], [0.0; LANES]);
        let rows = self.texture.iter().zip(&self.seen).enumerate();
        let rows = rows.map(|(pixel, (texture, seen))| {
            let is_inner = (1..scenes.pixels - 1).contains(&pixel);
            let own = scale * if is_inner { 1.0 + r * r } else { 1.0 };
            b = lanes(|f| precision * seen[f].to_f64() + scale * r / a[f] * b[f]);
            a = lanes(|f| own + precision * texture[f].to_f64() - scale * r * scale * r / a[f]);
            [a, b]
        });
        let rows: Vec<_> = rows.collect();
        let mut u = [0.0; LANES];
        let back = rows.into_iter().rev().map(|[a, b]| {
            u = lanes(|f| (b[f] + scale * r * u[f]) / a[f]);
            u.map(T::from_f64)
        });
        let mut mean: Vec<_> = back.collect();
        mean.reverse();
        mean
    }
}
