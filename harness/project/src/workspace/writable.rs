//! Checks that a folder is writable before hours are spent on its contents.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use harness_scheduler::dead_link;

/// The size of the file that tests for free space.
const PROBE: usize = 1 << 16;

/// Returns the reason why a folder, which need not exist yet, is not writable.
pub(crate) fn unwritable(folder: &Path) -> Option<String> {
    let error = probe(folder).err()?;
    Some(match dead_link(folder) {
        Some(link) => format!("{} is a dangling link", link.display()),
        None => error.to_string(),
    })
}

/// Writes and removes a file in the folder or its nearest existing ancestor.
fn probe(folder: &Path) -> io::Result<()> {
    let mut ancestors = folder.ancestors().map(|path| match path.as_os_str().len() {
        0 => Path::new("."),
        _ => path,
    });
    // A dangling link counts as existing.
    let existing = ancestors.find(|path| path.is_symlink() || path.exists());
    // With this name, the next report in the folder removes the file if the process is killed.
    let name = format!(".probe.csv.{}.tmp", std::process::id());
    let file = existing.unwrap_or(folder).join(name);
    let written = fs::write(&file, vec![b'.'; PROBE]);
    match fs::remove_file(&file) {
        Err(error) if written.is_ok() && error.kind() != ErrorKind::NotFound => Err(error),
        _ => written,
    }
}
