//! `clean`, and other deletions, beside a running study.

use std::fs;

use super::isolation::write;
use super::scripts::{calls, shell};
use super::{page, read};
use crate::world::{files, json};

#[test]
fn clean_leaves_a_study_alone_while_it_repeats_a_run() {
    // The script itself cleans, once the file `armed` exists.
    let program = env!("CARGO_BIN_EXE_reproduce");
    let folder = shell(
        &format!(
            "top=${{CALLS%/*}}; if [ -e $top/armed ]; then rm $top/armed; \
             {program} --root $top/halving/study clean --json >$top/cleaned; fi; echo loss $loss"
        ),
        &[],
    );
    page(&folder);
    let before = calls(&folder);

    folder.write("../armed", "");
    page(&folder);
    let cleaned = json(&read(&folder, "../cleaned"));
    assert_eq!(
        (&cleaned["in_use"], &cleaned["script_runs"]),
        (&1.into(), &0.into())
    );
    // Only the check has run.
    assert_eq!(calls(&folder), before + 10);
}

#[test]
fn a_deleted_link_is_no_reason_to_copy_its_target() {
    let folder = shell("rm -f ../holiday; echo loss $loss", &[]);
    write(&folder, "../holiday/film.bin", "");
    let film = fs::File::create(folder.path().join("../holiday/film.bin"));
    film.and_then(|file| file.set_len(70_000_000))
        .expect("a sparse file");

    page(&folder);
    let cached = files(&folder.path().join("study/runs"));
    assert!(!cached.keys().any(|name| name.ends_with("film.bin")));
    assert!(folder.path().join("../holiday/film.bin").exists());
}
