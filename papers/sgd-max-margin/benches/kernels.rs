//! Cost of a single-sample SGD step, on eight datasets in SIMD lanes and on one.

use std::cell::LazyCell;

use faer::{Col, Mat};
use harness_testkit::one::repeatable;
use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use sgd_max_margin::fast::descent::Descent;
use sgd_max_margin::fast::epoch::epoch;
use sgd_max_margin::method::plain::train;
use sgd_max_margin::problems::data::{Change, Instance, SETS, planted};
use sgd_max_margin::problems::losses::Loss;
use sgd_max_margin::problems::sampler::{Order, Sampler};
use sgd_max_margin::supplementary::plane::Plane;

fn sets(d: usize, rows: usize) -> Vec<Instance> {
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    let set = Instance::new(planted([d, d, rows], [0.5, 2.0], rng), Change::None, rng);
    vec![set.expect("separable"); SETS]
}

fn steps(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("sgd-max-margin/sample-step [1 exp]");
    for (d, rows) in [(6, 8), (16, 24)] {
        let sets = sets(d, rows);
        let epochs = 480 / rows as u64;
        group.throughput(Throughput::Elements(480 * SETS as u64));
        for (name, order) in [
            ("with-replacement", Order::WithReplacement),
            ("reshuffled", Order::Reshuffled),
            ("adverse", Order::Adverse),
            ("full-batch", Order::FullBatch),
        ] {
            let mut sampler = Sampler::new(order, rows, 1, ChaCha8Rng::seed_from_u64(2));
            let mut descent = Descent::new(&sets, vec![vec![0.0; d]; SETS]);
            group.bench_function(format!("eight sets, N={rows}/{name}"), |bencher| {
                bencher
                    .iter(|| descent.advance(&mut sampler, Loss::Logistic, &[0.01; SETS], epochs));
            });
        }
        let order: Vec<u32> = (0..rows as u32).collect();
        let mut weights = vec![0.0; d];
        group.throughput(Throughput::Elements(rows as u64));
        group.bench_function(format!("one set, N={rows} d={d}"), |bencher| {
            bencher.iter(|| epoch(&sets[0].rows, Loss::Logistic, 0.01, 1, &order, &mut weights));
        });
    }
    let sets = sets(2, 16);
    let mut plane = Plane::new(&sets, [1e-3; SETS]);
    group.throughput(Throughput::Elements(480 * SETS as u64));
    group.bench_function("eight sets in the plane, N=16/full-batch", |bencher| {
        bencher.iter(|| plane.advance(Loss::Logistic, 30));
    });
    group.finish();
}

/// Twenty epochs of the plain and the optimised form, on one set of 24 samples in 16 dimensions.
fn forms(criterion: &mut Criterion) {
    let (d, rows, epochs) = (16, 24, 20);
    let set = sets(d, rows).swap_remove(0);
    let signed: Vec<&[f64]> = set.rows.each().collect();
    let (x, y) = (Mat::from_fn(rows, d, |i, j| signed[i][j]), Col::ones(rows));
    let mut group = criterion.benchmark_group("sgd-max-margin/forms");
    group.bench_function("plain", |bencher| {
        bencher.iter(|| train(&x, &y, 0.01, 1, epochs, || (0..rows).collect()));
    });
    let order: Vec<u32> = (0..rows as u32).collect();
    group.bench_function("fast", |bencher| {
        bencher.iter(|| {
            let mut weights = vec![0.0; d];
            for _ in 0..epochs {
                epoch(&set.rows, Loss::Logistic, 0.01, 1, &order, &mut weights);
            }
            weights
        });
    });
    group.finish();
}

/// Shortened cells of the experiments behind the paper's figures, and of those that take most of the quick run.
fn cells(criterion: &mut Criterion) {
    let keep_setups = true;
    for cell in [
        "figure-2 method=sgd epochs=2000",
        "figure-2 method=momentum epochs=2000",
        "figure-3 batch=1 epochs=5",
        "figure-3-optimised epochs=49",
        "figure-4 dimension=10 epochs=2000",
        "real-data sampler=with-replacement epochs=2000",
        "divided-steps data=digits epochs=200",
        "network epochs=100",
        "gaussian dimension=12 epochs=2000",
    ] {
        let run = LazyCell::new(|| repeatable(&sgd_max_margin::PAPER, cell, keep_setups));
        criterion.bench_function(&format!("sgd-max-margin/cell/{cell}"), |bencher| {
            bencher.iter(&*run);
        });
    }
}

criterion_group!(benches, steps, cells, forms);
criterion_main!(benches);
