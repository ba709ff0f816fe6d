//! The folders and files that a watch covers.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs;
use std::path::{Path, PathBuf};

use crate::names::{is_system, wide_folders};

/// The maximum number of folders that are watched.
const MAX_FOLDERS: usize = 2000;
/// The number of new files that an extension of a region lists.
const MAX_LISTED: usize = 1000;
/// Python's bytecode cache.
pub(crate) const BYTECODE: &str = "__pycache__";

/// Some folders and files, by their real paths.
#[derive(Clone, Debug, Default)]
pub struct Region {
    /// The folders whose files all count.
    pub(crate) folders: BTreeSet<PathBuf>,
    /// The files in other folders that count.
    pub(crate) files: BTreeSet<PathBuf>,
    /// The links that lead into the region, by their targets.
    pub(crate) links: BTreeMap<PathBuf, BTreeSet<PathBuf>>,
    new_files: Vec<PathBuf>,
    /// Whether it has too many folders to cover them all.
    pub(crate) is_partial: bool,
}

impl Region {
    /// Covers a folder and all below it, apart from hidden and excluded ones.
    pub fn of_folder(folder: &Path, is_excluded: &dyn Fn(&Path) -> bool) -> Self {
        let mut region = Self::default();
        region.add_trees(VecDeque::from([folder.to_owned()]), folder, is_excluded);
        region
    }

    /// Covers paths for a program in the real path `root`, apart from wide folders. Returns the first new files.
    pub(crate) fn extend(
        &mut self,
        paths: impl IntoIterator<Item = PathBuf>,
        root: &Path,
        is_excluded: &dyn Fn(&Path) -> bool,
    ) -> Vec<PathBuf> {
        let add = |path: PathBuf| self.add(&path, root, is_excluded);
        let folders = paths.into_iter().filter_map(add).collect();
        self.add_trees(folders, root, is_excluded);
        std::mem::take(&mut self.new_files)
    }

    /// Adds a file, and the links on the way to a path. Returns the real path of a folder that is to be covered.
    fn add(
        &mut self,
        path: &Path,
        root: &Path,
        is_excluded: &dyn Fn(&Path) -> bool,
    ) -> Option<PathBuf> {
        let real = path.canonicalize().ok()?;
        if is_system(&real)
            || real.is_dir() && wide_folders(root).contains(&real)
            || real
                .ancestors()
                .any(|it| is_environment(it) && !root.starts_with(it))
            || is_excluded(&real)
        {
            return None;
        }

        for link in path.ancestors().filter(|it| it.is_symlink()) {
            // One that leads to the project differs between machines.
            if !root.starts_with(link.canonicalize().ok()?) {
                let link = link.parent()?.canonicalize().ok()?.join(link.file_name()?);
                self.links.entry(real.clone()).or_default().insert(link);
            }
        }
        if real.is_dir() {
            return Some(real);
        }
        if self.files.insert(real.clone()) {
            self.new_files.push(real);
        }
        None
    }

    /// Adds folders and those below them, the highest first.
    fn add_trees(
        &mut self,
        mut pending: VecDeque<PathBuf>,
        root: &Path,
        is_excluded: &dyn Fn(&Path) -> bool,
    ) {
        while let Some(folder) = pending.pop_front() {
            if self.folders.len() == MAX_FOLDERS {
                self.is_partial = true;
                return;
            }
            if !self.folders.insert(folder.clone()) {
                continue;
            }

            let entries = fs::read_dir(folder).into_iter().flatten().flatten();
            for entry in entries.filter(|it| !it.file_name().as_encoded_bytes().starts_with(b".")) {
                let path = entry.path();
                match entry.file_type() {
                    Ok(kind) if kind.is_symlink() => {
                        pending.extend(self.add(&path, root, is_excluded));
                    }
                    Ok(kind) if kind.is_dir() && !is_environment(&path) && !is_excluded(&path) => {
                        pending.push_back(path);
                    }
                    Ok(kind) if kind.is_file() && self.new_files.len() < MAX_LISTED => {
                        self.new_files.push(path);
                    }
                    _ => {}
                }
            }
        }
    }

    /// Returns whether a real path is one of its files or folders, or in such a folder and not hidden.
    pub fn covers(&self, path: &Path) -> bool {
        let is_hidden = path
            .file_name()
            .is_some_and(|it| it.as_encoded_bytes().starts_with(b"."));
        self.folders.contains(path)
            || self.files.contains(path)
            || !is_hidden && path.parent().is_some_and(|it| self.folders.contains(it))
    }

    /// Returns the links through which a program may have reached a real path.
    pub(crate) fn links_to<'a>(&'a self, path: &'a Path) -> impl Iterator<Item = &'a PathBuf> {
        path.ancestors()
            .filter_map(|it| self.links.get(it))
            .flatten()
    }
}

/// Returns whether a folder holds installed packages or a repository's history.
fn is_environment(folder: &Path) -> bool {
    [".git", "site-packages", "dist-packages"]
        .iter()
        .any(|name| folder.ends_with(name))
        || ["pyvenv.cfg", "conda-meta"]
            .iter()
            .any(|name| folder.join(name).exists())
}
