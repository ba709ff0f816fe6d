//! Softmax cross-entropy of one row of logits.

use harness_numerics::elementary::ln;

use crate::lanes::{LANES, Lanes, ZERO};
use crate::softmax::exponentiate;
use crate::vector::{Cpu, dispatch};

/// Returns the sum of the examples' losses, and replaces `logits` by `scale` times its gradient.
///
/// `labels` has one class per example. The gradient is zero in the remaining lanes.
pub fn loss_and_gradient(logits: &mut [Lanes], labels: &[u8], scale: f32) -> f64 {
    assert!(labels.len() <= LANES, "more labels than lanes");
    let mut correct = ZERO;
    let mut weights = ZERO;
    for (lane, label) in labels.iter().enumerate() {
        correct[lane] = logits[usize::from(*label)][lane];
        weights[lane] = scale;
    }

    let losses = dispatch!(|cpu| {
        let [maximum, sum] = exponentiate(cpu, 1.0, logits);
        let factor = cpu.load(&weights) / sum;
        for value in &mut *logits {
            *value = (cpu.load(value) * factor).lanes();
        }

        // For logits z, the loss is ln Σ exp(z − max z) + max z − the correct class's logit.
        let (maximum, sum) = (maximum.lanes(), sum.lanes());
        let mut losses = [0.0; LANES];
        for (lane, loss) in losses.iter_mut().enumerate() {
            *loss =
                ln(f64::from(sum[lane])) + (f64::from(maximum[lane]) - f64::from(correct[lane]));
            if sum[lane].is_nan() {
                *loss = f64::NAN;
            }
        }
        losses
    });

    // The gradient is the softmax minus the one-hot label.
    for (lane, label) in labels.iter().enumerate() {
        logits[usize::from(*label)][lane] -= scale;
    }
    losses[..labels.len()].iter().sum()
}
