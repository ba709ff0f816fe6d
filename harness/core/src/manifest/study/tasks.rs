//! Reads the keys that give an axis a role: `tasks` and `folds`.

use super::field;
use crate::diagnostics::Problem;
use crate::manifest::reader::{Node, Table, forbid};
use crate::model::Study;

/// Reads the roles, after the axes. A table's column becomes an axis if `axes` omits it.
pub(super) fn read(table: &Table<'_>, study: &mut Study) {
    study.tasks = axis(table, "tasks", study);
    study.folds = axis(table, "folds", study);
    study.is_normalised = table.get("normalised").and_then(Node::flag) == Some(true);
    if !table.node.has("tasks") {
        forbid(table.node, &["normalised"], "needs `tasks`");
    }
}

fn axis(table: &Table<'_>, key: &str, study: &mut Study) -> Option<String> {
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
            node.push(Problem::unknown(node.span, "axis", column, known));
            return None;
        }
        study.axes.push(field(column, &study.axes));
    }
    Some(column.to_owned())
}
