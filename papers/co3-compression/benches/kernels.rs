//! Benchmarks of the gradient exchange, the main cost of training after the gradients themselves.

use co3_compression::co3::{Co3, Design};
use harness_numerics::normal::normal_vector;
use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn exchange(criterion: &mut Criterion) {
    const CLIENTS: usize = 8;
    const ENTRIES: usize = 6570;
    let gradients = normal_vector(&mut ChaCha8Rng::seed_from_u64(1), 0.1, CLIENTS * ENTRIES);
    let mut mean = vec![0.0; ENTRIES];
    let mut group = criterion.benchmark_group("co3-compression/exchange");
    group.throughput(Throughput::Elements((CLIENTS * ENTRIES) as u64));
    for (name, design) in [("shared scale", Design::Shared), ("own scale", Design::Own)] {
        let mut co3 = Co3::new(design, 1.0, CLIENTS, &[ENTRIES]);
        group.bench_function(name, |bencher| {
            bencher.iter(|| co3.exchange(&gradients, &mut mean));
        });
    }
    group.finish();
}

criterion_group!(benches, exchange);
criterion_main!(benches);
