//! Instruction counts of batches of alternating minimisation, on which the experiments spend their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use kit_nets::Targets;
use kit_training::Examples;
use online_altmin::network::{Network, Start, Units};
use online_altmin::training::{Method, Training};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn setting() -> Training<f32> {
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    let network = Network::random(vec![64, 32, 32, 10], Units::Relu, Start::Uniform, rng);
    Training::new(network, Method::Altmin, 0.01)
}

#[library_benchmark]
#[bench::altmin(args = (), setup = setting)]
fn batches(mut training: Training<f32>) {
    let (inputs, classes) = ([0.3; 64 * 32], [1; 32]);
    for _ in 0..black_box(20) {
        training.update(Examples {
            width: 64,
            inputs: &inputs,
            targets: Targets::Classes(&classes),
        });
    }
    black_box(training.network);
}

library_benchmark_group!(name = kernels, benchmarks = batches);
main!(library_benchmark_groups = kernels);
