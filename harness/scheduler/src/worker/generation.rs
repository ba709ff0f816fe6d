//! A token in the store that changes a worker's cache keys once its cached results have proved stale.
//!
//! Records are never overwritten, so new results need new keys. A paper has no token at first. Losing one is
//! harmless, because the older results that it uncovers are checked like any others.

use std::fs;
use std::path::{Path, PathBuf};

use crate::error::StoreError;
use crate::key::{PaperFacts, short_digest};

fn path(store: &Path, slug: &str) -> PathBuf {
    store.join("generations").join(slug)
}

/// Returns a worker's facts with the store's token, if it has one.
pub(crate) fn apply(store: &Path, mut facts: PaperFacts) -> PaperFacts {
    if let Ok(token) = fs::read_to_string(path(store, facts.slug)) {
        facts.packages = format!("{}\ngeneration {token}", facts.packages).leak();
    }
    facts
}

/// Replaces a paper's token. It derives from the digest of the changed result, so concurrent runs agree on it.
pub(crate) fn advance(store: &Path, slug: &str, result: &str) -> Result<(), StoreError> {
    let path = path(store, slug);
    let previous = fs::read_to_string(&path).unwrap_or_default();
    let token = format!("{:016x}\n", short_digest([previous.as_str(), result]));

    let folder = path.parent().unwrap_or(&path);
    fs::create_dir_all(folder)
        .and_then(|()| fs::write(&path, token))
        .map_err(|error| StoreError::write(&path, &error))
}
