//! Instruction counts of updates, on which the experiments spend most of their time.

#![allow(missing_docs, reason = "written by the benchmark macros")]
#![allow(unreachable_pub, reason = "written by the benchmark macros")]
#![allow(unused_qualifications, reason = "written by the benchmark macros")]
#![allow(clippy::pedantic, reason = "written by the benchmark macros")]
#![allow(clippy::exit, reason = "written by the benchmark macros")]

use std::hint::black_box;

use harness_tools::gungraun::{self, library_benchmark, library_benchmark_group, main};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use self_similar_epochs::arrangements::{Arrangement, Examples};
use self_similar_epochs::associations::Instance;
use self_similar_epochs::embeddings::{Embeddings, Update};

fn setting() -> (Embeddings, Vec<Update>) {
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    let Instance { associations, .. } = Instance::blocks(200, 4, 80, rng);
    let order = ChaCha8Rng::seed_from_u64(2);
    let examples = Examples::new(&associations, Arrangement::Coordinated, 1000, order);
    let updates = examples
        .take(1000)
        .map(|example| Update::new(example, &associations, rng))
        .collect();
    (Embeddings::random([200; 2], 10, rng), updates)
}

#[library_benchmark]
#[bench::one_embedding(args = (), setup = setting)]
fn updates((mut embeddings, updates): (Embeddings, Vec<Update>)) {
    embeddings.learn(&updates, black_box(0.2), false);
    black_box(embeddings);
}

library_benchmark_group!(name = kernels, benchmarks = updates);
main!(library_benchmark_groups = kernels);
