//! Federated training: its partition, schedule, loss, accuracy and bits.

use co3_compression::co3::{Co3, Design};
use co3_compression::sketch::Sketch;
use harness_numerics::kernels::{axpy, norm, transposed_vector};
use harness_numerics::random::shuffle;
use harness_testkit::Metrics;
use harness_testkit::conformance::dataset;
use kit_nets::{Activation, Network};
use kit_tables::Labelled;
use kit_training::digits;
use libm::{exp, log, tanh};

use super::{cells, gradient, mean};

/// Each client has 155 of the 1,400 training images, and five are left over.
const CLIENTS: u32 = 9;
/// The number of complete batches of four among a client's images.
const EPOCH: usize = 38;
const WIDTHS: [usize; 4] = [64, 8, 4, 10];
/// The sizes of each layer's weights and biases.
const TENSORS: [usize; 6] = [512, 8, 32, 4, 40, 10];
const PARAMETERS: usize = 606;

/// Returns the mean cross-entropy and the accuracy.
fn evaluate(parameters: &[f64], images: &Labelled) -> [f64; 2] {
    let (mut losses, mut hits) = (Vec::new(), Vec::new());
    for (image, class) in images.inputs.chunks(64).zip(&images.classes) {
        let (mut input, mut logits) = (image.to_vec(), Vec::new());
        let mut rest = parameters;
        for width in &WIDTHS[1..] {
            let weights = rest
                .split_off(..input.len() * width)
                .expect("another layer");
            logits = vec![0.0; *width];
            transposed_vector(weights, &input, &mut logits);
            axpy(
                1.0,
                rest.split_off(..*width).expect("another layer"),
                &mut logits,
            );
            input = logits.iter().map(|x| tanh(*x)).collect();
        }

        let correct = logits[*class as usize];
        losses.push(log(logits.iter().map(|x| exp(x - correct)).sum()));
        hits.push(f64::from(logits.iter().all(|x| *x <= correct)));
    }
    [mean(&losses), mean(&hits)]
}

/// Runs a cell, and asserts its training loss and test accuracy. `server` receives the index of a
/// step and the clients' gradients, and returns the direction of the update.
fn assert_training(
    axes: &str,
    steps: usize,
    first_step_size: f64,
    mut server: impl FnMut(usize, &[f64]) -> Vec<f64>,
) -> Metrics {
    let cells = cells();
    let mut rng = cells.stream("start");
    let [images, test] = digits(&dataset("digits"), 1400, &mut rng);
    let network = Network::dense(&WIDTHS, Activation::Tanh);
    let mut parameters = network.normal(1.0, &mut rng);

    let mut rng = cells.stream("order");
    let mut rows: Vec<u32> = (0..CLIENTS * 155).collect();
    for step in 0..steps {
        let mut gradients = Vec::new();
        for rows in rows.chunks_mut(155) {
            if step % EPOCH == 0 {
                shuffle(&mut rng, rows);
            }
            let batch = images.select(&rows[step % EPOCH * 4..][..4]);
            gradients.extend(gradient(&network, &parameters, &batch));
        }

        let step_size = first_step_size * (steps - step) as f64 / steps as f64;
        axpy(-step_size, &server(step, &gradients), &mut parameters);
    }

    let axes = format!(
        "hidden-layers=2 hidden-width=8 clients={CLIENTS} memory=0.7 sketch-bits=0 \
         step-size={first_step_size} steps={steps} {axes}"
    );
    let metrics = cells.run("training", &axes, &[0, steps as u64]);
    metrics.assert_at(steps as u64, "loss", evaluate(&parameters, &images)[0]);
    metrics.assert("accuracy", evaluate(&parameters, &test)[1]);
    metrics
}

fn mean_gradient(gradients: &[f64]) -> Vec<f64> {
    let mut mean = vec![0.0; PARAMETERS];
    for gradient in gradients.chunks(PARAMETERS) {
        axpy(1.0 / f64::from(CLIENTS), gradient, &mut mean);
    }
    mean
}

#[test]
fn uncompressed_sgd_follows_the_mean_gradient() {
    let metrics = assert_training("method=sgd", 12, 3.5, |_, gradients| {
        mean_gradient(gradients)
    });
    metrics.assert("length", 32.0);
}

#[test]
fn clipping_shortens_only_long_gradients() {
    let mut clipped = 0;
    let metrics = assert_training("method=clipped-sgd", 12, 3.5, |_, gradients| {
        let mut direction = mean_gradient(gradients);
        let length = norm(&direction);
        if length > 1.0 {
            clipped += 1;
            direction.iter_mut().for_each(|x| *x /= length);
        }
        direction
    });

    assert!(0 < clipped && clipped < 12, "{clipped} steps were clipped");
    metrics.assert("length", 32.0);
}

#[test]
fn one_sketch_carries_the_mean_gradient_in_every_step() {
    let mut sketch = Sketch::new(PARAMETERS, 6.5, &mut cells().stream("sketch"));
    let metrics = assert_training("method=sketch sketch-bits=6.5", 5, 0.9, |_, gradients| {
        let mut direction = mean_gradient(gradients);
        sketch.pass(&mut direction);
        direction
    });
    metrics.assert("length", 6.5);
}

#[test]
fn quantisers_refit_after_each_epoch_and_measure_every_fortieth_message() {
    for (method, design, steps) in [
        ("co3", Design::Shared, 83),
        ("lloyd-max", Design::LloydMax, 41),
        ("own-scale", Design::Own, 4),
    ] {
        let mut co3 = Co3::new(design, 0.7, CLIENTS as usize, &TENSORS);
        let mut lengths = Vec::new();
        let metrics = assert_training(
            &format!("method={method}"),
            steps,
            0.9,
            |step, gradients| {
                if [EPOCH, 2 * EPOCH].contains(&step) {
                    co3.end_epoch();
                }
                let mut direction = vec![0.0; PARAMETERS];
                co3.exchange(gradients, &mut direction);
                if [0, 40, 80].contains(&step) {
                    lengths.push(co3.code_length());
                }
                direction
            },
        );
        metrics.assert("length", mean(&lengths));
    }
}
