//! End-to-end tests of a paper written in Python, in a user's own folder.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use harness_testkit::tempfile::{TempDir, tempdir};

use crate::world::{assert_same_files, files, json, repository};

pub(crate) const MANIFEST: &str = r#"schema = 2

[paper]
title = "Halving"
authors = ["Test Author"]
year = 2020
venue = "an example"
summary = "Halves are small."

[worker]
command = ["python3", "experiment.py"]
sources = "*.py"

[[experiment]]
name = "halves"
question = "How small?"
axes = { start = [1, 2], steps = 10 }
replicates = { smoke = 2 }
record = { every = 1 }
streams = { noise = ["steps"] }
metrics = { rest = "what is left" }
scalars = { noise = "a number below 1" }

[[claim]]
id = "C1"
says = "Little is left."
source = "Derived"
sheet = "at most 0.01"
tolerance = "2 / 1024 is less."
experiment = "halves"
each = "start"
estimand = "deterministic"
all = [{ metric = "rest", at-most = 0.01 }]
controls = [{ name = "a large start", set = { start = 1000 }, because = "It takes longer." }]
"#;

const EXPERIMENT: &str = "import random

import worker


def halves(cell, start, steps):
    print('this is no answer')
    rest = start
    for step in cell.checkpoints:
        rest /= 2
        cell.at(step, rest=rest)
    cell.once(noise=random.Random(cell.seeds['noise']).random())


worker.serve(halves)
";

/// A folder with a paper in Python.
pub(crate) struct Folder(TempDir);

impl Folder {
    pub(crate) fn new() -> Self {
        let folder = Self(tempdir().expect("a folder"));
        fs::create_dir_all(folder.path()).expect("made");
        let client = repository().join("examples/python-paper/worker.py");
        fs::copy(client, folder.path().join("worker.py")).expect("a client");
        folder.write("paper.toml", MANIFEST);
        folder.write("experiment.py", EXPERIMENT);
        folder
    }

    pub(crate) fn path(&self) -> PathBuf {
        // A study's runs get links to the neighbours two levels up, which must not be other programs' temporary files.
        self.0.path().join("work/halving")
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        fs::write(self.path().join(name), text).expect("written");
    }

    /// Returns the command, to be run in this folder.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_reproduce"));
        command.current_dir(self.path()).args(arguments);
        // All tests share one unpacked release, outside the user's own cache.
        command.env("XDG_CACHE_HOME", env!("CARGO_TARGET_TMPDIR"));
        command
    }

    /// Runs a command and returns its exit code, standard output and standard error.
    pub(crate) fn run(&self, arguments: &[&str]) -> (Option<i32>, String, String) {
        let output = self.command(arguments).output().expect("the binary starts");
        let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("UTF-8");
        (
            output.status.code(),
            text(output.stdout),
            text(output.stderr),
        )
    }

    pub(crate) fn succeed(&self, arguments: &[&str]) -> String {
        let (code, out, errors) = self.run(arguments);
        assert_eq!(code, Some(0), "{arguments:?}: {errors}");
        out
    }
}

#[test]
#[ignore = "needs Python"]
fn a_folder_with_a_program_is_a_paper() {
    let folder = Folder::new();
    let listed = json(&folder.succeed(&["list", "--json"]));
    assert_eq!(listed["papers"][0]["slug"], "halving");
    assert_eq!(listed["papers"].as_array().map(Vec::len), Some(1));
    let run = json(&folder.succeed(&["run", "--json"]));
    assert_eq!(run["papers"][0]["claims"][0]["verdict"], "reproduced");
    assert_eq!(run["cells"]["ran"], 6);
    assert_eq!(
        json(&folder.succeed(&["run", "--json"]))["cells"]["cached"],
        6
    );
    let page = folder.path().join("reports/quick/halving/README.md");
    let page = fs::read_to_string(page).expect("a page");
    assert!(
        page.contains("an external program, `python3 experiment.py`"),
        "{page}"
    );
    folder.succeed(&["verify"]);
    folder.succeed(&["verify", "--minutes", "1"]);
    folder.succeed(&["report", "--check"]);
    folder.succeed(&["site"]);

    // Axis overrides work as for any paper, and an edit needs no build.
    let set = ["run", "--set", "start=4", "--json"];
    assert_eq!(json(&folder.succeed(&set))["cells"]["ran"], 2);
    folder.write("experiment.py", &EXPERIMENT.replace("/= 2", "/= 1"));
    let (code, out, _) = folder.run(&["run", "--json"]);
    assert_eq!(
        json(&out)["papers"][0]["claims"][0]["verdict"],
        "not reproduced"
    );
    assert_eq!(code, Some(1), "a committed verdict has moved");
}

#[test]
#[ignore = "needs Python"]
fn a_report_is_not_replaced_by_one_in_which_all_has_failed() {
    let folder = Folder::new();
    folder.succeed(&["run"]);
    let (_, told, _) = folder.run(&["check"]);
    assert!(told.contains("1 paper, 1 claim, "), "{told}");
    let report = folder.path().join("reports/quick/halving");
    let good = files(&report);
    folder.write("experiment.py", &EXPERIMENT.replace("/= 2", "/= 0"));
    let (code, told, errors) = folder.run(&["run"]);
    assert_eq!(code, Some(1), "{told}");
    assert!(errors.contains("its committed report is kept"), "{errors}");
    assert_same_files(&good, &files(&report));
    assert!(
        folder
            .path()
            .join("scratch/quick/halving/README.md")
            .is_file()
    );
}

/// Uses a paper under `papers` with the slug of a compiled-in one, then a third paper.
#[test]
fn a_paper_is_identified_by_its_slug_in_any_folder() {
    let folder = Folder::new();
    let put = |name: &str, manifest: &str| {
        fs::create_dir_all(folder.path().join("papers").join(name)).expect("made");
        folder.write(&format!("papers/{name}/paper.toml"), manifest);
    };
    put("swalp", MANIFEST);
    let listed = json(&folder.succeed(&["list", "--json"]));
    let papers = listed["papers"].as_array().expect("a list").iter();
    let papers: Vec<_> = papers
        .map(|paper| (&paper["slug"], &paper["year"]))
        .collect();
    assert_eq!(
        papers,
        [
            (&"halving".into(), &2020.into()),
            (&"swalp".into(), &2020.into())
        ]
    );
    let named = "[paper]\nslug = \"halving\"";
    put("again", &MANIFEST.replace("[paper]", named));
    let (code, _, errors) = folder.run(&["run"]);
    assert_eq!(code, Some(2), "{errors}");
    assert!(
        errors.contains("papers/again both hold the paper `halving`"),
        "{errors}"
    );
}

#[test]
#[ignore = "needs Python"]
fn cleaning_keeps_a_variant_whose_file_has_changed_or_is_gone() {
    let folder = Folder::new();
    let run = ["run", "--set", "start=file:mine", "--size", "smoke"];
    folder.write("mine", "1");
    // The worker gets the axis value as text.
    folder.write(
        "experiment.py",
        &EXPERIMENT.replace("rest = start", "rest = 1"),
    );
    folder.run(&run);
    let clean = || json(&folder.succeed(&["clean", "--stale", "--json"]));
    let kept = clean()["kept"].clone();
    assert!(kept.as_u64() > Some(0), "{kept}");
    folder.write("mine", "2");
    assert_eq!(clean()["kept"], kept);
    fs::remove_file(folder.path().join("mine")).expect("removed");
    assert_eq!(clean()["kept"], kept);
}

#[test]
#[ignore = "needs Python"]
fn cleaning_a_shared_store_keeps_the_results_of_other_projects() {
    let (folder, world) = (Folder::new(), crate::world::World::new());
    let store = world.path().join("runs");
    let store = store.to_str().expect("UTF-8");
    for options in [&[][..], &["--set", "steps=12"]] {
        folder.run(&[&["run", "--size", "smoke", "--store", store], options].concat());
    }
    let output = world.run(&["clean", "--stale", "--json"]);
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    let cleaned = json(&String::from_utf8_lossy(&output.stdout));
    assert!(cleaned["kept"].as_u64() > Some(0), "{cleaned}");
    assert_eq!(cleaned["removed"], 0);
}

#[test]
#[ignore = "needs Python"]
fn check_accepts_the_manifests_that_run_accepts_and_counts_each_message() {
    let folder = Folder::new();
    let (_, claim) = MANIFEST.split_once("[[claim]]").expect("a claim");
    let two = format!("{MANIFEST}[[claim]]{}", claim.replace("C1", "C2"));
    let unproven = two.replace("\"deterministic\"", "\"surely\"");
    folder.write("paper.toml", &unproven);
    folder.succeed(&["run"]);
    let (code, told, errors) = folder.run(&["check"]);
    assert_eq!(code, Some(0), "{errors}");
    assert_eq!(errors.matches("uses `surely` for").count(), 2, "{errors}");
    assert!(told.contains("0 problems, 2 warnings"), "{told}");
}

#[test]
#[ignore = "needs Python"]
fn worker_errors_are_reported() {
    let folder = Folder::new();
    folder.write("experiment.py", &EXPERIMENT.replace("/= 2", "/= 0"));
    let (code, _, errors) = folder.run(&["run", "--size", "smoke"]);
    assert_eq!(code, Some(1));
    assert!(
        errors.contains("ZeroDivisionError: division by zero"),
        "{errors}"
    );
    assert!(errors.contains("experiment.py:10)"), "{errors}");
    folder.write(
        "experiment.py",
        &EXPERIMENT
            .replace("halves(", "thirds(")
            .replace("(halves)", "(thirds)"),
    );
    let (_, _, errors) = folder.run(&["run", "--size", "smoke"]);
    assert!(
        errors.contains("no function for experiment `halves`"),
        "{errors}"
    );
    folder.write("paper.toml", &MANIFEST.replace("python3", "no-such-python"));
    let (code, _, errors) = folder.run(&["run"]);
    assert_eq!(code, Some(2));
    assert!(
        errors.contains("cannot start `no-such-python --version`"),
        "{errors}"
    );
    folder.write("paper.toml", &MANIFEST.replace("command =", "comand ="));
    let (code, _, errors) = folder.run(&["run"]);
    assert_eq!(code, Some(2));
    assert!(errors.contains("did you mean `command`?"), "{errors}");
}

#[test]
#[ignore = "needs Python"]
fn a_paper_without_claims_shows_its_figures_and_check_names_what_it_lacks() {
    let folder = Folder::new();
    let (experiment, _) = MANIFEST.split_once("[[claim]]").expect("a claim");
    let figure = r#"figures = [{ id = "rest", title = "Rest", x = "step", y = "rest", series = "start",
        caption = "After {halves/steps} steps." }]"#;
    folder.write("paper.toml", &format!("{experiment}{figure}"));
    folder.succeed(&["run"]);
    let page =
        fs::read_to_string(folder.path().join("reports/quick/halving/README.md")).expect("a page");
    for part in [
        "This is a draft",
        "figures/halves-rest.svg",
        "After 10 steps.",
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
    let (code, _, warnings) = folder.run(&["check"]);
    assert_eq!(code, Some(0), "{warnings}");
    assert!(
        warnings.contains("publication needs a [[claim]], `lead`"),
        "{warnings}"
    );

    let reports = folder.path().join("reports/quick");
    fs::create_dir(reports.join("gone")).expect("a folder");
    fs::copy(
        reports.join("halving/cells.csv"),
        reports.join("gone/cells.csv"),
    )
    .expect("a copy");
    let (code, _, errors) = folder.run(&["check"]);
    assert!(
        code == Some(1) && errors.contains("reports/quick/gone belongs to no paper"),
        "{errors}"
    );
}

#[test]
#[ignore = "needs Python"]
fn a_reference_to_an_axis_must_select_one_value() {
    let folder = Folder::new();
    let with_limit = |text: &str| {
        let limits = format!("limits = \"{text}\"\n\n[worker]");
        folder.write("paper.toml", &MANIFEST.replace("[worker]", &limits));
        folder.run(&["run"])
    };
    let (code, _, errors) = with_limit("It starts at {halves/start}.");
    assert!(
        code == Some(2) && errors.contains("has several values"),
        "{errors}"
    );
    assert_eq!(with_limit("It takes {halves/steps} steps.").0, Some(0));
    let page =
        fs::read_to_string(folder.path().join("reports/quick/halving/README.md")).expect("a page");
    assert!(page.contains("It takes 10 steps."), "{page}");
}

#[test]
#[ignore = "needs Python"]
fn other_seeds_do_not_pass_identical_replicates() {
    let folder = Folder::new();
    let random = MANIFEST.replace("\"deterministic\"", "\"mean\"");
    let random = random.replace("smoke = 2", "smoke = 3");
    folder.write(
        "paper.toml",
        random.split_once("controls").expect("a control").0,
    );
    let (_, printed, _) = folder.run(&["run"]);
    assert!(printed.contains("inconclusive"), "{printed}");
    let (_, printed, errors) = folder.run(&["stability", "--seeds", "2"]);
    assert!(!printed.contains("2 reproduced"), "{printed}{errors}");
    let table = folder.path().join("reports/stability/quick/halving.csv");
    assert!(
        fs::read_to_string(table)
            .expect("a table")
            .contains(",identical replicates")
    );
}
