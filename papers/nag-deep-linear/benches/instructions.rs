//! Instruction counts of a step of training, on which the experiments spend their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use nag_deep_linear::descent::{Method, MomentumKind, Training};
use nag_deep_linear::start::{Architecture, Data};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn setting() -> Training {
    let method = Method {
        memory: MomentumKind::Nesterov,
        step_size: 0.1,
        momentum: 0.9,
    };
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let data = Data::draw(100.0, &mut rng);
    let network = Architecture::FullyConnected.network(&data, 3, 128, 1.0, &mut rng);
    Training::new(&network, method)
}

#[library_benchmark]
#[bench::fully_connected(args = (), setup = setting)]
fn steps(mut training: Training) {
    for _ in 0..black_box(100) {
        training.step();
    }
    black_box(training.residual);
}

library_benchmark_group!(name = kernels, benchmarks = steps);
main!(library_benchmark_groups = kernels);
