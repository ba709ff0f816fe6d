//! Reads `cases`, and changes them for one run.
//!
//! Each method may have settings of its own, so cases need not have the same axes. Those that do not must differ in a
//! word, such as their `method`. That word lets `where` select either, and a forgotten key is still reported.

use std::collections::BTreeSet;

use super::{Grid, check_axis_name, values};
use crate::axes::Axes;
use crate::diagnostics::{Problem, list};
use crate::grid::MAX_POINTS;
use crate::manifest::range;
use crate::manifest::reader::{Node, Table};
use crate::value::Value;

/// Reads the cases, and expands their arrays and ranges.
pub(super) fn read(table: &Table<'_>, grid: &Grid<'_>, defaults: &Axes) -> Vec<Axes> {
    let product: Vec<String> = grid.axis_nodes.keys().cloned().collect();
    let defaults = defaults.without(&product);
    let nodes = table
        .get("cases")
        .and_then(|node| node.array("tables"))
        .unwrap_or_default();
    if nodes.is_empty() && !defaults.is_empty() {
        return vec![defaults];
    }

    let mut blocks: Vec<Vec<Axes>> = Vec::new();
    let mut seen = BTreeSet::new();
    for node in nodes {
        check_keys(node, grid);
        let points_left = MAX_POINTS as usize - seen.len();
        let Some(block) = expand(node, &defaults, points_left) else {
            continue;
        };

        let with_other_axes = blocks.iter().filter(|it| !has_same_axes(&it[0], &block[0]));
        let mut earlier = with_other_axes.flatten();
        if let Some(other) = earlier.find(|it| block.iter().any(|case| is_same_method(case, it))) {
            let names: Vec<&str> = other.names().collect();
            let message = "this case has different keys from an earlier one";
            let problem = Problem::new(node.span, message)
                .note(format!("the earlier case has: {}", names.join(", ")))
                .note("cases with different keys must differ in a word, such as their method");
            node.push(problem.note("`defaults` gives values to those that a case leaves out"));
        } else if let Some(case) = block.iter().find(|case| seen.contains(*case)) {
            node.problem(format!("the case `{case}` appears twice"));
        }
        seen.extend(block.iter().cloned());
        blocks.push(block);
    }
    blocks.concat()
}

/// Reports a case without keys, and each key that cannot name one of its axes.
fn check_keys(case: Node<'_>, grid: &Grid<'_>) {
    let entries = case.entries("axis values");
    if entries.is_empty() && case.value.is_table() {
        case.problem(format!("`{}` names no axis", case.key));
    }

    for entry in entries {
        check_axis_name(entry);
        if grid.axis_nodes.contains_key(entry.key) {
            let message = format!("`{}` is an axis of the grid already", entry.key);
            let note =
                "the grid is combined with every case, so an axis belongs to only one of them";
            entry.at_key().reject(message, note);
        }
    }
}

/// Returns every combination of a case's values, in the order in which they are written; `None` if it is invalid.
fn expand(case: Node<'_>, defaults: &Axes, max_points: usize) -> Option<Vec<Axes>> {
    let entries = case.entries("axis values").into_iter();
    let lists: Vec<_> = entries
        .map(|entry| Some((entry.key, range::values_or(entry, values)?)))
        .collect();
    let lists: Vec<(&str, Vec<Value>)> = lists.into_iter().collect::<Option<_>>()?;

    let lengths = lists.iter().map(|(_, values)| values.len());
    if lengths.fold(1, usize::saturating_mul) > max_points {
        case.problem(format!("the cases have more than {MAX_POINTS} points"));
        return None;
    }
    (!lists.is_empty()).then(|| combinations(defaults, &lists))
}

/// Returns `base` with every combination of the values of some axes.
pub(in crate::manifest) fn combinations(base: &Axes, lists: &[(&str, Vec<Value>)]) -> Vec<Axes> {
    let mut points = vec![base.clone()];
    for (axis, values) in lists {
        let with_each = |point: Axes| {
            values
                .iter()
                .map(move |it| point.clone().with(*axis, it.clone()))
        };
        points = points.into_iter().flat_map(with_each).collect();
    }
    points
}

/// Returns the element of valid `cases` from which a grid point comes. Through `defaults`, several may match it, and the
/// one with the most keys is meant.
pub(in crate::manifest) fn source<'a>(cases: Node<'a>, point: &Axes) -> Option<Node<'a>> {
    let is_source = |node: &Node<'_>| {
        let block = expand(*node, &Axes::new(), usize::MAX).unwrap_or_default();
        block.iter().any(|case| crate::grid::has(point, case))
    };
    let sources = cases.items().into_iter().filter(is_source);
    sources.max_by_key(|node| node.entries("axis values").len())
}

fn has_same_axes(one: &Axes, other: &Axes) -> bool {
    one.names().eq(other.names())
}

/// Returns whether two cases agree on every word or boolean that both have.
fn is_same_method(one: &Axes, other: &Axes) -> bool {
    one.iter().all(|(axis, value)| {
        other.get(axis).is_none_or(|theirs| {
            theirs == value || (value.as_f64().is_some() && theirs.as_f64().is_some())
        })
    })
}

/// Gives these values to the cases that have an axis, and leaves the others alone.
pub(in crate::manifest) fn with_values(cases: &[Axes], axis: &str, values: &[Value]) -> Vec<Axes> {
    let lists = [(axis, values.to_vec())];
    let changed = cases.iter().flat_map(|case| match case.get(axis) {
        Some(_) => combinations(case, &lists),
        None => vec![case.clone()],
    });
    distinct(changed)
}

/// Removes an axis from the cases, and drops those that become empty or duplicates.
pub(in crate::manifest) fn without(cases: &[Axes], axis: &str) -> Vec<Axes> {
    let removed = [axis.to_owned()];
    let remaining = cases.iter().map(|case| case.without(&removed));
    distinct(remaining.filter(|case| !case.is_empty()))
}

fn distinct(cases: impl Iterator<Item = Axes>) -> Vec<Axes> {
    let mut seen = BTreeSet::new();
    cases.filter(|case| seen.insert(case.clone())).collect()
}

/// Completes a new case. An omitted axis takes the value that the cases of the same method share, or for a new method
/// all cases. It stays omitted if some of those lack it.
///
/// # Errors
/// An omitted axis on which those cases differ, or an axis that the method does not have.
pub(in crate::manifest) fn complete(cases: &[Axes], given: &Axes) -> Result<Axes, String> {
    let own: Vec<&Axes> = cases
        .iter()
        .filter(|it| is_same_method(it, given))
        .collect();
    let models = if own.is_empty() {
        cases.iter().collect()
    } else {
        own
    };

    let mut case = given.clone();
    for (axis, value) in models.first().into_iter().flat_map(|first| first.iter()) {
        let values: Option<BTreeSet<&Value>> = models.iter().map(|it| it.get(axis)).collect();
        match values {
            Some(values) if given.get(axis).is_none() && values.len() > 1 => {
                let values = list(&Vec::from_iter(values));
                return Err(format!(
                    "the case needs a value for `{axis}`; others have: {values}"
                ));
            }
            Some(_) if given.get(axis).is_none() => case.set(axis, value.clone()),
            _ => {}
        }
    }

    let conflicts = |other: &&Axes| is_same_method(other, &case) && !has_same_axes(other, &case);
    match cases.iter().find(conflicts) {
        Some(other) => Err(format!(
            "the case `{case}` has different axes from `{other}`"
        )),
        None => Ok(case),
    }
}
