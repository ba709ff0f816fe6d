//! Cost of a step of a fit.

use gnn_scm::graph::{Query, Shape};
use gnn_scm::law::Truth;
use gnn_scm::maxmin::Model;
use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn steps(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("gnn-scm/step [1 tanh]");
    for (covariate, levels) in [(false, 4), (true, 6)] {
        let query = Query::new(Shape::Napkin, false, covariate);
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        let truth = Truth::draw(&query, rng);
        let mut model = Model::new(&query, (levels, 6), 1.0, 1_000_000, rng);
        let units = model.layers.iter().map(|layer| 6 * layer.rows.len());
        group.throughput(Throughput::Elements(units.sum::<usize>() as u64));
        group.bench_function(format!("napkin K={levels}"), |bencher| {
            bencher.iter(|| model.step(&truth.law));
        });
    }
    group.finish();
}

criterion_group!(benches, steps);
criterion_main!(benches);
