//! Checks that need the whole file: duplicates, unknown names and empty selections.

mod answers;
mod control;
mod coverage;
mod documented;
mod evidence;
mod experiment;
mod figure;
pub(super) mod grids;
mod metric;
mod on_request;
mod recorded;
mod refutable;
mod selection;
mod statements;
mod test;

use std::collections::BTreeMap;

pub(super) use self::documented::documented;
pub(super) use self::evidence::evidence;
pub(super) use self::grids::{Grids, Subject};
pub(super) use self::on_request::on_request;
pub(super) use self::recorded::{MAX_STEPS, is_step, too_many};
pub(super) use self::refutable::refutable;
use super::paper::Draft;
use super::reader::Node;
use crate::diagnostics::Problem;

/// Checks names, selections and claims against each other.
pub(super) fn run(draft: &Draft<'_>, grids: &Grids) {
    let names = draft.experiments.iter();
    unique(
        "experiment",
        names.map(|e| (e.spec.name.as_str(), e.node.child("name"))),
    );
    for experiment in &draft.experiments {
        experiment::check(draft, grids, grids.subject(experiment));
    }
    let ids = draft.claims.iter();
    unique(
        "claim",
        ids.map(|c| (c.claim.id.as_str(), c.node.child("id"))),
    );
    for claim in &draft.claims {
        let tests = claim.tests.iter();
        unique(
            "test",
            tests.map(|t| (t.test.name.as_str(), t.node.child("name"))),
        );
        let controls = claim.controls.iter();
        unique(
            "control",
            controls.map(|c| (c.control.name.as_str(), c.node.child("name"))),
        );
        for test in &claim.tests {
            match draft.experiment(&test.test.experiment) {
                Some(experiment) => test::check(test, &grids.subject(experiment)),
                None => unknown_experiment(draft, &test.test.experiment, test.locate("experiment")),
            }
        }
        for control in &claim.controls {
            control::check(draft, grids, claim, control);
        }
    }
    coverage::check(draft);
    statements::check(draft);
    answers::check(draft, grids);
}

/// Reports an unknown experiment.
fn unknown_experiment(draft: &Draft<'_>, name: &str, location: Node<'_>) {
    if !name.is_empty() {
        let names = draft.experiments.iter().map(|e| e.spec.name.as_str());
        location.push(Problem::unknown(location.span, "experiment", name, names));
    }
}

/// Reports duplicate names. Empty names were reported earlier.
fn unique<'a>(what: &str, names: impl Iterator<Item = (&'a str, Node<'a>)>) {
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
