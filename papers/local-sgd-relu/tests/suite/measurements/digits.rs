//! Local SGD on digits, recomputed one image at a time.

use harness_numerics::kernels::axpy;
use harness_numerics::random::uniform_below;
use harness_testkit::conformance::dataset;
use kit_nets::{Activation, Network, Targets, Workspace};
use kit_tables::shuffled;
use libm::{exp, log};
use rand_chacha::ChaCha8Rng;

use super::cells;

/// Three images are left over, with five clients and with ten.
const IMAGES: usize = 73;
const IMAGES_PER_ROUND: usize = 6;
const STEP_SIZE: f64 = 0.3;
const MOMENTUM: f64 = 0.4;

struct Image {
    pixels: Vec<f64>,
    class: usize,
}

fn loss_and_accuracy(network: &Network<f64>, weights: &[f64], images: &[Image]) -> [f64; 2] {
    let mut workspace = Workspace::default();
    let mut loss = 0.0;
    let mut correct = 0.0;
    for Image { pixels, class } in images {
        network.forward(weights, pixels, &mut workspace);
        let logits = workspace.outputs();
        loss += log(logits.iter().map(|z| exp(*z)).sum()) - logits[*class];
        let predicted = logits
            .iter()
            .position(|z| logits.iter().all(|other| z >= other));
        correct += f64::from(predicted == Some(*class));
    }
    [loss, correct].map(|sum| sum / images.len() as f64)
}

/// Spends one client's images of a round on `steps` equal batches, drawn with replacement.
fn train_client(
    network: &Network<f64>,
    weights: &mut [f64],
    images: &[Image],
    steps: usize,
    rng: &mut ChaCha8Rng,
) {
    let batch = IMAGES_PER_ROUND / steps;
    let mut workspace = Workspace::default();
    for _ in 0..steps {
        let mut sum = vec![0.0; weights.len()];
        for _ in 0..batch {
            let image = &images[uniform_below(rng, images.len() as u32) as usize];
            let target = Targets::Classes(&[image.class as u32]);
            network.add_gradient(
                weights,
                &image.pixels,
                target,
                1.0,
                &mut workspace,
                &mut sum,
            );
        }
        axpy(-STEP_SIZE / batch as f64, &sum, weights);
    }
}

/// Checks the training loss and accuracy of the server's weights in each of three rounds.
fn check(partition: &str, clients: usize, local_steps: usize, further_axes: &str) {
    let digits = dataset("digits");
    let cells = cells(0).with_dataset(digits.clone());
    let axes = format!(
        "clients={partition} images={IMAGES} hidden=9 images-per-round={IMAGES_PER_ROUND} \
         local-steps={local_steps} step-size={STEP_SIZE} momentum={MOMENTUM} {further_axes}"
    );
    let metrics = cells.run("digits", &axes, &[1, 2, 3]);

    let mut images: Vec<Image> = shuffled(digits.rows, &mut cells.stream("images"))[..IMAGES]
        .iter()
        .map(|&row| Image {
            pixels: digits
                .features(row as usize)
                .iter()
                .map(|pixel| pixel / 16.0)
                .collect(),
            class: digits.label(row as usize) as usize,
        })
        .collect();
    if partition != "all-classes" {
        images.sort_by_key(|image| image.class);
    }
    images.truncate(70);

    let network = Network::dense(&[64, 9, 10], Activation::Relu { slope_at_zero: 0.0 });
    let mut server: Vec<f64> = network.normal(2.0, &mut cells.stream("weights"));
    let mut previous = server.clone();
    let mut copies = vec![server.clone(); clients];
    let rng = &mut cells.stream("batches");

    for round in 1..=3 {
        let mut next: Vec<f64> = server
            .iter()
            .zip(&previous)
            .map(|(w, v)| MOMENTUM * (w - v))
            .collect();
        for (copy, shard) in copies.iter_mut().zip(images.chunks(70 / clients)) {
            train_client(&network, copy, shard, local_steps, rng);
            axpy(1.0 / clients as f64, copy, &mut next);
        }
        previous = std::mem::replace(&mut server, next);
        if further_axes != "averages=once" {
            copies.fill(server.clone());
        }

        let [loss, accuracy] = loss_and_accuracy(&network, &server, &images);
        assert!(accuracy > 0.0);
        metrics.assert_at(round, "loss", loss);
        metrics.assert_at(round, "accuracy", accuracy);
    }
}

#[test]
fn each_partition_trains_on_its_shards_and_measures_the_average() {
    check("all-classes", 10, 3, "");
    check("two-classes", 5, 3, "");
    check("one-class", 10, 3, "");
}

#[test]
fn a_synchronous_step_uses_all_the_images_of_a_round() {
    check("all-classes", 10, 1, "");
}

#[test]
fn clients_that_average_once_continue_from_their_own_weights() {
    check("two-classes", 5, 2, "averages=once");
}
