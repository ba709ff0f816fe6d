//! A private copy of a script's folder for each run.
//!
//! Scripts write checkpoints and results to fixed paths, and resume from what they find there. In a copy they
//! neither see other runs nor change the user's files. The copy also shows which files a run has read.

mod code;
mod listing;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, FileTimes};
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use harness_scheduler::source::names;
use rustix::fs::{AtFlags, CWD, Timespec, Timestamps, utimensat};

pub(super) use self::code::Code;
pub(super) use self::listing::{LEVELS, Listing};
use crate::kept::glob;

/// The extensions of source files.
const CODE: [&str; 8] = ["py", "sh", "r", "R", "jl", "m", "lua", "js"];
/// The time of every copy and link in seconds, which a read or a write replaces. ZIP files admit none before 1980.
const LONG_AGO: u32 = 1_000_000_000;

/// Fingerprints of the files that a run has read, by their path from the script's folder.
pub(super) type Inputs = BTreeMap<PathBuf, String>;

/// One run's copy. On drop, it is reduced to the files that the run wrote.
pub(super) struct Workspace<'a> {
    listing: &'a Listing,
    base: PathBuf,
    /// The run's working directory.
    pub(super) directory: PathBuf,
    copies: Vec<&'a PathBuf>,
    /// The names of all links.
    linked: Vec<PathBuf>,
    /// The linked files, as they were before the run.
    pub(super) links: Inputs,
    /// Whether the file system records reads.
    has_access_times: bool,
}

impl<'a> Workspace<'a> {
    /// Makes a copy under `base`, without the files that are omitted.
    pub(super) fn new(
        listing: &'a Listing,
        base: &Path,
        is_omitted: &dyn Fn(&Path) -> bool,
    ) -> io::Result<Self> {
        let (root, directory) = (&listing.root, listing.directory(base));
        let mut workspace = Self {
            listing,
            base: base.to_owned(),
            directory: directory.clone(),
            copies: Vec::new(),
            linked: listing.neighbours(),
            links: Inputs::new(),
            has_access_times: false,
        };
        for folder in &listing.folders {
            fs::create_dir_all(directory.join(folder))?;
        }
        for name in listing.linked.iter().filter(|name| !is_omitted(name)) {
            let real = root.join(name);
            workspace
                .links
                .extend(real.is_file().then(|| (name.clone(), stamp(&real))));
            workspace.linked.push(name.clone());
        }
        let time = Timespec {
            tv_sec: LONG_AGO.into(),
            tv_nsec: 0,
        };
        let times = Timestamps {
            last_access: time,
            last_modification: time,
        };
        for name in &workspace.linked {
            symlink(root.join(name), directory.join(name))?;
            // Without its time, a link counts as followed.
            let _ = utimensat(CWD, directory.join(name), &times, AtFlags::SYMLINK_NOFOLLOW);
        }
        // A file that has gone or is unreadable is none that the script could use.
        let is_wanted = |name: &&PathBuf| !is_omitted(name) && File::open(root.join(name)).is_ok();
        for name in listing.copied.iter().filter(is_wanted) {
            let copy = directory.join(name);
            fs::copy(root.join(name), &copy)?;
            backdate(&copy)?;
            workspace.copies.push(name);
        }
        let probe = base.with_extension("probe");
        fs::write(&probe, "?")?;
        backdate(&probe)?;
        fs::read(&probe)?;
        workspace.has_access_times = is_accessed(&probe);
        fs::remove_file(probe)?;
        Ok(workspace)
    }

    /// Returns the links that the run has followed.
    pub(super) fn followed(&self) -> impl Iterator<Item = &PathBuf> {
        self.linked
            .iter()
            .filter(|name| is_accessed(&self.directory.join(name)))
    }

    /// Returns the copies that the run may have read.
    pub(super) fn read(&self) -> Vec<&'a PathBuf> {
        let is_read = |name: &&PathBuf| {
            if self.has_access_times {
                is_accessed(&self.directory.join(name))
            } else {
                !has_extension(name, &["log", "out", "err", "md"])
            }
        };
        self.copies.iter().copied().filter(is_read).collect()
    }

    /// Returns the [`series`] of those copies of which the run has saved another version.
    pub(super) fn rewritten<'n>(
        &self,
        names: impl Iterator<Item = &'n PathBuf>,
    ) -> BTreeSet<String> {
        let (mut rewritten, mut searched) = (BTreeSet::new(), BTreeSet::new());
        for name in names {
            let (copy, pattern) = (self.directory.join(name), series(name));
            let is_rewritten = if is_unchanged(&copy) {
                let is_saved = |file: &PathBuf| {
                    !file.is_symlink() && !is_unchanged(file) && series(file) == series(&copy)
                };
                searched.insert(pattern.clone())
                    && glob(&self.directory, &pattern).iter().any(is_saved)
            } else {
                // A checkpoint of finished training is saved again as it was.
                is_checkpoint(name) || content(&copy) != content(&self.listing.root.join(name))
            };
            rewritten.extend(is_rewritten.then_some(pattern));
        }
        rewritten
    }

    /// Fingerprints the files that were `read`, with their subfolders, in which a new file may be new data.
    pub(super) fn inputs(&self, read: &[&PathBuf]) -> Inputs {
        let (root, mut inputs) = (&self.listing.root, self.links.clone());
        for &name in read {
            let copy = self.directory.join(name);
            let source = if is_unchanged(&copy) {
                copy
            } else {
                root.join(name)
            };
            inputs.insert(name.clone(), content(&source));
            let parent = name
                .parent()
                .filter(|parent| parent.file_name().is_some() && !is_code(name));
            if let Some(parent) = parent {
                inputs
                    .entry(parent.to_owned())
                    .or_insert_with(|| content(&root.join(parent)));
            }
        }
        inputs
    }
}

impl Drop for Workspace<'_> {
    fn drop(&mut self) {
        prune(&self.base);
    }
}

/// Removes links, unchanged copies, bytecode, environments and empty folders. A leftover only takes space.
fn prune(folder: &Path) {
    for entry in entries(folder) {
        let path = entry.path();
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            if is_environment(&path) {
                drop(fs::remove_dir_all(&path));
            }
            prune(&path);
        } else if path.is_symlink() || is_unchanged(&path) || has_extension(&path, &["pyc"]) {
            drop(fs::remove_file(path));
        }
    }
    drop(fs::remove_dir(folder));
}

pub(super) fn entries(folder: &Path) -> impl Iterator<Item = fs::DirEntry> + use<> {
    fs::read_dir(folder).into_iter().flatten().flatten()
}

/// Returns whether a folder is hidden or holds installed packages.
pub(super) fn is_tooling(folder: &Path) -> bool {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    name.starts_with('.') || is_managed(folder)
}

/// Returns whether a folder belongs to Git, a package manager or a cache, so that runs may share it.
pub(super) fn is_managed(folder: &Path) -> bool {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    [".git", ".pixi", "node_modules"].contains(&&*name)
        || name.starts_with('.') && name.contains("cache")
        || is_environment(folder)
}

pub(super) fn is_environment(folder: &Path) -> bool {
    ["pyvenv.cfg", "conda-meta"]
        .iter()
        .any(|mark| folder.join(mark).exists())
}

pub(super) fn is_code(name: &Path) -> bool {
    has_extension(name, &CODE)
}

/// Returns whether a file's name suggests saved training state.
pub(super) fn is_checkpoint(name: &Path) -> bool {
    let text = name.to_string_lossy().to_lowercase();
    let has = |words: &[&str]| words.iter().any(|word| text.contains(word));
    let is_binary = has_extension(
        name,
        &["pt", "pth", "pkl", "npz", "h5", "keras", "safetensors"],
    );
    !is_code(name)
        && (has(&["checkpoint", "ckpt", "snapshot"]) && !has_extension(name, &["yaml", "yml"])
            || is_binary && has(&["model", "weights", "epoch", "last", "best"]))
}

/// Returns the pattern of all numbered versions of a file: `ckpt-*.pt` for `ckpt-10.pt`.
pub(super) fn series(name: &Path) -> String {
    let mut text: Vec<char> = name
        .to_string_lossy()
        .replace(|c: char| c.is_ascii_digit(), "*")
        .chars()
        .collect();
    text.dedup_by(|a, b| (*a, *b) == ('*', '*'));
    text.into_iter().collect()
}

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension()
        .is_some_and(|own| extensions.iter().any(|other| own == *other))
}

fn long_ago() -> SystemTime {
    UNIX_EPOCH + Duration::from_secs(LONG_AGO.into())
}

fn is_accessed(copy: &Path) -> bool {
    copy.symlink_metadata()
        .and_then(|file| file.accessed())
        .ok()
        != Some(long_ago())
}

fn backdate(file: &Path) -> io::Result<()> {
    File::open(file)?.set_times(
        FileTimes::new()
            .set_accessed(long_ago())
            .set_modified(long_ago()),
    )
}

fn is_unchanged(copy: &Path) -> bool {
    modified(copy) == Some(long_ago())
}

pub(super) fn modified(file: &Path) -> Option<SystemTime> {
    file.metadata().and_then(|file| file.modified()).ok()
}

/// Fingerprints a file that may be too large to read.
pub(super) fn stamp(file: &Path) -> String {
    let time = modified(file).and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    format!(
        "{} bytes at {}",
        file.metadata().map_or(0, |file| file.len()),
        time.unwrap_or_default().as_nanos()
    )
}

/// Fingerprints a file by its bytes, or a folder by its names.
fn content(path: &Path) -> String {
    let bytes = fs::read(path).unwrap_or_else(|_| {
        let mut names = names(path);
        names.sort();
        names.join("/").into_bytes()
    });
    blake3::hash(&bytes).to_hex()[..32].to_owned()
}

/// Returns whether a file still has its fingerprint of either kind.
pub(super) fn is_current(path: &Path, fingerprint: &str) -> bool {
    fingerprint
        == if fingerprint.contains(' ') {
            stamp(path)
        } else {
            content(path)
        }
}
