//! Provides what is too costly to copy for every run, once a run has tried to use it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use harness_scheduler::Progress;
use harness_scheduler::source::short_digest;
use harness_study_core::Study;

use super::listing::{MAX_COPIED_BYTES, MAX_ENTRIES};
use super::tree::{Tree, below};
use super::{Inputs, fingerprint, is_accessed, stamp};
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
        tree: Tree,
        /// The stamps of the copies, which differ from the tree's if their file system rounds times.
        stamps: Vec<String>,
    },
    /// Runs use the user's own folder, which is too large to copy.
    InPlace,
}

/// Describes a common copy by its original and by the present state of its own files.
fn describe_copy(tree: &Tree, copy: &Path) -> String {
    let original = tree.fingerprint(Path::new(""));
    let stamps = short_digest(tree.stamps_in(copy).iter().map(String::as_str));
    format!("{:?}", (original, stamps))
}

impl Provision {
    /// Provides the path `name` of the folder `root`. A common copy is made in `outputs`, unless it is there already.
    pub(crate) fn new(
        study: &Study,
        root: &Path,
        name: &Path,
        outputs: &Path,
        stop: Stop<'_>,
        progress: &dyn Progress,
    ) -> Result<Self, Failure> {
        let real = root.join(name);
        let sharing = study.how_to_share(&name.to_string_lossy());
        let Some(tree) = Tree::scan(&real) else {
            progress.warning(&format!(
                "`{}` is too large to copy, so runs use it in place, and only Python's reads and writes in it are \
                 tracked. If that is intended, {sharing}.",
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

        // Listing the copy would count as a read, so a file beside it says what it was made from.
        let origin = folder.with_extension("txt");
        let expected = describe_copy(&tree, &copy);
        if !fs::read_to_string(&origin).is_ok_and(|recorded| recorded == expected)
            || tree.has_grown(&copy)
        {
            let remedy = format!("If the script only reads it, {sharing} to use it in place.");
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
            let copied = fs::create_dir_all(&folder)
                .and_then(|()| tree.copy(&real, &copy))
                .and_then(|()| fs::write(origin, describe_copy(&tree, &copy)));
            if let Err(error) = copied {
                drop(fs::remove_dir_all(&folder));
                return Err(Failure::fatal(format!(
                    "cannot copy {what}: {error}. {remedy}"
                )));
            }
        }

        let stamps = tree.stamps_in(&copy);
        Ok(Self::Common { copy, tree, stamps })
    }

    /// Gives each run its own copy of a path.
    pub(crate) fn private(path: &Path) -> Self {
        Tree::scan(path).map_or(Self::InPlace, Self::Private)
    }

    /// Returns whether a run has written to the common copy.
    pub(crate) fn was_written(&self) -> bool {
        let Self::Common { copy, tree, stamps } = self else {
            return false;
        };
        tree.stamps_in(copy) != *stamps || tree.has_grown(copy)
    }

    /// Like [`Self::was_written`], but only for a single file, which is quick to check.
    pub(crate) fn is_written_file(&self) -> bool {
        matches!(self, Self::Common { copy, .. } if copy.is_file()) && self.was_written()
    }

    /// Adds the files of a common copy of `name` that any run has read, and returns the folders that any has listed.
    /// Many paths count as the one folder that holds them all.
    pub(super) fn add_reads(
        &self,
        root: &Path,
        name: &Path,
        is_blind: bool,
        inputs: &mut Inputs,
    ) -> Vec<PathBuf> {
        let Self::Common { copy, tree, .. } = self else {
            return Vec::new();
        };

        let is_read = |part: &&PathBuf| is_blind || is_accessed(&below(copy, part));
        let read: Vec<&PathBuf> = tree
            .files
            .iter()
            .chain(&tree.folders)
            .filter(is_read)
            .collect();
        if (is_blind || read.len() > MAX_ENTRIES)
            && let Some(first) = read.first()
        {
            let part = first
                .ancestors()
                .find(|part| read.iter().all(|other| other.starts_with(part)));
            inputs.extend(part.map(|part| (below(name, part), tree.fingerprint(part))));
            return Vec::new();
        }

        for (part, old) in tree
            .files
            .iter()
            .zip(&tree.stamps)
            .filter(|(part, _)| is_read(part))
        {
            let real = root.join(below(name, part));
            let version = if stamp(&real) == *old {
                fingerprint(&real)
            } else {
                old.clone()
            };
            inputs.insert(below(name, part), version);
        }

        tree.folders
            .iter()
            .filter(is_read)
            .map(|part| below(name, part))
            .collect()
    }
}
