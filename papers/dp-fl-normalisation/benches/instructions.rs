//! Instruction counts of a round of clients with quadratic losses, on which the experiments spend their
//! time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use dp_fl_normalisation::quadratics::{Packed, Quadratics};
use dp_fl_normalisation::server::{Bound, Clients};
use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};

fn setting() -> Packed {
    Packed::new(&Quadratics {
        dimension: 20,
        curvatures: vec![0.5; 4000],
        minimisers: vec![0.0; 4000],
    })
}

#[library_benchmark]
#[bench::two_hundred_clients(args = (), setup = setting)]
fn round(mut clients: Packed) {
    let bound = Bound::clip(black_box(1.0));
    black_box(clients.mean_message(&[1.0; 20], bound));
}

library_benchmark_group!(name = kernels, benchmarks = round);
main!(library_benchmark_groups = kernels);
