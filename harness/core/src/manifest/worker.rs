//! Reads `[worker]`.

use super::keys::WORKER;
use super::plugin::{self, Plugins};
use super::reader::{Node, Table};
use crate::model::Worker;

/// The default time limit for a cell, in seconds.
const TIMEOUT: i64 = 600;

/// Returns the external program that runs a paper's cells, or `None` if the manifest names none. The rest of the
/// manifest need not be valid; [`check`](super::check) reports its problems. The worker of a missing plug-in is empty.
pub fn worker(text: &str, plugins: Plugins<'_>) -> Option<Worker> {
    plugin::inspect(text, |file| {
        let mut needed = plugin::needed(file, plugins).into_iter();
        let derived = needed.find_map(|plugin| plugin.worker(file));
        // A file without experiments relies on its plug-in to derive them, and their worker.
        let is_derived = plugin::has_table(file) && !file.has("experiment");
        let declared = || file.get("worker").map(read);
        derived
            .or_else(declared)
            .or_else(|| is_derived.then(Worker::default))
    })
}

pub(super) fn read(node: Node<'_>) -> Worker {
    let Some(table) = node.table(&WORKER) else {
        return Worker::default();
    };

    let command = words(&table, "command");
    if command.is_empty() && table.get("command").is_some() {
        table.node.problem("`command` must name a program");
    }

    let mut version = words(&table, "version");
    if version.is_empty() {
        let program = command.first().cloned().unwrap_or_default();
        version = vec![program, "--version".to_owned()];
    }

    let timeout = table.integer("timeout", 1, i64::MAX);
    Worker {
        command,
        sources: table.lines("sources"),
        version,
        timeout: timeout.unwrap_or(TIMEOUT).unsigned_abs(),
    }
}

/// Reads a program and its arguments.
fn words(table: &Table<'_>, key: &str) -> Vec<String> {
    table
        .get(key)
        .and_then(|node| node.array("words"))
        .unwrap_or_default()
        .into_iter()
        .filter_map(Node::line)
        .map(str::to_owned)
        .collect()
}
