//! Files that earlier releases left on users' disks still work.
//!
//! `tests/released/README.md` describes the archives.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use harness_testkit::tempfile::{TempDir, tempdir};

use crate::world::{World, assert_same_files, files, json, repository};

/// Unpacks the files of a release's user into a folder.
fn unpack(version: &str, folder: &Path) {
    let archive = format!(
        "{}/tests/released/{version}.tar.gz",
        env!("CARGO_MANIFEST_DIR")
    );
    let mut tar = Command::new("tar");
    tar.args(["--strip-components=1", "-xzf", &archive]);
    let status = tar.current_dir(folder).status().expect("tar starts");
    assert!(status.success(), "{archive}");
}

#[test]
fn variants_of_an_earlier_release_stay_until_they_have_run_again() {
    let world = World::new();
    unpack("0.1a", world.path());
    let clean = || json(&world.succeed(&["clean", "--stale", "--json"]));
    assert!(
        world
            .succeed(&["compare", "steps", "mine"])
            .contains("reports compared: 1")
    );

    let cleaned = clean();
    assert_eq!(
        (&cleaned["kept"], &cleaned["removed"]),
        (&54.into(), &0.into())
    );
    for run in [
        [
            "sgd-max-margin/rates",
            "--set",
            "step-factor=0.5,1",
            "--name",
            "steps",
        ],
        [
            "sgd-max-margin/real-data",
            "--data",
            "iris=mine.csv,label=kind",
            "--name",
            "mine",
        ],
    ] {
        world.succeed(&[&["run", "--size", "smoke"], &run[..]].concat());
    }
    let cleaned = clean();
    assert_eq!(
        (&cleaned["kept"], &cleaned["removed"]),
        (&54.into(), &54.into())
    );
}

/// The working folder and cache of someone who had installed an earlier release.
struct Upgraded(TempDir);

impl Upgraded {
    fn of(version: &str) -> Self {
        let folder = tempdir().expect("a temporary folder");
        unpack(version, folder.path());
        Self(folder)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect(name)
    }

    fn succeed_in(&self, folder: &str, line: &str) -> String {
        let output = Command::new(env!("CARGO_BIN_EXE_reproduce"))
            .args(line.split_whitespace())
            .current_dir(self.path(folder))
            .env("XDG_CACHE_HOME", self.path("cache"))
            .env("BROWSER", "true")
            .output()
            .expect("the binary starts");
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{line}: {errors}");
        String::from_utf8(output.stdout).expect("UTF-8")
    }

    fn succeed(&self, line: &str) -> String {
        self.succeed_in("work", line)
    }
}

#[test]
fn old_variants_are_exported_without_a_run() {
    let user = Upgraded::of("0.1b");
    let segments = || files(&user.path("cache/reproduce/runs/segments"));
    let before = segments();
    user.succeed("export steps --format csv now");
    for table in ["cells", "values", "claims", "parts"] {
        let [old, new] =
            ["exported-csv", "now"].map(|folder| user.read(&format!("work/{folder}/{table}.csv")));
        // Columns may be appended. Claims are evaluated again, so only their header is compared.
        let rows = if ["cells", "values"].contains(&table) {
            assert_eq!(old.lines().count(), new.lines().count(), "{table}");
            usize::MAX
        } else {
            1
        };
        for (old, new) in old.lines().zip(new.lines()).take(rows) {
            assert!(
                new == old || new.starts_with(&format!("{old},")),
                "{old}\n{new}"
            );
        }
    }
    for (name, cells) in [("steps", 56), ("mine", 9), ("ring", 20)] {
        let told = user.succeed(&format!("export {name} {name}-tables"));
        assert!(told.contains(&format!("wrote {cells} cells")), "{told}");
    }
    assert_same_files(&before, &segments());
}

#[test]
fn old_variants_open_and_stay_until_they_have_run_again() {
    let user = Upgraded::of("0.1b");
    assert!(user.succeed("open steps").contains("variant-steps"));
    assert!(
        user.succeed("compare mine mine")
            .contains("reports compared: 1")
    );
    // `ring` reads net.txt, which only the working folder has.
    for folder in [".", "work"] {
        let cleaned = json(&user.succeed_in(folder, "clean --stale --json"));
        assert_eq!(cleaned["kept"], 56 + 9 + 20, "{cleaned}");
    }
    for run in [
        "sparsified-sgd/stationary --with mine.toml --data breast-cancer=mine.csv,label=kind --name mine",
        "co3-compression/training --set step-size=0.5,1 --name steps",
        "mspd/stronger-rival --set graph=file:net.txt --set nodes=4 --name ring",
    ] {
        user.succeed(&format!("run {run} --size smoke --jobs 1"));
    }
    let cleaned = json(&user.succeed("clean --stale --json"));
    assert!(cleaned["removed"].as_u64() >= Some(56 + 20), "{cleaned}");
    assert!(
        user.succeed("export steps again")
            .contains("wrote 56 cells")
    );
}

#[test]
fn a_tuned_run_and_a_race_export_their_stored_values() {
    let user = Upgraded::of("0.14.0");
    let segments = || files(&user.path("cache/reproduce/runs/segments"));
    let before = segments();
    for name in ["tuned", "lion"] {
        user.succeed(&format!("export {name} --format csv now-{name}"));
        let [old, new] =
            ["exported", "now"].map(|it| user.read(&format!("work/{it}-{name}/values.csv")));
        assert_eq!(old.lines().count(), new.lines().count(), "{name}");
        let mut lines = old.lines().zip(new.lines());
        assert!(
            lines.all(|(old, new)| format!("{new},").starts_with(&format!("{old},"))),
            "{name}"
        );
    }
    assert_same_files(&before, &segments());
}

#[test]
fn every_listed_release_has_an_archive() {
    let releases = fs::read_to_string(repository().join(".ci/releases.txt")).expect("a list");
    for (_, version) in releases.lines().filter_map(|line| line.split_once(' ')) {
        let archive = format!("reproduce/tests/released/{version}.tar.gz");
        assert!(repository().join(&archive).is_file(), "{archive}");
    }
}
