//! The digests of a report's files as they were written.
//!
//! A page also differs from a fresh one if another version wrote it, or if the manifest was reworded. Only its digest
//! tells those causes from an edit.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fmt, fs, io};

use anyhow::{Context as _, Result};
use harness_report::{Files, Report, Synced};
use serde_json::Value;
use walkdir::WalkDir;

use crate::records::committed::with_line_feeds;
use crate::records::native::NATIVE_FILE;
use crate::staleness::record;

/// The name of the file that holds the digests.
pub(crate) const FILE: &str = "digests.json";

/// Digests by relative path.
type Digests = BTreeMap<String, String>;

/// How a file differs from the report as it was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Alteration {
    Edited,
    Missing,
    Added,
}

impl fmt::Display for Alteration {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Edited => "edited since it was written",
            Self::Missing => "missing",
            Self::Added => "not written by this program; move it out of the report",
        })
    }
}

/// Returns all files of a report: its CSV files, the rendered ones and their digests.
pub(crate) fn with_digests(report: &Report, rendered: Files) -> Result<Files> {
    let mut files = report.files();
    files.extend(rendered);
    let digests = files
        .iter()
        .map(|(name, text)| (name.clone(), digest(text)));
    let text = serde_json::to_string_pretty(&digests.collect::<Digests>())? + "\n";
    files.insert(FILE.to_owned(), text.into_bytes());
    Ok(files)
}

/// Writes the files from [`with_digests`], and removes those that only the previous report had.
pub(crate) fn write(report: &Report, files: &Files, folder: &Path) -> Result<Synced> {
    let mut obsolete = read(folder).unwrap_or_default();
    obsolete.retain(|name, _| !files.contains_key(name));
    let mut synced = report.write_with(folder, files)?;

    for (name, text) in stored_files(folder, |name| obsolete.contains_key(name))? {
        if obsolete[&name] == digest(&text) {
            let path = folder.join(&name);
            fs::remove_file(&path).with_context(|| format!("cannot remove {}", path.display()))?;
            synced.removed.push(name);
        }
    }
    Ok(synced)
}

/// Returns the selected files that are no longer as they were written. Reports of earlier releases have no digests, and
/// so no such files.
pub(crate) fn alterations(
    folder: &Path,
    is_selected: impl Fn(&str) -> bool,
) -> Result<BTreeMap<String, Alteration>> {
    let only_digests = |alteration| Ok(BTreeMap::from([(FILE.to_owned(), alteration)]));
    let digests = match read(folder) {
        Ok(digests) => digests,
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            return only_digests(Alteration::Edited);
        }
        Err(_) if should_have_digests(folder) => return only_digests(Alteration::Missing),
        Err(_) => return Ok(BTreeMap::new()),
    };

    let stored = stored_files(folder, &is_selected)?;
    let names: BTreeSet<&String> = digests.keys().chain(stored.keys()).collect();
    let altered = names.into_iter().filter_map(|name| {
        let alteration = match (digests.get(name), stored.get(name)) {
            (None, _) => Some(Alteration::Added),
            (_, None) => is_selected(name).then_some(Alteration::Missing),
            (Some(written), Some(text)) => (*written != digest(text)).then_some(Alteration::Edited),
        };
        Some((name.clone(), alteration?))
    });
    Ok(altered.collect())
}

/// Reads the selected files of a report by relative path. It leaves out the records, which other steps write, and what
/// editors and file managers leave in a folder.
pub(crate) fn stored_files(folder: &Path, is_selected: impl Fn(&str) -> bool) -> Result<Files> {
    let is_litter =
        |name: &[u8]| name.starts_with(b".") || name.ends_with(b"~") || name == b"Thumbs.db";
    let entries = WalkDir::new(folder).min_depth(1).into_iter();
    let entries = entries.filter_entry(|entry| !is_litter(entry.file_name().as_encoded_bytes()));

    let mut files = Files::new();
    for entry in entries.flatten().filter(|entry| entry.path().is_file()) {
        let path = entry.path();
        let name = path.strip_prefix(folder)?.to_string_lossy();
        let is_record = record::FILES.contains(&&*name) || [FILE, NATIVE_FILE].contains(&&*name);
        if !is_record && is_selected(&name) {
            let text = fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
            files.insert(name.into_owned(), text);
        }
    }
    Ok(files)
}

fn read(folder: &Path) -> io::Result<Digests> {
    Ok(serde_json::from_slice(&fs::read(folder.join(FILE))?)?)
}

/// Returns whether a version that writes digests has written the report.
fn should_have_digests(folder: &Path) -> bool {
    let text = fs::read(folder.join("conclusion.json")).unwrap_or_default();
    serde_json::from_slice::<Value>(&text).is_ok_and(|json| json.get("report_format").is_some())
}

/// Ignores line endings and the final line break, which Git and its hooks may change.
fn digest(text: &[u8]) -> String {
    blake3::hash(with_line_feeds(text).trim_ascii_end()).to_hex()[..16].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write_report(folder: &Path, names: &[&str]) {
        let rendered = names
            .iter()
            .map(|name| ((*name).to_owned(), b"a\nb\n".to_vec()));
        let files = with_digests(&Report::default(), rendered.collect()).unwrap();
        write(&Report::default(), &files, folder).unwrap();
    }

    #[test]
    fn litter_and_line_endings_are_no_alteration() {
        let folder = tempfile::tempdir().unwrap();
        write_report(folder.path(), &["README.md", "figures/a.svg"]);
        for name in [".DS_Store", "._a.svg", "Thumbs.db", "a.svg~"] {
            fs::write(folder.path().join("figures").join(name), name).unwrap();
        }
        fs::write(folder.path().join("README.md"), "a\r\nb").unwrap();
        assert_eq!(
            alterations(folder.path(), |_| true).unwrap(),
            BTreeMap::new()
        );
    }

    #[test]
    fn an_obsolete_file_is_removed_unless_it_was_edited() {
        let folder = tempfile::tempdir().unwrap();
        write_report(folder.path(), &["deviations.md", "verdicts.svg"]);
        fs::write(folder.path().join("deviations.md"), "mine").unwrap();
        write_report(folder.path(), &[]);
        let expected = [("deviations.md".to_owned(), Alteration::Added)];
        assert_eq!(
            alterations(folder.path(), |_| true).unwrap(),
            expected.into()
        );
    }
}
