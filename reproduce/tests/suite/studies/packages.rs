//! Cached runs are not reused after a change of their packages, unless a check or the user clears them.

use super::isolation::{python, write};
use super::observing::{ALL_CACHED, beside, run_with};
use super::scripts::{calls, shell};
use super::{RUN, assert_contains, page};
use crate::own_programs::Folder;

/// Creates a study that never repeats, and whose method `a` is worse by the library's `PENALTY`.
fn study_with_library() -> Folder {
    let folder = python("import library\nloss += library.PENALTY * (method == 'a')");
    install(&folder, 0);
    folder
}

fn install(folder: &Folder, penalty: u32) {
    let text =
        format!("import os; os.environ.get('SLURM_JOB_ID'); dict(os.environ)\nPENALTY = {penalty}");
    write(folder, "../site-packages/library.py", &text);
}

/// Runs a command with the library installed, and returns its exit code and all that it prints.
fn with_library(folder: &Folder, arguments: &[&str]) -> (Option<i32>, String) {
    let mut command = folder.command(arguments);
    command.env("PYTHONPATH", beside(folder, "site-packages"));
    let output = command.output().expect("the program starts");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    (output.status.code(), text)
}

#[test]
#[ignore = "needs Python"]
fn an_upgrade_that_cannot_be_checked_stops_the_study_until_it_is_cleaned() {
    let folder = study_with_library();
    assert_contains(&with_library(&folder, &RUN).1, &["hold? Yes"]);

    install(&folder, 100);
    let (code, messages) = with_library(&folder, &RUN);
    assert_eq!(code, Some(2), "{messages}");
    assert_contains(
        &messages,
        &[
            "library.py` changed",
            "clean study --root study`",
            "--allow-mixed",
        ],
    );
    let (code, messages) = with_library(&folder, &["--root", "study", "check"]);
    assert!(
        code == Some(1) && messages.contains("library.py"),
        "{messages}"
    );

    folder.succeed(&["clean", "study", "--root", "study"]);
    assert_contains(&with_library(&folder, &RUN).1, &["hold? No"]);
}

#[test]
#[ignore = "needs Python"]
fn an_accepted_upgrade_stays_accepted_until_the_next_one() {
    let folder = study_with_library();
    with_library(&folder, &RUN);
    install(&folder, 10);

    for arguments in [&[&RUN[..], &["--allow-mixed"]].concat(), &RUN[..]] {
        assert_contains(
            &with_library(&folder, arguments).1,
            &[ALL_CACHED, "hold? Yes"],
        );
    }
    install(&folder, 100);
    assert_eq!(with_library(&folder, &RUN).0, Some(2));
}

#[test]
#[ignore = "needs Python"]
fn another_session_stops_nothing() {
    let folder = study_with_library();
    let packages = beside(&folder, "site-packages");
    let run = |id| {
        run_with(
            &folder,
            &[
                ("PYTHONPATH", &packages),
                ("SLURM_JOB_ID", id),
                ("WINDOW", id),
            ],
        )
    };
    run("1");
    folder.write("plot.py", "");
    assert_contains(&run("2"), &[ALL_CACHED, "hold? Yes"]);
}

#[test]
fn cleaning_a_study_removes_only_its_own_runs() {
    let folder = shell("echo loss $loss", &[]);
    page(&folder);
    let before = calls(&folder);
    let other = "study/runs/script-runs/study-two-0123456789abcdef/.run.lock";
    write(&folder, other, "");

    let cleaned = folder.succeed(&["--root", "study", "clean", "study"]);
    assert_contains(&cleaned, &["11 runs of scripts"]);
    assert!(folder.path().join(other).exists());
    page(&folder);
    assert_eq!(calls(&folder), 2 * before);
}

#[test]
fn merged_results_bring_their_runs_and_inputs() {
    let folder = shell("cat level >/dev/null; echo loss $loss", &[]);
    folder.write("level", "1");
    page(&folder);
    std::fs::rename(folder.path().join("study/runs"), beside(&folder, "cache")).expect("a cache");
    folder.succeed(&["--root", "study", "merge", &beside(&folder, "cache")]);
    assert_contains(&run_with(&folder, &[]), &[ALL_CACHED, "hold? Yes"]);
    folder.write("level", "2");
    assert_contains(&run_with(&folder, &[]), &["10 because `level` changed"]);
}

#[test]
fn results_whose_runs_were_deleted_are_not_trusted() {
    let folder = shell("echo loss $loss", &[]);
    page(&folder);
    std::fs::remove_dir_all(folder.path().join("study/runs/script-runs")).expect("a folder");

    let (code, _, messages) = folder.run(&RUN);
    assert!(
        code == Some(2) && messages.contains("are gone"),
        "{messages}"
    );
    let kept = folder.succeed(&[&RUN[..], &["--allow-mixed"]].concat());
    assert_contains(&kept, &["hold? Yes"]);
}

#[test]
#[ignore = "needs Python"]
fn a_copy_at_another_depth_has_the_same_packages() {
    let folder = study_with_library();
    with_library(&folder, &RUN);
    let deeper = beside(&folder, "one/two/three");
    std::fs::create_dir_all(&deeper).expect("a new folder");
    let mut copy = std::process::Command::new("cp");
    let copied = copy.arg("-Rp").arg(folder.path()).arg(&deeper).status();
    assert!(copied.is_ok_and(|it| it.success()));

    let root = format!("{deeper}/halving/study");
    let run = || with_library(&folder, &["--root", &root, "run"]).1;
    assert_contains(&run(), &["hold? Yes"]);
    install(&folder, 100);
    assert_contains(&run(), &["library.py` changed"]);
}
