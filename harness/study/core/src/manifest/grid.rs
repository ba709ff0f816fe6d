//! Reads the grids of a study's command.

use std::collections::BTreeMap;

use harness_core::Value;
use harness_core::grid::{self, MAX_POINTS};
use harness_core::manifest::ExperimentSpec;
use harness_core::manifest::plugin::{Node, free_values, is_range, per_size, values_or};
use harness_core::size::{PerSize, Size};
use toml::de::DeValue;

use super::new_field;
use crate::model::{Field, Study};

/// Returns a table's entries with dotted keys joined again, because `model.lr` is one name to a script.
pub(super) fn flat_entries(node: Node<'_>) -> Vec<(String, Node<'_>)> {
    let mut entries = Vec::new();
    for entry in node.entries("names") {
        let is_value = is_range(entry) || Size::ALL.iter().any(|size| entry.has(size.name()));
        if entry.value.is_table() && !is_value {
            for (name, value) in flat_entries(entry) {
                entries.push((format!("{}.{name}", entry.key), value));
            }
        } else {
            entries.push((entry.key.to_owned(), entry));
        }
    }
    entries
}

/// Reads one product grid, or the union of several.
pub(super) fn read(node: Node<'_>, study: &mut Study, spec: &mut ExperimentSpec) {
    if !node.value.is_array() {
        spec.axes = product(node, study);
        return;
    }

    for item in node.items() {
        let part = ExperimentSpec {
            axes: product(item, study),
            ..ExperimentSpec::default()
        };
        let has_other_axes = spec
            .cases
            .first()
            .is_some_and(|first| !first.names().eq(part.axis_names()));
        let depends_on_size = part
            .axes
            .values()
            .any(|values| *values != PerSize::same(values.at(Size::Quick).clone()));
        let points_left = MAX_POINTS.saturating_sub(spec.cases.len() as u64);

        if has_other_axes {
            item.problem("this grid has different axes from the first one");
        } else if depends_on_size {
            item.problem("values by size need a single grid");
        } else if grid::count_points(&part, Size::Quick) > points_left {
            item.problem(format!("the grids have more than {MAX_POINTS} points"));
        } else {
            spec.cases.extend(grid::points(&part, Size::Quick));
        }
    }
}

/// Reads one product grid, and adds its axes to the study.
fn product(node: Node<'_>, study: &mut Study) -> BTreeMap<String, PerSize<Vec<Value>>> {
    let placeholders = Study::placeholders(&[&study.command[..], &study.patterns].concat());
    let mut axes = BTreeMap::new();
    for (column, entry) in flat_entries(node) {
        if ["seed", "out"].contains(&column.as_str()) {
            entry.at_key().reject(
                format!("`{column}` cannot be an axis"),
                "each run gets its `{seed}` and `{out}`; `replicates` sets the number of seeds",
            );
        } else if !placeholders.contains(&column) && study.results.is_empty() {
            let message =
                format!("the command has no `{{{column}}}`, so this axis would change nothing");
            let note = format!(
                "if one call prints the results of all its values, put `{{{column}}}` in a `pattern`"
            );
            entry.at_key().reject(message, note);
        }

        let axis = find_or_add(&mut study.axes, &column);
        record_spellings(axis, entry);
        if let Some(values) = per_size(entry, |given| values_or(given, free_values)) {
            axes.insert(axis.name.clone(), values);
        }
    }
    axes
}

fn find_or_add<'a>(axes: &'a mut Vec<Field>, column: &str) -> &'a mut Field {
    let index = axes
        .iter()
        .position(|axis| axis.column == column)
        .unwrap_or(axes.len());
    if index == axes.len() {
        axes.push(new_field(column, axes));
    }
    &mut axes[index]
}

/// Records how the manifest writes each floating-point value, because a script may reject `1` for `1.0`.
fn record_spellings(axis: &mut Field, entry: Node<'_>) {
    for size in Size::ALL {
        for item in entry.child(size.name()).items() {
            if let DeValue::Float(number) = item.value {
                let text = number.as_str();
                axis.spellings
                    .insert(Value::parse(text).to_string(), text.to_owned());
            }
        }
    }
}
