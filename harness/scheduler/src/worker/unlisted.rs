//! Tracks files that a worker reads from its paper's folder but that are missing from `sources`. Editing one does
//! not change the cache keys, so the store records it, and a run that finds it changed starts again.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use harness_core::diagnostics::listed;
use serde::{Deserialize, Serialize};

use super::sources::Sources;
use super::watch::Watch;
use crate::parallel::lock;
use crate::store::Store;

/// The maximum number of bytes of a file that are hashed.
const MAX_HASHED_BYTES: u64 = 1 << 26;
/// The maximum number of file names in a warning.
const MAX_NAMES: usize = 5;
/// The extensions of files that a user is likely to open during a long run. A watch cannot tell who reads a file.
const DOCUMENTS: [&str; 10] = [
    "err", "html", "ipynb", "log", "md", "out", "pdf", "png", "svg", "tex",
];

/// The unlisted files that a worker has accessed.
#[derive(Debug, Default)]
pub(super) struct Unlisted {
    /// The kinds of cells that have started.
    begun: Mutex<BTreeSet<String>>,
    /// Digests of the files by name.
    files: Mutex<BTreeMap<String, String>>,
    /// The names of the files that [`Self::keep`] has stored.
    recent: Mutex<BTreeSet<String>>,
    /// The watch of all cells that are not the first of their kind.
    later_cells: Mutex<Option<Watch>>,
    /// The files that first cells have written, and that later ones may read back.
    outputs: Mutex<BTreeSet<PathBuf>>,
    /// Sources that were written.
    written: Mutex<BTreeSet<String>>,
}

impl Unlisted {
    /// Prepares for a cell. The first cell of a kind loads code and data, and gets a watch of its own, so that its files
    /// are digested before the user can edit them. Ending a watch takes milliseconds, so all other cells share one.
    pub(super) fn watch(
        &self,
        kind: String,
        folder: &Path,
        is_excluded: impl Fn(&Path) -> bool,
    ) -> Option<Watch> {
        if lock(&self.begun).insert(kind) {
            return Watch::start(folder, is_excluded);
        }

        match &mut *lock(&self.later_cells) {
            Some(watch) => watch.poll(),
            unstarted => *unstarted = Watch::start(folder, is_excluded),
        }
        None
    }

    /// Records the files that only later cells have read, such as those of the other folds.
    pub(super) fn note_later_cells(&self, folder: &Path, sources: &Sources) {
        let Some(watch) = lock(&self.later_cells).take() else {
            return;
        };

        let has_extension =
            |path: &Path, extension: &str| path.extension() == Some(extension.as_ref());
        let mut documents = DOCUMENTS.to_vec();
        // Such files are data if a first cell has read one.
        for name in lock(&self.files).keys() {
            documents.retain(|extension| !has_extension(name.as_ref(), extension));
        }

        let [mut read, _] = watch.end();
        let outputs = std::mem::take(&mut *lock(&self.outputs));
        read.retain(|path| {
            !outputs.contains(path)
                && !documents
                    .iter()
                    .any(|extension| has_extension(path, extension))
        });
        self.note([read, BTreeSet::new()], folder, sources);
    }

    /// Returns the names of the unlisted files that cells have read since the last [`Self::reset`].
    pub(super) fn recent_names(&self) -> BTreeSet<String> {
        lock(&self.recent).clone()
    }

    /// Forgets the cells that have run.
    pub(super) fn reset(&self) {
        for names in [&self.begun, &self.recent, &self.written] {
            lock(names).clear();
        }
        lock(&self.files).clear();
        lock(&self.outputs).clear();
        *lock(&self.later_cells) = None;
    }

    /// Records the files that were read outside `sources`, and the sources that were written.
    pub(super) fn note(
        &self,
        [mut read, mut written]: [BTreeSet<PathBuf>; 2],
        folder: &Path,
        sources: &Sources,
    ) {
        let folder = folder.canonicalize().unwrap_or_default();
        let name = |path: &Path| {
            let name = path.strip_prefix(&folder).unwrap_or(path);
            name.display().to_string()
        };

        lock(&self.outputs).extend(written.iter().cloned());
        read.retain(|path| !sources.contains(path) && *path != folder.join("paper.toml"));
        written.retain(|path| sources.contains(path));

        let mut files = lock(&self.files);
        for path in &read {
            files.entry(name(path)).or_insert_with(|| digest(path));
        }
        let mut names = lock(&self.written);
        names.extend(written.iter().map(|path| name(path)));
    }

    /// Returns a warning that names the sources that were written.
    pub(super) fn written(&self, slug: &str) -> Option<String> {
        let names = name_list(std::mem::take(&mut *lock(&self.written)).iter())?;
        Some(format!(
            "{slug}: files listed in `sources` were written while the worker ran: {names}; every such write invalidates the cached results"
        ))
    }

    /// Records the unlisted files in the store, and returns a warning that names them.
    pub(super) fn keep(&self, store: &Store, slug: &str, sources: &Sources) -> Option<String> {
        let mut files = lock(&self.files);
        let files = std::mem::take(&mut *files);
        let names = name_list(files.keys())?;
        lock(&self.recent).extend(files.keys().cloned());

        let store = store.directory();
        Record::open(store, slug, sources).add(store, slug, files);
        Some(format!(
            "{slug}: files not listed in `sources` were read while the worker ran: {names}; only this cache tracks them, so add those that results depend on"
        ))
    }
}

/// Returns the names of the unlisted files that cached cells have read.
pub(super) fn names(store: &Path, slug: &str, sources: &Sources) -> Vec<String> {
    Record::open(store, slug, sources)
        .files
        .into_keys()
        .collect()
}

/// Returns a warning that names the unlisted files that changed since cells were cached.
pub(super) fn changed(
    store: &Store,
    slug: &str,
    folder: &Path,
    sources: &Sources,
) -> Option<String> {
    if store.is_empty() {
        drop(fs::remove_file(Record::path(store.directory(), slug)));
        return None;
    }
    let names = changed_names(store.directory(), slug, folder, sources)?;
    Some(format!(
        "{slug}: the worker read files that are not listed in `sources` and have since changed: {names}"
    ))
}

/// Like [`changed`], but returns only the names.
pub(super) fn changed_names(
    store: &Path,
    slug: &str,
    folder: &Path,
    sources: &Sources,
) -> Option<String> {
    let files = Record::open(store, slug, sources).files;
    let changed = files
        .iter()
        .filter(|(name, before)| digest(&folder.join(name)) != **before);
    name_list(changed.map(|(name, _)| name))
}

/// Like [`changed`], but also removes the record, because the results that it describes are no longer used.
pub(super) fn take_changed(
    store: &Store,
    slug: &str,
    folder: &Path,
    sources: &Sources,
) -> Option<String> {
    let changed = changed(store, slug, folder, sources);
    drop(fs::remove_file(Record::path(store.directory(), slug)));
    Some(format!("{}; all cells run again", changed?))
}

/// The store's record of one paper's unlisted files.
#[derive(Debug, Default, Deserialize, Serialize)]
struct Record {
    /// The digest of the sources that the files were read with.
    sources: String,
    /// Digests of the files as they were when they were first read, by name.
    files: BTreeMap<String, String>,
}

impl Record {
    fn path(store: &Path, slug: &str) -> PathBuf {
        store.join("unlisted").join(format!("{slug}.json"))
    }

    /// Loads the record for these sources; empty if there is none.
    fn open(store: &Path, slug: &str, sources: &Sources) -> Self {
        let text = fs::read(Self::path(store, slug)).unwrap_or_default();
        match serde_json::from_slice::<Self>(&text) {
            Ok(record) if record.sources == sources.digest => record,
            _ => Self {
                sources: sources.digest.clone(),
                files: BTreeMap::new(),
            },
        }
    }

    /// Saves the record. If the store is not writable, later warnings are lost.
    fn add(mut self, store: &Path, slug: &str, files: BTreeMap<String, String>) {
        let path = Self::path(store, slug);
        for (name, digest) in files {
            self.files.entry(name).or_insert(digest);
        }

        if let Ok(text) = serde_json::to_vec(&self)
            && let Some(folder) = path.parent()
        {
            drop(fs::create_dir_all(folder).and_then(|()| fs::write(&path, text)));
        }
    }
}

/// Joins the first few names for a message; `None` if there are none.
fn name_list<'a>(names: impl Iterator<Item = &'a String>) -> Option<String> {
    let names = listed(names.map(|name| format!("`{name}`")), MAX_NAMES, ", ");
    (!names.is_empty()).then_some(names)
}

/// Fingerprints a file by its length and the digest of its beginning; empty if it is missing.
fn digest(path: &Path) -> String {
    try_digest(path).unwrap_or_default()
}

fn try_digest(path: &Path) -> io::Result<String> {
    let file = File::open(path)?;
    let length = file.metadata()?.len();
    let mut bytes = Vec::new();
    file.take(MAX_HASHED_BYTES).read_to_end(&mut bytes)?;
    Ok(format!("{length} {}", blake3::hash(&bytes).to_hex()))
}
