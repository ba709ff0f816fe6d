//! The time of one step.

use std::hint::black_box;

use harness_tools::criterion::{Criterion, criterion_group, criterion_main};

/// `just bench` selects benchmarks by the paper's slug, so their names start with it.
const GROUP: &str = "my-paper/step";

fn step(criterion: &mut Criterion) {
    let (mut weights, row) = (vec![0.0; 1000], vec![0.001; 1000]);
    let mut group = criterion.benchmark_group(GROUP);
    group.bench_function("d=1000", |bencher| {
        bencher.iter(|| example_draft::step(&mut weights, black_box(&row), 0.1));
    });
    group.finish();
}

criterion_group!(benches, step);
criterion_main!(benches);
