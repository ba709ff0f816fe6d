//! The experiment `convnet`, with digits in place of Fashion-MNIST.

use std::f64::consts::PI;

use kit_layers::ConvNet;

use super::naive_sgd::{Sgd, random_shards};
use super::{cells, first_rows, stream};

fn to_f32(values: &[f64]) -> Vec<f32> {
    values.iter().map(|value| *value as f32).collect()
}

fn to_f64(values: &[f32]) -> Vec<f64> {
    values.iter().copied().map(f64::from).collect()
}

fn pixels_and_labels(images: &[Vec<f64>]) -> (Vec<f32>, Vec<u8>) {
    let pixels = images.iter().flat_map(|row| to_f32(&row[..64])).collect();
    (pixels, images.iter().map(|row| row[64] as u8).collect())
}

fn loss(network: &mut ConvNet, v: &[f64], images: &[Vec<f64>]) -> f64 {
    let (pixels, labels) = pixels_and_labels(images);
    network.loss(&to_f32(v), &pixels, &labels)
}

/// An image is classified correctly if no other label for it lowers the loss.
fn accuracy(network: &mut ConvNet, v: &[f64], images: &[Vec<f64>]) -> f64 {
    let true_loss = loss(network, v, images);
    let correct = (0..images.len()).filter(|&index| {
        let mut relabelled = images.to_vec();
        (0..10).all(|label| {
            relabelled[index][64] = f64::from(label);
            loss(network, v, &relabelled) >= true_loss
        })
    });
    correct.count() as f64 / images.len() as f64
}

#[test]
fn the_last_seventh_of_the_images_is_held_out_for_the_accuracy() {
    let images = first_rows("digits", 350);
    let (training, test) = images.split_at(300);
    let cells = cells().with_rows("fashion-mnist", &images);
    let network = &mut ConvNet::new([1, 8, 8], &[2, 4, 8, 16], 10);
    let start = to_f64(&network.initial(&mut stream("start", "")));
    let k = (0.03 * start.len() as f64).round() as usize;

    for method in ["dense", "topk-ef", "topk-noef"] {
        let axes = format!("channels=2 method={method} percent=3 step-size=0.7");
        let metrics = cells.run("convnet", &axes, &[5, 12]);
        let mut sgd = Sgd::new(&start, &random_shards(300, 8), method, k);
        sgd.batch = 16;

        for checkpoint in [5, 12] {
            for t in sgd.steps..checkpoint {
                let alpha = 0.7 * libm::pow(libm::cos(PI / 2.0 * t as f64 / 12.0), 2.0);
                sgd.step(alpha, &mut |v, rows| {
                    let batch: Vec<_> = rows
                        .iter()
                        .map(|row| training[*row as usize].clone())
                        .collect();
                    let (pixels, labels) = pixels_and_labels(&batch);
                    let mut g = vec![0.0; v.len()];
                    network.gradient(&to_f32(v), &pixels, &labels, &mut g);
                    to_f64(&g)
                });
            }
            metrics.assert_at(checkpoint, "loss", loss(network, &sgd.v, &training[..50]));
            metrics.assert_at(checkpoint, "accuracy", accuracy(network, &sgd.v, test));
            metrics.assert_at(checkpoint, "megabits", sgd.bits_up / 1e6);
        }
        metrics.assert("bits-per-step", sgd.bits_up / 12.0);
    }
}
