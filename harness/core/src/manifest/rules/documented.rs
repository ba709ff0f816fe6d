//! Keys that are optional in a user's manifest but required of a published reproduction.

use crate::manifest::paper::Draft;
use crate::manifest::reader::Node;

/// Reports each such key that is missing.
pub(in crate::manifest) fn documented(draft: &Draft<'_>) {
    require(draft.node, "the file", &["coverage"]);
    let paper = ["authors", "year", "venue", "summary", "basis"];
    require(draft.node.child("paper"), "[paper]", &paper);

    for experiment in &draft.experiments {
        require(experiment.node, "[[experiment]]", &["question"]);
    }

    for claim in &draft.claims {
        let node = claim.node;
        require(node, "[[claim]]", &["source", "sheet"]);
        if node.has("untested") {
            continue;
        }
        require(node, "[[claim]]", &["tolerance"]);
        if claim.controls.is_empty() && !node.has("uncontrolled") {
            let note = "give `controls = [{ … }]`, or `uncontrolled = \"reason\"`";
            node.reject("the claim has no control", note);
        }
    }
}

fn require(node: Node<'_>, table: &str, keys: &[&str]) {
    for key in keys.iter().filter(|key| !node.has(key)) {
        node.problem(format!("missing key `{key}` in {table}"));
    }
}
