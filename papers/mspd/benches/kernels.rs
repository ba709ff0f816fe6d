//! One Chebyshev gossip and one MSPD outer step.
//!
//! For gossip, an element is one operation of the dense product. For an outer step, it is one
//! coordinate of one node in one inner step, which takes four operations.

use std::cell::LazyCell;
use std::hint::black_box;

use faer::Mat;
use harness_testkit::one::repeatable;
use harness_tools::criterion::{
    BenchmarkId, Criterion, Throughput, criterion_group, criterion_main,
};
use mspd::fast::fused::PrimalDual;
use mspd::fast::gossip::Gossip;
use mspd::method::conference::{self, Parameters};
use mspd::method::plain::{Schedule, minimise};
use mspd::method::{column_subgradients, gossip_matrix};
use mspd::problems::hard_path::HardPath;
use mspd::problems::network::{Family, Graph, Network};
use mspd::problems::{LocalFunctions, Median};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const DIMENSION: usize = 16;

fn setting(family: Family, nodes: usize) -> (Gossip, Median) {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let graph = Graph::new(&Network::Of(family), nodes, &mut rng).expect("possible");
    let heavy: Vec<bool> = (0..nodes).map(|node| node < nodes / 2).collect();
    let problem = Median::random(&heavy, DIMENSION, &mut rng);
    (Gossip::chebyshev(&graph), problem)
}

fn gossip(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("mspd/dense gossip, d = 16 [1 flop]");
    for nodes in [16, 256] {
        let (gossip, _) = setting(Family::Cycle, nodes);
        let state = vec![0.5; nodes * DIMENSION];
        let mut out = state.clone();
        group.throughput(Throughput::Elements((2 * nodes * state.len()) as u64));
        group.bench_function(BenchmarkId::new("chebyshev", nodes), |bencher| {
            bencher.iter(|| gossip.apply(black_box(&state), &mut out));
        });
    }
    group.finish();
}

fn outer_step(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("mspd/outer step, d = 16, M = 20 [4 flop]");
    for (name, family) in [("cycle", Family::Cycle), ("expander", Family::Expander)] {
        for nodes in [16, 256] {
            let (gossip, problem) = setting(family, nodes);
            let mut method = PrimalDual::new(&problem, &gossip, 20);
            group.throughput(Throughput::Elements((20 * nodes * DIMENSION) as u64));
            group.bench_function(BenchmarkId::new(name, nodes), |bencher| {
                bencher.iter(|| method.step());
            });
        }
    }
    group.finish();
}

/// Ten rounds of the plain and the optimised form, on a cycle of 16 nodes.
fn forms(criterion: &mut Criterion) {
    const NODES: usize = 16;
    let (gossip, problem) = setting(Family::Cycle, NODES);
    let (radius, outer, inner) = (problem.radius(), 10, 20);
    let eta = radius / problem.local_lipschitz() * gossip.root_gap;
    let w = Mat::from_fn(NODES, NODES, |i, j| {
        let (mut unit, mut row) = ([0.0; NODES], [0.0; NODES]);
        unit[i] = 1.0 / gossip.largest;
        gossip.apply(&unit, &mut row);
        row[j]
    });
    let subgradients = |x: &Mat<f64>| {
        let mut rows = [[0.0; DIMENSION]; NODES];
        for (node, row) in rows.iter_mut().enumerate() {
            let point: [f64; DIMENSION] = std::array::from_fn(|j| x[(node, j)]);
            problem.subgradient(node, &point, row);
        }
        Mat::from_fn(NODES, DIMENSION, |i, j| rows[i][j])
    };
    let mut group = criterion.benchmark_group("mspd/forms");
    group.bench_function("plain", |bencher| {
        bencher.iter(|| {
            minimise(
                &w,
                subgradients,
                DIMENSION,
                radius,
                Schedule { eta, outer, inner },
            )
        });
    });
    group.bench_function("fast", |bencher| {
        bencher.iter(|| {
            let mut method = PrimalDual::new(&problem, &gossip, inner);
            (0..outer).for_each(|_| method.step());
            method.iterates.mean()
        });
    });
    group.finish();
}

/// One outer iteration of the conference version's plain form, on a hard instance of dimension 170.
fn conference_step(criterion: &mut Criterion) {
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    let graph = Graph::new(&Network::Of(Family::Path), 9, rng).expect("possible");
    let f = HardPath::random(9, 2, false, rng);
    let mut parameters = Parameters::new(9, 1.0, f.local_lipschitz(), graph.gap, f.accuracy());
    parameters.outer = 1;
    let p = conference::accelerated_gossip(&gossip_matrix(&graph), graph.gap, parameters.rounds);
    let g = |theta: &Mat<f64>| column_subgradients(&f, theta);

    let mut group = criterion.benchmark_group("mspd/outer step, plain [4 flop]");
    group.throughput(Throughput::Elements(
        parameters.inner * 9 * f.dimension() as u64,
    ));
    group.bench_function("conference", |bencher| {
        bencher.iter(|| conference::minimise(&p, g, f.dimension(), 1.0, parameters));
    });
    group.finish();
}

/// Shortened cells of the experiments that take most of the quick run.
fn cells(criterion: &mut Criterion) {
    let keep_setups = false;
    for cell in [
        "hard method=mspd nodes=9 pairs=3",
        "journal nodes=9 pairs=2",
        "equal-time method=descent descent-steps=200",
        "real-data method=tuned-mspd descent-steps=100",
        "accuracy method=drs dimension=64",
    ] {
        let run = LazyCell::new(|| repeatable(&mspd::PAPER, cell, keep_setups));
        criterion.bench_function(&format!("mspd/cell/{cell}"), |bencher| bencher.iter(&*run));
    }
}

criterion_group!(benches, gossip, outer_step, conference_step, cells, forms);
criterion_main!(benches);
