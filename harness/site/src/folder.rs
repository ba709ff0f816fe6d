//! Writes the site into its folder.
//!
//! `site.b3` lists every file with its digest, in the format of `b3sum`, and identifies a folder as a site. A file
//! is removed only if it is listed with its current digest.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, bail};
use harness_report::{Files, write_atomically};

const LIST: &str = "site.b3";

/// Writes these files into the folder and removes the obsolete files of an earlier site.
///
/// # Errors
/// A folder that holds something other than a site; a file that cannot be read or written.
pub fn write(folder: &Path, files: &Files) -> Result<()> {
    write_part(folder, files, &|_| false)
}

/// Like [`write()`], but the earlier files for which `is_kept` holds remain part of the site.
///
/// # Errors
/// As [`write()`].
pub fn write_part(folder: &Path, files: &Files, is_kept: &dyn Fn(&str) -> bool) -> Result<()> {
    let old = listed(folder)?;
    check_subfolders(folder, files)?;

    let mut new: BTreeMap<&str, String> = old
        .iter()
        .filter(|(path, _)| is_kept(path))
        .map(|(path, digest)| (path.as_str(), digest.clone()))
        .collect();
    for (path, bytes) in files {
        new.insert(path, blake3::hash(bytes).to_hex().to_string());
    }
    let obsolete: Vec<(&str, &str)> = old
        .iter()
        .map(|(path, digest)| (path.as_str(), digest.as_str()))
        .filter(|(path, _)| !new.contains_key(path))
        .collect();

    // List old and new files first, so that the next run recognises both after a kill.
    let current = new.iter().map(|(path, digest)| (*path, digest.as_str()));
    write_list(folder, current.clone().chain(obsolete.iter().copied()))?;
    for (path, bytes) in files {
        write_atomically(&folder.join(path), bytes)?;
    }

    for (path, digest) in obsolete {
        let path = folder.join(path);
        if fs::read(&path).is_ok_and(|bytes| blake3::hash(&bytes).to_hex().as_str() == digest) {
            fs::remove_file(&path).with_context(|| path.display().to_string())?;
        }
    }
    write_list(folder, current)
}

/// Checks that no file or link is in the place of a folder that the site needs.
fn check_subfolders(folder: &Path, files: &Files) -> Result<()> {
    let subfolders: BTreeSet<&Path> = files
        .keys()
        .flat_map(|path| Path::new(path).ancestors().skip(1))
        .collect();
    for subfolder in subfolders {
        let path = folder.join(subfolder);
        if fs::symlink_metadata(&path).is_ok_and(|metadata| !metadata.is_dir()) {
            bail!("{} is not a folder", path.display());
        }
    }
    Ok(())
}

/// Returns the files of the site in a folder, with their digests; none if it is new or empty.
///
/// # Errors
/// The path is not a folder, or holds something other than a site.
pub fn listed(folder: &Path) -> Result<Vec<(String, String)>> {
    let Ok(metadata) = fs::symlink_metadata(folder) else {
        return Ok(Vec::new());
    };
    if !metadata.is_dir() {
        bail!("{} is not a folder", folder.display());
    }

    let Ok(list) = fs::read_to_string(folder.join(LIST)) else {
        let mut entries = fs::read_dir(folder).with_context(|| folder.display().to_string())?;
        if entries.all(|entry| {
            entry.is_ok_and(|entry| is_unfinished_list(&entry.file_name().to_string_lossy()))
        }) {
            return Ok(Vec::new());
        }
        bail!(
            "{} holds other files and no site; choose a new or an empty folder",
            folder.display()
        );
    };

    Ok(list
        .lines()
        .filter_map(|line| line.split_once("  "))
        .filter(|(_, path)| stays_inside(path))
        .map(|(digest, path)| (path.to_owned(), digest.to_owned()))
        .collect())
}

/// Returns whether this is the list's temporary name, under which a killed process may have left it.
fn is_unfinished_list(name: &str) -> bool {
    name.strip_prefix(&format!(".{LIST}."))
        .is_some_and(|rest| rest.trim_start_matches(char::is_numeric) == ".tmp")
}

fn stays_inside(path: &str) -> bool {
    !path.starts_with('/') && path.split('/').all(|component| component != "..")
}

fn write_list<'a>(folder: &Path, files: impl Iterator<Item = (&'a str, &'a str)>) -> Result<()> {
    let lines = files.map(|(path, digest)| format!("{digest}  {path}\n"));
    write_atomically(&folder.join(LIST), lines.collect::<String>().as_bytes())?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(names: &[&str]) -> Files {
        names
            .iter()
            .map(|name| ((*name).to_owned(), name.as_bytes().to_vec()))
            .collect()
    }

    #[test]
    fn only_what_is_ours_is_removed() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("site");
        write(&path, &files(&["a.html", "b/c.html", "b/d.html"])).expect("a site");
        fs::write(path.join("mine.txt"), "mine").expect("a file");
        fs::write(path.join("b/d.html"), "edited").expect("a file");
        write(&path, &files(&["a.html"])).expect("a site");
        assert!(path.join("a.html").exists() && path.join("mine.txt").exists());
        assert!(!path.join("b/c.html").exists() && path.join("b/d.html").exists());
    }

    #[test]
    fn an_unfinished_list_does_not_block_the_next_build() {
        let folder = tempfile::tempdir().expect("a folder");
        let leftover = folder.path().join(".site.b3.7.tmp");
        fs::write(&leftover, "").expect("a file");
        write(folder.path(), &files(&["a.html"])).expect("a site");
        assert!(!leftover.exists());
    }

    #[test]
    fn other_folders_are_left_alone() {
        let folder = tempfile::tempdir().expect("a folder");
        fs::write(folder.path().join("index.html"), "mine").expect("a file");
        let error = write(folder.path(), &files(&["index.html"])).expect_err("not ours");
        assert!(error.to_string().contains("no site"), "{error}");
        let kept = fs::read_to_string(folder.path().join("index.html")).expect("a file");
        assert_eq!(kept, "mine");
    }
}
