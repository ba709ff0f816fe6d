//! Reads axes, per-size values and selections.

pub(super) mod cases;

use std::collections::BTreeMap;

use super::keys::CONDITION;
use super::metrics::resolve_entries;
use super::range;
use super::reader::{Node, Table};
use crate::axes::Axes;
use crate::diagnostics::Problem;
use crate::model::{Choice, Selection};
use crate::size::{PerSize, Size};
use crate::value::Value;

/// Names that tables and texts reserve, and that an axis may not have.
pub const RESERVED: [&str; 4] = ["cell", "experiment", "outcome", "replicate"];

/// Reads one value for all sizes, or a table of values by size that starts at `smoke`.
pub fn per_size<'a, T: Clone>(
    node: Node<'a>,
    read: impl Fn(Node<'a>) -> Option<T>,
) -> Option<PerSize<T>> {
    let entries = match node.value.as_table() {
        Some(entries) if !range::is_range(node) => entries,
        _ => return read(node).map(PerSize::same),
    };

    let sizes = Size::ALL.map(Size::name);
    for key in entries
        .keys()
        .filter(|key| !sizes.contains(&key.get_ref().as_ref()))
    {
        let message = format!("unknown key `{}` in values by size", key.get_ref());
        let problem = Problem::new(key.span().into(), message);
        node.push(problem.suggest(key.get_ref(), sizes));
    }

    let mut valid = true;
    let mut values = [None, None, None, None];
    for (value, size) in values.iter_mut().zip(sizes) {
        if let Some(item) = node.get(size) {
            // Messages name the outer key, not the size.
            *value = read(Node {
                key: node.key,
                ..item
            });
            valid &= value.is_some();
        }
    }

    if !node.has("smoke") {
        let message = format!("`{}` has no value for size smoke", node.key);
        let note = "a size that is left out takes the value of the next smaller one";
        node.reject(message, note);
    }
    if valid { PerSize::filled(values) } else { None }
}

/// Reads `from`, the smallest size at which something applies.
pub(super) fn min_size(table: &Table<'_>) -> Option<Size> {
    let sizes = [Size::Quick, Size::Paper, Size::Large].map(|size| (size.name(), size));
    table.get("from")?.word(&sizes)
}

/// The grid of an experiment.
#[derive(Default)]
pub(super) struct Grid<'a> {
    pub(super) axes: BTreeMap<String, PerSize<Vec<Value>>>,
    pub(super) cases: Vec<Axes>,
    /// The source node of each axis of the product grid.
    pub(super) axis_nodes: BTreeMap<String, Node<'a>>,
    /// Whether it was read without problems.
    pub(super) valid: bool,
}

/// Reads `axes`, `cases` and `defaults`, including those inherited through `like`.
pub(super) fn grid<'a>(table: &Table<'a>, shared: &BTreeMap<&'a str, Node<'a>>) -> Grid<'a> {
    let (grid, valid) = table.node.problems.track(|| read_layers(table, shared));
    Grid { valid, ..grid }
}

/// Reads the furthest ancestor first, so that an experiment overrides what it inherits.
fn read_layers<'a>(table: &Table<'a>, shared: &BTreeMap<&'a str, Node<'a>>) -> Grid<'a> {
    let mut grid = Grid::default();
    let mut defaults = Axes::new();
    for layer in table.fallbacks.iter().rev().chain([&table.node]) {
        if let Some(node) = layer.get("axes") {
            for (location, entry) in resolve_entries(node, "axis", shared) {
                add_axis(&mut grid, location, entry);
            }
        }
        if let Some(node) = layer.get("defaults") {
            for entry in node.entries("axis values") {
                if check_axis_name(entry)
                    && let Some(value) = entry.value()
                {
                    defaults = defaults.with(entry.key, value);
                }
            }
        }
    }

    grid.cases = cases::read(table, &grid, &defaults);
    grid
}

/// Reads the values of one axis of the product grid.
fn add_axis<'a>(grid: &mut Grid<'a>, location: Node<'a>, entry: Node<'a>) {
    let values = per_size(entry, |node| range::values_or(node, values));

    let name = Node {
        key_span: location.key_span,
        ..entry
    };
    if check_axis_name(name)
        && let Some(values) = values
    {
        grid.axes.insert(entry.key.to_owned(), values);
    }
    grid.axis_nodes.insert(entry.key.to_owned(), entry);
}

/// Returns whether an entry's key can name an axis, and reports it if not.
pub(super) fn check_axis_name(axis: Node<'_>) -> bool {
    if RESERVED.contains(&axis.key) {
        let message = format!("`{}` cannot be the name of an axis", axis.key);
        let note = "tables and the names of cells use this word for something else";
        axis.at_key().reject(message, note);
        return false;
    }
    axis.key_is_name()
}

/// Reads one value or several distinct ones; `None` if any is invalid.
pub(super) fn values(node: Node<'_>) -> Option<Vec<Value>> {
    distinct_values(node, Node::value)
}

/// Like [`values`], but accepts any string, such as a script's flag or a name in a table.
pub fn free_values(node: Node<'_>) -> Option<Vec<Value>> {
    distinct_values(node, |item| {
        item.value
            .as_str()
            .map(Value::from)
            .or_else(|| item.value())
    })
}

fn distinct_values<'a>(
    node: Node<'a>,
    read: impl Fn(Node<'a>) -> Option<Value>,
) -> Option<Vec<Value>> {
    let items = node.items();
    if items.is_empty() {
        node.problem(format!("`{}` has no values", node.key));
        return None;
    }

    let mut valid = true;
    let mut values = Vec::new();
    for item in items {
        match read(item) {
            Some(value) if values.contains(&value) => {
                item.problem(format!("`{value}` appears twice in `{}`", node.key));
                valid = false;
            }
            Some(value) => values.push(value),
            None => valid = false,
        }
    }
    valid.then_some(values)
}

/// Reads a grid point: one value for each named axis.
pub(super) fn point(node: Node<'_>) -> Axes {
    let entries = node.entries("axis values");
    if entries.is_empty() && node.value.is_table() {
        node.problem(format!("`{}` names no axis", node.key));
    }
    entries
        .into_iter()
        .filter_map(|entry| Some((entry.key.to_owned(), entry.value()?)))
        .collect()
}

/// Reads `where = { axis = value, values or a condition }`.
pub(super) fn selection(node: Option<Node<'_>>) -> Selection {
    let Some(node) = node else {
        return Selection::default();
    };
    let choices = node
        .entries("axis values")
        .into_iter()
        .filter_map(|entry| Some((entry.key.to_owned(), choice(entry)?)))
        .collect();
    Selection(choices)
}

/// Reads the allowed values of one axis: a list or a range.
pub(super) fn choice(node: Node<'_>) -> Option<Choice> {
    if !node.value.is_table() {
        return values(node).map(Choice::Values);
    }

    let table = node.table(&CONDITION)?;
    let (low, above) = limit(&table, "at-least", "above", f64::NEG_INFINITY)?;
    let (high, below) = limit(&table, "at-most", "below", f64::INFINITY)?;
    if low > high || low.is_infinite() && high.is_infinite() {
        node.problem(format!(
            "`{}` needs a non-empty range with at least one limit",
            node.key
        ));
        return None;
    }

    Some(Choice::Range {
        low,
        above,
        high,
        below,
    })
}

/// Reads one end of a range from either of its keys. Returns the limit and whether it is excluded.
fn limit(table: &Table<'_>, inclusive: &str, exclusive: &str, default: f64) -> Option<(f64, bool)> {
    match (table.get(inclusive), table.get(exclusive)) {
        (None, None) => Some((default, false)),
        (Some(node), None) => Some((node.number()?, false)),
        (None, Some(node)) => Some((node.number()?, true)),
        (Some(node), Some(_)) => {
            node.problem(format!(
                "`{inclusive}` conflicts with `{exclusive}`: give only one of them"
            ));
            None
        }
    }
}
