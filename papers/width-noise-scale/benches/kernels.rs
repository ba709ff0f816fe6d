//! Cost of SGD on single examples and on batches.

use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use width_noise_scale::network::Network;
use width_noise_scale::tasks::Task;

const EXAMPLES: usize = 256;
const INPUTS: usize = 10;

fn epochs(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("width-noise-scale/epoch [2 flop-f32]");
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let [examples, _] = Task::Product.draw(INPUTS, [EXAMPLES, 1], &mut rng);
    let order: Vec<usize> = (0..EXAMPLES).collect();
    for width in [8, 128, 512] {
        let start = Network::<2>::random([INPUTS, width], 2.0, &mut rng);
        // Forward and back through the hidden layer, and three times through the output layer.
        let work = EXAMPLES * width * (2 * INPUTS + 3 * 2);
        group.throughput(Throughput::Elements(work as u64));
        for batch in [1, 16] {
            let mut network = start.clone();
            group.bench_function(format!("w={width}/B={batch}"), |bencher| {
                bencher.iter(|| network.learn(&examples, &order, batch, [1e-3; 2]));
            });
        }
    }
    group.finish();
}

criterion_group!(benches, epochs);
criterion_main!(benches);
