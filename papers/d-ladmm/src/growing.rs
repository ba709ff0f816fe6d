//! LADMM with a penalty that grows geometrically, which is a standard way to speed it up.

use harness_numerics::order::nan_last;

use crate::layer::{Layer, Problem, grid, output};

/// The candidates for η/‖A‖². Those below ¾ are safe only for a few iterations, like a network's steps.
const FACTORS: [f64; 4] = [0.75, 0.6, 0.5, 0.4];

/// The candidates for the factor by which the penalty grows over all iterations.
const GROWTHS: [f64; 4] = [4.0, 16.0, 64.0, 256.0];

/// Returns the `depth` iterations whose first penalty, growth and step size minimise the objective on `x`.
pub(crate) fn tuned(problem: &Problem<f32>, x: &[f32], depth: usize) -> Vec<Layer<f32>> {
    let schedule = |[beta, factor]: [f64; 2], growth: f64| -> Vec<Layer<f32>> {
        (0..depth)
            .map(|k| beta * libm::pow(growth, k as f64 / depth as f64))
            .map(|beta| Layer::ladmm(problem, [beta, factor]))
            .collect()
    };
    let objective = |layers: &[Layer<f32>]| output(problem, x, layers).objective(problem);

    grid(-3.0, 1.0, &FACTORS)
        .into_iter()
        .flat_map(|first| GROWTHS.map(|growth| schedule(first, growth)))
        .map(|layers| (objective(&layers), layers))
        .min_by(|a, b| nan_last(&a.0, &b.0))
        .map_or_else(Vec::new, |(_, layers)| layers)
}
