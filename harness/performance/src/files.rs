//! Directory traversal for benchmark output.

use std::fs;
use std::path::{Path, PathBuf};

use crate::PerformanceError;

/// Recursively lists the files that satisfy `is_wanted`. A missing directory has no files.
pub(crate) fn files_below(
    folder: &Path,
    is_wanted: &dyn Fn(&Path) -> bool,
) -> Result<Vec<PathBuf>, PerformanceError> {
    let mut files = Vec::new();
    let Ok(entries) = fs::read_dir(folder) else {
        return Ok(files);
    };
    for entry in entries {
        let path = entry.map_err(PerformanceError::io("read", folder))?.path();
        if path.is_dir() {
            files.extend(files_below(&path, is_wanted)?);
        } else if is_wanted(&path) {
            files.push(path);
        }
    }
    Ok(files)
}
