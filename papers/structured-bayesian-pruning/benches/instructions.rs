//! Instruction counts of training steps with noise on units, on which the experiments spend their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use structured_bayesian_pruning::noise::UnitNoise;
use structured_bayesian_pruning::training::Task;

const STEPS: u64 = 10;

fn task() -> Task {
    Task::random(&[64, 42, 21, 10], 160, STEPS)
}

#[library_benchmark]
#[bench::small(args = (), setup = task)]
fn unit_noise(task: Task) {
    let mut noise = UnitNoise::new(&task.network, -20.0, 0.01, 0.1);
    let mut rng = [1, 2].map(ChaCha8Rng::seed_from_u64);
    let mut weights = vec![0.1; task.network.parameters()];
    task.train(&mut weights, &mut noise, 1..=STEPS, &mut rng);
    black_box(weights);
}

library_benchmark_group!(name = kernels, benchmarks = unit_noise);
main!(library_benchmark_groups = kernels);
