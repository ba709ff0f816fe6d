//! Validates controls, each of which must change cells that its claim reads.

use std::collections::BTreeSet;

use super::grids::{Grids, Subject, size_list};
use super::{recorded, selection, unknown_experiment};
use crate::diagnostics::Problem;
use crate::manifest::claim::ClaimDraft;
use crate::manifest::control::ControlDraft;
use crate::manifest::paper::Draft;
use crate::manifest::reader::Node;
use crate::manifest::test::TestDraft;
use crate::model::Choice;
use crate::size::Size;

/// A test that a control may change, with its experiment.
type Affected<'a> = (&'a TestDraft<'a>, Subject<'a>);

/// Checks one control of a claim.
pub(super) fn check(
    draft: &Draft<'_>,
    grids: &Grids,
    claim: &ClaimDraft<'_>,
    item: &ControlDraft<'_>,
) {
    let node = item.node;
    let only = item.control.experiment.as_deref();
    let affected: Vec<Affected<'_>> = claim
        .tests
        .iter()
        .filter(|test| only.is_none_or(|name| name == test.test.experiment))
        .filter_map(|test| {
            let experiment = draft.experiment(&test.test.experiment)?;
            Some((test, grids.subject(experiment)))
        })
        .collect();

    if let Some(name) = only
        && affected.is_empty()
    {
        let location = node.child("experiment");
        if draft.experiment(name).is_some() {
            let message = format!("no test of this claim reads experiment `{name}`");
            location.problem(message);
        } else {
            unknown_experiment(draft, name, location);
        }
        return;
    }

    let valid = affected
        .iter()
        .all(|(test, subject)| test.valid && subject.points.is_some());
    if affected.is_empty() || !item.valid || !valid {
        return;
    }

    let ((), valid) = node.problems.track(|| {
        check_set(item, &affected);
        check_where(item, &affected);
    });
    if valid {
        check_changes_cells(item, &affected);
    }
}

/// Checks the axes and values that the control sets.
fn check_set(item: &ControlDraft<'_>, affected: &[Affected<'_>]) {
    for (name, value) in item.control.set.iter() {
        let entry = item.node.child("set").child(name);
        let subjects = experiments_with_axis(affected, name);
        let is_added = item.control.adds.iter().any(|(_, axis)| axis == name);
        if subjects.is_empty() && !is_added {
            report_unknown_axis(entry, name, affected);
        }

        let is_last_step = subjects
            .iter()
            .any(|subject| subject.draft.spec.schedule_axis() == Some(name));
        if is_last_step && !recorded::is_step(value) {
            let message = format!("axis `{name}` sets the last step");
            entry.reject(message, "allowed: positive integers");
        }
    }
}

/// Checks the axes and values that select the cells to change.
fn check_where(item: &ControlDraft<'_>, affected: &[Affected<'_>]) {
    for (name, choice) in &item.control.select.0 {
        let entry = item.node.child("where").child(name);
        let subjects = experiments_with_axis(affected, name);
        let Some(subject) = subjects.first() else {
            report_unknown_axis(entry, name, affected);
            continue;
        };

        // With several experiments, a value need not exist in all of them.
        let is_one_experiment = subjects
            .iter()
            .all(|other| other.draft.spec.name == subject.draft.spec.name);
        if is_one_experiment && let Choice::Values(values) = choice {
            for (index, value) in values.iter().enumerate() {
                selection::value(*subject, name, value, entry.nth(index));
            }
        }
    }
}

fn experiments_with_axis<'a>(affected: &[Affected<'a>], name: &str) -> Vec<Subject<'a>> {
    affected
        .iter()
        .map(|(_, subject)| *subject)
        .filter(|subject| subject.has_axis(name))
        .collect()
}

fn report_unknown_axis(entry: Node<'_>, name: &str, affected: &[Affected<'_>]) {
    let axes: BTreeSet<&str> = affected
        .iter()
        .flat_map(|(_, subject)| subject.draft.spec.axis_names())
        .collect();
    let problem = Problem::unknown(entry.key_span, "axis", name, axes)
        .note("an axis that only controls change is named in the experiment's `control-axes`");
    entry.push(problem);
}

/// Checks that the control changes at least one of the claim's cells at every size at which it is evaluated.
fn check_changes_cells(item: &ControlDraft<'_>, affected: &[Affected<'_>]) {
    let control = &item.control;
    let mut changed = BTreeSet::new();
    for (draft, subject) in affected {
        let test = &draft.test;
        for (size, points) in subject.selected(&test.select) {
            if points
                .iter()
                .any(|point| control.apply(&test.experiment, point) != **point)
            {
                changed.insert(size);
            }
        }
    }

    let same: Vec<Size> = Size::ALL
        .into_iter()
        .filter(|size| control.is_judged_at(*size) && !changed.contains(size))
        .collect();
    if !same.is_empty() {
        let location = item.node.child("set");
        let message = format!("the control changes nothing at {}", size_list(&same));
        let note =
            "the cells that the claim reads have these values already, or `where` leaves none";
        location.reject(message, note);
    }
}
