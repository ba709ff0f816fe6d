//! Instruction counts of the triangular products that the experiments spend their time in.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use benign_overfitting_time_series::interpolation::wishart_factor;
use benign_overfitting_time_series::matrices::Lower;
use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const ORDER: usize = 128;

fn setting() -> Vec<f64> {
    wishart_factor(ORDER, 2 * ORDER, 1.0, &mut ChaCha8Rng::seed_from_u64(1))
}

#[library_benchmark]
#[bench::white(args = (), setup = setting)]
fn inverse(factor: Vec<f64>) {
    black_box(Lower::new(&factor, ORDER).inverse_gram(&factor));
}

library_benchmark_group!(name = kernels, benchmarks = inverse);
main!(library_benchmark_groups = kernels);
