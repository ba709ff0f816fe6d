//! Starts the entries of a stored request again.

use std::sync::Arc;

use anyhow::Result;
use harness_project::usage_error;
use harness_race::entries::Entrants;
use kit_race::Entry;
use kit_race::entry::Launch;

/// Loads the entries of a prepared race in another process, such as a cluster job.
///
/// Their fingerprints are not taken again, because this machine may have other devices.
pub(crate) fn load_entries(
    entrants: Option<&Entrants>,
    generated: Option<&str>,
) -> Result<Vec<Arc<Entry>>> {
    let mut entries = Vec::new();
    for entrant in entrants.into_iter().flat_map(Entrants::all) {
        entries.push(reload(
            &entrant.id,
            entrant.launch.clone(),
            &entrant.fingerprint,
        )?);
    }

    // A generated manifest lists its entries in comments.
    for line in generated.into_iter().flat_map(str::lines) {
        if let Some(json) = line.strip_prefix("# launch ")
            && let Ok((id, launch)) = serde_json::from_str::<(String, Launch)>(json)
        {
            entries.push(reload(&id, launch, "")?);
        }
    }
    Ok(entries)
}

/// Loads an entry, and fails unless it still has this id.
fn reload(id: &str, launch: Launch, fingerprint: &str) -> Result<Arc<Entry>> {
    let entry = Entry::load(launch).or_else(usage_error)?;
    let entry = entry.with_fingerprint(fingerprint);
    if entry.id() != id {
        return usage_error(format!(
            "{}: the file, its packages, the variables that it reads or the kind of processor \
             differ from those at submission; submit again from a node of this kind",
            entry.file().display()
        ));
    }
    Ok(entry)
}
