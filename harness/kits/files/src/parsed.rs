//! Keeps what was parsed from a file, because planning validates the same file for every grid point.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use crate::memory::shared_file;

/// The results of one parser. Each is valid for as long as a file scope holds the bytes that it came from, so
/// operations do not see each other's results.
pub(crate) struct ParsedFiles<T>(Mutex<Vec<Entry<T>>>);

struct Entry<T> {
    path: String,
    options: String,
    /// Identifies the scope's copy of the file. Its address is not reused while this exists.
    bytes: Weak<[u8]>,
    result: Result<T, String>,
}

impl<T: Clone> ParsedFiles<T> {
    pub(crate) const fn new() -> Self {
        Self(Mutex::new(Vec::new()))
    }

    /// Returns whether a file has been parsed, with any options.
    pub(crate) fn contains(&self, path: &str) -> bool {
        self.entries().iter().any(|entry| entry.path == path)
    }

    /// Returns the result for a file and its options, and calls `parse` only the first time.
    pub(crate) fn get(
        &self,
        path: &str,
        options: &str,
        parse: impl FnOnce(&[u8]) -> Result<T, String>,
    ) -> Result<T, String> {
        let contents = shared_file(path)?;
        let bytes = Arc::downgrade(&contents);
        let mut entries = self.entries();
        let is_same = |entry: &&Entry<T>| entry.bytes.ptr_eq(&bytes) && entry.options == options;
        if let Some(entry) = entries.iter().find(is_same) {
            return entry.result.clone();
        }

        let result = parse(&contents);
        entries.push(Entry {
            path: path.to_owned(),
            options: options.to_owned(),
            bytes,
            result: result.clone(),
        });
        result
    }

    /// Locks the entries, and drops those whose scope has ended.
    fn entries(&self) -> MutexGuard<'_, Vec<Entry<T>>> {
        let mut entries = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        entries.retain(|entry| entry.bytes.strong_count() > 0);
        entries
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use harness_cell::user_file::FileScope;

    use super::*;

    #[test]
    fn a_file_is_parsed_once_in_each_scope() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("net.txt").display().to_string();
        let parsed = ParsedFiles::new();
        let calls = Cell::new(0);
        let length = |options: &str| {
            parsed.get(&path, options, |bytes| {
                calls.set(calls.get() + 1);
                Ok(bytes.len())
            })
        };

        std::fs::write(&path, "1 2").expect("a file");
        let scope = FileScope::default().enter();
        assert_eq!([length(""), length("")], [Ok(3), Ok(3)]);
        assert_eq!(calls.get(), 1);
        assert_eq!((length(":header=no"), calls.get()), (Ok(3), 2));
        assert!(parsed.contains(&path));
        drop(scope);

        assert!(!parsed.contains(&path));
        std::fs::write(&path, "10 20").expect("a file");
        assert_eq!(length(""), Ok(5));
    }
}
