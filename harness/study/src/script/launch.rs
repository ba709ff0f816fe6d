//! Starts one run of a script, waits for it and keeps what it wrote.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use harness_scheduler::source::now;
use kit_process::{Group, cannot_start, prepared};
use kit_tracker::observer::Isolation;
use kit_tracker::{Observed, Observer};

use super::devices::{self, Slot};
use super::inputs::ListedFolders;
use super::leftovers::Attempt;
use super::mentions::Mentioned;
use super::shared::{SharedFiles, file_time};
use super::{Callbacks, Script, git};
use crate::failure::Failure;
use crate::run_folder::{Call, POLL_INTERVAL, RunFolder, RunRecord, Stop, glob, lock};
use crate::workspace::{Inputs, Workspace, is_current, is_lookup, series};

/// The number of polls between two checks of whether a run must start again.
const POLLS_PER_LOOK: u64 = 10;
/// The folder of a run that holds its copy of the script's folder.
pub(super) const COPY: &str = "files";
pub(super) const CROWDED: &str = "A run failed beside other runs and then succeeded alone, so its second result counts. Fewer `--jobs` avoid such repeats.";
const REFUSED: &str =
    "is unharmed, but the script tried to overwrite or delete it, and was stopped";
const UNOBSERVED: &str = "The script's Python cannot be traced, so your files at absolute paths are not protected, and its reads there are not tracked. Tracing needs Python 3.6 or later, and no colon in the path of the study's folder.";
const TRUNCATED: &str = "Runs look for too many files to track them all. After changing such data, run `reproduce clean`.";
const PARTLY_TRACED: &str = "Some runs are not fully traced, so a change of their files or variables can go unnoticed. After one, run `reproduce clean`.";

/// Returns the complete command of a run.
pub(super) fn command(run: &RunFolder, call: &Call) -> Vec<String> {
    let out = run.out();
    call.arguments
        .iter()
        .map(|word| word.replace("{out}", &out.to_string_lossy()))
        .collect()
}

impl Script {
    /// Runs the script from scratch, and leaves a record if it ends. If it must run `alone`, no other run is running.
    pub(super) fn launch(
        &self,
        run: &RunFolder,
        call: &Call,
        alone: bool,
        callbacks: Callbacks<'_>,
    ) -> Result<(), Failure> {
        let _turn = self
            .is_shared(&call.results)
            .then(|| lock(run.outputs(), "shared", callbacks.stop))
            .transpose()?;
        self.environment.check_commands(
            &self.named_code,
            &self.listing.root,
            &call.arguments,
            |text| self.warn_once(text, callbacks),
        )?;

        let attempt = |omitted: &BTreeSet<String>| {
            let first = self.attempt(run, call, omitted, alone, callbacks)?;
            if first.record.crash.is_none() || !first.record.had_company {
                return Ok(first);
            }
            // Other runs may have taken the memory, the time or the port that it needed.
            let second = self.attempt(run, call, omitted, true, callbacks)?;
            if second.record.crash.is_none() {
                self.warn_once(CROWDED, callbacks);
            }
            Ok(second)
        };
        let record = self.without_leftovers(run, &attempt, callbacks)?;

        self.environment.check_packages()?;
        // The run is kept even if a file was edited meanwhile, since its record names the version that it read.
        run.finish(&record)?;
        self.check_current()?;
        self.add_inputs(&record.inputs)
    }

    /// Fails if the packages, the code or a file that a run has read has changed since the command began.
    fn check_current(&self) -> Result<(), Failure> {
        let known = self.state().inputs.clone();
        for (name, old) in self.named_code.iter().chain(&known) {
            if !is_current(&self.listing.root.join(name), old) {
                return Err(edited(name));
            }
        }
        self.environment.check_packages()
    }

    /// Records the files that a run has read, and fails if another run read another version.
    pub(super) fn add_inputs(&self, inputs: &Inputs) -> Result<(), Failure> {
        let mut state = self.state();
        for (name, new) in inputs.iter().filter(|(_, new)| !is_lookup(new)) {
            let path = self.listing.root.join(name);
            if !path.is_file() {
                continue;
            }
            let old = state
                .inputs
                .entry(name.clone())
                .or_insert_with(|| new.clone());
            // One version can have two kinds of fingerprint.
            let is_same = old == new || is_current(&path, old) && is_current(&path, new);
            if !is_same {
                return Err(edited(name));
            }
        }
        Ok(())
    }

    /// Runs the script to its end, in a copy without the `omitted` series of files.
    fn attempt(
        &self,
        run: &RunFolder,
        call: &Call,
        omitted: &BTreeSet<String>,
        alone: bool,
        callbacks: Callbacks<'_>,
    ) -> Result<Attempt, Failure> {
        let slot = self.take_slot(alone, callbacks)?;
        self.check_halt()?;
        self.check_current()?;
        self.state().started.insert(run.0.clone());

        // The inputs that have changed in earlier starts.
        let mut suspects = Inputs::new();
        // Each new start has one more path, private copy or suspect, so this ends.
        loop {
            if run.0.exists() {
                run.discard();
                fs::remove_dir_all(&run.0)?;
            }
            fs::create_dir_all(run.out())?;
            let time = file_time(run)?;
            self.state().began.get_or_insert(time);

            self.provide_known(run, call, callbacks)?;
            if let Some(attempt) =
                self.start(run, call, omitted, &mut suspects, &slot, callbacks)?
            {
                return Ok(attempt);
            }
        }
    }

    /// Starts the script once. Returns `None` if it must start again, because its copy proved insufficient
    /// or its data changed.
    fn start(
        &self,
        run: &RunFolder,
        call: &Call,
        omitted: &BTreeSet<String>,
        suspects: &mut Inputs,
        slot: &Slot<'_>,
        callbacks: Callbacks<'_>,
    ) -> Result<Option<Attempt>, Failure> {
        let results = Path::new(call.results.trim_start_matches("./"));
        let is_omitted = |name: &Path| {
            name == results && name != "" || !omitted.is_empty() && omitted.contains(&series(name))
        };
        let mut used = self.provided().clone();
        used.retain(|name, _| !is_omitted(name));

        let workspace = Workspace::new(&self.listing, &used, &run.0.join(COPY), &is_omitted)?;
        let shared = SharedFiles::before(self, run, call, &workspace)?;
        let mentioned = self.prepare_mentioned(run, call)?;
        let watching = mentioned.originals.watching.read();
        let observer = self.observer(run, call, &mentioned)?;
        let announce = || observer.announce_failure(|| self.warn_once(UNOBSERVED, callbacks));
        announce();

        let begin = now();
        let must_restart = || {
            announce();
            let mut written = used
                .iter()
                .filter(|(_, provision)| provision.is_written_file());
            mentioned.originals.failure.get().is_some()
                || !workspace.missed().is_empty()
                || written.any(|(name, _)| workspace.has_followed(name))
        };
        let mut leader = 0;
        let ending = self
            .spawn(
                run,
                call,
                &workspace.directory,
                &observer,
                slot,
                callbacks.stop,
            )
            .and_then(|group| {
                leader = group.leader.id();
                self.wait(group, &must_restart, callbacks.stop)
            });
        let duration = begin.elapsed();
        let had_company = slot.has_had_company();

        // Any further look at the copy would count as a read.
        let read = workspace.read();
        let private = workspace.listed();
        let missed = workspace.missed();
        let mut observed = observer.finish();
        observed.add_success(leader);
        drop(watching);
        let intact = self.check_originals(&mentioned, &mut observed, run, call, callbacks);
        // Even an interrupted run must note what it wrote, or that would later look like an edit.
        let outside = shared.after(&observed, suspects);
        (callbacks.stop)()?;
        intact.map_err(|failure| self.with_details(failure, run, call))?;

        if !missed.is_empty() {
            return self.provide_missed(&missed, run, callbacks).map(|()| None);
        }
        let crash = ending?.or_else(|| observed.failure().as_deref().map(hidden_failure));
        if let Some(module) = observed.of("uncopied").next() {
            return self.provide_module(module, &used).map(|()| None);
        }
        used.retain(|name, _| workspace.has_followed(name));
        if self.unshare_written(&used) {
            return Ok(None);
        }
        if let Some(file) = observed.of("refused").next() {
            let failure = self.protected(file, REFUSED);
            return Err(self.with_details(failure, run, call));
        }
        let Some((mut inputs, mut notes)) = outside? else {
            callbacks.progress.notice(&restart_notice(suspects));
            return Ok(None);
        };

        let (copied, common) = workspace.inputs(&read, &used);
        inputs.extend(copied);
        self.refuse_checkpoints(&inputs, call)?;
        notes.extend(tracing_notes(&observed));

        let listed = ListedFolders { private, common };
        let name_of = |path: &Path| workspace.name_of(path, &used);
        let (mut lookups, mut hints) = self.lookups(run, &observed, listed, &inputs, &name_of);
        lookups.retain(|name, _| !is_omitted(name));
        let (variables, more) = self.variables_and_hints(&observed, &inputs, call);
        hints.extend(more);
        let inputs = lookups.into_iter().chain(inputs).chain(variables).collect();

        Ok(Some(Attempt {
            rewritten: self.rewritten(&workspace, &read, call),
            record: RunRecord {
                call: call.clone(),
                duration,
                inputs,
                directory: self.listing.directory(Path::new(COPY)),
                crash,
                notes: Some(notes),
                rejected_by: None,
                used: Some(used.into_keys().collect()),
                had_company,
                setup: Some(self.setup.clone()),
                hints: Some(hints),
                package_variables: observed.package_variables(),
                diverged_under: None,
                is_revoked: false,
            },
        }))
    }

    /// Returns the real paths that a run may overwrite.
    pub(super) fn unprotected(&self, call: &Call) -> Vec<PathBuf> {
        let mut shared = self.listing.shared.clone();
        if self.is_shared(&call.results) {
            let results = glob(&self.listing.root, &call.results);
            shared.extend(results.iter().filter_map(|file| file.canonicalize().ok()));
        }
        shared
    }

    fn observer(
        &self,
        run: &RunFolder,
        call: &Call,
        mentioned: &Mentioned,
    ) -> io::Result<Observer> {
        let listing = &self.listing;
        let copy = run.0.join(COPY);
        let real = |name| listing.root.join(name).canonicalize().ok();
        let isolation = Isolation {
            outputs: run.outputs(),
            project: listing.project(),
            copy: &copy,
            directory: &listing.directory(&copy),
            originals: &mentioned.originals.journal.folder,
            shared: &self.unprotected(call),
            in_place: &listing.in_place.iter().filter_map(real).collect::<Vec<_>>(),
            began: self.state().began.unwrap_or(UNIX_EPOCH),
        };
        Observer::isolated(
            run.0.join("observer"),
            &isolation,
            Arc::clone(&mentioned.scope),
        )
    }

    /// Starts the script in `directory`, with its output going to the run's log.
    fn spawn(
        &self,
        run: &RunFolder,
        call: &Call,
        directory: &Path,
        observer: &Observer,
        slot: &Slot<'_>,
        stop: Stop<'_>,
    ) -> Result<Group, Failure> {
        let given = command(run, call);
        let fail = |error| {
            let explanation = cannot_start(&given, &self.listing.root, &error);
            Failure::broken("the script did not start", explanation)
        };
        let log = File::create(run.log())?;

        let mut command = given.clone();
        observer.keep_in(&mut command);
        let mut prepared = prepared(&command, directory);
        prepared
            .env("PYTHONUNBUFFERED", "1")
            .env("PWD", directory)
            .envs(git::wrap(
                observer.folder(),
                &self.listing,
                &run.0.join(COPY),
            )?)
            .envs([observer.variable()])
            .envs(slot.device.map(|device| (devices::VARIABLE, device)))
            .envs(self.environment.variables())
            .stdin(Stdio::null());
        prepared.stdout(log.try_clone().map_err(fail)?).stderr(log);

        loop {
            match Group::start(&mut prepared) {
                // A process that another thread is starting may briefly hold the fresh copy open.
                Err(error) if error.kind() == io::ErrorKind::ExecutableFileBusy => stop()?,
                started => return started.map_err(fail),
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Waits until the script ends or `must_restart`. Returns how it crashed or timed out, if it did.
    fn wait(
        &self,
        mut group: Group,
        must_restart: &dyn Fn() -> bool,
        stop: Stop<'_>,
    ) -> Result<Option<String>, Failure> {
        // Counting polls excludes the time in which a job is suspended.
        let mut remaining = Duration::from_secs(self.worker.timeout);
        let mut polls = 0;
        while !remaining.is_zero() {
            let status = group.wait(POLL_INTERVAL);
            // A script that is told to stop may exit with 0 after only some of its steps.
            stop()?;
            if let Some(status) = status {
                return Ok((!status.success()).then(|| format!("the script failed ({status})")));
            }

            polls += 1;
            if polls % POLLS_PER_LOOK == 0 && must_restart() {
                return Ok(Some(
                    "the run was stopped, because its files had to change".to_owned(),
                ));
            }
            remaining = remaining.saturating_sub(POLL_INTERVAL);
        }
        Ok(Some(format!(
            "the script did not end within its `timeout` of {} s",
            self.worker.timeout
        )))
    }
}

fn hidden_failure(ending: &str) -> String {
    format!("the script failed (a Python process {ending}, although the command succeeded)")
}

fn restart_notice(changed: &Inputs) -> String {
    let names = changed.keys().map(|name| format!("`{}`", name.display()));
    let names = crate::listed(names, 3, ", ");
    format!("{names} changed during a run, so that run starts again.")
}

/// Returns a note for each way in which a run's trace is incomplete.
fn tracing_notes(observed: &Observed) -> Vec<String> {
    let mut notes = Vec::new();
    if observed.has("truncated") {
        notes.push(TRUNCATED.to_owned());
    }
    if observed.has_gaps {
        notes.push(PARTLY_TRACED.to_owned());
    }
    notes
}

pub(super) fn edited(name: &Path) -> Failure {
    Failure::fatal(format!(
        "`{}` changed while the study was running, and all runs must see one version; run it again, and if runs write that file, let them write under `{{out}}` instead",
        name.display()
    ))
}

/// Returns a path as seen from `root`. A remedy for the manifest needs no absolute one.
pub(super) fn relative(file: &Path, root: &Path) -> String {
    for (levels, folder) in root.ancestors().enumerate() {
        if let Ok(name) = file.strip_prefix(folder) {
            return "../".repeat(levels) + &name.to_string_lossy();
        }
    }
    String::new()
}
