//! Keeps a store out of Git, because it holds the logs of users' scripts and copies of their data.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::Path;

/// The store's own entries. `*` would also hide a user's files, since `TensorBoard` writes to `runs/` too.
const TEXT: &str = "# The cache of `reproduce`, whose logs are private.
/.gitignore
/generations/
/index/
/last-run/
/script-runs/
/segments/
/shards/
/snapshots/
/status-*.json
/tables/
/trials/
/unlisted/
/variants/
/verify-*/
";

/// Writes a store's `.gitignore`, unless it has one.
pub(crate) fn ignore_store(store: &Path) {
    // A read-only store gains no files that Git could commit.
    drop(
        fs::create_dir_all(store)
            .and_then(|()| File::create_new(store.join(".gitignore")))
            .and_then(|mut file| file.write_all(TEXT.as_bytes())),
    );
}
