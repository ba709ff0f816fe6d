//! Reference values of the fact sheet, closed forms and identities.

mod measurements;
mod reference;

use harness_numerics::kernels::dot;
use harness_testkit::near;
use harness_testkit::one::{point, refuses_nonsense};
use kit_nets::Workspace;
use libm::{acos, cos, sin};
use local_sgd_relu::PAPER;
use local_sgd_relu::closeness::{Closeness, squared_distance};
use local_sgd_relu::data::Points;
use local_sgd_relu::local::{Averages, LocalSgd, Method};
use local_sgd_relu::network::{Unit, Wide};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

/// The loss at the start, after one round and after ten.
fn losses(training: &mut LocalSgd<'_, f64>) -> [f64; 3] {
    let first = training.loss();
    training.round();
    let second = training.loss();
    (0..9).for_each(|_| training.round());
    [first, second, training.loss()]
}

// ── Reference values, made by other code ─────────────────────────────────────────────────────────

/// The weight from input j into unit r is at index j · units + r.
fn fill(weights: &mut [f64], units: usize, entry: impl Fn(f64, f64) -> f64) {
    for (index, weight) in weights.iter_mut().enumerate() {
        *weight = entry((index % units) as f64, (index / units) as f64);
    }
}

fn four_points() -> Points<f64> {
    let point = |i| {
        let point = [cos(i), sin(2.0 * i), 1.0];
        let length = dot(&point, &point).sqrt();
        point.map(|x| x / length)
    };
    Points {
        dimension: 3,
        inputs: [0.0, 1.0, 2.0, 3.0].map(point).concat(),
        labels: vec![1.0, 1.0, -1.0, -1.0],
    }
}

fn six_units() -> Wide<f64> {
    let signs = [1.0, -1.0, 1.0, -1.0, 1.0, -1.0];
    let mut wide = Wide::new(Unit::Relu, 3, 1, &signs);
    let entry = |r, j| 2.0_f64.sqrt() * sin(1.0 + 3.0 * r + j);
    fill(&mut wide.weights[..18], 6, entry);
    wide
}

#[test]
fn a_small_network_has_its_reference_values() {
    let (wide, points) = (six_units(), four_points());
    let mut workspace = Workspace::default();
    let network = &wide.network;
    network.forward(&wide.weights, &points.inputs, &mut workspace);
    let outputs = [1.802_574_69, 2.730_287_75, -0.805_949_48, -0.580_043_93];
    near(workspace.outputs(), &outputs, 1e-8);
    let curvatures = [2, 1].map(|blocks| wide.curvature(points.examples(), blocks));
    near(&curvatures, &[0.874_128_92, 0.437_064_46], 1e-8);
    for (clients, local_steps, expected) in [
        (2, 3, [0.481_505_07, 0.197_233_78, 0.009_463_74]),
        (2, 1, [0.481_505_07, 0.314_982_08, 0.034_966_91]),
        (1, 3, [0.481_505_07, 0.147_117_09, 0.008_878_97]),
    ] {
        let mut training = wide.train(Method::plain(0.5, local_steps), points.examples(), clients);
        near(&losses(&mut training), &expected, 1e-8);
        if (clients, local_steps) == (2, 3) {
            let moved = squared_distance(&training.weights, &wide.weights).sqrt();
            near(&[moved], &[1.619_845_65], 1e-8);
        }
    }
}

#[test]
fn closeness_has_its_reference_values() {
    let (wide, points) = (six_units(), four_points());
    let mut training = wide.train(Method::plain(0.5, 3), points.examples(), 2);
    training.round();
    let closeness = Closeness::measure(&training);
    let measured = [closeness.drift, closeness.total_gap, closeness.flips];
    near(&measured, &[0.583_209_75, 0.620_968_42, 0.0], 1e-8);

    let mut training = wide.train(Method::plain(0.5, 3), points.examples(), 2);
    let mut change = vec![0.0; 18];
    fill(&mut change, 6, |r, j| 0.5 * cos(r + 2.0 * j));
    for (client, sign) in training.clients.iter_mut().zip([1.0, -1.0]) {
        let weights = client.weights.iter_mut().zip(&change);
        weights.for_each(|(weight, change)| *weight += sign * change);
    }
    let closeness = Closeness::measure(&training);
    let measured = [closeness.drift, closeness.kink_gap, closeness.total_gap];
    near(&measured, &[1.496_121_29, 0.486_593_87, 0.486_105_68], 1e-8);
    let flips = [closeness.flips, closeness.worst_flips];
    near(&flips, &[1.0 / 12.0, 7.0 / 12.0], 1e-15);
}

#[test]
fn a_deep_network_has_its_reference_values() {
    let mut wide = Wide::new(Unit::Relu, 3, 2, &[1.0, -1.0, 1.0, -1.0]);
    // The sheet's weights have the factor √(2/m) in them.
    let entry = |angle| 2.0_f64.sqrt() * sin(angle);
    fill(&mut wide.weights[..12], 4, |r, j| entry(1.0 + 3.0 * r + j));
    fill(&mut wide.weights[12..28], 4, |r, s| {
        entry(2.0 + 5.0 * r + 3.0 * s)
    });
    let points = four_points();
    let kernel = wide.kernel(&points.inputs);
    near(&kernel[..2], &[1.248_055_06, 1.689_688_57], 1e-8);
    let losses = losses(&mut wide.train(Method::plain(0.5, 3), points.examples(), 2));
    near(&losses, &[0.212_842_56, 0.105_717_42, 0.005_082_96], 1e-8);
}

// ── Closed forms ─────────────────────────────────────────────────────────────────────────────────

#[test]
fn a_very_wide_network_has_the_kernel_of_the_theory() {
    let points = four_points();
    let wide: Wide<f64> = Wide::random(Unit::Relu, [3, 1, 100_000], &mut seeded_rng(1));
    let inputs: Vec<&[f64]> = points.inputs.chunks_exact(3).collect();
    let pairs = inputs.iter().flat_map(|a| inputs.iter().map(|b| dot(a, b)));
    let entry = |cosine: f64| cosine * (1.0 - acos(cosine.min(1.0)) / std::f64::consts::PI);
    let expected: Vec<f64> = pairs.map(entry).collect();
    near(&wide.kernel(&points.inputs), &expected, 0.01);
}

#[test]
fn pairs_have_their_angle_and_are_dealt_as_asked() {
    for together in [true, false] {
        let points: Points<f64> = Points::pairs(4, 5, 0.3, together, &mut seeded_rng(2));
        let inputs: Vec<&[f64]> = points.inputs.chunks_exact(5).collect();
        let (step, partner) = if together { (2, 1) } else { (1, 4) };
        for pair in 0..4 {
            let (one, other) = (pair * step, pair * step + partner);
            let products = [one, other].map(|index| dot(inputs[one], inputs[index]));
            near(&products, &[1.0, cos(0.3)], 1e-14);
            assert!(points.labels[one] > 0.0 && points.labels[other] < 0.0);
        }
    }
}

// ── Identities ───────────────────────────────────────────────────────────────────────────────────

/// A direct implementation of full-batch gradient descent.
fn descend(wide: &Wide<f64>, points: &Points<f64>, step_size: f64, steps: usize) -> Vec<f64> {
    let mut weights = wide.weights.clone();
    let examples = points.examples();
    let mut workspace = Workspace::default();
    for _ in 0..steps {
        let mut gradient = vec![0.0; weights.len()];
        let (network, scale) = (&wide.network, 1.0 / examples.rows() as f64);
        network.forward(&weights, examples.inputs, &mut workspace);
        workspace.set_loss_gradient(examples.targets, 1, scale);
        network.backward(&weights, examples.inputs, &mut workspace, &mut gradient);
        let trained = weights.iter_mut().zip(&gradient).take(wide.trained);
        trained.for_each(|(weight, derivative)| *weight -= step_size * derivative);
    }
    weights
}

#[test]
fn one_client_and_one_step_are_gradient_descent() {
    for (seed, depth) in [(3, 1), (4, 2), (5, 3)] {
        let mut rng = seeded_rng(seed);
        let points = Points::shards(8, 4, &mut rng);
        let wide = Wide::random(Unit::Relu, [4, depth, 16], &mut rng);
        let expected = descend(&wide, &points, 0.3, 15);
        let run = |clients, method, points: &Points<f64>, rounds| {
            let mut training = wide.train(method, points.examples(), clients);
            (0..rounds).for_each(|_| training.round());
            training.weights.clone()
        };
        assert_eq!(run(1, Method::plain(0.3, 5), &points, 3), expected);
        let synchronous = run(4, Method::plain(0.3, 1), &points, 15);
        near(&synchronous, &expected, 1e-12);
        // Four clients with the same points behave like one.
        let mut copies = points.clone();
        copies.inputs = points.inputs.repeat(4);
        copies.labels = points.labels.repeat(4);
        let copied = run(4, Method::plain(0.3, 5), &copies, 3);
        near(&copied, &expected, 1e-12);
        // One average at the end is the same as a single long round.
        let mut once = Method::plain(0.3, 5);
        once.averages = Averages::Once;
        let long = run(2, Method::plain(0.3, 15), &points, 1);
        assert_eq!(run(2, once, &points, 3), long);
    }
}

#[test]
fn momentum_repeats_the_last_change() {
    let (wide, points) = (six_units(), four_points());
    let mut method = Method::plain(0.3, 1);
    method.momentum = 0.5;
    let mut training = wide.train(method, points.examples(), 2);
    training.round();
    let mut first = wide.clone();
    first.weights.clone_from(&training.weights);
    training.round();
    let plain = descend(&first, &points, 0.3, 1);
    let changes = first.weights.iter().zip(&wide.weights).map(|(w, v)| w - v);
    let expected = plain
        .iter()
        .zip(changes)
        .map(|(w, change)| w + 0.5 * change);
    near(&training.weights, &expected.collect::<Vec<_>>(), 1e-14);
}

#[test]
fn gradients_are_those_of_differences() {
    let points = Points::shards(8, 4, &mut seeded_rng(6));
    for (unit, depth) in [(Unit::Relu, 1), (Unit::Relu, 3), (Unit::Tanh, 1)] {
        let wide = Wide::random(unit, [4, depth, 8], &mut seeded_rng(7));
        let step = descend(&wide, &points, 1.0, 1);
        for index in (0..wide.trained).step_by(5) {
            let loss = |change: f64| {
                let mut moved = wide.clone();
                moved.weights[index] += change;
                let mut training = moved.train(Method::plain(1.0, 1), points.examples(), 1);
                training.loss()
            };
            let derivative = (loss(1e-6) - loss(-1e-6)) / 2e-6;
            near(&[wide.weights[index] - step[index]], &[derivative], 1e-7);
        }
    }
}

// ── Experiments ──────────────────────────────────────────────────────────────────────────────────

#[test]
fn nonsense_is_refused_by_name() {
    refuses_nonsense(
        &PAPER,
        &[
            ("points-per-client", &[0.0, 1.5, 1001.0]),
            ("dimension", &[1.0, -1.0]),
            ("angle", &[0.0, -1.0, f64::INFINITY]),
            ("depth", &[0.0, 21.0]),
            ("width", &[0.0, 2.5, 1e6]),
            ("widest", &[0.0, 1e6]),
            ("draws", &[0.0, 101.0]),
            ("local-steps", &[0.0, 1.5, 1001.0]),
            ("rounds", &[0.0, -1.0]),
            ("most-rounds", &[0.0, -1.0]),
            ("most-ratio", &[0.0, -1.0]),
            ("step-sizes", &[0.0]),
            ("relative-step", &[0.0, -1.0]),
            ("target", &[0.0, 1.0]),
            ("batch", &[0.0, 1001.0]),
            ("steps", &[0.0]),
            ("images", &[9.0, 1798.0]),
            ("hidden", &[0.0, 1e4]),
            ("images-per-round", &[0.0, 1.5]),
            ("step-size", &[0.0, -1.0]),
            ("momentum", &[-0.1, 1.1]),
        ],
    );
    let refused = |experiment, schedule, axes: &[(&str, &str)]| {
        let runner = PAPER.runner(experiment).expect("the code has it");
        let ended = (runner.validate)(&point(&PAPER, experiment, axes), schedule);
        ended.err().and_then(|error| error.axis).unwrap_or_default()
    };
    let uneven = [("local-steps", "10"), ("images-per-round", "15")];
    assert_eq!(
        refused("digits", Some("rounds"), &uneven),
        "images-per-round"
    );
    let odd = [("points-per-client", "3")];
    assert_eq!(refused("race", None, &odd), "points-per-client");
}
