//! Seeded sequences of edits: `check` fails exactly for those that change results, and refreshing repairs the reports.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;

use harness_core::{CellContext, CellResult, Experiment, Outcome, Paper, Runner};
use harness_project::{Config, PaperFacts, Project, RunRequest, Size};
use harness_testkit::tempfile::{TempDir, tempdir};
use rand::seq::SliceRandom as _;
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use sha2::{Digest as _, Sha256};

use super::{DATA, MANIFEST_FILE, META, assert_problems, files, write};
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

[[claim]]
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

/// The manifest, the dataset and the sources before any edit.
const FIRST: [&str; 3] = [MANIFEST, "pixel,class\n0.5,0\n0.25,1\n", "first build"];

/// Replacements in the manifest or the dataset that change a result or a committed grid.
const CHANGES: [(&str, &str); 11] = [
    (r#"noise = ["x"]"#, r#"noise = ["x", "scale"]"#),
    // No smoke cell shows this one.
    (r#"noise = ["scale"]"#, r#"noise = "experiment""#),
    ("scale = 1 }", "scale = 2 }"),
    ("0.5,0", "0.75,0"),
    ("[3, 4]", "[3, 8]"),
    ("[5, 6]", "[5, 6, 9]"),
    ("replicates = 3", "replicates = 4"),
    (r#"metric = "y""#, r#"metric = "z""#),
    // A report stores its numbers under these names.
    (r#"id = "C1""#, r#"id = "C9""#),
    (r#"id = "outputs""#, r#"id = "values""#),
    (r#"metrics = "y""#, r#"metrics = "z""#),
];

/// Replacements that change neither. The last one stands for an edit of the code.
const HARMLESS: [(&str, &str); 5] = [
    ("schema = 2", "# A comment.\nschema = 2"),
    ("x = 100, scale = 3", "scale = 3, x = 100"),
    ("is small", "stays small"),
    ("pixel,class", "ink,class"),
    ("first build", "second build"),
];

/// Writes a manifest and a dataset, and opens the project with this digest of its sources.
fn open(folder: &TempDir, [manifest, rows, sources]: &[String; 3]) -> Project {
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
    write(folder, "datasets/images/meta.toml", &meta);
    write(folder, DATA, rows);
    let mut config = Config::new(&[&PAPER], FACTS);
    let shared = sources.clone().leak();
    config.facts.papers = vec![PaperFacts {
        shared,
        ..FACTS.papers[0]
    }]
    .leak();
    Project::open(folder.path(), config).expect("a project")
}

fn from_an_empty_cache(inputs: &[String; 3]) -> TempDir {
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

#[test]
fn check_fails_only_for_edits_that_change_results() {
    for seed in 0..3 {
        let mut edits = [&CHANGES[..], &HARMLESS].concat();
        edits.shuffle(&mut ChaCha8Rng::seed_from_u64(seed));
        let mut inputs = FIRST.map(str::to_owned);
        let folder = from_an_empty_cache(&inputs);
        git(&folder, "init -q");
        for (index, edit @ (from, to)) in edits.into_iter().enumerate() {
            // The first sequence commits after each edit, and the others more rarely.
            if (index as u64).is_multiple_of(1 + 2 * seed) {
                git(&folder, "add papers reports");
                git(&folder, "commit --allow-empty -qm reports");
            }
            assert!(inputs.concat().contains(from), "{from}");
            inputs = inputs.map(|text| text.replacen(from, to, 1));
            let project = open(&folder, &inputs);
            let problems = || project.check(&[]).expect("it checks").problems;
            let found = problems();
            assert_eq!(
                found.is_empty(),
                HARMLESS.contains(&edit),
                "seed {seed}, {to}: {found:?}"
            );

            // The steps of `just refresh`.
            project
                .run(&RunRequest::new("my-paper", Size::Quick))
                .expect("it runs");
            project.refresh(&[]).expect("it refreshes");
            project.render(&[], None, false).expect("it renders");
            assert_eq!(problems(), [""; 0], "seed {seed}, {to}");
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
        &["reports/paper/my-paper is stale: a test"],
    );
}
