//! Benchmarks of training steps and of `PathCond`.

use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use kit_nets::Targets;
use kit_training::Examples;
use path_conditioned_training::criterion::Criterion as Diagonal;
use path_conditioned_training::network::{Initial, ReluNetwork};
use path_conditioned_training::training::{moons, steps_to_levels};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const STEPS: u64 = 10;

fn training(criterion: &mut Criterion) {
    // Each weight is multiplied three times for each example.
    let mut group = criterion.benchmark_group("path-conditioned-training/step [6 flop-f32]");
    for (width, count) in [(32, 100), (64, 200)] {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let widths = [2, width, width, width, width, 2];
        let network = ReluNetwork::random(&widths, Initial::Uniform, 1.0, &mut rng);
        let (inputs, classes) = moons(count, &mut rng);
        let examples = Examples {
            width: 2,
            inputs: &inputs,
            targets: Targets::Classes(&classes),
        };
        let products = STEPS * (network.parameters.len() * count) as u64;
        group.throughput(Throughput::Elements(products));
        group.bench_function(format!("width={width} n={count}"), |bencher| {
            bencher.iter(|| steps_to_levels(&network, examples, 0.01, &[1e-9], STEPS));
        });
    }
    group.finish();
}

fn path_cond(criterion: &mut Criterion) {
    // Each squared weight is multiplied once forwards and once backwards.
    let mut group = criterion.benchmark_group("path-conditioned-training/path-cond [4 flop]");
    for width in [32, 128] {
        let widths = [64, width, width, width, 10];
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let network = ReluNetwork::random(&widths, Initial::Uniform, 1.0, &mut rng);
        group.throughput(Throughput::Elements(network.parameters.len() as u64));
        group.bench_function(format!("width={width}"), |bencher| {
            bencher.iter(|| Diagonal::of(&network).path_cond());
        });
    }
    group.finish();
}

criterion_group!(benches, training, path_cond);
criterion_main!(benches);
