//! Instructions of the denoiser, on which the experiments spend their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use sa_solver::denoisers::{Denoiser, Erroneous, Errors};
use sa_solver::mixture::Mixture;

fn setting() -> (Mixture, Vec<f64>) {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let mixture = Mixture::draw(4, [0.1, 0.4], &mut rng);
    (mixture, Mixture::standard_normal().quantiles(4000))
}

#[library_benchmark]
#[bench::four_components(args = (), setup = setting)]
fn denoise((mixture, x): (Mixture, Vec<f64>)) {
    let mut rng = ChaCha8Rng::seed_from_u64(2);
    let mut out = vec![0.0; x.len()];
    Erroneous::draw(&mixture, Errors::All, &mut rng).denoise(0.0, &x, &mut out);
    black_box(out);
}

library_benchmark_group!(name = kernels, benchmarks = denoise);
main!(library_benchmark_groups = kernels);
