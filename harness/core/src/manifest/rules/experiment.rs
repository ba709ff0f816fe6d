//! Validates one experiment: streams, pairing, recording, figures and tables.

use super::grids::{Grids, Subject, size_list};
use super::{figure, recorded, selection, unique};
use crate::manifest::paper::Draft;
use crate::seeds::Scope;
use crate::size::Size;

/// Checks one experiment.
pub(super) fn check(draft: &Draft<'_>, grids: &Grids, subject: Subject<'_>) {
    let spec = &subject.draft.spec;
    selection::axes(subject, &spec.paired, subject.draft.locate("paired"));
    check_streams(subject);
    check_last_step(subject);

    let figures = subject.draft.locate("figures");
    let ids = figures.zip(&spec.figures);
    let ids = ids.map(|(item, node)| (&item.id, node.child("id")));
    unique("figure", ids);
    for (item, node) in figures.zip(&spec.figures) {
        figure::figure(draft, grids, subject, item, node);
    }

    let tables = subject.draft.locate("tables");
    let ids = tables.zip(&spec.tables);
    let ids = ids.map(|(item, node)| (&item.id, node.child("id")));
    unique("table", ids);
    for (item, node) in tables.zip(&spec.tables) {
        figure::table(subject, item, node);
    }
}

/// Checks that no stream depends on a paired axis.
fn check_streams(subject: Subject<'_>) {
    let spec = &subject.draft.spec;
    for (label, scope) in &spec.streams {
        let Scope::Axes(names) = scope else { continue };
        let locations = subject.draft.locate("streams").child(label);
        selection::axes(subject, names, locations);
        unique("axis", locations.zip(names));

        for (name, location) in locations.zip(names) {
            if spec.paired.contains(name) {
                let message = format!("stream `{label}` varies with the paired axis `{name}`");
                let note = "the values of a paired axis must share their random numbers";
                location.reject(message, note);
            }
        }
    }
}

/// Checks that the axis for the last step has only positive integers.
fn check_last_step(subject: Subject<'_>) {
    let spec = &subject.draft.spec;
    let Some(schedule) = &spec.record else { return };
    let location = subject.draft.locate("record").child("until");
    if !selection::axis(subject, &schedule.until, location) {
        return;
    }

    if spec.is_partial_axis(&schedule.until) {
        let message = format!("some cases have no `{}`", schedule.until);
        let note = "this axis sets the last step; give it in every case, or in `defaults`";
        return subject.draft.locate("cases").at_key().reject(message, note);
    }

    for size in Size::ALL {
        let values = spec.axis_values(&schedule.until, size);
        if let Some(value) = values.iter().find(|value| !recorded::is_step(value)) {
            let message = format!(
                "axis `{}` has the value `{value}` at {}",
                schedule.until,
                size_list(&[size])
            );
            let note = "this axis sets the last step; allowed: positive integers";
            location.reject(message, note);
            return;
        }
    }

    recorded::schedule(subject, schedule, subject.draft.locate("record"));
}
