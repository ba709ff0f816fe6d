//! The runs of earlier versions of a project, which are kept and used again when an edit is undone.
//!
//! Cached cells always belong to the runs in the study's current folder. So a run that is outdated moves to a folder
//! beside it, and one that is valid again moves back.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use harness_scheduler::folder_size;
use walkdir::WalkDir;

use super::Script;
use crate::failure::Failure;
use crate::listed;
use crate::run_folder::{MOVED, OUTPUTS, RunFolder, RunRecord, version};
use crate::workspace::entries;

/// Returns the part of a run's name that stands for its seed and its arguments.
fn identity(run: &Path) -> Option<String> {
    let (_, identity) = run.file_name()?.to_str()?.rsplit_once("seed-")?;
    Some(identity.to_owned())
}

impl Script {
    /// Returns the study's runs outside its current `folder`.
    pub(super) fn other_runs(&self, folder: &Path) -> impl Iterator<Item = RunFolder> {
        folder
            .parent()
            .into_iter()
            .flat_map(entries)
            .map(|entry| entry.path())
            .filter(move |other| {
                other != folder && version(other).is_some_and(|(slug, _)| slug == self.slug)
            })
            .flat_map(|other| entries(&other))
            .map(|entry| RunFolder(entry.path()))
            .filter(|run| identity(&run.0).is_some() && run.0.is_dir())
    }

    /// Explains why the runs start again if the same script has run under another name.
    pub(super) fn renaming(&self, folder: &Path) -> Option<String> {
        let former = entries(folder.parent()?).find_map(|entry| {
            let path = entry.path();
            let (slug, digest) = version(&path)?;
            (slug != self.slug && digest == self.digest).then(|| slug.to_owned())
        })?;
        Some(format!(
            "the saved runs belong to `{former}`, so the runs start again, and generated seeds change with the name. If you have renamed the study's folder, add `paper.slug = {former:?}` below `schema` in paper.toml to keep both."
        ))
    }

    /// Returns whether a run was made by the study's present command, script, `sources` and versions.
    pub(super) fn has_same_digest(&self, run: &RunFolder) -> bool {
        run.0.parent().and_then(version) == Some((self.slug, &self.digest))
    }

    /// Returns why a saved run cannot be used, with the number of its changed inputs; `None` if it can.
    pub(super) fn obstacle(&self, run: &RunFolder, record: &RunRecord) -> Option<(usize, String)> {
        let changes = self.changes(&record.inputs, run.outputs());
        let reason = if !changes.is_empty() {
            format!("{} changed", listed(changes.iter().cloned(), 5, ", "))
        } else if record.setup.as_ref() != Some(&self.setup) && !self.has_same_digest(run) {
            "the command, `sources` or the output of `version` changed".to_owned()
        } else if record.is_revoked {
            "the saved results proved outdated".to_owned()
        } else if record.crash.is_some() && record.diverged_under != Some(self.divergence_keys()) {
            // Its cause may have been fixed.
            "the last attempt failed".to_owned()
        } else {
            return None;
        };
        Some((changes.len(), reason))
    }

    /// Returns a run's folder, followed by those of the other versions' runs with the same seed and arguments.
    fn versions_of(&self, run: &RunFolder) -> Option<Vec<PathBuf>> {
        let folder = run.0.parent()?;
        let wanted = identity(&run.0)?;

        let mut state = self.state();
        let earlier = state.earlier.get_or_insert_with(|| {
            self.other_runs(folder)
                .filter_map(|RunFolder(path)| Some((identity(&path)?, path)))
                .collect()
        });
        let others = earlier
            .range((wanted.clone(), PathBuf::new())..)
            .take_while(|(identity, _)| *identity == wanted)
            .map(|(_, path)| path);
        Some(std::iter::once(&run.0).chain(others).cloned().collect())
    }

    /// Returns a saved run with the same seed and arguments as `run` that can be used.
    pub(super) fn valid_run(&self, run: &RunFolder) -> Option<(RunFolder, RunRecord)> {
        let (obstacle, saved, record) = self.nearest(run)?;
        obstacle.is_none().then_some((saved, record))
    }

    /// Returns the saved run with the same seed and arguments as `run` that is valid or else nearest to it, preceded by
    /// the reason why it cannot be used.
    pub(super) fn nearest(
        &self,
        run: &RunFolder,
    ) -> Option<(Option<String>, RunFolder, RunRecord)> {
        let mut nearest: Option<((usize, bool), _)> = None;
        for run in self.versions_of(run)?.into_iter().map(RunFolder) {
            let Some(record) = run.record() else { continue };
            let Some((count, reason)) = self.obstacle(&run, &record) else {
                return Some((None, run, record));
            };

            let distance = (count, !self.has_same_digest(&run));
            if nearest.as_ref().is_none_or(|(least, _)| distance < *least) {
                nearest = Some((distance, (Some(reason), run, record)));
            }
        }
        nearest.map(|(_, nearest)| nearest)
    }

    /// Leaves a valid saved run in `run`'s folder and returns its record, or else leaves no finished run there.
    pub(super) fn restore(&self, run: &RunFolder) -> Result<Option<RunRecord>, Failure> {
        let Some((saved, record)) = self.valid_run(run) else {
            return run.retire().map(|()| None);
        };
        if saved.0 != run.0 {
            run.retire()?;
            saved.move_to(run, &record)?;
            self.add_inputs(&record.inputs)?;
        }
        Ok(Some(record))
    }

    /// Returns the runs of other versions of the project.
    fn outdated_runs(&self, folder: &Path) -> impl Iterator<Item = RunFolder> {
        self.other_runs(folder).filter(|run| {
            !self.has_same_digest(run)
                || run
                    .record()
                    .is_none_or(|record| self.obstacle(run, &record).is_some())
        })
    }

    /// Mentions the runs of other versions once they take a gigabyte.
    pub(super) fn size_warning(&self, folder: &Path) -> Option<String> {
        let bytes: u64 = self
            .outdated_runs(folder)
            .map(|run| folder_size(&run.0))
            .sum();
        let gigabytes = bytes as f64 / 1e9;
        (gigabytes >= 1.0).then(|| {
            format!("runs of earlier code take {gigabytes:.1} GB; `reproduce clean --stale` removes them, with their logs and checkpoints")
        })
    }

    /// Copies this version's finished runs from the store `other`, unless `store` has a run of the same name.
    pub(crate) fn merge_runs(&self, store: &Path, other: &Path) -> io::Result<()> {
        let theirs = other
            .join(OUTPUTS)
            .join(format!("{}-{}", self.slug, self.digest));
        for (_, run) in super::recheck::saved_runs(&theirs) {
            let folder = self.folder(store);
            let target = folder.join(run.0.file_name().unwrap_or_default());
            if target.exists() {
                continue;
            }

            // The run appears at once, so that a killed merge leaves none without its log.
            let partial = folder.join(format!(".merging-{}", std::process::id()));
            for entry in WalkDir::new(&run.0) {
                let entry = entry?;
                let copy = partial
                    .join("run")
                    .join(entry.path().strip_prefix(&run.0).unwrap_or(entry.path()));
                if entry.file_type().is_dir() {
                    fs::create_dir_all(copy)?;
                } else if entry.file_type().is_file() {
                    fs::copy(entry.path(), &copy)?;
                    // The times of files of results show which is the newest.
                    fs::File::open(copy)?.set_modified(entry.metadata()?.modified()?)?;
                }
            }
            fs::rename(partial.join("run"), target)?;
            fs::remove_dir(partial)?;
        }
        Ok(())
    }

    pub(crate) fn remove_outdated(&self, store: &Path) -> io::Result<()> {
        for run in self.outdated_runs(&self.folder(store)) {
            fs::write(run.0.with_file_name(MOVED), "")?;
            fs::remove_dir_all(run.0)?;
        }
        Ok(())
    }
}
