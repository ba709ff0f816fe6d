//! A file, or a folder with everything below it.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use harness_scheduler::source::short_digest;

use super::fingerprint::{TREE, modified, stamp};
use super::listing::GENERATED;
use super::{entries, is_managed};
use crate::run_folder::OUTPUTS;

/// The entries and bytes above which a folder is not copied. A single file has no limit.
pub(super) const MAX_FOLDER: (usize, u64) = (100_000, 32 << 30);

/// The contents of a path, relative to it. The name of the path itself is empty.
#[derive(Debug, Default)]
pub(crate) struct Tree {
    pub(super) folders: Vec<PathBuf>,
    pub(super) files: Vec<PathBuf>,
    /// Environments, links to folders and special files, which are not copied.
    pub(super) links: Vec<PathBuf>,
    pub(super) bytes: u64,
    /// A fingerprint of the names, sizes and times of modification of the files.
    pub(super) fingerprint: String,
}

/// Joins two paths, without a trailing slash if the second is empty.
pub(super) fn below(path: &Path, name: &Path) -> PathBuf {
    path.iter().chain(name).collect()
}

impl Tree {
    /// Lists a path; `None` for a folder above [`MAX_FOLDER`].
    pub(super) fn scan(top: &Path) -> Option<Self> {
        let (mut tree, mut pending) = (Self::default(), vec![PathBuf::new()]);
        while let Some(name) = pending.pop() {
            let (path, is_top) = (below(top, &name), name.as_os_str().is_empty());
            let is_ours = || {
                ["paper.toml", OUTPUTS]
                    .iter()
                    .any(|mark| path.join(mark).exists())
            };
            match path.metadata() {
                Ok(file) if file.is_file() => {
                    tree.bytes = tree.bytes.saturating_add(file.len());
                    tree.files.push(name);
                }
                _ if !is_top
                    && (GENERATED.iter().any(|other| name.ends_with(other)) || is_ours()) => {}
                Ok(file)
                    if file.is_dir() && (is_top || !path.is_symlink() && !is_managed(&path)) =>
                {
                    let found = entries(&path)
                        .take(MAX_FOLDER.0 + 1)
                        .map(|entry| entry.file_name());
                    pending.extend(
                        found
                            .filter(|entry| entry != OUTPUTS)
                            .map(|entry| name.join(entry)),
                    );
                    tree.folders.push(name);
                }
                _ => tree.links.push(name),
            }
            let count = pending.len() + tree.files.len() + tree.folders.len();
            if !is_top && (count > MAX_FOLDER.0 || tree.bytes > MAX_FOLDER.1) {
                return None;
            }
        }
        tree.files.sort();
        let describe = |name: &PathBuf| format!("{} {}", name.display(), stamp(&below(top, name)));
        let files: Vec<String> = tree.files.iter().map(describe).collect();
        let digest = short_digest(files.iter().map(String::as_str));
        tree.fingerprint = format!("{TREE}{digest:016x}");
        Some(tree)
    }

    /// Copies the tree with its times of modification, so that the copy has the same fingerprint.
    pub(super) fn copy(&self, from: &Path, to: &Path) -> io::Result<()> {
        for name in &self.folders {
            fs::create_dir_all(to.join(name))?;
        }
        for name in &self.links {
            symlink(below(from, name), below(to, name))?;
        }
        for name in &self.files {
            let (file, copy) = (below(from, name), below(to, name));
            // A file that has gone or is unreadable is none that the script could use.
            if let (Some(time), Ok(_)) = (modified(&file), File::open(&file)) {
                fs::copy(&file, &copy)?;
                File::open(&copy)?.set_modified(time)?;
            }
        }
        Ok(())
    }
}
