//! Instruction counts of steps of a fit, on which the experiments spend their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use gnn_scm::graph::{Query, Shape};
use gnn_scm::law::Truth;
use gnn_scm::maxmin::{Model, Quantity};
use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn setting() -> (Model, Truth) {
    let query = Query::new(Shape::Napkin, false, false);
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    let truth = Truth::draw(&query, rng);
    let push = (Quantity::Effect, 1.0);
    (Model::new(&query, (4, 6), push, 100, rng), truth)
}

#[library_benchmark]
#[bench::napkin(args = (), setup = setting)]
fn steps((mut model, truth): (Model, Truth)) {
    (0..20).for_each(|_| model.step(&truth.law));
    black_box(model);
}

library_benchmark_group!(name = kernels, benchmarks = steps);
main!(library_benchmark_groups = kernels);
