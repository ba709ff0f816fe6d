//! `update` in a clone without a cache.

use std::fs;

use harness_project::UpdateRequest;
use serde_json::json;

use super::{
    CONFIRMATION, MANIFEST, OTHER_SEEDS, Repository, SEEDS, edit, only, with_third, without_second,
};
use crate::staleness::files;

/// Two replicates at each size, under each other seed and in the confirmation.
const CELLS_OF_A_CLAIM: usize = 2 * (2 + SEEDS as usize + 1);

#[test]
fn an_unchanged_paper_runs_nothing_and_keeps_its_files() {
    let repository = Repository::new(MANIFEST);
    let reports = || files(&repository.folder.path().join("reports"));
    let before = reports();
    assert_eq!(repository.update(MANIFEST), []);
    assert!(reports() == before);
}

#[test]
fn a_new_claim_runs_alone_as_planned_and_gives_the_numbers_of_whole_runs() {
    let repository = Repository::new(MANIFEST);
    let reports = || files(&repository.folder.path().join("reports"));
    let (before, confirmed) = (reports(), repository.read(CONFIRMATION));
    let manifest = with_third(&without_second(MANIFEST).replace(r#""C1"]"#, r#""C1", "C2"]"#));
    let manifest = edit(&manifest, r#""C2", "#, "");

    let project = repository.open(&manifest);
    let plan = project.plan_update(&UpdateRequest::new("my-paper"));
    let runs = plan.expect("a plan").runs;
    let runs = runs
        .iter()
        .map(|run| format!("{}: {} {}", run.target, run.cells, run.listed_names()));
    let expected = [
        "report at size quick: 2 third",
        "report at size full: 2 third",
        "3 other seeds at size quick: 6 P1",
        "confirmation: 2 P1",
    ];
    assert_eq!(runs.collect::<Vec<_>>(), expected);
    assert!(reports() == before);

    assert_eq!(
        repository.update(&manifest),
        only("third", CELLS_OF_A_CLAIM)
    );
    let whole = Repository::new(&manifest);
    let mut names = vec![OTHER_SEEDS.to_owned()];
    for size in ["quick", "paper"] {
        names.extend(["claims", "cells"].map(|it| format!("reports/{size}/my-paper/{it}.csv")));
    }
    names.push("reports/quick/my-paper/inputs.json".to_owned());
    for name in names {
        assert_eq!(repository.read(&name), whole.read(&name), "{name}");
    }

    assert!(repository.read(CONFIRMATION).starts_with(&confirmed));
    repository.assert_says("evidence.md", "Its root seeds are 1001 and 1002.");
    repository.assert_says(
        "evidence.md",
        "Of the 2 deciding claims, 2 kept their verdict.",
    );
}

#[test]
fn deleting_a_comparison_with_a_tuned_method_runs_nothing_at_full_size() {
    let without_claim = MANIFEST.to_owned()
        + r#"
[[experiment]]
name = "tuned"
runs = "draw"
cases = [{ method = "new", shift = [4, 5] }, { method = "old", shift = 6 }]
scalars = { y = "a normal number" }
tune = "shift"
tune-on = "y"
"#;
    let claim = r#"
[[claim]]
id = "F1"
kind = "finding"
says = "The two methods are close."
experiment = "tuned"
estimand = "surely"
basis = "derived"
all = [{ difference = "y", numerator = { method = "new" }, denominator = { method = "old" }, at-most = 70 }]
"#;
    let table = "reports/paper/my-paper/tables/tuned.candidates.csv";
    let repository = Repository::new(&(without_claim.clone() + claim));
    assert!(repository.read(table).contains("old"));

    let project = repository.open(&without_claim);
    let plan = project.plan_update(&UpdateRequest::new("my-paper"));
    for run in plan.expect("a plan").runs {
        assert!(run.cells == 0 || !run.target.contains("full"));
    }
    repository.update(&without_claim);
    let whole = Repository::new(&without_claim);
    assert_eq!(repository.read(table), whole.read(table));
}

#[test]
fn a_changed_criterion_is_confirmed_again_and_its_earlier_failure_stays() {
    let repository = Repository::new(&edit(MANIFEST, "at-most = 60", "at-most = -60"));
    assert_eq!(repository.conclusion()["answer"], "No");

    assert_eq!(repository.update(MANIFEST), only("second", 2));
    let conclusion = repository.conclusion();
    assert_eq!(conclusion["answer"], "Yes, in these tests");
    let expected = json!([{ "kind": "changed-test", "name": "C2" }]);
    assert_eq!(conclusion["reservations"], expected);
    let sentence =
        "C2 failed in an earlier run on new seeds (root seed 1001), and was then changed.";
    for page in ["evidence.md", "claims/C2.md"] {
        repository.assert_says(page, sentence);
    }
}

#[test]
fn a_new_seed_alone_cannot_replace_a_failure() {
    let failing = edit(MANIFEST, "at-most = 60", "at-most = -60");
    let repository = Repository::new(&failing);
    let confirmed = repository.read(CONFIRMATION);
    assert_eq!(repository.update(&edit(&failing, "1001", "2001")), []);
    assert_eq!(repository.read(CONFIRMATION), confirmed);
}

#[test]
fn a_deleted_or_demoted_main_claim_stays_counted() {
    let counted = "We changed 1 of our 2 main tests";
    let demoted = edit(
        MANIFEST,
        "\"C2\"\nkind = \"headline\"",
        "\"C2\"\nkind = \"finding\"",
    );
    let repository = Repository::new(MANIFEST);
    repository.assert_says("README.md", counted);

    for manifest in [&demoted, MANIFEST, &without_second(MANIFEST)] {
        assert_eq!(repository.update(manifest), []);
        repository.assert_says("README.md", counted);
        assert_eq!(repository.conclusion()["reservations"], json!([]));
    }
    assert!(!repository.read(OTHER_SEEDS).contains("C2"));

    // The count does not depend on the report in which the claim last appeared.
    fs::remove_dir_all(repository.folder.path().join("reports/paper")).expect("removed");
    let request = harness_project::RunRequest::new("my-paper", harness_project::Size::Paper);
    let project = repository.open(&without_second(MANIFEST));
    project.run(&request).expect("it runs");
    repository.assert_says("README.md", counted);
}

#[test]
fn tests_of_the_authors_experiments_are_counted_apart_from_ours() {
    let manifest = edit(
        MANIFEST,
        "central = true",
        "central = true\nsetting = \"authors\"",
    );
    let repository = Repository::new(&manifest);
    let counts = || {
        let project = repository.open(&repository.read("papers/my-paper/paper.toml"));
        let paper = project.load_one("my-paper").expect("a paper");
        let counts = harness_core::claims::MainTests::new(&paper.manifest, &paper.evidence);
        [counts.authors, counts.own].map(|it| (it.revised, it.total))
    };
    assert_eq!(counts(), [(1, 2), (0, 0)]);
    repository.update(&without_second(&manifest));
    assert_eq!(counts(), [(0, 1), (1, 1)]);
}

#[test]
fn deleting_a_claim_that_has_failed_gives_a_reservation() {
    let declared = edit(MANIFEST, "raised.\" }", "raised.\", failed = true }");
    let repository = Repository::new(&declared);
    repository.update(&without_second(MANIFEST));
    let expected = json!([{ "kind": "removed-test", "name": "C2" }]);
    assert_eq!(repository.conclusion()["reservations"], expected);
}
