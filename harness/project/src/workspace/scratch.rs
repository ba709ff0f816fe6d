//! Temporary folders.

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use crate::workspace::observer::Observer;

/// The only entries that a scratch folder has, so that no other folder is mistaken for one.
const ENTRIES: [&str; 3] = ["store", "reports", "datasets"];

/// A temporary folder, locked while it exists and removed on drop.
pub(crate) struct Scratch {
    path: PathBuf,
    /// Holds the lock, unless the file system has none.
    _lock: Option<File>,
}

impl Scratch {
    /// Creates a folder in the store or, if that is read-only, in the system's temporary folder.
    pub(crate) fn new(store: &Path, observer: &dyn Observer) -> Result<Self> {
        let scratch = fs::create_dir_all(store)
            .with_context(|| creation_error(store))
            .and_then(|()| Self::create_in(store));
        let scratch =
            scratch.or_else(|error| Self::create_in(&std::env::temp_dir()).map_err(|_| error))?;
        observer.temporary_folder(&scratch.path);
        Ok(scratch)
    }

    /// Removes the folders of killed processes and creates a new one.
    fn create_in(store: &Path) -> Result<Self> {
        remove_stale(store);
        let process = std::process::id();
        let mut number = 0;
        loop {
            let path = store.join(format!("verify-{process}-{number}"));
            number += 1;
            match fs::create_dir(&path) {
                Ok(()) => {}
                // A process in another container has the same id.
                Err(_) if path.exists() => continue,
                Err(error) => return Err(error).with_context(|| creation_error(&path)),
            }
            let lock = File::open(&path).ok();
            let locked = lock.as_ref().map(File::try_lock);
            // Until it is locked, another process may take it for stale and remove it.
            if !matches!(locked, Some(Err(TryLockError::WouldBlock))) && path.is_dir() {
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
        // If this fails, the next process removes it.
        drop(fs::remove_dir_all(&self.path));
    }
}

fn creation_error(path: &Path) -> String {
    format!("cannot create {}", path.display())
}

/// Removes the folders of killed processes, ignoring errors.
fn remove_stale(store: &Path) {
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

/// Returns whether a path is a real folder with the name and contents of a scratch folder.
fn is_scratch(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str());
    let numbers = name.and_then(|name| name.strip_prefix("verify-"));
    let is_named = numbers.is_some_and(|numbers| {
        let mut parts = numbers.split('-');
        parts.all(|part| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit()))
    });
    let is_folder = fs::symlink_metadata(path).is_ok_and(|metadata| metadata.is_dir());
    let holds_ours = || {
        let mut entries = fs::read_dir(path).into_iter().flatten().flatten();
        entries.all(|entry| ENTRIES.iter().any(|allowed| entry.file_name() == *allowed))
    };
    is_named && is_folder && holds_ours()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workspace::observer::Silent;

    #[test]
    fn what_a_killed_process_left_is_cleared_and_nothing_else() {
        let store = tempfile::tempdir().expect("a folder");
        let inside = |name: &str| store.path().join(name);
        for folder in [
            "verify-7/store/segments",
            "verify-7-0",
            "verify-notes",
            "verify-8/mine",
        ] {
            fs::create_dir_all(inside(folder)).expect("a new folder");
        }
        let active = Scratch::new(store.path(), &Silent::default()).expect("a new folder");
        let other = Scratch::new(store.path(), &Silent::default()).expect("another one");
        assert_ne!(active.path(), other.path());
        assert!(
            active.path().is_dir()
                && fs::read_dir(other.path()).is_ok_and(|mut d| d.next().is_none())
        );
        assert!(!inside("verify-7").exists() && !inside("verify-7-0").exists());
        assert!(inside("verify-notes").exists() && inside("verify-8/mine").exists());
        let path = other.path().to_owned();
        drop(other);
        assert!(!path.exists());
    }
}
