//! Reads metrics, which are selected by name from the paper's list or described inline.

use std::collections::BTreeMap;

use super::keys::METRIC;
use super::reader::{Node, Table};
use crate::diagnostics::Problem;
use crate::model::Declared;

/// The words for the better direction of a metric, and whether that is the higher one.
pub const DIRECTIONS: [(&str, bool); 4] = [
    ("lower", false),
    ("higher", true),
    ("smaller", false),
    ("larger", true),
];

/// Whether larger values are better, for each metric that declares `better`.
pub(super) type Directions = BTreeMap<String, bool>;

/// The metrics that an experiment records.
#[derive(Default)]
pub(super) struct Metrics {
    pub(super) declared: Declared,
    pub(super) descriptions: BTreeMap<String, String>,
    pub(super) directions: Directions,
}

/// Reads `metrics` (curves) and `scalars`.
pub(super) fn metrics<'a>(table: &Table<'a>, shared: &BTreeMap<&'a str, Node<'a>>) -> Metrics {
    let mut metrics = Metrics::default();
    metrics.declared.curves = read_names(table, "metrics", shared, &mut metrics);
    metrics.declared.scalars = read_names(table, "scalars", shared, &mut metrics);

    if metrics.descriptions.is_empty()
        && table.get("metrics").is_none()
        && table.get("scalars").is_none()
    {
        let note = "give `metrics = { name = \"description\" }` or `scalars = { … }`";
        table.node.reject("the experiment records nothing", note);
    }
    metrics
}

/// Returns the sorted metric names under `key`, and adds their descriptions to `metrics`.
fn read_names<'a>(
    table: &Table<'a>,
    key: &str,
    shared: &BTreeMap<&'a str, Node<'a>>,
    metrics: &mut Metrics,
) -> Vec<String> {
    let Some(node) = table.get(key) else {
        return Vec::new();
    };

    let mut names = Vec::new();
    for (location, entry) in resolve_entries(node, "metric", shared) {
        let description = read_description(entry, metrics);
        if entry.key == "step" {
            let message = "a metric cannot be called `step`";
            let note = "figures and slopes use this word for the step itself";
            location.at_key().reject(message, note);
        } else if metrics.descriptions.contains_key(entry.key) {
            let message = format!("`{}` is recorded twice", entry.key);
            let note = "`metrics` are recorded over steps, `scalars` once";
            location.at_key().reject(message, note);
        } else if entry.key_is_name() {
            names.push(entry.key.to_owned());
            metrics
                .descriptions
                .insert(entry.key.to_owned(), description);
        }
    }

    names.sort();
    names
}

/// Reads a description, given as a string or in a table, and adds the metric's direction to `metrics`.
fn read_description(entry: Node<'_>, metrics: &mut Metrics) -> String {
    if !entry.value.is_table() {
        return entry.text().unwrap_or_default().to_owned();
    }
    let Some(table) = entry.table(&METRIC) else {
        return String::new();
    };

    if let Some(is_larger) = table.word("better", &DIRECTIONS) {
        metrics.directions.insert(entry.key.to_owned(), is_larger);
    }
    table.text("says")
}

/// Resolves a table of entries, or a list of shared names and such tables. Each entry comes with the node that
/// selects it.
pub(super) fn resolve_entries<'a>(
    node: Node<'a>,
    what: &str,
    shared: &BTreeMap<&'a str, Node<'a>>,
) -> Vec<(Node<'a>, Node<'a>)> {
    let mut entries = Vec::new();
    for item in node.items() {
        if item.value.is_table() || !node.value.is_array() {
            // An entry that is defined in place selects itself.
            for entry in item.entries("values") {
                entries.push((entry, entry));
            }
            continue;
        }

        let Some(name) = item.name() else { continue };
        let location = Node {
            key_span: item.span,
            ..item
        };
        if let Some(entry) = shared.get(name) {
            entries.push((location, *entry));
        } else {
            let known = shared.keys().copied();
            let problem = Problem::unknown(item.span, what, name, known);
            let table = if what == "axis" {
                "[axes]"
            } else {
                "[metrics]"
            };
            item.push(problem.note(format!("these are the entries of the paper's {table}")));
        }
    }
    entries
}
