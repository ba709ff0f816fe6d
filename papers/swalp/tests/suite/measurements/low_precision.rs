//! Every number of a network's training is rounded, and stochastic rounding has no bias.

use harness_numerics::kernels::{axpy, dot};
use harness_testkit::near;
use kit_nets::Targets;
use kit_training::Examples;
use swalp::network::Training;
use swalp::rounding::{Rounder, Rounding};

use super::network::{affine, softmax};
use crate::{normals, seeded_rng};

const CLASSES: [u32; 6] = [0, 2, 1, 1, 0, 2];
/// The number of parameters in the first layer of a network with widths 4, 5 and 3.
const FIRST_LAYER: usize = 25;

/// Rounds every `stride`-th value to four bits, with the exponent of the largest of them.
fn round(values: &mut [f64], stride: usize) {
    let magnitudes = values.iter().step_by(stride).map(|x| x.abs());
    let spacing = libm::ldexp(0.25, libm::ilogb(magnitudes.fold(1e-30, f64::max)));
    for x in values.iter_mut().step_by(stride) {
        *x = spacing * (*x / spacing).round_ties_even().min(7.0);
    }
}

/// Rounds each unit's incoming weights, and each layer's biases.
fn round_parameters(values: &mut [f64]) {
    let (first, second) = values.split_at_mut(FIRST_LAYER);
    for (layer, units) in [(first, 5), (second, 3)] {
        let (weights, biases) = layer.split_at_mut(layer.len() - units);
        (0..units).for_each(|unit| round(&mut weights[unit..], units));
        round(biases, 1);
    }
}

/// Returns the gradient of a layer, given its inputs and the errors of its outputs on the batch.
fn layer_gradient(inputs: &[f64], errors: &[f64]) -> Vec<f64> {
    let [width, units] = [inputs, errors].map(|batch| batch.len() / CLASSES.len());
    let mut gradient = vec![0.0; (width + 1) * units];
    for (input, error) in inputs.chunks(width).zip(errors.chunks(units)) {
        for (row, x) in gradient.chunks_mut(units).zip(input.iter().chain([&1.0])) {
            axpy(*x, error, row);
        }
    }
    gradient
}

/// Backpropagates with rounded activations and errors.
fn gradient(weights: &[f64], inputs: &[f64]) -> Vec<f64> {
    let (first, second) = weights.split_at(FIRST_LAYER);
    let sums: Vec<f64> = inputs.chunks(4).flat_map(|x| affine(first, x)).collect();
    let mut hidden: Vec<f64> = sums.iter().map(|x| x.max(0.0)).collect();
    round(&mut hidden, 1);

    let (mut output_errors, mut hidden_errors) = (Vec::new(), Vec::new());
    for (hidden, class) in hidden.chunks(5).zip(CLASSES) {
        let mut error = softmax(&affine(second, hidden));
        error[class as usize] -= 1.0;
        error.iter_mut().for_each(|x| *x /= CLASSES.len() as f64);
        hidden_errors.extend(second.chunks(3).take(5).map(|row| dot(row, &error)));
        output_errors.extend(error);
    }

    round(&mut hidden_errors, 1);
    for (error, sum) in hidden_errors.iter_mut().zip(sums) {
        *error *= f64::from(sum > 0.0);
    }
    [
        layer_gradient(inputs, &hidden_errors),
        layer_gradient(&hidden, &output_errors),
    ]
    .concat()
}

#[test]
fn weights_activations_errors_gradients_and_momenta_have_few_bits() {
    let (decay, step_size) = (0.0137, 0.371);
    let (precision, mut rng) = ((4, Rounding::Nearest), seeded_rng(1));
    let mut training = Training::<f64>::new(&[4, 5, 3], precision, decay, &mut rng, seeded_rng(2));

    let mut weights = training.network.normal(2.0, &mut seeded_rng(1));
    round_parameters(&mut weights);
    let mut momentum = vec![0.0; weights.len()];
    for step in 0..30 {
        near(&training.weights, &weights, 1e-12);
        let inputs = normals(24, step);
        let batch = Examples {
            width: 4,
            inputs: &inputs,
            targets: Targets::Classes(&CLASSES),
        };
        training.step(batch, step_size);

        let mut update = gradient(&weights, &inputs);
        round_parameters(&mut update);
        axpy(decay, &weights, &mut update);
        axpy(0.9, &momentum, &mut update);
        axpy(-step_size, &update, &mut weights);
        round_parameters(&mut weights);
        round_parameters(&mut update);
        momentum = update;
    }
}

#[test]
fn stochastic_rounding_in_single_precision_is_unbiased() {
    const ROWS: usize = 10_000;
    let row = [1.3_f32, -0.28, 0.105];
    let mut rounder = Rounder::new(Rounding::Stochastic, seeded_rng(3));
    let [mut block, mut columns] = [(); 2].map(|()| row.repeat(ROWS));
    rounder.block(4, &mut block);
    rounder.columns(4, 3, &mut columns);

    for (matrix, spacings) in [(block, [0.25; 3]), (columns, [0.25, 0.0625, 0.015_625])] {
        for (column, spacing) in spacings.into_iter().enumerate() {
            let exact = f64::from(row[column]) / spacing;
            let mut mean = 0.0;
            for value in matrix.iter().skip(column).step_by(3) {
                let multiple = f64::from(*value) / spacing;
                assert!([exact.floor(), exact.ceil()].contains(&multiple));
                mean += multiple / ROWS as f64;
            }
            // Four standard errors.
            near(&[mean], &[exact], 0.02);
        }
    }
}
