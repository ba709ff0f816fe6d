//! Reads the keys that say how results are written, and which of them are only guesses.

use harness_core::manifest::plugin::Table;

use crate::model::Study;

/// Reads these keys, after the metrics.
pub(super) fn read(table: &Table<'_>, study: &mut Study) {
    study.unconfirmed = table.lines("unconfirmed");
    study.ignore = table.lines("ignore");
    study.finished = table.lines("finished");
    study.unfinished = table.lines("unfinished");
    let signs = [("point", false), ("comma", true)];
    study.has_decimal_commas = table.word("decimal", &signs);
    study.splits_at_last = table.word("split-at", &[("first", false), ("last", true)]);

    let Some(node) = table.get("columns") else {
        return;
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
