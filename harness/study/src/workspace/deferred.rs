//! Provides what is too costly to copy for every run, once a run has tried to use it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use harness_scheduler::Progress;
use harness_scheduler::source::short_digest;

use super::is_current;
use super::listing::{MAX_COPIED_BYTES, MAX_ENTRIES};
use super::tree::Tree;
use crate::failure::Failure;
use crate::run_folder::{Stop, lock};

/// The folder, beside those of the runs, that holds the common copies.
const COPIES: &str = "copies";

/// The deferred paths that runs have used.
pub(crate) type Provided = BTreeMap<PathBuf, Arc<Provision>>;

/// The way in which runs get a deferred path.
#[derive(Debug)]
pub(crate) enum Provision {
    /// Each run has its own copy, because the path is small or because runs write to it.
    Private(Tree),
    /// All runs read one copy.
    Common {
        copy: PathBuf,
        /// The fingerprints of the user's path and of the copy, which differ if their file systems round times.
        fingerprints: [String; 2],
    },
    /// Runs use the user's own folder, which is too large to copy.
    InPlace,
}

impl Provision {
    /// Provides the path `name` of the folder `root`. A common copy is made in `outputs`, unless it is there already.
    pub(crate) fn new(
        (root, name): (&Path, &Path),
        outputs: &Path,
        stop: Stop<'_>,
        progress: &dyn Progress,
    ) -> Result<Self, Failure> {
        let real = root.join(name);
        let key = format!("`shared = [{:?}]`", name.to_string_lossy());
        let Some(tree) = Tree::scan(&real) else {
            progress.warning(&format!(
                "`{}` is too large to copy, so runs use it in place, and only Python's reads and writes in it are \
                 tracked. Add {key} to [study] if that is intended.",
                name.display()
            ));
            return Ok(Self::InPlace);
        };
        if tree.bytes <= MAX_COPIED_BYTES / 4 && tree.files.len() <= MAX_ENTRIES {
            return Ok(Self::Private(tree));
        }
        let id = format!("{:016x}", short_digest([&*real.to_string_lossy()]));
        let _lock = lock(&outputs.join(COPIES), &id, stop)?;
        let folder = outputs.join(COPIES).join(id);
        let copy = folder.join(name.file_name().unwrap_or_default());
        if !is_current(&copy, &tree.fingerprint) {
            let remedy =
                format!("If the script only reads it, add {key} to [study] to use it in place.");
            let what = format!(
                "`{}` ({} MB)",
                name.display(),
                tree.bytes.div_ceil(1_000_000)
            );
            progress.notice(&format!(
                "Copying {what} once, so that no run can change it. {remedy}"
            ));
            // It exists only if it is outdated.
            drop(fs::remove_dir_all(&folder));
            let copied = fs::create_dir_all(&folder).and_then(|()| tree.copy(&real, &copy));
            copied.map_err(|error| {
                drop(fs::remove_dir_all(&folder));
                Failure::Fatal(format!("cannot copy {what}: {error}. {remedy}"))
            })?;
        }
        let own = Tree::scan(&copy).unwrap_or_default().fingerprint;
        Ok(Self::Common {
            copy,
            fingerprints: [tree.fingerprint, own],
        })
    }

    /// Gives each run its own copy of a path.
    pub(crate) fn private(path: &Path) -> Self {
        Tree::scan(path).map_or(Self::InPlace, Self::Private)
    }

    /// Returns whether a run has written to the common copy.
    pub(crate) fn is_spoilt(&self) -> bool {
        matches!(self, Self::Common { copy, fingerprints } if !is_current(copy, &fingerprints[1]))
    }

    /// Like [`Self::is_spoilt`], but only for a single file, which is quick to check.
    pub(crate) fn is_spoilt_file(&self) -> bool {
        matches!(self, Self::Common { copy, .. } if copy.is_file()) && self.is_spoilt()
    }

    /// Returns the fingerprint of the user's path, if runs read a common copy of it.
    pub(crate) const fn version(&self) -> Option<&String> {
        match self {
            Self::Common { fingerprints, .. } => Some(&fingerprints[0]),
            _ => None,
        }
    }
}
