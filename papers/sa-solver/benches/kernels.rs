//! Cost of the exact denoiser of a mixture.

use harness_tools::criterion::{Criterion, Throughput, criterion_group, criterion_main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use sa_solver::denoisers::{Denoiser, Erroneous, Errors};
use sa_solver::mixture::Mixture;

const PARTICLES: usize = 4000;

fn denoisers(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("sa-solver/denoiser [1 exp]");
    let x = Mixture::standard_normal().quantiles(PARTICLES);
    let mut out = x.clone();
    for components in [4, 8] {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let mixture = Mixture::draw(components, [0.1, 0.4], &mut rng);
        group.throughput(Throughput::Elements((components * PARTICLES) as u64));
        for (name, errors) in [("exact", Errors::None), ("with errors", Errors::All)] {
            let denoiser = Erroneous::draw(&mixture, errors, &mut rng);
            group.bench_function(format!("K={components}/{name}"), |bencher| {
                bencher.iter(|| denoiser.denoise(0.0, &x, &mut out));
            });
        }
    }
    group.finish();
}

criterion_group!(benches, denoisers);
criterion_main!(benches);
