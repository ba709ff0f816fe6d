//! The predictions derived in section 4 of the fact sheet, and the exact stationary distribution of
//! low-precision SGD in one dimension.
//!
//! α is the step size, δ the quantisation gap, g̃ the stochastic gradient and σ the standard
//! deviation of its noise. λ is the curvature, and e = w − w* the error.

use harness_numerics::kernels::{inlined, vectorised_call};
use libm::{erfc, exp, floor, sqrt};

/// 1/√(2π).
pub const FLOOR: f64 = 0.398_942_280_401_432_7;

/// Returns σδ/(f″√(2π)), the minimum mean squared error of low-precision SGD over all step sizes,
/// to leading order in δ (4.3).
pub const fn floor_of(noise: f64, spacing: f64, curvature: f64) -> f64 {
    FLOOR * noise * spacing / curvature
}

/// Returns the mean squared error of the iterates on ½λe² if |αg̃| ≤ δ at every step. It solves v =
/// (δ/λ)√(σ² + λ²v)/√(2π), and does not depend on the step size (4.4).
pub fn small_step_variance(curvature: f64, noise: f64, spacing: f64) -> f64 {
    let scale = FLOOR * spacing / curvature;
    let mut variance = scale * noise;
    for _ in 0..200 {
        variance = scale * sqrt(noise * noise + curvature * curvature * variance);
    }
    variance
}

/// Returns the stationary mean squared error on ½λe² if each step adds noise of variance `added`:
/// (α²σ² + added)/(αλ(2 − αλ)).
pub const fn added_noise_variance(curvature: f64, noise: f64, step: f64, added: f64) -> f64 {
    let contraction = step * curvature;
    (step * step * noise * noise + added) / (contraction * (2.0 - contraction))
}

/// The derivative f′ = a e + b (tanh(ce + h) − tanh h), where e = w − w*. The function f is
/// quadratic if b = 0.
#[derive(Clone, Copy, Debug)]
pub struct Slope {
    /// The lower bound a on the curvature.
    pub linear: f64,
    /// The amplitude b of the non-linear term.
    pub bend: f64,
    /// The rate c of the non-linear term.
    pub rate: f64,
    /// The shift h of the non-linear term.
    pub shift: f64,
}

impl Slope {
    /// Returns the derivative λe of a quadratic.
    pub const fn quadratic(curvature: f64) -> Self {
        Self {
            linear: curvature,
            bend: 0.0,
            rate: 0.0,
            shift: 0.0,
        }
    }

    /// Returns f′ at e.
    pub fn at(&self, error: f64) -> f64 {
        let bent = libm::tanh(self.rate * error + self.shift) - libm::tanh(self.shift);
        self.linear * error + self.bend * bent
    }

    /// Returns f″ at the minimum.
    pub fn curvature(&self) -> f64 {
        let tanh = libm::tanh(self.shift);
        self.linear + self.bend * self.rate * (1.0 - tanh * tanh)
    }

    /// Returns f‴ at the minimum.
    pub fn third(&self) -> f64 {
        let tanh = libm::tanh(self.shift);
        -2.0 * self.bend * self.rate * self.rate * tanh * (1.0 - tanh * tanh)
    }

    /// Returns the maximum of f″.
    pub const fn smoothness(&self) -> f64 {
        self.linear + self.bend * self.rate
    }
}

/// Low-precision gradient descent in one dimension with Gaussian noise, whose iterates are a Markov
/// chain on the multiples of δ.
#[derive(Clone, Copy, Debug)]
pub struct Chain {
    /// The derivative f′.
    pub slope: Slope,
    /// The minimiser w*.
    pub minimiser: f64,
    /// The step size α.
    pub step: f64,
    /// The standard deviation σ of the gradient noise.
    pub noise: f64,
    /// The quantisation gap δ.
    pub spacing: f64,
}

/// The moments of e = w − w* under the stationary distribution of a [`Chain`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Moments {
    /// The mean E e.
    pub bias: f64,
    /// The second moment E e².
    pub square: f64,
    /// The probability at the two ends of the truncated grid.
    pub edge: f64,
}

impl Chain {
    /// Returns an index `first` and the transition probabilities from the grid index `from` to
    /// `first`, `first` + 1, …. They are second differences of G(z) = (z − μ)Φ((z − μ)/τ) + τφ((z −
    /// μ)/τ), with μ = (x − αf′)/δ and τ = ασ/δ.
    pub fn transition(&self, from: i64) -> (i64, Vec<f64>) {
        let position = from as f64 * self.spacing;
        let mean = (position - self.step * self.slope.at(position - self.minimiser)) / self.spacing;
        let width = self.step * self.noise / self.spacing;
        let reach = 1.0 + 9.0 * width;
        let first = floor(mean - reach) as i64;

        let integral = |index: i64| {
            let distance = index as f64 - mean;
            let scaled = distance / width;
            let above = 0.5 * erfc(-scaled * std::f64::consts::FRAC_1_SQRT_2);
            distance * above + width * FLOOR * exp(-0.5 * scaled * scaled)
        };
        let count = (2.0 * reach) as i64 + 3;
        let mut row: Vec<f64> = (first..first + count)
            .map(|k| (integral(k + 1) - 2.0 * integral(k) + integral(k - 1)).max(0.0))
            .collect();

        let total: f64 = row.iter().sum();
        for probability in &mut row {
            *probability /= total;
        }
        (first, row)
    }

    /// Returns the stationary moments on the grid truncated to `deviations` times √((σδ/2 +
    /// 0.6ασ²)/a) around w*. It uses banded elimination without subtractions (Grassmann, Taksar and
    /// Heyman 1985, "Regenerative analysis and steady state distributions for Markov chains").
    pub fn stationary(&self, deviations: f64) -> Moments {
        let spread = 0.5 * self.noise * self.spacing + 0.6 * self.step * self.noise * self.noise;
        let half = deviations * sqrt(spread / self.slope.linear);
        let start = libm::ceil((self.minimiser - half) / self.spacing) as i64;
        let end = floor((self.minimiser + half) / self.spacing) as i64;
        let rows: Vec<_> = (start..=end).map(|from| self.transition(from)).collect();
        let masses = stationary_masses(&rows, start);

        let total: f64 = masses.iter().sum();
        let errors = (start..).map(|k| k as f64 * self.spacing - self.minimiser);
        let expectation = |power: fn(f64) -> f64| -> f64 {
            let terms = masses.iter().zip(errors.clone());
            terms.map(|(mass, error)| mass / total * power(error)).sum()
        };
        Moments {
            bias: expectation(|error| error),
            square: expectation(|error| error * error),
            edge: (masses[0] + masses[masses.len() - 1]) / total,
        }
    }
}

/// Returns the unnormalised stationary distribution, given the [`Chain::transition`] of each grid
/// index from `start` on.
fn stationary_masses(rows: &[(i64, Vec<f64>)], start: i64) -> Vec<f64> {
    let count = rows.len();
    let band = bandwidth(rows, start).min(count);
    let width = 2 * band + 1;

    // P(i → j) is stored at i · width + j + band − i. Transitions off the grid are dropped.
    let mut probabilities = vec![0.0; count * width];
    for (from, (first, row)) in rows.iter().enumerate() {
        let targets = (*first - start..)
            .zip(row)
            .filter(|(to, _)| (0..count as i64).contains(to));
        let total: f64 = targets.clone().map(|(_, probability)| probability).sum();
        for (to, probability) in targets {
            probabilities[from * width + to as usize + band - from] = probability / total;
        }
    }

    vectorised_call(
        #[inline(always)]
        || eliminate(&mut probabilities, count, band),
    );

    let mut masses = vec![1.0; count];
    for to in 1..count {
        masses[to] = (to.saturating_sub(band)..to)
            .map(|from| masses[from] * probabilities[from * width + to + band - from])
            .sum();
    }
    masses
}

/// Returns the longest jump of any transition, in grid points.
fn bandwidth(rows: &[(i64, Vec<f64>)], start: i64) -> usize {
    let mut longest = 1;
    for (from, (first, row)) in (start..).zip(rows) {
        let last = first + row.len() as i64 - 1;
        longest = i64::max(longest, (from - first).max(last - from));
    }
    longest as usize
}

/// Eliminates the states from the last to the second. The ratios left above the diagonal give the
/// stationary probabilities by forward substitution.
#[inline]
fn eliminate(probabilities: &mut [f64], count: usize, band: usize) {
    let width = 2 * band + 1;
    for last in (1..count).rev() {
        let (before, row) = probabilities.split_at_mut(last * width);
        let near = band.min(last);
        let row = &row[band - near..band];
        let leaving: f64 = row.iter().sum();

        for from in last - near..last {
            let other = &mut before[from * width..(from + 1) * width];
            let index = last + band - from;
            let ratio = other[index] / leaving;
            other[index] = ratio;
            if ratio > 0.0 {
                inlined::axpy(ratio, row, &mut other[index - near..index]);
            }
        }
    }
}
