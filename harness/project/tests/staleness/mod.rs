//! Reports go stale when results change, and only then.

mod edits;
mod planning;
mod preserving;
mod repeating;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use harness_core::{CellContext, CellResult, Experiment, Outcome, Paper, Runner};
use harness_project::{
    Config, Observer, PaperFacts, Project, RunRequest, Size, StabilityRequest, UpdateRequest,
    Verification, VerifyRequest,
};
use harness_testkit::tempfile::{TempDir, tempdir};

use crate::{FACTS, git};

/// A kernel whose constant matters only at `x = 1`.
#[derive(serde::Deserialize)]
struct Kernel<const CONSTANT: u8> {
    x: u32,
}

impl<const CONSTANT: u8> Experiment for Kernel<CONSTANT> {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        cell.scalar("y", f64::from(if self.x == 1 { CONSTANT } else { 0 }))?;
        Ok(Outcome::Done)
    }
}

/// A kernel that reads an optional dataset.
#[derive(serde::Deserialize)]
struct Pixels<const CONSTANT: u8> {
    x: u32,
}

impl<const CONSTANT: u8> Experiment for Pixels<CONSTANT> {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["images"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sum: f64 = cell.dataset("images")?.values.iter().sum();
        cell.scalar("y", sum * f64::from(CONSTANT) + f64::from(self.x))?;
        Ok(Outcome::Done)
    }
}

const MANIFEST: &str = r#"schema = 2
paper.title = "Kernels"

[[experiment]]
name = "kernel"
axes = { x = { smoke = [1, 2], paper = [3, 4] } }
replicates = 1
scalars = { y = "output" }

[[experiment]]
name = "pixels"
datasets = { name = "images", from = "paper" }
axes = { x = 1 }
replicates = 1
scalars = { y = "output" }

[[claim]]
id = "C1"
kind = "headline"
says = "The output is small."
experiment = "kernel"
estimand = "deterministic"
all = [{ metric = "y", each = "x", at-most = 10 }]
"#;

const FULL_SIZE_ONLY: &str = r#"
[[experiment]]
name = "large"
runs = "kernel"
from = "paper"
axes = { x = 100 }
replicates = 1
scalars = { y = "output" }

[[claim]]
id = "C2"
says = "The output stays small."
experiment = "large"
estimand = "deterministic"
all = [{ metric = "y", at-most = 10 }]
"#;

const META: &str = r#"name = "images"
title = "Images"
source = "test"
licence = "none"
citation = "none"
optional = true
remedy = "write them"
files = [{ path = "rows.csv", format = "csv", rows = 2, columns = 2 }]
"#;
const DATA: &str = "datasets/images/rows.csv";
const MANIFEST_FILE: &str = "papers/my-paper/paper.toml";

/// Collects a project's notices and warnings.
#[derive(Default)]
struct Messages(Mutex<Vec<String>>);

impl Messages {
    /// Empties the list, and returns the messages that contain a text.
    fn take(&self, text: &str) -> Vec<String> {
        let mut messages = self.0.lock().expect("no thread has panicked");
        messages
            .drain(..)
            .filter(|message| message.contains(text))
            .collect()
    }
}

impl Observer for Messages {
    fn notice(&self, message: &str) {
        self.warning(message);
    }

    fn warning(&self, message: &str) {
        self.0
            .lock()
            .expect("no thread has panicked")
            .push(message.to_owned());
    }
}

/// Opens the project with a program that has these constants and this digest of the shared sources.
fn build<const KERNEL: u8, const PIXELS: u8>(folder: &TempDir, shared: &'static str) -> Project {
    Project::open(folder.path(), program::<KERNEL, PIXELS>(shared)).expect("a project")
}

fn program<const KERNEL: u8, const PIXELS: u8>(shared: &'static str) -> Config {
    let runners = vec![
        Runner::of::<Kernel<KERNEL>>("kernel"),
        Runner::of::<Pixels<PIXELS>>("pixels"),
    ];
    let paper: &Paper = Box::leak(Box::new(Paper {
        slug: "my-paper",
        manifest: MANIFEST,
        experiments: runners.leak(),
        checks: &[],
    }));
    let mut config = Config::new(&[paper], FACTS);
    config.facts.papers = vec![PaperFacts {
        shared,
        ..FACTS.papers[0]
    }]
    .leak();
    config
}

fn write(folder: &TempDir, name: &str, text: &str) {
    let path = folder.path().join(name);
    fs::create_dir_all(path.parent().expect("a parent")).expect("a folder");
    fs::write(path, text).expect("written");
}

/// Commits both reports and a stability table.
fn committed() -> TempDir {
    let folder = tempdir().expect("a folder");
    write(&folder, MANIFEST_FILE, MANIFEST);
    write(&folder, "datasets/images/meta.toml", META);
    write(&folder, DATA, "pixel,class\n0.5,0\n0.25,1\n");
    let project = build::<1, 1>(&folder, "first");
    for size in [Size::Quick, Size::Paper] {
        project
            .run(&RunRequest::new("my-paper", size))
            .expect("it runs");
    }
    project
        .stability(&StabilityRequest::new(2, Size::Quick))
        .expect("it runs");
    project.render(&[], None, false).expect("it renders");
    for command in ["init -q", "add papers reports", "commit -qm reports"] {
        git(&folder, command);
    }
    folder
}

pub(crate) fn files(path: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    match fs::read_dir(path) {
        Ok(entries) => entries
            .flatten()
            .flat_map(|entry| files(&entry.path()))
            .collect(),
        Err(_) => [(path.to_owned(), fs::read(path).expect("a file"))].into(),
    }
}

#[track_caller]
fn assert_problems(project: &Project, expected: &[&str]) {
    let problems = project.check(&[]).expect("it checks").problems;
    let is_match = problems
        .iter()
        .zip(expected)
        .all(|(problem, text)| problem.contains(text));
    assert!(is_match && problems.len() == expected.len(), "{problems:?}");
}

fn stamp(project: &Project) -> Verification {
    let mut request = VerifyRequest::default();
    (request.size, request.minutes, request.stamp) = (Size::Paper, Some(1e-9), true);
    project.verify(&request).expect("it verifies")
}

#[test]
fn a_change_that_keeps_all_results_touches_no_report() {
    let folder = committed();
    let before = files(&folder.path().join("reports"));
    let project = build::<1, 1>(&folder, "renamed");
    assert_problems(&project, &[]);
    project
        .run(&RunRequest::new("my-paper", Size::Quick))
        .expect("it runs");
    project.refresh(&[]).expect("it refreshes");
    project.render(&[], None, false).expect("it renders");
    assert!(files(&folder.path().join("reports")) == before);

    let strict = || project.check_strictly(&[]).expect("it checks").problems;
    assert!(strict()[0].contains("sources have changed"));
    assert!(stamp(&project).is_success());
    assert_eq!(strict(), [""; 0]);
}

#[test]
fn a_changed_constant_fails_until_its_experiment_runs_again() {
    let folder = committed();
    let project = build::<2, 1>(&folder, "changed");
    let stale = ["results of `kernel` have changed"; 2];
    assert_problems(&project, &stale);
    // A sample that misses the change does not hide it.
    assert!(
        stamp(&project).unstamped[0]
            .1
            .contains("a sample is not enough")
    );
    assert_problems(&project, &stale);

    project.refresh(&[]).expect("it refreshes");
    assert_problems(&project, &[]);
    assert_problems(&build::<1, 1>(&folder, "reverted"), &stale);
}

#[test]
fn refreshing_writes_the_results_of_the_new_code() {
    let folder = committed();
    let project = build::<1, 2>(&folder, "changed");
    assert_eq!(stamp(&project).differences.len(), 1);
    project.refresh(&[]).expect("it refreshes");
    assert!(stamp(&project).is_success());
}

#[test]
fn without_its_dataset_an_experiment_is_checked_but_not_stamped() {
    let folder = committed();
    fs::remove_file(folder.path().join(DATA)).expect("removed");
    let before = files(&folder.path().join("reports"));
    let renamed = build::<1, 1>(&folder, "renamed");
    assert_problems(&renamed, &[]);
    assert!(
        stamp(&renamed).unstamped[0]
            .1
            .contains("`pixels` were not compared")
    );

    let changed = build::<1, 2>(&folder, "changed");
    assert_problems(&changed, &["results of `pixels` have changed"]);
    changed.refresh(&[]).expect_err("no data");
    assert!(files(&folder.path().join("reports")) == before);
}

#[test]
fn missing_digests_are_written_only_after_a_comparison() {
    let folder = committed();
    fs::remove_file(folder.path().join("reports/paper/my-paper/smoke.json")).expect("removed");
    let error = build::<1, 2>(&folder, "changed")
        .refresh(&[])
        .expect_err("it differs");
    assert!(error.to_string().contains("results differ"), "{error}");
    let renamed = build::<1, 1>(&folder, "renamed");
    assert_problems(&renamed, &["no smoke result of `kernel`, `pixels`"]);
    renamed.refresh(&[]).expect("it refreshes");
    assert_problems(&renamed, &[]);
}

#[test]
fn a_new_full_size_experiment_needs_neither_a_stamp_nor_other_seeds() {
    let folder = committed();
    write(&folder, MANIFEST_FILE, &[MANIFEST, FULL_SIZE_ONLY].concat());
    let project = build::<1, 1>(&folder, "extended");
    project
        .run(&RunRequest::new("my-paper", Size::Quick))
        .expect("it runs");
    let updated = project.update(&UpdateRequest::new("my-paper"));
    assert_eq!(updated.expect("it updates").read, 1);
    assert_problems(&project, &[]);

    let changed = build::<2, 1>(&folder, "changed");
    changed
        .run(&RunRequest::new("my-paper", Size::Quick))
        .expect("it runs");
    assert_problems(
        &changed,
        &[
            "`kernel`, `large` have changed",
            "my-paper.csv is out of date",
        ],
    );
}

#[test]
fn a_stamp_does_not_hide_changed_results() {
    let folder = committed();
    // The sources are the same, as after the upgrade of a package.
    let project = build::<2, 1>(&folder, "first");
    let stale = ["results of `kernel` have changed"; 2];
    assert_problems(&project, &stale);
    assert!(project.is_full_size_outdated("my-paper"));
    project
        .update(&UpdateRequest::new("my-paper"))
        .expect("it updates");
    assert_problems(&project, &[]);
    assert_problems(&build::<1, 1>(&folder, "first"), &stale);
}

#[test]
fn a_paper_with_only_a_quick_report_is_compared_too() {
    let folder = committed();
    fs::remove_dir_all(folder.path().join("reports/paper")).expect("removed");
    assert_problems(&build::<1, 1>(&folder, "renamed"), &[]);
    let changed = build::<2, 1>(&folder, "changed");
    assert_problems(&changed, &["reports/quick/my-paper is stale"]);
    changed.refresh(&[]).expect("it refreshes");
    assert_problems(&changed, &[]);
}

#[test]
fn a_quick_report_without_a_record_gets_a_warning_until_it_is_refreshed() {
    let folder = committed();
    let before = files(&folder.path().join("reports"));
    fs::remove_file(folder.path().join("reports/quick/my-paper/inputs.json")).expect("removed");
    let project = build::<1, 1>(&folder, "first");
    let has_doubts = || {
        let checked = project.check(&[]).expect("it checks");
        assert_eq!(checked.problems, [""; 0]);
        checked
            .warnings
            .concat()
            .contains("cannot tell whether reports/quick/my-paper is current")
    };

    assert!(has_doubts());
    project.refresh(&[]).expect("it refreshes");
    assert!(!has_doubts());
    assert!(files(&folder.path().join("reports")) == before);
}

#[test]
fn an_update_announces_its_long_runs_and_the_confirmation_first() {
    let folder = committed();
    let statement = "[[statement]]\nsays = \"It is small\"\ncentral = true\nclaims = \"C1\"\n";
    let manifest =
        MANIFEST.replace("paper.title", "paper.confirmation-seed = 5\npaper.title") + statement;
    write(&folder, MANIFEST_FILE, &manifest);
    build::<1, 1>(&folder, "first")
        .confirm(&StabilityRequest::new(1, Size::Paper))
        .expect("it confirms");

    let messages = Arc::new(Messages::default());
    let mut config = program::<2, 1>("changed");
    config.observer = messages.clone();
    let project = Project::open(folder.path(), config).expect("a project");
    project
        .update(&UpdateRequest::new("my-paper"))
        .expect("it updates");

    let text = messages.take("").join("\n");
    let positions = [
        "the update needs these runs, which take about",
        "my-paper, report at size full: kernel",
        "my-paper, 2 other seeds at size quick: C1",
        "my-paper, confirmation: C1",
        "testing the claims with other seeds",
    ]
    .map(|line| text.find(line));
    assert!(positions[0].is_some() && positions.is_sorted(), "{text}");
    assert_eq!(
        project.render(&[], None, true).expect("it renders").len(),
        0
    );
}

#[test]
fn a_quick_page_names_the_size_and_the_data_that_its_command_needs() {
    let folder = committed();
    write(&folder, MANIFEST_FILE, &[MANIFEST, FULL_SIZE_ONLY].concat());
    build::<1, 1>(&folder, "first")
        .run(&RunRequest::new("my-paper", Size::Quick))
        .expect("it runs");
    for (page, command) in [
        ("claims/C1.md", "--size quick --claim C1\n"),
        ("claims/C2.md", "--size full --claim C2\n"),
        ("experiments/pixels.md", "data fetch images\n"),
        ("experiments/pixels.md", "--size full --experiment pixels\n"),
    ] {
        let text = fs::read_to_string(folder.path().join("reports/quick/my-paper").join(page))
            .expect("a page");
        assert!(text.contains(command), "{text}");
    }
}
