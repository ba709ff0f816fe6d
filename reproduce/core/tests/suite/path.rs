//! Follows one paper from its manifest through the cache and the verdict to the polars table and the Markdown report.

use std::fs;

use harness_project::polars::prelude::*;
use harness_project::{BuildFacts, Config, Project, RunRequest, Size};

use crate::PAPERS;
use crate::workspace::{Workspace, repository};

/// Runs what claim C1 needs, which says that the loss falls to at most 5 %.
const CLAIM: &str = "sgd-max-margin --claim C1";

fn open(root: impl AsRef<std::path::Path>) -> Project {
    Project::open(root, Config::new(PAPERS, BuildFacts::UNSTATED)).expect("a project")
}

#[test]
fn a_criterion_in_the_manifest_decides_the_verdict_from_cached_runs() {
    let workspace = Workspace::new();
    let verdict = |out: &str| {
        let printed = workspace.json(&format!("{CLAIM} --out {out}"));
        let page = workspace.read(&format!("{out}/sgd-max-margin/claims/C1.md"));
        let title = page.lines().find(|line| line.starts_with("# "));
        let verdict = printed["papers"][0]["claims"][0]["verdict"].as_str();
        format!("{}; {}", verdict.expect("a word"), title.expect("a title"))
    };
    assert_eq!(verdict("first"), "reproduced; # ✅ C1: reproduced");

    let measured = workspace.read("first/sgd-max-margin/claims.csv");
    let committed = repository().join("reports/quick/sgd-max-margin/claims.csv");
    let committed = fs::read_to_string(committed).expect("a committed report");
    let of_claim = |table: &str| -> Vec<String> {
        let rows = table.lines().filter(|row| row.starts_with("C1,"));
        rows.map(str::to_owned).collect()
    };
    assert!(of_claim(&measured).len() > 100);
    assert_eq!(of_claim(&measured), of_claim(&committed));

    let file = "papers/sgd-max-margin/manifest/claims.toml";
    let criterion = "at-most = 0.05, measured = \"the loss falls";
    let stricter = criterion.replace("0.05", "0.001");
    workspace.write(file, &workspace.read(file).replace(criterion, &stricter));
    let (plan, _) = workspace.run(0, &format!("{CLAIM} --plan"));
    assert!(plan.contains(" 0 to run"), "{plan}");
    assert_eq!(verdict("second"), "not reproduced; # ❌ C1: not reproduced");
}

#[test]
fn the_number_of_threads_does_not_change_a_byte() {
    let workspace = Workspace::new();
    let [one, three] = [1, 3].map(|jobs| {
        let folders = format!("--store store-{jobs} --out out-{jobs}");
        workspace.run(0, &format!("mspd --size smoke --jobs {jobs} {folders}"));
        ["README.md", "claims.csv", "cells.csv"]
            .map(|name| workspace.read(&format!("out-{jobs}/mspd/{name}")))
    });
    assert!(one.iter().all(|text| text.lines().count() > 10));
    assert!(one == three);
}

#[test]
fn the_polars_table_has_the_numbers_that_the_claim_measured() {
    let workspace = Workspace::new();
    let request = RunRequest::new("sgd-max-margin/any-start", Size::Quick);
    let table = open(workspace.path("")).frame(&request).expect("a table");
    let falls = table.column("fall").and_then(Column::f64).expect("numbers");
    let falls: Vec<u64> = falls.iter().flatten().map(f64::to_bits).collect();

    let committed = repository().join("reports/quick/sgd-max-margin/claims.csv");
    let committed = fs::read_to_string(committed).expect("a committed report");
    let rows = committed.lines();
    let measured: Vec<f64> = rows
        .filter(|row| row.starts_with("C1,,fall of the loss,"))
        .map(|row| row.split(',').nth(6).expect("a value").parse())
        .collect::<Result<_, _>>()
        .expect("numbers");
    assert!(measured.len() > 10);
    for value in measured {
        assert!(falls.contains(&value.to_bits()), "{value} is missing");
    }
}

#[test]
fn the_committed_pages_are_those_of_the_committed_measurements() {
    let slugs: Vec<String> = PAPERS.iter().map(|paper| paper.slug.to_owned()).collect();
    let check_only = true;
    let stale = open(repository()).render(&slugs, None, check_only);
    let stale = stale.expect("readable reports");
    assert!(stale.is_empty(), "`just reproduce report` renews {stale:?}");
}

#[test]
fn a_mistake_in_the_manifest_is_reported_with_its_line() {
    let workspace = Workspace::new();
    let file = "papers/sgd-max-margin/manifest/claims.toml";
    let text = workspace.read(file);
    let line = 1 + text.lines().take_while(|it| *it != "id = \"C1\"").count();
    workspace.write(
        file,
        &text.replace("id = \"C1\"", "colour = 1\nid = \"C1\""),
    );
    let (_, errors) = workspace.run(2, CLAIM);
    assert!(errors.contains(&format!("{file}:{line}")), "{errors}");
    assert!(errors.contains("`colour`"), "{errors}");
}

#[test]
fn every_experiment_has_a_source_file() {
    let project = open(repository());
    for paper in PAPERS {
        let loaded = project.load_whole(paper.slug).expect("a valid manifest");
        for experiment in &loaded.manifest.experiments {
            let file = project.source_file(paper.slug, experiment);
            assert!(file.is_some(), "{}/{}", paper.slug, experiment.name);
        }
    }
}
