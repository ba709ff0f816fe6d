//! Storage and display for single runs on a user's problem, which may take hours each.

use std::fmt::Debug;
use std::sync::Arc;

use super::{Entry, lock};

/// A cache of one problem's finished runs, which is finer than that of cells.
pub trait Journal: Debug + Send + Sync {
    /// Returns the text that was written under a key.
    fn read(&self, key: &str) -> Option<String>;

    /// Stores a text.
    fn write(&self, key: &str, text: &str);

    /// Shows a line of progress.
    fn show(&self, line: String);
}

impl Entry {
    /// Uses a journal for this problem until the journal is dropped.
    pub fn attach_journal(&self, journal: &Arc<dyn Journal>) {
        *lock(&self.journal) = Some(Arc::downgrade(journal));
    }

    pub(crate) fn journal(&self) -> Option<Arc<dyn Journal>> {
        lock(&self.journal).as_ref()?.upgrade()
    }
}
