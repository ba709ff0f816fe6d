//! Tuning, the authors' training and the objective, which both tasks share.

use std::ops::RangeInclusive;

use d_ladmm::layer::{Layer, Problem, State, states};
use d_ladmm::training::{Family, Gradients, Loss, train};
use harness_testkit::near;
use kit_optimisers::{Adam, Betas};
use libm::exp2;

use crate::{X, small};

pub(super) fn widen(values: &[f32]) -> Vec<f64> {
    values.iter().copied().map(f64::from).collect()
}

pub(super) fn l1_norm(values: &[f64]) -> f64 {
    values.iter().map(|value| value.abs()).sum()
}

/// Returns A·z − x for every problem of a batch.
pub(super) fn misfit(problem: &Problem<f32>, z: &[f32], x: &[f32]) -> Vec<f64> {
    let mut misfit = Vec::new();
    for (z, x) in z.chunks(problem.columns).zip(x.chunks(problem.rows)) {
        for (row, x) in problem.matrix.chunks(problem.columns).zip(x) {
            let product: f64 = row.iter().zip(z).map(|(a, z)| f64::from(a * z)).sum();
            misfit.push(product - f64::from(*x));
        }
    }
    misfit
}

pub(super) fn objective(problem: &Problem<f32>, z: &[f32], x: &[f32]) -> f64 {
    f64::from(problem.weight) * l1_norm(&widen(z)) + l1_norm(&misfit(problem, z, x))
}

pub(super) fn output(problem: &Problem<f32>, x: &[f32], layers: &[Layer<f32>]) -> State<f32> {
    states(problem, x, layers).swap_remove(layers.len())
}

/// Returns the first pair of a power of √2 and a factor that minimises the score.
pub(super) fn tune(
    exponents: RangeInclusive<i32>,
    factors: &[f64],
    score: &dyn Fn([f64; 2]) -> f64,
) -> [f64; 2] {
    let (mut best, mut best_score) = ([f64::NAN; 2], f64::INFINITY);
    for exponent in exponents {
        for &factor in factors {
            let candidate = [exp2(f64::from(exponent) / 2.0), factor];
            let score = score(candidate);
            if score < best_score {
                (best, best_score) = (candidate, score);
            }
        }
    }
    best
}

/// Trains as in the first epoch of the authors' script.
///
/// The matrix must be square, so that the script's loss is [`Loss::Released`] divided by its order.
/// The unit test in `script.rs` covers other shapes and later epochs.
pub(super) fn train_as_script(
    problem: &Problem<f32>,
    mut layers: Vec<Layer<f32>>,
    batches: &[Vec<f32>],
) -> Vec<Layer<f32>> {
    let m = problem.rows;
    assert_eq!(m, problem.columns);
    let mut optimisers =
        vec![Adam::new(m * m + 2 * m, 2e-4, Betas::DEFAULT, 1e-8 * m as f64); layers.len()];

    for x in batches {
        let mut gradients = Gradients::new(problem, &layers, x);
        gradients.find(problem, x, &layers, Loss::Released);
        for ((layer, gradient), adam) in layers
            .iter_mut()
            .zip(&gradients.layers)
            .zip(&mut optimisers)
        {
            adam.begin();
            adam.update(0, &mut layer.b1, &gradient.b1);
            adam.update(m, &mut layer.b2, &gradient.b2);
            adam.update(2 * m, &mut layer.matrix, &gradient.matrix);
        }
    }
    layers
}

#[test]
fn training_keeps_the_thresholds_and_penalties_positive() {
    let problem = small();
    let start = Layer::ladmm(&problem, [1.0, 1.0]);
    let mut layers = train(
        &problem,
        &start,
        3,
        (Family::Free, Loss::Objective),
        5.0,
        [X.to_vec()].into_iter(),
    );

    let mut minima = [f64::INFINITY; 5];
    for layer in &mut layers {
        for (minimum, part) in minima.iter_mut().zip(layer.parts()) {
            *minimum = part.iter().copied().fold(*minimum, f64::min);
        }
    }
    assert!(minima[0] < -4.0, "the matrix is unconstrained");
    near(&minima[1..], &[1e-3; 4], 0.0);
}
