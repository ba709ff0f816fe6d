//! Replacing a test runs only what is new, and erases no result.

mod confirming;
mod exporting;
mod failures;
mod marks;
mod updating;

use std::collections::BTreeMap;
use std::fs;
use std::sync::{Arc, Mutex};

use harness_core::{CellContext, CellResult, Experiment, Outcome, Paper, Runner};
use harness_numerics::random::standard_normal;
use harness_project::{
    Batch, Config, Monitor, Observer, Project, Purpose, RunRequest, Size, StabilityRequest,
    UpdateRequest,
};
use harness_testkit::tempfile::{TempDir, tempdir};
use serde_json::Value;

use crate::{FACTS, git};

const MANIFEST: &str = include_str!("paper.toml");
const SEEDS: u32 = 3;
const CONFIRMATION: &str = "reports/stability/confirmation/my-paper.csv";
const OTHER_SEEDS: &str = "reports/stability/quick/my-paper.csv";

/// A new experiment with its claim, which no statement lists yet.
const THIRD: &str = r#"
[[experiment]]
name = "third"
runs = "draw"
axes = { shift = { smoke = 4, paper = 5 } }
scalars = { y = "a normal number" }

[[claim]]
id = "P1"
kind = "headline"
says = "The third number is small."
experiment = "third"
estimand = "surely"
basis = "derived"
all = [{ metric = "y", at-most = 70 }]
"#;

#[derive(serde::Deserialize)]
struct Draw {
    shift: f64,
}

impl Experiment for Draw {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut rng = cell.stream("noise")?;
        cell.scalar("y", self.shift + standard_normal(&mut rng))?;
        Ok(Outcome::Done)
    }
}

static PAPER: Paper = Paper {
    slug: "my-paper",
    manifest: MANIFEST,
    experiments: &[Runner::of::<Draw>("draw")],
    checks: &[],
};

/// Counts the cells that run in each experiment, apart from smoke cells.
#[derive(Default)]
struct Counter(Mutex<BTreeMap<String, usize>>);

/// An observer with the default monitor.
struct Silent;

impl Observer for Silent {}

impl Observer for Counter {
    fn monitor(&self, batch: &Batch<'_, '_>) -> Box<dyn Monitor> {
        let mut counts = self.0.lock().expect("no thread has panicked");
        for job in batch
            .plan
            .misses()
            .filter(|_| batch.purpose != Purpose::Smoke)
        {
            *counts.entry(job.cell.experiment.to_string()).or_default() += 1;
        }
        Silent.monitor(batch)
    }
}

/// A repository with both reports, other seeds and a confirmation.
struct Repository {
    folder: TempDir,
    counter: Arc<Counter>,
}

impl Repository {
    fn new(manifest: &str) -> Self {
        let repository = Self {
            folder: tempdir().expect("a folder"),
            counter: Arc::default(),
        };
        fs::create_dir_all(repository.folder.path().join("papers/my-paper")).expect("a folder");
        let project = repository.open(manifest);
        for size in [Size::Paper, Size::Quick] {
            let request = RunRequest::new("my-paper", size);
            project.run(&request).expect("it runs");
        }
        let request = StabilityRequest::new(SEEDS, Size::Quick);
        project.stability(&request).expect("it runs");
        if manifest.contains("confirmation-seed") {
            project.confirm(&request).expect("it confirms");
        }
        for command in ["init -q", "add papers reports", "commit -qm reports"] {
            git(&repository.folder, command);
        }
        repository
    }

    /// Opens the project with this manifest, and without any cache.
    fn open(&self, manifest: &str) -> Project {
        let root = self.folder.path();
        fs::write(root.join("papers/my-paper/paper.toml"), manifest).expect("written");
        for cache in ["runs", "scratch"] {
            drop(fs::remove_dir_all(root.join(cache)));
        }
        self.counter.0.lock().expect("no panic").clear();

        let mut config = Config::new(&[&PAPER], FACTS);
        config.observer = self.counter.clone();
        Project::open(root, config).expect("a project")
    }

    /// Updates and commits everything, and returns the number of cells that ran in each experiment.
    #[track_caller]
    fn update(&self, manifest: &str) -> Vec<(String, usize)> {
        let project = self.open(manifest);
        let request = UpdateRequest::new("my-paper");
        project.update(&request).expect("it updates");
        let counts = self.counter.0.lock().expect("no panic").clone();

        let project = self.open(manifest);
        assert_eq!(project.check(&[]).expect("it checks").problems, [""; 0]);
        let changed = project.render(&[], None, true).expect("it renders");
        assert!(changed.is_empty(), "{changed:?}");
        for command in ["add papers reports", "commit -qm update --allow-empty"] {
            git(&self.folder, command);
        }
        counts.into_iter().collect()
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.folder.path().join(name)).expect(name)
    }

    fn conclusion(&self) -> Value {
        serde_json::from_str(&self.read("reports/paper/my-paper/conclusion.json")).expect("JSON")
    }

    #[track_caller]
    fn assert_says(&self, page: &str, words: &str) {
        let text = self.read(&format!("reports/paper/my-paper/{page}"));
        assert!(text.contains(words), "{words}: {text}");
    }
}

/// Replaces a text that the manifest must have.
#[track_caller]
fn edit(manifest: &str, from: &str, to: &str) -> String {
    assert!(manifest.contains(from), "{from}");
    manifest.replacen(from, to, 1)
}

/// Adds the claim `P1` to the statement.
fn with_third(manifest: &str) -> String {
    edit(manifest, r#""C2"]"#, r#""C2", "P1"]"#) + THIRD
}

/// Removes the claim `C2` and its experiment.
fn without_second(manifest: &str) -> String {
    let tables = manifest.split("\n\n");
    let others: Vec<&str> = tables.filter(|it| !it.contains(r#""second""#)).collect();
    edit(&others.join("\n\n"), r#", "C2""#, "")
}

/// Returns the counts of a single experiment.
fn only(experiment: &str, cells: usize) -> [(String, usize); 1] {
    [(experiment.to_owned(), cells)]
}
