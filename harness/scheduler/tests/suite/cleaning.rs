//! Tests that cleaning removes exactly what was requested.

use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;

use harness_scheduler::{Cleaned, Identity, Options, Store};
use harness_testkit::tempfile::tempdir;

use crate::support::{engine, manifest, only_segment, plan, run, run_with, split, walk};

#[test]
fn cleaning_everything_leaves_an_empty_store() {
    let folder = tempdir().expect("a folder");
    let manifest = manifest(vec![walk()]);
    let runs = folder.path().join("runs");
    let nothing = Store::clean(&runs).expect("there is nothing");
    assert_eq!(nothing, Cleaned::default());
    run(folder.path(), &manifest);
    std::fs::create_dir(runs.join("snapshots")).expect("it can be made");
    let key = "7".repeat(64);
    // A truncated snapshot, temporary files of a dead and a live process, and unrelated files.
    for (name, content) in [
        (key.clone(), "snapshot, torn"),
        (format!("{key}.4294967294.tmp"), ""),
        (format!("{key}.{}.tmp", std::process::id()), "snap"),
        ("leftover".to_owned(), "snapshot"),
        ("8".repeat(64), "a poem"),
    ] {
        let path = runs.join("snapshots").join(name);
        std::fs::write(path, content).expect("it can be written");
    }
    let bytes = std::fs::metadata(only_segment(folder.path()))
        .expect("it is there")
        .len();
    let cleaned = Store::clean(&runs).expect("it can be cleaned");
    let expected = Cleaned {
        removed: 4,
        snapshots: 2,
        bytes,
        ..Cleaned::default()
    };
    assert_eq!(cleaned, expected);
    let left = std::fs::read_dir(runs.join("snapshots")).expect("it is there");
    assert_eq!(
        left.count(),
        3,
        "a living process's and two that are not ours"
    );
    assert!(engine(folder.path()).store().is_empty());
    assert_eq!(run(folder.path(), &manifest).1.ran, 4);
}

#[test]
fn results_of_an_earlier_version_stay_until_the_cells_have_run_again() {
    let folder = tempdir().expect("a temporary folder");
    let manifest = manifest(vec![walk()]);
    run(folder.path(), &manifest);
    let runs = folder.path().join("runs");
    let jobs = plan(&engine(folder.path()), &manifest);
    let unfinished = jobs.jobs()[1..].iter().map(|job| Identity::from(&job.cell));
    // No key is live, as after a change to the paper.
    let cleaned = Store::clean_stale(&runs, |_| false, &unfinished.collect());
    let cleaned = cleaned.expect("it can be cleaned");
    assert_eq!((cleaned.kept, cleaned.removed), (3, 1));
}

#[test]
fn stale_records_and_second_copies_go_and_live_ones_stay() {
    let folder = tempdir().expect("a folder");
    let runs = folder.path().join("runs");
    let live = manifest(vec![walk()]);
    // Two processes ran the same cells, and a third ran cells that are no longer in the manifest.
    let (a, b) = (engine(folder.path()), engine(folder.path()));
    let (table, _) = run_with(&a, &live);
    run_with(&b, &live);
    drop((a, b));
    let mut stale = live.clone();
    stale.experiments[0].axes.insert(
        "steps".into(),
        harness_core::size::PerSize::same(vec![50.into()]),
    );
    run(folder.path(), &stale);
    let engine = engine(folder.path());
    assert_eq!(engine.store().papers_by_key().len(), 8);
    let keys: Vec<_> = plan(&engine, &live)
        .jobs()
        .iter()
        .map(|job| job.key)
        .collect();
    let cleaned = Store::clean_stale(&runs, |key| keys.contains(key), &BTreeSet::new())
        .expect("it can be cleaned");
    assert_eq!((cleaned.kept, cleaned.removed), (4, 8));
    assert!(cleaned.bytes > 0);
    let (again, summary) = run(folder.path(), &live);
    assert_eq!((again, summary.cached), (table, 4));
    let segments = std::fs::read_dir(runs.join("segments")).expect("it is there");
    assert_eq!(segments.count(), 1);
    // An engine opened before the clean-up reruns the cells that it can no longer find.
    let stop = AtomicBool::new(false);
    let planned = plan(&engine, &live);
    let (_, summary) = split(
        engine
            .execute(&planned, &Options::new(&stop))
            .expect("it runs"),
    );
    assert_eq!(summary.interrupted, 0);
}

#[test]
fn foreign_files_are_kept_whatever_their_name() {
    let folder = tempdir().expect("a folder");
    let manifest = manifest(vec![walk()]);
    let segments = folder.path().join("runs/segments");
    std::fs::create_dir_all(&segments).expect("it can be made");
    let long = "a log of something else, longer than a header";
    let mine = [
        ("000001.log", "short"),
        ("000002.log", long),
        ("mail.log", long),
    ];
    for (name, content) in mine {
        std::fs::write(segments.join(name), content).expect("it can be written");
    }
    #[cfg(unix)]
    std::os::unix::fs::symlink("/no/such/file", segments.join("000003.log")).expect("a link");
    let (table, summary) = run(folder.path(), &manifest);
    assert_eq!((table.runs().len(), summary.ran), (4, 4));
    let cleaned = Store::clean(&folder.path().join("runs")).expect("it can be cleaned");
    assert_eq!((cleaned.removed, cleaned.foreign), (4, 1));
    for (name, content) in mine {
        let now = std::fs::read_to_string(segments.join(name)).expect("it is there");
        assert_eq!(now, content, "{name}");
    }
}

#[test]
fn a_segment_in_use_is_left_alone() {
    let folder = tempdir().expect("a folder");
    let runs = folder.path().join("runs");
    let live = manifest(vec![walk()]);
    let writing = engine(folder.path());
    run_with(&writing, &live);
    let cleaned = Store::clean(&runs).expect("it can be cleaned");
    assert_eq!((cleaned.in_use, cleaned.removed), (1, 0));
    drop(writing);
    assert_eq!(run(folder.path(), &live).1.cached, 4);
}
