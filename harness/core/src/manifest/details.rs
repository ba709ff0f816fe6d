//! `[details.ID]`: the keys of a claim that stand apart from it, usually in an included file.

use toml::de::{DeTable, DeValue};

use super::claim::ClaimDraft;
use super::keys::DETAILS;
use super::reader::Table;
use crate::diagnostics::Problem;

/// Moves the details into their claims. They keep their spans, so errors still name their file and line. Whatever
/// cannot move stays for [`check`].
pub(super) fn attach(document: &mut DeTable<'_>) {
    let Some((name, mut all)) = document.remove_entry("details") else {
        return;
    };
    if let DeValue::Table(details_by_id) = all.get_mut()
        && let Some(DeValue::Array(claims)) = document.get_mut("claim").map(toml::Spanned::get_mut)
    {
        for claim in claims.iter_mut() {
            if let DeValue::Table(claim) = claim.get_mut() {
                attach_to_claim(claim, details_by_id);
            }
        }
    }
    document.insert(name, all);
}

fn attach_to_claim<'a>(claim: &mut DeTable<'a>, details_by_id: &mut DeTable<'a>) {
    let id = claim.get("id").and_then(|id| id.get_ref().as_str());
    let details = id.and_then(|id| details_by_id.get_mut(id));
    let Some(DeValue::Table(details)) = details.map(toml::Spanned::get_mut) else {
        return;
    };

    for key in DETAILS.keys {
        if !claim.contains_key(key.name) {
            claim.extend(details.remove_entry(key.name));
        }
    }
}

/// Reports the details that [`attach`] could not move.
pub(super) fn check(file: &Table<'_>, claims: &[ClaimDraft<'_>]) {
    let ids = || claims.iter().map(|draft| draft.claim.id.as_str());
    for entry in file.entries("details", "claims") {
        if !ids().any(|id| id == entry.key) {
            entry.push(Problem::unknown(entry.key_span, "claim", entry.key, ids()));
        } else if entry.table(&DETAILS).is_some() {
            for key in DETAILS.keys.iter().filter(|key| entry.has(key.name)) {
                let message = format!("claim {} already has `{}`", entry.key, key.name);
                let location = entry.child(key.name).at_key();
                location.reject(message, "delete it here or in the claim");
            }
        }
    }
}
