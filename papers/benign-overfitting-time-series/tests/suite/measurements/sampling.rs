//! The samplers that the other tests share with the cells, and the kernels at a realistic length.

use benign_overfitting_time_series::interpolation::{chi_squared, wishart_factor};
use benign_overfitting_time_series::matrices::gram;
use harness_numerics::kernels::axpy;
use harness_testkit::near;

use super::design::{correlations, root};
use crate::seeded_rng;

#[test]
fn chi_squared_has_its_distribution_function() {
    const DRAWS: usize = 100_000;
    let mut rng = seeded_rng();
    let points = [0.2, 1.0, 2.5, 5.0, 9.0];
    for (degrees, expected) in [
        (1.0, points.map(|x| libm::erf(libm::sqrt(x / 2.0)))),
        (
            4.0,
            points.map(|x| 1.0 - (1.0 + x / 2.0) * libm::exp(-x / 2.0)),
        ),
    ] {
        let draws: Vec<f64> = (0..DRAWS).map(|_| chi_squared(degrees, &mut rng)).collect();
        let found =
            points.map(|x| draws.iter().filter(|draw| **draw <= x).count() as f64 / DRAWS as f64);
        // The standard error is at most 0.0016.
        near(&found, &expected, 0.005);
    }
}

#[test]
fn a_wishart_matrix_has_the_moments_of_a_gaussian_gram_matrix() {
    const DRAWS: usize = 10_000;
    let mut rng = seeded_rng();
    let (mut means, mut squares) = ([0.0; 9], [0.0; 9]);
    for _ in 0..DRAWS {
        let matrix = gram(&wishart_factor(3, 5, 0.4, &mut rng), 3);
        let squared: Vec<f64> = matrix.iter().map(|x| x * x).collect();
        axpy(1.0 / DRAWS as f64, &matrix, &mut means);
        axpy(1.0 / DRAWS as f64, &squared, &mut squares);
    }

    // An entry of s·ZZᵀ with p columns has the variance s²p, or twice that on the diagonal.
    near(&means, &[2.0, 0.0, 0.0, 0.0, 2.0, 0.0, 0.0, 0.0, 2.0], 0.05);
    let variances: Vec<f64> = squares
        .iter()
        .zip(means)
        .map(|(square, mean)| square - mean * mean)
        .collect();
    near(
        &variances,
        &[1.6, 0.8, 0.8, 0.8, 1.6, 0.8, 0.8, 0.8, 1.6],
        0.12,
    );
}

#[test]
fn a_factor_that_spans_several_cache_blocks_reproduces_its_matrix() {
    near(
        &gram(&root("FI:0.4", 141).dense(), 141),
        &correlations("FI:0.4", 141),
        1e-12,
    );
}
