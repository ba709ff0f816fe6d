//! A full disk and a read-only folder: one clear message, nothing damaged.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::process::{Command, Output};

use crate::world::{World, assert_same_files, copy_program, files};

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_full_disk_is_one_message_and_harms_nothing() {
    let world = World::new();
    let run = ["run", "sgd-max-margin", "--size", "smoke", "--quiet"];
    world.run(&[&run[..], &["--replicates", "3"]].concat());
    let before = files(&world.path().join("runs/segments"));
    assert!(!before.is_empty(), "the first run stored something");
    for number in 0..50 {
        let path = world.path().join(format!("runs/segments/{number:06}.log"));
        if !path.exists() {
            symlink("/dev/full", &path).expect("a link");
        }
    }
    let errors = world.fail(1, &[&run[..], &["--replicates", "4"]].concat());
    assert_eq!(errors.lines().count(), 1, "{errors}");
    assert!(errors.contains("the disk is full"), "{errors}");
    for (name, bytes) in before {
        let now = fs::read(world.path().join("runs/segments").join(&name)).expect("still there");
        assert!(now == bytes, "{name} has changed");
    }
}

/// Runs a command with the permissions of another user.
fn as_another_user(world: &World, arguments: &[&str]) -> Output {
    let folder = world.path();
    fs::set_permissions(folder, fs::Permissions::from_mode(0o755)).expect("own folder");
    let binary = folder.join("reproduce");
    copy_program(&binary);
    // Only root may change the user. Any other owner takes the permissions of others for a while.
    let script = r#"[ "$(id -u)" = 0 ] && exec setpriv --reuid=65534 --regid=65534 --clear-groups "$@"
        chmod -R u=o .; "$@"; code=$?; chmod -R u+rwX .; exit $code"#;
    let mut shell = Command::new("sh");
    shell
        .args(["-c", script, "sh"])
        .arg(&binary)
        .args(arguments);
    // With this variable, the program would look for its sources in a checkout that the other user may not read.
    shell.env_remove("CARGO_MANIFEST_DIR");
    shell.current_dir(folder).output().expect("a shell starts")
}

#[test]
fn another_users_segment_is_left_alone_and_the_next_is_taken() {
    let world = World::new();
    let segments = world.path().join("runs/segments");
    fs::create_dir_all(&segments).expect("a new folder");
    let theirs = segments.join("000001.log");
    fs::write(&theirs, "").expect("written");
    fs::set_permissions(&theirs, fs::Permissions::from_mode(0o600)).expect("own file");
    for folder in [segments.as_path(), &world.path().join("runs")] {
        fs::set_permissions(folder, fs::Permissions::from_mode(0o777)).expect("own folder");
    }
    fs::create_dir(world.path().join("out")).expect("a new folder");
    let out = fs::Permissions::from_mode(0o777);
    fs::set_permissions(world.path().join("out"), out).expect("own folder");
    let run = ["run", "sgd-max-margin", "--size", "smoke", "--out", "out"];
    let output = as_another_user(&world, &run);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(
        errors.contains("000001.log") && errors.contains("Permission denied"),
        "{errors}"
    );
    assert!(segments.join("000002.log").exists(), "{errors}");
    assert!(
        world.path().join("out/sgd-max-margin/README.md").exists(),
        "{errors}"
    );
}

#[test]
fn reports_that_cannot_be_written_are_found_out_before_anything_is_run() {
    let world = World::new();
    for (name, mode) in [("runs", 0o777), ("out", 0o755)] {
        let folder = world.path().join(name);
        fs::create_dir(&folder).expect("a new folder");
        fs::set_permissions(folder, fs::Permissions::from_mode(mode)).expect("own folder");
    }
    let run = ["run", "sgd-max-margin", "--size", "smoke", "--out", "out"];
    let output = as_another_user(&world, &run);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{errors}");
    assert!(
        errors.starts_with("error: --out out: Permission denied"),
        "{errors}"
    );
}

#[test]
fn what_only_reads_works_where_nothing_may_be_written() {
    let world = World::new();
    world.quick_report("sgd-max-margin");
    let run = ["run", "sgd-max-margin", "--size", "smoke"];
    world.run(&run);
    let out = world.path().join("out");
    fs::create_dir(&out).expect("a new folder");
    fs::set_permissions(&out, fs::Permissions::from_mode(0o777)).expect("own folder");
    let before = files(&world.path().join("runs"));
    for arguments in [
        &["compare", "quick", "smoke"][..],
        &["status"],
        &["show", "sgd-max-margin/rates", "--cells", "--size", "smoke"],
        &["export", "sgd-max-margin", "out/export", "--size", "smoke"],
        &[&run[..], &["--out", "out"]].concat(),
    ] {
        let output = as_another_user(&world, arguments);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(0), "{arguments:?}: {errors}");
    }
    assert!(out.join("sgd-max-margin/README.md").exists());
    assert_same_files(&before, &files(&world.path().join("runs")));
}

#[test]
fn a_report_that_cannot_be_written_is_refused_before_anything_is_run() {
    let world = World::new();
    symlink("/gone/scratch", world.path().join("scratch")).expect("a link");
    let errors = world.fail(1, &["run", "sgd-max-margin", "--size", "smoke"]);
    assert_eq!(errors.lines().count(), 1, "{errors}");
    assert!(errors.contains("scratch is a dangling link"), "{errors}");
}

/// A file size limit simulates a disk that fills up after some cells are stored.
#[test]
fn cells_that_end_when_the_store_is_full_are_kept_elsewhere() {
    let world = World::new();
    let binary = env!("CARGO_BIN_EXE_reproduce");
    let run = "run adagrad-norm --size smoke --replicates 24 --jobs 2 --quiet";
    let script = format!("ulimit -f 200; TMPDIR=. exec \"$0\" {run}");
    let mut shell = Command::new("sh");
    let output = shell
        .args(["-c", &script, binary])
        .current_dir(world.path())
        .output();
    let output = output.expect("sh runs");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{errors}");
    assert!(errors.contains("could not be cached"), "{errors}");
    let words = errors.split('`');
    let spare = words
        .clone()
        .find(|word| word.contains("cells-"))
        .expect("a folder");
    let merged = world.succeed(&["merge", spare]);
    assert!(!merged.contains(": 0 results"), "{merged}");
}

#[test]
fn a_read_only_folder_is_one_message() {
    let world = World::new();
    let folder = world.path();
    // A user with read-only access.
    let output = as_another_user(&world, &["run", "--size", "smoke", "--quiet"]);
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{errors}");
    assert_eq!(errors.lines().count(), 1, "{errors}");
    assert!(
        errors.contains("the result cache cannot be written"),
        "{errors}"
    );
    assert!(!folder.join("runs").exists(), "nothing was made");
}
