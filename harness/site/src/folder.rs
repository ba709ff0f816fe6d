//! Writes the site into its folder.
//!
//! `site.b3` lists every file with its digest, in the format of `b3sum`, and identifies a folder as a site. A file
//! is removed only if it is listed with its current digest.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use harness_report::write_atomically;

const LIST: &str = "site.b3";

/// A site's folder while it is written.
pub(crate) struct Folder<'a> {
    path: &'a Path,
    /// The path and digest of each file of the earlier site.
    old: Vec<(String, String)>,
    written: BTreeMap<String, String>,
    subfolders: BTreeSet<PathBuf>,
}

impl<'a> Folder<'a> {
    /// Opens a folder that is new, empty or holds a site.
    pub(crate) fn open(path: &'a Path) -> Result<Self> {
        let old = listed(path)?;
        // The list comes first, so that the next run recognises the folder after a kill.
        if old.is_empty() {
            write_list(path, &BTreeMap::new())?;
        }
        Ok(Self {
            path,
            old,
            written: BTreeMap::new(),
            subfolders: BTreeSet::new(),
        })
    }

    pub(crate) fn write(&mut self, name: &str, bytes: &[u8]) -> Result<()> {
        self.create_parents(Path::new(name))?;
        let path = self.path.join(name);
        if !fs::read(&path).is_ok_and(|present| present == bytes) {
            // Writing through a link would change another file.
            drop(fs::remove_file(&path));
            fs::write(&path, bytes).with_context(|| path.display().to_string())?;
        }

        let digest = blake3::hash(bytes).to_hex().to_string();
        self.written.insert(name.to_owned(), digest);
        Ok(())
    }

    /// Creates the subfolders of a file, and refuses a file or link in the place of one.
    fn create_parents(&mut self, name: &Path) -> Result<()> {
        let Some(parent) = name.parent() else {
            return Ok(());
        };
        if !self.subfolders.insert(parent.to_owned()) {
            return Ok(());
        }
        self.create_parents(parent)?;

        let path = self.path.join(parent);
        if fs::symlink_metadata(&path).is_ok_and(|metadata| !metadata.is_dir()) {
            bail!("{} is not a folder", path.display());
        }
        fs::create_dir_all(&path).with_context(|| path.display().to_string())
    }

    /// Removes the earlier site's files that were neither written again nor kept. Returns the number written.
    pub(crate) fn finish(self, is_kept: &dyn Fn(&str) -> bool) -> Result<usize> {
        let count = self.written.len();
        let mut files = self.written;
        for (name, digest) in self.old {
            if files.contains_key(&name) {
                continue;
            }
            let path = self.path.join(&name);
            if is_kept(&name) {
                files.insert(name, digest);
            } else if fs::read(&path).is_ok_and(|bytes| *blake3::hash(&bytes).to_hex() == digest) {
                fs::remove_file(&path).with_context(|| path.display().to_string())?;
            }
        }
        write_list(self.path, &files)?;
        Ok(count)
    }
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

fn write_list(folder: &Path, files: &BTreeMap<String, String>) -> Result<()> {
    let lines = files
        .iter()
        .map(|(path, digest)| format!("{digest}  {path}\n"));
    write_atomically(&folder.join(LIST), lines.collect::<String>().as_bytes())?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Writes a site whose files hold their names.
    fn write(path: &Path, names: &[&str]) -> Result<usize> {
        let mut folder = Folder::open(path)?;
        for name in names {
            folder.write(name, name.as_bytes())?;
        }
        folder.finish(&|_| false)
    }

    #[test]
    fn an_interrupted_first_build_does_not_block_the_next() {
        let folder = tempfile::tempdir().expect("a folder");
        let mut interrupted = Folder::open(folder.path()).expect("an empty folder");
        interrupted.write("a.html", b"a.h").expect("a file");

        write(folder.path(), &["a.html"]).expect("a site");
        let page = fs::read_to_string(folder.path().join("a.html")).expect("a file");
        assert_eq!(page, "a.html");
    }

    #[test]
    fn nothing_is_written_through_a_link() {
        let folder = tempfile::tempdir().expect("a folder");
        let [site, mine] = ["site", "mine"].map(|name| folder.path().join(name));
        write(&site, &[]).expect("a site");
        fs::create_dir(&mine).expect("a folder");
        fs::write(mine.join("a.html"), "mine").expect("a file");
        std::os::unix::fs::symlink(&mine, site.join("b")).expect("a link");
        std::os::unix::fs::symlink(mine.join("a.html"), site.join("a.html")).expect("a link");

        let error = write(&site, &["a.html", "b/c/d.html"]).expect_err("a link");
        assert!(error.to_string().ends_with("b is not a folder"), "{error}");
        let kept = fs::read_to_string(mine.join("a.html")).expect("a file");
        assert!(kept == "mine" && !mine.join("c").exists());
    }

    #[test]
    fn only_what_is_ours_is_removed() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("site");
        write(&path, &["a.html", "b/c.html", "b/d.html"]).expect("a site");
        fs::write(path.join("mine.txt"), "mine").expect("a file");
        fs::write(path.join("b/d.html"), "edited").expect("a file");
        write(&path, &["a.html"]).expect("a site");
        assert!(path.join("a.html").exists() && path.join("mine.txt").exists());
        assert!(!path.join("b/c.html").exists() && path.join("b/d.html").exists());
    }

    #[test]
    fn an_unfinished_list_does_not_block_the_next_build() {
        let folder = tempfile::tempdir().expect("a folder");
        let leftover = folder.path().join(".site.b3.7.tmp");
        fs::write(&leftover, "").expect("a file");
        write(folder.path(), &["a.html"]).expect("a site");
        assert!(!leftover.exists());
    }

    #[test]
    fn other_folders_are_left_alone() {
        let folder = tempfile::tempdir().expect("a folder");
        fs::write(folder.path().join("index.html"), "mine").expect("a file");
        let error = write(folder.path(), &["index.html"]).expect_err("not ours");
        assert!(error.to_string().contains("no site"), "{error}");
        let kept = fs::read_to_string(folder.path().join("index.html")).expect("a file");
        assert_eq!(kept, "mine");
    }
}
