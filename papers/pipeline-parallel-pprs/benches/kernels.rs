//! Cost of a sweep of PPRS, noise included.

use harness_numerics::real::Real;
use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use pipeline_parallel_pprs::cone::Cone;
use pipeline_parallel_pprs::deep_nets::DeepNet;
use pipeline_parallel_pprs::noise::fill_normal;
use pipeline_parallel_pprs::pprs::{Momentum, Objective, Pprs};
use pipeline_parallel_pprs::regression::{Error, Regression};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const COPIES: usize = 8;

/// `work` is the work per copy, in the unit given in the group's name.
fn sweep<T: Real>(
    criterion: &mut Criterion,
    (name, work): (&str, usize),
    objective: &mut impl Objective<T>,
    start: &[T],
) {
    let mut group = criterion.benchmark_group(format!("pipeline-parallel-pprs/{name}"));
    let [step_size, radius] = [1e-9, 1e-3].map(T::from_f64);
    let mut run = Pprs::new(start, step_size, radius, Momentum::GROWING);
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mut noise = vec![T::ZERO; COPIES * start.len()];
    group.throughput(Throughput::Elements((COPIES * work) as u64));
    fill_normal(&mut rng, &mut noise);
    group.bench_function("sweep", |bencher| {
        bencher.iter(|| run.step(objective, &noise));
    });
    group.finish();
}

fn sweeps(criterion: &mut Criterion) {
    let mut rng = ChaCha8Rng::seed_from_u64(2);
    let mut cone = Cone::new(vec![1.0; 1024]);
    sweep(criterion, ("cone [5 flop]", 1024), &mut cone, &[0.0; 1024]);
    let mut regression = Regression::draw(Error::Largest, 200, 64, &mut rng);
    let work = ("regression [2 flop]", 200 * 64);
    sweep(criterion, work, &mut regression, &[0.0; 64]);
    let (mut net, start) = DeepNet::draw(5, &mut rng);
    let work = ("deep net [6 flop-f32]", 5 * start.len());
    sweep(criterion, work, &mut net, &start);
}

criterion_group!(benches, sweeps);
criterion_main!(benches);
