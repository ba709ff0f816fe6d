//! Instruction counts of a sweep of PPRS, on which the experiments spend their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use pipeline_parallel_pprs::noise::fill_normal;
use pipeline_parallel_pprs::pprs::{Momentum, Pprs};
use pipeline_parallel_pprs::regression::{Error, Regression};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn setting() -> (Regression, Pprs, ChaCha8Rng) {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let regression = Regression::draw(Error::Largest, 200, 64, &mut rng);
    let run = Pprs::new(&[0.0; 64], 1e-3, 1e-3, Momentum::GROWING);
    (regression, run, rng)
}

#[library_benchmark]
#[bench::regression(args = (), setup = setting)]
fn sweeps((mut regression, mut run, mut rng): (Regression, Pprs, ChaCha8Rng)) {
    let mut noise = vec![0.0; 8 * 64];
    for _ in 0..black_box(20) {
        fill_normal(&mut rng, &mut noise);
        run.step(&mut regression, &noise);
    }
    black_box(run);
}

library_benchmark_group!(name = kernels, benchmarks = sweeps);
main!(library_benchmark_groups = kernels);
