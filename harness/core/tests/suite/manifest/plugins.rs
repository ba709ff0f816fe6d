//! Manifests with a plug-in's table, read with and without that plug-in.

use harness_core::MissingPlugin;
use harness_core::manifest::{parse, parse_with, plugin_table, worker};
use harness_race_core::RacePlugin;
use harness_study_core::StudyPlugin;

use super::TOY;

const STUDY: &str = "schema = 2
paper.title = 'Study'
[study]
command = 'train {seed}'
metrics = { loss = 'lower' }
";

#[test]
fn a_table_without_its_plugin_is_the_only_problem() {
    let missing = Some(MissingPlugin { table: "study" });
    let text = format!("{STUDY}misspelt = 1\n");
    for result in [
        parse("a/paper.toml", &text),
        parse_with("a/paper.toml", &text, &[&RacePlugin]),
    ] {
        let problems = result.expect_err("the plug-in is missing");
        assert_eq!(problems.missing_plugin(), missing);
        assert_eq!((problems.0.len(), problems.0[0].line), (1, 3));
    }

    let problems =
        parse_with("a/paper.toml", &text, &[&StudyPlugin]).expect_err("a key is unknown");
    assert_eq!(problems.missing_plugin(), None);
}

#[test]
fn a_plugin_rewrites_its_table_into_a_worker_and_an_experiment() {
    let manifest = parse_with("a/paper.toml", STUDY, &[&StudyPlugin]).expect("it is valid");
    assert_eq!(manifest.table_key(), Some("study"));
    assert!(manifest.runs_script() && manifest.experiment("runs").is_some());
    assert!(manifest.worker.is_some());
    assert_eq!(manifest.worker, worker(STUDY, &[&StudyPlugin]));
    assert_eq!(manifest.clone(), manifest);

    let other = parse_with(
        "a/paper.toml",
        &format!("{STUDY}folder = '..'"),
        &[&StudyPlugin],
    );
    assert_ne!(other.expect("it is valid"), manifest);
}

#[test]
fn plugins_do_not_change_a_paper() {
    let with_plugins = parse_with("toy.toml", TOY, &[&StudyPlugin, &RacePlugin]);
    assert_eq!(with_plugins, parse("toy.toml", TOY));
    assert!(with_plugins.expect("it is valid").is_paper());
}

#[test]
fn a_table_is_found_in_each_notation_without_its_plugin() {
    for (text, table) in [
        (STUDY, Some("study")),
        ("study.results = 'runs.csv'", Some("study")),
        ("  [ \"race\" ]\nunclosed = [", Some("race")),
        ("race = {}", Some("race")),
        ("[paper]\nraces = 'optimisers'\nstudy = 1", None),
        ("summary = '''\n[study]\n'''", None),
    ] {
        assert_eq!(plugin_table(text), table, "{text}");
    }
}
