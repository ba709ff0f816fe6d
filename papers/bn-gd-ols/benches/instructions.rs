//! Instruction counts of the step that the experiments spend their time in.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use bn_gd_ols::descent::{Normalised, Run};
use bn_gd_ols::problem::Problem;
use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn setting() -> Run<Normalised> {
    let problem = Problem::dense(300, 100.0, &mut ChaCha8Rng::seed_from_u64(1));
    Run::new(Normalised::new(&problem, 1.0, problem.rate(3.0), 1.0))
}

#[library_benchmark]
#[bench::dense(args = (), setup = setting)]
fn steps(mut run: Run<Normalised>) {
    black_box(run.until(0.0, 1000));
}

library_benchmark_group!(name = kernels, benchmarks = steps);
main!(library_benchmark_groups = kernels);
