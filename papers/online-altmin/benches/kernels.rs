//! Cost of a batch of alternating minimisation.

use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use kit_nets::Targets;
use kit_training::Examples;
use online_altmin::altmin::CodeSteps;
use online_altmin::network::{Network, Pass, Start, Units};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn batches(criterion: &mut Criterion) {
    // Per example, a layer's weights are multiplied twice in each of five code steps, once in the
    // forward pass, and twice when they are fitted.
    let mut group = criterion.benchmark_group("online-altmin/batch [2 flop-f32]");
    for (width, layers, units) in [
        (32, 2, Units::Relu),
        (64, 2, Units::Relu),
        (16, 8, Units::Tanh),
    ] {
        let mut widths = vec![width; layers + 2];
        (widths[0], widths[layers + 1]) = (64, 10);
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        let network: Network<f32> = Network::random(widths, units, Start::Uniform, rng);
        let (inputs, classes) = ([0.3; 64 * 32], [1; 32]);
        let batch = Examples {
            width: 64,
            inputs: &inputs,
            targets: Targets::Classes(&classes),
        };
        let first = network.weights(0).len();
        let products = 32 * (3 * first + 13 * (network.parameters.len() - first));
        let mut pass = Pass::default();
        group.throughput(Throughput::Elements(products as u64));
        group.bench_function(format!("width={width} layers={layers}"), |bencher| {
            bencher.iter(|| pass.alternate(&network, batch, CodeSteps::FULL));
        });
    }
    group.finish();
}

criterion_group!(benches, batches);
criterion_main!(benches);
