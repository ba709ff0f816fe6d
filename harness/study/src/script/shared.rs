//! The files that runs share because no copy can hold them: large ones, links and absolute paths.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use super::Script;
use crate::failure::Failure;
use crate::kept::{Call, Kept, glob, is_outside, unwritable};
use crate::workspace::{Workspace, entries, is_current, is_managed, modified, series, stamp};

/// The number of entries of a shared folder that are searched for written files.
const MAX_SEARCHED: usize = 5000;
/// Folders of the system, whose files change by themselves.
const SYSTEM: [&str; 5] = ["/dev/null", "/dev/std", "/dev/fd", "/proc/", "/sys/"];

impl Script {
    /// Returns whether all runs write their results to the same place, outside their copies.
    pub(super) fn is_shared(&self, results: &str) -> bool {
        let folder = Path::new(results.trim_start_matches("./"))
            .parent()
            .unwrap_or(Path::new(""));
        is_outside(results)
            || self
                .listing
                .linked
                .iter()
                .any(|link| folder.starts_with(link))
    }
}

/// The state of the shared files before a run.
pub(super) struct SharedFiles<'a> {
    script: &'a Script,
    kept: &'a Kept,
    call: &'a Call,
    workspace: &'a Workspace<'a>,
    /// The stamp and bytes of each shared file of results.
    results: BTreeMap<PathBuf, (String, Vec<u8>)>,
    start: SystemTime,
}

impl<'a> SharedFiles<'a> {
    pub(super) fn before(
        script: &'a Script,
        kept: &'a Kept,
        call: &'a Call,
        workspace: &'a Workspace<'a>,
    ) -> io::Result<Self> {
        let mut shared = Self {
            script,
            kept,
            call,
            workspace,
            results: BTreeMap::new(),
            start: file_time(kept)?,
        };
        for file in shared.result_files() {
            shared.results.insert(
                file.clone(),
                (stamp(&file), fs::read(file).unwrap_or_default()),
            );
        }
        Ok(shared)
    }

    fn result_files(&self) -> Vec<PathBuf> {
        if self.script.is_shared(&self.call.results) {
            glob(&self.workspace.directory, &self.call.results)
        } else {
            Vec::new()
        }
    }

    /// Collects the run's shared results. Returns a note for each other shared place that it wrote to.
    pub(super) fn after(self) -> Result<Vec<String>, Failure> {
        let (root, fail) = (&self.script.listing.root, |error| unwritable(&error));
        let mut links = self.workspace.links.iter();
        if let Some((name, _)) = links.find(|(name, old)| !is_current(&root.join(name), old)) {
            return Err(Failure::Fatal(format!(
                "`{}` changed during the run, but all runs share it, because it is large or a link; if it is an output, move it away",
                name.display()
            )));
        }
        let places: BTreeSet<PathBuf> = self
            .workspace
            .followed()
            .cloned()
            .chain(self.absolute_paths())
            .collect();
        let mut skipped = Vec::from_iter(self.kept.0.ancestors().nth(3).map(Path::to_owned));
        for (index, file) in self.result_files().iter().enumerate() {
            let (old_stamp, old) = self.results.get(file).cloned().unwrap_or_default();
            if stamp(file) != old_stamp {
                collect(file, &old, &self.kept.collected().join(index.to_string()))
                    .map_err(fail)?;
            }
            skipped.extend(file.canonicalize());
        }
        let during = self.start..=file_time(self.kept).map_err(fail)?;
        let is_written = |file: &Path| modified(file).is_some_and(|time| during.contains(&time));
        let note = |place: &PathBuf| {
            let file = find(
                &root.join(place).canonicalize().ok()?,
                &skipped,
                &is_written,
            )?;
            let name = if file.as_os_str().is_empty() {
                place.clone()
            } else {
                place.join(series(&file))
            };
            Some(format!(
                "Runs wrote to `{}`, which they all share. If they also read it, they are not independent; write under `{{out}}` instead.",
                name.display()
            ))
        };
        Ok(places.iter().filter_map(note).collect())
    }

    /// Returns the existing paths that start with an absolute path of the command, the code or a configuration.
    fn absolute_paths(&self) -> Vec<PathBuf> {
        let texts = self
            .call
            .arguments
            .iter()
            .map(String::as_str)
            .chain([self.script.code.text()]);
        let words =
            texts.flat_map(|text| text.split(|c: char| c.is_whitespace() || "\"'=>(,".contains(c)));
        let is_path_char = |c: char| c.is_alphanumeric() || "/._-~".contains(c);
        let starts: BTreeSet<&str> = words
            .filter(|word| {
                word.starts_with(['/', '~'])
                    && !SYSTEM.iter().any(|system| word.starts_with(system))
            })
            .filter_map(|word| word.split(|c| !is_path_char(c)).next())
            .collect();
        let home = std::env::home_dir().unwrap_or_default();
        let mut paths = Vec::new();
        for start in starts {
            let start = start
                .strip_prefix("~/")
                .map_or_else(|| PathBuf::from(start), |rest| home.join(rest));
            // Other programs write to `/tmp` itself.
            if let (Some(folder), Some(name), 3..) = (
                start.parent(),
                start.file_name(),
                start.components().count(),
            ) {
                let exists = start.exists();
                let is_meant = |entry: &fs::DirEntry| {
                    if exists {
                        entry.file_name() == name
                    } else {
                        entry
                            .file_name()
                            .as_encoded_bytes()
                            .starts_with(name.as_encoded_bytes())
                    }
                };
                paths.extend(
                    entries(folder)
                        .take(MAX_SEARCHED)
                        .filter(is_meant)
                        .map(|entry| entry.path()),
                );
            }
        }
        paths.retain(|path| !self.script.listing.root.starts_with(path));
        paths
    }
}

/// Returns the present time by the clock of the file system, which on a cluster is not the node's.
fn file_time(kept: &Kept) -> io::Result<SystemTime> {
    let probe = kept.0.join("time.probe");
    fs::write(&probe, "?")?;
    let time = probe.metadata()?.modified();
    fs::remove_file(probe).and(time)
}

/// Returns the first matching file at or under `start`, relative to it.
fn find(start: &Path, skipped: &[PathBuf], matches: &dyn Fn(&Path) -> bool) -> Option<PathBuf> {
    let mut pending = BTreeSet::from([start.to_owned()]);
    for _ in 0..MAX_SEARCHED {
        let path = pending.pop_first()?;
        if skipped.iter().any(|other| path.starts_with(other))
            || path.ends_with("__pycache__")
            || path.is_symlink()
        {
            continue;
        }
        if path.is_file() && matches(&path) {
            return path.strip_prefix(start).ok().map(Path::to_owned);
        }
        if path.is_dir() && !is_managed(&path) {
            pending.extend(entries(&path).take(MAX_SEARCHED).map(|entry| entry.path()));
        }
    }
    None
}

/// Copies a shared file into a folder. If the run appended to it, only the header and the new rows are its own.
fn collect(file: &Path, old: &[u8], folder: &Path) -> io::Result<()> {
    let mut bytes = fs::read(file)?;
    if bytes.len() > old.len() && bytes.starts_with(old) && old.ends_with(b"\n") {
        let header = old
            .split_inclusive(|byte| *byte == b'\n')
            .next()
            .filter(|line| !line.starts_with(b"{"));
        bytes.drain(header.map_or(0, <[u8]>::len)..old.len());
    }
    fs::create_dir_all(folder)?;
    fs::write(folder.join(file.file_name().unwrap_or_default()), bytes)
}
