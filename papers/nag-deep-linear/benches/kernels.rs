//! Cost of a step of training.

use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use nag_deep_linear::descent::{Method, MomentumKind, Training};
use nag_deep_linear::start::{Architecture, Data};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const STEPS: u64 = 10;

fn steps(criterion: &mut Criterion) {
    // Forward, backward and gradient: three products with three examples for each weight.
    let mut group = criterion.benchmark_group("nag-deep-linear/step [18 flop]");
    let data = Data {
        inputs: 4,
        outputs: 2,
        singular_values: vec![1.0, 0.5, 0.1],
        target: vec![1.0; 6],
    };
    let method = Method {
        memory: MomentumKind::Nesterov,
        step_size: 0.1,
        momentum: 0.9,
    };
    for (name, architecture, depth, width) in [
        ("fully connected", Architecture::FullyConnected, 3, 128),
        ("fully connected", Architecture::FullyConnected, 3, 512),
        ("residual", Architecture::Residual, 64, 1024),
    ] {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let network = architecture.network(&data, depth, width, 1.0, &mut rng);
        let weights: usize = network.weights.iter().map(Vec::len).sum();
        let mut training = Training::new(&network, method);
        group.throughput(Throughput::Elements(STEPS * weights as u64));
        group.bench_function(format!("L={depth} m={width}/{name}"), |bencher| {
            bencher.iter(|| (0..STEPS).for_each(|_| training.step()));
        });
    }
    group.finish();
}

criterion_group!(benches, steps);
criterion_main!(benches);
