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
}
