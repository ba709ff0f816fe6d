//! Keeps runs from resuming the checkpoints that a trial by hand has left in the script's folder.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use harness_scheduler::source::matches_pattern;
use harness_study_core::Study;

use super::{Callbacks, Script};
use crate::failure::Failure;
use crate::listed;
use crate::run_folder::{Call, RunFolder, RunRecord, glob};
use crate::workspace::{Inputs, LEFT, Workspace, is_code, is_training_state};

/// One execution of a script.
pub(super) struct Attempt {
    pub(super) record: RunRecord,
    /// The series of the files that were there before it, and that it may have continued.
    pub(super) rewritten: BTreeSet<String>,
}

impl Script {
    /// Makes a run. If it reads and rewrites files, it is repeated without them. They are inputs if the script then
    /// fails, and otherwise leftovers, which no further run sees.
    pub(super) fn without_leftovers(
        &self,
        run: &RunFolder,
        attempt: &dyn Fn(&BTreeSet<String>) -> Result<Attempt, Failure>,
        callbacks: Callbacks<'_>,
    ) -> Result<RunRecord, Failure> {
        let aside = run.0.with_extension("aside");
        let mut omitted = self.state().leftovers.clone();
        let mut current = attempt(&omitted)?;

        // All suspects are left out together at first. If the script needs one, they are tried singly.
        let mut at_once = usize::MAX;
        loop {
            let suspects = &(&current.rewritten - &omitted) - &self.state().needed;
            let suspects: BTreeSet<String> = suspects.into_iter().take(at_once).collect();
            if suspects.is_empty() || current.record.crash.is_some() {
                return Ok(current.record);
            }

            // It exists only after a kill.
            drop(fs::remove_dir_all(&aside));
            fs::rename(&run.0, &aside)?;
            let without = attempt(&(&omitted | &suspects))?;
            if without.record.crash.is_none() {
                fs::remove_dir_all(&aside)?;
                self.leave_out(&suspects, callbacks);
                omitted.extend(suspects);
                current = without;
            } else {
                fs::remove_dir_all(&run.0).and_then(|()| fs::rename(&aside, &run.0))?;
                if suspects.len() == 1 {
                    self.state().needed.extend(suspects);
                }
                at_once = 1;
            }
        }
    }

    fn leave_out(&self, leftovers: &BTreeSet<String>, callbacks: Callbacks<'_>) {
        let new: Vec<&String> = leftovers
            .iter()
            .filter(|name| self.state().leftovers.insert((*name).clone()))
            .collect();
        if !new.is_empty() {
            callbacks.progress.warning(&format!(
                "Runs start without {}, which the script reads and rewrites as it would a checkpoint. List an input in `sources` to keep it.",
                listed(new.iter().map(|name| format!("`{name}`")), 5, ", ")
            ));
        }
    }

    /// Returns the series of the copies that a run has read and rewritten. Earlier results that it has added to count
    /// too.
    pub(super) fn rewritten(
        &self,
        workspace: &Workspace<'_>,
        read: &[&PathBuf],
        call: &Call,
    ) -> BTreeSet<String> {
        let mut results = Vec::new();
        if call.results.contains('*') {
            for file in glob(&workspace.directory, &call.results) {
                if let Ok(name) = file.strip_prefix(&workspace.directory)
                    && is_extension_of(&file, &self.listing.root.join(name))
                {
                    results.push(name.to_owned());
                }
            }
        }

        let names = read.iter().copied().chain(&results);
        workspace.rewritten(names.filter(|name| !is_code(name) && !self.is_source(name)))
    }

    fn is_source(&self, name: &Path) -> bool {
        self.worker.sources.iter().any(|source| {
            name.starts_with(source) || matches_pattern(&name.to_string_lossy(), source)
        })
    }

    /// Fails if a run has read saved training state in or near the script's folder, and the study does not ask for it.
    pub(super) fn refuse_checkpoints(&self, read: &Inputs, call: &Call) -> Result<(), Failure> {
        let is_shared = |path: &Path| {
            let real = path.canonicalize().unwrap_or_default();
            self.listing
                .shared
                .iter()
                .any(|shared| real.starts_with(shared))
        };
        let is_leftover = |name: &&PathBuf| {
            let path = self.listing.root.join(name);
            name.is_relative()
                && is_training_state(name)
                && !self.is_source(name)
                && !self.is_passed(name, call)
                && path.is_file()
                && !is_shared(&path)
        };

        let mut names = read
            .iter()
            .filter(|(_, old)| *old != LEFT)
            .map(|(name, _)| name);
        match names.find(is_leftover).map(|name| name.to_string_lossy()) {
            Some(name) => Err(Failure::fatal(format!(
                "the script read `{name}`, so every run may resume from it; move it away if an earlier run left it, \
                 or {} if it is an input",
                Study::how_to_add_source(&self.worker.sources, &name)
            ))),
            None => Ok(()),
        }
    }

    /// Returns whether the command names a file, or a folder that holds it.
    fn is_passed(&self, name: &Path, call: &Call) -> bool {
        call.values().any(|value| {
            let given = Path::new(value.trim_start_matches("./"));
            !value.is_empty()
                && (name.starts_with(given) || name.starts_with(self.listing.name_of(given)))
        })
    }

    /// Returns the notes of a run of version 0.2, which may have resumed from a file.
    pub(super) fn former_notes(&self, run: &RunFolder, record: &RunRecord) -> Vec<String> {
        let directory = run.0.join(&record.directory);
        let is_rewritten = |name: &&PathBuf| {
            name.is_relative() && !self.is_source(name) && directory.join(name).is_file()
        };
        record
            .inputs
            .keys()
            .filter(is_rewritten)
            .map(|name| started_from(name))
            .collect()
    }
}

/// Returns whether a run has appended to its copy of a file.
fn is_extension_of(copy: &Path, original: &Path) -> bool {
    let old = fs::read(original).unwrap_or_default();
    let new = fs::read(copy).unwrap_or_default();
    !old.is_empty() && new.len() > old.len() && new.starts_with(&old)
}

fn started_from(name: &Path) -> String {
    format!(
        "Runs read `{}`, which was there before the study. If an earlier run left it, move it away, or they resume from it.",
        name.display()
    )
}
