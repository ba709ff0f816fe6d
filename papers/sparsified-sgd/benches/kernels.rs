//! Cost of top-k selection, a step with error feedback, and a network's gradient.

use std::cell::LazyCell;
use std::hint::black_box;

use faer::Col;
use harness_numerics::random::{standard_normal, unit};
use harness_testkit::one::repeatable;
use harness_tools::criterion::{
    BenchmarkId, Criterion, Throughput, criterion_group, criterion_main,
};
use kit_tables::Labelled;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use sparsified_sgd::fast::cluster::Cluster;
use sparsified_sgd::fast::compressors::Method;
use sparsified_sgd::fast::fused_classifier::FusedClassifier;
use sparsified_sgd::fast::selection::Selector;
use sparsified_sgd::method::plain::train;
use sparsified_sgd::problems::documents::text_like;
use sparsified_sgd::problems::gradients::Gradients;
use sparsified_sgd::problems::logistic::SparseLogistic;
use sparsified_sgd::problems::partition::{cut, partition_randomly};
use sparsified_sgd::problems::regression::Regression;

fn stream(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

fn top_k(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("sparsified-sgd/TopK [8 B]");
    let mut rng = stream(1);
    let values: Vec<f64> = (0..100_000).map(|_| standard_normal(&mut rng)).collect();
    group.throughput(Throughput::Elements(values.len() as u64));
    for (percent, kept) in [(0.1, 100), (1.0, 1000), (10.0, 10_000)] {
        let (mut chosen, mut warm) = (Vec::new(), Selector::new());
        group.bench_function(BenchmarkId::new("warm", percent), |bencher| {
            bencher.iter(|| warm.select(black_box(&values), kept, &mut chosen));
        });
        group.bench_function(BenchmarkId::new("cold", percent), |bencher| {
            bencher.iter(|| Selector::new().select(black_box(&values), kept, &mut chosen));
        });
    }
    group.finish();
}

fn corrected_step(criterion: &mut Criterion) {
    let name = "sparsified-sgd/step on sparse rows, n = 47236 [16 B]";
    let mut group = criterion.benchmark_group(name);
    let (terms, documents) = (47_236, 2000);
    let (features, labels) = text_like(terms, documents, 73.0, &mut stream(1));
    let model = SparseLogistic { features, labels };
    group.throughput(Throughput::Elements(terms as u64));
    for method in [Method::TopkEf, Method::RandkEf, Method::Dense] {
        let parts = partition_randomly(documents, 1, &mut stream(2));
        let start = vec![0.0; terms];
        let cluster = Cluster::new(start, &parts, method, 14, &|_, _| Ok(stream(3)));
        let mut cluster = cluster.expect("streams");
        let name = BenchmarkId::from_parameter(format!("{method:?}"));
        group.bench_function(name, |bencher| {
            bencher.iter(|| cluster.step(&mut &model, 0.5));
        });
    }
    group.finish();
}

fn gradient(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("sparsified-sgd/gradient of a network [1 flop-f32]");
    for (inputs, hidden, batch) in [(64, 32, 8), (64, 256, 8), (784, 128, 16)] {
        let mut rng = stream(1);
        let rows = Labelled {
            width: inputs,
            inputs: (0..batch * inputs).map(|_| unit(&mut rng)).collect(),
            classes: (0..batch as u32).map(|row| row % 10).collect(),
        };
        let length = (inputs + 1) * hidden + (hidden + 1) * 10;
        let parameters: Vec<f64> = (0..length).map(|_| 0.1 * unit(&mut rng)).collect();
        let mut model = FusedClassifier::new(&rows, hidden);
        let mut out = vec![0.0; length];
        let rows: Vec<u32> = (0..batch as u32).collect();
        // Two products in both layers, and one more backwards through the second.
        let products = 2 * inputs * hidden + 3 * hidden * 10;
        group.throughput(Throughput::Elements((2 * products * batch) as u64));
        let name = format!("{inputs}-{hidden}-10, batch {batch}");
        group.bench_function(BenchmarkId::from_parameter(name), |bencher| {
            bencher.iter(|| model.add_gradient(black_box(&parameters), &rows, 0.1, &mut out));
        });
    }
    group.finish();
}

/// Twenty steps of the plain and the optimised form. Eight nodes each hold one row, and send 1 % of the entries.
fn forms(criterion: &mut Criterion) {
    const DIMENSION: usize = 1000;
    let (nodes, kept, steps, step_size) = (8, 10, 20, 0.01);
    let problem = Regression::drawn(DIMENSION, nodes, 0.1, 0.05, &mut stream(2));
    let gradient = |node: usize, point: &Col<f64>| {
        let point: [f64; DIMENSION] = std::array::from_fn(|i| point[i]);
        let mut gradient = [0.0; DIMENSION];
        (&problem).add_gradient(&point, &[node as u32], 1.0, &mut gradient);
        Col::from_fn(DIMENSION, |i| gradient[i])
    };
    let mut group = criterion.benchmark_group("sparsified-sgd/forms");
    group.bench_function("plain", |bencher| {
        bencher.iter(|| {
            train(
                Col::zeros(DIMENSION),
                nodes,
                kept,
                steps,
                |_| step_size,
                gradient,
            )
        });
    });
    let parts = cut(&(0..nodes as u32).collect::<Vec<_>>(), nodes);
    group.bench_function("fast", |bencher| {
        bencher.iter(|| {
            let cluster = Cluster::new(
                vec![0.0; DIMENSION],
                &parts,
                Method::TopkEf,
                kept,
                &|_, _| Ok(stream(3)),
            );
            let mut cluster = cluster.expect("streams");
            for _ in 0..steps {
                cluster.step(&mut &problem, step_size);
            }
            cluster.parameters
        });
    });
    group.finish();
}

/// Shortened cells of the experiments that take most of the quick run.
fn cells(criterion: &mut Criterion) {
    let keep_setups = true;
    for cell in [
        "rcv1-shape method=topk-ef terms=47236 documents=200 length=73 percent=0.1",
        "text-reshuffled method=dense terms=1000 documents=800 length=40 steps=3000",
        "digits-methods method=dense hidden=32 epochs=4",
        "digits-methods method=topk-ef percent=1 hidden=32 epochs=4",
        "digits-methods method=qsgd-1 hidden=32 epochs=2",
        "stationary method=topk-ef steps=800",
        "exact method=topk-ef dimension=50 sparsity=10",
        "figure-3b percent=1 dimension=1024 rows=640 batch=80 epoch-steps=1",
        "figure-1b percent=1 dimension=1024 rows=640 batch=80 epoch-steps=1",
        "theorem-2 steps=200",
    ] {
        let run = LazyCell::new(|| repeatable(&sparsified_sgd::PAPER, cell, keep_setups));
        criterion.bench_function(&format!("sparsified-sgd/cell/{cell}"), |bencher| {
            bencher.iter(&*run);
        });
    }
}

criterion_group!(benches, top_k, corrected_step, gradient, cells, forms);
criterion_main!(benches);
