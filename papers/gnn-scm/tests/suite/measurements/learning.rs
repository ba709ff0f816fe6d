//! The runner `learning`, its methods and its statistic.

use std::collections::BTreeSet;

use gnn_scm::layer::{Layer, Schedule};
use gnn_scm::samples::{Method, Network, Scm};
use harness_testkit::near;
use harness_testkit::synthetic::{run_with_scalars, statistic};
use rand::Rng;

use super::{bernoulli, cells, digits, table_row};
use crate::seeded_rng;

/// Returns the mean of every node when `cause` is set to `value`, or is only observed to have it.
fn means(scm: &Scm, cause: usize, value: usize, intervenes: bool) -> Vec<f64> {
    let nodes = scm.parents.len();
    let mut tables = scm.tables.clone();
    if intervenes {
        tables[cause].fill(value as f64);
    }

    let mut sums = vec![0.0; nodes];
    let mut total = 0.0;
    for values in (0..1 << nodes).map(|state| digits(state, nodes)) {
        if values[cause] != value {
            continue;
        }
        let factor = |node: usize| {
            bernoulli(
                tables[node][table_row(&scm.parents[node], &values)],
                values[node],
            )
        };
        let probability: f64 = (0..nodes).map(factor).product();
        total += probability;
        for (sum, &value) in sums.iter_mut().zip(&values) {
            *sum += probability * value as f64;
        }
    }
    sums.iter().map(|sum| sum / total).collect()
}

/// Returns one effect for each ordered pair of different nodes.
fn effects(scm: &Scm, intervenes: bool) -> Vec<f64> {
    let mut effects = Vec::new();
    for cause in 0..scm.parents.len() {
        let [without, with] = [0, 1].map(|value| means(scm, cause, value, intervenes));
        let outcomes = (0..with.len()).filter(|&outcome| outcome != cause);
        effects.extend(outcomes.map(|outcome| with[outcome] - without[outcome]));
    }
    effects
}

#[test]
fn the_error_is_the_root_mean_square_over_ordered_pairs() {
    for (axes, network, method) in [
        ("network=asia method=gnn", Network::Asia, Method::Gnn),
        (
            "network=earthquake method=no-effect",
            Network::Earthquake,
            Method::NoEffect,
        ),
        (
            "network=additive method=seeing",
            Network::Additive,
            Method::Seeing,
        ),
        (
            "network=additive method=logistic",
            Network::Additive,
            Method::Logistic,
        ),
        (
            "network=table method=frequencies",
            Network::Table,
            Method::Frequencies,
        ),
        (
            "network=table method=shared-named",
            Network::Table,
            Method::SharedNamed,
        ),
        (
            "network=table method=shared-receiver",
            Network::Table,
            Method::SharedReceiver,
        ),
        (
            "network=table method=shared-anonymous",
            Network::Table,
            Method::SharedAnonymous,
        ),
    ] {
        let scm = network.scm(6, 2, &mut cells().stream("truth"));
        let counts = scm.sample(150, &mut cells().stream("samples"));
        let truth = effects(&scm, true);
        let [error, baseline] = [method, Method::Frequencies].map(|method| {
            let fitted = method.fit(&scm.parents, &counts, (3, 9), &mut cells().stream("starts"));
            let estimates = match method {
                Method::NoEffect => vec![0.0; truth.len()],
                _ => effects(&fitted, method != Method::Seeing),
            };
            let distance = estimates
                .iter()
                .zip(&truth)
                .map(|(a, b)| a - b)
                .fold(0.0, libm::hypot);
            distance / (truth.len() as f64).sqrt()
        });

        let axes = format!("{axes} nodes=6 most-parents=2 samples=150 units=3 steps=9");
        let metrics = cells().run("learning", &axes, &[]);
        metrics.assert("error", error);
        metrics.assert("over-frequencies", error / baseline);
    }
}

/// The counts of A, B and C in the graph A→B, A→C and B→C, for each state of their parents.
const COUNTS: [[f64; 2]; 7] = [
    [30.0, 70.0],
    [21.0, 9.0],
    [15.0, 55.0],
    [17.0, 4.0],
    [2.0, 7.0],
    [6.0, 9.0],
    [44.0, 11.0],
];

/// Returns a method's probabilities for the rows of [`COUNTS`], with three units.
fn fitted(method: Method, steps: u64) -> Vec<f64> {
    let parents = [vec![], vec![0], vec![0, 1]];
    let counts = [0..1, 1..3, 3..7]
        .map(|rows| COUNTS[rows].to_vec())
        .to_vec();
    method
        .fit(&parents, &counts, (3, steps), &mut seeded_rng(1))
        .tables
        .concat()
}

/// Takes five steps on the mean negative log-likelihood, differentiated numerically. Semicolons separate the inputs.
fn fitted_by_differences(
    inputs: &str,
    counts: &[[f64; 2]],
    units: usize,
    rng: &mut impl Rng,
) -> Vec<f64> {
    let parse = |row: &str| {
        row.split_whitespace()
            .map(|x| x.parse().expect("a number"))
            .collect()
    };
    let inputs: Vec<Vec<f64>> = inputs.split(';').map(parse).collect();
    let fan_in_with_bias = (inputs[0].len() + 1) as f64;
    let mut layer = Layer::new(&inputs, units, [fan_in_with_bias.recip().sqrt(); 2], rng);

    let mut schedule = Schedule::new(5);
    for _ in 0..5 {
        for index in 0..layer.parameters.values.len() {
            let [more, less] = [1e-5, -1e-5].map(|change| {
                let mut moved = layer.clone();
                moved.parameters.values[index] += change;
                moved.forward();
                let rows = moved.table.iter().zip(counts);
                let terms = rows
                    .map(|(&p, [zeros, ones])| zeros * libm::log(1.0 - p) + ones * libm::log(p));
                -terms.sum::<f64>() / counts.iter().flatten().sum::<f64>()
            });
            layer.parameters.gradient[index] = (more - less) / 2e-5;
        }
        layer.parameters.step(schedule.advance()[0]);
    }
    layer.forward();
    layer.table
}

#[test]
fn separate_layers_maximise_the_likelihood_of_their_own_nodes() {
    for (method, units) in [(Method::Gnn, 3), (Method::Seeing, 3), (Method::Logistic, 0)] {
        let rng = &mut seeded_rng(1);
        let expected = [
            fitted_by_differences("0", &COUNTS[..1], 0, rng),
            fitted_by_differences("-1; 1", &COUNTS[1..3], units, rng),
            fitted_by_differences("-1 -1; -1 1; 1 -1; 1 1", &COUNTS[3..], units, rng),
        ];
        near(&fitted(method, 5), &expected.concat(), 1e-8);
    }
}

#[test]
fn shared_layers_differ_only_in_their_messages() {
    // A one-hot receiver precedes the senders' signs, or the numbers of parents that are 0 and 1.
    let named = "1 0 0  0 0 0;
                 0 1 0  -1 0 0;   0 1 0  1 0 0;
                 0 0 1  -1 -1 0;  0 0 1  -1 1 0;  0 0 1  1 -1 0;  0 0 1  1 1 0";
    let receiver = "1 0 0  0 0;
                    0 1 0  1 0;  0 1 0  0 1;
                    0 0 1  2 0;  0 0 1  1 1;  0 0 1  1 1;  0 0 1  0 2";
    let anonymous = "0 0;  1 0; 0 1;  2 0; 1 1; 1 1; 0 2";

    for (method, inputs) in [
        (Method::SharedNamed, named),
        (Method::SharedReceiver, receiver),
        (Method::SharedAnonymous, anonymous),
    ] {
        let expected = fitted_by_differences(inputs, &COUNTS, 3, &mut seeded_rng(1));
        near(&fitted(method, 5), &expected, 1e-8);
    }
}

#[test]
fn long_training_reaches_the_empirical_frequencies() {
    near(
        &fitted(Method::Gnn, 600),
        &COUNTS.map(|[zeros, ones]| ones / (zeros + ones)),
        1e-3,
    );
}

/// Returns the probability of all samples, each predicted from the others in its row with a Beta(α, α) prior.
fn leave_one_out_probability(rows: &[[f64; 2]], alpha: f64) -> f64 {
    let mut probability = 1.0;
    for row in rows {
        for value in 0..2 {
            let mut posterior = row.map(|count| count + alpha);
            posterior[value] -= 1.0;
            for _ in 0..row[value] as usize {
                probability *= posterior[value] / (posterior[0] + posterior[1]);
            }
        }
    }
    probability
}

#[test]
fn frequencies_use_the_smoothing_that_predicts_held_out_samples_best() {
    let candidates = [0.1, 0.25, 0.5, 1.0, 2.0, 4.0];
    let mut winners = BTreeSet::new();
    for (seed, network) in (0..90).zip(
        [Network::Asia, Network::Additive, Network::Table]
            .into_iter()
            .cycle(),
    ) {
        let rng = &mut seeded_rng(seed);
        let scm = network.scm(5, 3, rng);
        let counts = scm.sample(20, rng);

        let rows = counts.concat();
        let scores = candidates.map(|alpha| leave_one_out_probability(&rows, alpha));
        let best = (0..6)
            .max_by(|&a, &b| scores[a].total_cmp(&scores[b]))
            .expect("a candidate");
        winners.insert(best);

        let posteriors = rows
            .iter()
            .map(|row| row.map(|count| count + candidates[best]));
        let expected: Vec<f64> = posteriors
            .map(|[zeros, ones]| ones / (zeros + ones))
            .collect();
        let fitted = Method::Frequencies.fit(&scm.parents, &counts, (3, 5), rng);
        near(&fitted.tables.concat(), &expected, 1e-14);
    }
    assert_eq!(winners.len(), candidates.len());
}

#[test]
fn ratios_to_frequencies_are_averaged_geometrically() {
    let mut runs = [0.5, 2.0, 27.0]
        .map(|ratio| run_with_scalars("", &[("over-frequencies", ratio), ("error", 0.1)]));
    near(
        &[statistic(&gnn_scm::PAPER, "over-frequencies", &runs)],
        &[3.0],
        1e-12,
    );

    runs[1] = run_with_scalars("", &[]);
    assert!(statistic(&gnn_scm::PAPER, "over-frequencies", &runs).is_nan());
}
