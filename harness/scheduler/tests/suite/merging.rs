//! Tests that merging copies each result once, and only if it matches this build.

use std::collections::BTreeMap;
use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;

use harness_core::size::PerSize;
use harness_scheduler::{BuildFacts, Component, Merged, Options, Store};
use harness_testkit::tempfile::tempdir;

use crate::support::{
    FACTS, engine, engine_built_from, manifest, plan, run, run_with, split, walk,
};

#[test]
fn a_merged_store_gives_the_same_table_and_runs_nothing() {
    let (there, here) = (tempdir().expect("a folder"), tempdir().expect("a folder"));
    let manifest = manifest(vec![walk()]);
    let (table, summary) = run(there.path(), &manifest);
    let other = there.path().join("runs");
    let merge = || {
        let merged = engine(here.path()).merge(&other, false);
        merged.expect("both are readable")
    };
    let taken = Merged {
        taken: summary.ran,
        ..Merged::default()
    };
    assert_eq!(merge(), taken);
    let known = Merged {
        known: summary.ran,
        ..Merged::default()
    };
    assert_eq!(merge(), known);
    let (merged, again) = run_with(&engine(here.path()), &manifest);
    assert_eq!((merged, again.ran), (table, 0));
}

#[test]
fn results_of_another_compiler_are_left_out_unless_they_are_asked_for() {
    let (there, here) = (tempdir().expect("a folder"), tempdir().expect("a folder"));
    let manifest = manifest(vec![walk()]);
    let signed = |origin: &str| engine(there.path()).signed(origin.to_owned());
    let (table, summary) = run_with(&signed("old, on v2"), &manifest);
    let other = there.path().join("runs");
    // Cleaning rewrites all results and preserves their origins.
    Store::clean_stale(&other, |_| true, &BTreeSet::new()).expect("it can be cleaned");
    let facts = BuildFacts {
        toolchain: "another",
        ..FACTS
    };
    let engine = engine_built_from(here.path(), facts);
    let merge = |mixed| engine.merge(&other, mixed).expect("both are readable");
    let left_out = ("old, on v2".to_owned(), Component::Toolchain);
    assert_eq!(
        merge(false).foreign,
        BTreeMap::from([(left_out, summary.ran)])
    );
    assert!(engine.store().is_empty());

    assert_eq!(merge(true).taken, summary.ran);
    let mut planned = plan(&engine, &manifest);
    assert_eq!(planned.hits().count(), 0, "no hit is of another program");
    let origins = BTreeMap::from([("old, on v2".to_owned(), summary.ran)]);
    assert_eq!(engine.adopt(&mut planned), origins);
    let stop = AtomicBool::new(false);
    let executed = engine.execute(&planned, &Options::new(&stop));
    let (mixed, again) = split(executed.expect("it runs"));
    assert_eq!((mixed, again.ran), (table, 0));
}

#[test]
fn results_without_an_origin_are_reported_as_unknown() {
    let (there, here) = (tempdir().expect("a folder"), tempdir().expect("a folder"));
    let manifest = manifest(vec![walk()]);
    run(there.path(), &manifest);
    let facts = BuildFacts {
        toolchain: "another",
        ..FACTS
    };
    let engine = engine_built_from(here.path(), facts);
    let other = there.path().join("runs");
    let unnamed = "an unknown program".to_owned();
    let merged = engine.merge(&other, false).expect("both are readable");
    let (origin, _) = merged.foreign.keys().next().expect("another compiler");
    assert_eq!(*origin, unnamed);
    engine.merge(&other, true).expect("both are readable");
    let origins = engine.adopt(&mut plan(&engine, &manifest));
    assert_eq!(origins.keys().next(), Some(&unnamed));
}

#[test]
fn results_of_several_processors_are_one_store() {
    let (there, here) = (tempdir().expect("a folder"), tempdir().expect("a folder"));
    let mut more = walk();
    more.replicates = PerSize::same(3);
    let (few, more) = (manifest(vec![walk()]), manifest(vec![more]));
    run_with(&engine(there.path()).signed("on v4".to_owned()), &few);
    run_with(&engine(there.path()).signed("on v2".to_owned()), &more);
    let merged = engine(here.path()).merge(&there.path().join("runs"), false);
    assert_eq!(merged.expect("both are readable").taken, 6);
    assert_eq!(run(here.path(), &more).1.cached, 6);
}
