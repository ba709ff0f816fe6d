//! Instruction counts of both passes over a batch, on which the experiments spend their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use time_variable_dnn::network::{Kind, Layers, Network, Passes};

fn setting() -> Network<f32> {
    let steps = vec![1.0 / 60.0; 60];
    let mut network = Network::new((Kind::Resnet, 0.5), Layers::Plain, [64, 10, 10], steps);
    network.draw(Layers::Plain, &mut ChaCha8Rng::seed_from_u64(1));
    network
}

#[library_benchmark]
#[bench::resnet(args = (), setup = setting)]
fn passes(network: Network<f32>) {
    let mut passes = Passes::default();
    for _ in 0..20 {
        network.forward(&[0.3; 64 * 25], &mut passes);
        network.backward(&[0.1; 10 * 25], &mut passes);
    }
    black_box(passes.gradient);
}

library_benchmark_group!(name = kernels, benchmarks = passes);
main!(library_benchmark_groups = kernels);
