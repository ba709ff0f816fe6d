//! Short texts that change when a file or folder does.

use std::collections::BTreeMap;
use std::fs::Metadata;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use harness_scheduler::source::short_digest;
use kit_tracker::fingerprint::{LINK, content, installed, link, stamp, stamp_of};
use walkdir::{DirEntry, WalkDir};

use super::is_environment;
use super::tree::{Tree, below, is_generated};

/// The size above which a file is fingerprinted without reading it.
const MAX_HASHED_BYTES: u64 = 16 << 20;
/// The start of the fingerprint of a [`Tree`].
pub(super) const TREE: &str = "tree ";

/// The start of the fingerprint of a folder's files with one extension, which an input such as `images/*.png` names.
const GROUP: &str = "group ";

/// The fingerprints of a path that was only looked for.
pub(crate) const ABSENT: &str = "absent";
pub(super) const PRESENT: &str = "present";
/// The fingerprint of a file that runs write. It holds until another program changes or deletes the file.
pub(crate) const LEFT: &str = "left by runs";
/// The start of the fingerprint of a folder's names.
pub(crate) const NAMES: &str = "names ";

/// Fingerprints of what a run has observed, by the path from the script's folder, or by `$NAME` for a variable.
pub(crate) type Inputs = BTreeMap<PathBuf, String>;

/// The [`stamp`] of each file, by its path from the script's folder.
pub(crate) type Stamps = BTreeMap<String, String>;

pub(crate) fn modified(file: &Path) -> Option<SystemTime> {
    file.metadata().and_then(|file| file.modified()).ok()
}

/// Returns the time of modification in a [`stamp`].
pub(crate) fn stamp_time(stamp: &str) -> Option<SystemTime> {
    Some(UNIX_EPOCH + Duration::from_nanos(stamp.rsplit(' ').next()?.parse().ok()?))
}

/// Returns the stamps of all files at or below the path `name` of the folder `root`, following links.
pub(crate) fn stamps(root: &Path, name: &Path) -> Stamps {
    let top = below(root, name);
    WalkDir::new(&top)
        .follow_links(true)
        .into_iter()
        .filter_entry(may_hold_data)
        .flatten()
        .filter_map(|entry| {
            let file = entry.metadata().ok().filter(Metadata::is_file)?;
            let name = below(name, entry.path().strip_prefix(&top).ok()?);
            Some((name.to_string_lossy().into_owned(), stamp_of(Some(&file))))
        })
        .collect()
}

/// Returns `false` for the subfolders of Git, of environments and of earlier runs.
fn may_hold_data(entry: &DirEntry) -> bool {
    if entry.depth() == 0 || !entry.file_type().is_dir() {
        return true;
    }
    let path = entry.path();
    !(path.ends_with(".git") || is_environment(path) || is_generated(path))
}

/// Returns the [`stamp`] of a large file, and the [`content`] of anything else.
pub(crate) fn fingerprint(path: &Path) -> String {
    match path.metadata() {
        Ok(file) if file.is_file() && file.len() > MAX_HASHED_BYTES => stamp(path),
        _ => content(path),
    }
}

/// Returns the pattern of a file's group: the files beside it that have the same extension.
pub(crate) fn group_of(file: &Path) -> PathBuf {
    let pattern = file.with_file_name("*");
    pattern.with_extension(file.extension().unwrap_or_default())
}

/// Fingerprints the files of a group by their names and stamps.
pub(crate) fn group(pattern: &Path) -> String {
    let files = super::entries(pattern.parent().unwrap_or(pattern)).map(|entry| entry.path());
    let mut stamps: Vec<String> = files
        .filter(|file| file.extension() == pattern.extension())
        .filter_map(|file| {
            let status = file.metadata().ok().filter(Metadata::is_file)?;
            Some(format!(
                "{} {}",
                file.file_name()?.display(),
                stamp_of(Some(&status))
            ))
        })
        .collect();
    stamps.sort();
    format!(
        "{GROUP}{:016x}",
        short_digest(stamps.iter().map(String::as_str))
    )
}

/// Returns whether a fingerprint says nothing about a file's version.
pub(crate) fn is_lookup(fingerprint: &str) -> bool {
    [ABSENT, PRESENT, LEFT].contains(&fingerprint)
}

/// Returns whether a path still has its [`stamp`], its [`content`] or the fingerprint of its tree, link or [`group`].
pub(crate) fn is_current(path: &Path, fingerprint: &str) -> bool {
    if fingerprint.starts_with(TREE) {
        Tree::scan(path).is_some_and(|tree| tree.fingerprint(Path::new("")) == fingerprint)
    } else if fingerprint.starts_with(GROUP) {
        group(path) == fingerprint
    } else if fingerprint.starts_with(LINK) {
        link(path) == fingerprint
    } else if let Some((old, _)) = fingerprint.split_once('@') {
        installed(path, fingerprint).split('@').next() == Some(old)
    } else if fingerprint.contains(' ') {
        stamp(path) == fingerprint
    } else {
        path.exists() && content(path) == fingerprint
    }
}
