//! The time of one leaderboard cell, for two baselines.

use harness_tools::criterion::{Criterion, criterion_group, criterion_main};

/// Runs one cell of the leaderboard: the set-up, the tuning trials and the final run.
fn cell(method: &str) {
    let axes = [
        ("method", method),
        ("problem", "cancer-delay-1"),
        ("budget", "2000"),
    ];
    let run = harness_testkit::run(&decentralised::RACE, "leaderboard", &axes);
    assert_eq!(run.outcome, harness_cell::Outcome::Done);
}

fn cells(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("decentralised/cell");
    group.sample_size(10);
    for method in ["mspd-journal", "gossip-descent"] {
        group.bench_function(method, |bencher| bencher.iter(|| cell(method)));
    }
    group.finish();
}

criterion_group!(benches, cells);
criterion_main!(benches);
