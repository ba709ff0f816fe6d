//! The comparisons with the bound C(1 − c/√κ)ᵗ and with the linear recursion.

use harness_cell::Outcome;
use harness_numerics::kernels::norm;
use libm::{cbrt, pow};
use nag_deep_linear::descent::{Recursion, Training};
use nag_deep_linear::parameters::Choice;
use nag_deep_linear::start::Architecture;

use super::instance::{ARCHITECTURES, CONDITION, Instance, WIDTH, axes, distance, replicates};
use crate::{errors, linear, near};

const METHODS: [(&str, Choice); 2] = [
    ("nesterov", Choice::Nesterov),
    ("heavy-ball", Choice::HeavyBall),
];

/// Returns the factor by which the bound of the fact sheet's theory 4 shrinks per step.
fn contraction() -> f64 {
    1.0 - 0.8 / (5.0 * CONDITION).sqrt()
}

/// Returns the largest ratio of the error to `factor`ᵗ, until the error reaches 10⁻¹¹ or the bound
/// is two steps past a third of that.
fn largest_ratio(instance: &Instance, choice: Choice, factor: f64) -> f64 {
    let errors = errors(&instance.network, instance.method(choice), 400);
    errors
        .into_iter()
        .zip((0..).map(f64::from))
        .take_while(|&(error, t)| error > 1e-11 && pow(contraction(), t - 2.0) > 1e-11 / 3.0)
        .map(|(error, t)| error / pow(factor, t))
        .fold(0.0, f64::max)
}

#[test]
fn the_tightest_bound_touches_the_error_curve() {
    let mut has_large_constant = false;
    // Smaller weights slow training, so that some runs exceed the bound.
    for (cells, scale) in replicates().zip([1.0, 1.0, 0.95, 0.9, 0.85]) {
        // Errors near 10⁻¹¹ have only a few correct digits.
        let cells = cells.with_tolerance(1e-3, 0.0);
        for (name, architecture) in ARCHITECTURES {
            let instance = Instance::draw(&cells, architecture, 0, scale);
            for (method, choice) in METHODS {
                let metrics = cells.run(
                    "bound",
                    &axes(name, &format!("method={method} scale={scale}")),
                    &[],
                );
                let constant = largest_ratio(&instance, choice, contraction());
                if constant > 1e3 {
                    // Such a run is abandoned early.
                    assert!(metrics.value("constant") > 1e3);
                    continue;
                }
                metrics.assert("constant", constant);
                has_large_constant |= constant > 1.01;

                let factor = 1.0 - metrics.value("speed") / CONDITION.sqrt();
                near(largest_ratio(&instance, choice, factor), 2.5, 1e-3);
            }
        }
    }
    assert!(has_large_constant);
}

#[test]
fn a_diverged_run_gets_the_worst_value_of_each_metric() {
    let cells = replicates().next().expect("a replicate");
    let instance = Instance::draw(&cells, Architecture::Residual, 0, 2.0);
    let errors = errors(&instance.network, instance.method(Choice::Nesterov), 50);
    let step = errors.iter().take_while(|error| **error <= 1e4).count() as u64;

    for (runner, metric, worst) in [
        ("bound", "speed", 0.0),
        ("bound", "constant", f64::INFINITY),
        ("dynamics", "deviation", f64::INFINITY),
        ("rates", "steps", f64::INFINITY),
        ("rates", "gain", 0.0),
    ] {
        let metrics = cells.run(runner, &axes("residual", "method=nesterov scale=2"), &[]);
        assert_eq!(metrics.outcome, Outcome::Diverged { step });
        metrics.assert(metric, worst);
    }
}

/// Returns the deviation from Nesterov's recursion, and the largest movement of a layer.
fn dynamics(instance: &Instance, architecture: Architecture, choice: Choice) -> [f64; 2] {
    let mut training = Training::new(&instance.network, instance.method(choice));
    let (gram, first) = (instance.network.gram(), training.residual.clone());
    let mut recursion = Recursion::new(&gram, &first, instance.method(Choice::Nesterov));

    // The run has 12√(5κ) = 110.6 steps, rounded.
    let mut deviation = 0.0_f64;
    for _ in 0..111 {
        training.step();
        recursion.step();
        deviation = deviation.max(distance(&training.residual, &recursion.residual) / norm(&first));
    }

    let mut movement = 0.0_f64;
    for (start, end) in instance
        .network
        .weights
        .iter()
        .zip(&training.network.weights)
    {
        let unit = if architecture == Architecture::Residual {
            1.0
        } else {
            norm(start)
        };
        movement = movement.max(distance(start, end) / unit);
    }
    [deviation, movement]
}

#[test]
fn the_deviation_is_a_geometric_mean_of_maxima_over_time() {
    let cells = replicates().next().expect("a replicate");
    for (name, architecture) in ARCHITECTURES {
        for (case, choice, growth) in [
            ("method=nesterov width=10 widening=4", Choice::Nesterov, 1.0),
            ("method=heavy-ball", Choice::HeavyBall, 1.0),
            (
                "method=nesterov grown-target=true",
                Choice::Nesterov,
                (WIDTH as f64 / 4.0).sqrt(),
            ),
        ] {
            let [a, b, c] = [0, 1, 2].map(|draw| {
                let mut instance = Instance::draw(&cells, architecture, draw, 1.0);
                instance
                    .network
                    .target
                    .iter_mut()
                    .for_each(|y| *y *= growth);
                dynamics(&instance, architecture, choice)
            });

            let metrics = cells.run("dynamics", &axes(name, &format!("draws=3 {case}")), &[]);
            metrics.assert("deviation", cbrt(a[0] * b[0] * c[0]));
            metrics.assert("layer-movement", cbrt(a[1] * b[1] * c[1]));
        }
    }
}

#[test]
fn the_curves_compare_any_method_with_nesterovs_recursion() {
    let cells = replicates().next().expect("a replicate");
    let instance = Instance::draw(&cells, Architecture::FullyConnected, 0, 1.0);
    let (network, nesterov) = (&instance.network, instance.method(Choice::Nesterov));
    let first = Training::new(network, nesterov).residual;

    let metrics = cells.run("course", &axes("fully-connected", "method=descent"), &[7]);
    metrics.assert_at(
        7,
        "error",
        errors(network, instance.method(Choice::Descent), 7)[7],
    );
    metrics.assert_at(
        7,
        "recursion",
        linear(&network.gram(), &first, nesterov, 7)[7],
    );
    metrics.assert_at(7, "bound", 2.5 * pow(contraction(), 7.0));
}
