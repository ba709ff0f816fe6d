//! A fallback for results that the store cannot accept, for example on a full disk.

use std::sync::OnceLock;
use std::time::Duration;

use crate::key::Key;
use crate::store::{Store, Stored, WorkClass};

/// A fallback store in the temporary directory, created on first use. It outlives the process, so
/// that the user can merge it.
#[derive(Debug, Default)]
pub(crate) struct FallbackStore(OnceLock<Option<Store>>);

impl FallbackStore {
    /// Stores a result that `refused_by` could not write. Returns whether it succeeded.
    pub(crate) fn keep(
        &self,
        refused_by: &Store,
        key: &Key,
        work: WorkClass,
        duration: Duration,
        stored: &Stored,
    ) -> bool {
        match self.0.get_or_init(|| create(&refused_by.origin)) {
            Some(store) => store.append(key, work, duration, stored).is_ok(),
            None => false,
        }
    }

    /// Returns a message with the location of the fallback store, unless it is empty.
    pub(crate) fn notice(&self) -> Option<String> {
        let fallback = self.0.get()?.as_ref()?;
        if fallback.is_empty() {
            return None;
        }

        let folder = fallback.directory().display();
        Some(format!(
            "{} finished cells could not be cached and are in `{folder}`; free some space, then import them with `reproduce merge {folder}`",
            fallback.papers_by_key().len()
        ))
    }
}

fn create(origin: &str) -> Option<Store> {
    let folder = tempfile::Builder::new().prefix("cells-").tempdir().ok()?;
    let mut store = Store::open(folder.keep()).ok()?;
    origin.clone_into(&mut store.origin);
    Some(store)
}
