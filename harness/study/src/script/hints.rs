//! The hints of a run: influences that are not among its inputs, because most of their changes alter no result.
//!
//! A changed hint makes the check repeat a run. If it is a package or one of its settings, the run is not reused until
//! it has itself been repeated, or the user has accepted the change.

use std::path::Path;

use harness_scheduler::source::Task;
use kit_tracker::fingerprint::installed;

use super::Script;
use super::recheck::saved_runs;
use crate::run_folder::{RunFolder, RunRecord};
use crate::workspace::{Inputs, NAMES, variable, variable_name};

/// Returns whether a file belongs to an installed Python package.
fn is_installed(file: &Path) -> bool {
    file.iter()
        .any(|folder| folder == "site-packages" || folder == "dist-packages")
}

impl Script {
    /// Names the files of a run's packages, and the variables of those, that have changed.
    pub(super) fn package_changes(&self, run: &RunFolder, record: &RunRecord) -> Vec<String> {
        let mut hints = record.hints.clone().unwrap_or_default();
        hints.retain(|name, old| match variable_name(name, old) {
            Some(name) => record.package_variables.iter().any(|other| other == name),
            None => is_installed(name) && !old.starts_with(NAMES),
        });
        self.changes(&hints, run.outputs())
    }

    pub(crate) fn changed_packages(&self, task: &Task<'_>) -> Vec<String> {
        let Some((run, mut record)) = self.valid_run(&self.run_folder(task)) else {
            return Vec::new();
        };
        // One shell's variables do not make a report stale.
        record.package_variables.clear();
        self.package_changes(&run, &record)
    }

    pub(crate) fn accept_changes(&self, store: &Path) {
        let folder = self.folder(store);
        let others = self
            .other_runs(&folder)
            .filter_map(|run| Some((run.record()?, run)));
        for (record, run) in saved_runs(&folder).chain(others) {
            if self.obstacle(&run, &record).is_none()
                && !self.package_changes(&run, &record).is_empty()
            {
                self.renew_hints(&run, &Inputs::new());
            }
        }
    }

    /// Records the present state of a run's hints, and adds those that its repetition has `seen`.
    pub(super) fn renew_hints(&self, run: &RunFolder, seen: &Inputs) {
        let renewed = run.amend(|record| {
            let hints = record.hints.get_or_insert_default();
            hints.retain(|name, old| {
                !old.starts_with(NAMES) || self.changed(name, old, run.outputs()).is_empty()
            });
            for (name, old) in hints.iter_mut().filter(|(_, old)| !old.starts_with(NAMES)) {
                *old = match variable_name(name, old) {
                    Some(name) => variable(name).1,
                    None => installed(&self.listing.root.join(name), old),
                };
            }
            hints.extend(seen.clone());
        });
        // If this fails, the next command finds the same changes.
        drop(renewed);
    }
}
