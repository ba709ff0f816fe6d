//! Requirements for claims to count as evidence.

use harness_core::Paper;
use harness_core::manifest::evidence;

use super::edited;

fn told(edits: &[(&str, &str)]) -> String {
    let paper = Paper {
        slug: "toy",
        manifest: edited(edits).leak(),
        experiments: &[],
        checks: &[],
    };
    let problems = evidence(&paper, "toy.toml", &[]).err();
    problems.map_or_else(String::new, |problems| problems.to_string())
}

/// Nothing proves that large steps diverge.
const PROVEN: (&str, &str) = (
    "says = \"Large steps",
    "basis = \"derived\"\nsays = \"Large steps",
);

#[test]
fn a_manifest_says_what_its_claims_rest_on() {
    assert_eq!(told(&[PROVEN]), "");
    let headline = ("claims = [\"C1\", \"C2\"]", "claims = \"C2\"");
    let lesser = ("kind = \"headline\"", "kind = \"secondary\"");
    assert!(told(&[PROVEN, headline]).contains("main claim `C1` covers no sentence"));
    assert_eq!(told(&[PROVEN, headline, lesser]), "");
    let uncovered = (
        "claims = [\"C1\", \"C2\"]\nuntested = \"No faster order is looked for.\"",
        "claims = []",
    );
    assert!(told(&[PROVEN, uncovered]).contains("this sentence has neither claims nor a reason"));
    let unread = ("basis = [\"abstract\", \"authors-code\"]\n", "");
    assert_eq!(told(&[PROVEN, unread]), "");
}

#[test]
fn surely_requires_a_proven_statement() {
    let unproven = told(&[("says = \"Large steps", "says = \"Such steps")]);
    assert!(
        unproven.contains("test `large steps diverge` uses `surely`"),
        "{unproven}"
    );
    let of_itself = (
        "says = \"Large steps",
        "kind = \"self-test\"\nsays = \"Large steps",
    );
    assert_eq!(told(&[of_itself]), "");
}
