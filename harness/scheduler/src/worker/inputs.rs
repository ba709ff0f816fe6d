//! The store's ledger of what a worker's cached cells have read outside `sources`.
//!
//! Editing such a file does not change the cache keys, so a run that finds it changed starts a new generation.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use harness_core::diagnostics::listed;
use kit_tracker::Ledger;
use serde::Deserialize;
use walkdir::WalkDir;

use super::{Program, generation};
use crate::error::StoreError;
use crate::key::short_digest;

/// The store's folder of ledgers.
const FOLDER: &str = "unlisted";
/// The depth in a store down to which ledgers lie. Race entries have theirs in `trials/ID`.
const LEDGER_DEPTH: usize = 3;
/// The maximum number of names in a message.
const MAX_NAMES: usize = 5;

/// Joins the first few names for a message; `None` if there are none.
pub(super) fn name_list(names: impl IntoIterator<Item = String>) -> Option<String> {
    let names = listed(names.into_iter(), MAX_NAMES, ", ");
    (!names.is_empty()).then_some(names)
}

/// Removes the ledgers of the chosen workers from a store that no longer has their results. Leftovers are harmless.
pub fn remove_ledgers(store: &Path, is_chosen: impl Fn(&str) -> bool) {
    for entry in fs::read_dir(store.join(FOLDER))
        .into_iter()
        .flatten()
        .flatten()
    {
        let name = entry.file_name().to_string_lossy().into_owned();
        let versioned = name
            .strip_suffix(".ledger")
            .and_then(|stem| stem.rsplit_once('-'));
        if versioned.is_some_and(|(slug, _)| is_chosen(slug)) {
            drop(fs::remove_file(entry.path()));
        }
    }
}

/// Adds the ledgers and the programs' saved runs in the store `other` to those in `store`.
pub(crate) fn merge_inputs(
    programs: &[Arc<Program>],
    store: &Path,
    other: &Path,
) -> Result<(), StoreError> {
    for entry in WalkDir::new(other)
        .max_depth(LEDGER_DEPTH)
        .into_iter()
        .flatten()
    {
        if entry.path().extension() == Some("ledger".as_ref())
            && let Ok(name) = entry.path().strip_prefix(other)
        {
            let file = store.join(name);
            Ledger::merge(file.clone(), entry.path().to_owned())
                .map_err(|error| StoreError::write(&file, &error))?;
        }
    }
    for source in programs.iter().filter_map(|program| program.source()) {
        source
            .merge_runs(store, other)
            .map_err(|error| StoreError::write(store, &error))?;
    }
    Ok(())
}

impl Program {
    /// Reads the ledger of the results that have the present cache keys; `None` for a study or a faulty worker.
    pub(super) fn ledger(&self, store: &Path) -> Option<Ledger> {
        let facts = self.facts().ok().filter(|_| self.study.is_none())?;
        let facts = generation::apply(store, *facts);
        let version = short_digest([facts.sources, facts.packages]);
        let file = store
            .join(FOLDER)
            .join(format!("{}-{version:016x}.ledger", self.slug));
        Some(Ledger::open(file, &self.folder.canonicalize().ok()?))
    }

    /// Returns a test for the real paths that the harness itself writes in the worker's folder.
    pub(super) fn real_outputs(&self) -> impl Fn(&Path) -> bool + use<> {
        let (folder, is_output) = (self.folder.clone(), Arc::clone(&self.is_output.0));
        let real = self.folder.canonicalize().unwrap_or_default();
        move |path| {
            let name = path.strip_prefix(&real).unwrap_or(Path::new(""));
            let mut parts = name.ancestors().filter(|part| *part != Path::new(""));
            // The first report adds `docs`. The filter knows the project by the path that it was opened with.
            name == Path::new("docs") || parts.any(|part| is_output(&folder.join(part)))
        }
    }

    /// Returns the files outside `sources` that the cells in the folder `store` have read.
    pub fn unlisted_names(&self, store: &Path) -> Vec<String> {
        let mut names: Vec<String> = self.former_record(store).into_keys().collect();
        names.extend(self.ledger(store).iter().flat_map(Ledger::files));
        names
    }

    /// Names the variables, and the files outside `sources`, that the cells in the folder `store` read, if they have
    /// changed since.
    pub(crate) fn changed_unlisted(&self, store: &Path) -> Option<String> {
        let ledger = self.ledger(store)?;
        self.changed_names(&ledger, store)
            .or_else(|| name_list(ledger.changed_variables()))
    }

    /// Returns whether variables are the only inputs that have changed since a worker's cached cells ran.
    pub fn has_only_other_variables(&self, store: &Path) -> bool {
        self.ledger(store).is_some_and(|ledger| {
            !ledger.changed_variables().is_empty() && self.changed_names(&ledger, store).is_none()
        })
    }

    fn changed_names(&self, ledger: &Ledger, store: &Path) -> Option<String> {
        let mut names = ledger.changed_files(&self.real_outputs());
        for (name, old) in self.former_record(store) {
            if former_digest(&self.folder.join(&name)).ok() != Some(old) {
                names.insert(format!("`{name}`"));
            }
        }
        name_list(names)
    }

    /// Describes the changed files in a sentence.
    pub(super) fn describe_changes(&self, ledger: &Ledger, store: &Path) -> Option<String> {
        Some(format!(
            "{}: the worker read files that are not listed in `sources` and have since changed: {}",
            self.slug,
            self.changed_names(ledger, store)?
        ))
    }

    /// Returns a warning, before cells run, about files outside `sources` that cached cells read and that have
    /// changed since.
    pub(crate) fn changed_files(&self, store: &Path) -> Option<String> {
        let changes = self.describe_changes(&self.ledger(store)?, store)?;
        Some(format!(
            "{changes}; cached results are still used, so add those that results depend on"
        ))
    }

    /// Names the files of installed packages that have changed since a worker's cached cells ran.
    pub fn changed_packages(&self, store: &Path) -> BTreeSet<String> {
        let ledger = self.ledger(store);
        ledger.map(|it| it.changed_packages()).unwrap_or_default()
    }

    /// Declares the results in the folder `store` valid under the present packages and variables.
    pub fn accept_changes(&self, store: &Path) {
        if let Some(study) = &self.study {
            study.accept_changes(store);
        } else if let Some(mut ledger) = self.ledger(store) {
            ledger.accept_environment();
            // If this fails, the next command finds the same changes.
            drop(ledger.save());
        }
    }

    fn former_path(&self, store: &Path) -> PathBuf {
        store.join(FOLDER).join(format!("{}.json", self.slug))
    }

    /// Returns the digests of the files that version 0.14 or an earlier one has recorded for the present sources.
    fn former_record(&self, store: &Path) -> BTreeMap<String, String> {
        #[derive(Deserialize)]
        struct Record {
            sources: String,
            files: BTreeMap<String, String>,
        }

        let text = fs::read(self.former_path(store)).unwrap_or_default();
        match (serde_json::from_slice::<Record>(&text), self.facts()) {
            (Ok(record), Ok(facts)) if record.sources == facts.sources => record.files,
            _ => BTreeMap::new(),
        }
    }

    /// Removes that record, because the results that it describes are no longer used.
    pub(super) fn remove_former_record(&self, store: &Path) {
        // Usually there is none.
        drop(fs::remove_file(self.former_path(store)));
    }
}

/// Fingerprints a file as that record does: by its length and its first 64 MiB.
fn former_digest(path: &Path) -> io::Result<String> {
    let file = File::open(path)?;
    let length = file.metadata()?.len();
    let mut hasher = blake3::Hasher::new();
    hasher.update_reader(file.take(1 << 26))?;
    Ok(format!("{length} {}", hasher.finalize().to_hex()))
}
