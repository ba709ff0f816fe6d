//! The pseudo-code of the paper's page as plain Rust. Numbered comments quote its lines.
//!
//! This is the reference for the optimised forms. To train on many samples, use [`Sgd`](super::Sgd).

/// A labelled sample.
#[derive(Clone, Debug, PartialEq)]
pub struct Sample {
    /// The features.
    pub x: Vec<f64>,
    /// The label, 1 or −1.
    pub y: f64,
}

/// Runs SGD on the logistic loss with the learning rate η = `eta` and B = `batch_size`, and returns w.
///
/// `draw_epoch` returns the indices of one epoch's samples: a new permutation for reshuffling, or
/// independent mini-batches for sampling with replacement.
///
/// # Panics
/// If there are no samples, the batch size is 0 or an index is out of range.
pub fn sgd(
    samples: &[Sample],
    eta: f64,
    batch_size: usize,
    epochs: u64,
    mut draw_epoch: impl FnMut() -> Vec<usize>,
) -> Vec<f64> {
    // 1: w ← 0
    let mut w = vec![0.0; samples[0].x.len()];
    // 2: repeat:
    for _ in 0..epochs {
        epoch(
            samples,
            logistic_derivative,
            eta,
            batch_size,
            &draw_epoch(),
            &mut w,
        );
    }
    w
}

/// Runs one epoch over the samples in `order`. `derivative` is the loss's derivative in the margin y·wᵀx.
///
/// # Panics
/// If the batch size is 0 or an index is out of range.
pub fn epoch(
    samples: &[Sample],
    derivative: impl Fn(f64) -> f64,
    eta: f64,
    batch_size: usize,
    order: &[usize],
    w: &mut [f64],
) {
    // 3: draw a mini-batch of B samples (x, y)
    for batch in order.chunks(batch_size) {
        // 4: g ← mean over the batch of −y·x / (1 + exp(y·wᵀx))
        let mut g = vec![0.0; w.len()];
        for &index in batch {
            let Sample { x, y } = &samples[index];
            let margin = y * dot(w, x);
            for j in 0..w.len() {
                // A shorter last batch also divides by B, so that all samples count equally.
                g[j] += derivative(margin) * y * x[j] / batch_size as f64;
            }
        }
        // 5: w ← w − η·g
        for j in 0..w.len() {
            w[j] -= eta * g[j];
        }
    }
}

/// Returns the derivative of log(1 + exp(−margin)).
fn logistic_derivative(margin: f64) -> f64 {
    -1.0 / (1.0 + libm::exp(margin))
}

fn dot(a: &[f64], b: &[f64]) -> f64 {
    a.iter().zip(b).map(|(a, b)| a * b).sum()
}
