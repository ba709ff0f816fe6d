//! The time of each solver's set-up and first steps, which `just bench-compare` compares between commits.

use faer::{Col, Mat};
use harness_cell::Choices;
use harness_numerics::random::standard_normal;
use harness_tools::criterion::{Criterion, criterion_group, criterion_main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use example_solvers::problem::{Oracle, Problem};
use example_solvers::solvers::Solver;

/// `just bench` selects benchmarks by the paper's slug, so their names start with it.
const GROUP: &str = "my-paper/three-steps";

fn steps(criterion: &mut Criterion) {
    let mut rng = ChaCha8Rng::seed_from_u64(0);
    let problem = Problem {
        examples: Mat::from_fn(64, 2000, |_, _| 0.02 + 0.1 * standard_normal(&mut rng)),
        lambda: 0.001,
    };

    let mut group = criterion.benchmark_group(GROUP);
    for &(name, solver) in Solver::CHOICES {
        let step_size = matches!(solver, Solver::Tuned(_)).then_some(1.0);
        group.bench_function(name, |bencher| {
            bencher.iter(|| {
                let f = &mut Oracle::new(&problem, rng.clone());
                let mut x = Col::zeros(f.d);
                let mut step = solver.start(f, step_size).expect("it has its step size");
                (0..3).for_each(|_| step(f, &mut x));
                x
            });
        });
    }
    group.finish();
}

criterion_group!(benches, steps);
criterion_main!(benches);
