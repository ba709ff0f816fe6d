//! Reads `record`, the schedule on which curves are recorded.

use super::keys::RECORD;
use super::reader::{Node, Table};
use crate::model::{Schedule, Spacing};

/// The default axis for a run's last step.
const UNTIL: &str = "steps";

/// Reads `record = { per-decade | every | points = k, until = axis, from-zero = bool }`.
pub(super) fn record(table: &Table<'_>, no_curves: bool) -> Option<Schedule> {
    let Some(node) = table.get("record") else {
        if !no_curves && let Some(metrics) = table.get("metrics") {
            let note = "give `record = { per-decade = 10, until = \"axis of the last step\" }`";
            let message = "`metrics` need a recording schedule";
            metrics.at_key().reject(message, note);
        }
        return None;
    };
    if no_curves {
        if table.node.has("record") {
            let note = "scalars are recorded once and need no schedule";
            node.at_key().reject("`record` without `metrics`", note);
        }
        return None;
    }

    let record = node.table(&RECORD)?;
    let until = record.get("until").map_or(Some(UNTIL), Node::name);
    let from_zero = record.flag("from-zero");
    Some(Schedule {
        spacing: spacing(&record)?,
        until: until.unwrap_or_default().to_owned(),
        from_zero,
    })
}

fn spacing(record: &Table<'_>) -> Option<Spacing> {
    const MAX_COUNT: i64 = 10_000;

    match ["per-decade", "every", "points"].map(|key| record.get(key)) {
        [Some(count), None, None] => Some(Spacing::PerDecade(count.integer(1, MAX_COUNT)? as u32)),
        [None, Some(stride), None] => Some(Spacing::Every(stride.integer(1, i64::MAX)? as u64)),
        [None, None, Some(count)] => Some(Spacing::Points(count.integer(1, MAX_COUNT)? as u32)),
        _ => {
            record
                .node
                .problem("`record` needs exactly one of per-decade, every, points");
            None
        }
    }
}
