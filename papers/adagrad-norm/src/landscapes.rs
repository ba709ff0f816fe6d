//! Non-convex objectives: two with gradient noise, and one whose infimum lies at infinity.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::borrow::Cow;
use std::f64::consts::{FRAC_1_PI, PI};

use harness_cell::CellError;
use harness_numerics::elementary::{exp_of_nonpositive, ln};
use harness_numerics::kernels::inlined::{axpy, dot, matrix_vector};
use harness_numerics::kernels::{norm, squared_norm, vectorised_call};
use harness_numerics::normal::fill_inverted;
use harness_numerics::products::{View, add_product};
use harness_numerics::random::{standard_normal, uniform, uniform_below, unit};
use harness_numerics::spectrum::symmetric_eigenvalues;
use libm::{exp, log, pow};
use rand::Rng;
use rand_chacha::ChaCha8Rng;

use crate::methods::{Facts, Problem, Seen};

/// Vectors are zero-padded to a multiple of this length.
const LANES: usize = 8;

/// Draws standard normal numbers and pads them with zeros.
pub(crate) fn normals(rng: &mut impl Rng, count: usize) -> Vec<f64> {
    let mut values = vec![0.0; count.next_multiple_of(LANES)];
    fill_inverted(rng, &mut values[..count]);
    values
}

/// Scales the values in place.
pub(crate) fn multiply(values: &mut [f64], factor: f64) {
    for value in values {
        *value *= factor;
    }
}

/// Rescales a vector to the given norm.
fn scaled(mut values: Vec<f64>, length: f64) -> Vec<f64> {
    let factor = length / norm(&values);
    multiply(&mut values, factor);
    values
}

/// Returns the coefficients (−1)ⁱ/(2i + first)!.
const fn alternating(first: f64) -> [f64; 8] {
    let mut coefficients = [1.0; 8];
    let (mut i, mut n) = (1, first);
    while i < 8 {
        n += 2.0;
        coefficients[i] = -coefficients[i - 1] / (n * (n - 1.0));
        i += 1;
    }
    coefficients
}

/// Evaluates Σ cᵢxⁱ.
#[inline(always)]
fn series(c: [f64; 8], x: f64) -> f64 {
    let square = x * x;
    let low = (c[0] + c[1] * x) + (c[2] + c[3] * x) * square;
    let high = (c[4] + c[5] * x) + (c[6] + c[7] * x) * square;
    low + high * (square * square)
}

/// Returns sin x and cos x up to a common sign, for |x| below 10⁷. It reduces x modulo π and
/// evaluates the Taylor series at half of the remainder.
#[inline(always)]
fn sine_and_cosine(x: f64) -> [f64; 2] {
    /// 1.5 · 2⁵²: adding it rounds to an integer.
    const ROUNDER: f64 = 6_755_399_441_055_744.0;
    /// The leading 30 bits of π, so that its product with a number of half turns is exact.
    const PI_HIGH: f64 = 3.141_592_651_605_606;
    const PI_LOW: f64 = 1.984_187_159_361_081e-9;
    const SINE: [f64; 8] = alternating(1.0);
    const COSINE: [f64; 8] = alternating(0.0);

    let turns = (x * FRAC_1_PI + ROUNDER) - ROUNDER;
    let half = 0.5 * ((x - turns * PI_HIGH) - turns * PI_LOW);
    let sine = half * series(SINE, half * half);
    let cosine = series(COSINE, half * half);
    [2.0 * sine * cosine, 1.0 - 2.0 * sine * sine]
}

/// Fills `out` with independent standard normal numbers (Box and Muller 1958). Each uses one 32-bit
/// word, so their magnitude is at most 6.8.
#[inline(always)]
fn fill_normal(rng: &mut ChaCha8Rng, out: &mut [f64]) {
    for value in &mut *out {
        *value = (f64::from(rng.next_u32()) + 0.5) / 4_294_967_296.0;
    }

    let (lengths, angles) = out.split_at_mut(out.len() / 2);
    for (x, y) in lengths.iter_mut().zip(angles) {
        let length = (-2.0 * ln(*x)).sqrt();
        let [sine, cosine] = sine_and_cosine(PI * *y);
        *x = length * 2.0 * sine * cosine;
        *y = length * (1.0 - 2.0 * sine * sine);
    }
}

/// F(x) = Σ hᵢψ(xᵢ) with ψ(u) = √(1 + u²) − 1 + 0.1(1 − cos 4u): L = 1, and the only stationary
/// point is the minimum, F(0) = 0.
#[derive(Clone, Debug)]
pub struct Ripple {
    /// The dimension d.
    pub dimension: usize,
    /// The weights h.
    pub weights: Vec<f64>,
    /// The initial point x₀.
    pub start: Vec<f64>,
    /// The unit vector v along which the noise is skewed.
    pub skew: Vec<f64>,
}

impl Ripple {
    /// Draws d uniformly from 10, …, 40 and hᵢ from (½, 1), rescaled to a maximum of 1/2.6. x₀ has a
    /// random direction and a log-uniform norm between 1 and 10.
    pub fn draw(rng: &mut impl Rng) -> Self {
        let dimension = 10 + uniform_below(rng, 31) as usize;
        let mut weights = vec![0.0; dimension.next_multiple_of(LANES)];
        for weight in &mut weights[..dimension] {
            *weight = uniform(rng, 0.5, 1.0);
        }
        let largest = weights.iter().fold(0.0_f64, |max, h| max.max(*h));
        multiply(&mut weights, 1.0 / (2.6 * largest));

        let length = pow(10.0, unit(rng));
        Self {
            dimension,
            weights,
            start: scaled(normals(rng, dimension), length),
            skew: scaled(normals(rng, dimension), 1.0),
        }
    }

    /// Returns Δ and L.
    pub fn facts(&self) -> Facts {
        let (mut gradient, mut psi) = (self.start.clone(), self.start.clone());
        Facts {
            gap: self.gradient(&self.start, &mut gradient, &mut psi)[0],
            smoothness: 1.0,
        }
    }

    /// Returns an upper bound on ‖∇F‖², from |ψ′| ≤ 1.4.
    pub fn largest_square(&self) -> f64 {
        // 1.96 is 1.4².
        1.96 * squared_norm(&self.weights)
    }

    /// Returns H̄ = tr(HC)/σ² at the minimum, for the Hessian H and the noise covariance C.
    pub fn noise_curvature(&self) -> f64 {
        // H is diagonal with the entries 2.6hᵢ, and C/σ² = (I/d + vvᵀ)/2.
        let trace: f64 = self
            .weights
            .iter()
            .zip(&self.skew)
            .map(|(h, v)| h * (1.0 / self.dimension as f64 + v * v))
            .sum();
        1.3 * trace
    }

    /// Writes ∇F(x) to `out` and ψ(xᵢ) to `psi`; returns F(x) and ‖∇F(x)‖².
    #[inline(always)]
    pub fn gradient(&self, point: &[f64], out: &mut [f64], psi: &mut [f64]) -> [f64; 2] {
        let terms = self.weights.iter().zip(point);
        for ((h, x), (out, height)) in terms.zip(out.iter_mut().zip(psi.iter_mut())) {
            let root = (1.0 + x * x).sqrt();
            let [sine, cosine] = sine_and_cosine(2.0 * x);
            // 1 − cos 4u = 2 sin² 2u, and sin 4u = 2 sin 2u cos 2u.
            *height = root - 1.0 + 0.2 * sine * sine;
            *out = h * (x / root + 0.8 * sine * cosine);
        }
        [dot(&self.weights, psi), dot(out, out)]
    }

    /// Adds the gradient noise σ(√½u + √½κv), of total variance σ². Here u is uniform on the sphere,
    /// and κ is 3 with probability 0.1 and −⅓ otherwise.
    pub fn noisy(&self, deviation: f64, rng: ChaCha8Rng) -> NoisyRipple<'_> {
        NoisyRipple {
            ripple: self,
            deviation,
            rng: Some(rng),
            psi: self.start.clone(),
            noise: vec![0.0; NOISE_BLOCK * self.start.len()].into(),
            noise_steps: NOISE_BLOCK,
        }
    }

    /// Draws the same noise with σ = 1 for all steps in advance, so that runs can share it.
    pub fn noise(&self, steps: u64, mut rng: ChaCha8Rng) -> Vec<f64> {
        let width = self.start.len();
        let mut noise = vec![0.0; (steps as usize).next_multiple_of(NOISE_BLOCK) * width];
        for block in noise.chunks_exact_mut(NOISE_BLOCK * width) {
            self.fill_noise(&mut rng, block);
        }
        noise
    }

    /// Adds noise that was drawn by [`Self::noise`].
    pub fn with_noise<'a>(&'a self, deviation: f64, noise: &'a [f64]) -> NoisyRipple<'a> {
        NoisyRipple {
            ripple: self,
            deviation,
            rng: None,
            psi: self.start.clone(),
            noise: noise.into(),
            noise_steps: noise.len() / self.start.len(),
        }
    }

    /// Draws the noise of [`NOISE_BLOCK`] steps with σ = 1.
    fn fill_noise(&self, rng: &mut ChaCha8Rng, noise: &mut [f64]) {
        let half = 0.5_f64.sqrt();
        vectorised_call(
            #[inline(always)]
            || {
                fill_normal(rng, noise);
                for noise in noise.chunks_exact_mut(self.skew.len()) {
                    noise[self.dimension..].fill(0.0);
                    let isotropic = half / dot(noise, noise).sqrt();
                    let rare = unit(rng) < 0.1;
                    let skew_scale = half * if rare { 3.0 } else { -1.0 / 3.0 };
                    for (x, v) in noise.iter_mut().zip(&self.skew) {
                        *x = isotropic * *x + skew_scale * v;
                    }
                }
            },
        );
    }
}

/// The number of steps whose noise is drawn at once.
const NOISE_BLOCK: usize = 32;

/// [`Ripple`] with gradient noise of level σ ≥ 0.
#[derive(Clone, Debug)]
pub struct NoisyRipple<'a> {
    ripple: &'a Ripple,
    deviation: f64,
    /// The noise generator; `None` if all noise was drawn in advance.
    rng: Option<ChaCha8Rng>,
    /// A buffer for ψ(xᵢ).
    psi: Vec<f64>,
    /// The noise divided by σ.
    noise: Cow<'a, [f64]>,
    /// The number of steps that `noise` covers.
    noise_steps: usize,
}

impl Problem for NoisyRipple<'_> {
    fn start(&self) -> Vec<f64> {
        self.ripple.start.clone()
    }

    #[inline(always)]
    fn sample(&mut self, step: u64, point: &[f64], gradient: &mut [f64]) -> Seen {
        let exact = self.ripple.gradient(point, gradient, &mut self.psi);
        if self.deviation > 0.0 {
            let index = step as usize % self.noise_steps;
            if index == 0
                && let Some(rng) = &mut self.rng
            {
                self.ripple.fill_noise(rng, self.noise.to_mut());
            }
            let noise = &self.noise[index * point.len()..];
            axpy(self.deviation, noise, gradient);
        }
        Seen {
            square: dot(gradient, gradient),
            exact: Some(exact),
        }
    }
}

/// The weight of the penalty in [`Robust`], which is also its largest curvature.
const PENALTY_WEIGHT: f64 = 0.1;

/// Regression with outliers, with the gradient of one random row per step:
/// F(x) = (Σ ln(1 + r²/2)/m + 0.1 Σ(√(1 + xᵢ²) − 1))/L with r = Ax − y, so that L is 1 for F.
#[derive(Clone, Debug)]
pub struct Robust {
    /// A, row-major and zero-padded.
    rows: Vec<f64>,
    targets: Vec<f64>,
    width: usize,
    smoothness: f64,
    rng: ChaCha8Rng,
}

impl Robust {
    /// Draws m Gaussian rows of dimension 5 to 20 and y = Ax♮ + z/2 with ‖x♮‖ = 3. Each target is
    /// raised by 2 to 6 with probability 0.3. `row_rng` samples the rows during a run.
    ///
    /// # Errors
    /// If the eigenvalue solver fails.
    pub fn draw(count: usize, rng: &mut impl Rng, row_rng: ChaCha8Rng) -> Result<Self, CellError> {
        let dimension = 5 + uniform_below(rng, 16) as usize;
        let solution = scaled(normals(rng, dimension), 3.0);
        let width = solution.len();

        let mut rows = Vec::new();
        let mut targets = Vec::new();
        for _ in 0..count {
            let row = normals(rng, dimension);
            let outlier = unit(rng) < 0.3;
            let raised = if outlier { uniform(rng, 2.0, 6.0) } else { 0.0 };
            targets.push(dot(&row, &solution) + 0.5 * standard_normal(rng) + raised);
            rows.extend(row);
        }

        let mut moments = vec![0.0; width * width];
        add_product(
            View::transposed(&rows, width),
            &rows,
            count,
            width,
            &mut moments,
        );
        let spectrum = symmetric_eigenvalues(&moments, width)
            .map_err(|error| CellError::Bug(error.to_string()))?;

        Ok(Self {
            rows,
            targets,
            width,
            smoothness: spectrum[width - 1] / count as f64 + PENALTY_WEIGHT,
            rng: row_rng,
        })
    }

    /// Returns the approximate memory use.
    pub(crate) fn bytes(&self) -> usize {
        size_of_val(&self.rows[..])
    }

    /// Writes the gradient of the penalty and returns its value.
    #[inline(always)]
    fn penalty(&self, point: &[f64], out: &mut [f64]) -> f64 {
        let mut value = 0.0;
        for (out, x) in out.iter_mut().zip(point) {
            let root = (1.0 + x * x).sqrt();
            value += root - 1.0;
            *out = PENALTY_WEIGHT * x / (root * self.smoothness);
        }
        PENALTY_WEIGHT * value / self.smoothness
    }

    /// Returns the weighted derivative and value of a row's loss at a residual.
    #[inline(always)]
    fn loss(&self, residual: f64, weight: f64) -> [f64; 2] {
        let inner = 1.0 + 0.5 * residual * residual;
        let weight = weight / self.smoothness;
        [weight * residual / inner, weight * ln(inner)]
    }

    /// Returns F(x) and ‖∇F(x)‖².
    #[inline(always)]
    pub fn exact(&self, point: &[f64]) -> [f64; 2] {
        let count = self.targets.len();
        let mut derivatives = vec![0.0; count];
        let mut values = vec![0.0; count];
        matrix_vector(&self.rows, point, &mut derivatives);
        for ((derivative, value), target) in
            derivatives.iter_mut().zip(&mut values).zip(&self.targets)
        {
            [*derivative, *value] = self.loss(*derivative - target, 1.0 / count as f64);
        }

        let mut full = vec![0.0; self.width];
        let penalty = self.penalty(point, &mut full);
        for (derivative, row) in derivatives.iter().zip(self.rows.chunks_exact(self.width)) {
            axpy(*derivative, row, &mut full);
        }

        let value = values.iter().fold(penalty, |sum, value| sum + value);
        [value, dot(&full, &full)]
    }
}

impl Problem for Robust {
    fn start(&self) -> Vec<f64> {
        vec![0.0; self.width]
    }

    /// Evaluates F and ∇F at 32 equally spaced steps of each block.
    #[inline(always)]
    fn sample(&mut self, step: u64, point: &[f64], gradient: &mut [f64]) -> Seen {
        let first = 1 << (step + 1).ilog2();
        let is_evaluated = (step + 1 - first).is_multiple_of((first / 32).max(1));
        let exact = if is_evaluated {
            Some(self.exact(point))
        } else {
            None
        };

        let row = uniform_below(&mut self.rng, self.targets.len() as u32) as usize;
        self.penalty(point, gradient);
        let entries = &self.rows[row * self.width..][..self.width];
        let [derivative, _] = self.loss(dot(entries, point) - self.targets[row], 1.0);
        axpy(derivative, entries, gradient);
        Seen {
            square: dot(gradient, gradient),
            exact,
        }
    }
}

/// F(x) = (w²/p)(1 + ‖x‖²/w²)^(−p/2), whose infimum 0 is at infinity: exact gradients cannot fall
/// faster than about 1/N. Runs are radial, so x is one number; L = 1.
#[derive(Clone, Copy, Debug)]
pub struct Tail {
    /// The exponent p.
    pub power: f64,
    /// The width w, which is also ‖x₀‖.
    pub width: f64,
}

impl Tail {
    /// Draws p uniformly from (0.15, 0.35) and w log-uniformly from (1, 4).
    pub fn draw(rng: &mut impl Rng) -> Self {
        Self {
            power: uniform(rng, 0.15, 0.35),
            width: exp(uniform(rng, 0.0, log(4.0))),
        }
    }

    /// Returns Δ and L.
    pub fn facts(&self) -> Facts {
        let scale = self.width * self.width / self.power;
        Facts {
            gap: scale * pow(2.0, -0.5 * self.power),
            smoothness: 1.0,
        }
    }
}

impl Problem for Tail {
    fn start(&self) -> Vec<f64> {
        vec![self.width]
    }

    #[inline(always)]
    fn sample(&mut self, _step: u64, point: &[f64], gradient: &mut [f64]) -> Seen {
        let ratio = point[0] / self.width;
        let inner = 1.0 + ratio * ratio;
        let factor = exp_of_nonpositive(-(0.5 * self.power + 1.0) * ln(inner));
        gradient[0] = -factor * point[0];
        let square = gradient[0] * gradient[0];
        let value = self.width * self.width / self.power * inner * factor;
        Seen {
            square,
            exact: Some([value, square]),
        }
    }
}
