//! The folder in which one command keeps copies of the user's files, each under its file's path and with its time of
//! modification. It outlives a killed command, and the next one settles it.

use std::fs::{self, File, Permissions};
use std::io::{self, BufReader, Read as _};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, fchown};
use std::path::{Path, PathBuf};

use kit_tracker::observer::logged;
use walkdir::WalkDir;

use crate::failure::Failure;
use crate::run_folder::{OUTPUTS, lock};
use crate::workspace::{entries, stamp};

/// The list in which the hook notes the stamp of each file that has changed while a run was saving it.
const OVERWRITTEN: &str = ".overwritten";
/// The copy that is being made, and the folder of the versions that restored files had.
const PARTIAL: &str = ".partial";
const REPLACED: &str = ".replaced";

/// The current state of a file that has a copy.
pub(super) enum Fate {
    /// It still has its contents, perhaps followed by more.
    Intact,
    /// A run has overwritten it, and it has been restored. That run's version is at this path.
    Restored(PathBuf),
    /// Only the copy has its earlier contents.
    Changed,
}

/// A locked journal. On drop, the copies of intact files are removed.
#[derive(Debug)]
pub(crate) struct Journal {
    pub(super) folder: PathBuf,
    _lock: File,
}

/// Returns the folder of runs that outlasts the command, which `outputs` in the temporary store of `verify` does not.
pub(super) fn lasting(outputs: &Path) -> PathBuf {
    let temporary = format!("verify-{}-", std::process::id());
    let is_temporary = |it: &&Path| {
        it.file_name()
            .is_some_and(|it| it.to_string_lossy().starts_with(&temporary))
    };
    let folder = outputs.ancestors().find(is_temporary);
    folder.map_or_else(|| outputs.to_owned(), |it| it.with_file_name(OUTPUTS))
}

/// Returns the journals of commands that have ended.
pub(crate) fn abandoned(outputs: &Path) -> impl Iterator<Item = Journal> + use<> {
    let folders = entries(&lasting(outputs).join("originals"));
    folders.flat_map(|entry| Journal::lock(entry.path()))
}

impl Journal {
    /// Creates a journal that only its owner can enter, since a file may be a secret.
    pub(super) fn create(outputs: &Path, name: &str) -> Result<Self, Failure> {
        let journal = Self::lock(lasting(outputs).join("originals").join(name))?;
        fs::set_permissions(&journal.folder, Permissions::from_mode(0o700))?;
        Ok(journal)
    }

    fn lock(folder: PathBuf) -> Result<Self, Failure> {
        let in_use = || Err(Failure::fatal(format!("`{}` is in use", folder.display())));
        Ok(Self {
            _lock: lock(&folder, "journal", &in_use)?,
            folder,
        })
    }

    /// Returns the path of a file's copy.
    pub(super) fn copy_of(&self, file: &Path) -> PathBuf {
        self.folder.join(file.strip_prefix("/").unwrap_or(file))
    }

    /// Copies a file, with its permissions.
    pub(super) fn keep(&self, file: &Path) -> io::Result<()> {
        // A file that cannot be opened has gone, or is someone else's.
        let Ok(mut original) = File::open(file) else {
            return Ok(());
        };
        let (status, copy) = (original.metadata()?, self.copy_of(file));
        let mut partial = File::create(self.folder.join(PARTIAL))?;
        io::copy(&mut original, &mut partial)?;
        let has_group = fchown(&partial, None, Some(status.gid())).is_ok();
        let mode = status.mode() & if has_group { 0o777 } else { 0o707 };
        partial.set_permissions(Permissions::from_mode(mode))?;
        partial.set_modified(status.modified()?)?;
        fs::create_dir_all(copy.parent().unwrap_or(&copy))?;
        fs::rename(self.folder.join(PARTIAL), copy)
    }

    /// Keeps what another program has written since a file was copied. An append renews the copy. Any other version is
    /// kept beside it, and its path is returned.
    pub(super) fn renew(&self, file: &Path) -> io::Result<Option<PathBuf>> {
        let now = stamp(file);
        let is_saved_by_run = logged(&self.folder.join(OVERWRITTEN)).get(file) == Some(&now);
        if is_saved_by_run || now == stamp(&self.copy_of(file)) {
            return Ok(None);
        }
        if self.is_intact(file) {
            return self.keep(file).map(|()| None);
        }

        let folder = self.folder.join(REPLACED).join(now.replace('/', "-"));
        let version = folder.join(file.strip_prefix("/").unwrap_or(file));
        fs::create_dir_all(version.parent().unwrap_or(&folder))?;
        fs::copy(file, &version).map(|_| Some(version))
    }

    /// Returns the files that have a copy.
    pub(super) fn files(&self) -> Vec<PathBuf> {
        let is_copy = |it: &walkdir::DirEntry| {
            it.depth() != 1 || !it.file_name().as_encoded_bytes().starts_with(b".")
        };
        let copies = WalkDir::new(&self.folder).into_iter().filter_entry(is_copy);
        let copies = copies.flatten().filter(|it| it.file_type().is_file());
        copies
            .flat_map(|it| {
                it.path()
                    .strip_prefix(&self.folder)
                    .map(|name| Path::new("/").join(name))
            })
            .collect()
    }

    /// Restores a file if it is as a run was seen to leave it. This is the only write to a file of the user's.
    pub(super) fn restore(&self, file: &Path) -> Option<PathBuf> {
        logged(&self.folder.join(OVERWRITTEN))
            .remove(file)
            .filter(|seen| *seen == stamp(file))?;
        let copy = self.copy_of(file);
        let time = copy.metadata().ok()?.modified().ok()?;
        let replaced = self
            .folder
            .join(REPLACED)
            .join(file.strip_prefix("/").ok()?);
        fs::create_dir_all(replaced.parent()?).ok()?;
        fs::copy(file, &replaced)
            .and_then(|_| fs::copy(&copy, file))
            .ok()?;
        File::open(file).ok()?.set_modified(time).ok()?;
        Some(replaced)
    }

    /// Returns whether a file still starts with the contents of its copy.
    fn is_intact(&self, file: &Path) -> bool {
        let bytes = |path: &Path| {
            Some(
                BufReader::new(File::open(path).ok()?)
                    .bytes()
                    .map(Result::ok),
            )
        };
        let copy = self.copy_of(file);
        copy.exists() && stamp(file) == stamp(&copy)
            || bytes(&copy)
                .zip(bytes(file))
                .is_some_and(|(mut old, mut new)| {
                    old.all(|byte| byte.is_some() && new.next() == Some(byte))
                })
    }

    /// Compares a file with its copy, and restores it if that is allowed.
    pub(super) fn settle(&self, file: &Path) -> Fate {
        if self.is_intact(file) {
            return Fate::Intact;
        }
        self.restore(file).map_or(Fate::Changed, Fate::Restored)
    }
}

impl Drop for Journal {
    fn drop(&mut self) {
        // The next command removes what is left.
        for file in self.files() {
            if !matches!(self.settle(&file), Fate::Changed) {
                drop(fs::remove_file(self.copy_of(&file)));
            }
        }
        for name in [PARTIAL, OVERWRITTEN, ".journal.lock"] {
            drop(fs::remove_file(self.folder.join(name)));
        }
        let entries = WalkDir::new(&self.folder).contents_first(true);
        entries
            .into_iter()
            .flatten()
            .for_each(|entry| drop(fs::remove_dir(entry.path())));
    }
}
