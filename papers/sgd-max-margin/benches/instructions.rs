//! Instructions of the kernel that nearly every experiment of the paper spends its time in.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use sgd_max_margin::data::{Change, Instance, SETS, planted};
use sgd_max_margin::descent::{Descent, Order, Sampler};
use sgd_max_margin::losses::Loss;

fn setting() -> (Descent, Sampler) {
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    let set = Instance::new(planted([6, 6, 8], [0.5, 2.0], rng), Change::None, rng);
    let sets = vec![set.expect("separable"); SETS];
    let sampler = Sampler::new(Order::WithReplacement, 8, 1, rng.clone());
    (Descent::new(&sets, vec![vec![0.0; 6]; SETS]), sampler)
}

#[library_benchmark]
#[bench::eight(args = (), setup = setting)]
fn sample_steps((mut descent, mut sampler): (Descent, Sampler)) {
    descent.advance(&mut sampler, Loss::Logistic, &[0.05; SETS], black_box(1000));
    black_box(descent.loss(0, Loss::Logistic));
}

library_benchmark_group!(name = kernels, benchmarks = sample_steps);
main!(library_benchmark_groups = kernels);
