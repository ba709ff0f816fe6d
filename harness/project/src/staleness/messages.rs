//! Words a report's changes and their remedy.

use std::mem::discriminant;

use harness_core::Size;
use harness_core::diagnostics::listed;
use harness_report::code;

use super::change::{Change, Unknown};
use crate::workspace::Project;

/// The maximum number of names in one phrase.
pub(crate) const MAX_NAMES: usize = 5;

/// Says why a paper's own report is stale, with the remedy; `None` if it is not.
pub(crate) fn stale(
    project: &Project,
    slug: &str,
    size: Size,
    changes: &[Change],
) -> Option<String> {
    let causes: Vec<Change> = changes
        .iter()
        .filter(|change| change.makes_stale())
        .cloned()
        .collect();
    if causes.is_empty() {
        return None;
    }

    let refresh = format!("`{}` regenerates it", project.refresh_command(slug));
    let stamp = format!(
        "`{} verify {slug} --size full --minutes 1 --stamp` checks on a sample of cells that the results are unchanged",
        project.call()
    );
    let can_stamp = size == Size::Paper
        && causes.iter().all(|cause| {
            matches!(
                cause,
                Change::Sources | Change::File(_) | Change::Unverified(_)
            )
        });
    let remedy = if causes == [Change::Sources] && project.papers.program(slug).is_none() {
        // The smoke results are the same, so a refresh would do nothing.
        stamp
    } else if can_stamp {
        format!("{refresh}, or {stamp}")
    } else {
        refresh
    };
    Some(format!(
        "reports/{size}/{slug} is stale: {}; {remedy}",
        describe(&causes)
    ))
}

/// Says what could not be compared in the reports of some sizes, which are not stale; `None` if everything could.
pub(crate) fn doubts(
    project: &Project,
    slug: &str,
    sizes: &[Size],
    changes: &[Change],
) -> Option<String> {
    if changes.is_empty() {
        return None;
    }

    let reports: Vec<String> = sizes
        .iter()
        .map(|size| format!("reports/{size}/{slug}"))
        .collect();
    let verb = if reports.len() == 1 { "is" } else { "are" };
    let text = format!(
        "cannot tell whether {} {verb} current: {}",
        reports.join(" and "),
        describe(changes)
    );
    if sizes.contains(&Size::Quick) && changes.iter().any(Change::is_gap_in_record) {
        return Some(format!(
            "{text}; `{}` runs it and records that",
            project.refresh_command(slug)
        ));
    }
    Some(text)
}

/// Describes sorted changes, with one phrase for each kind.
pub(crate) fn describe(changes: &[Change]) -> String {
    let causes: Vec<&Change> = changes
        .iter()
        .filter(|change| !is_implied(change, changes))
        .collect();
    let phrases: Vec<String> = causes
        .chunk_by(|a, b| is_same_kind(a, b))
        .map(|kind| {
            let names = kind.iter().filter_map(|change| subject(change)).map(code);
            phrase(kind[0], &listed(names, MAX_NAMES, ", "))
        })
        .collect();
    phrases.join(", and ")
}

/// Returns whether a change only follows from another one.
fn is_implied(change: &Change, all: &[Change]) -> bool {
    match change {
        Change::Measurement(name) | Change::Unverified(name) => {
            all.contains(&Change::Grid(name.clone()))
        }
        Change::Results(name) => all.contains(&Change::Setup(name.clone())),
        Change::Sources => all.iter().any(|other| matches!(other, Change::File(_))),
        Change::Unknown(Unknown::Files | Unknown::Results(_)) => {
            all.contains(&Change::Unknown(Unknown::Manifest))
        }
        _ => false,
    }
}

fn is_same_kind(a: &Change, b: &Change) -> bool {
    match (a, b) {
        (Change::Unknown(a), Change::Unknown(b)) => discriminant(a) == discriminant(b),
        _ => discriminant(a) == discriminant(b) && subject(a).is_some(),
    }
}

/// Returns the experiment, key or file that a change concerns.
fn subject(change: &Change) -> Option<&str> {
    match change {
        Change::Grid(name)
        | Change::Setup(name)
        | Change::Results(name)
        | Change::Unverified(name)
        | Change::Measurement(name)
        | Change::Key(name)
        | Change::File(name)
        | Change::Numbers(name)
        | Change::Unknown(
            Unknown::Results(name) | Unknown::AbsentFile(name) | Unknown::Folder(name),
        ) => Some(name),
        _ => None,
    }
}

fn phrase(kind: &Change, names: &str) -> String {
    match kind {
        Change::Grid(_) => format!("the grid of {names} has changed"),
        Change::Setup(_) => {
            format!(
                "the code, checkpoints, streams, targets or chance levels of {names} have changed"
            )
        }
        Change::Results(_) => format!("the results of {names} have changed"),
        Change::Unverified(_) => format!("no smoke result of {names} can be compared"),
        Change::Measurement(_) => format!("a test, figure or table of {names} has changed"),
        Change::Key(_) => format!("{names} changed in the manifest"),
        Change::File(_) => format!("{names} changed"),
        Change::Sources => "its sources have changed".to_owned(),
        Change::Numbers(_) => format!("the numbers in {names} have changed"),
        Change::CachedRuns(cause) | Change::Environment(cause) | Change::Damaged(cause) => {
            cause.clone()
        }
        Change::Unknown(Unknown::Manifest) => {
            "it does not record its inputs, so edits of its tests or code may go unnoticed"
                .to_owned()
        }
        Change::Unknown(Unknown::Files) => "it does not record the files that were read".to_owned(),
        Change::Unknown(Unknown::Results(_)) => format!("no result of {names} could be compared"),
        Change::Unknown(Unknown::AbsentFile(_)) => format!("{names} could not be found"),
        Change::Unknown(Unknown::Folder(_)) => {
            format!("the files in {names} can be compared only with cached runs")
        }
        Change::Unknown(Unknown::PrivateFiles) => {
            "some inputs are not committed, so they cannot be compared without the cached runs"
                .to_owned()
        }
        Change::Unknown(Unknown::Sources) => {
            "its sources or the output of `version` could not be read".to_owned()
        }
    }
}

/// Names the inputs that differ between pairs of reports, with one phrase for each kind of change.
pub(crate) fn differing_inputs(mut changes: Vec<Change>) -> Vec<String> {
    changes.sort();
    changes.dedup();
    changes
        .chunk_by(is_same_kind)
        .filter_map(|kind| {
            let names: Vec<String> = kind.iter().filter_map(subject).map(code).collect();
            differing_input(&kind[0], &names.join(", "))
        })
        .collect()
}

/// Returns `None` for a kind of change that says nothing about a pair of reports.
fn differing_input(kind: &Change, names: &str) -> Option<String> {
    Some(match kind {
        Change::Setup(_) => format!("the set-up of {names}"),
        Change::Results(_) => format!("the code or data of {names}"),
        Change::Measurement(_) => format!("the grid, tests, figures or tables of {names}"),
        Change::Key(_) => format!("{names} in the manifest"),
        Change::File(_) => format!("the contents of {names}"),
        Change::Sources => "the source code".to_owned(),
        _ => return None,
    })
}
