//! Networks with smooth weights: the linear ODE, the neural ODE, and exponents off the line α + β =
//! 1.
//!
//! hₖ₊₁ = hₖ + L^(−α) σ(L^(−β) (Ā(k/L) hₖ + b̄(k/L))) with Āₜ = M₀ + sin(2πt) M₁ and b̄ₜ = v₀ +
//! cos(2πt) v₁.

use harness_numerics::normal::normal_vector;
use rand::Rng;

use crate::extremes::max_or_nan;
use crate::fast::network::Activation;

/// The stages of the classical Runge–Kutta method. Each has its time in half steps, the fraction of
/// a step that leads to the next stage, and its weight in sixths.
const RUNGE_KUTTA_STAGES: [(usize, f64, f64); 4] =
    [(0, 0.5, 1.0), (1, 0.5, 2.0), (1, 1.0, 2.0), (2, 0.0, 1.0)];

/// Smooth weight functions and an input.
#[derive(Clone, Debug, PartialEq)]
pub struct Coefficients {
    /// M₀ and M₁, row-major.
    pub matrices: [Vec<f64>; 2],
    /// v₀ and v₁.
    pub vectors: [Vec<f64>; 2],
    /// The input x.
    pub start: Vec<f64>,
}

impl Coefficients {
    /// Draws the entries of M₀ and M₁ from N(0, 1/d), of v₀ and v₁ from N(0, 1/4), and of x from
    /// N(0, 1).
    pub fn draw(dimension: usize, rng: &mut impl Rng) -> Self {
        let d = dimension;
        let deviation = 1.0 / (d as f64).sqrt();
        Self {
            matrices: [(); 2].map(|()| normal_vector(rng, deviation, d * d)),
            vectors: [(); 2].map(|()| normal_vector(rng, 0.5, d)),
            start: normal_vector(rng, 1.0, d),
        }
    }

    /// Writes the pre-activation Āₜ h + b̄ₜ to `out`, given sin 2πt and cos 2πt.
    pub(crate) fn pre_activation(&self, (sine, cosine): (f64, f64), h: &[f64], out: &mut [f64]) {
        let d = h.len();
        for (i, out) in out.iter_mut().enumerate() {
            let rows = self.matrices.each_ref().map(|matrix| &matrix[i * d..][..d]);
            let entries = rows[0].iter().zip(rows[1]).zip(h);
            let constant = self.vectors[0][i] + cosine * self.vectors[1][i];
            *out = entries.fold(constant, |sum, ((a, b), h)| sum + (a + sine * b) * h);
        }
    }

    /// Returns the hidden states h₀, …, `h_L` for the exponents (α, β), concatenated.
    pub fn network<A: Activation>(&self, [alpha, beta]: [f64; 2], depth: usize) -> Vec<f64> {
        let length = depth as f64;
        let residual_scale = libm::pow(length, -alpha);
        let weight_scale = libm::pow(length, -beta);

        let mut h = self.start.clone();
        let mut pre_activation = vec![0.0; h.len()];
        let mut path = h.clone();
        for layer in 0..depth {
            self.pre_activation(sin_cos_2pi(layer as f64 / length), &h, &mut pre_activation);
            for (h, pre_activation) in h.iter_mut().zip(&pre_activation) {
                *h += residual_scale * A::value(weight_scale * pre_activation);
            }
            path.extend(&h);
        }
        path
    }

    /// Solves H′ = σ(Āₜ H + b̄ₜ) by the classical Runge–Kutta method and returns H at t = 0,
    /// 1/steps, …, 1.
    pub fn ordinary<A: Activation>(&self, steps: usize) -> Vec<f64> {
        let step_size = 1.0 / steps as f64;
        let mut h = self.start.clone();
        let mut stage = h.clone();
        let mut pre_activation = h.clone();
        let mut path = h.clone();

        for step in 0..steps {
            let times =
                [0.0, 0.5, 1.0].map(|fraction| sin_cos_2pi((step as f64 + fraction) * step_size));
            let mut next = h.clone();
            stage.copy_from_slice(&h);
            for (time, advance, weight) in RUNGE_KUTTA_STAGES {
                self.pre_activation(times[time], &stage, &mut pre_activation);
                for i in 0..h.len() {
                    let derivative = A::value(pre_activation[i]);
                    next[i] += step_size / 6.0 * weight * derivative;
                    stage[i] = h[i] + advance * step_size * derivative;
                }
            }
            h = next;
            path.extend(&h);
        }
        path
    }
}

/// Returns sin 2πt and cos 2πt.
pub(crate) fn sin_cos_2pi(time: f64) -> (f64, f64) {
    libm::sincos(2.0 * std::f64::consts::PI * time)
}

/// Returns the largest distance between the hidden states and a path whose number of steps is a
/// multiple of the depth.
pub fn largest_distance(network: &[f64], path: &[f64], dimension: usize) -> f64 {
    let stride = (path.len() / dimension - 1) / (network.len() / dimension - 1);
    let points = path.chunks_exact(dimension).step_by(stride);
    network
        .chunks_exact(dimension)
        .zip(points)
        .map(|(h, point)| squared_distance(h, point))
        .fold(0.0, max_or_nan)
        .sqrt()
}

/// Returns ‖a − b‖².
pub fn squared_distance(a: &[f64], b: &[f64]) -> f64 {
    a.iter().zip(b).map(|(a, b)| (a - b) * (a - b)).sum()
}
