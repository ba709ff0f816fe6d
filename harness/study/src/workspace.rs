//! A private copy of a script's folder for each run.
//!
//! Scripts write checkpoints and results to fixed paths, and resume from what they find there. In a copy they
//! neither see other runs nor change the user's files. The copy also shows which files a run has read.

use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, File, FileTimes};
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use harness_scheduler::source::{names, short_digest};

/// The bytes that are copied, smallest files first. The remaining files are linked.
const MAX_COPIED_BYTES: u64 = 256 << 20;
/// A subfolder with more entries is linked, and so are all subfolders beyond ten times as many in total.
const MAX_ENTRIES: usize = 1000;
/// The number of folders above the script's that are mirrored, for paths such as `../data`.
const LEVELS: usize = 2;
/// Folders of earlier runs, which are left out.
const GENERATED: [&str; 5] = [
    "__pycache__",
    "lightning_logs",
    "mlruns",
    "multirun",
    "wandb",
];
/// The extensions of the files that enter cache keys whether or not they are read.
const CODE: [&str; 8] = ["py", "sh", "r", "R", "jl", "m", "lua", "js"];

/// Fingerprints of the files that a run has read, by their path from the script's folder.
pub(super) type Inputs = BTreeMap<PathBuf, String>;

/// The contents of a script's folder, as relative paths.
#[derive(Debug, Default)]
pub(super) struct Listing {
    pub(super) root: PathBuf,
    folders: Vec<PathBuf>,
    copied: Vec<PathBuf>,
    pub(super) linked: Vec<PathBuf>,
}

impl Listing {
    pub(super) fn read(root: &Path, is_excluded: &dyn Fn(&Path) -> bool) -> io::Result<Self> {
        let mut listing = Self {
            root: root.canonicalize()?,
            ..Self::default()
        };
        let (mut pending, mut files, mut seen) = (VecDeque::from([PathBuf::new()]), Vec::new(), 0);
        while let Some(folder) = pending.pop_front() {
            let is_root = folder.as_os_str().is_empty();
            let limit = match seen {
                _ if is_root => usize::MAX,
                count if count > 10 * MAX_ENTRIES => 0,
                _ => MAX_ENTRIES,
            };
            let mut found: Vec<_> = entries(&listing.root.join(&folder))
                .take(limit.saturating_add(1))
                .collect();
            seen += found.len();
            if found.len() > limit {
                listing.linked.push(folder);
                continue;
            }
            found.sort_by_key(fs::DirEntry::file_name);
            for entry in found {
                let (name, path) = (folder.join(entry.file_name()), entry.path());
                match entry.metadata() {
                    _ if is_excluded(&path)
                        || GENERATED.iter().any(|other| name.ends_with(other)) => {}
                    Ok(file) if file.is_file() => files.push((file.len(), name)),
                    Ok(file) if file.is_dir() && !is_tooling(&path) => pending.push_back(name),
                    _ => listing.linked.push(name),
                }
            }
            listing.folders.push(folder);
        }
        files.sort();
        let mut bytes = 0;
        for (length, name) in files {
            bytes += length;
            if bytes <= MAX_COPIED_BYTES {
                listing.copied.push(name);
            } else {
                listing.linked.push(name);
            }
        }
        Ok(listing)
    }

    /// Returns a digest of the code as it is now.
    pub(super) fn code_digest(&self) -> u64 {
        let code = self.copied.iter().filter(|name| has_extension(name, &CODE));
        let files: Vec<String> = code
            .map(|name| format!("{} {}", name.display(), content(&self.root.join(name))))
            .collect();
        short_digest(files.iter().map(String::as_str))
    }

    /// Returns the working directory of a copy under `base`.
    pub(super) fn directory(&self, base: &Path) -> PathBuf {
        let top = self
            .root
            .ancestors()
            .take(LEVELS + 1)
            .last()
            .unwrap_or(&self.root);
        base.join(self.root.strip_prefix(top).unwrap_or(Path::new("")))
    }

    /// Makes a copy under `base`, without the file `omitted`.
    pub(super) fn copy(&self, base: &Path, omitted: &Path) -> io::Result<Workspace<'_>> {
        let directory = self.directory(base);
        let mut workspace = Workspace {
            listing: self,
            base: base.to_owned(),
            copies: Vec::new(),
            links: Inputs::new(),
            has_access_times: false,
        };
        for folder in &self.folders {
            fs::create_dir_all(directory.join(folder))?;
        }
        for (real, mirror) in self
            .root
            .ancestors()
            .zip(directory.ancestors())
            .skip(1)
            .take(LEVELS)
        {
            for entry in entries(real)
                .take(MAX_ENTRIES)
                .filter(|entry| !self.root.starts_with(entry.path()))
            {
                symlink(entry.path(), mirror.join(entry.file_name()))?;
            }
        }
        let is_wanted = |name: &&PathBuf| directory.join(name) != directory.join(omitted);
        for name in self.linked.iter().filter(is_wanted) {
            let real = self.root.join(name);
            symlink(&real, directory.join(name))?;
            workspace
                .links
                .extend(real.is_file().then(|| (name.clone(), stamp(&real))));
        }
        // A file that has gone or is unreadable is none that the script could use.
        for name in self
            .copied
            .iter()
            .filter(is_wanted)
            .filter(|name| File::open(self.root.join(name)).is_ok())
        {
            let copy = directory.join(name);
            fs::copy(self.root.join(name), &copy)?;
            backdate(&copy)?;
            workspace.copies.push(name);
        }
        let probe = base.with_extension("probe");
        fs::write(&probe, "?")?;
        backdate(&probe)?;
        fs::read(&probe)?;
        workspace.has_access_times = probe.metadata()?.accessed()? != long_ago();
        fs::remove_file(probe)?;
        Ok(workspace)
    }
}

/// One run's copy. On drop, it is reduced to the files that the run wrote.
pub(super) struct Workspace<'a> {
    listing: &'a Listing,
    base: PathBuf,
    copies: Vec<&'a PathBuf>,
    /// The linked files, as they were before the run.
    pub(super) links: Inputs,
    /// Whether the file system records reads.
    has_access_times: bool,
}

impl Workspace<'_> {
    /// Returns the files that the run may have read, with their subfolders, in which a new file may be new data.
    pub(super) fn inputs(&self) -> Inputs {
        let (directory, mut inputs) = (self.listing.directory(&self.base), self.links.clone());
        for &name in &self.copies {
            let copy = directory.join(name);
            let is_read = if self.has_access_times {
                copy.metadata().and_then(|file| file.accessed()).ok() != Some(long_ago())
            } else {
                !has_extension(name, &["log", "out", "err", "md"])
            };
            if is_read {
                let source = if is_unchanged(&copy) {
                    copy
                } else {
                    self.listing.root.join(name)
                };
                inputs.insert(name.clone(), content(&source));
                let parent = name
                    .parent()
                    .filter(|parent| !parent.as_os_str().is_empty() && !has_extension(name, &CODE));
                if let Some(parent) = parent {
                    inputs
                        .entry(parent.to_owned())
                        .or_insert_with(|| content(&self.listing.root.join(parent)));
                }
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

/// Removes links, unchanged copies, bytecode and empty folders. A leftover only takes space.
fn prune(folder: &Path) {
    for entry in entries(folder) {
        let path = entry.path();
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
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
    name.starts_with('.')
        || name == "node_modules"
        || ["pyvenv.cfg", "conda-meta"]
            .iter()
            .any(|mark| folder.join(mark).exists())
}

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension()
        .is_some_and(|own| extensions.iter().any(|other| own == *other))
}

/// Returns the time of every copy, which a read or a write replaces. ZIP files admit none before 1980.
fn long_ago() -> SystemTime {
    UNIX_EPOCH + Duration::from_secs(1_000_000_000)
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
