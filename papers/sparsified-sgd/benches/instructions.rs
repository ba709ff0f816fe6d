//! Instruction counts of top-k selection and of a network's gradient.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_numerics::random::{standard_normal, unit};
use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use kit_tables::Labelled;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use sparsified_sgd::cluster::Gradients;
use sparsified_sgd::networks::FusedClassifier;
use sparsified_sgd::selection::Selector;

fn normals(count: usize) -> Vec<f64> {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    (0..count).map(|_| standard_normal(&mut rng)).collect()
}

#[library_benchmark]
#[bench::one_percent(args = (100_000), setup = normals)]
fn selection(values: Vec<f64>) -> Vec<u32> {
    let mut chosen = Vec::new();
    Selector::new().select(black_box(&values), 1000, &mut chosen);
    chosen
}

fn digits() -> (FusedClassifier, Vec<f64>) {
    let mut rng = ChaCha8Rng::seed_from_u64(2);
    let rows = Labelled {
        width: 64,
        inputs: (0..8 * 64).map(|_| unit(&mut rng)).collect(),
        classes: (0..8).collect(),
    };
    (FusedClassifier::new(&rows, 32), normals(2410))
}

#[library_benchmark]
#[bench::digits(args = (), setup = digits)]
fn gradients((mut model, parameters): (FusedClassifier, Vec<f64>)) -> Vec<f64> {
    let mut out = vec![0.0; parameters.len()];
    for _ in 0..20 {
        let rows = [0, 1, 2, 3, 4, 5, 6, 7];
        model.add_gradient(black_box(&parameters), &rows, 0.1, &mut out);
    }
    out
}

library_benchmark_group!(name = kernels, benchmarks = [selection, gradients]);
main!(library_benchmark_groups = kernels);
