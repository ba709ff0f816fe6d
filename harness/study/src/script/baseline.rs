//! The files in `shared` when a command begins. Compiled code reads them unseen, so every run depends on all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use harness_scheduler::source::short_digest;
use kit_tracker::observer::left_by_runs;

use crate::failure::Failure;
use crate::run_folder::lock;
use crate::workspace::{Inputs, Listing, Stamps, stamps};

/// The start of the fingerprint of a path in `shared`.
pub(super) const SHARED: &str = "shared ";
/// The folder, beside those of the runs, that holds the stamps behind each such fingerprint.
const STAMPS: &str = "stamps";

/// The state of the files outside the runs' copies. All paths are from the script's folder.
#[derive(Debug)]
pub(super) struct Baseline {
    /// The files that were as runs had left them.
    pub(super) left: BTreeSet<PathBuf>,
    /// The fingerprint and the other files of each path in `shared`.
    originals: BTreeMap<PathBuf, (String, Stamps)>,
    /// The files that runs have had in `shared` during this command, including those that they have deleted.
    outputs: Mutex<BTreeSet<PathBuf>>,
    /// The files that have proved during this command to be written by the script, although Python did not report that.
    pub(super) rewritten: Mutex<BTreeSet<PathBuf>>,
}

/// Returns the files that are as runs have left them.
pub(super) fn left(listing: &Listing, outputs: &Path) -> BTreeSet<PathBuf> {
    let paths = left_by_runs(outputs).into_iter();
    paths.map(|path| listing.name_of(&path)).collect()
}

impl Baseline {
    pub(super) fn read(listing: &Listing, outputs: &Path) -> Self {
        let left = left(listing, outputs);
        let mut written_by_runs = BTreeSet::new();
        let mut originals = BTreeMap::new();
        for path in &listing.shared {
            let name = listing.name_of(path);
            let mut files = stamps(&listing.root, &name);
            for file in &left {
                if files.remove(&*file.to_string_lossy()).is_some() {
                    written_by_runs.insert(file.clone());
                }
            }

            let parts = files.iter().flat_map(|(name, stamp)| [&**name, stamp]);
            let fingerprint = format!("{SHARED}{:016x}", short_digest(parts));
            originals.insert(name, (fingerprint, files));
        }

        Self {
            left,
            originals,
            outputs: Mutex::new(written_by_runs),
            rewritten: Mutex::default(),
        }
    }

    /// Returns one input for each path in `shared`, and saves the stamps that [`Self::changes`] will need.
    pub(super) fn inputs(&self, outputs: &Path) -> Result<Inputs, Failure> {
        let mut inputs = Inputs::new();
        for (name, (fingerprint, files)) in &self.originals {
            let _lock = lock(&outputs.join(STAMPS), STAMPS, &|| Ok(()))?;
            let file = stamps_file(outputs, fingerprint);
            if !file.exists() {
                let json = serde_json::to_vec(files).unwrap_or_default();
                fs::write(file, json)?;
            }
            // The folder itself is another input if a run has listed it.
            inputs.insert(name.join("**"), fingerprint.clone());
        }
        Ok(inputs)
    }

    /// Returns the files that the user has added, changed or removed since one of the [`Self::inputs`] was recorded.
    pub(super) fn changes(&self, input: &Path, fingerprint: &str, outputs: &Path) -> Vec<PathBuf> {
        self.changed_files(input, fingerprint, outputs)
            .unwrap_or_else(|| vec![input.to_owned()])
    }

    /// Returns `None` if the input is no longer in `shared`, or its stamps are gone.
    fn changed_files(
        &self,
        input: &Path,
        fingerprint: &str,
        outputs: &Path,
    ) -> Option<Vec<PathBuf>> {
        let (current_fingerprint, now) = self.originals.get(input.parent()?)?;
        if current_fingerprint == fingerprint {
            return Some(Vec::new());
        }

        let json = fs::read(stamps_file(outputs, fingerprint)).ok()?;
        let old = serde_json::from_slice(&json).ok()?;
        let names: BTreeSet<_> = differing(&old, now)
            .chain(differing(now, &old))
            .filter(|name| !self.left.contains(name))
            .collect();
        Some(Vec::from_iter(names))
    }

    /// Lists `shared` again. Returns the files that runs have added to it, and the user's files that have changed.
    pub(super) fn compare(&self, root: &Path) -> (BTreeSet<PathBuf>, BTreeSet<PathBuf>) {
        let mut added = self.outputs.lock().unwrap_or_else(PoisonError::into_inner);
        let mut changed = BTreeSet::new();
        for (name, (_, old)) in &self.originals {
            let now = stamps(root, name);
            let new = now.keys().filter(|name| !old.contains_key(*name));
            added.extend(new.map(PathBuf::from));
            changed.extend(differing(old, &now));
        }
        (added.clone(), changed)
    }
}

fn stamps_file(outputs: &Path, fingerprint: &str) -> PathBuf {
    let digest = fingerprint.trim_start_matches(SHARED);
    outputs.join(STAMPS).join(format!("{digest}.json"))
}

/// Returns the files of `one` that `other` lacks, or has in another version.
fn differing<'a>(one: &'a Stamps, other: &'a Stamps) -> impl Iterator<Item = PathBuf> + 'a {
    one.iter()
        .filter(|(name, stamp)| other.get(*name) != Some(stamp))
        .map(|(name, _)| name.into())
}
