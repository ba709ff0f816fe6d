//! Tests against the fact sheet's reference values, finite differences and identities.

mod measurements;
mod reference;

use gnn_scm::PAPER;
use gnn_scm::autoencoder::Decoder;
use gnn_scm::graph::{Graph, Query, Shape};
use gnn_scm::law::{Distribution, States, Truth, instrument_width};
use gnn_scm::layer::Parameters;
use gnn_scm::maxmin::Model;
use gnn_scm::samples::{Method, Network};
use harness_testkit::near;
use harness_testkit::one::refuses_nonsense;
use libm::{cos, exp, log, sin};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

/// Compares values with the sheet's.
fn check(values: &[f64], sheet: &str, tolerance: f64) {
    let numbers: Result<Vec<f64>, _> = sheet.split(' ').map(str::parse).collect();
    near(values, &numbers.expect("numbers"), tolerance);
}

#[test]
fn laws_and_effects_have_their_reference_values() {
    let back = ".07000124 .13503035 .02607217 .07012131 .20125345 .30389540 .12251639 .07110969";
    let bow = ".20630477 .08787957 .32063283 .38518282";
    for (shape, distribution, effects) in [
        (Shape::Backdoor, back, "-.14255345 -.13074154"),
        (Shape::Bow, bow, ".24637286 .24700442"),
    ] {
        let query = Query::new(shape, false, false);
        let graph = &query.graph;
        let entry = |node: usize, row: usize| 1.0 / (1.0 + exp(-sin((3 * node + row + 1) as f64)));
        let tables = graph.parents.iter().enumerate().map(|(node, parents)| {
            let rows = 1 << (parents.len() + graph.hidden.len());
            (0..rows).map(|row| entry(node, row)).collect()
        });
        let truth = Truth::new(&query, &tables.collect::<Vec<_>>());
        let distributions = [&truth.trial, &truth.law];
        let seen =
            distributions.map(|distribution| distribution.seeing(query.cause, query.outcome));
        check(&truth.law.shares, distribution, 1e-8);
        check(&seen, effects, 1e-8);
    }
}

#[test]
fn layers_have_their_reference_values() {
    let query = Query::new(Shape::Bow, false, false);
    let mut model = Model::new(&query, (2, 2), 0.0, 1, &mut seeded_rng(1));
    model.logits.values = vec![log(0.3), log(0.7)];
    // The sheet's last input is 1: its weights are the biases here.
    let waves = |wave: fn(f64) -> f64, count: usize| (1..=count).map(move |k| wave(k as f64));
    model.layers[0].parameters.values = waves(sin, 6).chain([1.0, -1.0, 0.5]).collect();
    model.layers[1].parameters.values = waves(cos, 8).chain([0.5, 1.0, -0.25]).collect();
    let [distribution, _] = model.laws();
    let target = Distribution::new(2, vec![0.3, 0.2, 0.1, 0.4]);
    let numbers = model.measure(&target);
    let [x, y] = [0, 1].map(|node| &model.layers[node].table);
    check(x, ".45638933 .64623199", 1e-8);
    check(y, ".28077455 .69482970 .28076337 .64286454", 1e-8);
    check(
        &distribution.shares,
        ".19286523 .21785558 .26003023 .32924896",
        1e-8,
    );
    check(&numbers, "-.03637897 .09773162", 1e-8);
}

#[test]
fn bounds_with_an_instrument_have_their_reference_widths() {
    let example = [[0.3, 0.2, 0.1, 0.4], [0.1, 0.1, 0.2, 0.6]];
    let widths = [
        instrument_width(|_, _, _| 0.25),
        instrument_width(|_, x, z| if x == z { 0.5 } else { 0.0 }),
        instrument_width(|y, x, z| example[z][2 * x + y]),
    ];
    near(&widths, &[1.0, 0.0, 0.7], 1e-12);
}

#[test]
fn networks_from_the_literature_have_their_reference_values() {
    let [asia, earthquake] =
        [Network::Asia, Network::Earthquake].map(|network| network.scm(0, 0, &mut seeded_rng(2)));
    for (scm, marginals) in [
        (&asia, ".01 .5 .0104 .055 .45 .064828 .11029 .435971"),
        (&earthquake, ".001 .002 .002516 .052139 .011736"),
    ] {
        let states = States::new(&scm.parents, 1);
        let distribution = states.law(&states.joint(&scm.tables, None));
        let nodes = 0..scm.parents.len();
        let seen: Vec<f64> = nodes
            .map(|node| distribution.given(&[(node, 1)], &[]))
            .collect();
        check(&seen, marginals, 1e-6);
    }
    // The effects of B and E on D, and of L on B, which is only an association.
    let (effects, seeing) = (Method::Gnn.effects(&asia), Method::Seeing.effects(&asia));
    let numbers = [effects[39], effects[47], effects[28], seeing[28]];
    check(&numbers, ".667586 .375 0 .129870", 1e-6);
}

/// Compares the gradient from `differentiate` with finite differences of `loss`.
fn check_gradient<M: Clone>(
    model: &M,
    differentiate: impl Fn(&mut M),
    loss: impl Fn(&mut M) -> f64,
    parameters: impl Fn(&mut M) -> &mut Parameters,
) {
    let mut differentiated = model.clone();
    differentiate(&mut differentiated);
    let gradient = parameters(&mut differentiated).gradient.clone();
    let differences = (0..gradient.len()).map(|index| {
        let [more, less] = [1e-5, -1e-5].map(|change| {
            let mut moved = model.clone();
            parameters(&mut moved).values[index] += change;
            loss(&mut moved)
        });
        (more - less) / 2e-5
    });
    near(&gradient, &differences.collect::<Vec<_>>(), 1e-8);
}

#[test]
fn gradients_of_models_are_those_of_differences() {
    let query = Query::new(Shape::Napkin, false, true);
    let target = Truth::draw(&query, &mut seeded_rng(3)).law;
    let mut model = Model::new(&query, (3, 2), -1.0, 10, &mut seeded_rng(4));
    model.logits.values[1] = 0.5;
    let differentiate = |model: &mut Model| model.differentiate(&target, 0.7);
    let loss = |model: &mut Model| {
        let [value, misfit] = model.measure(&target);
        misfit + 0.7 * value
    };
    check_gradient(&model, differentiate, loss, |model| &mut model.logits);
    for node in 0..model.layers.len() {
        check_gradient(&model, differentiate, loss, |m| {
            &mut m.layers[node].parameters
        });
    }
}

#[test]
fn gradients_of_decoders_are_those_of_differences() {
    let query = Query::new(Shape::Backdoor, false, false);
    let truth = Truth::draw(&query, &mut seeded_rng(5));
    let decoder = Decoder::new(&query, (2, 3), 1.0, 10, &mut seeded_rng(6));
    for with_trial in [false, true] {
        let differentiate = |decoder: &mut Decoder| decoder.differentiate(&truth, with_trial, 0.7);
        let loss = |decoder: &mut Decoder| {
            decoder.forward();
            let [seen, deleted] = &decoder.laws;
            let trial = f64::from(with_trial) * truth.trial.divergence(deleted);
            let effect = deleted.seeing(query.cause, query.outcome);
            truth.law.divergence(seen) + trial - 0.7 * effect
        };
        for node in 0..3 {
            check_gradient(&decoder, differentiate, loss, |d| &mut d.first[node].tables);
            check_gradient(&decoder, differentiate, loss, |d| {
                &mut d.second[node].parameters
            });
        }
    }
}

#[test]
fn an_intervention_is_a_mechanism_that_hears_nothing() {
    for shape in [Shape::Frontdoor, Shape::M, Shape::Napkin, Shape::Instrument] {
        let query = Query::new(shape, false, false);
        let mut model = Model::new(&query, (3, 4), 0.0, 1, &mut seeded_rng(7));
        let [_, trial] = model.laws();
        // X becomes a fair coin.
        model.layers[query.cause].parameters.values.fill(0.0);
        near(&model.laws()[0].shares, &trial.shares, 1e-12);
    }
}

#[test]
fn anonymous_messages_pool_parents() {
    // A→C, B→C, C→D and B→D: rows with one parent at 0 and one at 1 are the same.
    let parents = Graph::new("ABCD", "AC BC BD CD", "").parents;
    let root = vec![[30.0, 70.0]];
    let both = vec![[50.0, 10.0], [30.0, 10.0], [10.0, 30.0], [5.0, 45.0]];
    let counts = vec![root.clone(), root, both.clone(), both];
    let size = (16, 800);
    let fitted = Method::SharedAnonymous.fit(&parents, &counts, size, &mut seeded_rng(8));
    near(&fitted.tables[2], &[1.0 / 6.0, 0.5, 0.5, 0.9], 0.01);
}

#[test]
fn nonsense_is_refused_by_name() {
    let table: [(&str, &[f64]); 6] = [
        ("levels", &[0.0, 1.5, 9.0]),
        ("units", &[0.0, 1.5, 65.0]),
        ("steps", &[0.0, 1.5]),
        ("nodes", &[1.0, 2.5, 13.0]),
        ("most-parents", &[0.0, 1.5, 12.0]),
        ("samples", &[0.0, 1.5]),
    ];
    refuses_nonsense(&PAPER, &table);
}
