//! Whether a folder can be written, found out before hours are spent on what is to stand in it.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use harness_engine::dead_link;

/// How many bytes are written to see whether there is room left.
const PROBE: usize = 1 << 16;

/// Why nothing can be written into a folder, which need not exist yet; `None` if all is well.
pub(crate) fn unwritable(folder: &Path) -> Option<String> {
    let error = probe(folder).err()?;
    Some(match dead_link(folder) {
        Some(link) => format!("{} is a link that leads nowhere", link.display()),
        None => error.to_string(),
    })
}

/// Writes a file into the folder, or where it will be made, and removes it.
fn probe(folder: &Path) -> io::Result<()> {
    let mut above = folder.ancestors().map(|path| match path.as_os_str().len() {
        0 => Path::new("."),
        _ => path,
    });
    // A link is there, too, even if it leads nowhere.
    let there = above.find(|path| path.is_symlink() || path.exists());
    // What a killed process leaves, the next report of its folder removes.
    let name = format!(".probe.csv.{}.tmp", std::process::id());
    let file = there.unwrap_or(folder).join(name);
    let written = fs::write(&file, vec![b'.'; PROBE]);
    match fs::remove_file(&file) {
        Err(error) if written.is_ok() && error.kind() != ErrorKind::NotFound => Err(error),
        _ => written,
    }
}
