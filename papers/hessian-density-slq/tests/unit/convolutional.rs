//! Compares the convolutional network's derivatives with PyTorch's, and recomputes a cell's metrics
//! from those derivatives.

use harness_cell::Dataset;
use harness_numerics::kernels::{dot, norm, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{shuffle, standard_normal};
use harness_testkit::{Cells, Metrics, near};
use kit_spectra::Lanczos;
use kit_vision::{Batch, Images};

use super::TrainingLoss;
use super::network::Network;
use crate::PAPER;

const PARAMETERS: usize = 253;

/// Returns terms of an irregular sequence in (−½, ½) that is easy to repeat in Python.
fn sequence(count: usize, key: usize) -> Vec<f64> {
    let term = |i| (((i * i * key + 7 * i + key) % 1009) as f64 + 0.5) / 1009.0 - 0.5;
    (0..count).map(term).collect()
}

/// The reference values come from PyTorch's double backward pass, in double precision, on 32 images.
/// Repeating those images changes neither the batch statistics nor the mean loss.
#[test]
fn the_gradient_and_hessian_product_match_pytorch() {
    let pixels = sequence(32 * 36, 13);
    let rows = pixels.chunks(36).zip([0.0, 1.0, 2.0].into_iter().cycle());
    let data = Dataset {
        name: "toy".to_owned(),
        rows: 32,
        columns: 37,
        values: rows
            .flat_map(|(image, label)| [image, &[label]].concat())
            .collect(),
    };
    let images = Images::of(&data).unwrap();
    let two_batches: Vec<u32> = (0..128).map(|row| row % 32).collect();
    let point: Vec<f32> = sequence(PARAMETERS, 17).iter().map(|w| *w as f32).collect();
    let (direction, weights) = (sequence(PARAMETERS, 19), sequence(PARAMETERS, 23));
    let references = [
        (
            false,
            "1.2162902 -0.0388899 0.7345179 -0.0753947 0.7045809 0.0299895 0.0828507 0.0018645",
        ),
        (
            true,
            "1.6157101 0.2409054 1.2904989 -0.0272477 2.2719069 0.2597525 0.2987141 0.1806205",
        ),
    ];
    for (normalised, expected) in references {
        let network = Network::new(6, &[[3, 1], [4, 2]], 3, normalised);
        let mut loss = TrainingLoss::new(network, &images, &two_batches, PARAMETERS);
        let (mut g, mut h) = ([f64::NAN; PARAMETERS], [f64::NAN; PARAMETERS]);
        let value = loss.gradient(&point, &mut g);
        loss.hessian_product(&point, &direction, &mut h);
        let found = [
            value,
            dot(&g, &weights),
            norm(&g),
            dot(&h, &weights),
            norm(&h),
            h[0],
            h[28],
            h[252],
        ];
        let expected: Vec<f64> = expected
            .split(' ')
            .map(|word| word.parse().unwrap())
            .collect();
        near(&found, &expected, 1e-5);
    }
}

/// The output channels and stride of each convolution in a cell.
const LAYERS: [[usize; 2]; 4] = [[8, 2], [16, 2], [16, 1], [32, 2]];

#[test]
fn initial_weights_are_scaled_by_their_fan_in_and_biases_are_zero() {
    let mut rng = Cells::new(&PAPER).stream("weights");
    let found = Network::new(28, &super::CONVOLUTIONS, 10, false).initial(&mut rng.clone());
    let found: Vec<f64> = found.into_iter().map(f64::from).collect();

    let mut expected = Vec::new();
    for (fan_in, outputs, gain) in [
        (9, 8, 2.0),
        (72, 16, 2.0),
        (144, 16, 2.0),
        (144, 32, 2.0),
        (512, 10, 1.0),
    ] {
        let deviation = f64::sqrt(gain / fan_in as f64);
        expected.extend((0..fan_in * outputs).map(|_| deviation * standard_normal(&mut rng)));
        expected.extend(vec![0.0; outputs]);
    }
    assert_eq!(expected.len(), 13_338);
    near(&found, &expected, 1e-6);
}

/// Returns 150 training images and 25 test images of 5 × 5 pixels. A bright pixel marks the class.
fn marked_images() -> Dataset {
    let mut values = sequence(175 * 26, 13);
    for (index, row) in values.chunks_mut(26).enumerate() {
        row[index % 10 * 2] += 1.5;
        row[25] = (index % 10) as f64;
    }
    Dataset {
        name: "fashion-mnist".into(),
        rows: 175,
        columns: 26,
        values,
    }
}

fn two_batches(images: &Images<'_>, rows: &[u32]) -> [Batch; 2] {
    [&rows[..64], &rows[64..]].map(|rows| {
        let mut batch = Batch::default();
        images.gather(rows, &mut batch);
        batch
    })
}

/// The mean loss of two fixed batches.
struct Objective {
    network: Network,
    batches: [Batch; 2],
}

impl Objective {
    /// Returns the mean of the vectors that `write` computes for the two batches.
    fn mean(
        &mut self,
        length: usize,
        mut write: impl FnMut(&mut Network, &Batch, &mut [f32]),
    ) -> Vec<f64> {
        let [first, second] = self.batches.each_ref().map(|batch| {
            let mut out = vec![0.0; length];
            write(&mut self.network, batch, &mut out);
            out
        });
        (0..length)
            .map(|i| f64::midpoint(first[i].into(), second[i].into()))
            .collect()
    }

    fn loss_and_gradient(&mut self, point: &[f32]) -> (f64, Vec<f64>) {
        let mut sum = 0.0;
        let gradient = self.mean(point.len(), |network, batch, out| {
            sum += network.gradient(point, batch, out);
        });
        (sum / 2.0, gradient)
    }

    /// Asserts the Ritz values of 31 products at the last iterate, and the concentration over the last twenty.
    fn assert_spectrum(&mut self, run: &Metrics, iterates: &[Vec<f32>], probe: &[f64]) {
        let point = &iterates[iterates.len() - 1];
        let mut lanczos = Lanczos::new(probe, true);
        let mut ritz_values = Vec::new();
        for _ in 0..31 {
            lanczos.step(|x, out| {
                let x: Vec<f32> = x.iter().map(|x| *x as f32).collect();
                let product = self.mean(x.len(), |network, batch, out| {
                    network.hessian_product(point, &x, batch, out);
                });
                out.copy_from_slice(&product);
            });
            ritz_values.push(lanczos.rule().nodes.into_iter().rev().collect::<Vec<_>>());
        }

        let (earlier, last) = (&ritz_values[20], &ritz_values[30]);
        run.assert("largest", last[0]);
        run.assert("eleventh", last[10]);
        run.assert("isolation", last[0] / last[10]);
        run.assert("drift", (last[10] - earlier[10]) / last[10]);

        let (_, vectors) = lanczos.largest(10);
        let (mut projections, mut gradients) = (Vec::new(), Vec::new());
        for iterate in iterates.iter().rev().take(20) {
            let (_, gradient) = self.loss_and_gradient(iterate);
            projections.extend(
                vectors
                    .chunks(point.len())
                    .map(|vector| dot(vector, &gradient)),
            );
            gradients.extend(gradient);
        }
        run.assert(
            "concentration",
            squared_norm(&projections) / squared_norm(&gradients),
        );
    }
}

#[test]
fn a_cell_measures_its_training_images_after_the_first_epoch_that_reaches_the_loss() {
    let data = marked_images();
    let cells = Cells::new(&PAPER)
        .with_dataset(data.clone())
        .with_tolerance(1e-5, 0.0);
    let images = Images::of(&data).unwrap().normalised(0.286, 0.353);

    // Only the first run is longer than the twenty iterates that are kept.
    for (variant, epochs) in [("plain", 12), ("normalised", 2)] {
        let mut rows = kit_tables::shuffled(150, &mut cells.stream("digits"));
        rows.truncate(128);
        let network = Network::new(5, &LAYERS, 10, variant == "normalised");
        let mut point = network.initial(&mut cells.stream("weights"));
        let mut objective = Objective {
            network,
            batches: two_batches(&images, &rows),
        };

        let mut rng = cells.stream("order");
        let mut iterates = vec![point.clone()];
        let mut gradient = vec![0.0; point.len()];
        for _ in 0..epochs {
            shuffle(&mut rng, &mut rows);
            for batch in two_batches(&images, &rows) {
                objective.network.gradient(&point, &batch, &mut gradient);
                point
                    .iter_mut()
                    .zip(&gradient)
                    .for_each(|(w, g)| *w -= 0.07 * g);
                iterates.push(point.clone());
            }
        }

        let (loss, _) = objective.loss_and_gradient(&point);
        let axes = format!(
            "network={variant} samples=128 step-size=0.07 products=31 loss={}",
            loss + 1e-4
        );
        let run = cells.run("convolutional", &axes, &[]);
        run.assert("steps", f64::from(2 * epochs));
        run.assert("training-loss", loss);
        objective.assert_spectrum(
            &run,
            &iterates,
            &normal_vector(&mut cells.stream("probe"), 1.0, point.len()),
        );
    }
}
