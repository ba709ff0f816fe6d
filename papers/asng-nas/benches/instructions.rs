//! Instructions of an iteration on the toy problem, on which the experiments spend their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use asng_nas::distribution::Distribution;
use asng_nas::search::{Method, Search};
use asng_nas::toy::Toy;
use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn setting() -> (Toy, Search, ChaCha8Rng) {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let toy = Toy::new(&[5; 30], 0, &mut rng);
    let distribution = Distribution::new(&[5; 30], 0, None);
    (toy, Search::new(distribution, Method::Adaptive, 1.0), rng)
}

#[library_benchmark]
#[bench::thirty_variables(args = (), setup = setting)]
fn iterations((mut toy, mut search, mut rng): (Toy, Search, ChaCha8Rng)) {
    let mut pair = search.distribution.pair();
    for _ in 0..black_box(100) {
        search.distribution.draw(&mut pair, &mut rng);
        toy.learn(&pair, &mut rng);
        search.distribution.draw(&mut pair, &mut rng);
        let losses = toy.losses(&pair, &mut rng);
        search.learn(&pair, losses);
    }
    black_box(search.step_size());
}

library_benchmark_group!(name = kernels, benchmarks = iterations);
main!(library_benchmark_groups = kernels);
