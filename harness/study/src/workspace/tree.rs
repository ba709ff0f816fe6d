//! A file, or a folder with everything below it.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use harness_scheduler::source::short_digest;
use kit_tracker::fingerprint::stamp;

use super::fingerprint::{TREE, modified};
use super::listing::GENERATED;
use super::{backdate, entries, is_managed, is_unchanged};
use crate::run_folder::OUTPUTS;

/// The number of entries above which a folder is not copied.
const MAX_FOLDER_ENTRIES: usize = 100_000;
/// The size above which a folder is not copied. A single file has no limit.
const MAX_FOLDER_BYTES: u64 = 32 << 30;

/// The contents of a path, relative to it. The name of the path itself is empty.
#[derive(Debug, Default)]
pub(crate) struct Tree {
    pub(super) folders: Vec<PathBuf>,
    pub(super) files: Vec<PathBuf>,
    /// Environments, links to folders and special files, which are not copied.
    pub(super) links: Vec<PathBuf>,
    pub(super) bytes: u64,
    /// The stamp of each file.
    pub(super) stamps: Vec<String>,
}

/// Joins two paths, without a trailing slash if the second is empty.
pub(super) fn below(path: &Path, name: &Path) -> PathBuf {
    path.iter().chain(name).collect()
}

/// Returns whether a folder holds a study or the output of earlier runs.
pub(super) fn is_generated(path: &Path) -> bool {
    let marks = ["paper.toml", OUTPUTS];
    GENERATED.iter().any(|name| path.ends_with(name))
        || marks.iter().any(|mark| path.join(mark).exists())
}

impl Tree {
    /// Lists a path; `None` for a folder that is too large to copy.
    pub(super) fn scan(top: &Path) -> Option<Self> {
        let mut tree = Self::default();
        let mut pending = vec![PathBuf::new()];
        while let Some(name) = pending.pop() {
            let path = below(top, &name);
            let is_top = name.as_os_str().is_empty();
            match path.metadata() {
                Ok(file) if file.is_file() => {
                    tree.bytes = tree.bytes.saturating_add(file.len());
                    tree.files.push(name);
                }
                _ if !is_top && is_generated(&path) => {}
                Ok(file)
                    if file.is_dir() && (is_top || !path.is_symlink() && !is_managed(&path)) =>
                {
                    let contents = entries(&path)
                        .take(MAX_FOLDER_ENTRIES + 1)
                        .map(|entry| entry.file_name())
                        .filter(|entry| entry != OUTPUTS);
                    pending.extend(contents.map(|entry| name.join(entry)));
                    tree.folders.push(name);
                }
                _ => tree.links.push(name),
            }

            let count = pending.len() + tree.files.len() + tree.folders.len();
            if !is_top && (count > MAX_FOLDER_ENTRIES || tree.bytes > MAX_FOLDER_BYTES) {
                return None;
            }
        }

        tree.files.sort();
        tree.stamps = tree.stamps_in(top);
        Some(tree)
    }

    /// Returns the stamps of the same files under `top`.
    pub(super) fn stamps_in(&self, top: &Path) -> Vec<String> {
        let files = self.files.iter();
        files.map(|name| stamp(&below(top, name))).collect()
    }

    /// Fingerprints the files at or below `part` by their names, sizes and times of modification.
    pub(super) fn fingerprint(&self, part: &Path) -> String {
        let files: Vec<String> = self
            .files
            .iter()
            .zip(&self.stamps)
            .filter_map(|(name, stamp)| {
                Some(format!(
                    "{} {stamp}",
                    name.strip_prefix(part).ok()?.display()
                ))
            })
            .collect();
        let digest = short_digest(files.iter().map(String::as_str));
        format!("{TREE}{digest:016x}")
    }

    /// Returns whether a copy has further entries. Only changed folders are listed, since that counts as a read.
    pub(super) fn has_grown(&self, copy: &Path) -> bool {
        self.folders
            .iter()
            .filter(|name| !is_unchanged(&copy.join(name)))
            .flat_map(|name| entries(&copy.join(name)).map(|entry| name.join(entry.file_name())))
            .any(|name| {
                let is_known =
                    self.files.binary_search(&name).is_ok() || self.folders.contains(&name);
                !is_known && !self.links.contains(&name) && !is_generated(&copy.join(name))
            })
    }

    /// Copies the tree with its files' times of modification, and with access times that show a read.
    pub(super) fn copy(&self, from: &Path, to: &Path) -> io::Result<()> {
        for name in &self.folders {
            fs::create_dir_all(to.join(name))?;
        }
        for name in &self.links {
            symlink(below(from, name), below(to, name))?;
        }

        for name in &self.files {
            let file = below(from, name);
            let copy = below(to, name);
            // A file that has gone or is unreadable is none that the script could use.
            if let (Some(time), Ok(_)) = (modified(&file), File::open(&file)) {
                fs::copy(&file, &copy)?;
                backdate(&copy)?;
                File::open(&copy)?.set_modified(time)?;
            }
        }

        self.folders
            .iter()
            .try_for_each(|name| backdate(&to.join(name)))
    }
}
