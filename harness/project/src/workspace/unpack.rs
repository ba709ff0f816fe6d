//! Unpacks the embedded release, and restores files that were deleted from it.
//!
//! Clusters purge old files from cache folders. Deleting a file changes its folder's modification time,
//! so an index of those times detects a purge without a look at each of the thousands of files.

use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use anyhow::Result;
use flate2::read::GzDecoder;
use harness_core::manifest::split_files;
use harness_report::write_atomically;
use walkdir::WalkDir;

use crate::workspace::config::{Config, Release};
use crate::workspace::scratch::Scratch;

/// The prefix of an unpacked release's folder; a digest follows.
pub(crate) const PREFIX: &str = "release-";
/// The index has a folder to itself, so that writing it changes no time that it lists.
const INDEX_FOLDER: &str = ".index";
const INDEX_FILE: &str = "folders";

/// Returns the name of a release's folder.
pub(crate) fn folder_name(release: &Release, config: &Config) -> String {
    let mut hasher = blake3::Hasher::new();
    // A gzip file ends with the checksum and the size of its content, so no command has to read the whole archive.
    hasher.update(release.files.last_chunk::<8>().unwrap_or(&[0; 8]));
    hasher.update(&release.files.len().to_le_bytes());
    for paper in &config.papers {
        hasher.update(paper.manifest.as_bytes());
    }
    format!("{PREFIX}{}", &hasher.finalize().to_hex()[..12])
}

/// Returns whether a folder holds a release from which nothing was deleted.
pub(crate) fn is_intact(target: &Path) -> bool {
    let Ok(index) = fs::read_to_string(target.join(INDEX_FOLDER).join(INDEX_FILE)) else {
        return false;
    };
    let is_unchanged = |line: &str| {
        let entry = line.split_once(' ');
        entry.is_some_and(|(time, folder)| {
            modified(&target.join(folder)).is_ok_and(|now| now == time)
        })
    };
    !index.is_empty() && index.lines().all(is_unchanged)
}

/// Unpacks a release into `parent/name`, keeping the files that are there. Only complete files are
/// renamed into place, so a killed or concurrent process does no harm.
pub(crate) fn unpack(release: &Release, config: &Config, parent: &Path, name: &str) -> Result<()> {
    let scratch = Scratch::new(parent, &*config.observer)?;
    let new = scratch.path().join("reports");
    let mut archive = tar::Archive::new(GzDecoder::new(release.files));
    // The archive's fixed dates would make every file look old enough to purge.
    archive.set_preserve_mtime(false);
    archive.unpack(&new)?;
    write_manifests(config, &new)?;

    let folders = list_folders(&new)?;
    fs::create_dir(new.join(INDEX_FOLDER))?;
    let target = parent.join(name);
    move_missing(&new, &target)?;

    let mut index = Vec::new();
    for folder in &folders {
        index.push(format!(
            "{} {}\n",
            modified(&target.join(folder))?,
            folder.display()
        ));
    }
    write_atomically(
        &target.join(INDEX_FOLDER).join(INDEX_FILE),
        index.concat().as_bytes(),
    )?;
    Ok(())
}

/// Writes the manifests, which the papers embed and the archive therefore lacks.
fn write_manifests(config: &Config, root: &Path) -> io::Result<()> {
    for paper in &config.papers {
        let race = root.join("races").join(paper.slug);
        let folder = if race.is_dir() {
            race
        } else {
            root.join("papers").join(paper.slug)
        };
        for (name, text) in split_files(paper.manifest) {
            let path = folder.join(name);
            fs::create_dir_all(path.parent().unwrap_or(&folder))?;
            fs::write(path, text)?;
        }
    }
    Ok(())
}

/// Returns the relative paths of `root` and of all folders below it.
fn list_folders(root: &Path) -> Result<Vec<PathBuf>> {
    let mut folders = Vec::new();
    for entry in WalkDir::new(root).contents_first(true) {
        let entry = entry.map_err(io::Error::from)?;
        if entry.file_type().is_dir() {
            let name = entry.path().strip_prefix(root)?;
            folders.push(Path::new(".").iter().chain(name).collect());
        }
    }
    Ok(folders)
}

fn modified(folder: &Path) -> io::Result<String> {
    let metadata = fs::metadata(folder)?;
    Ok(format!("{}.{}", metadata.mtime(), metadata.mtime_nsec()))
}

/// Moves the files and folders that `to` lacks from `from`.
fn move_missing(from: &Path, to: &Path) -> io::Result<()> {
    if !to.exists() {
        match fs::rename(from, to) {
            // Another process was faster.
            Err(_) if to.exists() => {}
            moved => return moved,
        }
    }
    if from.is_dir() {
        // Collected first, because the loop removes entries.
        let entries: Vec<_> = fs::read_dir(from)?.collect::<io::Result<_>>()?;
        for entry in entries {
            move_missing(&entry.path(), &to.join(entry.file_name()))?;
        }
    }
    Ok(())
}
