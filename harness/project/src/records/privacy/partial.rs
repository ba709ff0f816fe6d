//! Finds the files of a report that Git ignores although it commits the others, as under the rule `*.csv`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use harness_core::diagnostics::listed;
use harness_report::code;
use walkdir::{DirEntry, WalkDir};

use super::{canonical, repository};
use crate::records::untracked::{has_untracked_pages, is_page};
use crate::workspace::git;

/// The files without which a report cannot be read. A clone lacks them if they are ignored.
const REQUIRED: [&str; 2] = ["cells.csv", "claims.csv"];
const MAX_NAMES: usize = 3;

/// A report that Git commits only in part.
pub(crate) struct PartialReport {
    pub(crate) message: String,
    /// Whether a required file is missing here.
    pub(crate) is_unreadable: bool,
}

/// Returns `None` if Git commits all files of `reports/SIZE/SLUG` or none, or cannot tell.
pub(crate) fn find(folder: &Path) -> Option<PartialReport> {
    let folder = canonical(folder);
    let top = git::top(&folder)?;
    let mut present = visible_files(&folder);
    if has_untracked_pages(&folder) {
        present.retain(|path| !is_page(path));
    }
    let mut files = present.clone();
    files.extend(REQUIRED.map(|name| folder.join(name)));

    let paths: Vec<&Path> = files.iter().map(PathBuf::as_path).collect();
    let ignored = repository::excluded(top, &paths).ok()?;
    if ignored.is_empty() || present.is_subset(&ignored) {
        return None;
    }

    let root = folder.ancestors().nth(3)?;
    let name = |path: &Path, base: &Path| {
        let relative = path.strip_prefix(base).unwrap_or(path);
        relative.display().to_string()
    };
    let names = ignored.iter().map(|path| code(&name(path, &folder)));
    Some(PartialReport {
        message: format!(
            "Git ignores a part of {}, without which it is incomplete in every clone: {}; add the line \
             `!/reports/**` to {}, run again and commit",
            name(&folder, root),
            listed(names, MAX_NAMES, ", "),
            root.join(".gitignore").display()
        ),
        is_unreadable: !ignored.is_subset(&present),
    })
}

/// Returns the files below a folder, except hidden ones, which other programs leave there.
fn visible_files(folder: &Path) -> BTreeSet<PathBuf> {
    let is_visible = |entry: &DirEntry| !entry.file_name().as_encoded_bytes().starts_with(b".");
    let entries = WalkDir::new(folder).into_iter().filter_entry(is_visible);
    let files = entries
        .flatten()
        .filter(|entry| !entry.file_type().is_dir());
    files.map(DirEntry::into_path).collect()
}
