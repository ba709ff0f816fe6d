//! Tests of cells whose data are missing, damaged or changed.

use std::path::Path;
use std::time::Duration;

use harness_core::Outcome;
use harness_testkit::tempfile::tempdir;

use super::{TABLE, TABLE_SHA256, folder_with, put, write};
use crate::support::{engine, manifest, misbehave, plan, run};

#[test]
fn keys_cover_the_parsed_numbers_of_a_table() {
    let folder = tempdir().expect("a folder");
    let manifest = manifest(vec![misbehave(&["data"])]);
    let write = |format: &str, content: &str| {
        put(folder.path(), format, [8, 2], content);
        let own = folder.path().join("datasets/own");
        let meta = std::fs::read_to_string(own.join("meta.toml")).expect("it is there");
        let small = folder.path().join("datasets/small");
        std::fs::create_dir_all(&small).expect("it can be made");
        let meta = meta.replace("name = \"own\"", "name = \"small\"");
        std::fs::write(small.join("meta.toml"), meta).expect("it can be written");
        std::fs::write(small.join("t.csv"), content).expect("it can be written");
    };
    let rows = "1.5;a\n2.5;b\n".repeat(4);
    write("table", &format!("x;kind\n{rows}"));
    assert_eq!(run(folder.path(), &manifest).1.ran, 1);
    assert_eq!(run(folder.path(), &manifest).1.cached, 1);
    write(
        "table",
        &format!("x;kind\n{}", rows.replace('b', "c").replace("2.5", "3.5")),
    );
    assert_eq!(run(folder.path(), &manifest).1.ran, 1);
}

#[test]
fn cells_are_skipped_without_optional_data_and_fail_on_damaged_data() {
    let folder = folder_with("small", "", Some(TABLE));
    let optional = "optional = true\nremedy = \"get it\"";
    write(folder.path(), "absent", optional, None);
    write(folder.path(), "damaged", "", Some("1\n"));
    let manifest = manifest(vec![misbehave(&["absent-data", "damaged-data", "data"])]);
    let (table, summary) = run(folder.path(), &manifest);
    assert_eq!((summary.ran, summary.skipped, summary.failed), (3, 1, 1));
    let [absent, damaged, data] = table.runs() else {
        panic!("three cells");
    };
    assert!(matches!(&absent.outcome, Outcome::Skipped { reason } if reason.contains("get it")));
    assert!(matches!(&damaged.outcome, Outcome::Failed { message } if message.contains("t.csv")));
    assert_eq!(data.records.scalars["extra"].to_bits(), 2.5_f64.to_bits());
    assert_eq!(run(folder.path(), &manifest).1.cached, 1);

    // Once the data are present, the skipped cell runs.
    write(folder.path(), "absent", optional, Some(TABLE));
    let planned = plan(&engine(folder.path()), &manifest);
    assert_eq!(planned.misses().count(), 2);
    assert_eq!(run(folder.path(), &manifest).1.skipped, 0);
}

#[test]
fn cells_that_lack_their_data_are_expected_to_take_no_time() {
    const MINUTE: Duration = Duration::from_mins(1);
    let folder = folder_with("small", "", Some(TABLE));
    let optional = "optional = true\nremedy = \"get it\"";
    let manifest = manifest(vec![misbehave(&["absent-data", "data"])]);

    for (table, cells_to_run) in [(None, 1), (Some(TABLE), 2)] {
        write(folder.path(), "absent", optional, table);
        let mut planned = plan(&engine(folder.path()), &manifest);
        planned.assume(&|_| Some(MINUTE));
        assert_eq!(planned.estimate(1).cpu, cells_to_run * MINUTE);
        planned.set_estimates(|_| Some(2 * MINUTE));
        assert_eq!(planned.estimate(1).cpu, cells_to_run * 2 * MINUTE);
    }
}

/// Applies `change` after planning the cell that reads `small`. Returns its outcome and whether it was cached.
fn changed_after_planning(folder: &Path, change: impl FnOnce()) -> (Outcome, bool) {
    let manifest = manifest(vec![misbehave(&["data"])]);
    let engine = engine(folder);
    let planned = plan(&engine, &manifest);
    change();
    let stop = std::sync::atomic::AtomicBool::new(false);
    let options = harness_scheduler::Options::new(&stop);
    let execution = engine.execute(&planned, &options).expect("it runs");
    let (table, _) = crate::support::split(execution);
    let outcome = table.runs()[0].outcome.clone();
    (outcome, !crate::support::engine(folder).store().is_empty())
}

#[test]
fn data_that_change_after_planning_are_never_stored_under_the_planned_key() {
    const OTHER: &str = "2,1,a,b\n1.5,0\n7.5,1\n";
    const OTHER_SHA256: &str = "76df387c74933d743a0299851d3d75cd2dc4bb2696a4919cfd2b29d4b3b3b22c";
    let replace_both = |folder: &Path| {
        let data = folder.join("datasets/small");
        let meta = std::fs::read_to_string(data.join("meta.toml")).expect("it is there");
        let meta = meta.replace(TABLE_SHA256, OTHER_SHA256);
        std::fs::write(data.join("meta.toml"), meta).expect("it can be written");
        std::fs::write(data.join("t.csv"), OTHER).expect("it can be written");
    };
    // As in a checkout, the file and its metadata change together.
    let folder = folder_with("small", "", Some(TABLE));
    let (outcome, stored) = changed_after_planning(folder.path(), || replace_both(folder.path()));
    assert!(matches!(outcome, Outcome::Failed { .. }), "{outcome:?}");
    assert!(!stored);
    // Without a declared digest, the one that entered the key is what counts.
    let undeclared = |content| {
        let optional = "optional = true\nremedy = \"none\"";
        let folder = folder_with("small", optional, content);
        let meta = folder.path().join("datasets/small/meta.toml");
        let text = std::fs::read_to_string(&meta).expect("it is there");
        let text = text.replace(&format!("sha256 = \"{TABLE_SHA256}\"\n"), "");
        std::fs::write(meta, text).expect("it can be written");
        folder
    };
    let folder = undeclared(Some(TABLE));
    let (outcome, stored) = changed_after_planning(folder.path(), || replace_both(folder.path()));
    assert!(matches!(outcome, Outcome::Failed { .. }), "{outcome:?}");
    assert!(!stored);
    let folder = undeclared(None);
    let (outcome, stored) = changed_after_planning(folder.path(), || replace_both(folder.path()));
    assert!(matches!(outcome, Outcome::Skipped { .. }), "{outcome:?}");
    assert!(!stored, "it came too late for this plan");
}
