//! The saved folder of one run of a script. Metrics are read from it, so a corrected name or pattern reruns nothing.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use harness_scheduler::source::matches_pattern;
use serde::{Deserialize, Serialize};
use walkdir::{DirEntry, WalkDir};

use super::failure::Failure;
use super::listed;
use super::workspace::{Inputs, entries, modified};

/// The store's folder of all saved runs.
pub(super) const OUTPUTS: &str = "script-runs";
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(50);
const RECORD: &str = "finished.json";
/// The part of a folder's name that marks the runs in it as replaced. A number follows it.
pub(super) const EARLIER: &str = ".earlier-";
/// The file which says that a run has left a folder, so that cached cells may belong to a run that is not there.
pub(super) const MOVED: &str = ".moved";

/// A function that fails once the run should stop.
pub(super) type Stop<'a> = &'a dyn Fn() -> Result<(), Failure>;

/// One call of a script. All placeholders but `{out}` are filled in.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(super) struct Call {
    pub(super) arguments: Vec<String>,
    pub(super) results: String,
    /// The axes and values that choose among the call's results.
    #[serde(default)]
    pub(super) selection: Vec<(String, String)>,
}

impl Call {
    /// Returns the arguments, with only the value of each `--option=value`.
    pub(super) fn values(&self) -> impl Iterator<Item = &str> {
        self.arguments
            .iter()
            .filter_map(|word| word.rsplit('=').next())
    }
}

/// The record of a finished run.
#[derive(Debug, Deserialize, Serialize)]
pub(super) struct RunRecord {
    pub(super) call: Call,
    pub(super) duration: Duration,
    pub(super) inputs: Inputs,
    /// The working directory, relative to the run's folder.
    pub(super) directory: PathBuf,
    /// How the script crashed or timed out, if it did.
    pub(super) crash: Option<String>,
    /// Warnings about the run's isolation; `None` if an earlier version made it without looking.
    pub(super) notes: Option<Vec<String>>,
    /// The study's names and patterns when they last failed to read this run.
    pub(super) rejected_by: Option<String>,
    /// The deferred paths that it used; `None` if an earlier version made it, which saw no reads outside the copy.
    pub(super) used: Option<Vec<PathBuf>>,
    /// Whether other runs of the study were running at the same time.
    #[serde(default)]
    pub(super) had_company: bool,
    /// A digest of `sources` and the versions; `None` if only the name of the study's folder records them.
    pub(super) setup: Option<String>,
    /// Influences on the run that are not inputs, such as packages; `None` if an earlier version left them out.
    pub(super) hints: Option<Inputs>,
    /// The variables among the hints that choose packages, or that a package asked for by name.
    #[serde(default)]
    pub(super) package_variables: Vec<String>,
    /// The study's settings when the crash last counted as a divergence.
    pub(super) diverged_under: Option<String>,
    /// Whether the run must not be used again, although its inputs may be unchanged.
    #[serde(default)]
    pub(super) is_revoked: bool,
}

/// A run's folder.
#[derive(Debug)]
pub(super) struct RunFolder(pub(super) PathBuf);

impl RunFolder {
    /// Returns the folder that holds the runs of all studies and versions.
    pub(super) fn outputs(&self) -> &Path {
        self.0.ancestors().nth(2).unwrap_or(&self.0)
    }

    /// Returns the folder in which the first run is made a second time.
    pub(super) fn again(&self) -> Self {
        Self(format!("{}-again", self.0.display()).into())
    }

    pub(super) fn log(&self) -> PathBuf {
        self.0.join("log.txt")
    }

    pub(super) fn out(&self) -> PathBuf {
        self.0.join("out")
    }

    /// Returns the folder for copies of results that were written outside the run's own folders.
    pub(super) fn collected(&self) -> PathBuf {
        self.0.join("collected")
    }

    pub(super) fn record(&self) -> Option<RunRecord> {
        serde_json::from_slice(&fs::read(self.0.join(RECORD)).ok()?).ok()
    }

    pub(super) fn finish(&self, record: &RunRecord) -> io::Result<()> {
        fs::write(self.0.join(RECORD), serde_json::to_vec(record)?)
    }

    /// Changes the run's record, if it has one.
    pub(super) fn amend(&self, change: impl FnOnce(&mut RunRecord)) -> io::Result<()> {
        let Some(mut record) = self.record() else {
            return Ok(());
        };
        change(&mut record);
        self.finish(&record)
    }

    /// Marks the run as unfinished.
    pub(super) fn discard(&self) {
        // In a read-only store, the next write fails too and is reported.
        drop(fs::remove_file(self.0.join(RECORD)));
    }

    /// Moves a finished run, replacing an unfinished one.
    pub(super) fn move_to(&self, target: &Self, record: &RunRecord) -> io::Result<()> {
        if record.crash.is_none() || record.diverged_under.is_some() {
            File::create(self.0.with_file_name(MOVED))?;
        }
        drop(fs::remove_dir_all(&target.0));
        fs::rename(&self.0, &target.0)
    }

    /// Moves the run, if it has finished, to a folder of earlier runs. The caller holds its lock.
    pub(super) fn retire(&self) -> Result<(), Failure> {
        let (Some(record), Some(folder), Some(name)) =
            (self.record(), self.0.parent(), self.0.file_name())
        else {
            return Ok(());
        };

        let free = (1..u32::MAX)
            .map(|number| PathBuf::from(format!("{}{EARLIER}{number}", folder.display())))
            .find(|folder| !folder.join(name).exists())
            .unwrap_or_default();
        // The lock file also marks the folder as ours.
        lock(&free, "earlier", &|| Ok(()))?;
        self.move_to(&Self(free.join(name)), &record)
            .map_err(Failure::from)
    }

    /// Returns the run's own files that match `results`, oldest first.
    pub(super) fn results(&self, results: &str, directory: &Path) -> Vec<PathBuf> {
        if let Some(rest) = results.strip_prefix("{out}") {
            return glob(&self.0, &format!("out{rest}"));
        }

        let name = results.rsplit('/').next().unwrap_or_default();
        let mut files = glob(&self.collected(), &format!("*/{name}"));
        if !is_outside(results) {
            files.extend(glob(&self.out(), results));
            files.extend(glob(directory, results));
        }
        files
    }

    /// Lists the files that the run wrote, for a message.
    pub(super) fn written(&self, directory: &Path) -> String {
        let mut names = Vec::new();
        for (prefix, folder) in [("{out}/", self.out().as_path()), ("", directory)] {
            for file in glob(folder, "**/*") {
                if let Ok(name) = file.strip_prefix(folder) {
                    names.push(format!("`{prefix}{}`", name.display()));
                }
            }
        }

        names.sort_by_key(|name| {
            (
                !name.contains(".csv") && !name.contains(".json"),
                name.clone(),
            )
        });
        if names.is_empty() {
            String::new()
        } else {
            format!("; it wrote {}", listed(names.into_iter(), 8, ", "))
        }
    }
}

/// Returns whether a path leaves the script's folder.
pub(super) fn is_outside(path: &str) -> bool {
    path.starts_with('/') || path.split('/').any(|part| part == "..")
}

/// Returns the files that match a path with `*` and `**`, oldest first.
pub(super) fn glob(folder: &Path, pattern: &str) -> Vec<PathBuf> {
    let start = if pattern.starts_with('/') {
        Path::new("/")
    } else {
        folder
    };
    let mut paths = vec![start.to_owned()];

    for part in pattern.split('/').filter(|part| !part.is_empty()) {
        if part == "**" {
            paths = paths
                .iter()
                .flat_map(WalkDir::new)
                .flatten()
                .filter(|entry| entry.depth() == 0 || entry.file_type().is_dir())
                .map(DirEntry::into_path)
                .collect();
        } else if part.contains('*') {
            paths = paths
                .iter()
                .flat_map(|folder| entries(folder))
                .filter(|entry| matches_pattern(&entry.file_name().to_string_lossy(), part))
                .map(|entry| entry.path())
                .collect();
        } else {
            paths.iter_mut().for_each(|path| path.push(part));
        }
    }

    paths.retain(|path| path.is_file());
    // The length orders `checkpoint-9` before `checkpoint-10`.
    paths.sort_by_cached_key(|path| (modified(path), path.as_os_str().len(), path.clone()));
    paths
}

/// Waits for a lock that excludes other threads, processes and cluster nodes.
pub(super) fn lock(folder: &Path, name: &str, stop: Stop<'_>) -> Result<File, Failure> {
    let path = folder.join(format!(".{name}.lock"));
    let fail =
        |error: io::Error| Failure::fatal(format!("cannot lock `{}`: {error}", path.display()));
    let file = fs::create_dir_all(folder)
        .and_then(|()| File::create(&path))
        .map_err(fail)?;

    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::Error(error)) => return Err(fail(error)),
            Err(TryLockError::WouldBlock) => stop()?,
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Counts the saved runs of studies' scripts in a store.
pub fn count_outputs(store: &Path) -> usize {
    glob(&store.join(OUTPUTS), "*/*/log.txt").len()
}

/// Removes the logs and files that the scripts of the chosen studies have written to a store.
///
/// # Errors
/// A file cannot be removed.
pub fn remove_outputs(store: &Path, is_chosen: impl Fn(&str) -> bool) -> io::Result<()> {
    crate::script::journal::abandoned(&store.join(OUTPUTS)).for_each(drop);
    // Only folders with our lock files are ours.
    for lock in glob(&store.join(OUTPUTS), "*/.*.lock") {
        if let Some(folder) = lock.parent().filter(|folder| folder.exists())
            && is_chosen(version(folder).map_or("", |(slug, _)| slug))
        {
            fs::remove_dir_all(folder)?;
        }
    }
    Ok(())
}

/// Returns the slug and the digest in the name of a folder of runs.
pub(super) fn version(folder: &Path) -> Option<(&str, &str)> {
    let name = folder.file_name()?.to_str()?.split(EARLIER).next()?;
    name.rsplit_once('-')
        .filter(|(_, digest)| digest.len() == 16)
}
