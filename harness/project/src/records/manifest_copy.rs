//! The copy of the manifest with which a full-size report or a variant was measured.

use std::fs;
use std::path::Path;

use anyhow::Result;
use harness_core::manifest::{self, Manifest};
use harness_report::write_atomically;

/// The name of the copy.
pub(crate) const FILE: &str = "measured-with.toml";

/// Returns a digest of the measurements and cells of the report in a folder.
pub(crate) fn data_digest(folder: &Path) -> String {
    let mut hasher = blake3::Hasher::new();
    for name in ["claims.csv", "cells.csv"] {
        hasher.update(
            with_line_feeds(fs::read_to_string(folder.join(name)).unwrap_or_default()).as_bytes(),
        );
    }
    hasher.finalize().to_hex()[..16].to_owned()
}

/// Undoes the CRLF line endings with which Git may have checked out a text.
pub(crate) fn with_line_feeds(text: String) -> String {
    // The tables have megabytes, and `replace` is compiled here without optimisation.
    match memchr::memchr(b'\r', text.as_bytes()) {
        Some(_) => text.replace("\r\n", "\n"),
        None => text,
    }
}

/// Returns the copy's first line. It names the data, which a release that knows no such copy may have replaced.
fn heading(folder: &Path) -> String {
    format!(
        "# Generated for `update`: the manifest of the results {}.",
        data_digest(folder)
    )
}

/// Records the text of a manifest in the report that was just measured with it.
pub(crate) fn write(folder: &Path, manifest: &str) -> Result<()> {
    write_in(folder, folder, manifest)
}

/// Like [`write()`], but writes the copy into `directory`.
pub(crate) fn write_in(directory: &Path, folder: &Path, manifest: &str) -> Result<()> {
    let text = with_line_feeds(format!("{}\n{manifest}", heading(folder)));
    write_atomically(&directory.join(FILE), text.as_bytes())?;
    Ok(())
}

/// Returns the manifest that the report in a folder records, if it does.
pub(crate) fn read(folder: &Path) -> Option<String> {
    read_in(folder, folder)
}

/// Returns whether the copy in a folder has this text. Unlike [`read`], this does not read the report's data.
pub(crate) fn has_text(folder: &Path, manifest: &str) -> bool {
    let text = fs::read_to_string(folder.join(FILE)).unwrap_or_default();
    text.split_once('\n')
        .is_some_and(|(_, copy)| copy == manifest)
}

/// Returns the copy in `directory`, if it belongs to the report in `folder`.
pub(crate) fn read_in(directory: &Path, folder: &Path) -> Option<String> {
    let text = with_line_feeds(fs::read_to_string(directory.join(FILE)).ok()?);
    let (first, manifest) = text.split_once('\n')?;
    (first == heading(folder)).then(|| manifest.to_owned())
}

/// Parses the text of an earlier manifest; `None` if it is invalid.
pub(crate) fn parse(slug: &str, text: &str, plugins: manifest::Plugins<'_>) -> Option<Manifest> {
    // A manifest without a slug takes it from its folder.
    manifest::parse_with(&format!("{slug}/paper.toml"), text, plugins).ok()
}
