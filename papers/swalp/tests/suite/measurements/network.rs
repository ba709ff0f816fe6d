//! The digit classifier's split, schedules, average and test scores.

use harness_numerics::kernels::axpy;
use harness_numerics::random::shuffle;
use harness_testkit::Cells;
use harness_testkit::conformance::dataset;
use kit_nets::Targets;
use kit_tables::Labelled;
use kit_training::{Examples, digits};
use swalp::PAPER;
use swalp::network::Training;
use swalp::rounding::Rounding;

use super::average;

const HIDDEN: usize = 8;
/// An epoch has this many complete batches of 32 among the 1,000 training images.
const BATCHES: usize = 31;

/// Returns the weights after every step, and the test images. Each epoch has its own step size.
fn train(
    cells: &Cells,
    precision: (u32, Rounding),
    step_sizes: &[f64],
) -> (Vec<Vec<f64>>, Labelled) {
    let mut rng = cells.stream("instance");
    let [images, test] = digits(&dataset("digits"), 1000, &mut rng);
    let rounding = cells.stream("rounding");
    let mut training = Training::<f32>::new(&[64, HIDDEN, 10], precision, 5e-4, &mut rng, rounding);

    let mut rng = cells.stream("order");
    let mut order: Vec<u32> = (0..1000).collect();
    let mut iterates = Vec::new();
    for step_size in step_sizes {
        shuffle(&mut rng, &mut order);
        for rows in order.chunks_exact(32) {
            let batch = images.select(rows);
            let inputs: Vec<f32> = batch.inputs.iter().map(|x| *x as f32).collect();
            let examples = Examples {
                width: 64,
                inputs: &inputs,
                targets: Targets::Classes(&batch.classes),
            };
            training.step(examples, *step_size);
            iterates.push(training.weights.iter().copied().map(f64::from).collect());
        }
    }
    (iterates, test)
}

/// Applies a layer that stores a row of weights for each input, followed by the biases.
pub(super) fn affine(layer: &[f64], input: &[f64]) -> Vec<f64> {
    let mut output = vec![0.0; layer.len() / (input.len() + 1)];
    for (row, x) in layer.chunks(output.len()).zip(input.iter().chain([&1.0])) {
        axpy(*x, row, &mut output);
    }
    output
}

pub(super) fn softmax(logits: &[f64]) -> Vec<f64> {
    let total: f64 = logits.iter().map(|x| libm::exp(*x)).sum();
    logits.iter().map(|x| libm::exp(*x) / total).collect()
}

/// Compares a cell with the error and the cross-entropy of `weights` on the 797 test images.
fn assert_scores(cells: &Cells, axes: &str, weights: &[f64], test: &Labelled) {
    let (first, second) = weights.split_at(65 * HIDDEN);
    let (mut mistakes, mut loss) = (0, 0.0);
    for (image, class) in test.inputs.chunks(64).zip(&test.classes) {
        let hidden: Vec<f64> = affine(first, image).iter().map(|x| x.max(0.0)).collect();
        let probabilities = softmax(&affine(second, &hidden));
        let correct = probabilities[*class as usize];
        mistakes += u32::from(probabilities.iter().any(|p| *p > correct));
        loss -= libm::log(correct);
    }

    let axes = format!("hidden-width={HIDDEN} step-size=0.08 {axes}");
    let metrics = cells.run("small-network", &axes, &[]);
    metrics.assert("error", 100.0 * f64::from(mistakes) / 797.0);
    metrics.assert("test-loss", loss / 797.0);
}

/// Returns a runner whose tolerance suits single precision.
fn cells() -> Cells {
    Cells::new(&PAPER)
        .with_dataset(dataset("digits"))
        .with_tolerance(1e-5, 0.0)
}

/// The third of three decaying epochs is 5/12 of the way from 0.08 to 1 % of that.
const DECAY: [f64; 3] = [0.08, 0.08, 0.047];

#[test]
fn the_average_covers_every_step_after_the_decay() {
    let cells = cells();
    let step_sizes = [&DECAY[..], &[0.03, 0.03]].concat();
    let (iterates, test) = train(&cells, (6, Rounding::Stochastic), &step_sizes);

    for (estimate, first) in [("average", 3 * BATCHES), ("iterate", 5 * BATCHES - 1)] {
        let axes = format!(
            "word-length=6 rounding=stochastic schedule=averaging epochs=5 average-from=3 \
             averaging-step=0.03 estimate={estimate}"
        );
        assert_scores(&cells, &axes, &average(&iterates[first..]), &test);
    }
}

#[test]
fn the_baseline_decays_over_all_epochs() {
    let cells = cells();
    let (iterates, test) = train(&cells, (32, Rounding::None), &DECAY);

    for bits in [32, 64] {
        let axes = format!(
            "word-length={bits} rounding=none schedule=decay epochs=3 average-from=2 \
             averaging-step=0 estimate=iterate"
        );
        assert_scores(&cells, &axes, iterates.last().unwrap(), &test);
    }
}
