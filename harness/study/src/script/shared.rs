//! The files that runs use outside their copies: those at absolute paths, and those that are used in place.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError};
use std::time::SystemTime;

use kit_tracker::Observed;
use kit_tracker::observer::note_left;

use super::Script;
use super::baseline::{Baseline, left};
use super::launch::edited;
use crate::failure::Failure;
use crate::run_folder::{Call, RunFolder, glob, is_outside};
use crate::workspace::{
    Inputs, LEFT, Workspace, entries, fingerprint, group, group_of, is_checkpoint, is_code,
    is_managed, modified, series, stamp, stamp_time,
};

/// The number of entries of a shared folder that are searched for written files.
const MAX_SEARCHED: usize = 5000;
/// The number of written files that one run names.
const MAX_NOTES: usize = 3;
/// The number of written files in `shared` whose removal a run's record shows.
const MAX_LEFT: usize = 1000;
/// The number of files that a run may read before its record holds groups of them.
const MAX_SINGLE_FILES: usize = 2000;
/// The number of files of a group that it must then have read.
const MIN_GROUP: usize = 10;

impl Script {
    /// Returns whether all runs write their results to the same place, outside their copies.
    pub(super) fn is_shared(&self, results: &str) -> bool {
        let folder = Path::new(results.trim_start_matches("./"))
            .parent()
            .unwrap_or(Path::new(""));
        let mut links = self.listing.in_place.iter().chain(&self.listing.deferred);
        is_outside(results) || links.any(|link| folder.starts_with(link))
    }

    /// Returns the files outside the script's folder that the command names, with their stamps.
    fn files_in_arguments(&self, call: &Call) -> Vec<(PathBuf, String)> {
        // An installed interpreter has another timestamp on every node, and `version` covers it.
        let program = self.worker.version.first().map(String::as_str);
        call.values()
            .filter(|name| is_outside(name) && Some(*name) != program)
            .map(|name| self.listing.root.join(name))
            .filter(|file| file.is_file())
            .map(|file| (file.clone(), stamp(&file)))
            .collect()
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
    /// The stamp of each file that the command names by an absolute path or above the script's folder.
    arguments: Vec<(PathBuf, String)>,
    baseline: Arc<Baseline>,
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
            arguments: script.files_in_arguments(call),
            baseline: script.baseline(run.outputs()),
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

    /// Collects the run's shared results. Returns its inputs outside the copy, and a note for each other shared place
    /// that it wrote to; `None` if it must start again. `suspects` holds the files that changed in its earlier starts.
    pub(super) fn after(
        self,
        observed: &Observed,
        suspects: &mut Inputs,
    ) -> Result<Option<(Inputs, Vec<String>)>, Failure> {
        let mut skipped = Vec::from_iter(self.run.outputs().parent().map(Path::to_owned));
        for (index, file) in self.result_files().iter().enumerate() {
            let (old_stamp, old) = self.results.get(file).cloned().unwrap_or_default();
            if stamp(file) != old_stamp {
                collect(file, &old, &self.run.collected().join(index.to_string()))?;
            }
            skipped.extend(file.canonicalize());
        }

        let end = file_time(self.run)?;
        self.refuse_resumption(observed)?;
        let Some(mut inputs) = self.inputs(observed, &skipped, end, suspects)? else {
            return Ok(None);
        };

        let files = self.written_files(observed, &inputs, &skipped, end);
        let notes: BTreeSet<String> = files
            .iter()
            .filter_map(|file| self.written_note(file))
            .collect();
        inputs.extend(self.baseline.inputs(self.run.outputs())?);
        Ok(Some((inputs, notes.into_iter().take(MAX_NOTES).collect())))
    }

    /// Fails if the run has read an outside checkpoint that was there before it, and has then replaced it.
    fn refuse_resumption(&self, observed: &Observed) -> Result<(), Failure> {
        let resumed = observed.reads().find(|(file, old)| {
            let is_earlier = stamp_time(old).is_some_and(|time| time <= self.start);
            is_earlier && observed.has_written(file) && is_checkpoint(file)
        });
        match resumed {
            Some((file, _)) => Err(Failure::fatal(format!(
                "the script read `{}` and then replaced it, so each run would resume from the one before; keep its \
                 checkpoints under `{{out}}` instead",
                self.script.listing.name_of(&file).display()
            ))),
            None => Ok(()),
        }
    }

    /// Returns the outside files that changed between the run's start and its `end`. Of those that Python has not
    /// reported, it finds one in each folder that the run may have used.
    fn written_files(
        &self,
        observed: &Observed,
        inputs: &Inputs,
        skipped: &[PathBuf],
        end: SystemTime,
    ) -> Vec<PathBuf> {
        let listing = &self.script.listing;
        let is_written =
            |file: &Path| modified(file).is_some_and(|time| self.start < time && time <= end);

        let used = self
            .workspace
            .used_in_place()
            .map(|name| listing.root.join(name));
        let listed = observed.of("listed").filter(|folder| is_written(folder));
        let unreported = used
            .chain(self.absolute_arguments())
            .chain(observed.of("folder").cloned())
            .chain(listed.cloned())
            .filter_map(|place| place.canonicalize().ok())
            // Other programs write to `/tmp` itself.
            .filter(|place| !listing.root.starts_with(place) && place.components().count() > 2)
            .filter_map(|place| find(&place, skipped, &is_written));

        let left_by_runs = inputs
            .iter()
            .filter(|(_, old)| *old == LEFT)
            .map(|(name, _)| listing.root.join(name));
        let mut files: Vec<PathBuf> = observed
            .of("written")
            .cloned()
            .chain(left_by_runs)
            .chain(unreported)
            .collect();
        // Temporary files have gone by now.
        files.retain(|file| file.is_file() && is_written(file) && !skipped.contains(file));
        files
    }

    fn written_note(&self, file: &Path) -> Option<String> {
        let name = self
            .script
            .listing
            .name_of(file)
            .with_file_name(series(Path::new(file.file_name()?)));
        Some(format!(
            "Runs wrote to `{}`, which they all share, or it changed while they ran. If they also read it, they are not independent; write under `{{out}}` instead.",
            name.display()
        ))
    }

    /// Fingerprints the outside files that the run has read, and those that runs have written to `shared`. Returns
    /// `None` if a file has changed during the run, and only another start can show who changed it.
    fn inputs(
        &self,
        observed: &Observed,
        results: &[PathBuf],
        end: SystemTime,
        suspects: &mut Inputs,
    ) -> Result<Option<Inputs>, Failure> {
        let listing = &self.script.listing;
        let outputs = self.run.outputs();
        // Runs that end together take turns, so that the latest stamp is noted last.
        let mut rewritten = self
            .baseline
            .rewritten
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let (mut written, mut changed) = self.baseline.compare(&listing.root);
        let left = left(listing, outputs);
        changed.retain(|name| !left.contains(name));

        let mut unchanged = Vec::new();
        for (file, old) in self.arguments.iter().cloned().chain(observed.reads()) {
            let name = listing.name_of(&file);
            let is_new = stamp_time(&old).is_some_and(|time| self.start < time && time <= end);
            if !is_new && stamp(&file) == old {
                unchanged.push(file);
            } else if is_new || observed.has_written(&file) {
                if file.is_file() {
                    written.insert(name);
                }
            } else {
                changed.insert(name);
            }
        }

        let mut inputs = self.fingerprints(&unchanged, observed);

        // The study or the command may name a file for the script to write.
        let results: BTreeSet<PathBuf> = results.iter().map(|file| listing.name_of(file)).collect();
        let arguments: BTreeSet<PathBuf> = self
            .arguments
            .iter()
            .map(|(file, _)| listing.name_of(file))
            .collect();

        let mut edited_file = None;
        let mut is_unclear = false;
        for name in changed {
            let was_left = left.contains(&name) || self.baseline.left.contains(&name);
            let is_output = rewritten.contains(&name)
                || results.contains(&name)
                || arguments.contains(&name) && was_left;
            let now = stamp(&listing.root.join(&name));
            match suspects.insert(name.clone(), now.clone()) {
                None if !is_output => is_unclear = true,
                Some(old) if !is_output && old == now => edited_file = Some(name),
                // A file that changes in each start is the script's own.
                _ => {
                    rewritten.insert(name.clone());
                    written.insert(name);
                }
            }
        }

        let files = written
            .difference(&left)
            .map(|name| listing.root.join(name));
        note_left(outputs, &files.collect());
        written.retain(|name| {
            listing.root.join(name).is_file()
                && !results.contains(name)
                && !arguments.contains(name)
        });
        for name in written.into_iter().take(MAX_LEFT) {
            inputs.entry(name).or_insert_with(|| LEFT.to_owned());
        }

        match edited_file {
            Some(name) => Err(edited(&name)),
            None if is_unclear => Ok(None),
            None => Ok(Some(inputs)),
        }
    }

    /// Fingerprints files. Very many are grouped, which keeps the record small, unless runs also write to their group.
    fn fingerprints(&self, files: &[PathBuf], observed: &Observed) -> Inputs {
        let listing = &self.script.listing;
        let mut groups: BTreeMap<PathBuf, Vec<&PathBuf>> = BTreeMap::new();
        for file in files {
            groups.entry(group_of(file)).or_default().push(file);
        }
        let written = observed.made.iter().chain(observed.of("written"));
        let written: BTreeSet<PathBuf> = written.map(|file| group_of(file)).collect();

        let mut inputs = Inputs::new();
        for (pattern, members) in groups {
            let is_large = files.len() > MAX_SINGLE_FILES && members.len() >= MIN_GROUP;
            if is_large && !written.contains(&pattern) && !is_code(&pattern) {
                inputs.insert(listing.name_of(&pattern), group(&pattern));
            } else {
                inputs.extend(
                    members
                        .into_iter()
                        .map(|it| (listing.name_of(it), fingerprint(it))),
                );
            }
        }
        inputs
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
