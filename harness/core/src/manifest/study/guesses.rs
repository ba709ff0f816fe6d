//! Reads the keys that say how a table is laid out, and which of them are only guesses.

use crate::manifest::reader::{Table, forbid};
use crate::model::Study;

/// Reads `columns`, `ignore` and `unconfirmed`, after the metrics.
pub(super) fn read(table: &Table<'_>, study: &mut Study) {
    study.unconfirmed = table.lines("unconfirmed");
    study.ignore = table.lines("ignore");
    let Some(node) = table.get("columns") else {
        return forbid(table.node, &["ignore"], "needs `columns`");
    };

    study.columns = node.line().map(str::to_owned);
    let placeholders = Study::placeholders(study.columns.as_slice());
    if table.node.has("command") {
        node.problem("`columns` describes a table, so it conflicts with `command`");
    } else if placeholders.iter().all(|name| name == "metric") {
        node.problem(
            "`columns` needs a placeholder for what differs between them, as in \"{method}\"",
        );
    } else if study.metrics.len() > 1 && !placeholders.iter().any(|name| name == "metric") {
        node.problem(
            "with several metrics, `columns` needs `{metric}`, as in \"{method}_{metric}\"",
        );
    }
}
