//! Least squares by its moments, in the eigenbasis of H = `E[xxᵀ]`, and what theory says of it.
//!
//! The methods are invariant under rotations, so a diagonal H loses nothing. u = H⁻¹`E[xy]`.

pub use harness_numerics::kernels::dot;
use harness_numerics::random::{standard_normal, unit};
use libm::{log10, pow};
use rand::Rng;

/// A problem with the weights to start from. All three have the same length.
#[derive(Clone, Debug)]
pub struct Problem {
    /// λ₁ ≤ … ≤ `λ_d`, all above 0.
    pub eigenvalues: Vec<f64>,
    /// u, the weights of the best predictor.
    pub target: Vec<f64>,
    /// w₀.
    pub start: Vec<f64>,
}

/// A direction, uniform on the sphere.
pub fn direction(dimension: usize, rng: &mut impl Rng) -> Vec<f64> {
    let drawn = (0..dimension).map(|_| standard_normal(rng)).collect();
    scaled(drawn, 1.0)
}

/// The same direction with a given length.
pub fn scaled(mut vector: Vec<f64>, length: f64) -> Vec<f64> {
    let factor = length / dot(&vector, &vector).sqrt();
    for x in &mut vector {
        *x *= factor;
    }
    vector
}

/// Eigenvalues 1 to `condition`, evenly spaced in the logarithm.
pub fn log_spaced(dimension: usize, condition: f64) -> Vec<f64> {
    let last = (dimension.max(2) - 1) as f64;
    let place = |i: usize| pow(condition, i as f64 / last);
    (0..dimension).map(place).collect()
}

impl Problem {
    /// L(d, κ): eigenvalues even in the logarithm; u and w₀ random directions.
    pub fn dense(dimension: usize, condition: f64, rng: &mut impl Rng) -> Self {
        Self {
            eigenvalues: log_spaced(dimension, condition),
            target: direction(dimension, rng),
            start: direction(dimension, rng),
        }
    }

    /// O(d, κ, s): all but one eigenvalue even from 1 to 10, one at κ that bears a share s of |u|².
    pub fn outlier(dimension: usize, condition: f64, share: f64, rng: &mut impl Rng) -> Self {
        let mut eigenvalues = log_spaced(dimension - 1, 10.0);
        eigenvalues.push(condition);
        let mut target = scaled(direction(dimension - 1, rng), (1.0 - share).sqrt());
        target.push(share.sqrt());
        Self {
            eigenvalues,
            target,
            start: direction(dimension, rng),
        }
    }

    /// A dense problem where no entry of u is far smaller than another.
    pub fn balanced(dimension: usize, condition: f64, rng: &mut impl Rng) -> Self {
        let mut entry = || (0.5 + unit(rng)).copysign(unit(rng) - 0.5);
        let target = (0..dimension).map(|_| entry()).collect();
        Self {
            eigenvalues: log_spaced(dimension, condition),
            target: scaled(target, 1.0),
            start: direction(dimension, rng),
        }
    }

    /// Everything at random: d from 5 to 50, κ from 3 to 100, the spectrum, and |u| and |w₀| from
    /// 0.1 to 10.
    pub fn any(rng: &mut impl Rng) -> Self {
        let dimension = (5.0 * pow(10.0, unit(rng))).round() as usize;
        let condition = pow(10.0, 0.5 + 1.5 * unit(rng));
        let inner = (2..dimension).map(|_| pow(condition, unit(rng)));
        let mut eigenvalues: Vec<f64> = [1.0, condition].into_iter().chain(inner).collect();
        eigenvalues.sort_by(f64::total_cmp);
        let mut vector = || {
            let drawn = direction(dimension, rng);
            scaled(drawn, pow(10.0, 2.0 * unit(rng) - 1.0))
        };
        Self {
            eigenvalues,
            target: vector(),
            start: vector(),
        }
    }

    /// The same with w₀ turned to the cosine ½ with u, its length kept.
    #[must_use]
    pub fn aligned(mut self) -> Self {
        let length = dot(&self.start, &self.start).sqrt();
        let along = dot(&self.start, &self.target) / dot(&self.target, &self.target);
        let across = self.start.iter().zip(&self.target);
        let across = across.map(|(w, u)| w - along * u).collect();
        let across = scaled(across, 0.75_f64.sqrt());
        let forward = scaled(self.target.clone(), 0.5);
        let sum = across.iter().zip(forward).map(|(a, b)| a + b).collect();
        self.start = scaled(sum, length);
        self
    }

    /// The same with w₀ times a factor.
    #[must_use]
    pub fn start_times(mut self, factor: f64) -> Self {
        for w in &mut self.start {
            *w *= factor;
        }
        self
    }

    /// `λ_d`.
    pub fn largest(&self) -> f64 {
        self.eigenvalues.last().copied().unwrap_or(f64::NAN)
    }

    /// κ = `λ_d/λ₁`.
    pub fn condition(&self) -> f64 {
        self.largest() / self.eigenvalues[0]
    }

    /// xᵀHy.
    pub fn product(&self, x: &[f64], y: &[f64]) -> f64 {
        let terms = self.eigenvalues.iter().zip(x.iter().zip(y));
        terms.map(|(lambda, (x, y))| lambda * x * y).sum()
    }

    /// c₀ = γ₀/σ₀², with which c₀w₀ is the best predictor along w₀.
    pub fn best_multiple(&self) -> f64 {
        self.product(&self.start, &self.target) / self.product(&self.start, &self.start)
    }

    /// The default scale a₀ = γ₀/σ₀, the best one for w₀.
    pub fn best_scale(&self) -> f64 {
        self.best_multiple() * self.product(&self.start, &self.start).sqrt()
    }

    /// e₀ = u − c₀w₀.
    pub fn first_error(&self) -> Vec<f64> {
        let multiple = self.best_multiple();
        let pairs = self.target.iter().zip(&self.start);
        pairs.map(|(u, w)| u - multiple * w).collect()
    }

    /// The learning rate ε of the weights whose normalised rate is η = `ελ_d|u|²/(2|w₀|²)`.
    pub fn rate(&self, normalised: f64) -> f64 {
        let squares = dot(&self.start, &self.start) / dot(&self.target, &self.target);
        2.0 * normalised * squares / self.largest()
    }

    /// ε̂ = ε|u|²/|w|², the learning rate that plain gradient descent would need for the same step.
    pub fn effective_rate(&self, rate: f64, squared_norm: f64) -> f64 {
        rate * dot(&self.target, &self.target) / squared_norm
    }

    /// Ω₀ = `(λ_d/2)²|u|⁴` / (|w₀|²(a₀/σ₀)²|He₀|²) for the start r times the default scale: how much
    /// of an extreme learning rate the first step takes away.
    pub fn omega(&self, start_scale: f64) -> f64 {
        let half = 0.5 * self.largest() * dot(&self.target, &self.target);
        let slope = start_scale * self.best_multiple();
        let error = self.first_error();
        let terms = error.iter().zip(&self.eigenvalues);
        let pull: f64 = terms.map(|(e, l)| (l * e) * (l * e)).sum();
        half * half / (dot(&self.start, &self.start) * slope * slope * pull)
    }

    /// The i-th of the d − 1 non-zero eigenvalues of H* = H − Huuᵀ H/(uᵀHu), from 0: the root of
    /// Σ pⱼ/(λⱼ − μ) between λᵢ and λᵢ₊₁, pⱼ = λⱼuⱼ², by bisection to neighbouring numbers.
    pub fn projected_eigenvalue(&self, index: usize) -> f64 {
        let secular = |mu: f64| -> f64 {
            let terms = self.eigenvalues.iter().zip(&self.target);
            terms.map(|(l, u)| l * u * u / (l - mu)).sum()
        };
        let (mut low, mut high) = (self.eigenvalues[index], self.eigenvalues[index + 1]);
        loop {
            let middle = 0.5 * (low + high);
            if middle <= low || middle >= high {
                return middle;
            }
            if secular(middle) < 0.0 {
                low = middle;
            } else {
                high = middle;
            }
        }
    }

    /// `μ_min` and `μ_max`.
    pub fn projected_ends(&self) -> [f64; 2] {
        let last = self.eigenvalues.len() - 2;
        [0, last].map(|index| self.projected_eigenvalue(index))
    }

    /// Steps within which gradient descent with batch normalisation should be done, but for a
    /// factor: κ(1 + 1/η + η/Ω₀), from the three regimes of its learning rate.
    pub fn steps_scale(&self, normalised: f64, omega: f64) -> f64 {
        self.condition() * (1.0 + 1.0 / normalised + normalised / omega)
    }
}

/// ρ(ε̂) = max |1 − ε̂μ| over the spectrum between two ends.
pub fn contraction(effective_rate: f64, [least, largest]: [f64; 2]) -> f64 {
    (1.0 - effective_rate * least)
        .abs()
        .max((1.0 - effective_rate * largest).abs())
}

/// log10(f²Ω₀): the decades of learning rates that need at most f times tuned gradient descent's
/// steps.
pub fn window_formula(factor: f64, omega: f64) -> f64 {
    log10(factor * factor * omega)
}
