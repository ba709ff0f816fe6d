//! Reads the keys that give an axis a role: `tasks` and `folds`, and those that say how tasks are compared.

use std::collections::BTreeSet;

use harness_core::Size;
use harness_core::diagnostics::Problem;
use harness_core::manifest::plugin::{Node, Table, forbid, free_values};
use harness_core::manifest::{ExperimentSpec, Scale};

use super::grid::flat_entries;
use super::new_field;
use crate::model::Study;

/// Reads the roles, after the axes. A table's column becomes an axis if `axes` omits it.
pub(super) fn read(table: &Table<'_>, study: &mut Study, spec: &ExperimentSpec) {
    study.tasks = read_role(table, "tasks", study);
    study.folds = read_role(table, "folds", study);
    study.is_normalised = table.flag("normalised");
    if !table.node.has("tasks") {
        forbid(
            table.node,
            &["normalised", "differences", "reversed"],
            "needs `tasks`",
        );
    }

    study.scale = table.word("differences", &Scale::WORDS);
    if let Some(node) = table.get("reversed") {
        if study.is_normalised {
            node.problem("normalised scores have one direction; remove `normalised` or `reversed`");
        }
        read_reversed(node, study, spec);
    }
}

/// Reads the tasks on which each metric has the opposite direction.
fn read_reversed(node: Node<'_>, study: &mut Study, spec: &ExperimentSpec) {
    let Some(axis) = study.task_axis().map(|axis| axis.name.clone()) else {
        return;
    };
    let known: BTreeSet<String> = Size::ALL
        .into_iter()
        .flat_map(|size| spec.axis_values(&axis, size))
        .map(|task| task.to_string())
        .collect();

    for (column, entry) in flat_entries(node) {
        let Some(metric) = study
            .metrics
            .iter_mut()
            .find(|metric| metric.column == column)
        else {
            let known = study.metrics.iter().map(|metric| metric.column.as_str());
            node.push(Problem::unknown(entry.key_span, "metric", &column, known));
            continue;
        };

        let tasks: BTreeSet<String> = free_values(entry)
            .unwrap_or_default()
            .iter()
            .map(ToString::to_string)
            .collect();
        // A table's tasks are unknown until it has been read.
        if !known.is_empty() {
            for task in tasks.difference(&known) {
                entry.unknown("task", task, known.iter().map(String::as_str));
            }
        }
        metric.reversed = Some((axis.clone(), tasks));
    }
}

/// Reads the column that `key` gives a role.
fn read_role(table: &Table<'_>, key: &str, study: &mut Study) -> Option<String> {
    let node = table.get(key)?;
    let column = node.line()?;
    let roles = [
        ("seed", &study.seed),
        ("step", &study.step),
        ("tasks", &study.tasks),
    ];
    if let Some((other, _)) = roles
        .iter()
        .find(|(_, taken)| taken.as_deref() == Some(column))
    {
        node.problem(format!(
            "`{column}` cannot be both `{key}` and `{other}`; remove one of these keys"
        ));
        return None;
    }

    if !study.axes.iter().any(|axis| axis.column == column) {
        if !study.is_imported() {
            let known = study.axes.iter().map(|axis| axis.column.as_str());
            node.unknown("axis", column, known);
            return None;
        }
        study.axes.push(new_field(column, &study.axes));
    }
    Some(column.to_owned())
}
