//! Tests that the index files of a large store find every result, and are never trusted over the segments.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use harness_core::RunTable;
use harness_core::manifest::Manifest;
use harness_core::size::PerSize;
use harness_scheduler::Store;
use harness_testkit::tempfile::{TempDir, tempdir};

use crate::support::{engine, manifest, only_segment, plan, run, run_with, walk};

/// Enough runs, each with a segment of its own, for an index file.
const RUNS: u32 = 40;

/// Returns a paper with two cells for each replicate.
fn paper(replicates: u32) -> Manifest {
    let mut manifest = manifest(vec![walk()]);
    manifest.experiments[0].replicates = PerSize::same(replicates);
    manifest
}

fn index_files(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder.join("runs/index"))
        .into_iter()
        .flatten();
    entries
        .map(|entry| entry.expect("an entry").path())
        .collect()
}

/// Returns a store with one index file, and the results that it holds.
fn indexed_store() -> (TempDir, RunTable) {
    let folder = tempdir().expect("a folder");
    for replicates in 1..RUNS {
        assert_eq!(run(folder.path(), &paper(replicates)).1.ran, 2);
    }
    let (table, _) = run(folder.path(), &paper(RUNS));
    assert_eq!(index_files(folder.path()).len(), 1);
    (folder, table)
}

/// Flips a bit of the last record in the first segment. Returns the segment's file.
fn damage_first_segment(folder: &Path) -> File {
    let path = only_segment(folder);
    let mut bytes = fs::read(&path).expect("a segment");
    *bytes.last_mut().expect("a record") ^= 1;
    fs::write(&path, bytes).expect("it can be written");
    File::open(path).expect("a segment")
}

fn damage_keeping_the_time(folder: &Path) {
    let time = fs::metadata(only_segment(folder)).and_then(|file| file.modified());
    let file = damage_first_segment(folder);
    file.set_modified(time.expect("a time"))
        .expect("the old time");
}

#[test]
fn files_are_merged_as_the_store_grows_and_keep_results_and_estimates() {
    let folder = tempdir().expect("a folder");
    for replicates in 1..=3 * RUNS {
        assert_eq!(run(folder.path(), &paper(replicates)).1.ran, 2);
    }
    assert_eq!(index_files(folder.path()).len(), 1);

    let larger = paper(3 * RUNS + 1);
    let estimates = || {
        let engine = engine(folder.path());
        let plan = plan(&engine, &larger);
        let jobs = plan.jobs().iter();
        jobs.map(|job| (job.is_hit(), job.estimate))
            .collect::<Vec<_>>()
    };
    let indexed = estimates();
    fs::remove_dir_all(folder.path().join("runs/index")).expect("it was there");
    assert_eq!(indexed, estimates());
    assert!(indexed.iter().all(|(_, estimate)| estimate.is_some()));
}

#[test]
fn a_damaged_or_unfinished_index_file_loses_no_result() {
    let (folder, table) = indexed_store();
    let path = index_files(folder.path()).remove(0);
    let intact = fs::read(&path).expect("an index file");

    for position in (0..intact.len()).step_by(211) {
        let mut flipped = intact.clone();
        flipped[position] ^= 1;
        for bytes in [&flipped, &intact[..position]] {
            fs::remove_dir_all(folder.path().join("runs/index")).expect("it was there");
            fs::create_dir(folder.path().join("runs/index")).expect("a new folder");
            fs::write(&path, bytes).expect("it can be written");

            let (found, summary) = run(folder.path(), &paper(RUNS));
            assert_eq!(summary.ran, 0, "byte {position}");
            assert_eq!(found, table, "byte {position}");
        }
    }
}

#[test]
fn a_changed_or_removed_segment_overrides_the_index() {
    let (folder, table) = indexed_store();
    let file = damage_first_segment(folder.path());
    file.set_modified(std::time::UNIX_EPOCH)
        .expect("a new time");
    fs::remove_file(folder.path().join("runs/segments/000002.log")).expect("it was there");
    assert_eq!(engine(folder.path()).store().damages().len(), 1);

    let (found, summary) = run(folder.path(), &paper(RUNS));
    assert_eq!((summary.ran, summary.damaged), (3, 0));
    assert_eq!(found, table);
}

#[test]
fn damage_that_keeps_the_time_is_found_on_reading_and_costs_one_run() {
    let (folder, table) = indexed_store();
    damage_keeping_the_time(folder.path());
    assert!(
        engine(folder.path()).store().damages().is_empty(),
        "not scanned"
    );

    let (found, summary) = run(folder.path(), &paper(RUNS));
    assert_eq!((summary.ran, summary.damaged), (1, 1));
    assert_eq!(found, table);

    // The first of these indexes the segments again, and the second reads the damage from the index.
    for _ in 0..2 {
        assert_eq!(
            engine(folder.path()).store().damages()[0].path,
            only_segment(folder.path())
        );
    }
    assert_eq!(run(folder.path(), &paper(RUNS)).1.ran, 0);
}

#[test]
fn merging_replaces_a_result_whose_damage_kept_the_time() {
    let ((folder, table), (other, _)) = (indexed_store(), indexed_store());
    damage_keeping_the_time(folder.path());

    let engine = engine(folder.path());
    let merged = engine
        .merge(&other.path().join("runs"), false)
        .expect("it merges");
    assert_eq!(merged.taken, 1);
    let (found, summary) = run_with(&engine, &paper(RUNS));
    assert_eq!((found, summary.ran), (table, 0));
}

#[test]
fn cleaning_removes_the_index_but_no_other_file() {
    let (folder, _) = indexed_store();
    let notes = folder.path().join("runs/index/notes.txt");
    fs::write(&notes, "mine").expect("it can be written");

    Store::clean(&folder.path().join("runs")).expect("it can be cleaned");
    assert!(engine(folder.path()).store().is_empty());
    assert_eq!(index_files(folder.path()), [notes]);
}
