//! Instruction counts of an epoch of SGD, on which the experiments spend their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use width_noise_scale::network::Network;
use width_noise_scale::tasks::{Examples, Task};

fn setting() -> (Network<2>, Examples) {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let [examples, _] = Task::Product.draw(8, [128, 1], &mut rng);
    (Network::random([8, 128], 2.0, 1.0, &mut rng), examples)
}

#[library_benchmark]
#[bench::single_examples(args = (), setup = setting)]
fn epoch((mut network, examples): (Network<2>, Examples)) {
    let order: Vec<usize> = (0..128).collect();
    black_box(network.learn(&examples, &order, 1, [1e-3; 2]));
    black_box(network);
}

library_benchmark_group!(name = kernels, benchmarks = epoch);
main!(library_benchmark_groups = kernels);
