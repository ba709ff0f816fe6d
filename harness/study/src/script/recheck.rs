//! Finds out whether a script's finished runs are outdated.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use harness_scheduler::Quiet;
use harness_scheduler::source::{Recheck, budget};

use super::{Callbacks, Script, State};
use crate::listed;
use crate::run_folder::{RunFolder, RunRecord, lock};
use crate::workspace::{Inputs, entries, is_current};

/// Returns the runs in a folder that have ended.
pub(super) fn saved_runs(folder: &Path) -> impl Iterator<Item = (RunRecord, RunFolder)> + use<> {
    let runs = entries(folder).map(|entry| RunFolder(entry.path()));
    runs.filter_map(|run| Some((run.record()?, run)))
}

impl Script {
    /// Finds out whether finished runs are outdated: by the files that they read, or else by repeating the fastest.
    pub(crate) fn recheck(&self, store: &Path, has_cached: bool) -> Recheck {
        let records = saved_runs(&self.folder(store));
        let used: BTreeSet<PathBuf> = records
            .flat_map(|(record, _)| record.used.unwrap_or_default())
            .collect();
        self.provided().clear();
        self.state().used.clone_from(&used);
        let recheck = self.find_changes(store, has_cached);
        // A new command begins. Its runs must read the same files as those that remain valid.
        let mut inputs = Inputs::new();
        inputs.extend(saved_runs(&self.folder(store)).flat_map(|(record, _)| record.inputs));
        inputs.retain(|name, _| self.listing.root.join(name).is_file());
        *self.state() = State {
            inputs,
            used,
            ..State::default()
        };
        self.first.reset();
        recheck
    }

    fn find_changes(&self, store: &Path, has_cached: bool) -> Recheck {
        let folder = self.folder(store);
        let mut runs: Vec<(RunRecord, RunFolder)> = saved_runs(&folder).collect();
        let mut changed: BTreeSet<(PathBuf, String)> = runs
            .iter()
            .flat_map(|(record, _)| record.inputs.clone())
            .collect();
        changed.retain(|(name, old)| !is_current(&self.listing.root.join(name), old));
        let cause = if !changed.is_empty() {
            runs.retain(|(record, _)| {
                changed
                    .iter()
                    .any(|(name, old)| record.inputs.get(name) == Some(old))
            });
            let names = listed(
                changed
                    .iter()
                    .map(|(name, _)| format!("`{}`", name.display())),
                5,
                ", ",
            );
            format!("{names} changed, so the runs that depend on it run again")
        } else if self.gives_other_results(&folder, &runs) == Some(true) {
            "a repeated run no longer gives its cached result, so all run again; a package, a variable or an \
             untracked file has changed".to_owned()
        } else {
            let unchecked = (has_cached && runs.is_empty()).then(|| {
                format!(
                    "{}: cached results are used unchecked, because their logs are gone",
                    self.slug
                )
            });
            let unobserved = runs.iter().any(|(record, _)| record.used.is_none()).then(|| {
                format!(
                    "{}: an earlier version made some cached runs, and did not track the code that they import from outside the script's folder; if that has changed, run `reproduce clean`",
                    self.slug
                )
            });
            return Recheck {
                changed: None,
                warnings: unchecked.into_iter().chain(unobserved).collect(),
            };
        };
        runs.iter().for_each(|(_, run)| run.revoke());
        Recheck {
            warnings: vec![format!("{}: {cause}", self.slug)],
            changed: Some(cause),
        }
    }

    /// Repeats the fastest run if that is cheap. `None` if nothing can be concluded.
    fn gives_other_results(&self, folder: &Path, runs: &[(RunRecord, RunFolder)]) -> Option<bool> {
        let allowed = budget(runs.iter().map(|(record, _)| record.duration).sum());
        let is_cheap = |record: &RunRecord| record.crash.is_none() && record.duration <= allowed;
        let cheap = runs.iter().filter(|(record, _)| is_cheap(record));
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
