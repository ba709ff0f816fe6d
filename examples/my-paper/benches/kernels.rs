//! The time of one step.

use faer::{Col, Mat};
use harness_numerics::random::standard_normal;
use harness_tools::criterion::{Criterion, criterion_group, criterion_main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use example_paper::sgd::{Ridge, State};

/// `just bench` selects benchmarks by the paper's slug, so their names start with it.
const GROUP: &str = "my-paper/step";

fn step(criterion: &mut Criterion) {
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    let examples = Mat::from_fn(100, 1000, |_, _| 0.1 * standard_normal(&mut rng));
    let problem = Ridge::new(examples, Col::ones(1000), 0.01);
    let mut state = State::new(&problem);
    let mut group = criterion.benchmark_group(GROUP);
    group.bench_function("d=100", |bencher| {
        bencher.iter(|| state.step(&problem, 0.1, &mut rng));
    });
    group.finish();
}

criterion_group!(benches, step);
criterion_main!(benches);
