//! The distributions of the data and of the initial weights.

use harness_numerics::kernels::dot;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::{uniform_below, unit};
use libm::pow;
use nag_deep_linear::start::{Architecture, Data};

use crate::{near, same, seeded_rng};

#[test]
fn data_have_a_log_uniform_spectrum_and_a_noisy_linear_teacher() {
    for seed in 0..30 {
        let data = Data::draw(25.0, &mut seeded_rng(seed));

        let mut rng = seeded_rng(seed);
        let mut between = |low: usize, high: usize| {
            low + uniform_below(&mut rng, (high - low + 1) as u32) as usize
        };
        let (inputs, outputs) = (between(3, 6), between(1, 3));
        let rank = between(2, inputs);
        let samples = between(rank, 2 * inputs);
        assert_eq!((data.inputs, data.outputs), (inputs, outputs));

        let mut spectrum = vec![1.0, 0.2];
        spectrum.resize_with(rank, || 0.2 * pow(5.0, unit(&mut rng)));
        spectrum.sort_by(|a, b| b.total_cmp(a));
        same(&data.singular_values, &spectrum, 1e-14);

        let variances = [1.0 / outputs as f64, 0.01 / samples as f64];
        let [teacher, noise] =
            variances.map(|variance| normal_vector(&mut rng, variance.sqrt(), rank * outputs));
        let target: Vec<f64> = (0..rank * outputs)
            .map(|k| teacher[k] * spectrum[k / outputs] + noise[k])
            .collect();
        same(&data.target, &target, 1e-14);
    }
}

fn diagonal_data() -> Data {
    Data {
        inputs: 4,
        outputs: 2,
        singular_values: vec![0.9, 0.5, 0.2],
        target: vec![0.3; 6],
    }
}

#[test]
fn a_fully_connected_network_scales_only_its_output() {
    let network =
        Architecture::FullyConnected.network(&diagonal_data(), 4, 8, 1.5, &mut seeded_rng(1));
    assert_eq!(network.widths, [4, 8, 8, 8, 2]);

    let columns = [
        [0.9, 0.0, 0.0, 0.0],
        [0.0, 0.5, 0.0, 0.0],
        [0.0, 0.0, 0.2, 0.0],
    ];
    same(&network.inputs, columns.as_flattened(), 0.0);
    // a = 1/√(2 · 8³)
    same(&network.readout, &[1.0 / 32.0, 0.0, 0.0, 1.0 / 32.0], 1e-15);

    let mut rng = seeded_rng(1);
    let weights = [32, 64, 64, 16].map(|count| normal_vector(&mut rng, 1.5, count));
    assert_eq!(network.weights, weights);
}

#[test]
fn a_reduced_resnet_keeps_the_inner_products_of_its_gaussian_outer_layers() {
    let network = Architecture::Residual.network(&diagonal_data(), 4, 16, 1.5, &mut seeded_rng(1));
    assert_eq!(network.widths, [5; 5]);
    let reduced = [network.inputs, network.readout].concat();

    // The columns of AX, followed by the rows of B.
    let mut rng = seeded_rng(1);
    let deviations = [
        0.9 / 4.0,
        0.5 / 4.0,
        0.2 / 4.0,
        0.5_f64.sqrt(),
        0.5_f64.sqrt(),
    ];
    let full = deviations.map(|deviation| normal_vector(&mut rng, 1.5 * deviation, 16));

    for (u, a) in reduced.chunks(5).zip(&full) {
        for (v, b) in reduced.chunks(5).zip(&full) {
            near(dot(u, v), dot(a, b), 1e-12);
        }
    }
}
