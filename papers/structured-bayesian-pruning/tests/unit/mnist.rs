//! Compares the sparse network with a dense one, and the training loop with PyTorch.

mod pruned_mnist;

use std::convert::Infallible;

use harness_cell::Dataset;
use kit_vision::{Images, Sequential};
use rand::TryRng;

use super::batch::Batch;
use super::layer::Penalty;
use super::network::Network;
use super::sparse::{index, length};
use super::training::{Regulariser, Trained, initial_noise, schedule, train_epoch};

/// The first hidden layer spans two panels, and the 150 images make a full and a short batch.
const WIDTHS: [usize; 4] = [9, 70, 5, 3];
const ROWS: usize = 150;
const UNITS: usize = 84;

/// Returns term `i` of an irregular sequence in (0, 1) that is easy to repeat in Python.
fn term(i: usize, key: usize) -> f64 {
    (((i * i * key + 7 * i + key) % 1009) as f64 + 0.5) / 1009.0
}

/// A generator whose uniform samples are the terms with key 29.
struct Terms(usize);

impl TryRng for Terms {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        unreachable!("uniform samples take 64 bits")
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        self.0 += 1;
        Ok((term(self.0 - 1, 29) * u64::MAX as f64) as u64)
    }

    fn try_fill_bytes(&mut self, _: &mut [u8]) -> Result<(), Infallible> {
        unreachable!("uniform samples take 64 bits")
    }
}

fn dataset() -> Dataset {
    let rows = (0..ROWS).flat_map(|row| {
        let pixels = (9 * row..9 * row + 9).map(|i| term(i, 13));
        let pixels = pixels.map(|pixel| if pixel < 0.5 { 0.0 } else { pixel });
        pixels.chain([(row % 3) as f64])
    });
    Dataset {
        name: "toy".to_owned(),
        rows: ROWS,
        columns: 10,
        values: rows.collect(),
    }
}

fn start() -> Vec<f32> {
    let layers = WIDTHS.windows(2).enumerate().flat_map(|(layer, pair)| {
        let (rows, columns) = (pair[0] + 1, pair[1]);
        let mut weights = vec![0.0; length(rows, columns)];
        for i in 0..rows * columns {
            weights[index(rows, i / columns, i % columns)] = (term(i, 17 + layer) - 0.45) as f32;
        }
        weights
    });
    layers.collect()
}

/// Collects the gradient. Each parameter is spoilt after its update, so nothing may read it later.
fn gradient(factors: &[f64], batch: &Batch, scale: f32, penalty: Penalty) -> Vec<f32> {
    let mut parameters = start();
    let mut gradient = vec![f32::NAN; parameters.len()];
    let update = |offset: usize, parameters: &mut [f32], piece: &[f32]| {
        gradient[offset..][..piece.len()].copy_from_slice(piece);
        parameters.fill(f32::NAN);
    };
    Network::new(&WIDTHS).gradient(&mut parameters, factors, batch, scale, penalty, update);
    gradient
}

#[test]
fn the_sparse_gradient_equals_the_dense_one() {
    let (data, parameters) = (dataset(), start());
    let images = Images::of(&data).unwrap();
    let (network, mut dense) = (Network::new(&WIDTHS), Sequential::dense(&WIDTHS));
    let factors: Vec<f64> = (0..UNITS).map(|unit| term(unit, 5)).collect();
    let inverses: Vec<f64> = factors.iter().map(|factor| 1.0 / factor).collect();
    for rows in [128, 22, 1] {
        let batch = Batch::new(&images.slice(0..rows));
        let gradient = gradient(&factors, &batch, 1.0, Penalty::None);
        let (mut batch, mut expected) =
            (kit_vision::Batch::default(), vec![0.0; dense.parameters()]);
        images.gather(&(0..rows as u32).collect::<Vec<_>>(), &mut batch);
        dense.gradient(
            &network.folded(&parameters, &factors),
            &batch,
            &mut expected,
        );
        assert!(expected[..630].iter().any(|entry| entry.abs() > 1e-3));
        // The gradient with respect to θW is that with respect to W, divided by θ.
        for (found, expected) in network.folded(&gradient, &inverses).iter().zip(&expected) {
            assert!((found - expected).abs() < 1e-5, "{found} for {expected}");
        }
    }
}

#[test]
fn without_active_neurons_only_the_last_biases_have_a_gradient() {
    let (data, mut parameters) = (dataset(), vec![0.0; start().len()]);
    let batch = Batch::new(&Images::of(&data).unwrap().slice(0..1));
    let mut entries = Vec::new();
    let update = |_, _: &mut [f32], piece: &[f32]| {
        entries.extend(
            piece
                .iter()
                .filter(|entry| entry.abs() > 0.0)
                .map(|entry| f64::from(*entry)),
        );
    };
    let mut network = Network::new(&WIDTHS);
    network.gradient(
        &mut parameters,
        &[1.0; UNITS],
        &batch,
        1.0,
        Penalty::None,
        update,
    );
    // The softmax is uniform, and the label is 0.
    harness_testkit::near(&entries, &[-2.0 / 3.0, 1.0 / 3.0, 1.0 / 3.0], 1e-6);
}

#[test]
fn the_group_penalty_has_the_gradient_of_its_definition() {
    let (mut network, parameters) = (Network::new(&WIDTHS), start());
    let (data, penalty) = (
        dataset(),
        Penalty::Groups {
            squares: 0.5,
            groups: 3.0,
        },
    );
    let batch = Batch::new(&Images::of(&data).unwrap().slice(0..22));
    let [loss, gradient] =
        [Penalty::None, penalty].map(|penalty| gradient(&[1.0; UNITS], &batch, 1.0, penalty));
    let mut norms = network.outgoing_norms(&parameters).into_iter();
    let mut offset = 0;
    for pair in WIDTHS.windows(2) {
        let at = |row, column| offset + index(pair[0] + 1, row, column);
        let weight = |row, column| f64::from(parameters[at(row, column)]);
        let norm = |entries: Vec<f64>| entries.iter().map(|w| w * w).sum::<f64>().sqrt();
        for row in 0..pair[0] {
            let row_norm = norm((0..pair[1]).map(|column| weight(row, column)).collect());
            assert!((norms.next().unwrap() - row_norm).abs() < 1e-5);
            for column in 0..pair[1] {
                let column_norm = norm((0..pair[0]).map(|row| weight(row, column)).collect());
                let factor = 0.5 + 3.0 / row_norm + 3.0 / column_norm;
                let expected = f64::from(loss[at(row, column)]) + factor * weight(row, column);
                assert!((f64::from(gradient[at(row, column)]) - expected).abs() < 1e-5);
            }
        }
        let mut biases = (0..pair[1]).map(|column| at(pair[0], column));
        assert!(biases.all(|bias| gradient[bias].to_bits() == loss[bias].to_bits()));
        offset += length(pair[0] + 1, pair[1]);
    }
    assert_eq!(norms.next(), None);
}

/// The reference values come from the authors' formulas and schedule under PyTorch's automatic
/// differentiation and Adam, in double precision.
#[test]
fn training_matches_pytorch() {
    let data = dataset();
    let images = Images::of(&data).unwrap();
    let (mut network, mut weights) = (Network::new(&WIDTHS), Trained::new(start()));
    let loss = |weights: &[f32]| {
        Network::new(&WIDTHS)
            .score(weights, &[1.0; UNITS], &images)
            .loss
    };
    let batches = Batch::all(&images);
    for epoch in 0..4 {
        let penalty = Regulariser::<Terms>::Weights(Penalty::Squares(1.0));
        train_epoch(
            &mut network,
            &batches,
            &mut weights,
            penalty,
            schedule(epoch, 4),
        );
    }
    let pretrained = loss(&weights.values);

    let (mut weights, mut noise) = (Trained::new(weights.values), initial_noise(UNITS));
    for epoch in 0..40 {
        let divergence = Regulariser::Divergence {
            weight: 1.0,
            noise: &mut noise,
            rng: Terms(2 * UNITS * epoch as usize),
        };
        train_epoch(
            &mut network,
            &batches,
            &mut weights,
            divergence,
            schedule(epoch, 40),
        );
    }
    let (locations, deviations) = noise.values.split_at(UNITS);
    let mean = |values: &[f64]| values.iter().sum::<f64>() / UNITS as f64;
    let found = [
        pretrained,
        loss(&weights.values),
        mean(locations),
        mean(deviations),
        locations[0],
        locations[83],
    ];
    let expected = [
        1.323_628_478,
        1.104_942_793,
        -0.032_943_774,
        -4.937_825_603,
        -0.032_569_404,
        -0.042_982_058,
    ];
    for (found, expected) in found.iter().zip(expected) {
        assert!(
            (found / expected - 1.0).abs() < 1e-5,
            "{found} for {expected}"
        );
    }
}
