//! Benchmarks of embedding updates and example sampling.

use harness_tools::criterion::{BatchSize, Criterion, Throughput, criterion_group, criterion_main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use self_similar_epochs::arrangements::{Arrangement, Examples};
use self_similar_epochs::associations::Instance;
use self_similar_epochs::embeddings::{Embeddings, Update};

const COUNT: usize = 1000;

fn training(criterion: &mut Criterion) {
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    let Instance { associations, .. } = Instance::blocks(1000, 10, 100, rng);
    let start = Embeddings::random([1000; 2], 16, rng);
    let order = ChaCha8Rng::seed_from_u64(2);
    let mut examples = Examples::new(&associations, Arrangement::Coordinated, COUNT, order);

    // Six products and six sums of 16 coordinates.
    let mut group = criterion.benchmark_group("self-similar-epochs/updates [384 flop-f32]");
    group.throughput(Throughput::Elements(COUNT as u64));
    let updates: Vec<Update> = (&mut examples)
        .take(COUNT)
        .map(|example| Update::new(example, &associations, rng))
        .collect();
    for (name, both) in [("one embedding", false), ("both embeddings", true)] {
        group.bench_function(name, |bencher| {
            bencher.iter_batched_ref(
                || start.clone(),
                |embeddings| embeddings.learn(&updates, 0.2, both),
                BatchSize::SmallInput,
            );
        });
    }
    group.finish();

    let mut group = criterion.benchmark_group("self-similar-epochs/examples [16 B]");
    group.throughput(Throughput::Elements(COUNT as u64));
    group.bench_function("coordinated", |bencher| {
        bencher.iter(|| {
            (&mut examples)
                .take(COUNT)
                .map(|example| example.focus)
                .sum::<usize>()
        });
    });
    group.finish();
}

criterion_group!(benches, training);
criterion_main!(benches);
