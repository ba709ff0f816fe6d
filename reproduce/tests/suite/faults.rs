//! Tests that file system errors give messages that name the cause.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::world::{World, assert_same_files, files};

/// Compiles the library that injects file system errors.
pub(crate) fn library(folder: &Path) -> PathBuf {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/suite/faults.c");
    let library = folder.join("faults.so");
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "-O1", "-o"]);
    let status = compiler.arg(&library).arg(source).arg("-ldl").status();
    assert!(status.expect("cc links Rust programs too").success());
    library
}

/// Runs with these injected faults, and returns the exit code and standard error.
fn run_with(world: &World, faults: &str) -> (Option<i32>, String) {
    let run = ["run", "sgd-max-margin", "--size", "smoke", "--quiet"];
    let mut command = world.command(&run);
    command.env("LD_PRELOAD", library(world.path()));
    let output = command.env("FAULTS", faults).output();
    let output = output.expect("the binary starts");
    let errors = String::from_utf8_lossy(&output.stderr).into_owned();
    (output.status.code(), errors)
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_file_system_without_locks_is_refused_with_the_remedy() {
    let world = World::new();
    // ENOSYS, ENOLCK, EOPNOTSUPP
    for error in ["38", "37", "95"] {
        let (code, errors) = run_with(&world, &format!("flock:{error}"));
        assert_eq!((code, errors.lines().count()), (Some(1), 1), "{errors}");
        let says = errors.contains("needs a file system with file locks (flock)");
        assert!(says && errors.contains("--store"), "{errors}");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_file_system_that_syncs_nothing_loses_nothing_that_was_finished() {
    let world = World::new();
    let (code, errors) = run_with(&world, "fdatasync:22 fsync:22");
    assert_eq!((code, errors.lines().count()), (Some(1), 1), "{errors}");
    assert!(errors.contains("(fsync): Invalid argument"), "{errors}");
    assert!(
        errors.contains("all finished cells were written"),
        "{errors}"
    );
    let plan = world.succeed(&["run", "sgd-max-margin", "--size", "smoke", "--plan"]);
    assert!(plan.contains(", 0 to run"), "{plan}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn with_few_threads_or_none_the_work_is_done_all_the_same() {
    let world = World::new();
    let folder = world.path().join("scratch/smoke");
    // No fault; then EAGAIN, from the first, the third and the sixth thread on
    let reports = ["", "thread:11:1", "thread:11:3", "thread:11:6"].map(|faults| {
        let (code, errors) = run_with(&world, faults);
        assert!(matches!(code, Some(0 | 1)) && errors.is_empty(), "{errors}");
        let report = files(&folder);
        fs::remove_dir_all(&folder).expect("a report");
        world.succeed(&["clean"]);
        report
    });
    for report in &reports[1..] {
        assert_same_files(&reports[0], report);
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_full_disk_does_not_keep_one_paper_from_being_cleaned() {
    let world = World::new();
    let plan = |slug: &str| world.succeed(&["run", slug, "--size", "smoke", "--plan"]);
    let bytes = || -> usize {
        let segments = files(&world.path().join("runs/segments"));
        segments.values().map(Vec::len).sum()
    };
    // The first segment has only the cleaned paper, and the second has both.
    world.run(&["run", "d-ladmm", "--size", "smoke", "--seed", "1"]);
    world.run(&["run", "d-ladmm", "sgd-max-margin", "--size", "smoke"]);
    let before = bytes();

    // ENOSPC for every write that could make a file longer.
    let mut clean = world.command(&["clean", "d-ladmm"]);
    clean.env("LD_PRELOAD", library(world.path()));
    let output = clean.env("FAULTS", "write:28").output();
    let output = output.expect("the binary starts");
    assert!(output.status.success(), "{output:?}");

    assert!(bytes() < before);
    assert!(plan("d-ladmm").contains(": 0 cached"));
    let output = world.run(&["run", "sgd-max-margin", "--size", "smoke"]);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(
        errors.contains(", 0 to run") && !errors.contains("damaged"),
        "{errors}"
    );
}
