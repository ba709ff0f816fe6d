//! The manifest that a report was measured with.

use std::fs;
use std::path::Path;

use anyhow::Result;
use harness_core::manifest::{self, Manifest, Study, join_files};
use harness_report::write_atomically;

use crate::error::usage_error;
use crate::project::{ParsedPaper, git};

/// The copy of the manifest, beside the report's provenance.
pub(crate) const FILE: &str = "measured-with.toml";

/// Returns the copy's first line. It names the data, which a release that knows no such copy may have replaced.
fn heading(folder: &Path) -> String {
    let read = |name| fs::read_to_string(folder.join(name)).unwrap_or_default();
    let data = ["claims.csv", "cells.csv"].map(read).concat();
    let digest = blake3::hash(data.replace("\r\n", "\n").as_bytes()).to_hex();
    format!(
        "# Generated for `update`: the manifest of the results {}.",
        &digest[..16]
    )
}

/// Records the text of a manifest in the report that was just measured with it.
pub(crate) fn record_manifest(folder: &Path, manifest: &str) -> Result<()> {
    record_in(folder, folder, manifest)
}

/// Like [`record_manifest`], but writes the copy into `directory`.
pub(crate) fn record_in(directory: &Path, folder: &Path, manifest: &str) -> Result<()> {
    let text = format!("{}\n{manifest}", heading(folder)).replace("\r\n", "\n");
    write_atomically(&directory.join(FILE), text.as_bytes())?;
    Ok(())
}

/// Returns the manifest that the report in a folder records, if it does.
pub(crate) fn recorded(folder: &Path) -> Option<String> {
    recorded_in(folder, folder)
}

/// Returns the copy in `directory`, if it belongs to the report in `folder`.
pub(crate) fn recorded_in(directory: &Path, folder: &Path) -> Option<String> {
    let text = fs::read_to_string(directory.join(FILE))
        .ok()?
        .replace("\r\n", "\n");
    let (first, manifest) = text.split_once('\n')?;
    (first == heading(folder)).then(|| manifest.to_owned())
}

/// Parses the text of an earlier manifest; `None` if it is invalid.
pub(super) fn parse(slug: &str, text: &str) -> Option<Manifest> {
    // A manifest without a slug takes it from its folder.
    manifest::parse(&format!("{slug}/paper.toml"), text).ok()
}

/// Parses an earlier manifest if the paper's text differs from it. A study of a table has none, because its manifest is
/// completed from its rows.
pub(crate) fn if_edited(text: &str, loaded: &ParsedPaper) -> Option<Manifest> {
    if text == loaded.paper.manifest || loaded.model.study().is_some_and(Study::is_imported) {
        return None;
    }
    parse(loaded.paper.slug, text)
}

/// Returns `manifest` as of the last commit that changed a report's data. Both paths are relative to `root`.
pub(super) fn from_history(root: &Path, report: &str, manifest: &Path) -> Result<Option<String>> {
    let data = format!(":(glob){report}/**/*.csv");
    let line = git::text(root, "log -1 --format=%H:%P --", &[&data])?.unwrap_or_default();
    let Some((commit, parents)) = line.split_once(':') else {
        return Ok(None);
    };
    // The first commit of a shallow clone seems to have added every file.
    let is_shallow = git::text(root, "rev-parse --is-shallow-repository", &[])?;
    if parents.is_empty() && is_shallow.as_deref() == Some("true") {
        return usage_error(format!(
            "{report} does not record its manifest, and this shallow clone lacks the history; run `git fetch --unshallow`"
        ));
    }
    at_commit(root, commit, manifest).map(Some)
}

/// Returns the text of a manifest and its included files at a commit.
pub(crate) fn at_commit(root: &Path, commit: &str, manifest: &Path) -> Result<String> {
    let read = |path: &Path| {
        let object = format!("{commit}:./{}", path.display());
        git::text(root, "cat-file blob", &[&object]).map(Option::unwrap_or_default)
    };
    let included = |name: &str| read(&manifest.with_file_name(name));
    join_files(read(manifest)?, included)
}
