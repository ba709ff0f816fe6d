//! Instruction counts of the layers that the search for zeros spends its time in.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use relu_prime_backprop::arithmetic::{Half, Inputs, affine};

#[library_benchmark]
#[bench::layer(vec![0.25; 64 * 32], vec![0.125; 32 * 32])]
fn half_layers(inputs: Vec<f32>, weights: Vec<f32>) {
    let (mut read, mut out) = (Inputs::default(), vec![0.0; 64 * 32]);
    for _ in 0..black_box(100) {
        read.read(&inputs, 32);
        affine(Half, &read, &weights, &[0.5; 32], &mut out);
    }
    black_box(out);
}

library_benchmark_group!(name = kernels, benchmarks = half_layers);
main!(library_benchmark_groups = kernels);
