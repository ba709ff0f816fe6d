//! What a manifest must say for its claims to count as evidence.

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
    let problems = evidence(&paper, "toy.toml").err();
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
    assert!(told(&[PROVEN, headline]).contains("headline `C1` covers no sentence"));
    assert_eq!(told(&[PROVEN, headline, lesser]), "");
    let nobody = (
        "claims = [\"C1\", \"C2\"]\nuntested = \"No faster order is looked for.\"",
        "claims = []",
    );
    assert!(told(&[PROVEN, nobody]).contains("a sentence that nothing covers"));
    let unread = ("basis = [\"abstract\", \"authors-code\"]\n", "");
    assert_eq!(told(&[PROVEN, unread]), "");
}

#[test]
fn only_what_is_proven_may_be_asked_of_every_draw() {
    let unproven = told(&[("says = \"Large steps", "says = \"Such steps")]);
    assert!(
        unproven.contains("`surely` in test `large steps diverge`"),
        "{unproven}"
    );
    let of_itself = (
        "says = \"Large steps",
        "kind = \"self-test\"\nsays = \"Large steps",
    );
    assert_eq!(told(&[of_itself]), "");
}
