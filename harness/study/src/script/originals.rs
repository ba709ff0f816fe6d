//! Keeps the contents of the user's files that a script mentions, because compiled code overwrites them unseen.
//!
//! The hook adds the files that the script passes to a package. A copy has its file's path below the command's folder
//! of originals, and its time of modification.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::SystemTime;

use kit_tracker::Observed;
use walkdir::WalkDir;

use crate::workspace::{Inputs, has_extension, modified, stamp};

/// The folder, beside those of the runs, with the originals of each command.
const FOLDER: &str = "originals";
/// The most that is copied for one run before it starts. The hook has the same limits.
const MAX_BYTES: u64 = 256 << 20;
const MAX_FILES: usize = 100;
/// The extensions of a copy that is being made, and of the version that a restored file had.
const PARTIAL: &str = "partial";
const REPLACED: &str = "replaced";
/// The start of a database, which a program updates without losing its rows.
const DATABASE: &[u8] = b"SQLite format 3\0";

/// The copies that one command keeps. On drop, those of unchanged files are removed.
#[derive(Debug, Default)]
pub(super) struct Originals {
    folder: OnceLock<PathBuf>,
    /// The files that runs have proved to overwrite.
    overwritten: Mutex<BTreeSet<PathBuf>>,
    /// The files that only other code or a configuration file mentions.
    unrelated: Mutex<BTreeSet<PathBuf>>,
}

/// A file that has lost its contents during a run.
pub(super) enum Loss {
    /// The script has overwritten it, and it has been restored.
    Restored(PathBuf),
    /// It has changed, perhaps through the user, and only its copy has the earlier contents.
    Edited(PathBuf),
    /// Only another start can show who has changed it.
    Unclear { file: PathBuf, copy: PathBuf },
}

impl Originals {
    /// Returns the folder of the copies.
    pub(super) fn folder(&self, outputs: &Path, began: SystemTime) -> &Path {
        let time = began
            .duration_since(SystemTime::UNIX_EPOCH)
            .unwrap_or_default();
        let name = format!("{}-{}", time.as_secs(), std::process::id());
        self.folder.get_or_init(|| outputs.join(FOLDER).join(name))
    }

    /// Copies those of some real paths that are files from before the command.
    pub(super) fn keep(
        &self,
        files: &[PathBuf],
        outputs: &Path,
        began: SystemTime,
    ) -> io::Result<()> {
        let _turn = self
            .overwritten
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let mut bytes = 0;
        for file in files.iter().take(MAX_FILES) {
            let copy = self
                .folder(outputs, began)
                .join(file.strip_prefix("/").unwrap_or(file));
            let Ok(status) = file.metadata() else {
                continue;
            };
            let time = status.modified()?;
            if time > began || status.len() == 0 || bytes + status.len() > MAX_BYTES {
                continue;
            }
            bytes += status.len();
            if !copy.exists()
                && let Ok(mut original) = File::open(file)
            {
                fs::create_dir_all(copy.parent().unwrap_or(&copy))?;
                let mut partial = private_file(&copy.with_added_extension(PARTIAL))?;
                io::copy(&mut original, &mut partial)?;
                partial.set_modified(time)?;
                fs::rename(copy.with_added_extension(PARTIAL), copy)?;
            }
        }
        Ok(())
    }

    /// Marks files that another program may well change, because the script's own code does not name them. Their
    /// copies are kept, but restored only if a run passes them on.
    pub(super) fn mark_unrelated(&self, files: &[PathBuf]) {
        self.unrelated().extend(files.iter().cloned());
    }

    fn unrelated(&self) -> MutexGuard<'_, BTreeSet<PathBuf>> {
        self.unrelated
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the files marked by [`Self::mark_unrelated`] whose earlier contents are only in a copy, with that copy.
    pub(super) fn replaced_unrelated(&self) -> Vec<(PathBuf, PathBuf)> {
        let unrelated = self.unrelated();
        let copies = self.copies();
        copies
            .filter(|(file, copy)| unrelated.contains(file) && is_lost(file, copy))
            .collect()
    }

    /// Returns each file that has a copy, with that copy.
    fn copies(&self) -> impl Iterator<Item = (PathBuf, PathBuf)> {
        self.folder.get().into_iter().flat_map(|folder| {
            let entries = WalkDir::new(folder).into_iter().flatten();
            entries
                .filter(|it| {
                    it.file_type().is_file() && !has_extension(it.path(), &[PARTIAL, REPLACED])
                })
                .filter_map(move |it| {
                    Some((
                        Path::new("/").join(it.path().strip_prefix(folder).ok()?),
                        it.into_path(),
                    ))
                })
        })
    }

    /// Looks for lost contents after a run. `suspects` holds the files that changed in its earlier starts. A file is
    /// restored only if the script has passed it to a function that saves, or to a child that has deleted it, or
    /// if it has changed in two starts although the script does not just read it.
    pub(super) fn check(
        &self,
        observed: &Observed,
        suspects: &mut Inputs,
    ) -> io::Result<Option<Loss>> {
        let mut overwritten = self
            .overwritten
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let saved: BTreeSet<&PathBuf> = observed.of("saved").collect();
        let mut loss = None;
        for (file, copy) in self.copies() {
            let now = stamp(&file);
            let is_saved = saved.contains(&file);
            let is_lost = is_lost(&file, &copy);
            // Another run may already have restored it.
            let is_known = overwritten.contains(&file);
            if !(is_lost || is_saved && is_known) {
                continue;
            }

            let is_passed_on = observed.of("writable").any(|it| *it == file);
            if !(is_saved || is_known || is_passed_on) && self.unrelated().contains(&file) {
                continue;
            }

            let before = suspects.insert(copy.clone(), now.clone());
            let has_changed_again = before.as_ref().is_some_and(|old| *old != now);
            let is_by_script = is_passed_on && !file.exists()
                || has_changed_again && (is_passed_on || !observed.has_read(&file));
            if is_saved || is_known || is_by_script {
                if is_lost {
                    restore(&file, &copy)?;
                }
                overwritten.insert(file.clone());
                loss = Some(Loss::Restored(file));
            } else if before.is_none() {
                loss.get_or_insert(Loss::Unclear { file, copy });
            } else {
                loss.get_or_insert(Loss::Edited(file));
            }
        }
        Ok(loss)
    }
}

impl Drop for Originals {
    fn drop(&mut self) {
        // A leftover only takes space, until `clean` removes it.
        for (file, copy) in self.copies() {
            if !is_lost(&file, &copy) {
                drop(fs::remove_file(copy));
            }
        }
        if let Some(folder) = self.folder.get() {
            let entries = WalkDir::new(folder)
                .contents_first(true)
                .into_iter()
                .flatten();
            entries.for_each(|entry| drop(fs::remove_dir(entry.path())));
            drop(fs::remove_dir(folder.parent().unwrap_or(folder)));
        }
    }
}

/// Creates a file that only its owner can read, since the original may be a secret.
fn private_file(path: &Path) -> io::Result<File> {
    use std::os::unix::fs::OpenOptionsExt as _;

    File::options()
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(path)
}

/// Returns whether only a file's copy has its earlier contents.
fn is_lost(file: &Path, copy: &Path) -> bool {
    stamp(file) != stamp(copy) && !has_kept_contents(file, copy)
}

/// Returns whether a file still starts with the bytes of its copy, or is still a database.
fn has_kept_contents(file: &Path, copy: &Path) -> bool {
    let start = |path: &Path, length: u64| {
        let mut hasher = blake3::Hasher::new();
        hasher
            .update_reader(File::open(path).ok()?.take(length))
            .ok()?;
        Some(hasher.finalize())
    };
    let is_database = |path| start(path, DATABASE.len() as u64) == Some(blake3::hash(DATABASE));
    let length = copy.metadata().map_or(0, |it| it.len());
    is_database(file) && is_database(copy) || start(file, length) == start(copy, length)
}

/// Restores a file. Its present version is kept too, since someone else may have made it after all.
fn restore(file: &Path, copy: &Path) -> io::Result<()> {
    if file.is_file() {
        fs::copy(file, copy.with_added_extension(REPLACED))?;
    }
    fs::create_dir_all(file.parent().unwrap_or(file))?;
    let mut restored = File::create(file)?;
    io::copy(&mut File::open(copy)?, &mut restored)?;
    modified(copy).map_or(Ok(()), |time| restored.set_modified(time))
}
