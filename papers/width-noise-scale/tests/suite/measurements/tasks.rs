//! The inputs and labels of the synthetic tasks.

use harness_numerics::kernels::dot;
use harness_numerics::normal::fill_inverted;
use harness_testkit::near;
use harness_testkit::statrs::statistics::Statistics;
use rand_chacha::ChaCha8Rng;
use width_noise_scale::tasks::Task;

use super::peak::argmax;
use crate::{seeded_rng, wide};

const DIMENSION: usize = 4;
const SEED: u64 = 2;

fn normal_rows(rows: usize, columns: usize, rng: &mut ChaCha8Rng) -> Vec<Vec<f64>> {
    let mut entries = vec![0.0; rows * columns];
    fill_inverted(rng, &mut entries);
    entries.chunks(columns).map(Vec::from).collect()
}

/// Asserts that the training and test sets have new standard normal inputs, and the same rule for their labels.
fn assert_labels(task: Task, rng: &mut ChaCha8Rng, label: impl Fn(&[f64]) -> usize) {
    let counts = [300, 700];
    for (examples, count) in task
        .draw(DIMENSION, counts, &mut seeded_rng(SEED))
        .iter()
        .zip(counts)
    {
        let inputs = normal_rows(count, DIMENSION, rng);
        let classes: Vec<usize> = inputs.iter().map(|x| label(x)).collect();
        near(&wide(&examples.inputs), &inputs.concat(), 1e-6);
        assert_eq!(examples.classes, classes);
    }
}

#[test]
fn the_product_task_compares_the_signs_of_two_orthogonal_projections() {
    let rng = &mut seeded_rng(SEED);
    let directions = normal_rows(2, DIMENSION, rng);
    let (a, b) = (&directions[0], &directions[1]);

    // The vector (a·a)b − (a·b)a is orthogonal to a.
    assert_labels(Task::Product, rng, |x| {
        usize::from((dot(a, x) > 0.0) == (dot(a, a) * dot(b, x) > dot(a, b) * dot(a, x)))
    });
}

#[test]
fn the_teacher_chooses_its_largest_standardised_output() {
    let rng = &mut seeded_rng(SEED);
    let w = normal_rows(5, DIMENSION, rng);
    let v = normal_rows(3, 5, rng);
    let output = |class: usize, x: &[f64]| -> f64 {
        w.iter()
            .zip(&v[class])
            .map(|(w, v)| v * f64::max(dot(w, x), 0.0))
            .sum()
    };

    let sample = normal_rows(4000, DIMENSION, rng);
    let outputs = |class| sample.iter().map(move |x| output(class, x));
    let means = [0, 1, 2].map(|class| outputs(class).mean());
    let deviations = [0, 1, 2].map(|class| outputs(class).population_std_dev());

    assert_labels(Task::Teacher, rng, |x| {
        argmax(&[0, 1, 2].map(|class| (output(class, x) - means[class]) / deviations[class]))
    });
}
