//! Least-squares problems given by their moments, in the eigenbasis of H = `E[xxᵀ]`, and the
//! theory's predictions for them.
//!
//! The methods are rotation-invariant, so H is diagonal without loss of generality. The optimal
//! weights are u = H⁻¹`E[xy]`.

pub use harness_numerics::kernels::dot;
use harness_numerics::random::{standard_normal, unit};
use libm::{log10, pow};
use rand::Rng;

/// A least-squares problem with its initial weights. All three vectors have the same length.
#[derive(Clone, Debug)]
pub struct Problem {
    /// The eigenvalues 0 < λ₁ ≤ … ≤ `λ_d` of H.
    pub eigenvalues: Vec<f64>,
    /// The optimal weights u.
    pub target: Vec<f64>,
    /// The initial weights w₀.
    pub start: Vec<f64>,
}

/// Draws a uniformly random unit vector.
pub fn direction(dimension: usize, rng: &mut impl Rng) -> Vec<f64> {
    let drawn = (0..dimension).map(|_| standard_normal(rng)).collect();
    scaled(drawn, 1.0)
}

/// Rescales `vector` to norm `length`.
pub fn scaled(mut vector: Vec<f64>, length: f64) -> Vec<f64> {
    let factor = length / dot(&vector, &vector).sqrt();
    for x in &mut vector {
        *x *= factor;
    }
    vector
}

/// Returns log-spaced eigenvalues from 1 to `condition`.
pub fn log_spaced(dimension: usize, condition: f64) -> Vec<f64> {
    let last = (dimension.max(2) - 1) as f64;
    (0..dimension)
        .map(|i| pow(condition, i as f64 / last))
        .collect()
}

impl Problem {
    /// Draws L(d, κ), which has log-spaced eigenvalues and random unit vectors u and w₀.
    pub fn dense(dimension: usize, condition: f64, rng: &mut impl Rng) -> Self {
        Self {
            eigenvalues: log_spaced(dimension, condition),
            target: direction(dimension, rng),
            start: direction(dimension, rng),
        }
    }

    /// Draws O(d, κ, s), which has d − 1 log-spaced eigenvalues from 1 to 10, and an outlier at κ
    /// that carries a fraction s of |u|².
    pub fn outlier(dimension: usize, condition: f64, fraction: f64, rng: &mut impl Rng) -> Self {
        let mut eigenvalues = log_spaced(dimension - 1, 10.0);
        eigenvalues.push(condition);
        let mut target = scaled(direction(dimension - 1, rng), (1.0 - fraction).sqrt());
        target.push(fraction.sqrt());
        Self {
            eigenvalues,
            target,
            start: direction(dimension, rng),
        }
    }

    /// Draws a problem like [`Problem::dense`] in which all entries of u have similar magnitude.
    pub fn balanced(dimension: usize, condition: f64, rng: &mut impl Rng) -> Self {
        let target = (0..dimension)
            .map(|_| (0.5 + unit(rng)).copysign(unit(rng) - 0.5))
            .collect();
        Self {
            eigenvalues: log_spaced(dimension, condition),
            target: scaled(target, 1.0),
            start: direction(dimension, rng),
        }
    }

    /// Draws a random problem: d from 5 to 50, κ from 3 to 100, a random spectrum, and |u| and |w₀|
    /// from 0.1 to 10. A given d or κ replaces the drawn one.
    pub fn any(dimension: Option<usize>, condition: Option<f64>, rng: &mut impl Rng) -> Self {
        let drawn_dimension = (5.0 * pow(10.0, unit(rng))).round() as usize;
        let drawn_condition = pow(10.0, 0.5 + 1.5 * unit(rng));
        let dimension = dimension.unwrap_or(drawn_dimension);
        let condition = condition.unwrap_or(drawn_condition);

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

    /// Multiplies w₀ by `factor`.
    #[must_use]
    pub fn start_times(mut self, factor: f64) -> Self {
        for w in &mut self.start {
            *w *= factor;
        }
        self
    }

    /// Returns the largest eigenvalue `λ_d`.
    pub fn largest(&self) -> f64 {
        self.eigenvalues.last().copied().unwrap_or(f64::NAN)
    }

    /// Returns the condition number κ = `λ_d/λ₁`.
    pub fn condition(&self) -> f64 {
        self.largest() / self.eigenvalues[0]
    }

    /// Returns xᵀHy.
    pub fn product(&self, x: &[f64], y: &[f64]) -> f64 {
        let terms = self.eigenvalues.iter().zip(x.iter().zip(y));
        terms.map(|(lambda, (x, y))| lambda * x * y).sum()
    }

    /// Returns c₀ = w₀ᵀHu/σ₀² with σ₀² = w₀ᵀHw₀, for which c₀w₀ is the best predictor along w₀.
    pub fn best_multiple(&self) -> f64 {
        self.product(&self.start, &self.target) / self.product(&self.start, &self.start)
    }

    /// Returns the default scale a₀ = c₀σ₀, which is optimal for w₀.
    pub fn best_scale(&self) -> f64 {
        self.best_multiple() * self.product(&self.start, &self.start).sqrt()
    }

    /// Returns the initial error e₀ = u − c₀w₀.
    pub fn first_error(&self) -> Vec<f64> {
        let multiple = self.best_multiple();
        let pairs = self.target.iter().zip(&self.start);
        pairs.map(|(u, w)| u - multiple * w).collect()
    }

    /// Converts a normalised rate η = `ελ_d|u|²/(2|w₀|²)` to the learning rate ε of the weights.
    pub fn rate(&self, normalised: f64) -> f64 {
        let squares = dot(&self.start, &self.start) / dot(&self.target, &self.target);
        2.0 * normalised * squares / self.largest()
    }

    /// Returns ε̂ = ε|u|²/|w|², the learning rate at which plain gradient descent takes the same
    /// step.
    pub fn effective_rate(&self, rate: f64, squared_norm: f64) -> f64 {
        rate * dot(&self.target, &self.target) / squared_norm
    }

    /// Returns Ω₀ = `(λ_d/2)²|u|⁴` / (|w₀|²(a₀/σ₀)²|He₀|²), with a₀ equal to `start_scale` times
    /// the default scale. It determines how much the first step reduces a very large learning rate.
    pub fn omega(&self, start_scale: f64) -> f64 {
        let half = 0.5 * self.largest() * dot(&self.target, &self.target);
        let slope = start_scale * self.best_multiple();
        let error = self.first_error();
        let terms = error.iter().zip(&self.eigenvalues);
        let squared_gradient: f64 = terms.map(|(e, l)| (l * e) * (l * e)).sum();
        half * half / (dot(&self.start, &self.start) * slope * slope * squared_gradient)
    }

    /// Returns the i-th (zero-based) of the d − 1 non-zero eigenvalues of H* = H − Huuᵀ H/(uᵀHu).
    ///
    /// It is the root of Σ pⱼ/(λⱼ − μ) between λᵢ and λᵢ₊₁, where pⱼ = λⱼuⱼ², found by bisection to
    /// machine precision.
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

    /// Returns the smallest and largest non-zero eigenvalues of H*, `μ_min` and `μ_max`.
    pub fn projected_ends(&self) -> [f64; 2] {
        let last = self.eigenvalues.len() - 2;
        [0, last].map(|index| self.projected_eigenvalue(index))
    }

    /// Returns the predicted number of steps with batch normalisation, up to a constant factor:
    /// κ(1 + 1/η + η/Ω₀), with one term for each regime of the learning rate.
    pub fn steps_scale(&self, normalised: f64, omega: f64) -> f64 {
        self.condition() * (1.0 + 1.0 / normalised + normalised / omega)
    }
}

/// Returns the contraction factor ρ(ε̂) = max |1 − ε̂μ| over the given range of eigenvalues μ.
pub fn contraction(effective_rate: f64, [smallest, largest]: [f64; 2]) -> f64 {
    (1.0 - effective_rate * smallest)
        .abs()
        .max((1.0 - effective_rate * largest).abs())
}

/// Returns log10(f²Ω₀), the number of decades of learning rates that need at most f times as many
/// steps as tuned gradient descent.
pub fn window_formula(factor: f64, omega: f64) -> f64 {
    log10(factor * factor * omega)
}
