//! Instruction counts of steps on a linear loop, on which the experiments spend most of their time.
#![allow(missing_docs, clippy::exit, reason = "benchmark macros")]
#![allow(clippy::pedantic, reason = "benchmark macros")]
#![allow(unreachable_pub, unused_qualifications, reason = "benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use rand::SeedableRng;
use randomized_telescopes::descent::{Descent, Random};
use randomized_telescopes::linear::{FREE, LinearLoop};
use randomized_telescopes::telescope::{Costs, Telescope};

fn setting() -> LinearLoop {
    LinearLoop::random(1.0, 24, &mut Random::seed_from_u64(1))
}

#[library_benchmark]
#[bench::telescope(args = (), setup = setting)]
fn steps(problem: LinearLoop) {
    let nested = true;
    let costs = Costs { last: 24, nested };
    let telescope = Telescope::geometric(1.5, &costs);
    let rng = [2, 3].map(Random::seed_from_u64);
    let mut descent = Descent::new(&problem, costs, FREE, telescope, rng);
    descent.step_sizes = [0.1, 0.0];
    for _ in 0..black_box(1000) {
        descent.step();
    }
    black_box(descent.x);
}

library_benchmark_group!(name = kernels, benchmarks = steps);
main!(library_benchmark_groups = kernels);
