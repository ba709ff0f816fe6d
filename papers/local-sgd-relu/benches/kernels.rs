//! Cost of a round of local steps.

use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use local_sgd_relu::data::Points;
use local_sgd_relu::local::Method;
use local_sgd_relu::network::{Unit, Wide};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const LOCAL_STEPS: usize = 10;

fn rounds(criterion: &mut Criterion) {
    // Forward and gradient: two products for each weight and point.
    let mut group = criterion.benchmark_group("local-sgd-relu/round [4 flop-f32]");
    for (count, dimension, width) in [(16, 10, 128), (40, 16, 4096)] {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let points = Points::<f32>::shards(count, dimension, &mut rng);
        let wide = Wide::random(Unit::Relu, [dimension, 1, width], &mut rng);
        let method = Method::plain(0.1, LOCAL_STEPS);
        let mut training = wide.train(method, points.examples(), 4);
        group.throughput(Throughput::Elements(
            (LOCAL_STEPS * count * wide.trained) as u64,
        ));
        group.bench_function(format!("n={count} m={width}"), |bencher| {
            bencher.iter(|| training.round());
        });
    }
    group.finish();
}

criterion_group!(benches, rounds);
criterion_main!(benches);
