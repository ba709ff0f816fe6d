//! Instruction counts of steps of gradient descent, on which the experiments spend their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use mtl_finetuning_feature_reuse::diagonal::{Descent, Samples, finetuned};
use mtl_finetuning_feature_reuse::tasks::on_sphere;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn setting() -> Samples {
    let inputs = on_sphere(16, 400, &mut ChaCha8Rng::seed_from_u64(1));
    Samples {
        inputs,
        targets: vec![0.5; 16],
        curvature: 70.0,
    }
}

#[library_benchmark]
#[bench::finetuning(args = (), setup = setting)]
fn steps(samples: Samples) {
    let auxiliary = vec![0.2; 400];
    let descent = Descent::new(0.01, 0.0, 200);
    let start = finetuned(&auxiliary, 1e-3, 0.1);
    black_box(descent.train::<f32>(&samples, &start, &vec![0.0; 400]));
}

library_benchmark_group!(name = kernels, benchmarks = steps);
main!(library_benchmark_groups = kernels);
