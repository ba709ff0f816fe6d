//! Decides which files every run's copy holds, which are deferred, and which are used in place.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ffi::OsString;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use harness_scheduler::source::short_digest;
use harness_study_core::Study;
use kit_tracker::{LEVELS, name_from};

use super::fingerprint::{ABSENT, NAMES, PRESENT};
use super::tree::is_generated;
use super::{entries, is_managed};
use crate::run_folder::glob;

/// The bytes that are copied, smallest files first. The remaining files are deferred.
pub(super) const MAX_COPIED_BYTES: u64 = 256 << 20;
/// A subfolder with more entries is deferred, and so are all subfolders beyond ten times as many in total.
pub(super) const MAX_ENTRIES: usize = 1000;
/// Folders of earlier runs, which are left out.
pub(super) const GENERATED: [&str; 5] = [
    "__pycache__",
    "lightning_logs",
    "mlruns",
    "multirun",
    "wandb",
];

/// The contents of a script's folder and of the folders above it, as paths from the script's folder.
#[derive(Debug, Default)]
pub(crate) struct Listing {
    pub(crate) root: PathBuf,
    pub(super) folders: Vec<PathBuf>,
    pub(crate) copied: Vec<PathBuf>,
    /// The paths that are copied only once a run uses them: large files and folders, hidden folders, links and neighbours.
    pub(crate) deferred: Vec<PathBuf>,
    /// The paths that runs use in place: environments, caches and the paths in `shared`.
    pub(crate) in_place: Vec<PathBuf>,
    /// The folders of earlier runs and of other studies.
    pub(crate) omitted: Vec<PathBuf>,
    /// The real paths of the study's `shared`.
    pub(crate) shared: Vec<PathBuf>,
    /// The entries of each of the `folders`, as every copy has them.
    names: BTreeMap<PathBuf, BTreeSet<OsString>>,
}

impl Listing {
    pub(crate) fn read(
        root: &Path,
        shared: &[String],
        is_excluded: &dyn Fn(&Path) -> bool,
    ) -> io::Result<Self> {
        let root = root.canonicalize()?;
        let real = |name: &String| {
            root.join(name)
                .canonicalize()
                .unwrap_or_else(|_| root.join(name))
        };

        let mut listing = Self {
            shared: shared.iter().map(real).collect(),
            root,
            ..Self::default()
        };
        listing.walk(is_excluded);
        listing.add_neighbours();
        Ok(listing)
    }

    /// Adds the paths in omitted folders that `arguments` name.
    pub(crate) fn include_named(&mut self, arguments: &[String]) {
        for word in arguments.iter().filter_map(|word| word.rsplit('=').next()) {
            let pattern = Study::fill(word.trim_start_matches("./"), |_| Some("*".to_owned()));
            let parent = Path::new(&pattern).parent().unwrap_or(Path::new(""));
            if !self.omitted.iter().any(|folder| parent.starts_with(folder)) {
                continue;
            }

            let mut paths = glob(&self.root, &pattern);
            let literal = self.root.join(&pattern);
            if literal.is_dir() {
                paths.push(literal);
            }
            for path in paths {
                let name = path.strip_prefix(&self.root).unwrap_or(&path);
                let overlaps = |other: &PathBuf| name.starts_with(other) || other.starts_with(name);
                if !self.deferred.iter().any(overlaps) {
                    self.folders.extend(name.parent().map(Path::to_owned));
                    self.defer(name.to_owned());
                }
            }
        }
    }

    /// Adds the entries of the folders above the script's.
    fn add_neighbours(&mut self) {
        let root = self.root.clone();
        let mut up = PathBuf::new();
        for folder in root.ancestors().skip(1).take(LEVELS) {
            up.push("..");
            for entry in entries(folder).take(MAX_ENTRIES) {
                if !root.starts_with(entry.path()) {
                    self.defer(up.join(entry.file_name()));
                }
            }
        }
    }

    fn is_shared(&self, path: &Path) -> bool {
        let is_listed = |real: PathBuf| self.shared.iter().any(|shared| real.starts_with(shared));
        !self.shared.is_empty() && path.canonicalize().is_ok_and(is_listed)
    }

    fn defer(&mut self, name: PathBuf) {
        let path = self.root.join(&name);
        let holds_shared =
            |real: PathBuf| self.shared.iter().any(|shared| shared.starts_with(&real));
        let is_shared = self.is_shared(&path)
            || !self.shared.is_empty() && path.canonicalize().is_ok_and(holds_shared);
        if (path.is_file() || path.is_dir() && !is_managed(&path)) && !is_shared {
            self.deferred.push(name);
        } else {
            self.in_place.push(name);
        }
    }

    /// Returns a real path as seen from the script's folder if it is near, so that the project can be moved.
    pub(crate) fn name_of(&self, path: &Path) -> PathBuf {
        name_from(&self.root, path)
    }

    /// Returns the nearest folder, from the script's upwards, that is the top of a Python project or a repository.
    pub(crate) fn project(&self) -> &Path {
        let marks = ["pyproject.toml", "setup.py", "setup.cfg", ".git"];
        let is_top = |folder: &&Path| marks.iter().any(|mark| folder.join(mark).exists());
        self.root.ancestors().find(is_top).unwrap_or(&self.root)
    }

    /// Returns whether a path is missing from the copies, although its folder is not.
    fn lacks(&self, name: &Path) -> bool {
        let names = name.parent().and_then(|folder| self.names.get(folder));
        (names.zip(name.file_name())).is_some_and(|(names, last)| !names.contains(last))
    }

    /// Fingerprints a path by whether a run finds it.
    pub(crate) fn presence(&self, name: &Path) -> &'static str {
        let is_absent = name.ancestors().any(|name| self.lacks(name));
        if is_absent || !self.root.join(name).exists() {
            ABSENT
        } else {
            PRESENT
        }
    }

    /// Fingerprints a folder by the visible names that a run finds in it, apart from the paths that are skipped.
    pub(crate) fn names(&self, name: &Path, is_skipped: &dyn Fn(&Path) -> bool) -> String {
        let mut names = BTreeSet::new();
        if self.presence(name) == PRESENT
            && let Ok(folder) = self.root.join(name).canonicalize()
        {
            for entry in entries(&folder) {
                let is_folder = entry.file_type().is_ok_and(|kind| kind.is_dir());
                let is_output =
                    is_folder && is_generated(&entry.path()) || is_skipped(&entry.path());
                if !is_output && !self.lacks(&name.join(entry.file_name())) {
                    names.insert(entry.file_name().to_string_lossy().into_owned());
                }
            }
        }

        names.retain(|name| !name.starts_with('.'));
        format!(
            "{NAMES}{:016x}",
            short_digest(names.iter().map(String::as_str))
        )
    }

    /// Returns the highest folder that copies mirror.
    pub(crate) fn top(&self) -> &Path {
        let mirrored = self.root.ancestors().take(LEVELS + 1);
        mirrored.last().unwrap_or(&self.root)
    }

    /// Returns the working directory of a copy under `base`.
    pub(crate) fn directory(&self, base: &Path) -> PathBuf {
        base.join(self.root.strip_prefix(self.top()).unwrap_or(Path::new("")))
    }

    /// Classifies everything in the script's folder, breadth first.
    fn walk(&mut self, is_excluded: &dyn Fn(&Path) -> bool) {
        let mut pending = VecDeque::from([PathBuf::new()]);
        let mut files = Vec::new();
        let mut count = 0;
        while let Some(folder) = pending.pop_front() {
            let limit = if folder.as_os_str().is_empty() {
                usize::MAX
            } else if count > 10 * MAX_ENTRIES {
                0
            } else {
                MAX_ENTRIES
            };
            let mut contents: Vec<_> = entries(&self.root.join(&folder))
                .take(limit.saturating_add(1))
                .collect();
            count += contents.len();
            if contents.len() > limit {
                self.defer(folder);
                continue;
            }

            contents.sort_by_key(fs::DirEntry::file_name);
            let mut names: BTreeSet<_> = contents.iter().map(fs::DirEntry::file_name).collect();
            for entry in contents {
                let name = folder.join(entry.file_name());
                let path = entry.path();
                let is_hidden = entry.file_name().as_encoded_bytes().starts_with(b".");
                match entry.metadata() {
                    _ if self.is_shared(&path) => self.in_place.push(name),
                    _ if is_excluded(&path)
                        || GENERATED.iter().any(|other| name.ends_with(other)) =>
                    {
                        names.remove(&entry.file_name());
                        self.omitted.push(name);
                    }
                    Ok(file) if file.is_file() => files.push((file.len(), name)),
                    Ok(file) if file.is_dir() && !is_hidden && !is_managed(&path) => {
                        pending.push_back(name);
                    }
                    _ => self.defer(name),
                }
            }
            self.names.insert(folder.clone(), names);
            self.folders.push(folder);
        }

        self.add_files(files);
    }

    /// Adds files, given with their sizes. The smallest are copied, and the rest deferred.
    fn add_files(&mut self, mut files: Vec<(u64, PathBuf)>) {
        files.sort();
        let mut bytes = 0_u64;
        for (length, name) in files {
            bytes = bytes.saturating_add(length);
            if bytes <= MAX_COPIED_BYTES {
                self.copied.push(name);
            } else {
                self.deferred.push(name);
            }
        }
    }
}
