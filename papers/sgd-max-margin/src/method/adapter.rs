//! Connects the plain form to the experiments' datasets.

use faer::{Col, Mat};

use crate::method::plain::{logistic_derivative, train, train_epoch};
use crate::problems::sampler::Sampler;
use crate::problems::separator::Rows;

/// Continues from w with the plain form, at the given step size per sample, and returns the new w.
pub(crate) fn train_plain(
    rows: &Rows,
    sampler: &mut Sampler,
    step: f64,
    epochs: u64,
    w: &[f64],
) -> Vec<f64> {
    // The rows are y·x, so any labels give the same run. Mixed ones expose a forgotten y.
    let y = Col::from_fn(rows.count(), |i| [1.0, -1.0][i % 2]);
    let x = Mat::from_fn(rows.count(), rows.dimension, |i, j| y[i] * rows.row(i)[j]);
    let batch_size = sampler.batch;
    let eta = batch_size as f64 * step;
    let mut draw_epoch =
        || -> Vec<usize> { sampler.next_epoch().iter().map(|&i| i as usize).collect() };

    // `train` starts at 0, so a run from any other point calls its loop's body.
    let w = if w.iter().all(|&entry| entry == 0.0) {
        train(&x, &y, eta, batch_size, epochs, draw_epoch)
    } else {
        (0..epochs).fold(w.iter().copied().collect::<Col<f64>>(), |w, _| {
            let order = draw_epoch();
            train_epoch(&x, &y, logistic_derivative, eta, batch_size, &order, w)
        })
    };
    w.iter().copied().collect()
}
