//! The MNIST experiment, on generated images.

use harness_cell::{Dataset, Outcome};
use harness_numerics::random::{shuffle, uniform};

use super::cell::TestCell;
use super::formulas::{dot, maximum, mean, scale};
use super::naive_data::{Convolution, Sample, generate_images};
use super::naive_network::NaiveNetwork;
use super::naive_training::{Trainer, should_stop};

/// The last seventh of the rows is the test set. Neither set fills its last batch.
const ROWS: usize = 259;
const TRAINING_ROWS: usize = 222;

/// Generates images with some wrong test labels, so that training and test accuracy differ.
fn images() -> Dataset {
    let mut images = generate_images("mnist", ROWS, 28);
    for row in (TRAINING_ROWS..ROWS).step_by(5) {
        let label = &mut images.values[(row + 1) * images.columns - 1];
        *label = (*label + 1.0) % 3.0;
    }
    images
}

/// Passes pixels from 0 to 255 through two convolutions with biases, as the authors do.
fn embed(cell: &TestCell, images: &Dataset) -> Vec<Sample> {
    let rng = &mut cell.stream("data");
    let mut first = Convolution::draw(5, 2, rng);
    first.bias = uniform(rng, -0.2, 0.2);
    let mut second = Convolution::draw(3, 2, rng);
    second.bias = uniform(rng, -1.0 / 3.0, 1.0 / 3.0);

    let mut samples = Vec::new();
    for row in 0..images.rows {
        let x = second.apply(&first.apply(&scale(255.0, images.features(row))));
        samples.push(Sample::labelled(&x, images.label(row)));
    }
    samples
}

fn accuracy(network: &NaiveNetwork, samples: &[Sample]) -> f64 {
    let correct = samples.iter().filter(|sample| {
        let output = network.output(&sample.x);
        dot(&output, &sample.y) >= maximum(&output)
    });
    correct.count() as f64 / samples.len() as f64
}

/// Checks all metrics of a network with six layers, and returns the loss of each epoch.
fn check(options: &str) -> Vec<f64> {
    let images = images();
    let axes = format!("depth=6 learning-rate=0.007 tolerance=0.002 {options}");
    let cell = TestCell::run_on("mnist-network", &axes, Some(&images));
    assert_eq!(cell.outcome, Outcome::Done);

    let samples = embed(&cell, &images);
    let (training, test) = samples.split_at(TRAINING_ROWS);
    let mut batches: Vec<&[Sample]> = training.chunks_exact(32).collect();
    if cell.text("batches") == "overwritten" {
        batches.fill(&training[..32]);
    }

    let mut trainer = Trainer::<25, 32>::new(&cell, 6, cell.stream("init"));
    let mut rng = cell.stream("order");
    let mut losses = Vec::new();
    let mut networks = Vec::new();
    while !should_stop(&cell, &losses) {
        shuffle(&mut rng, &mut batches);
        let batch_losses: Vec<f64> = batches.iter().map(|batch| trainer.step(batch)).collect();
        losses.push(mean(&batch_losses));
        networks.push(trainer.network());
    }

    let last = losses.len() - 1;
    let early = losses.iter().position(|&loss| loss < 0.01).unwrap_or(last);
    let metrics = networks[last].measure(training);
    cell.assert("epochs", losses.len() as f64);
    cell.assert("training-loss", losses[last]);
    cell.assert("test-accuracy", accuracy(&networks[last], test));
    cell.assert("scale", metrics.scale);
    cell.assert("max-norm", metrics.max_norm);
    cell.assert("early-max-norm", networks[early].measure(training).max_norm);
    cell.assert("increment-ratio", metrics.increment_ratio);
    cell.assert("root-sum-of-squares", metrics.total_norm);
    cell.assert("linear-reading", metrics.linear_error);
    cell.assert("neural-reading", metrics.neural_error);
    losses
}

#[test]
fn weights_are_measured_at_the_loose_and_the_final_loss() {
    for architecture in [
        "activation=tanh delta=shared",
        "activation=relu delta=layered",
    ] {
        let losses = check(&format!("{architecture} batches=shuffled max-epochs=90"));
        assert!(
            losses[0] > 0.01 && losses[losses.len() - 2] < 0.01,
            "{losses:?}"
        );
    }
}

#[test]
fn a_network_that_misses_the_loose_loss_is_measured_at_the_end() {
    for activation in ["identity", "nsp"] {
        let options = format!("activation={activation} delta=shared batches=shuffled max-epochs=2");
        assert!(check(&options)[1] > 0.01);
    }
}

#[test]
fn the_released_shuffle_trains_on_the_first_batch_alone() {
    check("activation=tanh delta=shared batches=overwritten max-epochs=3");
}

#[test]
fn a_large_finite_loss_is_reported_as_divergence() {
    let axes = "depth=6 activation=tanh delta=one batches=shuffled learning-rate=30 \
                tolerance=0.002 max-epochs=2";
    let cell = TestCell::run_on("mnist-network", axes, Some(&images()));
    assert_eq!(cell.outcome, Outcome::Diverged { step: 2 });
}
