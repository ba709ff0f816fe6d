//! A study writes to a user's file only if it has seen its own run change it, and never drops the only copy.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use super::compiled_code::with_frames;
use super::isolation::{python, write};
use super::observing::{beside, run_with};
use super::scripts::shell;
use super::{RUN, assert_contains, read};
use crate::own_programs::Folder;
use crate::world::files;

/// Returns the copy that a command has named.
fn named_copy(output: &str) -> &str {
    let copy = output.split('`').find(|it| it.contains("/originals/"));
    copy.unwrap_or_else(|| panic!("no copy is named: {output}"))
}

fn is_cached(folder: &Folder, contents: &str) -> bool {
    let cached = files(&folder.path().join("study/runs/script-runs/originals"));
    cached.values().any(|it| it == contents.as_bytes())
}

#[test]
fn a_named_file_that_changes_stops_the_study_with_a_remedy() {
    for (target, name) in [("table", "table"), ("model-$1.partial", "model-a.partial")] {
        let body = format!("sleep 0.02; echo $$ >$DISK/{target}; echo loss $loss");
        let folder = shell(&body, &[]);
        let name = format!("../disk/{name}");
        write(&folder, &name, "mine");
        let run = || run_with(&folder, &[("DISK", &beside(&folder, "disk"))]);
        let output = run();
        assert_contains(&output, &[&format!("your file `{name}`")]);
        assert_ne!(read(&folder, &name), "mine");

        // No later command drops the copy.
        folder.succeed(&["--root", "study", "clean"]);
        let remedy = output.split('`').find(|it| it.contains("cp -p"));
        let status = Command::new("sh").arg("-c").args(remedy).status();
        assert!(status.is_ok_and(|it| it.success()));
        assert_eq!(read(&folder, &name), "mine");

        fs::remove_file(folder.path().join(&name)).expect("a file");
        fs::remove_dir_all(folder.path().join("study/runs")).expect("a cache");
        assert_contains(&run(), &["hold? Yes"]);
        folder.write("train.sh", &(read(&folder, "train.sh") + "\n"));
        let output = run();
        assert_contains(&output, &["0 cached, 10 to run", "hold? Yes"]);
        assert!(!output.contains("/originals/"), "{output}");
    }
}

#[test]
fn a_file_that_only_a_configuration_names_keeps_a_copy_even_in_a_verification() {
    let script = "sleep 0.02; echo $$ >$(cut -d= -f2 paths.cfg); echo loss $loss";
    let folder = shell(script, &[]);
    write(&folder, "../disk/table", "mine");
    folder.write(
        "paths.cfg",
        &format!("out={}", beside(&folder, "disk/table")),
    );
    assert_eq!(read(&folder, named_copy(&run_with(&folder, &[]))), "mine");

    folder.write("../disk/table", "mine again");
    folder.run(&["--root", "study", "verify"]);
    assert!(is_cached(&folder, "mine again"));
}

#[test]
fn the_checkpoint_of_another_job_is_left_alone() {
    // A write to a path that the study cannot see stands for the job, which saves during every run.
    let body =
        ": $DISK 'last.ckpt'; echo $$ >$(cat job); echo $$ >${CALLS}-latest; echo loss $loss";
    let folder = shell(body, &[]);
    write(&folder, "../disk/last.ckpt", "epoch 0");
    folder.write("job", &beside(&folder, "disk/last.ckpt"));
    let mut command = folder.command(&["--root", "study", "run", "--jobs", "1"]);
    let output = command
        .env("DISK", beside(&folder, "disk"))
        .output()
        .expect("it starts");

    let messages = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{messages}");
    assert_eq!(
        read(&folder, "../disk/last.ckpt"),
        read(&folder, "../calls-latest")
    );
    assert_eq!(read(&folder, named_copy(&messages)), "epoch 0");
}

#[test]
#[ignore = "needs Python"]
fn a_change_after_a_saving_call_is_not_undone() {
    let folder = python(
        "import ctypes, frames; path = open('where').read() + '/table'; frames.write_table(path)\n\
         ctypes.CDLL(None).system(f'echo other job >{path}'.encode())",
    );
    write(&folder, "../disk/table", "mine");
    let output = with_frames(&folder)();
    assert_eq!(read(&folder, "../disk/table"), "other job\n");
    assert_eq!(read(&folder, named_copy(&output)), "mine");
}

#[test]
#[ignore = "needs Python"]
fn the_next_command_settles_what_a_killed_one_has_left() {
    let folder = python(
        "import frames; disk = open('where').read(); open(os.path.join(disk, 'token')).read()\n\
         if os.path.exists(disk + '/fuse'): frames.write_table(disk + '/table'); os.kill(os.getppid(), 9)",
    );
    for name in ["token", "table", "fuse"] {
        write(&folder, &format!("../disk/{name}"), name);
    }
    let run = with_frames(&folder);
    run();
    assert_eq!(read(&folder, "../disk/table"), "new");
    assert!(is_cached(&folder, "token"));

    fs::remove_file(beside(&folder, "disk/fuse")).expect("a file");
    assert_contains(&run(), &["table` has been restored", "hold? Yes"]);
    assert_eq!(read(&folder, "../disk/table"), "table");
    assert!(!is_cached(&folder, "token"));
}

#[test]
#[ignore = "needs Python"]
fn a_script_is_stopped_before_it_overwrites_a_file_without_a_copy() {
    let folder = python("import frames; frames.write_table(open('where').read() + '/table')");
    let contents = "mine\n".repeat(1 << 20);
    write(&folder, "../disk/table", &contents);
    drop(with_frames(&folder));
    let output = Command::new("sh")
        .args([
            "-c",
            "ulimit -f 2048; exec \"$@\"",
            "sh",
            env!("CARGO_BIN_EXE_reproduce"),
        ])
        .args(RUN)
        .current_dir(folder.path())
        .env("PYTHONPATH", beside(&folder, "site-packages"))
        .env("XDG_CACHE_HOME", env!("CARGO_TARGET_TMPDIR"))
        .output()
        .expect("it starts");
    assert_contains(
        &String::from_utf8_lossy(&output.stderr),
        &["could not be copied"],
    );
    assert!(read(&folder, "../disk/table") == contents);
}

#[test]
#[ignore = "needs Python"]
fn what_a_child_or_an_update_destroys_has_a_copy_with_the_same_permissions() {
    for statement in [
        "import subprocess; subprocess.run(['rm', '-r', disk])",
        "os.system(f'true >\"{disk}/my table\"')",
        "open(disk + '/my table', 'r+').write('next')",
    ] {
        let folder = python(&format!("disk = open('where').read()\n{statement}"));
        write(&folder, "../disk/my table", "mine");
        let file = beside(&folder, "disk/my table");
        fs::set_permissions(file, Permissions::from_mode(0o640)).expect("a file");
        let output = with_frames(&folder)();

        let copy = named_copy(&output);
        assert_eq!(read(&folder, copy), "mine");
        assert_eq!(
            fs::metadata(copy).expect("a copy").permissions().mode() & 0o777,
            0o640
        );
        assert_eq!(
            output.contains("hold? Yes"),
            statement.contains("r+"),
            "{output}"
        );
    }
}

#[test]
#[ignore = "needs Python"]
fn a_file_that_replaces_the_output_of_a_killed_run_keeps_a_copy() {
    let folder = python(
        "disk = open('where').read(); open(disk + '/best', 'w').write('new')\n\
         if os.path.exists(disk + '/fuse'): os.kill(os.getppid(), 9)",
    );
    write(&folder, "../disk/fuse", "");
    let run = with_frames(&folder);
    run();
    fs::remove_file(beside(&folder, "disk/fuse")).expect("a file");
    folder.write("../disk/best", "trained by hand");

    let output = run();
    assert_contains(&output, &["hold? Yes"]);
    assert_eq!(read(&folder, named_copy(&output)), "trained by hand");
}

#[test]
#[ignore = "needs Linux and Python"]
fn what_another_job_writes_before_or_during_a_saving_call_is_kept() {
    let start = "import ctypes, frames; path = os.path.join(open('where').read(), 'table')\n\
                 wait = f'until grep -q other {path}; do sleep 0.01; done'\n\
                 job = lambda sign: ctypes.CDLL(None).system(f'(echo other job {sign}{path} &); {wait}'.encode())\n";
    for (script, contents) in [
        ("job('>>'); frames.write_table(path)", "mine other job\n"),
        ("frames.export(path, lambda: job('>'))", "other job\n"),
    ] {
        let folder = python(&format!("{start}{script}"));
        write(&folder, "../disk/table", "mine ");
        drop(with_frames(&folder));
        let package = read(&folder, "../site-packages/frames.py");
        folder.write(
            "../site-packages/frames.py",
            &(package + "\ndef export(file, wait): os.fspath(file); wait()"),
        );
        let mut command = folder.command(&["--root", "study", "run", "--jobs", "1"]);
        let output = command
            .env("PYTHONPATH", beside(&folder, "site-packages"))
            .output();
        assert!(output.is_ok_and(|it| !it.status.success()), "{script}");
        assert_eq!(read(&folder, "../disk/table"), contents);
    }
}
