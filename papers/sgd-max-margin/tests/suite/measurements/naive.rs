//! SGD and the theory's quantities as naive loops and formulas.

use std::iter::zip;

use harness_numerics::dense::solve_square;
use harness_numerics::kernels::{dot, norm};
use sgd_max_margin::problems::data::Instance;
use sgd_max_margin::problems::losses::Loss;
use sgd_max_margin::problems::sampler::Order;

/// Returns x + a·y.
pub(super) fn add(x: &[f64], a: f64, y: &[f64]) -> Vec<f64> {
    zip(x, y).map(|(x, y)| x + a * y).collect()
}

pub(super) fn distance(x: &[f64], y: &[f64]) -> f64 {
    norm(&add(x, -1.0, y))
}

pub(super) fn with_norm(length: f64, x: &[f64]) -> Vec<f64> {
    x.iter().map(|entry| length * entry / norm(x)).collect()
}

/// Returns the weights after an epoch with the step size s per sample.
pub(super) fn epoch(
    set: &Instance,
    loss: Loss,
    s: f64,
    batch: usize,
    order: &[u32],
    w: &[f64],
) -> Vec<f64> {
    let mut w = w.to_vec();
    for batch in order.chunks(batch) {
        let before = w.clone();
        for &index in batch {
            let x = set.rows.row(index as usize);
            w = add(&w, s * loss.pull(dot(x, &before)), x);
        }
    }
    w
}

pub(super) fn total_loss(set: &Instance, loss: Loss, w: &[f64]) -> f64 {
    set.rows.each().map(|x| loss.value(dot(x, w))).sum()
}

/// Returns minₙ w·xₙ.
pub(super) fn smallest_margin(set: &Instance, w: &[f64]) -> f64 {
    set.rows
        .each()
        .map(|x| dot(x, w))
        .fold(f64::INFINITY, f64::min)
}

/// Returns the margin of w as a fraction of the maximum margin 1/‖ŵ‖.
pub(super) fn relative_margin(set: &Instance, w: &[f64]) -> f64 {
    smallest_margin(set, w) / norm(w) * norm(&set.separator.weights)
}

/// Returns ‖w/‖w‖ − ŵ/‖ŵ‖‖.
pub(super) fn direction_gap(set: &Instance, w: &[f64]) -> f64 {
    distance(&with_norm(1.0, w), &with_norm(1.0, &set.separator.weights))
}

/// Returns the w in the span of the support vectors with s E exp(−w·xₙ) = αₙ on each of them.
pub(super) fn predicted_weights(set: &Instance, s: f64, epochs: f64) -> Vec<f64> {
    let support = &set.separator.support;
    let mut gram = Vec::new();
    let mut coefficients = Vec::new();
    for &(n, alpha) in support {
        gram.extend(
            support
                .iter()
                .map(|&(m, _)| dot(set.rows.row(n), set.rows.row(m))),
        );
        coefficients.push(libm::log(s * epochs / alpha));
    }
    solve_square(&mut gram, &mut coefficients);

    let zero = vec![0.0; set.rows.dimension];
    zip(support, coefficients).fold(zero, |w, (&(n, _), c)| add(&w, c, set.rows.row(n)))
}

/// Returns 4/σ², or 1/(βσ²) if that is smaller.
pub(super) fn practical_step(set: &Instance, loss: Loss) -> f64 {
    f64::min(4.0, 1.0 / loss.smoothness()) / (set.sigma * set.sigma)
}

/// Returns the proven limit on the step size per sample.
pub(super) fn step_limit(set: &Instance, loss: Loss, order: Order, batch: usize) -> f64 {
    let beta = loss.smoothness();
    let gamma = 1.0 / norm(&set.separator.weights);
    let sigma = |power: f64| libm::pow(set.sigma, power);
    let k = (set.rows.count() as f64 / batch as f64).ceil();
    match order {
        Order::FullBatch => 2.0 / (beta * sigma(2.0)),
        Order::WithReplacement | Order::Skewed => 2.0 * gamma * gamma / (beta * sigma(4.0)),
        _ => f64::min(
            1.0 / (2.0 * k * beta * sigma(2.0)),
            gamma / (2.0 * beta * sigma(3.0) * (k + set.sigma / gamma)),
        ),
    }
}
