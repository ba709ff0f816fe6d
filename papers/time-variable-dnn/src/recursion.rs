//! The fractional recursion without a network, driven by dissipative layers.
//!
//! τ is the step size and γ the fractional order; see [`crate::fractional`].

use harness_numerics::kernels::{matrix_vector, transposed_vector};
use harness_numerics::random::standard_normal;
use harness_numerics::real::Real;
use harness_numerics::spectrum::{SpectrumError, largest_singular_value};
use rand::Rng;

use crate::fractional::Factors as L1Coefficients;

/// A recursion is stable if its final oscillation is at most this.
const MAX_OSCILLATION: f64 = 1e-3;

pub(crate) fn draw_normal(count: usize, rng: &mut impl Rng) -> Vec<f64> {
    (0..count).map(|_| standard_normal(rng)).collect()
}

/// The dissipative layer h(u) = −Kᵀ tanh(K u + b), with ‖K‖ = 1.
#[derive(Clone, Debug)]
pub struct Dissipative {
    matrix: Vec<f64>,
    bias: Vec<f64>,
}

impl Dissipative {
    /// Draws a layer with normal entries, then normalises K.
    pub fn random(width: usize, rng: &mut impl Rng) -> Result<Self, SpectrumError> {
        let mut matrix = draw_normal(width * width, rng);
        let norm = largest_singular_value(&matrix, width, width)?;
        for entry in &mut matrix {
            *entry /= norm;
        }
        let bias = draw_normal(width, rng)
            .iter()
            .map(|entry| 0.3 * entry)
            .collect();
        Ok(Self { matrix, bias })
    }

    /// Writes h(u) to `out`.
    pub fn apply(&self, state: &[f64], out: &mut [f64]) {
        let mut hidden = vec![0.0; state.len()];
        matrix_vector(&self.matrix, state, &mut hidden);
        for (hidden, bias) in hidden.iter_mut().zip(&self.bias) {
            *hidden += bias;
        }
        f64::tanh_in_place(&mut hidden);

        transposed_vector(&self.matrix, &hidden, out);
        for entry in out {
            *entry = -*entry;
        }
    }
}

/// A state with the history of its changes.
#[derive(Clone, Debug)]
pub struct Recursion {
    /// The current state `u_l`.
    pub state: Vec<f64>,
    /// The changes `d_0, …, d_{l−1}`, concatenated.
    changes: Vec<f64>,
    change: Vec<f64>,
}

impl Recursion {
    /// Starts at `u_0`.
    pub fn new(state: Vec<f64>) -> Self {
        Self {
            changes: Vec::new(),
            change: vec![0.0; state.len()],
            state,
        }
    }

    /// Computes `u_{l+1} = u_l + d_l`, where `d_l = factor · h_l − Σ a_{l,j} d_j`.
    pub fn step(&mut self, factor: f64, past: &[f64], layer: &[f64]) {
        transposed_vector(&self.changes, past, &mut self.change);
        for ((change, h), state) in self.change.iter_mut().zip(layer).zip(&mut self.state) {
            *change = factor * h - *change;
            *state += *change;
        }
        self.changes.extend(&self.change);
    }

    /// Returns the oscillation amplitude: the root mean square of `(u_{l+1} − 2u_l + u_{l−1})/4`
    /// over the last quarter of the steps.
    fn oscillation(&self) -> f64 {
        let width = self.state.len();
        let late = &self.changes[self.changes.len() / width / 4 * 3 * width..];
        let oscillations = late[width..]
            .iter()
            .zip(late)
            .map(|(next, change)| (next - change) / 4.0);
        let count = oscillations.len() as f64;
        let squares: f64 = oscillations
            .map(|oscillation| oscillation * oscillation)
            .sum();
        (squares / count).sqrt()
    }
}

/// Returns the smallest `τ^γ Γ(2−γ)` at which uniform steps are unstable, found by ten bisections
/// between 0.3 and 3.
pub fn critical_factor(layer: &Dissipative, start: &[f64], order: f64, steps: usize) -> f64 {
    let mut factors = L1Coefficients::default();
    factors.set(&vec![1.0; steps], order);

    let (mut low, mut high) = (libm::log(0.3), libm::log(3.0));
    for _ in 0..10 {
        let middle = 0.5 * (low + high);
        let mut recursion = Recursion::new(start.to_vec());
        let mut h = vec![0.0; start.len()];
        for step in 0..steps {
            layer.apply(&recursion.state, &mut h);
            // With uniform steps, each step's coefficients are a suffix of the last step's.
            let past = &factors.past[steps - 1 - step..];
            recursion.step(libm::exp(middle), past, &h);
        }

        if recursion.oscillation() <= MAX_OSCILLATION {
            low = middle;
        } else {
            high = middle;
        }
    }
    libm::exp(0.5 * (low + high))
}
