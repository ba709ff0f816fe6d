//! Tests of writing a report to disk.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};
use std::thread;
use std::time::Duration;

use harness_core::claims::judge_at;
use harness_report::{
    Files, PROVENANCE_FILE, Provenance, Report, Verified, check_place, write_atomically,
};
use harness_testkit::tempfile::tempdir;

use crate::synthetic::{Made, SIZE, made, made_from, paper, rendered, runs};

/// The environment variable that gives the kill test's writer its folder.
const FOLDER: &str = "HARNESS_REPORT_KILL_TEST";

fn all_files(made: &Made) -> Files {
    let mut files = made.report.files();
    files.extend(made.files.clone());
    files
}

/// Every file under a folder, by relative path.
fn on_disk(folder: &Path) -> Files {
    let mut files = Files::new();
    for target in ["", "figures", "tables", "claims", "experiments"] {
        let Ok(entries) = fs::read_dir(folder.join(target)) else {
            continue;
        };
        for entry in entries {
            let path = entry.expect("an entry").path();
            if path.is_file() {
                let name = path
                    .strip_prefix(folder)
                    .expect("inside")
                    .display()
                    .to_string();
                files.insert(name, fs::read(&path).expect("readable"));
            }
        }
    }
    files
}

/// The first CSV file in a folder of the report.
fn names_in(made: &Made, folder: &str) -> String {
    let files = made.report.files();
    let mut names = files.into_keys().filter(|name| name.starts_with(folder));
    names.next().expect("there is one")
}

fn names(files: &Files) -> Vec<&str> {
    files.keys().map(String::as_str).collect()
}

#[test]
fn rendered_from_its_csv_files_a_report_has_the_same_bytes() {
    let made = made();
    let folder = tempdir().expect("a folder");
    made.report
        .write_with(folder.path(), &Files::new())
        .expect("written");
    let read = Report::read(folder.path()).expect("undamaged");
    assert_eq!(read.files(), made.report.files());
    let findings = judge_at(&made.manifest, SIZE, &read.measurements);
    let rendered = rendered(&made.manifest, SIZE, &read, &findings);
    assert_eq!(names(&rendered), names(&made.files));
    assert!(rendered == made.files, "a file differs");
}

#[test]
fn the_order_of_the_runs_does_not_matter() {
    let mut turned = runs(&paper());
    turned.reverse();
    turned.rotate_left(37);
    assert!(all_files(&made_from(turned)) == all_files(&made()));
}

#[test]
fn a_page_survives_a_change_of_case_in_its_id() {
    let (made, folder) = (made(), tempdir().expect("a folder"));
    let path = folder.path();
    made.report.write_with(path, &made.files).expect("written");
    let [new, old] = ["claims/C1.md", "claims/c1.md"].map(|name| path.join(name));
    fs::rename(&new, &old).expect("renamed");
    // Makes any file system resolve both names to the old file, as macOS does already.
    drop(std::os::unix::fs::symlink("c1.md", &new));
    made.report.write_with(path, &made.files).expect("written");
    assert!(on_disk(path) == all_files(&made));
}

#[test]
fn unchanged_files_are_left_alone_and_obsolete_ones_removed() {
    let made = made();
    let folder = tempdir().expect("a folder");
    let path = folder.path();
    let first = made.report.write_with(path, &made.files).expect("written");
    assert_eq!(first.written.len(), all_files(&made).len());
    // An earlier version had another figure, another table, another claim and another experiment.
    let copy = |from: &str, to: &str| fs::copy(path.join(from), path.join(to)).expect("copied");
    let (figure, table) = (names_in(&made, "figures/"), names_in(&made, "tables/"));
    copy(&figure, "figures/rates-old.csv");
    copy(&figure.replace(".csv", ".svg"), "figures/rates-old.svg");
    copy(&table, "tables/old.csv");
    copy("claims/C1.md", "claims/C99.md");
    copy("claims/C1.svg", "claims/C99.svg");
    copy("claims/C1.svg", "claims/C99-figure.svg");
    copy("experiments/rates.md", "experiments/old.md");
    let own = [
        "figures/own.svg",
        "figures/own.csv",
        "tables/own.csv",
        "claims/own.md",
        "claims/own.svg",
        "experiments/own.md",
        "NOTES.md",
        "data.csv",
        "package.json",
        PROVENANCE_FILE,
        "notes.txt",
    ];
    for name in own.into_iter().chain(["figures/.rates-old.csv.123.tmp"]) {
        fs::write(path.join(name), "old").expect("written");
    }
    // One of our figures that a user keeps under another name.
    copy(&figure.replace(".csv", ".svg"), "figures/kept.svg");
    fs::write(path.join("cells.csv"), "torn").expect("written");
    let second = made.report.write_with(path, &made.files).expect("written");
    assert_eq!(second.written, ["cells.csv"]);
    assert_eq!(
        second.removed,
        [
            "claims/C99-figure.svg",
            "claims/C99.md",
            "claims/C99.svg",
            "experiments/old.md",
            "figures/.rates-old.csv.123.tmp",
            "figures/rates-old.csv",
            "figures/rates-old.svg",
            "tables/old.csv"
        ]
    );
    let mut expected = all_files(&made);
    for name in own {
        expected.insert(name.into(), b"old".to_vec());
    }
    let kept = expected[&figure.replace(".csv", ".svg")].clone();
    expected.insert("figures/kept.svg".into(), kept);
    assert_eq!(names(&on_disk(path)), names(&expected));
    assert!(on_disk(path) == expected);
}

#[test]
fn a_place_that_cannot_be_written_is_named() {
    let folder = tempdir().expect("a folder");
    let blocked = folder.path().join("blocked");
    fs::write(&blocked, "a file, not a folder").expect("written");
    let error = made()
        .report
        .write_with(&blocked, &Files::new())
        .expect_err("not a folder");
    assert!(
        error.to_string().ends_with("blocked is not a folder"),
        "{error}"
    );
    let error = check_place(&blocked.join("below")).expect_err("no folder can be there");
    assert!(
        error.to_string().ends_with("blocked is not a folder"),
        "{error}"
    );
}

#[test]
fn a_folder_of_somebody_elses_is_refused_and_left_as_it_is() {
    let made = made();
    let folder = tempdir().expect("a folder");
    for name in ["NOTES.md", "figures/own.svg", "claims.csv", "tables/x.csv"] {
        let target = folder.path().join(name.replace(['/', '.'], "-"));
        let file = target.join(name);
        fs::create_dir_all(file.parent().expect("a folder")).expect("a new folder");
        fs::write(&file, "mine").expect("written");
        let error = made
            .report
            .write_with(&target, &made.files)
            .expect_err("it is not ours");
        assert!(error.to_string().contains("and no report"), "{error}");
        assert_eq!(fs::read(&file).expect("it is there"), b"mine");
        let entries = fs::read_dir(&target).expect("readable");
        assert_eq!(entries.count(), 1);
    }
    // Files left by desktop programs and killed processes are ignored.
    let target = folder.path().join("new");
    fs::create_dir_all(target.join("figures")).expect("a new folder");
    fs::write(target.join(".DS_Store"), "x").expect("written");
    fs::write(target.join(".claims.csv.77.tmp"), "x").expect("written");
    made.report
        .write_with(&target, &made.files)
        .expect("it was as good as empty");
    assert!(!target.join(".claims.csv.77.tmp").exists());
    assert!(target.join(".DS_Store").exists());
}

#[test]
#[cfg(unix)]
fn a_link_is_not_followed() {
    use std::os::unix::fs::symlink;
    let made = made();
    let folder = tempdir().expect("a folder");
    let elsewhere = folder.path().join("elsewhere");
    fs::create_dir(&elsewhere).expect("a new folder");
    let whole = folder.path().join("whole");
    symlink(&elsewhere, &whole).expect("a link");
    let below = folder.path().join("below");
    fs::create_dir(&below).expect("a new folder");
    symlink(&elsewhere, below.join("figures")).expect("a link");
    for target in [whole, below] {
        let error = made
            .report
            .write_with(&target, &made.files)
            .expect_err("a link");
        assert!(error.to_string().contains("is a link"), "{error}");
    }
    assert_eq!(fs::read_dir(&elsewhere).expect("readable").count(), 0);
}

/// Threads can simulate processes, because the lock belongs to the open folder handle.
#[test]
fn two_writers_of_one_folder_end_with_the_report_of_one() {
    let versions = versions();
    let folder = tempdir().expect("a folder");
    thread::scope(|scope| {
        for made in &versions {
            scope.spawn(|| {
                for _ in 0..20 {
                    let written = made.report.write_with(folder.path(), &made.files);
                    written.expect("nobody else's temporary file is touched");
                }
            });
        }
    });
    let found = on_disk(folder.path());
    assert!(versions.iter().any(|made| all_files(made) == found));
}

#[test]
fn a_file_written_alone_clears_what_a_killed_writer_left_of_it() {
    let folder = tempdir().expect("a folder");
    let path = folder.path().join("history.csv");
    for left in [".history.csv.1.tmp", ".other.csv.1.tmp", ".history.csv.tmp"] {
        fs::write(folder.path().join(left), "torn").expect("written");
    }
    assert!(write_atomically(&path, b"x").expect("written"));
    assert!(!write_atomically(&path, b"x").expect("it is there"));
    let left = on_disk(folder.path());
    assert_eq!(
        names(&left),
        [".history.csv.tmp", ".other.csv.1.tmp", "history.csv"]
    );
}

#[test]
fn provenance_round_trips() {
    let provenance = Provenance {
        schema: 2,
        paper: "descent".into(),
        size: "quick".into(),
        command: "cargo reproduce".into(),
        revision: "0123abcd".into(),
        dirty: true,
        source_digest: "beef".into(),
        toolchain: "rustc 1.95.0".into(),
        target: "x86_64-unknown-linux-gnu".into(),
        cpu: "a processor".into(),
        jobs: 2,
        cells: 160,
        experiment_seconds: BTreeMap::from([("rates".to_owned(), 2.5)]),
        verified: None,
    };
    let folder = tempdir().expect("a folder");
    provenance.write(folder.path()).expect("written");
    let mut read = Provenance::read(folder.path()).expect("undamaged");
    assert_eq!(read, provenance);
    read.verified = Some(Verified {
        source_digest: "cafe".into(),
        revision: "4567".into(),
        cells: 12,
        of: 160,
    });
    read.write(folder.path()).expect("written");
    let read = Provenance::read(folder.path()).expect("undamaged");
    assert!(read.stands_for("beef") && read.stands_for("cafe"));
    assert!(!read.stands_for("") && !provenance.stands_for("cafe"));
}

/// Two versions of a report that differ in every CSV file, in the page and in the figures.
fn versions() -> [Made; 2] {
    let few = runs(&paper())
        .into_iter()
        .filter(|run| run.cell.replicate != 1);
    [made(), made_from(few.collect())]
}

#[test]
#[ignore = "run by another test, which kills it"]
fn write_for_ever() {
    let Some(folder) = std::env::var_os(FOLDER) else {
        return;
    };
    let versions = versions();
    loop {
        for made in &versions {
            let written = made.report.write_with(Path::new(&folder), &made.files);
            written.expect("written");
        }
    }
}

#[test]
fn killed_while_writing_a_report_has_only_whole_files() {
    let versions = versions();
    let [first, second] = [all_files(&versions[0]), all_files(&versions[1])];
    let folder = tempdir().expect("a folder");
    let path = folder.path();
    let mut leftovers = 0;
    for instant in 0..24 {
        versions[0]
            .report
            .write_with(path, &versions[0].files)
            .expect("written");
        let mut writer = Command::new(std::env::current_exe().expect("this test"))
            .args(["--exact", "files::write_for_ever", "--ignored", "--quiet"])
            .env(FOLDER, path)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("a process");
        // Wait until it starts writing: its first change replaces the first version with the second.
        while fs::read(path.join("claims.csv")).is_ok_and(|bytes| bytes == first["claims.csv"]) {
            thread::yield_now();
        }
        thread::sleep(Duration::from_micros(170 * instant));
        writer.kill().expect("killed");
        writer.wait().expect("gone");
        for (name, bytes) in on_disk(path) {
            if Path::new(&name).extension().is_some_and(|end| end == "tmp") {
                leftovers += 1;
                continue;
            }
            let whole = first.get(&name) == Some(&bytes) || second.get(&name) == Some(&bytes);
            assert!(whole, "{name} is torn");
        }
    }
    versions[1]
        .report
        .write_with(path, &versions[1].files)
        .expect("written");
    assert_eq!(names(&on_disk(path)), names(&second));
    assert!(on_disk(path) == second);
    println!("{leftovers} kills left a temporary file");
}
