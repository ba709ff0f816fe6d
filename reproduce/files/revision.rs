//! Asks git about the revision that is being built.

use std::path::{Path, PathBuf};
use std::process::Command;

/// Returns the files that change when another commit is checked out, pulled or made.
pub(crate) fn head_files(root: &Path) -> Vec<PathBuf> {
    let branch = git(root, &["symbolic-ref", "--quiet", "HEAD"]);
    let path = |name: &str| root.join(git(root, &["rev-parse", "--git-path", name]));
    if git(root, &["rev-parse", "--git-dir"]).is_empty() {
        return Vec::new();
    }
    let mut files = vec![path("HEAD"), path("reftable/tables.list")];
    if !branch.is_empty() {
        // A packed branch has no file until it moves, so its nearest folder is watched instead.
        let file = path(&branch);
        files.extend(
            file.ancestors()
                .find(|path| path.exists())
                .map(Path::to_owned),
        );
    }
    files.retain(|file| file.exists());
    files
}

/// Returns git's trimmed output; empty on failure or outside a repository.
pub(crate) fn git(root: &Path, arguments: &[&str]) -> String {
    let output = Command::new("git")
        .arg("-C")
        .arg(root)
        .args(arguments)
        .output();
    let output = output.ok().filter(|output| output.status.success());
    let text = output.map(|output| String::from_utf8_lossy(&output.stdout).trim().to_owned());
    text.unwrap_or_default()
}
