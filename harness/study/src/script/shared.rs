//! The files that runs use outside their copies: those at absolute paths, and those that are used in place.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use super::Script;
use super::launch::edited;
use super::observer::Observed;
use crate::failure::Failure;
use crate::run_folder::{Call, RunFolder, glob, is_outside, unwritable};
use crate::workspace::{
    Inputs, Workspace, entries, fingerprint, is_managed, modified, series, stamp,
};

/// The number of entries of a shared folder that are searched for written files.
const MAX_SEARCHED: usize = 5000;
/// The number of written files that one run names.
const MAX_NOTES: usize = 3;

impl Script {
    /// Returns whether all runs write their results to the same place, outside their copies.
    pub(super) fn is_shared(&self, results: &str) -> bool {
        let folder = Path::new(results.trim_start_matches("./"))
            .parent()
            .unwrap_or(Path::new(""));
        let mut links = self.listing.in_place.iter().chain(&self.listing.deferred);
        is_outside(results) || links.any(|link| folder.starts_with(link))
    }
}

/// The state of the shared files before a run.
pub(super) struct SharedFiles<'a> {
    script: &'a Script,
    run: &'a RunFolder,
    call: &'a Call,
    workspace: &'a Workspace<'a>,
    /// The stamp and bytes of each shared file of results.
    results: BTreeMap<PathBuf, (String, Vec<u8>)>,
    start: SystemTime,
}

impl<'a> SharedFiles<'a> {
    pub(super) fn before(
        script: &'a Script,
        run: &'a RunFolder,
        call: &'a Call,
        workspace: &'a Workspace<'a>,
    ) -> io::Result<Self> {
        let mut shared = Self {
            script,
            run,
            call,
            workspace,
            results: BTreeMap::new(),
            start: file_time(run)?,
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

    /// Collects the run's shared results, and adds the shared files that it read to `inputs`. Returns a note for each
    /// other shared place that it wrote to.
    pub(super) fn after(
        self,
        observed: &Observed,
        inputs: &mut Inputs,
    ) -> Result<Vec<String>, Failure> {
        let (listing, fail) = (&self.script.listing, |error| unwritable(&error));
        let mut skipped = Vec::from_iter(self.run.outputs().parent().map(Path::to_owned));
        for (index, file) in self.result_files().iter().enumerate() {
            let (old_stamp, old) = self.results.get(file).cloned().unwrap_or_default();
            if stamp(file) != old_stamp {
                collect(file, &old, &self.run.collected().join(index.to_string())).map_err(fail)?;
            }
            skipped.extend(file.canonicalize());
        }
        let end = file_time(self.run).map_err(fail)?;
        let is_written =
            |file: &Path| modified(file).is_some_and(|time| self.start < time && time <= end);
        let modules = || {
            observed
                .of("module")
                .filter(|file| !observed.made.contains(*file))
        };
        if let Some(module) = modules().find(|module| is_written(module)) {
            return Err(edited(&listing.name_of(module)));
        }
        // A file that a run wrote is an output, even if the run read it again.
        let (outputs, data): (Vec<_>, Vec<_>) = observed
            .of("data")
            .partition(|file| is_written(file) || observed.made.contains(*file));
        let read = modules().chain(data).filter(|file| file.is_file());
        inputs.extend(read.map(|file| (listing.name_of(file), fingerprint(file))));

        let used = self
            .workspace
            .used_in_place()
            .map(|name| listing.root.join(name));
        let places = used
            .chain(self.absolute_arguments())
            .chain(observed.of("folder").cloned());
        let places = places.filter_map(|place| place.canonicalize().ok());
        let found = places
            // Other programs write to `/tmp` itself.
            .filter(|place| !listing.root.starts_with(place) && place.components().count() > 2)
            .filter_map(|place| find(&place, &skipped, &is_written));
        let mut files: Vec<PathBuf> = observed
            .of("written")
            .chain(outputs)
            .cloned()
            .chain(found)
            .collect();
        // Temporary files have gone by now.
        files.retain(|file| file.is_file() && !skipped.contains(file));
        let note = |file: &PathBuf| {
            let name = listing
                .name_of(file)
                .with_file_name(series(Path::new(file.file_name()?)));
            Some(format!(
                "Runs wrote to `{}`, which they all share. If they also read it, they are not independent; write under `{{out}}` instead.",
                name.display()
            ))
        };
        let notes: BTreeSet<String> = files.iter().filter_map(note).collect();
        Ok(notes.into_iter().take(MAX_NOTES).collect())
    }

    /// Returns the absolute paths in the command.
    fn absolute_arguments(&self) -> impl Iterator<Item = PathBuf> {
        let values = self.call.values();
        values.map(PathBuf::from).filter(|path| path.is_absolute())
    }
}

/// Returns the present time by the clock of the file system, which on a cluster is not the node's.
pub(super) fn file_time(run: &RunFolder) -> io::Result<SystemTime> {
    let probe = run.0.join("time.probe");
    fs::write(&probe, "?")?;
    let time = probe.metadata()?.modified();
    fs::remove_file(probe).and(time)
}

/// Returns the first matching file at or under `start`.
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
            return Some(path);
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
