//! The staging folder, in which files are completed before they are installed.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::FetchError;
use super::unpack::Files;
use crate::parallel::par_map;

/// The polling interval while another process installs the same dataset.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
const MAX_POLLS: u32 = 200;

/// A temporary folder that is removed on drop. It lies inside the dataset's folder, so that renames stay within one
/// file system. The next process clears anything that a killed one left.
#[derive(Debug)]
pub(super) struct Staging {
    target: PathBuf,
    folder: PathBuf,
    /// Held until drop. The operating system releases it if the process dies.
    _lock: File,
}

impl Staging {
    /// Opens an empty staging folder in `target`, locked for this process.
    pub(super) fn open(target: &Path, name: &str) -> Result<Self, FetchError> {
        // Lock the permanent folder, because the staging folder is removed by its owner.
        let lock = File::open(target).map_err(|error| FetchError::write(target, &error))?;
        let mut polls = 0;
        while let Err(error) = lock.try_lock() {
            match error {
                TryLockError::WouldBlock if polls < MAX_POLLS => {
                    polls += 1;
                    std::thread::sleep(POLL_INTERVAL);
                }
                TryLockError::WouldBlock => {
                    let message = format!("dataset `{name}` is being fetched by another process");
                    return Err(FetchError::Write(message));
                }
                TryLockError::Error(error) => return Err(FetchError::write(target, &error)),
            }
        }

        let folder = target.join(".incoming");
        if let Err(error) = fs::remove_dir_all(&folder)
            && error.kind() != io::ErrorKind::NotFound
        {
            return Err(FetchError::write(&folder, &error));
        }
        Ok(Self {
            target: target.to_owned(),
            folder,
            _lock: lock,
        })
    }

    /// Creates a working folder for a package client.
    pub(super) fn scratch(&self) -> Result<PathBuf, FetchError> {
        self.subfolder("scratch")
    }

    fn subfolder(&self, name: &str) -> Result<PathBuf, FetchError> {
        let folder = self.folder.join(name);
        fs::create_dir_all(&folder).map_err(|error| FetchError::write(&folder, &error))?;
        Ok(folder)
    }

    /// Writes and syncs the files, and returns their folder.
    pub(super) fn write(&self, files: &Files) -> Result<PathBuf, FetchError> {
        let folder = self.subfolder("whole")?;
        let written = par_map(files, |(path, content)| {
            let path = folder.join(path);
            write_new(&path, content).map_err(|error| FetchError::write(&path, &error))
        });
        written.into_iter().collect::<Result<(), _>>()?;

        let folders: BTreeSet<PathBuf> = files
            .keys()
            .filter_map(|path| Some(folder.join(path).parent()?.to_owned()))
            .collect();
        for folder in &folders {
            sync_folder(folder);
        }
        Ok(folder)
    }

    /// Renames the staged files and folders into the dataset's folder, one at a time. After an interruption, each
    /// is either complete or absent.
    pub(super) fn install<'a>(
        self,
        paths: impl Iterator<Item = &'a str>,
    ) -> Result<(), FetchError> {
        let staged = self.subfolder("whole")?;
        let replaced = self.subfolder("replaced")?;
        for path in paths {
            let to = self.target.join(path);
            replace(&staged.join(path), &to, &replaced.join(path))
                .map_err(|error| FetchError::write(&to, &error))?;
        }
        sync_folder(&self.target);
        Ok(())
    }
}

impl Drop for Staging {
    fn drop(&mut self) {
        // What cannot be removed now is cleared by the next fetch.
        let _ = fs::remove_dir_all(&self.folder);
    }
}

/// Creates a file with its folders, and syncs it.
fn write_new(path: &Path, content: &[u8]) -> io::Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    let mut file = File::create_new(path)?;
    file.write_all(content)?;
    file.sync_all()
}

/// Renames `from` to `to`. That replaces a file, but an existing folder must first be moved `aside`.
fn replace(from: &Path, to: &Path, aside: &Path) -> io::Result<()> {
    if fs::symlink_metadata(to).is_ok_and(|existing| existing.is_dir()) {
        fs::rename(to, aside)?;
    }
    fs::rename(from, to)
}

/// Syncs a folder's entries to disk. Some file systems cannot; the digests then detect any loss at the next load.
fn sync_folder(folder: &Path) {
    let _ = File::open(folder).and_then(|folder| folder.sync_all());
}
