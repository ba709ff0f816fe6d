//! Writes an export into its folder, completely or not at all.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use crate::files::{Files, lock};
use harness_formats::error::ReportError;

/// The subfolder in which files are written before they are moved into place.
const STAGING: &str = ".export.tmp";

/// Writes exported files into a folder that holds nothing else. A failure leaves the folder as it was,
/// and the next call completes the work of a killed process.
///
/// # Errors
/// The folder holds other files or cannot be written.
pub fn write_export(folder: &Path, files: &Files) -> Result<(), ReportError> {
    let folder = if folder.as_os_str().is_empty() {
        Path::new(".")
    } else {
        folder
    };

    let created: Vec<&Path> = folder
        .ancestors()
        .take_while(|path| !path.exists())
        .collect();
    let written = fs::create_dir_all(folder)
        .map_err(ReportError::io("create", folder))
        .and_then(|()| write_into(folder, files));
    if written.is_err() {
        for path in created {
            // Only an empty folder can be removed.
            drop(fs::remove_dir(path));
        }
    }
    written
}

fn write_into(folder: &Path, files: &Files) -> Result<(), ReportError> {
    let _lock = lock(folder)?;
    let staging = folder.join(STAGING);
    let was_interrupted = fs::symlink_metadata(&staging).is_ok_and(|metadata| metadata.is_dir());
    check_contents(folder, files, was_interrupted)?;

    let staged = files.iter().try_for_each(|(name, bytes)| {
        let path = staging.join(name);
        let written = create_parent(&path).and_then(|()| fs::write(&path, bytes));
        written.map_err(ReportError::io("write", &folder.join(name)))
    });
    if staged.is_err() {
        drop(fs::remove_dir_all(&staging));
        if was_interrupted {
            // The empty folder still marks the files beside it as ours.
            drop(fs::create_dir(&staging));
        }
        return staged;
    }

    for name in files.keys() {
        let path = folder.join(name);
        let moved = create_parent(&path).and_then(|()| fs::rename(staging.join(name), &path));
        moved.map_err(ReportError::io("write", &path))?;
    }
    // A leftover is removed by the next export.
    drop(fs::remove_dir_all(&staging));
    Ok(())
}

fn create_parent(path: &Path) -> std::io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)
}

/// Checks that a folder is empty or holds an earlier export of these files.
fn check_contents(folder: &Path, files: &Files, was_interrupted: bool) -> Result<(), ReportError> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let names: BTreeSet<String> = entries
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .filter(|name| !(was_interrupted && name == STAGING))
        .collect();
    let expected: BTreeSet<String> = files
        .keys()
        .filter_map(|name| name.split('/').next())
        .map(str::to_owned)
        .collect();

    let is_export = was_interrupted || expected.difference(&names).all(|name| is_optional(name));
    if names.is_empty() || is_export && names.is_subset(&expected) {
        return Ok(());
    }
    Err(ReportError::Foreign {
        path: folder.to_owned(),
        problem: "holds other files; choose a new or an empty folder",
    })
}

/// Returns whether an export of an earlier release may lack a file.
fn is_optional(name: &str) -> bool {
    let is_table = name.starts_with("claims.") || name.starts_with("parts.");
    is_table || name == "about.txt" || Path::new(name).extension() == Some("bib".as_ref())
}

#[cfg(test)]
mod tests {
    use harness_testkit::tempfile;

    use super::*;

    fn files(names: &[&str], content: &str) -> Files {
        let file = |name: &&str| ((*name).to_owned(), content.into());
        names.iter().map(file).collect()
    }

    #[test]
    fn a_failure_changes_nothing() {
        let parent = tempfile::tempdir().expect("a folder");
        let folder = parent.path().join("new/export");
        // `b` cannot be both a file and a folder.
        let impossible = files(&["a", "b", "b/c"], "new");
        write_export(&folder, &impossible).expect_err("impossible");
        assert!(!parent.path().join("new").exists());
        write_export(&folder, &files(&["a", "b/c"], "old")).expect("an export");
        write_export(&folder, &impossible).expect_err("impossible");
        assert_eq!(fs::read(folder.join("a")).expect("a file"), b"old");
        assert!(!folder.join(STAGING).exists());
    }

    #[test]
    fn only_an_interrupted_export_is_completed() {
        let folder = tempfile::tempdir().expect("a folder");
        let (folder, all) = (folder.path(), files(&["a", "b"], "new"));
        fs::write(folder.join("a"), "mine").expect("a file");
        write_export(folder, &all).expect_err("the user's file");
        fs::create_dir(folder.join(STAGING)).expect("a folder");
        write_export(folder, &all).expect("completed");
        assert_eq!(fs::read_dir(folder).expect("a folder").count(), 2);
    }
}
