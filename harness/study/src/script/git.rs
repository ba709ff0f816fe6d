//! Makes Git describe the user's folder instead of a run's copy, through `git.sh`.

use std::ffi::OsString;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::{env, fs, io};

use kit_tracker::observer::prepended;

use crate::workspace::{LEVELS, Listing};

/// Writes `git.sh` into `folder`, and returns the variables that put it in place of Git; empty outside a repository.
pub(super) fn wrap(
    folder: &Path,
    listing: &Listing,
    copy: &Path,
) -> io::Result<Vec<(&'static str, OsString)>> {
    let path = env::var_os("PATH").unwrap_or_default();
    let has_git = env::split_paths(&path).any(|folder| folder.join("git").is_file());
    let mut mirrored = listing.root.ancestors().take(LEVELS + 1);
    if !has_git || !mirrored.any(|folder| folder.join(".git").exists()) {
        return Ok(Vec::new());
    }

    let git = folder.join("git");
    fs::write(&git, include_bytes!("git.sh"))?;
    fs::set_permissions(git, fs::Permissions::from_mode(0o755))?;
    Ok(vec![
        ("PATH", prepended(folder, "PATH")),
        ("REPRODUCE_COPY", copy.into()),
        ("REPRODUCE_ORIGINAL", listing.top().into()),
    ])
}
