//! Directory traversal for benchmark output.

use std::path::{Path, PathBuf};

use walkdir::{DirEntry, WalkDir};

/// Recursively lists the files in `folder`. A missing or unreadable directory has none.
pub(crate) fn files_below(folder: &Path) -> impl Iterator<Item = PathBuf> {
    let walk = WalkDir::new(folder).min_depth(1).follow_links(true);
    let paths = walk.into_iter().flatten().map(DirEntry::into_path);
    paths.filter(|path| !path.is_dir())
}
