//! The convolutional network, trained on synthetic images and expanded into dense matrices.

use harness_cell::Dataset;
use harness_numerics::random::{shuffle, unit};
use harness_testkit::Cells;
use kit_optimisers::{Adam, Betas};
use kit_spectra::Matrix;
use kit_vision::{Batch, Images, Layer, Sequential};
use lipschitz_seqlip::PAPER;
use lipschitz_seqlip::interface::Interface;

use super::naive::{autolip, estimate, searchless};
use crate::seeded_rng;

/// Returns 270 training and 45 test images of 17 × 17 pixels, whose brightness depends on the class.
fn dataset() -> Dataset {
    let mut rng = seeded_rng(3);
    let mut values = Vec::new();
    for row in 0..315 {
        let class = f64::from(row % 4);
        values.extend((0..289).map(|_| 0.2 * class + 0.4 * unit(&mut rng)));
        values.push(class);
    }
    Dataset {
        name: "mnist".into(),
        rows: 315,
        columns: 290,
        values,
    }
}

/// Trains for 22 epochs with a single optimiser, which spans two reductions of the step size.
fn train(cells: &Cells, model: &mut Sequential, images: &Images<'_>) -> Vec<f32> {
    let mut parameters = model.initial(&mut cells.stream("weights"));
    let mut gradient = parameters.clone();
    let mut adam = Adam::new(parameters.len(), 1e-3, Betas::DEFAULT, 1e-8);
    let mut rng = cells.stream("data");
    let mut batch = Batch::default();

    for step_size in [&[1e-3; 11][..], &[1e-4; 10], &[1e-5]].concat() {
        adam.set_step_size(step_size);
        let mut rows: Vec<u32> = (0..270).collect();
        shuffle(&mut rng, &mut rows);
        for rows in [&rows[..256], &rows[256..]] {
            images.gather(rows, &mut batch);
            model.gradient(&parameters, &batch, &mut gradient);
            adam.begin();
            adam.update(0, &mut parameters, &gradient);
        }
    }
    parameters
}

/// Expands a convolution with stride 2. Units are ordered by channel, as in the authors' search.
fn matrix(weights: &[f32], channels: usize, side: usize, kernel: usize) -> Matrix {
    let columns = channels * side * side;
    let offsets = || (0..=side - kernel).step_by(2);

    let mut entries = Vec::new();
    for filter in weights.chunks(channels * kernel * kernel) {
        for corner in offsets().flat_map(|top| offsets().map(move |left| top * side + left)) {
            let mut row = vec![0.0; columns];
            for (k, weight) in filter.iter().enumerate() {
                let (channel, i, j) = (k / (kernel * kernel), k / kernel % kernel, k % kernel);
                row[corner + (channel * side + i) * side + j] = f64::from(*weight);
            }
            entries.extend(row);
        }
    }
    Matrix::new(columns, entries)
}

#[test]
fn the_bounds_are_those_of_the_trained_networks_matrices() {
    let data = dataset();
    let images = Images::of(&data)
        .expect("square images")
        .normalised(0.5, 0.5);
    let cells = Cells::new(&PAPER)
        .with_dataset(data.clone())
        .with_tolerance(1e-6, 1e-9);

    let hidden = [(2, 5), (4, 3), (8, 3)].map(|(channels, kernel)| {
        [
            Layer::Convolution {
                channels,
                kernel,
                stride: 2,
                padding: 0,
            },
            Layer::Relu,
        ]
    });
    let mut model = Sequential::new(
        [1, 17, 17],
        &[hidden.as_flattened(), &[Layer::Dense(4)]].concat(),
    );
    let parameters = train(&cells, &mut model, &images);
    let [training, test] =
        [0..270, 270..315].map(|rows| model.evaluate(&parameters, &images.slice(rows)).accuracy);
    assert!((training - test).abs() > 1e-3);

    let weights = |layer| &parameters[model.weights(layer)];
    let maps = [
        matrix(weights(0), 1, 17, 5),
        matrix(weights(2), 2, 7, 3),
        matrix(weights(4), 4, 3, 3),
        matrix(weights(6), 8, 1, 1),
    ];
    let (autolip, searchless) = (autolip(&maps), searchless(&maps));
    let seqlip = estimate(&maps, 5, Interface::sweep);

    let metrics = cells.run("mnist-cnn", "channels=2 kept-values=5 bases=own", &[22]);
    metrics.assert("accuracy", test);
    metrics.assert_at(22, "autolip", autolip);
    metrics.assert("seqlip", seqlip);
    metrics.assert("gain", autolip / seqlip);
    metrics.assert("half-rank-seqlip", estimate(&maps, 3, Interface::sweep));
    metrics.assert("searchless", searchless);
    metrics.assert("searchless-over-seqlip", searchless / seqlip);
    metrics.assert("residual", 0.0);

    let aligned = cells.run("mnist-cnn", "channels=2 kept-values=5 bases=aligned", &[1]);
    aligned.assert("gain", 1.0);
}
