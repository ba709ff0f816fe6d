//! No edit of the manifest turns a failure into a plain Yes.

use std::fs;

use serde_json::{Value, json};

use super::{CONFIRMATION, MANIFEST, Repository, THIRD, edit, with_third, without_second};

const FAILURES: &str = "reports/stability/failures/my-paper.csv";
const RETIRED: &str = "reports/stability/retired/my-paper.csv";
const KIND: &str = "\"C2\"\nkind = \"headline\"";
const MARK: &str =
    r#"misread = { source = "Theorem 2", because = "It says less.", successor = "P1" }"#;

/// Returns a manifest without a confirmation, whose claim `C2` fails.
fn failing() -> String {
    let manifest = edit(MANIFEST, "confirmation-seed = 1001\n", "");
    edit(&manifest, "at-most = 60", "at-most = -60")
}

fn loosened(manifest: &str) -> String {
    edit(manifest, "at-most = -60", "at-most = 60")
}

fn reservation(kind: &str, id: &str) -> Value {
    json!([{ "kind": kind, "name": id }])
}

impl Repository {
    fn remove(&self, name: &str) {
        fs::remove_file(self.folder.path().join(name)).expect(name);
    }

    /// Asserts that an update gives a Yes with one reservation.
    #[track_caller]
    fn assert_reserved(&self, manifest: &str, kind: &str) {
        self.update(manifest);
        let reservations = &self.conclusion()["reservations"];
        assert_eq!(*reservations, reservation(kind, "C2"), "{manifest}");
    }
}

#[test]
fn every_edit_that_ends_a_failure_leaves_a_reservation() {
    let manifest = edit(&failing(), KIND, "\"C2\"");
    let manifest = edit(&manifest, "result = \"It is small.\"\n", "");
    let unlisted = edit(&manifest, r#", "C2"]"#, "]");
    let statement =
        "[[statement]]\nsays = \"The number is small.\"\ncentral = true\nclaims = [\"C1\", \"C2\"]";
    let repository = Repository::new(&manifest);

    for (edited, kind) in [
        (without_second(&manifest), "removed-test"),
        (unlisted, "removed-test"),
        (edit(&manifest, statement, ""), "removed-test"),
        (loosened(&manifest).replace("C2", "C3"), "removed-test"),
        (loosened(&manifest), "changed-test"),
        (
            edit(&manifest, "{ smoke = 2, paper = 3 }", "-99"),
            "changed-test",
        ),
    ] {
        // Version 0.16 wrote no table.
        repository.remove(FAILURES);
        repository.assert_reserved(&edited, kind);

        repository.update(&manifest);
        assert_eq!(repository.conclusion()["answer"], "No");
    }
}

#[test]
fn a_failure_outlasts_its_report_and_needs_no_run_to_be_recorded() {
    let passing = loosened(&failing());
    let repository = Repository::new(&passing);
    for manifest in [&failing(), &passing] {
        let project = repository.open(manifest);
        project.render(&[], None, false).expect("it renders");
    }
    let expected = reservation("changed-test", "C2");
    assert_eq!(repository.conclusion()["reservations"], expected);

    fs::remove_dir_all(repository.folder.path().join("reports/paper")).expect("removed");
    let request = harness_project::RunRequest::new("my-paper", harness_project::Size::Paper);
    repository.open(&passing).run(&request).expect("it runs");
    assert_eq!(repository.conclusion()["reservations"], expected);
}

#[test]
fn a_failure_stays_when_its_experiment_leaves_the_report() {
    let repository = Repository::new(&edit(&failing(), KIND, "\"C2\""));
    repository.remove(FAILURES);
    let manifest = edit(&edit(&failing(), KIND, "\"C2\""), r#", "C2"]"#, "]");
    let manifest = edit(&manifest, "\"second\"", "\"second\"\non-request = true");
    let project = repository.open(&manifest);
    project.render(&[], None, false).expect("it renders");
    repository.assert_reserved(&manifest, "removed-test");
}

#[test]
fn a_failed_test_is_the_same_under_other_names() {
    let repository = Repository::new(&failing());
    let renamed = edit(&failing(), "[{ metric", "[{ name = \"new\", metric").replace("C2", "C3");
    repository.update(&renamed);
    assert_eq!(repository.conclusion()["answer"], "No");
    let page = repository.read("reports/paper/my-paper/README.md");
    assert!(!page.contains("had failed"), "{page}");

    repository.update(&loosened(&renamed));
    let expected = reservation("changed-test", "C3");
    assert_eq!(repository.conclusion()["reservations"], expected);
}

#[test]
fn a_reused_id_keeps_the_failure_of_its_earlier_claim() {
    let repository = Repository::new(&failing());
    repository.assert_reserved(&without_second(&failing()), "removed-test");
    repository.assert_reserved(&loosened(&failing()), "changed-test");

    // Version 0.16 kept it only among the retired claims.
    repository.remove(FAILURES);
    repository.assert_reserved(&loosened(&failing()), "removed-test");
    repository.assert_reserved(&without_second(&failing()), "removed-test");
}

#[test]
fn a_declared_failure_cannot_be_taken_back() {
    let passing = loosened(&failing());
    let declared = edit(&passing, "raised.\" }", "raised.\", failed = true }");
    Repository::new(&declared).assert_reserved(&passing, "changed-test");
}

#[test]
fn a_successor_whose_result_was_known_excuses_nothing() {
    let manifest = with_third(&failing());
    let marked = edit(&manifest, KIND, &format!("{KIND}\n{MARK}"));
    let repository = Repository::new(&manifest);
    repository.assert_reserved(&marked, "replaced-test");

    // It does not become new by leaving the report for a while, or under another id.
    repository.update(&failing());
    repository.assert_reserved(&marked.replace("P1", "P2"), "replaced-test");

    repository.update(&edit(&marked, "at-most = 70", "at-most = 80"));
    let conclusion = repository.conclusion();
    assert_eq!(conclusion["answer"], "Yes, in these tests");
    assert_eq!(conclusion["reservations"], json!([]));
}

#[test]
fn a_known_successor_does_not_excuse_a_single_test() {
    let passing =
        "all = [{ name = \"loose\", metric = \"y\", at-most = 60 }, { name = \"tight\", metric";
    let manifest = with_third(&edit(&failing(), "all = [{ metric", passing));
    let marked = edit(&manifest, "\"tight\",", &format!("\"tight\", {MARK},"));
    Repository::new(&manifest).assert_reserved(&marked, "changed-test");
}

#[test]
fn deleting_a_failed_claim_that_decided_nothing_leaves_no_reservation() {
    let manifest = loosened(&failing());
    let side_claim = edit(&edit(THIRD, "headline", "finding"), "70", "-70");
    let repository = Repository::new(&(manifest.clone() + &side_claim));
    repository.update(&manifest);
    assert_eq!(repository.conclusion()["reservations"], json!([]));
    assert!(!repository.folder.path().join(FAILURES).exists());
}

#[test]
fn a_damaged_record_stops_every_command_and_its_remedy_works() {
    let manifest = edit(MANIFEST, "at-most = 60", "at-most = -60");
    let repository = Repository::new(&manifest);
    let manifest = without_second(&manifest);
    repository.update(&manifest);

    for name in [RETIRED, FAILURES, CONFIRMATION] {
        let (root, text) = (repository.folder.path(), repository.read(name));
        for damage in ["<<<<<<< HEAD\n", "cut"] {
            fs::write(root.join(name), text.clone() + damage).expect("written");
            let error = repository.open(&manifest).load(&[]).expect_err(name);
            let error = error.to_string();
            assert!(!error.contains("run the paper again"), "{error}");

            let remedy = error.lines().last().and_then(|it| it.split(" && ").next());
            let mut shell = std::process::Command::new("sh");
            shell.args(["-c", remedy.expect("a remedy")]);
            let status = shell.current_dir(root).status().expect("it starts");
            assert!(status.success(), "{error}");
            assert_eq!(repository.read(name), text);
        }
    }
}
