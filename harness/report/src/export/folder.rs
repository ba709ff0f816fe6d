//! Writes an export into its folder, completely or not at all.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use crate::files::{Files, lock, replace_file};
use harness_formats::error::ReportError;

/// The subfolder in which files are written before they are moved into place.
const STAGING: &str = ".export.tmp";
/// The file with the digests of the exported files. A later export replaces only files that still have one of them.
const DIGESTS: &str = ".export.b3";

/// Writes exported files into an empty folder, or over an earlier export. A failure leaves the folder as it was,
/// and the next call completes the work of a killed process.
///
/// # Errors
/// The folder holds other or edited files, or cannot be written.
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
    let earlier = fs::read_to_string(folder.join(DIGESTS)).unwrap_or_default();
    check_contents(folder, files, &earlier)?;

    let staged = files.iter().try_for_each(|(name, bytes)| {
        let path = staging.join(name);
        let written = create_parent(&path).and_then(|()| fs::write(&path, bytes));
        written.map_err(ReportError::io("write", &folder.join(name)))
    });
    if staged.is_err() {
        drop(fs::remove_dir_all(&staging));
        return staged;
    }

    // List the old and the new files first, so that the next export recognises both after a kill.
    let digests: String = files.values().map(|bytes| digest(bytes) + "\n").collect();
    replace_file(&folder.join(DIGESTS), (earlier + &digests).as_bytes())?;
    for name in files.keys() {
        let path = folder.join(name);
        let moved = create_parent(&path).and_then(|()| fs::rename(staging.join(name), &path));
        moved.map_err(ReportError::io("write", &path))?;
    }
    // A leftover is removed by the next export.
    drop(fs::remove_dir_all(&staging));
    replace_file(&folder.join(DIGESTS), digests.as_bytes()).map(drop)
}

fn digest(bytes: &[u8]) -> String {
    blake3::hash(bytes).to_string()
}

fn create_parent(path: &Path) -> std::io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)
}

/// Returns whether a file, or any file below a folder, has one of these digests.
fn is_exported(path: &Path, digests: &str) -> bool {
    match fs::symlink_metadata(path) {
        Ok(found) if found.is_dir() => {
            let mut entries = fs::read_dir(path).into_iter().flatten().flatten();
            entries.any(|entry| is_exported(&entry.path(), digests))
        }
        Ok(found) if found.is_file() => {
            fs::read(path).is_ok_and(|bytes| digests.contains(&digest(&bytes)))
        }
        _ => false,
    }
}

/// Checks that a folder is empty, or holds an export whose files have one of the `earlier` digests.
///
/// What users derive from an export, such as the output of LaTeX, may lie beside it and is never touched. A file of the
/// earlier export that this one would not renew may not, because it would pass for a current one.
fn check_contents(folder: &Path, files: &Files, earlier: &str) -> Result<(), ReportError> {
    let expected: BTreeSet<&str> = files
        .keys()
        .filter_map(|name| name.split('/').next())
        .collect();
    let mut entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let is_other = |name: &str| {
        let is_foreign = !expected.contains(name) && !name.starts_with('.');
        is_foreign && (earlier.is_empty() || is_exported(&folder.join(name), earlier))
    };
    if entries.any(|entry| is_other(&entry.file_name().to_string_lossy())) {
        return Err(ReportError::Foreign {
            path: folder.to_owned(),
            problem: "holds other files; choose a new or an empty folder",
        });
    }

    for (name, bytes) in files {
        let path = folder.join(name);
        let is_replaceable = |old: Vec<u8>| old == *bytes || earlier.contains(&digest(&old));
        if path.is_file() && !fs::read(&path).is_ok_and(is_replaceable) {
            let problem =
                "is not as an export left it; delete it, or choose a new or an empty folder";
            return Err(ReportError::Foreign { path, problem });
        }
    }
    Ok(())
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
    fn only_unedited_files_of_an_export_are_replaced() {
        let folder = tempfile::tempdir().expect("a folder");
        let folder = folder.path();
        let export = |content| write_export(folder, &files(&["a", "b/c"], content));
        fs::write(folder.join("a"), "mine").expect("a file");
        export("old").expect_err("the user's file");
        fs::remove_file(folder.join("a")).expect("a file");

        export("old").expect("an export");
        export("new").expect("a later export");
        fs::write(folder.join("b/c"), "edited").expect("a file");
        export("newer").expect_err("an edited file");
        assert_eq!(fs::read(folder.join("a")).expect("a file"), b"new");
        assert_eq!(fs::read(folder.join("b/c")).expect("a file"), b"edited");
    }

    #[test]
    fn derived_files_may_lie_beside_an_export_but_not_another_export() {
        let folder = tempfile::tempdir().expect("a folder");
        let folder = folder.path();
        write_export(folder, &files(&["main.tex", "b/c"], "old")).expect("an export");
        fs::create_dir(folder.join("build")).expect("a folder");
        let derived = [
            "main.aux",
            "main.synctex.gz",
            "texput.log",
            "build/main.pdf",
        ];
        for name in derived {
            fs::write(folder.join(name), name).expect("a file");
        }

        write_export(folder, &files(&["main.tex", "b/c"], "new")).expect("a later export");
        assert_eq!(fs::read(folder.join("main.tex")).expect("a file"), b"new");
        for name in derived {
            assert_eq!(fs::read(folder.join(name)).expect("kept"), name.as_bytes());
        }
        write_export(folder, &files(&["main.tex"], "newer")).expect_err("`b` would be outdated");
    }

    #[test]
    fn an_interrupted_export_is_completed() {
        let folder = tempfile::tempdir().expect("a folder");
        let folder = folder.path();
        write_export(folder, &files(&["a", "b"], "old")).expect("an export");
        fs::remove_file(folder.join("b")).expect("a file");
        fs::create_dir(folder.join(STAGING)).expect("a folder");

        write_export(folder, &files(&["a", "b"], "new")).expect("completed");
        assert_eq!(fs::read(folder.join("b")).expect("a file"), b"new");
        assert!(!folder.join(STAGING).exists());
    }
}
