//! Starts one run of a script, waits for it and keeps what it wrote.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use harness_scheduler::source::now;
use kit_process::{Group, cannot_start, prepared};

use super::devices::{self, Device};
use super::leftovers::Attempt;
use super::shared::SharedFiles;
use super::{Control, Script};
use crate::failure::Failure;
use crate::kept::{Call, Kept, POLL_INTERVAL, Receipt, Stop, is_outside, lock, unwritable};
use crate::workspace::{Inputs, Workspace, is_current, series, stamp};

/// The folder of a run that holds its copy of the script's folder.
pub(super) const COPY: &str = "files";

/// Returns the complete command of a run.
pub(super) fn command(kept: &Kept, call: &Call) -> Vec<String> {
    let out = kept.out();
    call.arguments
        .iter()
        .map(|word| word.replace("{out}", &out.to_string_lossy()))
        .collect()
}

impl Script {
    /// Runs the script from scratch, and leaves a receipt if it ends.
    pub(super) fn launch(
        &self,
        kept: &Kept,
        call: &Call,
        control: Control<'_>,
    ) -> Result<(), Failure> {
        let all_studies = kept.0.ancestors().nth(2).unwrap_or(&kept.0);
        let _turn = self
            .is_shared(&call.results)
            .then(|| lock(all_studies, "shared", control.stop))
            .transpose()?;
        let device = self.take_device(control.stop)?;
        self.check_halt()?;
        let known = self.state().inputs.clone();
        self.check_current(&known)?;
        self.environment
            .check_commands(&self.code, &self.listing.root, &call.arguments)?;
        self.state().started.insert(kept.0.clone());
        let attempt = |omitted: &BTreeSet<String>| {
            self.attempt(kept, call, omitted, device.as_ref(), control.stop)
        };
        let receipt = self.without_leftovers(kept, &attempt, control)?;
        // Installed code is imported from the user's folder, at any time during the run.
        self.check_current(&Inputs::new())?;
        self.add_inputs(&receipt.inputs)?;
        kept.finish(&receipt).map_err(|error| unwritable(&error))
    }

    /// Fails if the packages, the code or the `known` files have changed since the command began.
    fn check_current(&self, known: &Inputs) -> Result<(), Failure> {
        let mut files = self.code_fingerprints.iter().chain(known);
        let changed = files.find(|(name, old)| !is_current(&self.listing.root.join(name), old));
        changed.map_or_else(
            || self.environment.check_packages(),
            |(name, _)| Err(edited(name)),
        )
    }

    /// Records the files that a run has read, and fails if another run read another version.
    fn add_inputs(&self, inputs: &Inputs) -> Result<(), Failure> {
        let mut state = self.state();
        for (name, new) in inputs {
            let path = self.listing.root.join(name);
            let old = state
                .inputs
                .entry(name.clone())
                .or_insert_with(|| new.clone());
            // One version can have two kinds of fingerprint.
            let is_same = old == new || is_current(&path, old) && is_current(&path, new);
            if path.is_dir() {
                state.inputs.remove(name);
            } else if !is_same {
                return Err(edited(name));
            }
        }
        Ok(())
    }

    /// Runs the script once, in a copy without the `omitted` series of files.
    fn attempt(
        &self,
        kept: &Kept,
        call: &Call,
        omitted: &BTreeSet<String>,
        device: Option<&Device<'_>>,
        stop: Stop<'_>,
    ) -> Result<Attempt, Failure> {
        let fail = |error| unwritable(&error);
        if kept.0.exists() {
            kept.revoke();
            fs::remove_dir_all(&kept.0).map_err(fail)?;
        }
        fs::create_dir_all(kept.out()).map_err(fail)?;
        let results = Path::new(call.results.trim_start_matches("./"));
        let is_omitted =
            |name: &Path| name == results || !omitted.is_empty() && omitted.contains(&series(name));
        let workspace =
            Workspace::new(&self.listing, &kept.0.join(COPY), &is_omitted).map_err(fail)?;
        let shared = SharedFiles::before(self, kept, call, &workspace).map_err(fail)?;
        let mut inputs = self.files_in_arguments(call);

        let begin = now();
        let log = File::create(kept.log()).map_err(fail)?;
        let crash = self.wait(
            &command(kept, call),
            &workspace.directory,
            device,
            log,
            stop,
        )?;
        let duration = begin.elapsed();

        // Any further look at the copy would count as a read.
        let read = workspace.read();
        let mut notes = shared.after()?;
        notes.extend(self.checkpoint_note(read.iter().copied().chain(workspace.followed()), call));
        inputs.retain(|name, old| is_current(&self.listing.root.join(name), old));
        inputs.extend(workspace.inputs(&read));
        Ok(Attempt {
            rewritten: self.rewritten(&workspace, &read, call),
            receipt: Receipt {
                call: call.clone(),
                duration,
                inputs,
                directory: self.listing.directory(Path::new(COPY)),
                crash,
                notes: Some(notes),
                rejected_by: None,
            },
        })
    }

    /// Fingerprints the files outside the script's folder that the command names.
    fn files_in_arguments(&self, call: &Call) -> Inputs {
        let names = call
            .arguments
            .iter()
            .filter_map(|word| word.rsplit('=').next())
            .filter(|name| is_outside(name));
        let files = names.map(|name| (name, self.listing.root.join(name)));
        // An installed interpreter has another timestamp on every node, and `version` covers it.
        let files = files.filter(|(name, file)| {
            file.is_file()
                && self
                    .worker
                    .version
                    .first()
                    .is_none_or(|program| program != name)
        });
        files
            .map(|(name, file)| (name.into(), stamp(&file)))
            .collect()
    }

    /// Runs a command to its end. Returns how it crashed or timed out, if it did.
    fn wait(
        &self,
        command: &[String],
        directory: &Path,
        device: Option<&Device<'_>>,
        log: File,
        stop: Stop<'_>,
    ) -> Result<Option<String>, Failure> {
        let fail = |error| Failure::Broken(cannot_start(command, &self.listing.root, &error));
        let mut prepared = prepared(command, directory);
        prepared
            .env("PYTHONUNBUFFERED", "1")
            .env("PWD", directory)
            .envs(device.map(|device| (devices::VARIABLE, &device.name)))
            .envs(self.environment.variables())
            .stdin(Stdio::null());
        prepared.stdout(log.try_clone().map_err(fail)?).stderr(log);
        let mut group = loop {
            match Group::start(&mut prepared) {
                // A process that another thread is starting may briefly hold the fresh copy open.
                Err(error) if error.kind() == io::ErrorKind::ExecutableFileBusy => stop()?,
                started => break started.map_err(fail)?,
            }
            std::thread::sleep(POLL_INTERVAL);
        };
        // Counting polls excludes the time in which a job is suspended.
        let mut remaining = Duration::from_secs(self.worker.timeout);
        while !remaining.is_zero() {
            let status = group.wait(POLL_INTERVAL);
            // A script that is told to stop may exit with 0 after only some of its steps.
            stop()?;
            if let Some(status) = status {
                return Ok((!status.success()).then(|| format!("the script failed ({status})")));
            }
            remaining = remaining.saturating_sub(POLL_INTERVAL);
        }
        Ok(Some(format!(
            "the script did not end within its `timeout` of {} s",
            self.worker.timeout
        )))
    }
}

fn edited(name: &Path) -> Failure {
    Failure::Fatal(format!(
        "`{}` changed while the study was running, and all runs must see one version; run it again",
        name.display()
    ))
}
