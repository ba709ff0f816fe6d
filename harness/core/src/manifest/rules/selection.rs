//! Axes and the cells that a figure, table or test selects.

use std::collections::BTreeSet;

use super::grids::{Subject, size_list};
use crate::axes::Axes;
use crate::diagnostics::{Problem, list};
use crate::manifest::reader::Node;
use crate::manifest::variation::{group_points, varying_axes};
use crate::model::{Choice, Selection};
use crate::size::Size;
use crate::value::Value;

/// Returns whether the experiment has an axis, and reports it if not. An empty name was reported earlier.
pub(super) fn axis(subject: Subject<'_>, name: &str, location: Node<'_>) -> bool {
    if name.is_empty() {
        return false;
    }
    if subject.has_axis(name) {
        return true;
    }

    if subject.draft.grid_valid {
        let spec = &subject.draft.spec;
        let message = format!("experiment `{}` has no axis `{name}`", spec.name);
        location.push(Problem::new(location.span, message).suggest(name, spec.axis_names()));
    }
    false
}

/// Reports the axes of a list that the experiment does not have.
pub(super) fn axes(subject: Subject<'_>, names: &[String], location: Node<'_>) {
    for (name, location) in location.zip(names) {
        axis(subject, name, location);
    }
}

/// Reports a value that an axis does not have at some size.
pub(super) fn value(subject: Subject<'_>, name: &str, value: &Value, location: Node<'_>) {
    if subject.points.is_none() {
        return;
    }

    let spec = &subject.draft.spec;
    let missing: Vec<Size> = Size::ALL
        .into_iter()
        .filter(|size| !spec.axis_values(name, *size).contains(value))
        .collect();
    if missing.is_empty() {
        return;
    }

    let mut message = format!("axis `{name}` has no value `{value}`");
    if missing.len() < Size::ALL.len() {
        message = format!("{message} at {}", size_list(&missing));
        location.reject(message, format!("it has: {}", by_size(subject, name)));
        return;
    }

    let mut allowed: Vec<Value> = Size::ALL
        .iter()
        .flat_map(|size| spec.axis_values(name, *size))
        .collect();
    allowed.sort();
    allowed.dedup();
    let allowed: Vec<String> = allowed.iter().map(Value::to_string).collect();
    let problem = Problem::new(location.span, message);
    location.push(problem.suggest(&value.to_string(), allowed.iter().map(String::as_str)));
}

/// Formats an axis's values by size, as in `smoke: 10; quick: 10, 100`.
fn by_size(subject: Subject<'_>, name: &str) -> String {
    let spec = &subject.draft.spec;
    Size::ALL
        .map(|size| format!("{size}: {}", list(&spec.axis_values(name, size))))
        .join("; ")
}

/// Reports problems in a selection, whose axes come from one of the item's source nodes. Returns whether it selects
/// cells at every size.
pub(super) fn selection(
    subject: Subject<'_>,
    select: &Selection,
    locations: &[Node<'_>],
    item: Node<'_>,
) -> bool {
    let ((), valid) = item.problems.track(|| {
        for (name, choice) in &select.0 {
            let location = locations.iter().find(|location| location.has(name));
            let entry = location.map_or(item, |location| location.child(name));
            if !axis(subject, name, entry.at_key()) {
                continue;
            }
            match choice {
                Choice::Values(values) => {
                    for (index, wanted) in values.iter().enumerate() {
                        value(subject, name, wanted, entry.nth(index));
                    }
                }
                Choice::Range { .. } => numeric(subject, name, false, entry),
            }
        }
    });
    if !valid {
        return false;
    }

    let empty: Vec<Size> = subject
        .selected(select)
        .filter(|(_, points)| points.is_empty())
        .map(|(size, _)| size)
        .collect();
    if !empty.is_empty() {
        let message = format!("`where` selects no cells at {}", size_list(&empty));
        let note = "no case of the experiment has such values together";
        let location = locations.first().copied().unwrap_or(item);
        location.reject(message, note);
    }
    empty.is_empty()
}

/// A group of several cells where exactly one is required.
pub(super) struct AmbiguousCells {
    sizes: Vec<Size>,
    count: usize,
    /// The axes on which its cells differ.
    pub(super) free: BTreeSet<String>,
}

impl AmbiguousCells {
    /// Finds the largest group of more than one cell, over all sizes.
    pub(super) fn find<'a>(
        selected: impl Iterator<Item = (Size, Vec<&'a Axes>)>,
        by: &[&str],
    ) -> Option<Self> {
        let mut ambiguous = Self {
            sizes: Vec::new(),
            count: 1,
            free: BTreeSet::new(),
        };
        for (size, points) in selected {
            let groups = group_points(points, by);
            let Some(largest) = groups.values().max_by_key(|group| group.len()) else {
                continue;
            };
            if largest.len() > 1 {
                ambiguous.sizes.push(size);
            }
            if largest.len() > ambiguous.count {
                ambiguous.count = largest.len();
                ambiguous.free = varying_axes(largest.iter().copied());
            }
        }

        (ambiguous.count > 1).then_some(ambiguous)
    }

    /// Reports the ambiguity. `what` names the reader of the cells, and `remedy` says how to distinguish them.
    pub(super) fn report(&self, location: Node<'_>, what: &str, remedy: &str) {
        let message = format!(
            "{what} {} cells as one at {}",
            self.count,
            size_list(&self.sizes)
        );
        let free: Vec<String> = self.free.iter().map(|name| format!("`{name}`")).collect();
        let problem =
            Problem::new(location.span, message).note(format!("axes left free: {}", list(&free)));
        location.push(problem.note(remedy));
    }
}

/// Reports an axis whose values are not numbers, or not positive where logarithms are taken.
pub(super) fn numeric(subject: Subject<'_>, name: &str, log: bool, location: Node<'_>) {
    for size in Size::ALL {
        for value in subject.draft.spec.axis_values(name, size) {
            let problem = match value.as_f64() {
                None => format!("axis `{name}` is not numeric: it has the value `{value}`"),
                Some(number) if log && number <= 0.0 => {
                    format!("axis `{name}` has the value {value}, which has no logarithm")
                }
                Some(_) => continue,
            };
            location.problem(problem);
            return;
        }
    }
}
