//! The drift, the gradient gaps and the flips, from the closed-form gradient of a two-layer network.

use std::array::from_fn;

use harness_numerics::kernels::norm;
use libm::tanh;
use local_sgd_relu::local::{LocalSgd, Method};
use local_sgd_relu::network::Unit;

use super::cells;
use super::instance::{CLIENTS, DIMENSION, Instance, SHAPE, WIDTH};

fn distance(x: &[f64], y: &[f64]) -> f64 {
    norm(&x.iter().zip(y).map(|(x, y)| x - y).collect::<Vec<_>>())
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

fn preactivations(weights: &[f64], x: &[f64]) -> [f64; WIDTH] {
    from_fn(|r| (0..DIMENSION).map(|j| weights[j * WIDTH + r] * x[j]).sum())
}

/// Returns a client's gradient, with the activations' derivatives at `weights` and the residuals at `residuals_at`.
fn gradient(
    unit: Unit,
    inputs: &[f64],
    label: f64,
    weights: &[f64],
    residuals_at: &[f64],
) -> Vec<f64> {
    let value_and_derivative = |z: f64| match unit {
        Unit::Relu => (z.max(0.0), f64::from(z > 0.0)),
        Unit::Tanh => (tanh(z), 1.0 - tanh(z) * tanh(z)),
    };
    let v = &weights[DIMENSION * WIDTH..];

    let mut gradient = vec![0.0; DIMENSION * WIDTH];
    for x in inputs.chunks(DIMENSION) {
        let hidden = preactivations(residuals_at, x).map(|z| value_and_derivative(z).0);
        let residual = (0..WIDTH).map(|r| v[r] * hidden[r]).sum::<f64>() - label;
        let derivatives = preactivations(weights, x).map(|z| value_and_derivative(z).1);
        for (index, entry) in gradient.iter_mut().enumerate() {
            let (j, r) = (index / WIDTH, index % WIDTH);
            *entry += residual * v[r] * derivatives[r] * x[j];
        }
    }
    gradient
}

/// The gaps of each round, the drift of each round and client, and the flips of each round and point.
#[derive(Default)]
struct Trace {
    kink_gaps: Vec<f64>,
    total_gaps: Vec<f64>,
    drifts: Vec<f64>,
    flips: Vec<f64>,
    worst_flips: Vec<f64>,
}

impl Trace {
    /// Runs and measures one round.
    fn round(&mut self, unit: Unit, training: &mut LocalSgd<'_, f64>) {
        training.round();
        let average = &training.weights;

        let mut kink_gaps = Vec::new();
        let mut total_gaps = Vec::new();
        for (client, label) in training.clients.iter().zip([1.0, 1.0, -1.0, -1.0]) {
            let (own, inputs) = (&client.weights, client.examples.inputs);
            let reference = gradient(unit, inputs, label, average, average);
            let gap = |residuals_at| {
                distance(
                    &gradient(unit, inputs, label, own, residuals_at),
                    &reference,
                ) / norm(&reference)
            };
            kink_gaps.push(gap(average));
            total_gaps.push(gap(own));

            let drift = distance(own, average);
            self.drifts.push(drift);
            for x in inputs.chunks(DIMENSION) {
                let (mut before, after) = (preactivations(average, x), preactivations(own, x));
                let flips = (0..WIDTH).filter(|&r| before[r] * after[r] < 0.0).count();
                self.flips.push(flips as f64 / WIDTH as f64);

                before.sort_by(|a, b| a.abs().total_cmp(&b.abs()));
                let reachable = (1..=WIDTH)
                    .filter(|&count| norm(&before[..count]) <= drift)
                    .count();
                self.worst_flips.push(reachable as f64 / WIDTH as f64);
            }
        }

        self.kink_gaps
            .push(norm(&kink_gaps) / (CLIENTS as f64).sqrt());
        self.total_gaps
            .push(norm(&total_gaps) / (CLIENTS as f64).sqrt());
    }
}

#[test]
fn the_drift_and_the_kink_gap_are_means_over_a_new_run_at_each_step_size() {
    let cells = cells(0);
    for (name, unit) in [("relu", Unit::Relu), ("tanh", Unit::Tanh)] {
        let instance = Instance::draw(&cells, 0, unit, [1, WIDTH]);
        let metrics = cells.run(
            "drift",
            &format!("{SHAPE} unit={name} local-steps=7 rounds=3"),
            &[1, 2, 3],
        );

        for (record, divisor) in [(1, 64.0), (2, 16.0), (3, 4.0)] {
            let mut training = instance.train(Method::plain(instance.step_size() / divisor, 7));
            let mut trace = Trace::default();
            (0..3).for_each(|_| trace.round(unit, &mut training));
            metrics.assert_at(record, "drift", mean(&trace.drifts));
            metrics.assert_at(record, "kink-gap", mean(&trace.kink_gaps));
        }
        assert!(metrics.value_at(2, "kink-gap") > 0.01);
    }
}

#[test]
fn the_total_gap_is_averaged_until_the_loss_has_halved() {
    let cells = cells(0);
    let instance = Instance::shallow(&cells);
    let mut training = instance.train(Method::plain(0.04 * instance.step_size(), 3));
    let initial = training.loss();
    let mut trace = Trace::default();
    while 2.0 * training.loss() > initial {
        trace.round(Unit::Relu, &mut training);
    }
    let rounds = trace.total_gaps.len();
    assert!(rounds > 5);

    let gap = mean(&trace.total_gaps);
    for (limit, expected) in [(rounds + 9, gap), (rounds, gap), (rounds - 1, f64::NAN)] {
        let axes = format!("{SHAPE} local-steps=3 relative-step=0.04 most-rounds={limit}");
        let metrics = cells.run("halving", &axes, &[]);
        metrics.assert("total-gap", expected);
        metrics.assert("rounds", rounds.min(limit) as f64);
    }

    while 4.0 * training.loss() > initial {
        trace.round(Unit::Relu, &mut training);
    }
    let axes = format!("{SHAPE} local-steps=3 relative-step=0.04 most-rounds=999 target=0.25");
    let metrics = cells.run("halving", &axes, &[]);
    metrics.assert("total-gap", mean(&trace.total_gaps));
    metrics.assert("rounds", trace.total_gaps.len() as f64);
}

#[test]
fn widths_take_the_widest_step_size_and_average_over_draws_and_rounds() {
    let cells = cells(0);
    // The mean-field scale 8/m equals 1/√m at m = 64.
    for (output, scale) in [
        ("standard", 1.0),
        ("mean-field", 8.0 / (WIDTH as f64).sqrt()),
    ] {
        let mut trace = Trace::default();
        let distances = [0, 1, 2].map(|draw| {
            let mut instance = Instance::draw(&cells, draw, Unit::Relu, [1, WIDTH]);
            instance.wide.weights[DIMENSION * WIDTH..]
                .iter_mut()
                .for_each(|v| *v *= scale);
            let step_size =
                Instance::draw(&cells, draw, Unit::Relu, [1, 40]).step_size() / (scale * scale);

            let mut training = instance.train(Method::plain(step_size, 5));
            (0..2).for_each(|_| trace.round(Unit::Relu, &mut training));
            distance(&training.weights, &instance.wide.weights)
        });
        let flips = mean(&trace.flips) / mean(&trace.drifts);
        let worst_flips = mean(&trace.worst_flips) / mean(&trace.drifts);
        assert!(0.0 < flips && flips < worst_flips);

        let axes = format!("{SHAPE} widest=40 draws=3 output={output} local-steps=5 rounds=2");
        let metrics = cells.run("widths", &axes, &[]);
        metrics.assert("kink-gap", mean(&trace.kink_gaps));
        metrics.assert("flips", flips);
        metrics.assert("worst-flips", worst_flips);
        metrics.assert("excess-flips", 0.0);
        metrics.assert("distance", mean(&distances));
        cells
            .run("widths", &format!("{axes} adversarial=true"), &[])
            .assert("flips", worst_flips);
    }
}
