//! Instruction counts of a round of local steps, on which the experiments spend their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use local_sgd_relu::data::Points;
use local_sgd_relu::local::Method;
use local_sgd_relu::network::{Unit, Wide};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn setting() -> (Points<f32>, Wide<f32>) {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let points = Points::shards(24, 10, &mut rng);
    (points, Wide::random(Unit::Relu, [10, 1, 256], &mut rng))
}

#[library_benchmark]
#[bench::two_layers(args = (), setup = setting)]
fn round((points, wide): (Points<f32>, Wide<f32>)) {
    let method = Method::plain(0.1, 100);
    let mut training = wide.train(method, points.examples(), 4);
    training.round();
    black_box(training.weights);
}

library_benchmark_group!(name = kernels, benchmarks = round);
main!(library_benchmark_groups = kernels);
