//! A private copy of a script's folder for each run.
//!
//! Scripts write checkpoints and results to fixed paths, and resume from what they find there. In a copy they
//! neither see other runs nor change the user's files. The copy also shows which files a run has read.

mod deferred;
mod fingerprint;
mod listing;
mod tree;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, FileTimes};
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

pub(super) use harness_scheduler::source::is_code;
pub(super) use kit_tracker::LEVELS;
pub(super) use kit_tracker::fingerprint::{content, stamp, variable, variable_name};
use rustix::fs::{AtFlags, CWD, Timespec, Timestamps, utimensat};

pub(super) use self::deferred::{Provided, Provision};
pub(super) use self::fingerprint::{
    ABSENT, Inputs, LEFT, NAMES, Stamps, fingerprint, group, group_of, is_current, is_lookup,
    modified, stamp_time, stamps,
};
pub(super) use self::listing::Listing;
use crate::run_folder::glob;

/// The time of every copy and link in seconds, which a read or a write replaces. ZIP files admit none before 1980.
const BACKDATED_SECONDS: u32 = 1_000_000_000;

/// One run's copy. On drop, it is reduced to the files that the run wrote.
pub(super) struct Workspace<'a> {
    listing: &'a Listing,
    base: PathBuf,
    /// The run's working directory.
    pub(super) directory: PathBuf,
    copies: Vec<PathBuf>,
    folders: Vec<PathBuf>,
    /// The deferred paths that no run has used yet. Each is a link to nothing, whose access time shows a use.
    placeholders: Vec<&'a PathBuf>,
    /// The links to the user's own files and folders, with each file's stamp before the run.
    in_place: BTreeMap<PathBuf, Option<String>>,
    /// Whether the file system records reads.
    pub(super) has_access_times: bool,
}

impl<'a> Workspace<'a> {
    /// Makes a copy under `base`, without the files that are omitted.
    pub(super) fn new(
        listing: &'a Listing,
        provided: &Provided,
        base: &Path,
        is_omitted: &dyn Fn(&Path) -> bool,
    ) -> io::Result<Self> {
        let directory = listing.directory(base);
        let mut workspace = Self {
            listing,
            base: base.to_owned(),
            directory: directory.clone(),
            copies: Vec::new(),
            folders: listing.folders.clone(),
            placeholders: Vec::new(),
            in_place: BTreeMap::new(),
            has_access_times: false,
        };
        for folder in &listing.folders {
            fs::create_dir_all(directory.join(folder))?;
        }
        workspace.has_access_times = has_access_times(base)?;

        let mut files = listing.copied.clone();
        let mut links = listing.in_place.clone();
        for name in listing.deferred.iter().filter(|name| !is_omitted(name)) {
            match provided.get(name).map(AsRef::as_ref) {
                None if workspace.has_access_times => {
                    link(&base.join("not/provided"), &directory.join(name))?;
                    workspace.placeholders.push(name);
                }
                None | Some(Provision::InPlace) => links.push(name.clone()),
                Some(Provision::Common { copy, .. }) => link(copy, &directory.join(name))?,
                Some(Provision::Private(tree)) => {
                    for folder in &tree.folders {
                        fs::create_dir_all(directory.join(name).join(folder))?;
                        workspace.folders.push(tree::below(name, folder));
                    }
                    files.extend(tree.files.iter().map(|file| tree::below(name, file)));
                    links.extend(tree.links.iter().map(|file| tree::below(name, file)));
                }
            }
        }

        for name in links {
            let real = listing.root.join(&name);
            link(&real, &directory.join(&name))?;
            workspace
                .in_place
                .insert(name, real.is_file().then(|| stamp(&real)));
        }

        // A file that has gone or is unreadable is none that the script could use.
        files.retain(|name| !is_omitted(name) && File::open(listing.root.join(name)).is_ok());
        for name in &files {
            let copy = directory.join(name);
            fs::copy(listing.root.join(name), &copy)?;
            backdate(&copy)?;
        }
        for name in &workspace.folders {
            backdate(&directory.join(name))?;
        }
        workspace.copies = files;
        Ok(workspace)
    }

    /// Returns the deferred paths that the run has tried to use in vain. A link that was deleted shows no use.
    pub(super) fn missed(&self) -> Vec<PathBuf> {
        self.placeholders
            .iter()
            .copied()
            .filter(|name| self.directory.join(name).symlink_metadata().is_ok())
            .filter(|name| self.has_followed(name))
            .cloned()
            .collect()
    }

    /// Returns whether the run may have followed a link, or used the copy that stands in its place.
    pub(super) fn has_followed(&self, name: &Path) -> bool {
        let path = self.directory.join(name);
        !self.has_access_times || is_accessed(&path) || !path.is_symlink() && path.is_dir()
    }

    /// Returns the user's own files and folders that the run may have used.
    pub(super) fn used_in_place(&self) -> impl Iterator<Item = &PathBuf> {
        // Without access times, every neighbour would count.
        let is_near = |name: &Path| self.has_access_times || !name.starts_with("..");
        let names = self.in_place.keys();
        names.filter(move |name| is_near(name) && self.has_followed(name))
    }

    /// Returns the copies that the run may have read.
    pub(super) fn read(&self) -> Vec<&PathBuf> {
        let is_read = |name: &&PathBuf| {
            if self.has_access_times {
                is_accessed(&self.directory.join(name))
            } else {
                !has_extension(name, &["log", "out", "err", "md"])
            }
        };
        self.copies.iter().filter(is_read).collect()
    }

    /// Returns the copied folders that the run has listed; `None` if the file system does not record that.
    pub(super) fn listed(&self) -> Option<Vec<PathBuf>> {
        let is_listed = |name: &&PathBuf| is_accessed(&self.directory.join(name));
        let listed = self.folders.iter().filter(is_listed).cloned().collect();

        backdate(&self.base).ok()?;
        entries(&self.base).next()?;
        (self.has_access_times && is_accessed(&self.base)).then_some(listed)
    }

    /// Returns the name of a real path, which may be in this copy or in a common one; `None` if it is elsewhere.
    pub(super) fn name_of(&self, path: &Path, used: &Provided) -> Option<PathBuf> {
        if let Ok(rest) = path.strip_prefix(&self.base) {
            return Some(self.listing.name_of(&self.listing.top().join(rest)));
        }

        used.iter()
            .find_map(|(name, provision)| match &**provision {
                Provision::Common { copy, .. } => {
                    Some(tree::below(name, path.strip_prefix(copy).ok()?))
                }
                _ => None,
            })
    }

    /// Returns the [`series`] of those copies of which the run has saved another version.
    pub(super) fn rewritten<'n>(
        &self,
        names: impl Iterator<Item = &'n PathBuf>,
    ) -> BTreeSet<String> {
        let mut rewritten = BTreeSet::new();
        let mut searched = BTreeSet::new();
        for name in names {
            let copy = self.directory.join(name);
            let pattern = series(name);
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
            if is_rewritten {
                rewritten.insert(pattern);
            }
        }
        rewritten
    }

    /// Fingerprints the files that were `read` or `used`, and returns them with the listed folders of common copies.
    pub(super) fn inputs(&self, read: &[&PathBuf], used: &Provided) -> (Inputs, Vec<PathBuf>) {
        let root = &self.listing.root;
        // A shared file that changed during the run is an output.
        let mut inputs: Inputs = self
            .used_in_place()
            .filter(|name| self.in_place[*name] == Some(stamp(&root.join(name))))
            .map(|name| (name.clone(), fingerprint(&root.join(name))))
            .collect();

        for &name in read {
            let copy = self.directory.join(name);
            let version = if is_unchanged(&copy) {
                content(&copy)
            } else {
                fingerprint(&root.join(name))
            };
            inputs.insert(name.clone(), version);
        }

        let mut listed = Vec::new();
        for (name, provision) in used {
            listed.extend(provision.add_reads(root, name, !self.has_access_times, &mut inputs));
        }
        (inputs, listed)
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

/// Returns whether a file's name suggests a saved model, which may also be a pretrained one.
pub(super) fn is_checkpoint(name: &Path) -> bool {
    is_training_state(name) || is_binary_named(name, &["model", "weights"])
}

/// Returns whether a file's name suggests the state of a training run.
pub(super) fn is_training_state(name: &Path) -> bool {
    let is_text = is_code(name) || has_extension(name, &["yaml", "yml"]);
    !is_text && has_word(name, &["checkpoint", "ckpt", "snapshot"])
        || is_binary_named(name, &["epoch", "last", "best"])
}

fn is_binary_named(name: &Path, words: &[&str]) -> bool {
    let extensions = ["pt", "pth", "pkl", "npz", "h5", "keras", "safetensors"];
    has_extension(name, &extensions) && has_word(name, words)
}

fn has_word(name: &Path, words: &[&str]) -> bool {
    let text = name.to_string_lossy().to_lowercase();
    words.iter().any(|word| text.contains(word))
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

pub(super) fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension()
        .is_some_and(|extension| extensions.iter().any(|other| extension == *other))
}

fn backdated_time() -> SystemTime {
    UNIX_EPOCH + Duration::from_secs(BACKDATED_SECONDS.into())
}

fn is_accessed(copy: &Path) -> bool {
    copy.symlink_metadata()
        .and_then(|file| file.accessed())
        .ok()
        != Some(backdated_time())
}

fn backdate(file: &Path) -> io::Result<()> {
    File::open(file)?.set_times(
        FileTimes::new()
            .set_accessed(backdated_time())
            .set_modified(backdated_time()),
    )
}

fn is_unchanged(copy: &Path) -> bool {
    modified(copy) == Some(backdated_time())
}

/// Makes a link whose access time shows whether it has been followed.
fn link(target: &Path, name: &Path) -> io::Result<()> {
    let time = Timespec {
        tv_sec: BACKDATED_SECONDS.into(),
        tv_nsec: 0,
    };
    let times = Timestamps {
        last_access: time,
        last_modification: time,
    };

    symlink(target, name)?;
    // `has_access_times` notices if this fails.
    let _ = utimensat(CWD, name, &times, AtFlags::SYMLINK_NOFOLLOW);
    Ok(())
}

/// Returns whether the file system beside `base` records that a file was read and that a link was followed.
pub(super) fn has_access_times(base: &Path) -> io::Result<bool> {
    let probes = ["probe", "link"].map(|extension| base.with_extension(extension));
    fs::write(&probes[0], "?")?;
    backdate(&probes[0])?;
    link(&probes[0], &probes[1])?;
    let is_reset = !probes.iter().any(|probe| is_accessed(probe));

    fs::read(&probes[1])?;
    let is_recorded = probes.iter().all(|probe| is_accessed(probe));
    probes.iter().try_for_each(fs::remove_file)?;
    Ok(is_reset && is_recorded)
}
