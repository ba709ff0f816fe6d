//! Cost of a forward and a backward pass over a batch.

use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use time_variable_dnn::network::{Kind, Layers, Network, Passes};

const BATCH: usize = 25;

fn passes(criterion: &mut Criterion) {
    // Each weight is multiplied three times for each example.
    let mut group = criterion.benchmark_group("time-variable-dnn/passes [6 flop-f32]");
    for (depth, width) in [(6, 12), (12, 24)] {
        for kind in [Kind::Resnet, Kind::Fractional, Kind::Densenet] {
            let steps = vec![1.0 / depth as f64; depth];
            let mut network: Network<f32> =
                Network::new((kind, 0.5), Layers::Plain, [64, width, 10], steps);
            network.draw(Layers::Plain, &mut ChaCha8Rng::seed_from_u64(1));
            let (inputs, derivatives) = ([0.3; 64 * BATCH], [0.1; 10 * BATCH]);
            let mut passes = Passes::default();
            group.throughput(Throughput::Elements(
                (network.parameters.len() * BATCH) as u64,
            ));
            group.bench_function(format!("{kind:?} L={depth} w={width}"), |bencher| {
                bencher.iter(|| {
                    network.forward(&inputs, &mut passes);
                    network.backward(&derivatives, &mut passes);
                });
            });
        }
    }
    group.finish();
}

criterion_group!(benches, passes);
criterion_main!(benches);
