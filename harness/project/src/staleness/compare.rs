//! Compares two records. Nothing here reads a file, the cache or Git.

use std::collections::{BTreeMap, BTreeSet};

use harness_report::code;
use harness_scheduler::source::is_code;

use super::change::{Change, Unknown};
use super::definition::Definition;
use super::record::Record;
use crate::records::file_state::{FOLDER_DIGEST, FileDigests, UNAVAILABLE_DIGEST};
use crate::workspace::versions;

/// Returns the sorted changes from one record to another. A part that `current` leaves out is not compared.
pub(crate) fn changes(recorded: &Record, current: &Record) -> Vec<Change> {
    let mut changes: Vec<Change> = differing(&recorded.cells, &current.cells)
        .map(Change::Grid)
        .collect();

    match (&recorded.definition, &current.definition) {
        (Some(before), Some(now)) => changes.extend(definition_changes(before, now)),
        (None, Some(_)) => changes.push(Change::Unknown(Unknown::Manifest)),
        (_, None) => {}
    }
    match (&recorded.files, &current.files) {
        (Some(before), Some(now)) => {
            changes.extend(file_changes(before, now, current.omits_inputs));
        }
        (None, Some(_)) => changes.push(Change::Unknown(Unknown::Files)),
        (_, None) => {}
    }
    if recorded.omits_inputs {
        changes.push(Change::Unknown(Unknown::PrivateFiles));
    }
    changes.extend(code_changes(recorded, current));

    changes.sort();
    changes
}

fn definition_changes(before: &Definition, now: &Definition) -> Vec<Change> {
    let mut changes: Vec<Change> = differing(&before.keys, &now.keys)
        .map(Change::Key)
        .collect();

    for (name, new) in &now.experiments {
        // A new experiment shows in the cells.
        let Some(old) = before.experiments.get(name) else {
            continue;
        };
        // Streams are keyed by name, so adding or removing one changes no other.
        let has_other_seeds = differing_values(&old.streams, &new.streams)
            .next()
            .is_some();
        if has_other_seeds || old.setup != new.setup {
            changes.push(Change::Setup(name.clone()));
        }
        // Removing or reordering claims outdates no number.
        if !new.measurements.is_subset(&old.measurements) {
            changes.push(Change::Measurement(name.clone()));
        }
    }
    changes
}

/// Code that `now` lacks has been deleted, unless `now` omits private files.
fn file_changes(
    before: &FileDigests,
    now: &FileDigests,
    omits_inputs: bool,
) -> impl Iterator<Item = Change> {
    differing(before, now).map(move |name| {
        if now
            .get(&name)
            .is_some_and(|digest| digest == UNAVAILABLE_DIGEST)
        {
            Change::Unknown(Unknown::AbsentFile(name))
        } else if now.contains_key(&name) || is_code(name.as_ref()) && !omits_inputs {
            Change::File(name)
        } else if before[&name] == FOLDER_DIGEST {
            Change::Unknown(Unknown::Folder(name))
        } else {
            Change::Unknown(Unknown::AbsentFile(name))
        }
    })
}

/// Compares the sources and the results of cheap cells.
fn code_changes(recorded: &Record, current: &Record) -> Vec<Change> {
    let drift = current.results.drift_from(&recorded.results);
    let mut changes: Vec<Change> = drift.changed.into_iter().map(Change::Results).collect();

    let records_sources = !recorded.sources.is_empty();
    let is_stamped = !recorded.sources.is_disjoint(&current.sources);
    if records_sources && current.sources.is_empty() {
        changes.push(Change::Unknown(Unknown::Sources));
    } else if records_sources && !is_stamped {
        changes.push(Change::Sources);
    }

    for name in drift.unknown {
        if !records_sources {
            changes.push(Change::Unknown(Unknown::Results(name)));
        } else if !is_stamped || recorded.results.has_results_of(&name) {
            // The stamp is enough only without digests: early releases wrote none, and smoke cells can fail.
            changes.push(Change::Unverified(name));
        }
    }
    changes
}

/// Removes a change of a program's sources if its files and its command are the same. The digest of the sources also
/// covers line endings, private files and the output of `version`, all of which may differ between clones.
pub(crate) fn excuse_environment(recorded: &Record, current: &Record, changes: &mut Vec<Change>) {
    let has_same_files = recorded.files.is_some()
        && !changes
            .iter()
            .any(|change| matches!(change, Change::File(_)));
    if !changes.contains(&Change::Sources) || !has_same_files || recorded.command != current.command
    {
        return;
    }

    changes.retain(|change| *change != Change::Sources);
    if !versions::are_same(&recorded.versions, &current.versions) {
        let before = first_other_line(&recorded.versions, &current.versions);
        let now = first_other_line(&current.versions, &recorded.versions);
        changes.push(Change::Environment(match before.zip(now) {
            Some((before, now)) => format!("it was run with {before}, and this machine has {now}"),
            None => {
                "it was run with other packages than `version` prints on this machine".to_owned()
            }
        }));
        changes.sort();
    }
}

/// Quotes the first readable line that only `output` has, because `version` may list many packages.
fn first_other_line(output: &str, others: &str) -> Option<String> {
    let mut readable = output.lines().filter(|line| !versions::is_digest(line));
    readable
        .find(|line| others.lines().all(|other| other != *line))
        .map(code)
}

/// Returns the keys that only one map has, or that have different values.
fn differing<T: PartialEq>(
    before: &BTreeMap<String, T>,
    now: &BTreeMap<String, T>,
) -> impl Iterator<Item = String> {
    let mut keys: BTreeSet<String> = before.keys().chain(now.keys()).cloned().collect();
    keys.retain(|key| before.get(key) != now.get(key));
    keys.into_iter()
}

/// Returns the keys that both maps have, with different values.
pub(crate) fn differing_values(
    before: &BTreeMap<String, String>,
    now: &BTreeMap<String, String>,
) -> impl Iterator<Item = String> {
    differing(before, now).filter(|key| before.contains_key(key) && now.contains_key(key))
}
