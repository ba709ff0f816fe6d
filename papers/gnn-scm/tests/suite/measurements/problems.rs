//! The graphs, the true models and their samples.

use gnn_scm::graph::{Query, Shape};
use gnn_scm::law::Truth;
use gnn_scm::samples::Network;
use harness_numerics::normal::Paired;
use harness_numerics::random::{select_front, uniform, uniform_below, unit};
use harness_testkit::near;
use rand::Rng;

use super::{bernoulli, digits, sigmoid, signed, table_row};
use crate::seeded_rng;

#[test]
fn graphs_have_their_documented_edges_and_confounders() {
    // The columns are X, each node's parents, and the children of the own and of the turned confounders.
    for (shape, cause, parents, own, turned) in [
        (Shape::Backdoor, 1, "- 0 01", "", "12"),
        (Shape::Frontdoor, 0, "- 0 1", "02", "012"),
        (Shape::M, 1, "- - 1", "01 02", "012"),
        (Shape::Napkin, 2, "- 0 1 2", "02 03", "023"),
        (Shape::Bow, 0, "- 0", "01", ""),
        (Shape::Instrument, 1, "- 0 1", "12", ""),
        (Shape::ExtendedBow, 0, "- 0 1", "01", ""),
        (Shape::ConfoundedBackdoor, 1, "- 0 01", "12", ""),
        (Shape::Alone, 0, "- 0", "", "01"),
    ] {
        for (reversed, hidden) in [(false, own), (true, turned)] {
            let query = Query::new(shape, reversed, false);
            assert_eq!(query.graph.parents, node_lists(parents), "{shape:?}");
            assert_eq!(query.graph.hidden, node_lists(hidden), "{shape:?}");
            assert_eq!(
                (query.cause, query.outcome + 1),
                (cause, query.graph.parents.len())
            );
        }
    }
}

fn node_lists(text: &str) -> Vec<Vec<usize>> {
    let nodes = |word: &str| {
        word.chars()
            .filter_map(|c| c.to_digit(10))
            .map(|node| node as usize)
            .collect()
    };
    text.split_whitespace().map(nodes).collect()
}

#[test]
fn the_covariate_is_a_parent_of_every_other_node() {
    let query = Query::new(Shape::Napkin, false, true);
    assert_eq!(query.graph.parents, node_lists("- 0 10 20 30"));
    assert_eq!(query.graph.hidden, node_lists("13 14"));
    assert_eq!((query.cause, query.outcome), (3, 4));
}

#[test]
fn the_true_napkin_is_a_product_of_logistic_mechanisms() {
    // The variables are W, Z, X, Y and the two confounders.
    let causes = node_lists("45 0 14 25");
    let rng = &mut seeded_rng(1);
    let mut factors = vec![Vec::new(); 64];
    for (node, causes) in causes.iter().enumerate() {
        let mut logits = [uniform(rng, -0.5, 0.5); 64];
        for &cause in causes {
            let weight = uniform(rng, 1.0, 2.0) * signed(usize::from(unit(rng) >= 0.5));
            for (state, logit) in logits.iter_mut().enumerate() {
                *logit += weight * signed(digits(state, 6)[cause]);
            }
        }
        for (state, factors) in factors.iter_mut().enumerate() {
            factors.push(bernoulli(sigmoid(logits[state]), digits(state, 6)[node]));
        }
    }

    let mut observed = [0.0; 16];
    let mut trial = [0.0; 16];
    for (state, p) in factors.iter().enumerate() {
        observed[state / 4] += 0.25 * p[0] * p[1] * p[2] * p[3];
        trial[state / 4] += 0.25 * p[0] * p[1] * 0.5 * p[3];
    }

    let truth = Truth::draw(&Query::new(Shape::Napkin, false, false), &mut seeded_rng(1));
    near(&truth.law.shares, &observed, 1e-13);
    near(&truth.trial.shares, &trial, 1e-13);
}

/// Draws each earlier node with probability 0.6, and then enforces one to three parents.
fn random_parents(node: usize, rng: &mut impl Rng) -> Vec<usize> {
    let mut parents: Vec<usize> = (0..node).filter(|_| unit(rng) < 0.6).collect();
    if parents.is_empty() {
        return vec![uniform_below(rng, node as u32) as usize];
    }
    select_front(rng, &mut parents, 3);
    (0..node)
        .filter(|earlier| parents.iter().take(3).any(|parent| parent == earlier))
        .collect()
}

#[test]
fn random_networks_have_their_documented_distribution() {
    for (seed, network) in (0..40).zip([Network::Additive, Network::Table].into_iter().cycle()) {
        let scm = network.scm(7, 3, &mut seeded_rng(seed));
        let rng = &mut seeded_rng(seed);
        let mut normal = Paired::default();
        assert_eq!(scm.tables.len(), 7);
        near(&scm.tables[0], &[uniform(rng, 0.1, 0.9)], 0.0);

        for node in 1..7 {
            assert_eq!(scm.parents[node], random_parents(node, rng));
            let count = scm.parents[node].len();
            let table = &scm.tables[node];
            assert_eq!(table.len(), 1 << count);
            if network == Network::Table {
                table
                    .iter()
                    .for_each(|&p| near(&[p], &[uniform(rng, 0.1, 0.9)], 0.0));
                continue;
            }

            // Recover the bias and the weights. Together, the parents add a variance of 1.5² to the logit.
            let logit = |row: usize| libm::log(table[row] / (1.0 - table[row]));
            let bias = f64::midpoint(logit(0), logit(table.len() - 1));
            near(&[bias], &[0.5 * normal.draw(rng)], 1e-9);
            for shift in (0..count).rev() {
                let weight = (logit(1 << shift) - logit(0)) / 2.0;
                near(
                    &[weight],
                    &[(2.25 / count as f64).sqrt() * normal.draw(rng)],
                    1e-9,
                );
            }
        }
    }
}

#[test]
fn counts_are_those_of_ancestral_sampling() {
    let scm = Network::Table.scm(6, 3, &mut seeded_rng(2));
    let mut expected: Vec<_> = scm
        .tables
        .iter()
        .map(|table| vec![[0.0; 2]; table.len()])
        .collect();

    let rng = &mut seeded_rng(3);
    for _ in 0..70 {
        let mut values = Vec::new();
        for (node, parents) in scm.parents.iter().enumerate() {
            let row = table_row(parents, &values);
            values.push(usize::from(unit(rng) < scm.tables[node][row]));
            expected[node][row][values[node]] += 1.0;
        }
    }
    assert_eq!(scm.sample(70, &mut seeded_rng(3)), expected);
}

#[test]
fn the_alarm_has_pearls_probabilities() {
    // A burglary during an earthquake is too rare to show in the marginals.
    let scm = Network::Earthquake.scm(0, 0, &mut seeded_rng(1));
    near(&scm.tables[2], &[0.001, 0.29, 0.94, 0.95], 0.0);
}
