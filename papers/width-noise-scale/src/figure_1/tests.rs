//! The fast network and the experiment's metrics, against the paper's equations in double precision.

use harness_cell::Dataset;
use harness_numerics::normal::normal_vector;
use harness_testkit::conformance::dataset;
use harness_testkit::{Cells, near};
use kit_training::Batches;
use kit_vision::Images;
use libm::exp;

use super::grid;
use crate::PAPER;
use crate::momentum::{MomentumNetwork, with_offsets};
use crate::sparse::{Classifier, SparseImage};
use crate::tasks::place_of_largest as argmax;

/// The test images are the last seventh of the 1797 digits.
const FIRST_TEST_IMAGE: usize = 1541;

fn digits() -> Dataset {
    let mut data = dataset("digits");
    data.name = "mnist".into();
    for row in data.values.chunks_mut(65) {
        row[..64].iter_mut().for_each(|pixel| *pixel /= 16.0);
    }
    data
}

/// The network of equations 10 and 11. A layer has one row per input, and then its biases.
struct Naive {
    layers: [Vec<f64>; 2],
    velocities: [Vec<f64>; 2],
}

impl Naive {
    fn new(cells: &Cells, width: usize) -> Self {
        let rng = &mut cells.stream("starts");
        let layers = [(64, width), (width, 10)].map(|(n, units)| {
            [
                normal_vector(rng, 2_f64.sqrt(), n * units),
                vec![0.0; units],
            ]
            .concat()
        });
        let velocities = layers.each_ref().map(|layer| vec![0.0; layer.len()]);
        Self { layers, velocities }
    }

    /// Returns each layer's inputs, with a 1 appended and divided by √n, and then the outputs.
    fn forward(&self, pixels: &[f64]) -> [Vec<f64>; 3] {
        let scaled = |y: Vec<f64>| -> Vec<f64> {
            let root = (y.len() as f64).sqrt();
            y.iter().chain(&[1.0]).map(|y| y / root).collect()
        };
        let product = |y: &[f64], layer: &[f64]| -> Vec<f64> {
            let units = layer.len() / y.len();
            let entry = |j| (0..y.len()).map(|i| y[i] * layer[i * units + j]).sum();
            (0..units).map(entry).collect()
        };
        let x = scaled(pixels.iter().map(|pixel| pixel - 0.5).collect());
        let h = scaled(
            product(&x, &self.layers[0])
                .iter()
                .map(|z| z.max(0.0))
                .collect(),
        );
        let z = product(&h, &self.layers[1]);
        [x, h, z]
    }

    fn step(&mut self, data: &Dataset, batch: &[u32], rate: f64) {
        let mut gradients = self.layers.each_ref().map(|layer| vec![0.0; layer.len()]);
        for row in batch.iter().map(|row| *row as usize) {
            let [x, h, z] = self.forward(data.features(row));
            let sum: f64 = z.iter().map(|z| exp(*z)).sum();
            let mut errors: Vec<f64> = z.iter().map(|z| exp(*z) / sum).collect();
            errors[data.label(row) as usize] -= 1.0;

            let width = h.len() - 1;
            let deltas = (0..width).map(|j| {
                let sum: f64 = (0..10)
                    .map(|k| self.layers[1][j * 10 + k] * errors[k])
                    .sum();
                f64::from(h[j] > 0.0) * sum / (width as f64).sqrt()
            });
            for (gradient, (y, d)) in gradients
                .iter_mut()
                .zip([(&x, deltas.collect::<Vec<_>>()), (&h, errors.clone())])
            {
                for (index, entry) in gradient.iter_mut().enumerate() {
                    *entry += y[index / d.len()] * d[index % d.len()] / batch.len() as f64;
                }
            }
        }

        let weights = self.layers.iter_mut().flatten();
        let velocities = self.velocities.iter_mut().flatten();
        for ((weight, v), g) in weights.zip(velocities).zip(gradients.iter().flatten()) {
            *v = 0.9 * *v + g;
            *weight -= rate * (g + 0.9 * *v);
        }
    }
}

#[test]
fn the_grid_alternates_powers_of_two_and_their_triples() {
    assert_eq!(
        [0, 1, 2, 3, 4, 5, 6, 7].map(grid),
        [1, 2, 3, 4, 6, 8, 12, 16]
    );
}

/// Width 70 and batches of 6 need padding, and 300 steps reset the factor s. One image is blank.
#[test]
fn the_fast_network_follows_the_equations() {
    let (cells, mut data) = (Cells::new(&PAPER), digits());
    data.values[..64].fill(0.0);
    let all = Images::of(&data).unwrap();
    let images: Vec<_> = (0..40)
        .map(|row| with_offsets(SparseImage::of(&all, row), 64))
        .collect();

    let mut naive = Naive::new(&cells, 70);
    let [w, v] = [(0, 64, 70), (1, 70, 10)].map(|(layer, n, units)| {
        let weights = naive.layers[layer][..n * units].iter();
        weights
            .map(|x| (x / (n as f64).sqrt()) as f32)
            .collect::<Vec<_>>()
    });
    let mut fast = MomentumNetwork::new(70, [&w, &v]);
    let (mut batches, rng) = (Batches::of_epochs(20, 6), &mut cells.stream("orders"));
    for _ in 0..300 {
        let batch = batches.draw(rng);
        naive.step(&data, batch, 20.0);
        assert!(fast.step(&images, batch, [20.0 / 64.0, 20.0 / 70.0]));
    }

    let mut certain = 0;
    for (row, image) in images.iter().enumerate() {
        let [.., expected] = naive.forward(data.features(row));
        for (ours, expected) in fast.outputs(image).iter().zip(&expected) {
            assert!(
                (f64::from(*ours) - expected).abs() < 1e-3,
                "{ours} against {expected}"
            );
        }
        let odds: f64 = expected
            .iter()
            .map(|z| exp(z - expected[image.class]))
            .sum();
        certain += usize::from(row < 20 && odds - 1.0 < 3e-8);
    }
    assert!(
        (1..20).contains(&certain),
        "some examples must be skipped, not {certain}"
    );
    assert!(!(0..9).all(|_| fast.step(&images, &[30, 31, 32], [1e30; 2])));
}

#[test]
fn the_metrics_follow_their_definitions() {
    let data = digits();
    let mut edges = std::collections::BTreeSet::new();
    for (replicate, rate) in (0..).zip([0.2, 0.5, 1.0, 1.5, 2.0, 3.0]) {
        let cells = Cells::new(&PAPER)
            .with_dataset(digits())
            .with_replicate(replicate);
        let accuracy = |batch: usize| {
            let mut naive = Naive::new(&cells, 12);
            let (mut batches, rng) = (Batches::of_epochs(101, batch), &mut cells.stream("orders"));
            for _ in 0..2 * 101 / batch {
                naive.step(&data, batches.draw(rng), rate);
            }
            let correct = (FIRST_TEST_IMAGE..1797).filter(|row| {
                argmax(&naive.forward(data.features(*row))[2]) == data.label(*row) as usize
            });
            correct.count() as f64 / 256.0
        };
        let (sizes, accuracies) = ([4, 6, 8], [4, 6, 8].map(accuracy));
        let best = argmax(&accuracies);
        let holds = |batch: &usize| accuracy(*batch) >= accuracies[best] - 0.0025;
        let edge = match sizes.into_iter().find(holds).unwrap() {
            4 if holds(&3) => 3,
            edge => edge,
        };
        edges.insert(edge);

        let axes = format!(
            "width=12 examples=101 epochs=2 learning-rate={rate} smallest-batch=4 batch-sizes=3"
        );
        let metrics = cells.run("figure-1", &axes, &[1, 2, 3]);
        near(
            &metrics.records.curves["accuracy"].values,
            &accuracies,
            1e-12,
        );
        near(
            &metrics.records.curves["batch-size"].values,
            &[4.0, 6.0, 8.0],
            1e-12,
        );
        metrics.assert("best-accuracy", accuracies[best]);
        // εN/(B(1 − m)σ0²) is 5εN/B.
        metrics.assert("peak-scale", 0.505 * rate / sizes[best] as f64);
        metrics.assert("edge-scale", 0.505 * rate / edge as f64);
    }
    assert!(
        edges.contains(&3) && edges.len() > 2,
        "too few cases: {edges:?}"
    );
}

#[test]
fn a_divergence_counts_as_chance() {
    let axes = "width=12 examples=101 epochs=2 learning-rate=1e30 smallest-batch=4 batch-sizes=1";
    let cells = Cells::new(&PAPER).with_dataset(digits());
    cells
        .run("figure-1", axes, &[1])
        .assert("best-accuracy", 0.1);
}
