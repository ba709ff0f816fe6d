//! The Rust entries, raced through the library at size smoke.

use std::fs;
use std::path::Path;

use harness_project::{BuildFacts, Config, Paper, Project, Size};
use harness_race_plugin::{Leaderboard, RaceRequest, Races, Standing};
use harness_testkit::tempfile::tempdir;

static RACES: [&Paper; 3] = [&compression::RACE, &decentralised::RACE, &optimisers::RACE];

/// Races an executable in a temporary project and returns the standings.
fn race(executable: &str) -> Vec<Standing> {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let folder = tempdir().expect("a temporary folder");
    for name in ["races", "datasets"] {
        std::os::unix::fs::symlink(repository.join(name), folder.path().join(name))
            .expect("a link");
    }
    let mut config = Config::new(&RACES, BuildFacts::UNSTATED);
    config.plugins.push(&Races);
    let project = Project::open(folder.path(), config).expect("a project");
    let mut request = RaceRequest::default();
    request.run.size = Size::Smoke;
    request.entries.push(executable.into());
    let outcome =
        harness_race_plugin::race(&project, &request).unwrap_or_else(|error| panic!("{error}"));
    let paper = &outcome.papers[0];
    let page = fs::read_to_string(paper.folder.join("README.md")).expect("a page");
    assert!(page.contains("beat every baseline?"), "{page}");
    Leaderboard::new(&paper.results())
        .expect("all cells ran")
        .standings
}

fn score(standings: &[Standing], method: &str) -> f64 {
    let standing = standings.iter().find(|standing| standing.method == method);
    standing.expect("a competitor").score
}

#[test]
fn sgd_reduces_the_error() {
    assert!(score(&race(env!("CARGO_BIN_EXE_sgd")), "sgd") > 0.1);
}

#[test]
fn half_precision_reduces_the_error() {
    assert!(score(&race(env!("CARGO_BIN_EXE_half")), "half") > 0.01);
}

#[test]
fn diffusion_passes_the_locality_check() {
    assert!(score(&race(env!("CARGO_BIN_EXE_diffusion")), "diffusion") > 0.1);
}
