//! Instruction counts of updates in training, on which the experiments spend their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use deq_fixed_point::frames::Scenes;
use deq_fixed_point::network::Network;
use deq_fixed_point::training::{Method, Training};
use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn setting() -> Training<f32> {
    let network: Network<f32> = Network::random(6, &mut ChaCha8Rng::seed_from_u64(1));
    Training::new(network, 24, Method::Deq.gradient(18))
}

#[library_benchmark]
#[bench::deq(args = (), setup = setting)]
fn updates(mut training: Training<f32>) {
    let scenes = Scenes::new(24, 0.1, 24.0);
    training.train(&scenes, 6, 20, 0.01, &mut ChaCha8Rng::seed_from_u64(2));
    black_box(training.gradient);
}

library_benchmark_group!(name = kernels, benchmarks = updates);
main!(library_benchmark_groups = kernels);
