//! Finds out whether a script's finished runs are outdated.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use harness_scheduler::Quiet;
use harness_scheduler::source::{Recheck, budget};

use super::{Callbacks, Script, State};
use crate::listed;
use crate::run_folder::{MOVED, RunFolder, RunRecord, lock};
use crate::workspace::{entries, modified, stamp, variable, variable_name};

/// Returns the runs in a folder that have ended.
pub(super) fn saved_runs(folder: &Path) -> impl Iterator<Item = (RunRecord, RunFolder)> + use<> {
    let runs = entries(folder).map(|entry| RunFolder(entry.path()));
    runs.filter_map(|run| Some((run.record()?, run)))
}

impl Script {
    /// Sets the outdated runs aside: those whose inputs have changed, and those that a repeated run contradicts.
    pub(crate) fn recheck(&self, store: &Path, has_cached: bool) -> Recheck {
        let folder = self.folder(store);
        *self.state() = State::default();
        self.provided().clear();
        let mut runs: Vec<_> = saved_runs(&folder).collect();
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
        let count = runs.len();
        runs.retain(|(record, run)| record.crash.is_some() || self.obstacle(run, record).is_none());
        let is_edited = runs.len() < count;
        if runs.iter().any(|(record, _)| record.setup.is_none()) {
            warnings.push("an earlier version made some cached runs, and did not track all that they observed, such as environment variables; if any of that has changed, run `reproduce clean`".to_owned());
        }
        let others = self
            .other_runs(&folder)
            .filter(|run| self.has_same_digest(run));
        let others = others.filter_map(|run| Some((run.record()?, run)));
        runs.extend(others.filter(|(record, run)| self.obstacle(run, record).is_none()));
        warnings.extend(self.check_untracked(&folder, &runs, is_edited));

        // A new command begins. Its runs must read the same files as those that remain valid.
        *self.state() = State {
            used,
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

    /// Repeats one of the valid `runs` if something that is no input may have changed their results, and revokes
    /// them if it has. Of runs without hints, that must be assumed unless the user has just edited an input.
    fn check_untracked(
        &self,
        folder: &Path,
        runs: &[(RunRecord, RunFolder)],
        is_edited: bool,
    ) -> Option<String> {
        let changes = |(record, run): &(RunRecord, RunFolder)| {
            Some(self.changes(record.hints.as_ref()?, run.outputs()))
        };
        let is_doubtful = |run: &&(RunRecord, RunFolder)| {
            changes(run).map_or(!is_edited, |names| !names.is_empty())
        };
        let doubtful: Vec<_> = runs.iter().filter(is_doubtful).collect();
        let names: BTreeSet<String> = runs.iter().filter_map(changes).flatten().collect();
        let differs = self.gives_other_results(folder, &doubtful, runs)?;
        for (_, run) in doubtful {
            // If this fails, the next command checks again.
            drop(run.amend(|record| {
                record.is_revoked = differs;
                for (name, old) in record.hints.iter_mut().flatten() {
                    *old = variable_name(name, old).map_or_else(
                        || stamp(&self.listing.root.join(name)),
                        |name| variable(name).1,
                    );
                }
            }));
        }
        let cause = Some(listed(names.into_iter(), 3, ", ")).filter(|names| !names.is_empty());
        if differs {
            let cause = cause.as_deref().unwrap_or("a package or an untracked file");
            return Some(format!(
                "a repeated run no longer gives its cached result, so the runs start again; {cause} changed"
            ));
        }
        cause.map(|cause| {
            format!("{cause} changed, so one run was repeated as a check; its result is the same")
        })
    }

    /// Repeats the fastest of the `doubtful` runs if that is cheap. `None` if nothing can be concluded.
    fn gives_other_results(
        &self,
        folder: &Path,
        doubtful: &[&(RunRecord, RunFolder)],
        runs: &[(RunRecord, RunFolder)],
    ) -> Option<bool> {
        let allowed = budget(runs.iter().map(|(record, _)| record.duration).sum());
        let is_cheap = |record: &RunRecord| record.crash.is_none() && record.duration <= allowed;
        let cheap = doubtful.iter().filter(|(record, _)| is_cheap(record));
        let (record, run) = cheap.min_by_key(|(record, _)| record.duration)?;
        let varies = |(record, again): &(RunRecord, RunFolder)| {
            let first = RunFolder(again.0.to_str()?.strip_suffix("-again")?.into());
            let [first, again] =
                [&first, again].map(|run| self.read(run, record, &record.call).ok());
            Some(!first?.is_same(&again?))
        };
        let before = self
            .read(run, record, &record.call)
            .ok()
            .filter(|_| !runs.iter().any(|run| varies(run) == Some(true)))?;
        let callbacks = Callbacks {
            stop: &|| Ok(()),
            progress: &Quiet,
        };
        let check = RunFolder(folder.join("check"));
        let _lock = lock(folder, "check", callbacks.stop).ok()?;
        let repeat = || {
            let launched = self.launch(&check, &record.call, false, callbacks).ok();
            let ended = launched
                .and_then(|()| check.record())
                .filter(|ended| ended.crash.is_none());
            let reading = ended.and_then(|ended| self.read(&check, &ended, &record.call).ok());
            drop(fs::remove_dir_all(&check.0));
            reading
        };
        let now = repeat()?;
        Some(!before.is_same(&now) && now.is_same(&repeat()?))
    }
}
