//! Connects the plain form to the experiments' datasets.

use std::mem;

use faer::{Col, Mat};

use crate::method::plain::{logistic_derivative, train, train_epoch};
use crate::problems::losses::Loss;
use crate::problems::sampler::Sampler;
use crate::problems::separator::Rows;

/// A run of the plain form.
pub(crate) struct Plain {
    x: Mat<f64>,
    y: Col<f64>,
    loss: Loss,
    batch_size: usize,
    w: Col<f64>,
    velocity: Col<f64>,
}

impl Plain {
    pub(crate) fn new(rows: &Rows, loss: Loss, batch_size: usize, start: &[f64]) -> Self {
        // The rows are y·x, so any labels give the same run. Mixed ones expose a forgotten y.
        let y = Col::from_fn(rows.count(), |i| [1.0, -1.0][i % 2]);
        let x = Mat::from_fn(rows.count(), rows.dimension, |i, j| y[i] * rows.row(i)[j]);
        let (w, velocity) = (start.iter().copied().collect(), Col::zeros(start.len()));
        Self {
            x,
            y,
            loss,
            batch_size,
            w,
            velocity,
        }
    }

    /// Takes a step on each batch in `order`, with the learning rate η.
    pub(crate) fn epoch(&mut self, eta: f64, order: &[u32]) {
        let w = mem::replace(&mut self.w, Col::zeros(0));
        self.w = self.steps(eta, order, w);
    }

    /// Like [`Self::epoch`], but moves by an exponential average of the plain form's steps.
    pub(crate) fn momentum_epoch(&mut self, eta: f64, momentum: f64, order: &[u32]) {
        for batch in order.chunks(self.batch_size) {
            let next = self.steps(eta, batch, self.w.clone());
            // Updating in place avoids four allocations per step.
            let entries = self.w.iter_mut().zip(self.velocity.iter_mut());
            for ((w, velocity), next) in entries.zip(next.iter()) {
                *velocity = momentum * *velocity + (1.0 - momentum) * (next - *w);
                *w += *velocity;
            }
        }
    }

    pub(crate) fn weights(&self) -> Vec<f64> {
        self.w.iter().copied().collect()
    }

    fn steps(&self, eta: f64, order: &[u32], w: Col<f64>) -> Col<f64> {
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

/// Continues from w with the plain form, at the given step size per sample, and returns the new w.
pub(crate) fn train_plain(
    rows: &Rows,
    sampler: &mut Sampler,
    step: f64,
    epochs: u64,
    w: &[f64],
) -> Vec<f64> {
    let mut plain = Plain::new(rows, Loss::Logistic, sampler.batch, w);
    let eta = plain.batch_size as f64 * step;

    // `train` starts at 0, so a run from any other point calls its loop's body.
    if w.iter().all(|&entry| entry == 0.0) {
        let draw_epoch = || indices(sampler.next_epoch());
        plain.w = train(
            &plain.x,
            &plain.y,
            eta,
            plain.batch_size,
            epochs,
            draw_epoch,
        );
    } else {
        for _ in 0..epochs {
            plain.epoch(eta, sampler.next_epoch());
        }
    }
    plain.weights()
}
