//! Folder names and sizes that several modules agree on.

use std::fs;
use std::path::{Path, PathBuf};

use harness_core::Size;

/// The sizes whose reports are committed.
pub const COMMITTED: [Size; 2] = [Size::Quick, Size::Paper];

/// The folders of a project that hold one subfolder per manifest.
pub(crate) const COLLECTIONS: [&str; 2] = ["papers", "races"];

/// The folder of a store that holds the records and data of variants.
pub(crate) const VARIANTS: &str = "variants";

/// The folder of a store that holds the plans and logs of cluster jobs.
pub const SHARDS: &str = "shards";

/// Returns the cluster plans in a store that have not finished.
pub fn pending_plans(store: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(store.join(SHARDS)).into_iter().flatten();
    let paths = entries.flatten().map(|entry| entry.path());
    paths.filter(|path| path.extension().is_some_and(|end| end == "plan"))
}
