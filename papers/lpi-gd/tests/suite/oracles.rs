//! Whole instances without randomness against values that were computed independently.

use std::f64::consts::{LN_2, TAU};

use harness_numerics::random::uniform_below;
use lpi_gd::fast::interpolation::Grid;
use lpi_gd::fast::optimisers::{Method, Rule};
use lpi_gd::problems::field::Field;
use lpi_gd::problems::logistic::{Label, Logistic, Mean};
use lpi_gd::problems::points::Points;
use lpi_gd::problems::tasks::Tasks;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::close;

fn fraction(x: f64) -> f64 {
    x - libm::floor(x)
}

/// Points at 0.1 + 0.8 frac((i + ½)g).
fn spread(count: usize, strides: &[f64]) -> Points {
    let coordinate = |index: usize| {
        let turns = (index / strides.len()) as f64 + 0.5;
        0.1 + 0.8 * fraction(turns * strides[index % strides.len()])
    };
    let coordinates = (0..count * strides.len()).map(coordinate).collect();
    Points::new(strides.len(), coordinates).expect("in the cube")
}

const LINE: [f64; 1] = [0.618_033_988_749_894_9];
const PLANE: [f64; 2] = [0.754_877_666_246_692_7, 0.569_840_290_998_053_2];

/// Frequencies ρ sin(1.3j + 2.1k), phases 2π frac(0.37j²).
fn features(count: usize, dimension: usize, scale: f64) -> Field {
    let pairs = (1..=count).flat_map(|j| (0..dimension).map(move |k| (j as f64, k as f64)));
    let frequencies = pairs.map(|(j, k)| scale * libm::sin(1.3 * j + 2.1 * k));
    Field::Cosines(frequencies.collect(), (1..=count).map(phase).collect())
}

fn phase(j: usize) -> f64 {
    TAU * fraction(0.37 * (j * j) as f64)
}

/// A loss on data and on a grid.
struct Instance {
    constants: [f64; 2],
    mean: Mean,
    surrogate: Mean,
}

impl Instance {
    fn new(loss: &Logistic, points: &Points, per_axis: usize, degree: usize) -> Self {
        let grid = Grid::new(per_axis, points.dimension(), degree).expect("a possible grid");
        let weights = points.equal_weights();
        let on = |points: &Points, weights: &[f64]| {
            let rows = loss.rows(points);
            Mean::new(loss.sum(&rows, weights), rows.width).expect("convex")
        };
        Self {
            constants: loss.constants(),
            mean: on(points, &weights),
            surrogate: on(&grid.nodes(), &grid.mean_weights(points, &weights)),
        }
    }

    fn floor(&self) -> f64 {
        self.mean.excess(&self.surrogate.minimiser)
    }

    /// Steps of a method to a gap, with exact or with interpolated gradients, within one of these.
    fn takes(&self, rule: Rule, sum: &Mean, target: f64, expected: u64) {
        let mut method = Method::new(rule, self.constants, self.mean.minimiser.len());
        while self.mean.excess(method.iterate()) > target && method.steps < 1000 {
            method.step(|theta, out| sum.sum.gradient(theta, out));
        }
        let steps = method.steps;
        assert!(steps.abs_diff(expected) <= 1, "{rule:?}: {steps}");
    }
}

#[test]
fn labels_that_the_features_fit() {
    let loss = Logistic::even(features(8, 1, 3.0), Label::Fitted, 50.0);
    let own = Instance::new(&loss, &spread(2000, &LINE), 30, 3);
    close(own.mean.sum.value(&[0.0; 8]), LN_2, 1e-12);
    close(own.mean.minimum, 0.500_484_192_036_368_6, 1e-12);
    close(own.floor(), 4.094_111_7e-8, 1e-4);
    for (rule, exact, interpolated) in [
        (Rule::Gd, 98, 100),
        (Rule::Agd, 27, 27),
        (Rule::Stm, 30, 30),
        (Rule::Ragd, 30, 31),
    ] {
        own.takes(rule, &own.mean, 1e-6, exact);
        own.takes(rule, &own.surrogate, 1e-6, interpolated);
    }
    let loss = Logistic::even(features(8, 2, 1.5), Label::Fitted, 50.0);
    let own = Instance::new(&loss, &spread(5000, &PLANE), 15, 2);
    close(own.mean.minimum, 0.631_428_647_157_1, 1e-12);
    close(own.floor(), 2.655_592_5e-7, 1e-4);
    own.takes(Rule::Gd, &own.surrogate, 1e-4, 101);
    own.takes(Rule::Ragd, &own.surrogate, 1e-4, 20);
}

#[test]
fn labels_beyond_the_features() {
    let loss = Logistic::even(features(10, 1, 3.0), Label::Wave(9.5, 0.2), 100.0);
    let own = Instance::new(&loss, &spread(2000, &LINE), 47, 3);
    close(own.mean.minimum, 0.665_857_104_357, 1e-11);
    close(own.mean.excess(&[0.0; 10]), 0.027_290_076_2, 1e-8);
    close(own.floor(), 3.633_483_1e-7, 1e-4);
    for (rule, steps) in [(Rule::Gd, 204), (Rule::Agd, 32), (Rule::Stm, 43)] {
        own.takes(rule, &own.surrogate, 1e-5, steps);
    }
}

#[test]
fn an_ill_conditioned_loss() {
    let order = [3, 1, 5, 2, 4];
    let waves = order.map(|j| 0.8 * (f64::from(j) + 0.2 * libm::sin(f64::from(j))));
    let phases = [1, 2, 3, 4, 5].map(phase);
    let loss = Logistic::spread(&waves, &phases, &[0.9, -0.6, 0.8, -0.7, 0.5], 50.0);
    let mut own = Instance::new(&loss, &spread(500, &LINE), 64, 3);
    close(own.mean.minimum, 0.523_961_015_585, 1e-11);
    let first = own.mean.excess(&[0.0; 5]);
    close(first, 0.169_186_164_975, 1e-10);
    let target = 1e-4 * first;
    close(own.floor(), 0.035_927_0 * target, 3e-4);
    for (rule, steps) in [(Rule::Gd, 56), (Rule::Agd, 20), (Rule::Stm, 16)] {
        own.takes(rule, &own.surrogate, target, steps);
    }
    // Momentum for σ = 10.
    own.constants[1] = 0.1 * own.constants[0];
    own.takes(Rule::Agd, &own.surrogate, target, 24);
}

/// Four classifiers on four clusters of 20 points.
fn classifiers() -> Tasks {
    let phase = |index: usize| {
        let (t, j) = ((index / 24 + 1) as f64, (index % 24 + 1) as f64);
        TAU * fraction(0.37 * t * t + 0.61 + 0.13 * j * j)
    };
    let phases: Vec<f64> = (0..4 * 24).map(phase).collect();
    let point = |i: usize| {
        let noise = 2.0 * fraction(PLANE[0] * (i + 1) as f64) - 1.0;
        0.2 + 0.6 * fraction((i % 4 + 1) as f64 * 0.618) + 1e-4 * noise
    };
    let points = Points::new(1, (0..80).map(point).collect()).expect("in the cube");
    let field = Field::weierstrass(1.5, 1, &phases);
    Tasks::classifiers(field, 100.0, points).expect("convex")
}

#[test]
fn many_classifiers() {
    let tasks = classifiers();
    close(tasks.first(), 0.160_902_653_802, 1e-10);
    let (points, weights) = tasks.data();
    for (per_axis, floor) in [(16, 4.809_820_41e-4), (40, 7.940_076_4e-5)] {
        let grid = Grid::new(per_axis, 1, 1).expect("a possible grid");
        let found = tasks.floor(&grid.nodes(), &grid.mean_weights(points, weights));
        close(found, floor, 1e-6);
    }
}

#[test]
fn random_points_leave_the_floor_of_their_variance() {
    let (tasks, mut rng) = (classifiers(), ChaCha8Rng::seed_from_u64(4));
    let mut sum = 0.0;
    for _ in 0..400 {
        let mut weights = [0.0; 80];
        for _ in 0..2000 {
            weights[uniform_below(&mut rng, 80) as usize] += 1.0 / 2000.0;
        }
        sum += tasks.floor(tasks.data().0, &weights);
    }
    close(2000.0 * sum / 400.0, 0.009_495_9, 0.15);
}
