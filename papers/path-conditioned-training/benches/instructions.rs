//! Instruction counts of training steps, on which the experiments spend their time, and of `PathCond`.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use kit_nets::Targets;
use kit_training::Examples;
use path_conditioned_training::criterion::Criterion;
use path_conditioned_training::network::{Initial, ReluNetwork};
use path_conditioned_training::training::{moons, steps_to_levels};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn network() -> ReluNetwork {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    ReluNetwork::random(&[2, 32, 32, 32, 32, 2], Initial::Uniform, 1.0, &mut rng)
}

#[library_benchmark]
#[bench::moons(args = (), setup = network)]
fn steps(network: ReluNetwork) {
    let (inputs, classes) = moons(100, &mut ChaCha8Rng::seed_from_u64(2));
    let examples = Examples {
        width: 2,
        inputs: &inputs,
        targets: Targets::Classes(&classes),
    };
    black_box(steps_to_levels(&network, examples, 0.01, &[1e-9], 10));
}

#[library_benchmark]
#[bench::moons(args = (), setup = network)]
fn path_cond(network: ReluNetwork) {
    black_box(Criterion::of(&network).path_cond());
}

library_benchmark_group!(name = kernels, benchmarks = [steps, path_cond]);
main!(library_benchmark_groups = kernels);
