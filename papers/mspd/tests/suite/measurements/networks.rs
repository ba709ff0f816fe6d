//! The graphs, their gossip matrices, and the time that a simulation counts.

use harness_testkit::near;
use mspd::fast::gossip::Gossip;
use mspd::method::{Mixing, Mspd};
use mspd::problems::network::{Family, Graph, Network};

use super::naive::PathGossip;
use super::problems::point;
use super::stream;
use crate::method::{medians, path, simulate};

fn product(gossip: &Gossip, x: &[f64]) -> Vec<f64> {
    let mut out = vec![f64::NAN; x.len()];
    gossip.apply(x, &mut out);
    out
}

#[test]
fn averaging_matrices_match_their_eigendecompositions() {
    let graph = path(9);
    let x = point(9 * 2);
    for (gossip, w) in [Gossip::plain(&graph), Gossip::chebyshev(&graph)]
        .into_iter()
        .zip(PathGossip::all(9))
    {
        let average = |x: &[f64]| -> Vec<f64> {
            x.iter()
                .zip(w.times(x))
                .map(|(x, wx)| x - w.fastest_weight() * wx)
                .collect()
        };
        let once = gossip.averaging();
        let twice = once.clone().twice();
        near(&product(&once, &x), &average(&x), 1e-8);
        near(&product(&twice, &x), &average(&average(&x)), 1e-8);
        assert_eq!([once.rounds, twice.rounds], [w.rounds, 2 * w.rounds]);
    }
    near(
        &product(&Gossip::exact(3), &[1.0, 2.0, 9.0]),
        &[4.0; 3],
        1e-14,
    );
}

#[test]
fn random_graphs_are_simple_and_have_their_expected_degrees() {
    const N: usize = 30;
    const GRAPHS: u32 = 40;
    let identity: Vec<f64> = (0..N * N).map(|i| f64::from(i % (N + 1) == 0)).collect();
    let rng = &mut stream("network");
    // An edge of the expander's second cycle is in the first with probability 2/29. The tolerances are
    // about four standard errors.
    for (family, expected, tolerance) in [
        (Family::ErdosRenyi, 29.0 * 2.0 * libm::log(30.0) / 30.0, 0.4),
        (Family::Expander, 4.0 - 4.0 / 29.0, 0.06),
    ] {
        let mut neighbours = 0;
        for _ in 0..GRAPHS {
            let graph = Graph::new(&Network::Of(family), N, rng).expect("a valid size");
            let laplacian = product(&Gossip::plain(&graph), &identity);
            assert!(graph.gap > 1e-6 && laplacian.iter().all(|entry| *entry >= -1.0));
            neighbours += laplacian.iter().filter(|entry| **entry < 0.0).count();
        }
        near(
            &[neighbours as f64 / (f64::from(GRAPHS) * N as f64)],
            &[expected],
            tolerance,
        );
    }
}

#[test]
fn a_simulation_counts_every_round_and_subgradient() {
    let graph = path(9);
    let f = medians(9);
    let mut oracle = simulate(&graph, &f);
    // An iteration has K = 5 rounds, and T (5τ + T) is 93 for T = 6 and τ = 1.9.
    assert_eq!(Mspd::conference_within(&oracle, 93.0, 1.9).outer, 6);
    assert_eq!(Mspd::conference_within(&oracle, 92.9, 1.9).outer, 5);

    Mspd::new(Mixing::Chebyshev, 7, 3).run(&mut oracle);
    near(&[oracle.time(2.5)], &[7.0 * (5.0 * 2.5 + 3.0)], 0.0);
}
