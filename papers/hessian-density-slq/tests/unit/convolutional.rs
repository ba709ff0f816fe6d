//! Compares the convolutional network's derivatives with PyTorch's, and recomputes a cell's metrics
//! from those derivatives.

use harness_cell::Dataset;
use harness_numerics::kernels::{dot, norm, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{shuffle, standard_normal};
use harness_testkit::{Cells, Metrics, near};
use kit_spectra::Lanczos;
use kit_training::Batches;
use kit_vision::{Batch, Images};

use super::TrainingLoss;
use super::network::{Network, Normalise};
use crate::PAPER;
use crate::experiments::figures_6_and_10::schedule;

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
            Normalise::No,
            "1.2162902 -0.0388899 0.7345179 -0.0753947 0.7045809 0.0299895 0.0828507 0.0018645",
        ),
        (
            Normalise::WithoutScales,
            "1.6157101 0.2409054 1.2904989 -0.0272477 2.2719069 0.2597525 0.2987141 0.1806205",
        ),
    ];
    for (normalise, expected) in references {
        let network = Network::new(6, &[[3, 1], [4, 2]], 3, normalise);
        let mut loss = TrainingLoss::new(&network, &images, two_batches.chunks(64));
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
    let found = Network::new(28, &super::CONVOLUTIONS, 10, Normalise::No).initial(&mut rng.clone());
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
                    network.gradient(point, batch, out);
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
    for (variant, normalise, epochs) in [
        ("plain", Normalise::No, 12),
        ("normalised", Normalise::WithoutScales, 2),
    ] {
        let mut rows = kit_tables::shuffled(150, &mut cells.stream("digits"));
        rows.truncate(128);
        let network = Network::new(5, &LAYERS, 10, normalise);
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

/// Large biases keep every ReLU active, so that central differences cross no kink.
#[test]
fn scales_and_label_smoothing_match_finite_differences() {
    let data = marked_images();
    let images = Images::of(&data).unwrap();
    let mut network = Network::new(5, &[[2, 2], [3, 2]], 10, Normalise::WithScales);
    let count = network.parameters();
    assert_eq!(count, (18 + 2 + 2) + (54 + 3 + 3) + (120 + 10));
    let mut point = sequence(count, 17);
    point[18..20].fill(3.0);
    point[76..79].fill(3.0);
    let direction = sequence(count, 19);
    let moved = |by: f64| -> Vec<f32> {
        let terms = point.iter().zip(&direction);
        terms.map(|(w, d)| (w + by * d) as f32).collect()
    };

    network.label_smoothing = 0.3;
    let rows: Vec<u32> = (0..32).collect();
    let mut loss = TrainingLoss::new(&network, &images, rows.chunks(32));
    let [(below, lower), (above, upper), (_, gradient)] = [-2e-3, 2e-3, 0.0].map(|by| {
        let mut gradient = vec![0.0; count];
        (loss.gradient(&moved(by), &mut gradient), gradient)
    });
    near(
        &[dot(&gradient, &direction)],
        &[(above - below) / 4e-3],
        2e-3,
    );

    let mut product = vec![0.0; count];
    loss.hessian_product(&moved(0.0), &direction, &mut product);
    for ((found, lower), upper) in product.iter().zip(lower).zip(upper) {
        assert!((found - (upper - lower) / 4e-3).abs() < 2e-3, "{found}");
    }
}

#[test]
fn the_smoothed_loss_is_the_cross_entropy_with_a_mixed_target() {
    let data = marked_images();
    let mut batch = Batch::default();
    Images::of(&data).unwrap().gather(&[3; 16], &mut batch);
    let mut network = Network::new(5, &[], 10, Normalise::No);
    network.label_smoothing = 0.1;

    // Only the label's bias is not zero. The loss is least where the softmax equals the target.
    let (mut point, mut gradient) = ([0.0; 260], [1.0; 260]);
    point[253] = libm::logf(91.0);
    let entropy = -0.91 * libm::log(0.91) - 0.09 * libm::log(0.01);
    near(
        &[network.gradient(&point, &batch, &mut gradient)],
        &[entropy],
        1e-5,
    );
    assert!(gradient.iter().all(|g| g.abs() < 1e-6));
}

#[test]
fn the_rate_warms_up_and_drops_three_times() {
    let rates = [1, 50, 400, 401, 600, 601, 801, 1000].map(|step| schedule(step, 1000));
    near(
        &rates,
        &[0.02, 1.0, 1.0, 0.1, 0.1, 0.01, 0.001, 0.001],
        1e-12,
    );
}

#[test]
fn figures_6_and_10_measure_the_iterates_of_momentum_sgd() {
    let data = marked_images();
    let cells = Cells::new(&PAPER)
        .with_dataset(data.clone())
        .with_tolerance(1e-5, 1e-9);
    let axes = "network=normalised samples=128 step-size=0.07 products=12 steps=10";
    let run = cells.run("figures-6-and-10", axes, &[1, 2, 3, 4, 5, 6, 7]);

    let (images, rows) = super::sample(&data, 128, &mut cells.stream("digits")).unwrap();
    let mut network = Network::new(5, &LAYERS, 10, Normalise::WithScales);
    network.label_smoothing = 0.1;
    let mut point = network.initial(&mut cells.stream("weights"));
    let mut loss = TrainingLoss::new(&network, &images, rows.chunks(128));
    let (mut rng, mut batches) = (cells.stream("order"), Batches::of_epochs(128, 128));
    let (mut g, mut velocity) = (vec![0.0; point.len()], vec![0.0; point.len()]);
    let (mut ratios, mut fractions) = (Vec::new(), Vec::new());
    for rate in [0.07, 0.07, 0.07, 0.07, 7e-3, 7e-3, 7e-4, 7e-4, 7e-5, 7e-5] {
        let mut batch = Batch::default();
        let chosen: Vec<u32> = batches
            .draw(&mut rng)
            .iter()
            .map(|i| rows[*i as usize])
            .collect();
        images.gather(&chosen, &mut batch);
        network.gradient(&point, &batch, &mut g);
        for i in 0..point.len() {
            velocity[i] = 0.9 * velocity[i] + g[i];
            point[i] -= rate * velocity[i];
        }

        let mut gradient = vec![0.0; point.len()];
        loss.gradient(&point, &mut gradient);
        let probe = normal_vector(&mut cells.stream("probe"), 1.0, point.len());
        let mut lanczos = Lanczos::new(&probe, true);
        (0..12).for_each(|_| lanczos.step(|x, out| loss.hessian_product(&point, x, out)));
        let (values, vectors) = lanczos.largest(10);
        let inside: Vec<f64> = vectors
            .chunks(point.len())
            .map(|v| dot(v, &gradient))
            .collect();
        ratios.push(values[0] / values[9]);
        fractions.push(squared_norm(&inside) / squared_norm(&gradient));
    }

    for (metric, mut values) in [("ratio", ratios), ("concentration", fractions)] {
        run.assert_at(5, metric, values[5]);
        run.assert(&format!("late-{metric}"), values[7].midpoint(values[9]));
        values[..4].sort_by(f64::total_cmp);
        run.assert(&format!("early-{metric}"), values[1].midpoint(values[2]));
    }
}
