//! Rates and speed-ups, on random data and on a table in place of the digits.

use std::array::from_fn;

use harness_cell::Outcome;
use harness_numerics::kernels::{norm, transposed_vector};
use harness_numerics::random::uniform_below;
use harness_testkit::{Cells, Metrics};
use libm::pow;
use nag_deep_linear::PAPER;
use nag_deep_linear::descent::{Method, Training};
use nag_deep_linear::network::inner_products;
use nag_deep_linear::parameters::Choice;
use nag_deep_linear::start::Data;

use super::instance::{
    ARCHITECTURES, DEPTH, Instance, WIDTH, axes, distance, replicates, spectrum_ends,
};
use crate::near;

const METHODS: [(&str, Choice); 7] = [
    ("nesterov", Choice::Nesterov),
    ("recalled-momentum", Choice::RecalledMomentum),
    ("heavy-ball", Choice::HeavyBall),
    ("descent", Choice::Descent),
    ("tuned-descent", Choice::TunedDescent),
    ("tuned-nesterov", Choice::TunedNesterov),
    ("tuned-heavy-ball", Choice::TunedHeavyBall),
];

/// The errors of a run, which ends when it first falls 1 % below the target 10⁻⁶/√κ.
struct Curve {
    errors: Vec<f64>,
    end: Training,
}

impl Curve {
    /// Returns `None` if the method does not converge.
    fn new(instance: &Instance, method: Method, target: f64) -> Option<Self> {
        let mut end = Training::new(&instance.network, method);
        let mut errors = Vec::new();
        for _ in 0..1000 {
            errors.push(end.error());
            if end.error() < 0.99 * target {
                return Some(Self { errors, end });
            }
            end.step();
        }
        None
    }

    fn last_crossing(&self, level: f64) -> usize {
        1 + self
            .errors
            .iter()
            .rposition(|error| *error > level)
            .expect("the first error is 1")
    }
}

/// Compares a cell with the method's fastest candidate, and returns that candidate's index.
fn assert_rates(metrics: &Metrics, instance: &Instance, choice: Choice) -> usize {
    let root = instance.known.condition.sqrt();
    let target = 1e-6 / root;
    let curves = |choice: Choice| {
        let methods = choice.methods(&instance.known).into_iter().enumerate();
        methods.filter_map(|(index, method)| Some((index, Curve::new(instance, method, target)?)))
    };
    let (index, best) = curves(choice)
        .min_by_key(|(_, curve)| curve.last_crossing(target))
        .expect("a candidate converges");
    let baseline = curves(Choice::TunedDescent)
        .map(|(_, curve)| curve.last_crossing(1e-5))
        .min()
        .expect("a baseline converges");

    let [start, steps, end] =
        [0.1 / root, 1e-5, target].map(|level| best.last_crossing(level) as f64);
    assert_eq!(metrics.outcome, Outcome::Done);
    metrics.assert("steps", steps);
    metrics.assert("long-steps", end);
    metrics.assert("gain", baseline as f64 / steps);

    // Compounded over the window, the rate gives the ratio of the two levels.
    near(pow(1.0 - metrics.value("rate"), end - start), 1e-5, 1e-15);
    metrics.assert("scaled-rate", root * metrics.value("rate"));

    let last = &best.end.network;
    metrics.assert(
        "movement",
        distance(&last.weights.concat(), &instance.network.weights.concat()),
    );
    metrics.assert(
        "eigenvalue-kept",
        spectrum_ends(&last.gram())[0] / instance.known.ends[0],
    );
    index
}

#[test]
fn each_method_is_compared_with_the_best_gradient_descent() {
    let mut winners = Vec::new();
    for cells in replicates().take(4) {
        for (name, architecture) in ARCHITECTURES {
            let instance = Instance::draw(&cells, architecture, 0, 1.0);
            for (method, choice) in METHODS {
                let metrics = cells.run("rates", &axes(name, &format!("method={method}")), &[]);
                winners.push((choice, assert_rates(&metrics, &instance, choice)));
            }
        }
    }

    for winner in [
        (Choice::TunedDescent, 0),
        (Choice::TunedDescent, 1),
        (Choice::TunedHeavyBall, 1),
    ] {
        assert!(winners.contains(&winner), "{winner:?} never wins");
    }
}

#[test]
fn a_slow_run_exhausts_its_budget() {
    let cells = replicates().next().expect("a replicate");
    let metrics = cells.run("rates", &axes("residual", "method=nesterov scale=0.1"), &[]);
    assert_eq!(
        metrics.outcome,
        Outcome::OutOfBudget {
            step: 60 * 17 + 201
        }
    );
    metrics.assert("long-steps", f64::INFINITY);
}

/// Five images and their labels. One pixel is constant, and the other four fit any centred response.
const IMAGES: [[f64; 6]; 5] = [
    [9.0, 4.0, 1.0, 0.0, 2.0, 0.0],
    [1.0, 4.0, 15.0, 1.0, 0.0, 1.0],
    [0.0, 4.0, 3.0, 6.0, 1.0, 2.0],
    [2.0, 4.0, 0.0, 0.0, 12.0, 1.0],
    [1.0, 4.0, 2.0, 1.0, 3.0, 0.0],
];

fn standardise(values: [f64; 5]) -> [f64; 5] {
    let centred = values.map(|value| value - values.iter().sum::<f64>() / 5.0);
    centred.map(|value| value / norm(&centred))
}

#[test]
fn the_condensed_regression_trains_like_the_one_on_all_images() {
    let pixels = [0, 2, 3, 4].map(|pixel| standardise(IMAGES.map(|image| image[pixel])));
    let [smallest, largest] = spectrum_ends(&inner_products(pixels.as_flattened(), 5));
    let inputs: [_; 5] = from_fn(|image| pixels.map(|pixel| pixel[image] / largest.sqrt()));
    let identity = Data {
        inputs: 4,
        outputs: 1,
        singular_values: vec![1.0; 4],
        target: vec![0.0; 4],
    };

    for (replicate, (name, architecture)) in (0..6).zip(ARCHITECTURES.into_iter().cycle()) {
        let cells = Cells::new(&PAPER)
            .with_replicate(replicate)
            .with_rows("digits", &IMAGES.map(Vec::from));
        let digit = uniform_below(&mut cells.stream("data"), 3);
        let response = standardise(IMAGES.map(|image| f64::from(image[5] as u32 == digit)));

        let mut network =
            architecture.network(&identity, DEPTH, WIDTH, 1.0, &mut cells.stream("weights"));
        let columns = inputs.map(|image| {
            let mut column = vec![0.0; network.widths[0]];
            transposed_vector(&network.inputs, &image, &mut column);
            column
        });
        network.inputs = columns.concat();
        network.target = response.map(|y| y / largest.sqrt()).to_vec();
        let instance = Instance::new(network, architecture, largest / smallest);

        for (method, choice) in [
            ("nesterov", Choice::Nesterov),
            ("tuned-nesterov", Choice::TunedNesterov),
        ] {
            let axes = format!("architecture={name} depth={DEPTH} width={WIDTH} method={method}");
            let metrics = cells.run("digits", &axes, &[]);
            metrics.assert("condition-number", largest / smallest);
            assert_rates(&metrics, &instance, choice);
        }
    }
}
