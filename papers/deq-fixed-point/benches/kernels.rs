//! Cost of an evaluation of the cell.

use deq_fixed_point::frames::{Frames, Scenes};
use deq_fixed_point::lanes::LANES;
use deq_fixed_point::network::Network;
use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn cell(criterion: &mut Criterion) {
    // Each parameter is multiplied once for each pixel of each frame.
    let mut group = criterion.benchmark_group("deq-fixed-point/cell [2 flop-f32]");
    for (pixels, channels) in [(24, 6), (32, 8)] {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let frames: Frames<f32> = Frames::draw(&Scenes::new(pixels, 0.1, 24.0), LANES, &mut rng);
        let network: Network<f32> = Network::random(channels, &mut rng);
        let [state, mut next] = [(); 2].map(|()| network.state(pixels));
        let products = network.parameters.len() * pixels * LANES;
        group.throughput(Throughput::Elements(products as u64));
        group.bench_function(format!("n={pixels} c={channels}"), |bencher| {
            bencher.iter(|| network.step(&frames, &state, &mut next));
        });
    }
    group.finish();
}

criterion_group!(benches, cell);
criterion_main!(benches);
