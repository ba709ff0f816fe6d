//! Connects the plain form to the experiments' datasets.

use faer::{Col, Mat};

use crate::method::plain::{logistic_derivative, train, train_epoch};
use crate::problems::losses::Loss;
use crate::problems::sampler::Sampler;
use crate::problems::separator::Rows;

/// The arguments of the plain form that stay the same throughout a run.
pub(crate) struct Plain {
    x: Mat<f64>,
    y: Col<f64>,
    loss: Loss,
    batch_size: usize,
}

impl Plain {
    pub(crate) fn new(rows: &Rows, loss: Loss, batch_size: usize) -> Self {
        // The rows are y·x, so any labels give the same run. Mixed ones expose a forgotten y.
        let y = Col::from_fn(rows.count(), |i| [1.0, -1.0][i % 2]);
        let x = Mat::from_fn(rows.count(), rows.dimension, |i, j| y[i] * rows.row(i)[j]);
        Self {
            x,
            y,
            loss,
            batch_size,
        }
    }

    /// Takes a step from w on each batch in `order`, with the learning rate η.
    pub(crate) fn steps(&self, eta: f64, order: &[u32], w: Col<f64>) -> Col<f64> {
        let derivative = |margin| match self.loss {
            Loss::Logistic => logistic_derivative(margin),
            other => -other.pull(margin),
        };
        train_epoch(
            &self.x,
            &self.y,
            derivative,
            eta,
            self.batch_size,
            &indices(order),
            w,
        )
    }
}

fn indices(order: &[u32]) -> Vec<usize> {
    order.iter().map(|&i| i as usize).collect()
}

pub(crate) fn entries(w: &Col<f64>) -> Vec<f64> {
    w.iter().copied().collect()
}

/// Continues from w with the plain form, at the given step size per sample, and returns the new w.
pub(crate) fn train_plain(
    rows: &Rows,
    sampler: &mut Sampler,
    step: f64,
    epochs: u64,
    w: &[f64],
) -> Vec<f64> {
    let plain = Plain::new(rows, Loss::Logistic, sampler.batch);
    let eta = plain.batch_size as f64 * step;

    // `train` starts at 0, so a run from any other point calls its loop's body.
    entries(&if w.iter().all(|&entry| entry == 0.0) {
        let draw_epoch = || indices(sampler.next_epoch());
        train(
            &plain.x,
            &plain.y,
            eta,
            plain.batch_size,
            epochs,
            draw_epoch,
        )
    } else {
        let start = w.iter().copied().collect();
        (0..epochs).fold(start, |w, _| plain.steps(eta, sampler.next_epoch(), w))
    })
}
