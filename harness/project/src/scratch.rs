//! A folder that is gone when the command ends.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use crate::observer::Observer;

/// What a scratch folder holds, so that no other folder is taken for one.
const HELD: [&str; 2] = ["store", "reports"];

/// A new folder, locked as long as its process lives.
pub(crate) struct Scratch {
    path: PathBuf,
    /// `None` where the file system has no locks.
    _lock: Option<File>,
}

impl Scratch {
    /// Makes a folder in the run store that nobody else uses, or in the temporary folder where the store
    /// cannot be written.
    pub(crate) fn new(store: &Path, observer: &dyn Observer) -> Result<Self> {
        let made = fs::create_dir_all(store)
            .with_context(|| failed(store))
            .and_then(|()| Self::within(store));
        let made = made.or_else(|error| Self::within(&std::env::temp_dir()).map_err(|_| error))?;
        observer.temporary_folder(&made.path);
        Ok(made)
    }

    /// Clears the folders of processes that were killed, and makes one.
    fn within(store: &Path) -> Result<Self> {
        clear(store);
        let process = std::process::id();
        let mut number = 0;
        loop {
            let path = store.join(format!("verify-{process}-{number}"));
            number += 1;
            match fs::create_dir(&path) {
                Ok(()) => {}
                // Another process has this number, in another container.
                Err(_) if path.exists() => continue,
                Err(error) => return Err(error).with_context(|| failed(&path)),
            }
            let lock = File::open(&path)
                .ok()
                .filter(|folder| folder.try_lock().is_ok());
            // Between the two, somebody may have taken it for a dead one's.
            if path.is_dir() {
                return Ok(Self { path, _lock: lock });
            }
        }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // A folder that cannot be removed is cleared by the next.
        drop(fs::remove_dir_all(&self.path));
    }
}

fn failed(path: &Path) -> String {
    format!("cannot make {}", path.display())
}

/// Removes what killed processes left; whatever cannot be removed is only a folder too many.
fn clear(store: &Path) {
    for entry in fs::read_dir(store).into_iter().flatten().flatten() {
        let path = entry.path();
        if is_scratch(&path)
            && let Ok(folder) = File::open(&path)
            && folder.try_lock().is_ok()
        {
            drop(fs::remove_dir_all(&path));
        }
    }
}

/// Whether a real folder is called as ours are and holds nothing but what ours hold.
fn is_scratch(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str());
    let numbers = name.and_then(|name| name.strip_prefix("verify-"));
    let is_named = numbers.is_some_and(|numbers| {
        let mut parts = numbers.split('-');
        parts.all(|part| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit()))
    });
    let is_folder = fs::symlink_metadata(path).is_ok_and(|there| there.is_dir());
    let holds_ours = || {
        let mut entries = fs::read_dir(path).into_iter().flatten().flatten();
        entries.all(|entry| HELD.iter().any(|held| entry.file_name() == *held))
    };
    is_named && is_folder && holds_ours()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::observer::Silent;

    #[test]
    fn what_a_killed_process_left_is_cleared_and_nothing_else() {
        let store = harness_testkit::tempfile::tempdir().expect("a folder");
        let place = |name: &str| store.path().join(name);
        for folder in [
            "verify-7/store/segments",
            "verify-7-0",
            "verify-notes",
            "verify-8/mine",
        ] {
            fs::create_dir_all(place(folder)).expect("a new folder");
        }
        let living = Scratch::new(store.path(), &Silent::default()).expect("a new folder");
        let other = Scratch::new(store.path(), &Silent::default()).expect("another one");
        assert_ne!(living.path(), other.path());
        assert!(
            living.path().is_dir()
                && fs::read_dir(other.path()).is_ok_and(|mut d| d.next().is_none())
        );
        assert!(!place("verify-7").exists() && !place("verify-7-0").exists());
        assert!(place("verify-notes").exists() && place("verify-8/mine").exists());
        let path = other.path().to_owned();
        drop(other);
        assert!(!path.exists());
    }
}
