//! Checks that the steps that a test reads are recorded.

use super::grids::{Subject, size_list};
use crate::diagnostics::Problem;
use crate::manifest::reader::Node;
use crate::model::{Schedule, Selection, Spacing};
use crate::size::Size;
use crate::value::Value;

/// The maximum number of steps that one run records; more is treated as a mistake.
pub(in crate::manifest) const MAX_STEPS: u64 = 1_000_000;

/// Returns whether a value can be the last step of a run.
pub(in crate::manifest) fn is_step(value: &Value) -> bool {
    matches!(value, Value::Int(step) if *step >= 1)
}

/// Reports a schedule that records too many steps.
pub(super) fn schedule(subject: Subject<'_>, schedule: &Schedule, location: Node<'_>) {
    for (size, last_steps) in last_steps(subject, schedule, &Selection::default()) {
        if let Some(count) = last_steps.last().and_then(|last| too_many(schedule, *last)) {
            let message = format!("a run records {count} steps at {}", size_list(&[size]));
            location.reject(message, format!("allowed: up to {MAX_STEPS}"));
            return;
        }
    }
}

/// Returns the number of steps that a run would record, if it exceeds the limit.
pub(in crate::manifest) fn too_many(schedule: &Schedule, last: u64) -> Option<u64> {
    let Spacing::Every(stride) = schedule.spacing else {
        return None;
    };
    Some(last / stride).filter(|count| *count > MAX_STEPS)
}

/// Returns the distinct last steps of the selected cells at each size, in ascending order.
fn last_steps(
    subject: Subject<'_>,
    schedule: &Schedule,
    select: &Selection,
) -> Vec<(Size, Vec<u64>)> {
    let mut by_size = Vec::new();
    for (size, points) in subject.selected(select) {
        let mut last_steps: Vec<u64> = points
            .iter()
            .filter_map(|point| point.get(&schedule.until))
            .filter(|value| is_step(value))
            .filter_map(|value| Some(value.as_f64()? as u64))
            .collect();
        last_steps.sort_unstable();
        last_steps.dedup();
        by_size.push((size, last_steps));
    }
    by_size
}

/// Returns a run's recorded steps, or `None` if there are too many.
fn steps(schedule: &Schedule, last: u64) -> Option<Vec<u64>> {
    too_many(schedule, last)
        .is_none()
        .then(|| schedule.steps(last))
}

/// Reports a step at which some selected cell records nothing.
pub(super) fn step(subject: Subject<'_>, select: &Selection, step: u64, location: Node<'_>) {
    let Some(schedule) = &subject.draft.spec.record else {
        return;
    };

    let mut sizes = Vec::new();
    let mut nearest = None;
    for (size, last_steps) in last_steps(subject, schedule, select) {
        let missing = last_steps
            .into_iter()
            .filter_map(|last| steps(schedule, last))
            .find(|steps| steps.binary_search(&step).is_err());
        if let Some(steps) = missing {
            sizes.push(size);
            nearest = nearest.or(steps.into_iter().min_by_key(|other| other.abs_diff(step)));
        }
    }

    if let Some(nearest) = nearest {
        let message = format!("step {step} is not recorded at {}", size_list(&sizes));
        let problem = Problem::new(location.span, message)
            .label(format!("nearest recorded step there: {nearest}"));
        let note = "`share` reads the recorded step nearest to a fraction of the last one";
        location.push(problem.note(note));
    }
}

/// Reports a window in which some selected cell records fewer than `needed` steps at or after
/// `first_step`. The ends of `window` are fractions of a run's last step.
pub(super) fn window(
    subject: Subject<'_>,
    select: &Selection,
    window: (f64, f64),
    first_step: u64,
    needed: usize,
    location: Node<'_>,
) {
    let Some(schedule) = &subject.draft.spec.record else {
        return;
    };

    let mut sizes = Vec::new();
    for (size, last_steps) in last_steps(subject, schedule, select) {
        let has_too_few = last_steps
            .into_iter()
            .filter_map(|last| count_in_window(schedule, last, window, first_step))
            .any(|count| count < needed);
        if has_too_few {
            sizes.push(size);
        }
    }

    if !sizes.is_empty() {
        let message = format!(
            "the window from {} to {} holds too few recorded steps at {}",
            window.0,
            window.1,
            size_list(&sizes)
        );
        location.reject(
            message,
            format!("needed: {needed}; make `record` denser, run longer, or widen the window"),
        );
    }
}

/// Counts the steps from `min` on that a run of `last` steps records in a window; `None` if it records too many.
fn count_in_window(schedule: &Schedule, last: u64, window: (f64, f64), min: u64) -> Option<usize> {
    // The measurement allows for rounding errors in the same way.
    let slack = 1e-12 * last as f64;
    let range = (window.0 * last as f64 - slack)..=(window.1 * last as f64 + slack);
    let count = steps(schedule, last)?
        .into_iter()
        .filter(|step| *step >= min && range.contains(&(*step as f64)))
        .count();
    Some(count)
}
