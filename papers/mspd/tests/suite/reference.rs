//! The journal's algorithms and worst-case function (JMLR 20, 2019) against numbers from other code.
//!
//! No authors' code is known. The minimum comes from `scipy` 1.17.1. The trajectories come from our own
//! NumPy transcription of the printed pseudocode, which shares no code with this crate.

use mspd::fast::smoothing::RandomisedSmoothing;
use mspd::method::{Graph, Mspd, Simulation};
use mspd::problems::worst_case::WorstCase;
use mspd::problems::{LocalFunctions, Tilted};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

#[track_caller]
fn assert_close(value: f64, expected: f64, relative: f64) {
    let difference = (value / expected - 1.0).abs();
    assert!(difference < relative, "{value} is not {expected}");
}

/// n = 6, m = 2, t = 10 and τ = 1, so k = 2 and l = 11.
fn worst_case() -> WorstCase {
    WorstCase::new(6, 2, 10, 1.0)
}

#[test]
fn the_worst_case_has_the_minimum_that_scipy_finds() {
    // `scipy.optimize.minimize(method="SLSQP")` on the epigraph form of equation 18.
    let problem = worst_case();
    assert_close(problem.optimum(), -0.032_437_456_006_730_1, 1e-12);
    assert_close(problem.floor(), 0.020_543_722_137_595_74, 1e-12);
}

#[test]
fn the_worst_case_has_valid_subgradients_and_constants() {
    let problem = worst_case();
    let point = |phase: f64| -> Vec<f64> {
        let entry = |index| 0.25 * libm::sin(phase * (index + 1) as f64);
        (0..problem.dimension()).map(entry).collect()
    };
    let mut g = point(0.0);
    for x in [0.0, 0.7, 2.3, 4.1].map(point) {
        let sum: f64 = (0..6).map(|node| problem.value(node, &x)).sum();
        assert!((sum / 6.0 - problem.average(&x)).abs() < 1e-15);
        for node in 0..6 {
            problem.subgradient(node, &x, &mut g);
            assert!(g.iter().map(|g| g * g).sum::<f64>().sqrt() <= problem.lipschitz(node));
            for y in [0.0, 0.69, 1.9, 5.0].map(point) {
                let linear: f64 = (0..g.len()).map(|j| g[j] * (y[j] - x[j])).sum();
                assert!(problem.value(node, &y) >= problem.value(node, &x) + linear - 1e-15);
            }
        }
    }
}

#[test]
fn algorithm_3_matches_the_transcription() {
    let edges: Vec<_> = (1..6).map(|node| (node - 1, node)).collect();
    let graph = Graph::from_edges(6, &edges).expect("a path");
    let problem = worst_case();
    let (dimension, lipschitz) = (problem.dimension(), problem.local_lipschitz());
    let mut network = Simulation::new(&graph, dimension, 1.0, lipschitz, |node, x, out| {
        problem.subgradient(node, x, out);
    });
    let mut method = Mspd::journal(&network, 0.03);
    assert_eq!((method.outer, method.inner), (133, 10));
    let mut error = |outer| {
        method.outer = outer;
        problem.average(&method.run(&mut network).mean()) - problem.optimum()
    };
    assert_close(error(1), 0.030_292_820_545_910_8, 1e-9);
    assert_close(error(3), 0.027_778_410_927_417_24, 1e-9);
    assert_close(error(10), 0.022_374_085_387_190_08, 1e-9);
}

#[test]
fn algorithm_1_without_noise_matches_the_transcription() {
    // The first round at which the error on max_j θ_j is at most 1/(2√d), and that error.
    for (dimension, samples, rounds, error) in [
        (16, 20, 40, 0.123_355_207_116_766),
        (64, 29, 134, 0.061_262_115_749_468_5),
    ] {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let problem = Tilted::new(1, dimension, 0.0, &mut rng);
        let mut method = RandomisedSmoothing::new(&problem, samples, 0.0);
        while method.error() > -0.5 * problem.optimum() && method.rounds < 1000 {
            method.step(&mut rng);
        }
        assert_eq!(method.rounds, rounds);
        assert_close(method.error(), error, 1e-9);
    }
}
