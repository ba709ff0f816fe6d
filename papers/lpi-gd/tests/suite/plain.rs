//! The optimised weights and optimisers against the plain method.

use std::num::NonZeroU64;

use faer::{Col, Mat, RowRef};
use lpi_gd::PAPER;
use lpi_gd::fast::interpolation::Grid;
use lpi_gd::method::accelerations::{catalyst, similar_triangles};
use lpi_gd::method::{Catalyst, LpiGd, Rule, plain};
use lpi_gd::problems::points::{MARGIN, Points};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::{after_steps, near};

/// Returns random samples and two corners, with which the library's scaling is the identity.
fn samples(dimension: usize) -> Vec<Vec<f64>> {
    let points = Points::draw(&mut ChaCha8Rng::seed_from_u64(0), 10, dimension, 0);
    let corners = [MARGIN, 1.0 - MARGIN].map(|x| vec![x; dimension]);
    points.iter().map(<[f64]>::to_vec).chain(corners).collect()
}

fn matrix(rows: &[Vec<f64>]) -> Mat<f64> {
    Mat::from_fn(rows.len(), rows[0].len(), |i, j| rows[i][j])
}

fn to_vec(x: &Col<f64>) -> Vec<f64> {
    x.iter().copied().collect()
}

/// The gradient of a loss that is strongly convex and not quadratic.
fn gradient(x: &[f64], theta: &[f64]) -> Vec<f64> {
    let residual = libm::tanh(theta[0] + x[1] * theta[1] - libm::exp(x[0]));
    vec![
        residual + 0.05 * theta[0],
        x[1] * residual + 0.05 * theta[1],
    ]
}

fn write_gradient(x: &[f64], theta: &[f64], out: &mut [f64]) {
    out.copy_from_slice(&gradient(x, theta));
}

#[test]
fn the_plain_method_quotes_every_line_of_the_pseudocode() {
    let (_, rest) = PAPER.manifest.split_once("pseudocode = '''\n").unwrap();
    let source = include_str!("../../src/method/plain.rs");
    for (number, line) in (1..).zip(rest.lines().take_while(|line| *line != "'''")) {
        let quote = format!("// {number}: {}\n", line.split('#').next().unwrap().trim());
        assert!(source.contains(&quote), "missing: {quote}");
    }
}

#[test]
fn the_weights_agree_in_every_dimension_and_degree() {
    let lines = (0..=5).map(|degree| (1, 17, degree));
    for (dimension, per_axis, degree) in lines.chain([(2, 12, 3), (2, 9, 5), (3, 7, 2), (4, 4, 1)])
    {
        let samples = samples(dimension);
        let (nodes, weights) = plain::grid_weights(&matrix(&samples), per_axis, degree);
        let grid = Grid::new(per_axis, dimension, degree).expect("a valid grid");
        let points = Points::new(dimension, samples.concat()).expect("in the cube");
        let rows = nodes.row_iter().flat_map(RowRef::iter);
        assert!(grid.nodes().iter().flatten().eq(rows));
        near(
            &grid.mean_weights(&points, &points.equal_weights()),
            &to_vec(&weights),
            1e-9,
        );
    }
}

#[test]
fn every_optimiser_agrees() {
    let samples = samples(2);
    let (weights, lpi) = (
        plain::grid_weights(&matrix(&samples), 9, 2),
        LpiGd::new(&samples.concat(), 2, 9, 2),
    );
    let lpi = lpi.expect("a valid grid");
    let at_node =
        |y: RowRef<'_, f64>, z: &Col<f64>| Col::from_iter(gradient(&[y[0], y[1]], &to_vec(z)));
    let interpolated = |z: &Col<f64>| plain::interpolated_gradient(&weights, at_node, z);
    let descend = |beta, steps| to_vec(&plain::minimise(interpolated, 2, 2.45, beta, steps));
    // σ = 49, so β = 6/8 and the theoretical κ is 2.35.
    let constants = [2.45, 0.05];
    for steps in [0, 1, 7, 30] {
        for (rule, expected) in [
            (Rule::Gd, descend(0.0, steps)),
            (Rule::Agd, descend(0.75, steps)),
            (
                Rule::Stm,
                after_steps(similar_triangles(interpolated, 2, constants), 2, steps),
            ),
        ] {
            near(
                &lpi.minimise(rule, constants, 2, steps, write_gradient),
                &expected,
                1e-11,
            );
        }
        for (factor, inner) in [(1.0, None), (0.25, None), (1.0, Some(1)), (0.25, Some(4))] {
            let mut settings = Catalyst::default();
            (settings.kappa_factor, settings.inner_steps) =
                (factor, inner.and_then(NonZeroU64::new));
            let found = lpi.minimise_with_catalyst(settings, constants, 2, steps, write_gradient);
            let iterates = catalyst(interpolated, 2, constants, factor * 2.35, inner);
            let expected = after_steps(iterates, 2, steps);
            assert!(steps < 30 || expected[0] > 0.5);
            near(&found, &expected, 1e-11);
        }
    }
}
