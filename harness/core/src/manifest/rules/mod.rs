//! Checks that need the whole file: duplicates, unknown names and empty selections.

mod answers;
mod control;
mod coverage;
mod curve;
mod documented;
mod evidence;
mod experiment;
mod figure;
pub(super) mod grids;
mod metric;
mod misread;
mod on_request;
mod recorded;
mod refutable;
pub(super) mod selection;
mod statements;
mod test;
mod texts;

use std::collections::BTreeMap;

pub(super) use self::documented::documented;
pub(super) use self::evidence::evidence;
pub(super) use self::grids::{Grids, Subject};
pub(super) use self::on_request::on_request;
pub(super) use self::recorded::{MAX_STEPS, is_step, too_many};
pub(super) use self::refutable::refutable;
use super::claim::ClaimDraft;
use super::paper::Draft;
use super::reader::Node;
use crate::diagnostics::Problem;

/// Checks names, selections and claims against each other, in the experiments that are used.
pub(super) fn check(draft: &Draft<'_>, grids: &Grids, is_used: impl Fn(&String) -> bool) {
    let names = draft
        .experiments
        .iter()
        .map(|item| (item.spec.name.as_str(), item.node.child("name")));
    unique("experiment", names);
    for experiment in draft.experiments.iter().filter(|it| is_used(&it.spec.name)) {
        experiment::check(draft, grids, grids.subject(experiment));
    }

    let ids = draft
        .claims
        .iter()
        .map(|item| (item.claim.id.as_str(), item.node.child("id")));
    unique("claim", ids);
    for claim in &draft.claims {
        if claim.tests.is_empty() || claim.tests.iter().any(|it| is_used(&it.test.experiment)) {
            check_claim(draft, grids, claim);
        }
    }
    curve::check(draft, grids, is_used);
}

/// Checks the statements, the held-out problems and the texts, which only the paper's page needs.
pub(super) fn check_page(draft: &Draft<'_>, grids: &Grids) {
    let problems = draft.node.get("held-out").map(Node::items);
    let names = problems.into_iter().flatten().filter_map(|problem| {
        let name = problem.get("name")?;
        Some((name.value.as_str()?, name))
    });
    unique("held-out problem", names);

    coverage::check(draft);
    statements::check(draft);
    answers::check(draft, grids);
}

/// Checks the tests and controls of one claim.
fn check_claim(draft: &Draft<'_>, grids: &Grids, claim: &ClaimDraft<'_>) {
    let names = claim
        .tests
        .iter()
        .map(|item| (item.test.name.as_str(), item.node.child("name")));
    unique("test", names);
    for test in &claim.tests {
        match draft.experiment(&test.test.experiment) {
            Some(experiment) => test::check(test, grids.subject(experiment)),
            None => unknown_experiment(draft, &test.test.experiment, test.locate("experiment")),
        }
    }

    let names = claim
        .controls
        .iter()
        .map(|item| (item.control.name.as_str(), item.node.child("name")));
    unique("control", names);
    for control in &claim.controls {
        control::check(draft, grids, claim, control);
    }
}

/// Reports an unknown experiment.
fn unknown_experiment(draft: &Draft<'_>, name: &str, location: Node<'_>) {
    if !name.is_empty() {
        let names = draft.experiments.iter().map(|item| item.spec.name.as_str());
        location.unknown("experiment", name, names);
    }
}

/// Reports duplicate names. Empty names were reported earlier.
fn unique<'a, S: AsRef<str> + ?Sized + 'a>(
    what: &str,
    names: impl Iterator<Item = (&'a S, Node<'a>)>,
) {
    let names = names.map(|(name, location)| (name.as_ref(), location));
    let mut seen: BTreeMap<&str, Node<'_>> = BTreeMap::new();
    for (name, location) in names.filter(|(name, _)| !name.is_empty()) {
        if let Some(first) = seen.get(name) {
            let problem = Problem::new(location.span, format!("{what} `{name}` appears twice"));
            location.push(problem.related("first", first.span));
        } else {
            seen.insert(name, location);
        }
    }
}
