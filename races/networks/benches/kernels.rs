//! SOAP's fixed-order QR factorisation against faer's, which is optimised only for `f64` here.

#![expect(
    clippy::inline_always,
    reason = "the included kernel is compiled for wider vectors"
)]

#[path = "../src/baselines/qr.rs"]
#[cfg_attr(
    test,
    expect(
        unused_imports,
        reason = "a benchmark omits the module's test functions"
    )
)]
mod qr;

use faer::MatRef;
use harness_numerics::normal::normal_vector;
use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};

fn orthogonal_factor(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("networks/orthogonal factor");
    for n in [32, 128] {
        let double = normal_vector(&mut kit_race::seeded(1, 0), 1.0, n * n);
        let single: Vec<f32> = double.iter().map(|entry| *entry as f32).collect();
        let mut householder = qr::Householder::new(n);
        group.throughput(Throughput::Elements(n.pow(3) as u64));
        group.bench_function(format!("n={n}/fixed order, f32"), |bencher| {
            bencher.iter(|| householder.orthonormalise(&mut single.clone()));
        });
        group.bench_function(format!("n={n}/faer, f64"), |bencher| {
            bencher.iter(|| MatRef::from_row_major_slice(&double, n, n).qr().compute_Q());
        });
    }
    group.finish();
}

criterion_group!(benches, orthogonal_factor);
criterion_main!(benches);
