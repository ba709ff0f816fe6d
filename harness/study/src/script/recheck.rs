//! Finds out whether a script's finished runs are outdated.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use harness_scheduler::source::{Recheck, Task};

use super::check::Checked;
use super::originals::settle_earlier;
use super::{Script, State};
use crate::listed;
use crate::run_folder::{MOVED, RunFolder, RunRecord, lock};
use crate::workspace::{LEFT, entries, modified};

/// Returns the runs in a folder that have ended.
pub(super) fn saved_runs(folder: &Path) -> impl Iterator<Item = (RunRecord, RunFolder)> + use<> {
    let runs = entries(folder).map(|entry| RunFolder(entry.path()));
    runs.filter_map(|run| Some((run.record()?, run)))
}

impl Script {
    /// Sets the outdated runs aside: those whose inputs have changed, and those that a repeated run contradicts.
    pub(crate) fn recheck(&self, store: &Path, tasks: &[Task<'_>], has_cached: bool) -> Recheck {
        let folder = self.folder(store);
        *self.state() = State::default();
        self.provided().clear();
        let runs: Vec<_> = saved_runs(&folder).collect();
        let used = self.used_paths(&folder, &runs);
        self.state().used.clone_from(&used);

        let mut warnings = self.cache_warnings(&folder, &runs);
        let earlier = settle_earlier(folder.parent().unwrap_or(store));
        let earlier = listed(earlier.into_iter().map(|(_, notice)| notice), 5, "\n  ");
        warnings.extend((!earlier.is_empty()).then_some(earlier));
        let (checked, repeated) = self.check(&folder, tasks).unzip();
        // The check's runs print nothing themselves.
        let originals = kit_tracker::lock(&self.survey).originals.clone();
        warnings.extend(originals.iter().flat_map(|it| it.take_notices()));
        let differs = matches!(checked, Some(Checked::Outdated(_)));
        let has_lost_runs = has_cached && runs.is_empty() && !folder.join(MOVED).exists();
        // Nothing shows the inputs of such a result. With new keys it runs again, and the others are only read again.
        let lacks_run =
            |task: &Task<'_>| task.is_cached && self.nearest(&self.run_folder(task)).is_none();
        let has_lost_some = !runs.is_empty() && tasks.iter().any(lacks_run);
        let mut unchecked = has_lost_runs.then(|| {
            "the records of the cached runs are gone, so it is unknown whether their inputs have changed".to_owned()
        });
        match checked {
            Some(Checked::Reusable(line) | Checked::Outdated(line)) => warnings.push(line),
            Some(Checked::Unknown(reason)) => unchecked = Some(reason),
            None => {}
        }

        let others = self
            .other_runs(&folder)
            .filter_map(|run| Some((run.record()?, run)));
        for (record, run) in runs.into_iter().chain(others) {
            // If this fails, the next command tries again.
            let _ = self.update(&run, record, differs);
        }

        self.begin_command(used);
        let is_stuck = self.retire_outdated(&folder);
        warnings.extend(self.size_warning(&folder));

        // In a read-only store, the change of the cache keys fails too and is reported.
        let has_changed = fs::remove_file(folder.join(MOVED)).is_ok() || is_stuck || has_lost_some;
        Recheck {
            changed: has_changed.then(|| self.digest.clone()),
            unchecked,
            repeated: repeated.unwrap_or_default(),
            warnings: warnings
                .iter()
                .map(|text| format!("{}: {text}", self.slug))
                .collect(),
        }
    }

    /// Returns the deferred paths that the saved runs have used.
    fn used_paths(&self, folder: &Path, runs: &[(RunRecord, RunFolder)]) -> BTreeSet<PathBuf> {
        if runs.is_empty() {
            // After an edit of the script, the latest run of another version shows which paths it will need.
            let latest = self.other_runs(folder).max_by_key(|run| modified(&run.0));
            let used = latest.and_then(|run| run.record()?.used);
            return used.into_iter().flatten().collect();
        }

        runs.iter()
            .flat_map(|(record, _)| record.used.iter().flatten().cloned())
            .collect()
    }

    /// Warns of saved runs that belong to another name or are not fully tracked.
    fn cache_warnings(&self, folder: &Path, runs: &[(RunRecord, RunFolder)]) -> Vec<String> {
        let mut warnings = Vec::new();
        if runs.is_empty() {
            warnings.extend(self.renaming(folder));
        }

        if runs
            .iter()
            .any(|(record, run)| record.setup.is_none() && self.obstacle(run, record).is_none())
        {
            let warning = "an earlier version made some cached runs, and did not track all that they observed, such as environment variables; if any of that has changed, run `reproduce clean`";
            warnings.push(warning.to_owned());
        }
        warnings
    }

    /// Forgets what the check's runs have found out, apart from the deferred paths that are `used`.
    fn begin_command(&self, used: BTreeSet<PathBuf>) {
        let State {
            baseline, started, ..
        } = std::mem::take(&mut *self.state());
        *self.state() = State {
            used,
            // Listing `shared` is slow, and only a repeated run can have changed it.
            baseline: if started.is_empty() { baseline } else { None },
            ..State::default()
        };
        self.first.reset();
    }

    /// Moves the outdated runs out of `folder`. Returns whether one could not be moved.
    fn retire_outdated(&self, folder: &Path) -> bool {
        let mut is_stuck = false;
        for (record, run) in saved_runs(folder) {
            if self.obstacle(&run, &record).is_none() {
                // New runs must read the same files as those that remain valid.
                drop(self.add_inputs(&record.inputs));
            } else {
                let name = run.0.file_name().unwrap_or_default().to_string_lossy();
                is_stuck |= lock(folder, &name, &|| Ok(()))
                    .and_then(|_lock| run.retire())
                    .is_err();
            }
        }
        is_stuck
    }

    /// Revokes a run if it is outdated in a way that its inputs may not show later. A valid one that lacks a path in
    /// `shared`, as those of earlier versions do, depends on it from now on.
    fn update(&self, run: &RunFolder, mut record: RunRecord, differs: bool) -> Option<()> {
        let baseline = self.baseline(run.outputs());
        // Such a file would count as unchanged again once a run has prepared it anew.
        let has_replaced_file = record
            .inputs
            .iter()
            .any(|(name, old)| old == LEFT && !baseline.left.contains(name));
        let is_valid = |record: &RunRecord| self.obstacle(run, record).is_none();

        if !record.is_revoked && has_replaced_file || differs && is_valid(&record) {
            record.is_revoked = true;
        } else {
            let mut lacking = baseline.inputs(run.outputs()).ok()?;
            lacking.retain(|name, _| !record.inputs.contains_key(name));
            if lacking.is_empty() || !is_valid(&record) {
                return None;
            }
            record.inputs.extend(lacking);
        }
        run.finish(&record).ok()
    }
}
