//! The count of conversions belongs to the whole process, so this test has a program of its own.

mod quadratic;

use std::fs;

use harness_core::manifest::Model;
use harness_project::{BuildFacts, Config, Project, RunRequest, Size};
use harness_testkit::tempfile::tempdir;

use crate::quadratic::PAPER;

const STATEMENT: &str = r#"
[[statement]]
says = "The method converges."
claims = ["C1"]
central = true
setting = "ours"
"#;

#[test]
fn an_ordinary_run_decodes_nothing() {
    let folder = tempdir().expect("a folder");
    let paper = folder.path().join("papers/my-paper");
    fs::create_dir_all(&paper).expect("a folder");
    let text = include_str!("rates.toml")
        .replace("dimension = 1000", "dimension = 3")
        .replace("1e4", "300")
        .replace("1e5", "300");
    fs::write(paper.join("paper.toml"), text + STATEMENT).expect("written");
    fs::write(paper.join("EXAMPLE.md"), "An example.").expect("written");
    let config = Config::new(&[&PAPER], BuildFacts::UNSTATED);
    let project = Project::open(folder.path(), config).expect("a project");

    // The quick run quotes the full-size report, and both runs renew the overview.
    for size in [Size::Paper, Size::Quick] {
        let outcome = project.run(&RunRequest::new("my-paper", size));
        let paper = &outcome.expect("a run").papers[0];
        assert_eq!(paper.conclusion().statements.len(), 1);
        assert!(paper.folder.join("README.md").is_file());
    }
    assert_eq!(Model::decoded_entries(), 0);

    // A released method of `Manifest` does decode, so the count can tell.
    let manifest = project.load_one("my-paper").expect("a paper").manifest;
    assert_eq!(manifest.annotations().example, "An example.");
    assert_eq!(Model::decoded_entries(), 1);
}
