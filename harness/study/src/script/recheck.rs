//! Finds out whether a script's finished runs are outdated.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use harness_scheduler::Quiet;
use harness_scheduler::source::{Recheck, budget};

use super::{Control, Script, State};
use crate::kept::{Kept, Receipt, lock};
use crate::listed;
use crate::workspace::{Inputs, entries, is_current, is_tooling};

/// Returns the runs in a folder that have ended.
pub(super) fn kept_runs(folder: &Path) -> impl Iterator<Item = (Receipt, Kept)> + use<> {
    let kept = entries(folder).map(|entry| Kept(entry.path()));
    kept.filter_map(|kept| Some((kept.receipt()?, kept)))
}

impl Script {
    /// Finds out whether finished runs are outdated: by the files that they read, or else by repeating the fastest.
    pub(crate) fn recheck(&self, store: &Path, has_cached: bool) -> Recheck {
        let recheck = self.find_changes(store, has_cached);
        // A new command begins. Its runs must read the same files as those that remain valid.
        let mut inputs = Inputs::new();
        inputs.extend(kept_runs(&self.folder(store)).flat_map(|(receipt, _)| receipt.inputs));
        inputs.retain(|name, _| self.listing.root.join(name).is_file());
        *self.state() = State {
            inputs,
            ..State::default()
        };
        self.first.reset();
        recheck
    }

    fn find_changes(&self, store: &Path, has_cached: bool) -> Recheck {
        let folder = self.folder(store);
        let mut runs: Vec<(Receipt, Kept)> = kept_runs(&folder).collect();
        let mut changed: BTreeSet<(PathBuf, String)> = runs
            .iter()
            .flat_map(|(receipt, _)| receipt.inputs.clone())
            .collect();
        changed.retain(|(name, old)| !is_current(&self.listing.root.join(name), old));
        let cause = if !changed.is_empty() {
            runs.retain(|(receipt, _)| {
                changed
                    .iter()
                    .any(|(name, old)| receipt.inputs.get(name) == Some(old))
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
            "a repeated run no longer gives its cached result, so all run again; a package, a variable or a file \
             outside the script's folder has changed".to_owned()
        } else {
            let unchecked = (has_cached && runs.is_empty()).then(|| {
                format!(
                    "{}: cached results are used unchecked, because their logs are gone",
                    self.slug
                )
            });
            return Recheck {
                changed: None,
                warnings: unchecked.into_iter().chain(self.shared_folders()).collect(),
            };
        };
        runs.iter().for_each(|(_, kept)| kept.revoke());
        Recheck {
            warnings: vec![format!("{}: {cause}", self.slug)],
            changed: Some(cause),
        }
    }

    /// Repeats the fastest run if that is cheap. `None` if nothing can be concluded.
    fn gives_other_results(&self, folder: &Path, runs: &[(Receipt, Kept)]) -> Option<bool> {
        let allowed = budget(runs.iter().map(|(receipt, _)| receipt.duration).sum());
        let is_cheap = |receipt: &Receipt| receipt.crash.is_none() && receipt.duration <= allowed;
        let cheap = runs.iter().filter(|(receipt, _)| is_cheap(receipt));
        let (receipt, kept) = cheap.min_by_key(|(receipt, _)| receipt.duration)?;
        let varies = |(receipt, again): &(Receipt, Kept)| {
            let first = Kept(again.0.to_str()?.strip_suffix("-again")?.into());
            let [first, again] =
                [&first, again].map(|kept| self.read(kept, receipt, &receipt.call).ok());
            Some(!first?.is_same(&again?))
        };
        let before = self
            .read(kept, receipt, &receipt.call)
            .ok()
            .filter(|_| !runs.iter().any(|run| varies(run) == Some(true)))?;
        let control = Control {
            stop: &|| Ok(()),
            progress: &Quiet,
        };
        let check = Kept(folder.join("check"));
        let _lock = lock(folder, "check", control.stop).ok()?;
        let repeat = || {
            let launched = self.launch(&check, &receipt.call, control).ok();
            let ended = launched
                .and_then(|()| check.receipt())
                .filter(|ended| ended.crash.is_none());
            let reading = ended.and_then(|ended| self.read(&check, &ended, &receipt.call).ok());
            drop(fs::remove_dir_all(&check.0));
            reading
        };
        let now = repeat()?;
        Some(!before.is_same(&now) && now.is_same(&repeat()?))
    }

    /// Warns of subfolders that are neither copied nor checked.
    fn shared_folders(&self) -> Option<String> {
        let shared = self.listing.linked.iter().filter(|name| {
            let path = self.listing.root.join(name);
            path.is_dir()
                && !name.starts_with("..")
                && !is_tooling(&path)
                && !self
                    .worker
                    .sources
                    .iter()
                    .any(|source| name.starts_with(source))
        });
        let names = listed(shared.map(|name| format!("`{}`", name.display())), 5, ", ");
        (!names.is_empty()).then(|| {
            format!("{}: all runs share these large or linked folders, and changes in them rerun nothing unless they are in `sources`: {names}", self.slug)
        })
    }
}
