//! Keeps a store and the reports of variants out of Git. They hold the logs of users' scripts, and copies and names of
//! their data.
//!
//! The rules name only our own entries. `*` would also hide a user's files, since `TensorBoard` writes to `runs/` too.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;

const STORE_RULES: &str = "# The cache of `reproduce`, whose logs are private.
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

const SCRATCH_RULES: &str =
    "# The reports of `reproduce` on your own runs, which may name private files.
/.gitignore
/paper/
/quick/
/smoke/
";

/// Makes Git ignore the entries of a store.
pub(crate) fn ignore_store(store: &Path) {
    ignore(store, STORE_RULES);
}

/// Makes Git ignore the reports in the folder `scratch` of `parent`.
pub(crate) fn ignore_scratch(parent: &Path) {
    ignore(&parent.join("scratch"), SCRATCH_RULES);
}

/// Writes a folder's `.gitignore`. An existing one is never edited, so each subfolder that it does not list gets a file
/// of its own, whose rule takes precedence.
fn ignore(folder: &Path, rules: &str) {
    // A read-only folder gains no files that Git could commit.
    if !create(folder, rules).is_err_and(|error| error.kind() == io::ErrorKind::AlreadyExists) {
        return;
    }

    let existing = fs::read_to_string(folder.join(".gitignore")).unwrap_or_default();
    for rule in rules.lines() {
        // Entries with a wildcard exist only during a command.
        if let Some(name) = rule.strip_prefix('/').and_then(|it| it.strip_suffix('/'))
            && !name.contains('*')
            && existing.lines().all(|line| line != rule)
        {
            drop(create(&folder.join(name), "*\n"));
        }
    }
}

fn create(folder: &Path, rules: &str) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    File::create_new(folder.join(".gitignore"))?.write_all(rules.as_bytes())
}
