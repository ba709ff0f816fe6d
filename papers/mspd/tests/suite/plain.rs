//! Every optimised form against the plain methods.

use faer::Mat;
use harness_numerics::normal::fill_inverted;
use harness_testkit::conformance::dataset;
use harness_testkit::near;
use mspd::PAPER;
use mspd::fast::fused::PrimalDual;
use mspd::fast::gossip::Gossip;
use mspd::fast::smoothing::RandomisedSmoothing;
use mspd::method::conference::{self, Parameters};
use mspd::method::decay;
use mspd::method::drs::randomised_smoothing;
use mspd::method::plain::{self, Schedule};
use mspd::method::{Mixing, Mspd, SubgradientDescent, column_subgradients, gossip_matrix};
use mspd::problems::hard_path::HardPath;
use mspd::problems::hinge::{Hinge, Split, Table};
use mspd::problems::network::{Family, Graph, Network};
use mspd::problems::worst_case::WorstCase;
use mspd::problems::{LocalFunctions, Tilted};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::method::{medians, path, simulate};

fn subgradient(problem: &impl LocalFunctions) -> impl Fn(usize, &[f64]) -> Vec<f64> {
    |node, x| {
        let mut out = vec![0.0; x.len()];
        problem.subgradient(node, x, &mut out);
        out
    }
}

/// Returns the function that maps each node's row to its subgradient there.
fn subgradients(problem: &impl LocalFunctions) -> impl Fn(&Mat<f64>) -> Mat<f64> {
    |x| {
        let of = |i| subgradient(problem)(i, &x.row(i).iter().copied().collect::<Vec<f64>>());
        let rows: Vec<Vec<f64>> = (0..x.nrows()).map(of).collect();
        Mat::from_fn(x.nrows(), x.ncols(), |i, j| rows[i][j])
    }
}

/// Returns a symmetric gossip matrix, divided by `divisor`.
fn matrix(gossip: &Gossip, nodes: usize, divisor: f64) -> Mat<f64> {
    Mat::from_fn(nodes, nodes, |i, j| {
        let (mut unit, mut row) = (vec![0.0; nodes], vec![0.0; nodes]);
        unit[i] = 1.0 / divisor;
        gossip.apply(&unit, &mut row);
        row[j]
    })
}

/// Returns the solution of the plain method.
fn plain_solution(w: &Mat<f64>, problem: &impl LocalFunctions, schedule: Schedule) -> Vec<f64> {
    let (d, radius) = (problem.dimension(), problem.radius());
    let solution = plain::minimise(w, subgradients(problem), d, radius, schedule);
    solution.iter().copied().collect()
}

/// Asserts that the library's and the experiments' MSPD agree with the plain one, under both kinds
/// of gossip.
fn assert_mspd_agrees(problem: &impl LocalFunctions) {
    let (graph, radius) = (path(problem.nodes()), problem.radius());
    for (mixing, gossip) in [
        (Mixing::Plain, Gossip::plain(&graph)),
        (Mixing::Chebyshev, Gossip::chebyshev(&graph)),
    ] {
        let (outer, inner) = (12, 7);
        let eta = radius / problem.local_lipschitz() * gossip.root_gap;
        let (w, schedule) = (
            matrix(&gossip, graph.nodes, gossip.largest),
            Schedule { eta, outer, inner },
        );
        let expected = plain_solution(&w, problem, schedule);
        assert!(expected.iter().any(|x| x.abs() > 1e-3));

        let library = Mspd::new(mixing, outer, inner).run(&mut simulate(&graph, problem));
        near(&library.mean(), &expected, 1e-10);
        let mut fused = PrimalDual::new(problem, &gossip, inner);
        (0..outer).for_each(|_| fused.step());
        near(&fused.iterates.mean(), &expected, 1e-10);
    }
}

#[test]
fn the_plain_method_quotes_every_line_of_the_pseudocode() {
    let (_, rest) = PAPER.manifest.split_once("pseudocode = '''\n").unwrap();
    let source = include_str!("../../src/method/plain.rs");
    for (number, line) in (1..).zip(rest.lines().take_while(|line| *line != "'''")) {
        let quote = format!("// {number}: {}\n", line.split('#').next().unwrap().trim());
        assert!(source.contains(&quote), "missing: {quote}");
    }
}

#[test]
fn mspd_agrees_on_medians() {
    assert_mspd_agrees(&medians(8));
}

#[test]
fn mspd_agrees_on_the_tiled_hard_instance() {
    assert_mspd_agrees(&HardPath::random(
        6,
        2,
        false,
        &mut ChaCha8Rng::seed_from_u64(2),
    ));
}

#[test]
fn mspd_agrees_on_the_screened_hinge_loss() {
    let (data, rng) = (dataset("breast-cancer"), &mut ChaCha8Rng::seed_from_u64(3));
    assert_mspd_agrees(&Hinge::new(
        Table::BreastCancer,
        &data,
        8,
        Split::ByClass,
        rng,
    ));
}

#[test]
fn the_journal_schedule_agrees_and_reaches_its_accuracy() {
    let (graph, problem) = (path(6), WorstCase::new(6, 2, 10, 1.0));
    let (radius, accuracy) = (problem.radius(), -0.5 * problem.optimum());
    let schedule = Schedule::new(radius, problem.local_lipschitz(), graph.gap, accuracy);
    let library = Mspd::journal(&simulate(&graph, &problem), accuracy);
    assert_eq!(
        (library.outer, library.inner),
        (schedule.outer, schedule.inner)
    );
    let w = matrix(&Gossip::plain(&graph), 6, graph.largest);
    let x = plain_solution(&w, &problem, schedule);
    assert!(problem.average(&x) - problem.optimum() <= accuracy);
}

#[test]
fn the_conference_version_agrees() {
    let f = medians(9);
    let (d, radius, accuracy) = (f.dimension(), f.radius(), 0.2);
    // The complete graph has γ = 1, and the star has an integer 1/√γ.
    for family in [Family::Path, Family::Star, Family::Complete] {
        let rng = &mut ChaCha8Rng::seed_from_u64(5);
        let graph = Graph::new(&Network::Of(family), 9, rng).expect("a valid size");
        let parameters = Parameters::new(9, radius, f.local_lipschitz(), graph.gap, accuracy);
        let w = gossip_matrix(&graph);
        let p = conference::accelerated_gossip(&w, graph.gap, parameters.rounds);
        let x = conference::minimise(&p, |x| column_subgradients(&f, x), d, radius, parameters);

        let mut oracle = simulate(&graph, &f);
        let library = Mspd::conference(&oracle, accuracy).run(&mut oracle);
        near(
            &library.mean(),
            &x.iter().copied().collect::<Vec<_>>(),
            1e-10,
        );
    }
}

#[test]
fn randomised_smoothing_agrees() {
    let mut rng = ChaCha8Rng::seed_from_u64(4);
    let problem = Tilted::new(3, 16, 1.0, &mut rng);
    // The smoothing radius is d^−¼ = ½.
    let (mut method, mut same_rng) = (RandomisedSmoothing::new(&problem, 5, 0.5), rng.clone());
    (0..40).for_each(|_| method.step(&mut same_rng));
    let draw = || {
        let mut normals = [0.0; 5 * 16];
        fill_inverted(&mut rng, &mut normals);
        normals.chunks(16).map(<[f64]>::to_vec).collect()
    };
    let expected = randomised_smoothing(3, subgradient(&problem), 16, 40, draw);
    near(&method.point, &expected, 1e-10);
}

/// The baseline is X ← QX − α·G(X), with each row projected onto the ball.
#[test]
fn subgradient_descent_agrees_with_its_formula() {
    let (graph, problem) = (path(8), medians(8));
    let q = matrix(&Gossip::plain(&graph).averaging(), 8, 1.0);
    let mut x = vec![vec![0.0; 4]; 8];
    for _ in 0..20 {
        let step = |i: usize| {
            let g = subgradient(&problem)(i, &x[i]);
            let mixed = |j: usize| (0..8).map(|k| q[(i, k)] * x[k][j]).sum::<f64>();
            let row = [0, 1, 2, 3].map(|j| mixed(j) - 0.9 / problem.local_lipschitz() * g[j]);
            let norm = row.iter().map(|x| x * x).sum::<f64>().sqrt();
            row.map(|x| x / norm.max(1.0)).to_vec()
        };
        x = (0..8).map(step).collect();
    }
    let descent = SubgradientDescent::new(Mixing::Plain, 20, 1);
    let iterates = descent.run(&mut simulate(&graph, &problem), |_| 0.9);
    near(&iterates.last, &x.concat(), 1e-10);
}

#[test]
fn a_decaying_step_size_agrees() {
    let problem = medians(6);
    let (graph, radius) = (path(problem.nodes()), problem.radius());
    let (n, d, gossip) = (graph.nodes, problem.dimension(), Gossip::plain(&graph));
    let w = matrix(&gossip, n, gossip.largest);
    let g = subgradients(&problem);
    let (eta, outer, inner) = (radius / problem.local_lipschitz() * gossip.root_gap, 12, 7);
    let records = decay::iterates(&w, g, d, radius, Schedule { eta, outer, inner }, 1.5);
    let expected: Vec<f64> = records[11]
        .row_iter()
        .flat_map(faer::RowRef::iter)
        .copied()
        .collect();

    let mut library = Mspd::new(Mixing::Plain, outer, inner);
    library.decay = 1.5;
    near(
        &library.run(&mut simulate(&graph, &problem)).last,
        &expected,
        1e-10,
    );
}
