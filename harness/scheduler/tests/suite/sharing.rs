//! Tests of set-ups shared between cells.

use std::sync::atomic::{AtomicBool, Ordering};

use harness_core::{Outcome, RunTable};
use harness_scheduler::{Options, Summary};
use harness_testkit::tempfile::tempdir;

use crate::support::{MADE, contest, engine, manifest, plan, split, threads};

/// Runs four methods on instances of the given sizes, and counts the instances built.
fn run(sizes: &[i64], share: bool) -> (RunTable, Summary, u64) {
    let folder = tempdir().expect("a folder");
    let engine = engine(folder.path());
    let manifest = manifest(vec![contest(sizes)]);
    let stop = AtomicBool::new(false);
    let options = Options {
        threads: threads(2),
        share,
        ..Options::new(&stop)
    };
    let before = MADE.load(Ordering::Relaxed);
    let execution = engine.execute(&plan(&engine, &manifest), &options);
    let (table, summary) = split(execution.expect("the store can be written"));
    (table, summary, MADE.load(Ordering::Relaxed) - before)
}

// A single test, because the instance counter is global.
#[test]
fn a_shared_set_up_is_built_once_and_changes_no_result() {
    let (shared, _, builds) = run(&[3, 1000], true);
    assert_eq!(builds, 4, "two sizes, two replicates");
    let (alone, _, builds) = run(&[3, 1000], false);
    assert_eq!(builds, 16, "one for each cell");
    assert_eq!(shared, alone);

    for (size, words) in [
        (-1, "no instance of this size"),
        (-2, "the instance collapsed"),
        (-3, "not among the set-up's `STREAMS`"),
    ] {
        let (table, summary, builds) = run(&[size], true);
        assert_eq!(
            (summary.failed, builds),
            (8, 2),
            "a failure fails each user"
        );
        for run in table.runs() {
            let Outcome::Failed { message } = &run.outcome else {
                panic!("{:?}", run.outcome);
            };
            assert!(message.contains(words), "{message}");
        }
    }
}
