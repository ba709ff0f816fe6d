//! Finds out whether a script's finished runs are outdated.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use harness_scheduler::source::{Recheck, Task};

use super::{Script, State};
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
        // After an edit of the script, the latest run of another version shows which paths it will need.
        let latest = self
            .other_runs(&folder)
            .filter(|_| runs.is_empty())
            .max_by_key(|run| modified(&run.0));
        let latest = latest.and_then(|run| run.record());
        let records = runs.iter().map(|(record, _)| record).chain(&latest);
        let used: BTreeSet<PathBuf> = records
            .flat_map(|record| record.used.iter().flatten().cloned())
            .collect();
        self.state().used.clone_from(&used);

        let mut warnings = Vec::from_iter(
            (has_cached && runs.is_empty() && !folder.join(MOVED).exists()).then(|| {
                "cached results are used unchecked, because their logs are gone".to_owned()
            }),
        );
        warnings.extend(runs.is_empty().then(|| self.renaming(&folder)).flatten());
        let is_valid =
            |(record, run): &(RunRecord, RunFolder)| self.obstacle(run, record).is_none();
        if runs
            .iter()
            .any(|saved| saved.0.setup.is_none() && is_valid(saved))
        {
            warnings.push("an earlier version made some cached runs, and did not track all that they observed, such as environment variables; if any of that has changed, run `reproduce clean`".to_owned());
        }
        let (differs, line) = self.check(&folder, tasks).unzip();
        warnings.extend(line);
        let others = self
            .other_runs(&folder)
            .filter_map(|run| Some((run.record()?, run)));
        for (record, run) in runs.into_iter().chain(others) {
            // If this fails, the next command tries again.
            let _ = self.update(&run, record, differs == Some(true));
        }

        // A new command begins. Its runs must read the same files as those that remain valid.
        let State {
            baseline, started, ..
        } = std::mem::take(&mut *self.state());
        *self.state() = State {
            used,
            // Listing `shared` is slow, and only a repeated run can have changed it.
            baseline: baseline.filter(|_| started.is_empty()),
            ..State::default()
        };
        self.first.reset();
        let mut is_stuck = false;
        for (record, run) in saved_runs(&folder) {
            if self.obstacle(&run, &record).is_none() {
                drop(self.add_inputs(&record.inputs));
            } else {
                let name = run.0.file_name().unwrap_or_default().to_string_lossy();
                is_stuck |= lock(&folder, &name, &|| Ok(()))
                    .and_then(|_lock| run.retire())
                    .is_err();
            }
        }
        warnings.extend(self.size_warning(&folder));
        // In a read-only store, the change of the cache keys fails too and is reported.
        let has_changed = fs::remove_file(folder.join(MOVED)).is_ok() || is_stuck;
        Recheck {
            changed: has_changed.then(|| self.digest.clone()),
            warnings: warnings
                .iter()
                .map(|text| format!("{}: {text}", self.slug))
                .collect(),
        }
    }

    /// Revokes a run if it is outdated in a way that its inputs may not show later. A valid one that lacks a path in
    /// `shared`, as those of earlier versions do, depends on it from now on.
    fn update(&self, run: &RunFolder, mut record: RunRecord, differs: bool) -> Option<()> {
        let baseline = self.baseline(run.outputs());
        // Such a file would count as unchanged again once a run has prepared it anew.
        let is_replaced =
            |(name, old): (&PathBuf, &String)| old == LEFT && !baseline.left.contains(name);
        let is_valid = |record: &RunRecord| self.obstacle(run, record).is_none();
        if !record.is_revoked && record.inputs.iter().any(is_replaced)
            || differs && is_valid(&record)
        {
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
