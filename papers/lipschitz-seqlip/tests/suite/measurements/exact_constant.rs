//! The constant on [−100, 100]², from the activation patterns whose inequalities have a solution.

use harness_numerics::kernels::norm;
use kit_spectra::Matrix;
use lipschitz_seqlip::networks::Perceptron;

use super::naive::patterns;
use crate::{gaussian, near, network};

/// The inequality ax + by + c ≥ 0.
type HalfPlane = [f64; 3];

/// Returns whether a bounded intersection of half-planes has a vertex.
fn is_feasible(region: &[HalfPlane]) -> bool {
    region.iter().enumerate().any(|(i, [a, b, c])| {
        region[..i].iter().any(|[d, e, f]| {
            let determinant = a * e - b * d;
            let (x, y) = ((b * f - c * e) / determinant, (c * d - a * f) / determinant);
            region.iter().all(|[a, b, c]| a * x + b * y + c >= -1e-11)
        })
    })
}

/// Each row of `inputs` is an input of the layer, as an affine function on the region.
fn max_gradient(model: &Perceptron, layer: usize, inputs: &Matrix, region: &[HalfPlane]) -> f64 {
    let ranges = model.network.parameter_ranges();
    let mut units = model.maps()[layer].times(inputs);
    for (unit, index) in ranges[layer].bias.clone().enumerate() {
        units.row_mut(unit)[2] += model.parameters[index];
    }
    if layer + 1 == ranges.len() {
        return norm(&units.entries[..2]);
    }

    let mut largest = 0.0_f64;
    for sigma in patterns(units.rows) {
        let signs: Vec<f64> = sigma.iter().map(|on| 2.0 * on - 1.0).collect();
        let part = [units.scaled(&signs).entries.as_chunks().0, region].concat();
        if is_feasible(&part) {
            largest = largest.max(max_gradient(model, layer + 1, &units.scaled(&sigma), &part));
        }
    }
    largest
}

#[test]
fn the_exact_constant_is_the_largest_gradient_of_a_feasible_pattern() {
    let square = [
        [1.0, 0.0, 100.0],
        [-1.0, 0.0, 100.0],
        [0.0, 1.0, 100.0],
        [0.0, -1.0, 100.0],
    ];
    let coordinates = Matrix::identity(3).select(&[0, 1]);

    // Small biases give tiny regions, and large ones move regions out of the square.
    for bias in [0.01, 40.0, 150.0] {
        for seed in 0..6 {
            let maps = [
                gaussian(4, 2, seed),
                gaussian(4, 4, seed + 10),
                gaussian(1, 4, seed + 20),
            ];
            let model = network(&maps, bias);
            near(
                model.lipschitz_on_square(),
                max_gradient(&model, 0, &coordinates, &square),
                1e-12,
            );
        }
    }
}

#[test]
fn the_square_ends_at_one_hundred() {
    for (x, y) in [(1.0, 1.0), (1.0, -1.0), (-1.0, 1.0), (-1.0, -1.0)] {
        // The first unit switches on just inside this corner, and the second just outside it.
        let maps = [
            Matrix::new(2, vec![x, y, x, y]),
            Matrix::new(2, vec![3.0, 5.0]),
        ];
        let mut model = network(&maps, 0.0);
        let biases = model.network.parameter_ranges()[0].bias.clone();
        model.parameters[biases].copy_from_slice(&[-199.0, -201.0]);

        near(model.lipschitz_on_square(), 18.0_f64.sqrt(), 1e-12);
    }
}
