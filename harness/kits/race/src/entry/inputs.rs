//! The files and variables that a Python entry reads, besides its modules and packages.
//!
//! What it reads on import enters its id. What it reads during runs goes into a ledger under that id.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use kit_tracker::fingerprint::{content, variable};
use kit_tracker::{Ledger, Observed};

use super::{Declaration, Entry, LOADED, Traits, lock};

/// What an entry has observed while it was imported.
#[derive(Debug, Default)]
pub(super) struct Import {
    pub(super) observed: Observed,
    /// The files that it has read, apart from its modules and its own output.
    data: BTreeSet<PathBuf>,
}

impl Import {
    /// Adds the data files and variables of an import to the digest in its declaration.
    pub(super) fn new(observed: Observed, declaration: &mut Declaration, traits: &Traits) -> Self {
        let real = |path: &PathBuf| path.canonicalize().ok();
        let modules = traits.files.keys().map(PathBuf::from);
        let modules: BTreeSet<_> = modules.filter_map(|path| real(&path)).collect();
        let mut data: BTreeSet<PathBuf> = observed.reads().map(|(file, _)| file).collect();
        data.retain(|file| {
            !observed.has_made(file) && real(file).is_some_and(|it| !modules.contains(&it))
        });

        // Without the files' names, the id is the same in every folder.
        let variables = observed.own_variables().map(|name| variable(name).1);
        let mut digests: Vec<String> = data.iter().map(|it| content(it)).chain(variables).collect();
        if !digests.is_empty() {
            digests.sort();
            let text = format!("{} {}", declaration.sources, digests.join(" "));
            declaration.sources = blake3::hash(text.as_bytes()).to_string();
        }
        Self { observed, data }
    }

    /// Returns whether it has created data, which the next import may read.
    pub(super) fn has_created_files(&self) -> bool {
        let is_data =
            |file: &&PathBuf| file.extension().is_none_or(|it| it != "py" && it != "lock");
        let mut created = self.observed.of("created").filter(is_data);
        created.any(|file| file.is_file())
    }
}

/// The place of an entry's ledger, which is opened when a run has read something.
#[derive(Debug, Default)]
pub(super) struct RunInputs {
    file: Option<PathBuf>,
    ledger: Option<Ledger>,
}

/// Opens a ledger with absolute paths, because one cache serves races in any folder.
fn open(file: &Path) -> Ledger {
    Ledger::open(file.to_owned(), Path::new("/"))
}

impl Entry {
    /// Records the inputs of the later runs of all loaded entries. `file` gives the ledger of an id.
    pub fn track_all(file: impl Fn(&str) -> PathBuf) {
        let loaded = lock(&LOADED).clone();
        for entry in loaded.iter().filter_map(std::sync::Weak::upgrade) {
            *lock(&entry.run_inputs) = RunInputs {
                file: Some(file(&entry.id)),
                ledger: None,
            };
        }
    }

    /// Records the state in which the runs of all loaded entries have left the files that they read and write.
    pub fn settle_all() {
        let loaded = lock(&LOADED).clone();
        for entry in loaded.iter().filter_map(std::sync::Weak::upgrade) {
            if let Some(ledger) = &mut lock(&entry.run_inputs).ledger {
                ledger.settle();
                // If this fails, the next command does it.
                drop(ledger.save());
            }
        }
    }

    /// Returns whether a file or a variable in a ledger has changed since a run read it.
    pub fn has_changed_inputs(file: &Path) -> bool {
        let ledger = open(file);
        !ledger.changed_files(&|_| false).is_empty()
            || !ledger.changed_variables().is_empty()
            || !ledger.changed_package_variables().is_empty()
    }

    /// Returns the local modules and data files that its import has read.
    pub fn imported_files(&self) -> impl Iterator<Item = &Path> {
        let modules = self.traits.files.keys().map(Path::new);
        modules.chain(self.import.data.iter().map(PathBuf::as_path))
    }

    /// Moves a process's events to the ledger. Those of a probe wait until there is one, because a process reports each
    /// event only once.
    pub(super) fn record_inputs(&self, pending: &mut Observed) {
        let mut inputs = lock(&self.run_inputs);
        let RunInputs { file, ledger } = &mut *inputs;
        if let Some(file) = file
            && !pending.is_empty()
        {
            let ledger = ledger.get_or_insert_with(|| open(file));
            ledger.add(&std::mem::take(pending), &|_| false);
            // If this fails, the run's result cannot be stored either.
            drop(ledger.save());
        }
    }
}
