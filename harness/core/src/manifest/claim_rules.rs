//! Reads the keys that say how a claim's runs are read, and which concerns it accepts.

use super::reader::{Node, Table, forbid};
use super::statistic;
use crate::model::{At, Concern, Manifest, Rules};

/// Returns whether `at` names the best step or the last few values, which only a plug-in reads.
pub fn is_checkpoint(at: Node<'_>) -> bool {
    at.has("best") || at.has("last")
}

/// Reads `at` of a one-line claim. A checkpoint replaces the last value.
pub(super) fn at(table: &Table<'_>) -> At {
    let node = table.get("at").filter(|node| !is_checkpoint(*node));
    node.and_then(statistic::at).unwrap_or(At::Last)
}

/// Reads the rules of a claim.
pub(super) fn rules(table: &Table<'_>, manifest: &Manifest) -> Rules {
    let node = table.node;
    let scored = manifest.table.as_ref().and_then(|it| it.read_rules(table));
    let is_audited = scored.is_some();
    if !is_audited {
        forbid(node, &["tune-on", "confirm"], "needs a [study]");
        forbid(node.child("at"), &["best", "last"], "needs a [study]");
    }
    let mut rules = Rules {
        is_literal: node.has("test") && !node.has("says"),
        accepted: Vec::new(),
        plugin: scored,
    };

    let words = Concern::ALL.map(|concern| (concern.name(), concern));
    for item in table.items("accept") {
        match item.word(&words) {
            Some(concern) if concern.needs_audit() && !is_audited => {
                item.problem(format!("`{}` needs a [study]", concern.name()));
            }
            concern => rules.accepted.extend(concern),
        }
    }

    if !node.has("tune") {
        forbid(node, &["tune-on", "confirm"], "needs the axes in `tune`");
    }
    rules
}
