//! Instruction counts of gradients, with and without batch normalisation, and of a Hessian–vector
//! product.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_numerics::random::unit;
use harness_numerics::real::Real;
use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use kit_nets::{Activation, Network, Normalisation, Tangents, Targets, Workspace};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const ROWS: usize = 32;

/// A network with its parameters and a batch.
struct Setting<T> {
    network: Network<T>,
    parameters: Vec<T>,
    inputs: Vec<T>,
    classes: Vec<u32>,
}

fn setting<T: Real>(normalised: bool) -> Setting<T> {
    let mut network = Network::dense(&[64, 64, 32, 10], Activation::Tanh);
    if normalised {
        let floor = T::from_f64(1e-5);
        network = network.normalised(
            Normalisation {
                floor,
                affine: true,
            },
            false,
        );
    }
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let inputs = (0..ROWS * 64).map(|_| T::from_f64(unit(&mut rng)));
    Setting {
        inputs: inputs.collect(),
        classes: (0..ROWS as u32).map(|row| row % 10).collect(),
        parameters: network.normal(1.0, &mut rng),
        network,
    }
}

fn gradients<T: Real>(setting: Setting<T>) -> Vec<T> {
    let mut workspace = Workspace::default();
    let mut gradient = vec![T::ZERO; setting.parameters.len()];
    for _ in 0..20 {
        setting.network.add_gradient(
            black_box(&setting.parameters),
            &setting.inputs,
            Targets::Classes(&setting.classes),
            T::ONE,
            &mut workspace,
            &mut gradient,
        );
    }
    gradient
}

#[library_benchmark]
#[bench::plain(args = (false), setup = setting)]
#[bench::normalised(args = (true), setup = setting)]
fn double(setting: Setting<f64>) -> Vec<f64> {
    gradients(setting)
}

#[library_benchmark]
#[bench::plain(args = (false), setup = setting)]
fn single(setting: Setting<f32>) -> Vec<f32> {
    gradients(setting)
}

#[library_benchmark]
#[bench::plain(args = (false), setup = setting)]
#[bench::normalised(args = (true), setup = setting)]
fn curvature(setting: Setting<f64>) -> Vec<f64> {
    let (mut workspace, mut tangents) = (Workspace::default(), Tangents::default());
    let mut product = vec![0.0; setting.parameters.len()];
    for _ in 0..10 {
        setting.network.hessian_product(
            black_box(&setting.parameters),
            &setting.parameters,
            &setting.inputs,
            Targets::Classes(&setting.classes),
            1.0,
            &mut workspace,
            &mut tangents,
            &mut product,
        );
    }
    product
}

library_benchmark_group!(name = kernels, benchmarks = [double, single, curvature]);
main!(library_benchmark_groups = kernels);
