//! The L1 scheme for the Caputo derivative of order γ, with non-uniform step sizes τ.
//!
//! A step changes the state by `d_l = τ_l^γ Γ(2−γ) h_l − Σ_{j<l} a_{l,j} d_j`, where `h_l` is the
//! layer's output. Each step therefore depends on all earlier changes.

use libm::{pow, tgamma};

/// The scheme's coefficients for one step.
#[derive(Clone, Debug, Default)]
pub struct Factors {
    /// The coefficient `τ_l^γ Γ(2−γ)` of the layer's output.
    pub layer: f64,
    /// The coefficients `a_{l,j}` of the earlier changes, for j < l.
    pub past: Vec<f64>,
}

impl Factors {
    /// Computes the coefficients for the last of `steps`.
    pub fn set(&mut self, steps: &[f64], order: f64) {
        let Some((last, earlier)) = steps.split_last() else {
            return;
        };
        let growth = pow(*last, order);
        self.layer = growth * tgamma(2.0 - order);
        self.past.resize(earlier.len(), 0.0);

        // The time from the start of step j to the end of the last one.
        let mut span = *last;
        let mut power = pow(span, 1.0 - order);
        for (past, step) in self.past.iter_mut().zip(earlier).rev() {
            span += step;
            let longer = pow(span, 1.0 - order);
            *past = growth / step * (longer - power);
            power = longer;
        }
    }

    /// Accumulates the gradient with respect to the step sizes, given the gradient with respect to
    /// these coefficients.
    pub fn pull_back(&self, steps: &[f64], order: f64, gradient: &Self, step_gradient: &mut [f64]) {
        let last = steps.len() - 1;
        let growth = pow(steps[last], order);
        let mut span: f64 = steps.iter().sum();
        step_gradient[last] += gradient.layer * self.layer * order / steps[last];

        // The span of step j contains all steps from j on, so its derivative contributes to each of
        // them.
        let mut in_spans = 0.0;
        let mut previous_factor = 0.0;
        for (index, step) in steps.iter().enumerate() {
            let mut factor = 0.0;
            if index < last {
                let product = gradient.past[index] * self.past[index];
                step_gradient[index] -= product / step;
                step_gradient[last] += product * order / steps[last];
                factor = gradient.past[index] * growth / step;
            }

            in_spans += (factor - previous_factor) * (1.0 - order) * pow(span, -order);
            step_gradient[index] += in_spans;
            previous_factor = factor;
            span -= step;
        }
    }

    /// Computes the coefficients of step `index` as in the authors' code of June 2023, which uses
    /// ln Γ instead of Γ and shifts the spans by one step.
    pub fn set_released(&mut self, steps: &[f64], index: usize, order: f64) {
        let growth = pow(steps[index], order);
        self.layer = growth * libm::lgamma(2.0 - order);
        self.past.clear();
        self.past.resize(index, 0.0);

        let mut span = 0.0;
        for j in (0..index).rev() {
            span += steps[j];
            let power = growth * pow(span, 1.0 - order);
            // For the index before the first step, that code wraps around to the last.
            self.past[j] -= power / steps[j.checked_sub(1).unwrap_or(steps.len() - 1)];
            if j + 1 < index {
                self.past[j + 1] += power / steps[j];
            }
        }
    }
}

/// Returns the largest `λ τ^γ Γ(2−γ)` for which uniform steps on `D^γ u = −λ u` are stable.
///
/// It equals `4 η(γ−1)`, where η is the Dirichlet eta function, or twice
/// `Σ (−1)^k ((k+1)^{1−γ} − k^{1−γ})`. The series is summed by the method of Cohen, Rodriguez
/// Villegas and Zagier (2000).
pub fn stability_limit(order: f64) -> f64 {
    const TERMS: i32 = 20;
    let root = pow(3.0 + 8.0_f64.sqrt(), f64::from(TERMS));
    let normaliser = 0.5 * (root + 1.0 / root);

    let mut b = -1.0;
    let mut c = -normaliser;
    let mut sum = 0.0;
    for k in 0..TERMS {
        let (k, n) = (f64::from(k), f64::from(TERMS));
        c = b - c;
        sum += c * (pow(k + 1.0, 1.0 - order) - pow(k, 1.0 - order));
        b *= (k + n) * (k - n) / ((k + 0.5) * (k + 1.0));
    }
    2.0 * sum / normaliser
}
