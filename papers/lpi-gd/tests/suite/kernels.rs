//! Fast code against the same thing written down plainly.

use harness_numerics::dense::solve_positive_definite;
use harness_numerics::newton::Smooth as _;
use harness_numerics::random::{standard_normal, uniform_below, unit};
use lpi_gd::fast::interpolation::Grid;
use lpi_gd::fast::stochastic::svrg::Svrg;
use lpi_gd::fast::stochastic::{Sgd, Terms};
use lpi_gd::problems::field::Field;
use lpi_gd::problems::logistic::{Label, Logistic, Mean, Rows};
use lpi_gd::problems::points::Points;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::{close, near};

/// The weights of one point on all nodes.
fn weights(grid: &Grid, x: &[f64]) -> Vec<f64> {
    let mut all = vec![0.0; grid.nodes().count()];
    grid.weights(x, |node, weight| all[node] = weight);
    all
}

#[test]
fn weights_of_single_points() {
    let grid = |degree| Grid::new(10, 1, degree).expect("a possible grid");
    let constant = [32.0, 49.5, 42.0, 9.5].map(|x| x / 133.0);
    near(&weights(&grid(0), &[0.52])[3..7], &constant, 1e-12);
    let border = [1.767_192, -0.621_576, -0.458_424, 0.312_808, 0.0];
    near(&weights(&grid(2), &[0.04])[..5], &border, 1e-6);
    // At the open end only l + 1 nodes are left: extrapolation.
    let end = [4.0, -6.0, 4.0, -1.0, 0.0];
    near(&weights(&grid(3), &[0.0])[..5], &end, 1e-10);
}

/// The normal equations that define the weights.
fn by_least_squares(grid: &Grid, degree: usize, x: &[f64]) -> Vec<f64> {
    let exponent = |term: usize, axis: usize| term / 8_usize.pow(axis as u32) % 8;
    let total = |term: usize| (0..x.len()).map(|axis| exponent(term, axis)).sum::<usize>();
    let terms = 0..8_usize.pow(x.len() as u32);
    let terms: Vec<usize> = terms.filter(|term| total(*term) <= degree).collect();
    let at = |y: &[f64]| {
        let offset = |axis: usize| (y[axis] - x[axis]) / grid.bandwidth();
        let height = |axis| 0.75 * (1.0 - offset(axis) * offset(axis)).max(0.0);
        let power = |term, axis| libm::pow(offset(axis), exponent(term, axis) as f64);
        let value = |term: &usize| (0..x.len()).map(|axis| power(*term, axis)).product();
        let kernel: f64 = (0..x.len()).map(height).product();
        (kernel, terms.iter().map(value).collect::<Vec<f64>>())
    };
    let (nodes, size) = (grid.nodes(), terms.len());
    let mut normal = vec![0.0; size * size];
    for y in nodes.iter() {
        let (kernel, u) = at(y);
        for (index, entry) in normal.iter_mut().enumerate() {
            *entry += kernel * u[index / size] * u[index % size];
        }
    }
    let mut c = vec![0.0; size];
    c[0] = 1.0;
    assert!(solve_positive_definite(&normal, &mut c));
    let weight = |y| {
        let (kernel, u) = at(y);
        kernel * c.iter().zip(&u).map(|(c, u)| c * u).sum::<f64>()
    };
    nodes.iter().map(weight).collect()
}

#[test]
fn orthogonal_polynomials_solve_the_least_squares_problem() {
    let mut rng = ChaCha8Rng::seed_from_u64(11);
    for (dimension, degree) in [(1, 0), (1, 4), (1, 5), (2, 1), (2, 3), (3, 2), (4, 1)] {
        let grid = Grid::new(9, dimension, degree).expect("a possible grid");
        let mut coordinates = vec![1.0; dimension];
        coordinates.extend((0..4 * dimension).map(|_| unit(&mut rng)));
        let points = Points::new(dimension, coordinates).expect("in the cube");
        let (point_weights, mut mean) =
            ([0.3, 0.1, 0.7, 0.2, 0.9], vec![0.0; grid.nodes().count()]);
        for (x, weight) in points.iter().zip(point_weights) {
            let found = weights(&grid, x);
            near(&found, &by_least_squares(&grid, degree, x), 1e-8);
            mean.iter_mut()
                .zip(&found)
                .for_each(|(m, w)| *m += weight * w);
        }
        // Means are the plain sums to the last bit.
        assert_eq!(grid.mean_weights(&points, &point_weights), mean);
    }
}

#[test]
fn the_error_at_a_point_is_that_of_random_phases() {
    let (grid, x, waves) = (Grid::new(37, 1, 1).expect("a possible grid"), 0.4321, 24);
    let mut expected = 0.0;
    for j in 0..waves {
        let frequency = std::f64::consts::PI * libm::exp2(f64::from(j));
        let (mut real, mut imaginary) = (-1.0, 0.0);
        grid.weights(&[x], |node, weight| {
            let angle = frequency * ((node + 1) as f64 / 37.0 - x);
            real += weight * libm::cos(angle);
            imaginary += weight * libm::sin(angle);
        });
        expected += 0.5 * libm::exp2(-3.0 * f64::from(j)) * (real * real + imaginary * imaginary);
    }
    close(expected, 3.3580e-4, 3e-5);
    let field = Field::draw(&mut ChaCha8Rng::seed_from_u64(3), 1.5, 4000, 1);
    let point = Points::new(1, vec![x]).expect("in the cube");
    let exact = field.sum(&point, &[1.0]);
    let found = field.sum(&grid.nodes(), &weights(&grid, &[x]));
    let squares = exact.iter().zip(&found).map(|(x, y)| (x - y) * (x - y));
    close(squares.sum::<f64>() / 4000.0, expected, 0.1);
}

const PARAMETERS: usize = 7;

/// 700 points in the plane with a rough label, and weights of both signs.
fn logistic() -> (Logistic, Rows, Vec<f64>) {
    let mut rng = ChaCha8Rng::seed_from_u64(7);
    let label = Label::Rough(Field::draw(&mut rng, 0.5, 1, 2));
    let loss = Logistic::even(Field::cosines(&mut rng, PARAMETERS, 2), label, 30.0);
    let rows = loss.rows(&Points::draw(&mut rng, 700, 2, 3));
    let weights = (0..700).map(|i| (f64::from(i) - 40.0) / 2e5);
    (loss, rows, weights.collect())
}

#[test]
fn sums_are_sums_of_terms_and_have_their_derivatives() {
    let (loss, rows, weights) = logistic();
    let (mut sum, constants) = (loss.sum(&rows, &weights), loss.constants());
    let mut rng = ChaCha8Rng::seed_from_u64(8);
    let theta = [0.0; PARAMETERS].map(|_: f64| standard_normal(&mut rng));
    let square: f64 = theta.iter().map(|t| t * t).sum();
    let term = |index: usize| {
        let row = &rows.features[index * PARAMETERS..(index + 1) * PARAMETERS];
        let z: f64 = row.iter().zip(&theta).map(|(x, t)| x * t).sum();
        let loss = libm::log1p(libm::exp(z)) - rows.labels[index] * z;
        weights[index] * (loss + 0.5 * constants[1] * square)
    };
    near(&[sum.value(&theta)], &[(0..700).map(term).sum()], 1e-12);
    let mut gradient = [0.0; PARAMETERS];
    sum.gradient(&theta, &mut gradient);
    let mut hessian = [0.0; PARAMETERS * PARAMETERS];
    sum.hessian(&theta, &mut hessian);
    for (j, row) in hessian.chunks_exact(PARAMETERS).enumerate() {
        let moved = |by: f64| {
            let (mut theta, mut gradient) = (theta, [0.0; PARAMETERS]);
            theta[j] += by;
            sum.gradient(&theta, &mut gradient);
            (sum.value(&theta), gradient)
        };
        let (up, down) = (moved(1e-5), moved(-1e-5));
        near(&[(up.0 - down.0) / 2e-5], &gradient[j..=j], 1e-6);
        let column = up.1.iter().zip(down.1).map(|(u, d)| (u - d) / 2e-5);
        near(&column.collect::<Vec<_>>(), row, 1e-6);
    }
}

/// The terms of a mean with equal weights.
fn on_terms(check: impl Fn(&Terms, &Mean, [f64; 2])) {
    let (loss, rows, _) = logistic();
    let mean = Mean::new(loss.sum(&rows, &[1.0 / 700.0; 700]), PARAMETERS).expect("convex");
    let order = (0..700).collect();
    check(&Terms { rows, order }, &mean, loss.constants());
}

/// The gradient of one term.
fn gradient(rows: &Rows, index: usize, mu: f64, theta: &[f64]) -> [f64; PARAMETERS] {
    let row = &rows.features[index * PARAMETERS..(index + 1) * PARAMETERS];
    let z: f64 = row.iter().zip(theta).map(|(x, t)| x * t).sum();
    let residual = 1.0 / (1.0 + libm::exp(-z)) - rows.labels[index];
    std::array::from_fn(|j| residual * row[j] + mu * theta[j])
}

#[test]
fn schedules_side_by_side_are_plain_stochastic_descent() {
    on_terms(|terms, _, [smoothness, mu]| {
        let rng = ChaCha8Rng::seed_from_u64(5);
        let mut fast = Sgd::new(rng.clone(), [smoothness, mu], PARAMETERS);
        fast.run_to(terms, 20);
        fast.run_to(terms, 160);
        let rate = |schedule, t: f64| match schedule {
            0 => 2.0 / (mu * (t + 120.0)),
            1 => 8.0 / (mu * (t + 480.0)),
            _ => [1.0, 0.3, 0.1, 0.03, 0.01][schedule - 2] / smoothness,
        };
        for schedule in 0..8 {
            let (mut rng, mut theta) = (rng.clone(), [0.0; PARAMETERS]);
            let (mut batch, mut average) = (theta, theta);
            for t in 0..160 {
                let index = uniform_below(&mut rng, 700) as usize;
                let gradient = gradient(&terms.rows, index, mu, &theta);
                for j in 0..PARAMETERS {
                    batch[j] += gradient[j] / 16.0;
                    if schedule < 7 {
                        theta[j] -= rate(schedule, f64::from(t)) * gradient[j];
                    } else if t % 16 == 15 {
                        theta[j] -= std::mem::take(&mut batch[j]) / smoothness;
                    }
                    average[j] += 2.0 * (theta[j] - average[j]) / f64::from(t + 2);
                }
            }
            near(&fast.iterate(schedule), &theta, 1e-12);
            near(&fast.iterate(8 + schedule), &average, 1e-12);
        }
    });
}

#[test]
fn gaps_are_above_their_bounds_and_near_them_at_the_minimum() {
    on_terms(|_, mean, _| {
        let mut rng = ChaCha8Rng::seed_from_u64(9);
        for (size, fraction) in [(10.0, 0.01), (1.0, 0.2), (0.03, 0.9)] {
            for _ in 0..50 {
                let mut theta = mean.minimiser.clone();
                for t in &mut theta {
                    *t += size * standard_normal(&mut rng);
                }
                let ([lower, upper], gap) = (mean.excess_range(&theta), mean.excess(&theta));
                assert!(fraction * gap < lower && lower < gap, "{lower} of {gap}");
                assert!(
                    gap < upper && (size > 0.1 || 0.8 * upper < gap),
                    "{upper} for {gap}"
                );
                assert!(mean.is_within(gap, &theta) && !mean.is_within(0.999 * gap, &theta));
            }
        }
    });
}

#[test]
fn variance_reduction_is_what_it_says() {
    on_terms(|terms, mean, constants| {
        let [smoothness, mu] = constants;
        let mut rng = ChaCha8Rng::seed_from_u64(6);
        // The second of the grid: 2σ = 60 steps of size ½/L, tested after every 14.
        let mut fast = Svrg::grid(&rng, &terms.rows, constants).swap_remove(1);
        let [mut theta, mut snapshot, mut full] = [[0.0; PARAMETERS]; 3];
        let mut calls = 0;
        for t in 0..130 {
            if t % 60 == 0 {
                snapshot = theta;
                mean.sum.gradient(&snapshot, &mut full);
                calls += 700;
            }
            let index = uniform_below(&mut rng, 700) as usize;
            let here = gradient(&terms.rows, index, mu, &theta);
            let there = gradient(&terms.rows, index, mu, &snapshot);
            for j in 0..PARAMETERS {
                theta[j] -= 0.5 / smoothness * (here[j] - there[j] + full[j]);
            }
            calls += 2;
            if (t % 60 + 1) % 14 == 0 || t % 60 == 59 {
                let (fast_calls, found) = fast.advance(terms, &mean.sum);
                assert_eq!(fast_calls, calls);
                near(&found, &theta, 1e-12);
            }
        }
    });
}

#[test]
fn a_coreset_keeps_the_weight_and_the_mean_of_the_data() {
    let mut rng = ChaCha8Rng::seed_from_u64(3);
    for (dimension, clusters) in [(1, 0), (2, 0), (2, 5)] {
        let data = Points::draw(&mut rng, 900, dimension, clusters);
        let point_weights = data.equal_weights();
        let (points, weights) = data.merged(&point_weights, 12);
        assert_eq!(points.count(), weights.len());
        assert!(points.count() <= if clusters > 0 { 2 * clusters } else { 144 });
        close(weights.iter().sum(), 1.0, 1e-12);
        for axis in 0..dimension {
            let mean = |points: &Points, weights: &[f64]| -> f64 {
                let terms = points.iter().zip(weights);
                terms.map(|(x, weight)| weight * x[axis]).sum()
            };
            close(mean(&points, &weights), mean(&data, &point_weights), 1e-12);
        }
    }
}
