//! Claims and tests that are marked as misread.

use serde_json::json;

use super::{MANIFEST, Repository, THIRD, edit, only, with_third};

const MARK: &str =
    r#"misread = { source = "Theorem 2", because = "It has no such bound.", successor = "P1" }"#;

fn marked(test: Option<&str>, verdict: &str) -> serde_json::Value {
    let mut mark = json!({
        "claim": "C1", "verdict": verdict,
        "source": "Theorem 2", "reason": "It has no such bound.", "successor": "P1",
    });
    if let Some(test) = test {
        mark["test"] = test.into();
    }
    json!([mark])
}

fn mark_claim(manifest: &str) -> String {
    edit(manifest, "id = \"C1\"", &format!("id = \"C1\"\n{MARK}"))
}

fn mark_test(manifest: &str, name: &str) -> String {
    let name = format!("name = \"{name}\",");
    edit(manifest, &name, &format!("{name} {MARK},"))
}

#[test]
fn a_misread_claim_gives_way_to_its_successor_without_a_reservation() {
    for (limit, verdict) in [("50", "not reproduced"), ("-50", "reproduced")] {
        let manifest = edit(MANIFEST, "at-least = -50", &format!("at-least = {limit}"));
        let repository = Repository::new(&manifest);
        let ran = repository.update(&(mark_claim(&manifest) + THIRD));
        assert_eq!(ran, only("third", 12));

        let conclusion = repository.conclusion();
        assert_eq!(conclusion["answer"], "Yes, in these tests");
        assert_eq!(conclusion["reservations"], json!([]));
        assert_eq!(conclusion["statements"][0]["claims"], json!(["P1", "C2"]));
        assert_eq!(conclusion["misread"], marked(None, verdict));
        repository.assert_says("evidence.md", "misread the paper (Theorem 2)");
        repository.assert_says("claims/C1.md", &format!("on new seeds: {verdict}"));
        repository.assert_says("claims/C1.md", "[P1](P1.md) replaces it.");
    }
}

#[test]
fn a_misread_test_leaves_the_verdict_of_its_claim_and_runs_only_its_successor() {
    let manifest = edit(MANIFEST, "at-least = -50", "at-least = 50");
    let with_mark = |test| mark_test(&with_third(&manifest), test);

    // The mark of a test that passed excuses no other.
    let repository = Repository::new(&manifest);
    assert_eq!(repository.update(&with_mark("upper")), only("third", 12));
    let conclusion = repository.conclusion();
    assert_eq!(conclusion["answer"], "No");
    assert_eq!(conclusion["misread"], marked(Some("upper"), "reproduced"));

    let repository = Repository::new(&manifest);
    assert_eq!(repository.update(&with_mark("lower")), only("third", 12));
    let conclusion = repository.conclusion();
    assert_eq!(conclusion["answer"], "Yes, in these tests");
    assert_eq!(conclusion["reservations"], json!([]));
    assert_eq!(
        conclusion["misread"],
        marked(Some("lower"), "not reproduced")
    );
    repository.assert_says("claims/C1.md", "| missed (misread) |");
    repository.assert_says(
        "evidence.md",
        "C1 failed in an earlier run on new seeds (root seed 1001).",
    );
}

#[test]
fn a_revision_gives_no_reservation_only_if_its_test_is_misread() {
    let manifest = mark_test(&with_third(MANIFEST), "lower");
    let repository = Repository::new(&manifest);
    for (test, reservations) in [("lower", 0), ("upper", 1)] {
        let revised =
            format!(r#"revised = {{ change = "Wider.", failed = true, test = "{test}" }}"#);
        repository.update(&edit(
            &manifest,
            "id = \"C1\"",
            &format!("id = \"C1\"\n{revised}"),
        ));
        let found = repository.conclusion()["reservations"]
            .as_array()
            .map(Vec::len);
        assert_eq!(found, Some(reservations), "{test}");
    }
}

#[test]
fn a_held_out_failure_of_a_misread_test_stays_counted() {
    let problem = "\n[[held-out]]\nname = \"Far\"\ntests = \"C1\"\nset = { shift = -1000 }\n";
    let manifest = mark_test(&with_third(MANIFEST), "lower") + problem;
    let repository = Repository::new(&manifest);
    let request = harness_project::StabilityRequest::new(1, harness_project::Size::Paper);
    let project = repository.open(&manifest);
    project.held_out(&request, &[]).expect("it runs");

    let expected = json!([{ "kind": "failed-problem", "name": "Far" }]);
    assert_eq!(repository.conclusion()["reservations"], expected);
    repository.update(&(mark_claim(&with_third(MANIFEST)) + problem));
    assert_eq!(repository.conclusion()["reservations"], expected);
}

#[test]
fn a_mark_needs_a_citation_and_a_successor_that_takes_its_place() {
    let repository = Repository::new(MANIFEST);
    let (listed, unlisted) = (with_third(MANIFEST), [MANIFEST, THIRD].concat());
    let claim = mark_claim(&listed);
    for (manifest, message) in [
        (edit(&claim, "source = \"Theorem 2\", ", ""), "`source`"),
        (edit(&claim, "= \"P1\" }", "= \"P2\" }"), "`P2`"),
        (
            edit(&claim, "= \"P1\" }", "= \"C1\" }"),
            "its own successor",
        ),
        (mark_test(&unlisted, "lower"), "`P1` decides no statement"),
        (mark_test(&claim, "lower"), "the whole claim is misread"),
        (
            mark_test(&mark_test(&listed, "upper"), "lower"),
            "every test of claim `C1`",
        ),
    ] {
        let error = repository
            .open(&manifest)
            .load(&[])
            .expect_err(message)
            .to_string();
        assert!(
            error.contains(message) && error.contains("paper.toml:"),
            "{error}"
        );
    }
}
