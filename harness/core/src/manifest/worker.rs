//! Reads `[worker]`.

use toml::de::{DeTable, DeValue};

use super::keys::WORKER;
use super::reader::{Node, Problems, Table};
use crate::model::Worker;

/// The default time limit for a cell, in seconds.
const TIMEOUT: i64 = 600;

/// Returns the external program that runs a paper's cells, or `None` if the manifest names none. The rest of the
/// manifest need not be valid; [`check`](super::check) reports its problems.
pub fn worker(text: &str) -> Option<Worker> {
    let (document, _) = DeTable::parse_recoverable(text);
    let root = DeValue::Table(document.into_inner());
    let problems = Problems::default();
    let node = Node::file(&root, &problems);

    if node.has("study") {
        let worker = super::study::read(node, None, &std::collections::BTreeMap::new())
            .map(|(_, worker, _)| worker);
        return Some(worker.unwrap_or_default());
    }
    node.get("worker").map(read)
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
