//! Benchmarks of the triangular products that dominate the experiments' running time.

use benign_overfitting_time_series::interpolation::wishart_factor;
use benign_overfitting_time_series::matrices::{Lower, gram};
use benign_overfitting_time_series::processes::{Process, whitening};
use faer::{MatRef, Side};
use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn triangles(criterion: &mut Criterion) {
    let name = "benign-overfitting-time-series/triangular product [2 flop]";
    let mut group = criterion.benchmark_group(name);
    for order in [96, 384, 1024] {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let factor = wishart_factor(order, order * order, 1.0, &mut rng);
        let coloured = whitening(&Process::Fractional(0.4).autocorrelations(order));
        // About order³/6 multiply-adds, ignoring the padding to panels.
        let work = (order * order * order / 6) as u64;
        group.throughput(Throughput::Elements(work));
        group.bench_function(format!("n={order}/solve"), |bencher| {
            bencher.iter(|| Lower::new(&factor, order).solve(&coloured, order));
        });
        group.bench_function(format!("n={order}/gram"), |bencher| {
            bencher.iter(|| gram(&factor, order));
        });
        let matrix = gram(&factor, order);
        group.bench_function(format!("n={order}/Cholesky"), |bencher| {
            bencher.iter(|| Lower::cholesky(&matrix, order).expect("positive definite"));
        });
        group.bench_function(format!("n={order}/Cholesky by faer"), |bencher| {
            let view = MatRef::from_column_major_slice(&matrix, order, order);
            bencher.iter(|| view.llt(Side::Lower).expect("positive definite"));
        });
        group.throughput(Throughput::Elements(2 * work));
        group.bench_function(format!("n={order}/inverse"), |bencher| {
            bencher.iter(|| Lower::new(&factor, order).inverse_gram(&coloured));
        });
    }
    group.finish();
}

criterion_group!(benches, triangles);
criterion_main!(benches);
