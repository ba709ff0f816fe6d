//! Decides which files a run's copy holds, and which it links.

use std::collections::VecDeque;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use harness_core::manifest::Study;

use super::{Code, entries, is_managed, is_tooling};
use crate::kept::glob;

/// The bytes that are copied, smallest files first. The remaining files are linked.
const MAX_COPIED_BYTES: u64 = 256 << 20;
/// A subfolder with more entries is linked, and so are all subfolders beyond ten times as many in total.
const MAX_ENTRIES: usize = 1000;
/// The number of folders above the script's that are mirrored, for paths such as `../data`.
pub(crate) const LEVELS: usize = 2;
/// Folders of earlier runs, which are left out.
const GENERATED: [&str; 5] = [
    "__pycache__",
    "lightning_logs",
    "mlruns",
    "multirun",
    "wandb",
];

/// The contents of a script's folder, as relative paths.
#[derive(Debug, Default)]
pub(crate) struct Listing {
    pub(crate) root: PathBuf,
    pub(super) folders: Vec<PathBuf>,
    pub(super) copied: Vec<PathBuf>,
    pub(crate) linked: Vec<PathBuf>,
    /// The folders of earlier runs and of other studies.
    pub(crate) omitted: Vec<PathBuf>,
    /// The paths that were added by [`Self::include`].
    included: Vec<PathBuf>,
    entries: usize,
    bytes: u64,
}

impl Listing {
    pub(crate) fn read(root: &Path, is_excluded: &dyn Fn(&Path) -> bool) -> io::Result<Self> {
        let mut listing = Self {
            root: root.canonicalize()?,
            ..Self::default()
        };
        listing.walk(PathBuf::new(), is_excluded);
        Ok(listing)
    }

    /// Adds the neighbours and hidden folders that the code mentions, and the paths in omitted folders that `arguments`
    /// name. Those in the code may be a run's own output, which an earlier one must not replace.
    pub(crate) fn include_mentioned(
        &mut self,
        code: &Code,
        arguments: &[String],
        is_excluded: &dyn Fn(&Path) -> bool,
    ) {
        let is_excluded =
            |path: &Path| is_excluded(&path.canonicalize().unwrap_or_else(|_| path.to_owned()));
        let mut names = self.includable();
        names.retain(|name| code.mentions(name) && !is_excluded(&self.root.join(name)));
        for word in arguments.iter().filter_map(|word| word.rsplit('=').next()) {
            let pattern = Study::fill(word.trim_start_matches("./"), |_| Some("*".to_owned()));
            let is_below = |folder: &PathBuf| {
                Path::new(&pattern)
                    .parent()
                    .is_some_and(|parent| parent.starts_with(folder))
            };
            if self.omitted.iter().any(is_below) {
                let files = glob(&self.root, &pattern);
                names.extend(
                    files
                        .iter()
                        .filter_map(|file| Some(file.strip_prefix(&self.root).ok()?.to_owned())),
                );
                names.extend(self.root.join(&pattern).is_dir().then(|| pattern.into()));
            }
        }
        names
            .iter()
            .for_each(|name| self.include(name, &is_excluded));
    }

    fn include(&mut self, name: &Path, is_excluded: &dyn Fn(&Path) -> bool) {
        let path = self.root.join(name);
        let overlaps = |other: &PathBuf| name.starts_with(other) || other.starts_with(name);
        if self.included.iter().any(overlaps) {
            return;
        }
        self.linked.retain(|other| other != name);
        self.included.push(name.to_owned());
        self.folders.extend(name.parent().map(Path::to_owned));
        match path.metadata() {
            Ok(file) if file.is_dir() => self.walk(name.to_owned(), is_excluded),
            Ok(file) if file.is_file() => self.add_files(vec![(file.len(), name.to_owned())]),
            _ => self.linked.push(name.to_owned()),
        }
    }

    /// Returns the entries of the mirrored folders above the script's that are not included.
    pub(super) fn neighbours(&self) -> Vec<PathBuf> {
        let (mut names, mut up) = (Vec::new(), PathBuf::new());
        for folder in self.root.ancestors().skip(1).take(LEVELS) {
            up.push("..");
            let others = entries(folder)
                .take(MAX_ENTRIES)
                .filter(|entry| !self.root.starts_with(entry.path()));
            names.extend(others.map(|entry| up.join(entry.file_name())));
        }
        names.retain(|name| !self.included.contains(name));
        names
    }

    /// Returns the neighbours and hidden folders, which are shared unless they are included.
    fn includable(&self) -> Vec<PathBuf> {
        let hidden = self
            .linked
            .iter()
            .filter(|name| is_tooling(&self.root.join(name)));
        let mut names: Vec<PathBuf> = hidden.cloned().chain(self.neighbours()).collect();
        names.retain(|name| {
            !self.root.join(name).is_symlink() && !is_managed(&self.root.join(name))
        });
        names.sort();
        names
    }

    /// Returns the working directory of a copy under `base`.
    pub(crate) fn directory(&self, base: &Path) -> PathBuf {
        let top = self
            .root
            .ancestors()
            .take(LEVELS + 1)
            .last()
            .unwrap_or(&self.root);
        base.join(self.root.strip_prefix(top).unwrap_or(Path::new("")))
    }

    fn walk(&mut self, start: PathBuf, is_excluded: &dyn Fn(&Path) -> bool) {
        let (mut pending, mut files) = (VecDeque::from([start]), Vec::new());
        while let Some(folder) = pending.pop_front() {
            let limit = match self.entries {
                _ if folder.as_os_str().is_empty() => usize::MAX,
                count if count > 10 * MAX_ENTRIES => 0,
                _ => MAX_ENTRIES,
            };
            let mut found: Vec<_> = entries(&self.root.join(&folder))
                .take(limit.saturating_add(1))
                .collect();
            self.entries += found.len();
            if found.len() > limit {
                self.linked.push(folder);
                continue;
            }
            found.sort_by_key(fs::DirEntry::file_name);
            for entry in found {
                let (name, path) = (folder.join(entry.file_name()), entry.path());
                match entry.metadata() {
                    _ if is_excluded(&path)
                        || GENERATED.iter().any(|other| name.ends_with(other)) =>
                    {
                        self.omitted.push(name);
                    }
                    Ok(file) if file.is_file() => files.push((file.len(), name)),
                    Ok(file) if file.is_dir() && !is_tooling(&path) => pending.push_back(name),
                    _ => self.linked.push(name),
                }
            }
            self.folders.push(folder);
        }
        self.add_files(files);
    }

    fn add_files(&mut self, mut files: Vec<(u64, PathBuf)>) {
        files.sort();
        for (length, name) in files {
            if self.bytes + length <= MAX_COPIED_BYTES {
                self.bytes += length;
                self.copied.push(name);
            } else {
                self.linked.push(name);
            }
        }
    }
}
