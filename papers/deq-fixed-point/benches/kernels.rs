//! Cost of an evaluation of the cell, and of Anderson acceleration's linear solve.

use std::array::from_fn;
use std::hint::black_box;

use deq_fixed_point::frames::{Frames, Scenes};
use deq_fixed_point::lanes::LANES;
use deq_fixed_point::network::Network;
use deq_fixed_point::solvers::{HISTORY, solve_for_ones};
use faer::linalg::solvers::Solve;
use faer::{Col, Mat, Side};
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

fn solves(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("deq-fixed-point/eight systems of order 6");
    group.throughput(Throughput::Elements(LANES as u64));
    let matrix = Mat::from_fn(HISTORY, HISTORY, |i, j| 1.0 / (1 + i.abs_diff(j)) as f64);
    let lanes = from_fn(|i| from_fn(|j| [matrix[(i, j)]; LANES]));
    group.bench_function("fixed order", |bencher| {
        bencher.iter(|| solve_for_ones(&mut black_box(lanes), HISTORY));
    });
    let ones = Col::<f64>::ones(HISTORY);
    let solve = |()| matrix.llt(Side::Lower).map(|factor| factor.solve(&ones));
    group.bench_function("faer", |bencher| bencher.iter(|| [(); LANES].map(solve)));
    group.finish();
}

criterion_group!(benches, cell, solves);
criterion_main!(benches);
