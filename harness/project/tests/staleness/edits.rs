//! Seeded sequences of edits: all commands agree on which reports each edit makes stale, and refreshing repairs them.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use harness_core::{CellContext, CellResult, Experiment, Outcome, Paper, Runner};
use harness_project::{Config, ExportRequest, Format, PaperFacts, Project, RunRequest, Size};
use harness_testkit::tempfile::{TempDir, tempdir};
use rand::seq::SliceRandom as _;
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use sha2::{Digest as _, Sha256};

use super::{DATA, MANIFEST_FILE, META, Messages, assert_problems, files, write};
use crate::{FACTS, git};

#[derive(serde::Deserialize)]
struct Noisy {
    x: u32,
    scale: u32,
    shift: u32,
}

impl Experiment for Noisy {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["images"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let sum: f64 = cell.dataset("images")?.values.iter().sum();
        let noise = f64::from(cell.stream("noise")?.next_u32()) / f64::from(u32::MAX);
        cell.scalar(
            "y",
            sum + noise + f64::from(self.x * self.scale + self.shift),
        )?;
        cell.scalar("z", noise)?;
        Ok(Outcome::Done)
    }
}

const MANIFEST: &str = r#"schema = 2
include = ["more/claims.toml"]
paper.title = "Noise"

[[experiment]]
name = "noisy"
datasets = "images"
axes = { shift = { smoke = [1, 2], quick = [3, 4], paper = [5, 6] } }
defaults = { scale = 1 }
cases = [{ x = 1 }, { x = 2, scale = 7 }]
streams = { noise = ["x"] }
replicates = 3
scalars = { y = "output", z = "noise" }
tables = [{ id = "outputs", title = "Outputs", metrics = "y" }]

[[experiment]]
name = "large"
runs = "noisy"
from = "paper"
datasets = "images"
axes = { x = 100, scale = 3, shift = 0 }
streams = { noise = ["scale"] }
replicates = 1
scalars = { y = "output", z = "noise" }
"#;

const INCLUDED_FILE: &str = "papers/my-paper/more/claims.toml";
const INCLUDED: &str = r#"[[claim]]
id = "C1"
says = "The output is small."
experiment = "noisy"
estimand = "mean"
all = [{ metric = "y", each = ["x", "scale", "shift"], at-most = 1000 }]
"#;

static PAPER: Paper = Paper {
    slug: "my-paper",
    manifest: MANIFEST,
    experiments: &[Runner::of::<Noisy>("noisy")],
    checks: &[],
};

/// The manifest, its included file, the dataset and the digest of the sources.
type Inputs = [String; 4];

/// The inputs before any edit.
const FIRST: [&str; 4] = [
    MANIFEST,
    INCLUDED,
    "pixel,class\n0.5,0\n0.25,1\n",
    "first build",
];

const QUICK: &[Size] = &[Size::Quick];
const FULL: &[Size] = &[Size::Paper];
const BOTH: &[Size] = &[Size::Quick, Size::Paper];

/// Replacements in the inputs, each with the reports that it makes stale.
const EDITS: [(&str, &str, &[Size]); 18] = [
    (r#"noise = ["x"]"#, r#"noise = ["x", "scale"]"#, BOTH),
    // No smoke cell shows this one.
    (r#"noise = ["scale"]"#, r#"noise = "experiment""#, FULL),
    ("scale = 1 }", "scale = 2 }", BOTH),
    ("0.5,0", "0.75,0", BOTH),
    ("[3, 4]", "[3, 8]", QUICK),
    ("[5, 6]", "[5, 6, 9]", FULL),
    ("replicates = 3", "replicates = 4", BOTH),
    (r#"metric = "y""#, r#"metric = "z""#, BOTH),
    ("tables = ", "chance = { z = 0.5 }\ntables = ", BOTH),
    // A report stores its numbers under these names.
    (r#"id = "C1""#, r#"id = "C9""#, BOTH),
    (r#"id = "outputs""#, r#"id = "values""#, BOTH),
    (r#"metrics = "y""#, r#"metrics = "z""#, BOTH),
    ("schema = 2", "# A comment.\nschema = 2", &[]),
    ("x = 100, scale = 3", "scale = 3, x = 100", &[]),
    ("is small", "stays small", &[]),
    ("at-most = 1000", "at-most = 2000", &[]),
    ("pixel,class", "ink,class", &[]),
    // This one stands for an edit of the code.
    ("first build", "second build", &[]),
];

fn open(folder: &TempDir, inputs: &Inputs) -> Project {
    Project::open(folder.path(), prepare(folder, inputs)).expect("a project")
}

/// Writes a manifest and a dataset, and configures a program with this digest of its sources.
fn prepare(folder: &TempDir, [manifest, included, rows, sources]: &Inputs) -> Config {
    let digits: Vec<String> = Sha256::digest(rows)
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect();
    let meta = META.replace("optional = true\n", "");
    let meta = meta.replace(
        "rows = 2",
        &format!("sha256 = \"{}\", rows = 2", digits.concat()),
    );
    write(folder, MANIFEST_FILE, manifest);
    write(folder, INCLUDED_FILE, included);
    // A newer file counts as a changed dataset.
    if !fs::read_to_string(folder.path().join(DATA)).is_ok_and(|present| present == *rows) {
        write(folder, "datasets/images/meta.toml", &meta);
        write(folder, DATA, rows);
    }
    let mut config = Config::new(&[&PAPER], FACTS);
    let shared = sources.clone().leak();
    config.facts.papers = vec![PaperFacts {
        shared,
        ..FACTS.papers[0]
    }]
    .leak();
    config
}

fn from_an_empty_cache(inputs: &Inputs) -> TempDir {
    let folder = tempdir().expect("a folder");
    let project = open(&folder, inputs);
    for size in [Size::Quick, Size::Paper] {
        project
            .run(&RunRequest::new("my-paper", size))
            .expect("it runs");
    }
    project.render(&[], None, false).expect("it renders");
    folder
}

/// Returns both reports, without the files that describe the run itself.
fn reports(folder: &TempDir) -> BTreeMap<PathBuf, String> {
    let mut reports = BTreeMap::new();
    for size in ["reports/quick", "reports/paper"] {
        for path in files(&folder.path().join(size)).into_keys() {
            if !path.ends_with("provenance.json") && !path.ends_with("measured-with.toml") {
                let name = path.strip_prefix(folder.path()).expect("a prefix");
                reports.insert(name.to_owned(), fs::read_to_string(&path).expect("a text"));
            }
        }
    }
    reports
}

/// Asserts that `open`, `export`, the quoting of results and `check` call exactly these reports stale, in the same words.
fn assert_agreement(folder: &TempDir, inputs: &Inputs, stale: &[Size], label: &str) {
    let mut answers = Vec::new();
    for has_cache in [true, false] {
        let elsewhere = tempdir().expect("a folder");
        let messages = Arc::new(Messages::default());
        let mut config = prepare(folder, inputs);
        config.observer = messages.clone();
        config.store = (!has_cache).then(|| elsewhere.path().join("store"));
        let project = Project::open(folder.path(), config).expect("a project");

        // `check` comes last, because it discards what the cache remembers.
        assert_eq!(
            project.is_full_size_outdated("my-paper"),
            stale.contains(&Size::Paper),
            "{label}"
        );
        project.warn_if_earlier(Some("my-paper"));
        answers.push(messages.take("is stale"));
        for size in BOTH {
            let mut request =
                ExportRequest::new("my-paper", Format::Csv, elsewhere.path().join(size.name()));
            request.size = *size;
            // It fails without cached runs, but warns first.
            drop(project.export(&request));
        }
        answers.push(messages.take("is stale"));
        answers.push(project.check(&[]).expect("it checks").problems);
    }

    assert!(
        answers.iter().all(|answer| *answer == answers[0]),
        "{label}: {answers:#?}"
    );
    assert_eq!(answers[0].len(), stale.len(), "{label}: {answers:#?}");
    for (message, size) in answers[0].iter().zip(stale) {
        assert!(
            message.starts_with(&format!("reports/{size}/my-paper is stale")),
            "{label}: {message}"
        );
        assert!(
            message.contains("reproduce check my-paper --fix`"),
            "{label}: {message}"
        );
    }
}

fn commit(folder: &TempDir, paths: &str) {
    git(folder, &format!("add {paths}"));
    git(folder, "commit --allow-empty -qm edit");
}

#[test]
fn all_commands_agree_on_the_edits_that_change_results() {
    for seed in 0..2 {
        let mut edits = EDITS;
        edits.shuffle(&mut ChaCha8Rng::seed_from_u64(seed));
        let mut inputs = FIRST.map(str::to_owned);
        let folder = from_an_empty_cache(&inputs);
        git(&folder, "init -q");
        for (index, (from, to, stale)) in edits.into_iter().enumerate() {
            // The first sequence commits the reports after each edit, and the second more rarely.
            let commits_reports = (index as u64).is_multiple_of(1 + 2 * seed);
            if commits_reports {
                commit(&folder, "papers reports");
            }
            let record = || {
                fs::read(folder.path().join("reports/quick/my-paper/inputs.json"))
                    .expect("a record")
            };
            let earlier_record = record();

            assert!(inputs.concat().contains(from), "{from}");
            inputs = inputs.map(|text| text.replacen(from, to, 1));
            let label = format!("seed {seed}, {to}");
            assert_agreement(&folder, &inputs, stale, &label);
            commit(&folder, "papers datasets");
            assert_agreement(&folder, &inputs, stale, &label);

            // Without the cache, the full-size report is updated in parts.
            if index % 2 == 1 {
                fs::remove_dir_all(folder.path().join("runs")).expect("a cache");
            }
            let project = open(&folder, &inputs);
            project.refresh(&[]).expect("it refreshes");
            assert_agreement(&folder, &inputs, &[], &label);
            if commits_reports && !stale.is_empty() {
                let comparison = project.compare("HEAD", &[]).expect("it compares").remove(0);
                assert!(!comparison.inputs.is_empty(), "{label}");
            }

            project
                .run(&RunRequest::new("my-paper", Size::Quick))
                .expect("it runs");
            project.render(&[], None, false).expect("it renders");
            assert_eq!(
                record() != earlier_record,
                stale.contains(&Size::Quick),
                "{label}"
            );
            let (refreshed, expected) = (reports(&folder), reports(&from_an_empty_cache(&inputs)));
            assert!(refreshed.keys().eq(expected.keys()), "seed {seed}, {to}");
            for (name, text) in &expected {
                assert_eq!(
                    &refreshed[name],
                    text,
                    "seed {seed}, {to}: {}",
                    name.display()
                );
            }
        }
    }
}

#[test]
fn smoke_cells_run_again_only_after_an_edit_that_can_change_them() {
    let mut inputs = FIRST.map(str::to_owned);
    let folder = from_an_empty_cache(&inputs);
    // Each computation leaves one file in the cache.
    let computations_after_a_run = |inputs: &Inputs| {
        let request = RunRequest::new("my-paper", Size::Quick);
        open(&folder, inputs).run(&request).expect("it runs");
        let paths = files(&folder.path().join("runs/last-run")).into_keys();
        paths
            .filter(|path| path.to_string_lossy().contains("smoke-results-"))
            .count()
    };

    let mut count = computations_after_a_run(&inputs);
    for (from, to, can_change_a_cell) in [
        ("schema = 2", "# A comment.\nschema = 2", false),
        (r#"title = "Noise""#, r#"title = "More noise""#, false),
        (
            "replicates = 3",
            "question = \"How large?\"\nreplicates = 3",
            false,
        ),
        (r#"title = "Outputs""#, r#"title = "Values""#, false),
        ("is small", "stays small", false),
        ("at-most = 1000", "at-most = 2000", false),
        ("smoke = [1, 2]", "smoke = [1, 7]", true),
        ("scale = 1 }", "scale = 2 }", true),
        ("x = 2, scale = 7", "x = 2, scale = 8", true),
        (r#"noise = ["x"]"#, r#"noise = ["x", "scale"]"#, true),
        (r#"name = "large""#, r#"name = "larger""#, true),
        ("0.5,0", "0.75,0", true),
        ("first build", "second build", true),
    ] {
        assert!(inputs.concat().contains(from), "{from}");
        inputs = inputs.map(|text| text.replacen(from, to, 1));
        let before = std::mem::replace(&mut count, computations_after_a_run(&inputs));
        assert_eq!(count > before, can_change_a_cell, "{to}");
    }
}

#[test]
fn a_repeated_run_notices_an_edit_of_an_included_file() {
    let inputs = FIRST.map(str::to_owned);
    let folder = from_an_empty_cache(&inputs);
    let project = open(&folder, &inputs);
    let request = RunRequest::new("my-paper", Size::Quick);
    let last_run = || project.last_run(&request, "").expect("a paper's own run");
    last_run().remember(None, "the output");
    assert_eq!(last_run().printed().as_deref(), Some("the output"));

    write(&folder, INCLUDED_FILE, &INCLUDED.replace("1000", "-1"));
    assert_eq!(last_run().printed(), None);
}

#[test]
fn a_run_is_not_replayed_if_one_of_its_tables_has_changed() {
    let inputs = FIRST.map(str::to_owned);
    let folder = from_an_empty_cache(&inputs);
    let project = open(&folder, &inputs);
    let request = RunRequest::new("my-paper", Size::Quick);
    let last_run = || project.last_run(&request, "").expect("a paper's own run");
    last_run().remember(None, "the output");
    assert!(last_run().printed().is_some());

    let table = "runs/tables/quick/my-paper/parts.parquet";
    fs::remove_file(folder.path().join(table)).expect("a table");
    assert_eq!(last_run().printed(), None);
}

#[test]
fn a_current_full_size_report_does_not_hide_a_stale_quick_one() {
    for has_cache in [true, false] {
        let folder = from_an_empty_cache(&FIRST.map(str::to_owned));
        if !has_cache {
            for command in ["init -q", "add papers reports", "commit -qm reports"] {
                git(&folder, command);
            }
            fs::remove_dir_all(folder.path().join("runs")).expect("a cache");
        }
        let project = open(
            &folder,
            &FIRST.map(|text| text.replace(r#"metric = "y""#, r#"metric = "z""#)),
        );
        project
            .run(&RunRequest::new("my-paper", Size::Paper))
            .expect("it runs");
        assert_problems(&project, &["reports/quick/my-paper is stale"]);
        project.refresh(&[]).expect("it refreshes");
        assert_problems(&project, &[]);
    }
}

#[test]
fn an_edited_test_is_found_after_an_experiment_has_left_the_report() {
    let folder = from_an_empty_cache(&FIRST.map(str::to_owned));
    let inputs =
        FIRST.map(|text| text.replace(r#"from = "paper""#, "from = \"paper\"\non-request = true"));
    open(&folder, &inputs)
        .render(&[], None, false)
        .expect("it renders");
    assert_problems(&open(&folder, &inputs), &[]);
    let edited = inputs.map(|text| text.replace(r#"metric = "y""#, r#"metric = "z""#));
    assert_problems(
        &open(&folder, &edited),
        &[
            "reports/quick/my-paper is stale: a test",
            "reports/paper/my-paper is stale: a test",
        ],
    );
}
