//! The folder in which files become whole before they are put in place.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::FetchError;
use super::unpack::Files;
use crate::parallel::par_map;

/// How long, and how often, one process waits for another that puts the same data set in place.
const PAUSE: Duration = Duration::from_millis(10);
const MOST_PAUSES: u32 = 200;

/// A folder inside the data set's own, so that renaming stays within one file system; gone when
/// this value is dropped. What a killed process left there is cleared by the next.
#[derive(Debug)]
pub(super) struct Staging {
    target: PathBuf,
    folder: PathBuf,
    /// Held until the end; the system lets go of it when the process dies.
    _lock: File,
}

impl Staging {
    /// The staging folder of the data set in `target`, empty and for this process alone.
    pub(super) fn open(target: &Path, name: &str) -> Result<Self, FetchError> {
        // The folder that stays is locked, not one that its owner removes.
        let lock = File::open(target).map_err(|error| FetchError::write(target, &error))?;
        let mut pauses = 0..MOST_PAUSES;
        while let Err(error) = lock.try_lock() {
            match error {
                TryLockError::WouldBlock if pauses.next().is_some() => std::thread::sleep(PAUSE),
                TryLockError::WouldBlock => {
                    let message = format!("data set `{name}` is being fetched by another process");
                    return Err(FetchError::Write(message));
                }
                TryLockError::Error(error) => return Err(FetchError::write(target, &error)),
            }
        }
        let folder = target.join(".incoming");
        match fs::remove_dir_all(&folder) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                return Err(FetchError::write(&folder, &error));
            }
            _ => {}
        }
        Ok(Self {
            target: target.to_owned(),
            folder,
            _lock: lock,
        })
    }

    /// A folder for a package client to work in.
    pub(super) fn scratch(&self) -> Result<PathBuf, FetchError> {
        self.subfolder("scratch")
    }

    fn subfolder(&self, name: &str) -> Result<PathBuf, FetchError> {
        let folder = self.folder.join(name);
        fs::create_dir_all(&folder).map_err(|error| FetchError::write(&folder, &error))?;
        Ok(folder)
    }

    /// Writes files to the disk itself, and gives the folder that they lie in.
    pub(super) fn write(&self, files: &Files) -> Result<PathBuf, FetchError> {
        let folder = self.subfolder("whole")?;
        let write = |path: &Path, content: &[u8]| {
            path.parent().map_or(Ok(()), fs::create_dir_all)?;
            let mut file = File::create_new(path)?;
            file.write_all(content)?;
            file.sync_all()
        };
        let written = par_map(files, |(path, content)| {
            let path = folder.join(path);
            write(&path, content).map_err(|error| FetchError::write(&path, &error))
        });
        written.into_iter().collect::<Result<(), _>>()?;
        let folders: BTreeSet<PathBuf> = files
            .keys()
            .filter_map(|path| Some(folder.join(path).parent()?.to_owned()))
            .collect();
        for folder in &folders {
            synchronise(folder);
        }
        Ok(folder)
    }

    /// Renames what was written into the data set's folder, one file or folder after another; if
    /// that is interrupted, those not yet there are absent and none is half there.
    pub(super) fn place<'a>(self, paths: impl Iterator<Item = &'a str>) -> Result<(), FetchError> {
        let (whole, replaced) = (self.subfolder("whole")?, self.subfolder("replaced")?);
        for path in paths {
            let to = self.target.join(path);
            // A file is replaced by renaming; a folder has to make room first.
            let replace = || {
                if fs::symlink_metadata(&to).is_ok_and(|there| there.is_dir()) {
                    fs::rename(&to, replaced.join(path))?;
                }
                fs::rename(whole.join(path), &to)
            };
            replace().map_err(|error| FetchError::write(&to, &error))?;
        }
        synchronise(&self.target);
        Ok(())
    }
}

impl Drop for Staging {
    fn drop(&mut self) {
        // What cannot be removed now is cleared by the next fetch.
        let _ = fs::remove_dir_all(&self.folder);
    }
}

/// Asks the system to keep a folder's list of names; some file systems cannot, and then the
/// digests still tell at the next load.
fn synchronise(folder: &Path) {
    let _ = File::open(folder).and_then(|folder| folder.sync_all());
}
