//! No edit of the manifest repeats a confirmation unnoticed.

use serde_json::{Value, json};

use super::{CONFIRMATION, MANIFEST, Repository, edit, only, without_second};

const TEST: &str = r#"{ metric = "y", at-most = 60 }"#;

/// Returns the parts of `C2` in the full-size report.
fn parts(repository: &Repository) -> Value {
    let claims = repository.read("reports/paper/my-paper/claims.json");
    let mut claims: Value = serde_json::from_str(&claims).expect("JSON");
    claims["claims"][1]["parts"].take()
}

/// Returns a manifest in which `C2` has two tests of the mean, with these criteria.
fn with_means(first: &str, second: &str) -> String {
    let test = |name, limits| {
        format!(r#"{{ name = "{name}", metric = "y", estimand = "mean", {limits} }}"#)
    };
    let tests = format!("{}, {}", test("near", first), test("far", second));
    edit(
        &edit(MANIFEST, TEST, &tests),
        "replicates = 2",
        "replicates = 6",
    )
}

/// Returns a repository, and its manifest, in which `C2` only just passes and its confirmation is inconclusive.
fn undecided() -> (Repository, String) {
    let wide = Repository::new(&with_means("at-most = 50", "at-most = 60"));
    let interval = &parts(&wide)[0]["interval"];
    let [low, high] = [0, 1].map(|end| interval[end].as_f64().expect("a number"));
    let range = format!("within = [{}, {}]", low - 1e-9, high + 1e-9);

    let manifest = with_means(&range, "at-most = 60");
    let repository = Repository::new(&manifest);
    assert_eq!(repository.conclusion()["answer"], "Undecided");
    (repository, manifest)
}

#[test]
fn names_kinds_and_order_repeat_no_confirmation() {
    let (repository, manifest) = undecided();
    let confirmed = repository.read(CONFIRMATION);
    let far = r#"{ name = "far", metric = "y", estimand = "mean", at-most = 60 }"#;
    let reordered = edit(&manifest, &format!(", {far}"), "");
    let reordered = edit(
        &reordered,
        "all = [{ name",
        &format!("all = [{far}, {{ name"),
    );

    for edited in [
        edit(&manifest, "near", "close"),
        edit(&reordered, "near", "close"),
        manifest
            .replace("C2", "C9")
            .replace("near", "a")
            .replace("\"far", "\"b"),
        manifest
            .replace("C1", "C0")
            .replace("C2", "C1")
            .replace("C0", "C2"),
        edit(&manifest, "\"C2\"\nkind = \"headline\"", "\"C2\""),
    ] {
        repository.update(&edited);
        assert_eq!(repository.conclusion()["answer"], "Undecided", "{edited}");
        assert_eq!(repository.read(CONFIRMATION), confirmed, "{edited}");
    }
}

#[test]
fn an_inconclusive_confirmation_that_no_longer_counts_is_a_reservation() {
    let (repository, manifest) = undecided();
    let expected = json!([{ "kind": "inconclusive-confirmation", "name": "C2" }]);
    let earlier = "An earlier run on new seeds (root seed 1001) no longer counts for C2.";

    let loose = with_means("at-most = 50", "at-most = 60");
    assert_eq!(repository.update(&loose), only("second", 6));
    for edited in [loose, without_second(&manifest)] {
        repository.update(&edited);
        assert_eq!(repository.conclusion()["reservations"], expected);
        repository.assert_says("README.md", "We set aside an inconclusive second run");
        repository.assert_says("evidence.md", earlier);
    }

    // The restored claim gets its first result back.
    let confirmed = repository.read(CONFIRMATION);
    repository.update(&manifest);
    assert_eq!(repository.conclusion()["answer"], "Undecided");
    assert_eq!(repository.read(CONFIRMATION), confirmed);
}

#[test]
fn a_page_gives_the_runs_that_would_decide_every_test() {
    let wide = Repository::new(&with_means("at-most = 50", "at-most = 60"));
    let mean = parts(&wide)[0]["value"].as_f64().expect("a number");
    let [easy, hard] = [0.2, 0.02].map(|margin| format!("at-most = {}", mean + margin));

    let repository = Repository::new(&with_means(&easy, &hard));
    let needs = [0, 1].map(|part| parts(&repository)[part]["replicates_needed"].as_u64());
    let [Some(few), Some(many)] = needs else {
        panic!("both tests are inconclusive: {needs:?}");
    };
    assert!(few < many);
    repository.assert_says(
        "claims/C2.md",
        &format!("About {many} runs would decide it."),
    );
}
