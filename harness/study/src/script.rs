//! Runs an unchanged script once for each cell.

mod devices;
mod diagnosis;
mod environment;
mod first;
mod launch;
mod leftovers;
mod recheck;
mod runs;
mod shared;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use harness_core::manifest::{ExperimentSpec, Study, Worker};
use harness_core::running::CellContext;
use harness_core::{Axes, CellError, CellResult, Outcome, Size};
use harness_scheduler::Progress;
use harness_scheduler::source::{Sources, Task, short_digest};

use self::environment::Environment;
use self::first::FirstRun;
use super::failure::Failure;
use super::kept::{Call, Kept, OUTPUTS, Stop};
use super::log::Patterns;
use super::reading::Reading;
use super::workspace::{Code, Inputs, Listing};

/// A script with its folder.
#[derive(Debug)]
pub(crate) struct Script {
    pub(super) study: Study,
    /// A digest of the command, the code that it reaches, the `sources` and the versions.
    pub(super) digest: String,
    /// The same with all code of the folder, as in version 0.2.
    former_digest: String,
    slug: &'static str,
    worker: Worker,
    listing: Listing,
    code: Code,
    /// The fingerprints of the code when the command began.
    code_fingerprints: Inputs,
    environment: Environment,
    patterns: Patterns,
    /// The axes that the command does not pass, so that one call gives results for all their values.
    selecting: Vec<String>,
    first: FirstRun,
    state: Mutex<State>,
}

/// What the runs of one command have found out.
#[derive(Debug, Default)]
struct State {
    /// Why no further run starts.
    halt: Option<String>,
    /// The version of each file that a run has read.
    inputs: Inputs,
    /// The folders of the runs that were started.
    started: BTreeSet<PathBuf>,
    /// The files that earlier runs by hand have left, and rewritten ones that the script needs.
    leftovers: BTreeSet<String>,
    needed: BTreeSet<String>,
    /// The indices of the `devices` that are in use.
    busy: BTreeSet<usize>,
}

/// A run's means of noticing an interrupt and of telling the user.
#[derive(Clone, Copy)]
struct Control<'a> {
    stop: Stop<'a>,
    progress: &'a dyn Progress,
}

/// Returns whether this is the first grid point, whose first run is repeated to see if the script is deterministic.
pub(super) fn is_repeated(experiment: &ExperimentSpec, point: &Axes) -> bool {
    point
        .iter()
        .all(|(axis, value)| match experiment.axes.get(axis) {
            Some(values) => Size::ALL
                .iter()
                .any(|size| values.at(*size).first() == Some(value)),
            None => experiment.cases.first().and_then(|case| case.get(axis)) == Some(value),
        })
}

impl Script {
    pub(super) fn open(
        slug: &'static str,
        home: &Path,
        worker: &Worker,
        study: Study,
        version: &str,
        is_output: &dyn Fn(&Path) -> bool,
    ) -> Result<Self, String> {
        let fail = |error| format!("`folder` {}: {error}", study.folder);
        let real_home = home.canonicalize().map_err(fail)?;
        let is_excluded = |path: &Path| {
            // `is_output` knows the project by the path that it was opened with.
            let given = path
                .strip_prefix(&real_home)
                .map_or_else(|_| path.to_owned(), |name| home.join(name));
            path.ends_with("paper.toml") || path.join("paper.toml").is_file() || is_output(&given)
        };
        let mut listing = Listing::read(&home.join(&study.folder), &is_excluded).map_err(fail)?;
        let code = Code::new(&listing, &study.command);
        listing.include_mentioned(
            &code,
            &[&study.command[..], &worker.sources].concat(),
            &is_excluded,
        );
        // Files in the command may be outputs; each run's receipt covers those that are not.
        let worker = Worker {
            command: Vec::new(),
            ..worker.clone()
        };
        let sources = Sources::read(&listing.root, &worker, &is_excluded)?;
        let [digest, former_digest] = code.digests(&listing.root).map(|code| {
            let code = code.to_string();
            let parts = [&code, &sources.digest].into_iter().chain(&study.command);
            format!(
                "{:016x}",
                short_digest(parts.map(String::as_str).chain([version]))
            )
        });
        let passed = Study::placeholders(&study.command);
        let axes = study.axes.iter().map(|axis| axis.column.clone());
        let selecting: Vec<String> = axes.filter(|axis| !passed.contains(axis)).collect();
        Ok(Self {
            digest,
            former_digest,
            patterns: Patterns::new(&study, &selecting)?,
            selecting,
            code_fingerprints: code.fingerprints(&listing.root).collect(),
            environment: Environment::new(&listing),
            study,
            slug,
            worker,
            listing,
            code,
            first: FirstRun::default(),
            state: Mutex::default(),
        })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn fill(&self, template: &str, point: &Axes, seed: u64) -> String {
        Study::fill(template, |name| {
            let Some(axis) = self.study.axes.iter().find(|axis| axis.column == name) else {
                return (name == "seed").then(|| seed.to_string());
            };
            let value = point.get(&axis.name)?.to_string();
            Some(axis.spellings.get(&value).cloned().unwrap_or(value))
        })
    }

    /// Returns the command of a run. An argument that becomes empty is dropped, so that an axis can switch a flag.
    pub(super) fn arguments(&self, point: &Axes, seed: u64) -> Vec<String> {
        let argument = |word: &String| {
            Some(self.fill(word, point, seed))
                .filter(|filled| word.is_empty() || !filled.is_empty())
        };
        self.study.command.iter().filter_map(argument).collect()
    }

    /// Returns the folder of this version's runs.
    fn folder(&self, store: &Path) -> PathBuf {
        let store = store.canonicalize().unwrap_or_else(|_| store.to_owned());
        let [folder, former] = [&self.digest, &self.former_digest]
            .map(|digest| store.join(OUTPUTS).join(format!("{}-{digest}", self.slug)));
        if !folder.exists() {
            // Usually there is no such folder.
            drop(fs::rename(former, &folder));
        }
        folder
    }

    /// Returns the name of a run's folder, and its call.
    fn call(&self, task: &Task<'_>, point: &Axes, replicate: u32) -> (String, Call) {
        // 31 of a worker's 53 bits, which every library accepts.
        let seed = task.seed(Study::STREAM, replicate).unwrap_or_default() >> 22;
        let in_results = Study::placeholders(std::slice::from_ref(&self.study.results));
        let selection = self
            .selecting
            .iter()
            .filter(|axis| !in_results.contains(axis));
        let call = Call {
            arguments: self.arguments(point, seed),
            results: self.fill(&self.study.results, point, seed),
            selection: selection
                .map(|axis| (axis.clone(), self.fill(&format!("{{{axis}}}"), point, seed)))
                .collect(),
        };
        let passed = self
            .study
            .axes
            .iter()
            .filter(|axis| !self.selecting.contains(&axis.column));
        // Hydra's parser refuses most punctuation in a path.
        let setting: String = Study::name_of(
            &point
                .only(passed.map(|axis| axis.name.as_str()))
                .to_string(),
        )
        .chars()
        .filter(char::is_ascii)
        .take(80)
        .collect();
        let digest = short_digest(call.arguments.iter().map(String::as_str)) >> 16;
        (
            Study::name_of(&format!("{setting} seed {seed} {digest:012x}")),
            call,
        )
    }

    pub(super) fn run(&self, task: &Task<'_>, context: &CellContext<'_>) -> CellResult {
        let stop = || context.check_stop().map_err(|_| Failure::Interrupted);
        let control = Control {
            stop: &stop,
            progress: task.progress,
        };
        let (cell, folder) = (task.cell, self.folder(task.store));
        let (name, call) = self.call(task, &cell.axes, cell.replicate);
        let mut result = self.examined(task, control);
        let is_first = cell.replicate == 0 && is_repeated(task.experiment, &cell.axes);
        if is_first && let Ok(reading) = &result {
            match self.obtain(&folder, &format!("{name}-again"), &call, control) {
                Ok(again) => context.scalar(Study::REPEATS, f64::from(reading.is_same(&again)))?,
                Err(Failure::Crash(_)) if self.study.failures_diverge => {
                    context.scalar(Study::REPEATS, 0.0)?;
                }
                Err(failure) => result = Err(failure),
            }
        }
        let (reading, outcome) = match result {
            Ok(reading) => (reading, Outcome::Done),
            Err(Failure::Interrupted) => return Err(CellError::Interrupted),
            Err(Failure::Halted(cause)) => {
                let reason = format!("not started, because {cause}");
                return Ok(Outcome::Skipped { reason });
            }
            Err(Failure::Crash(message)) if self.study.failures_diverge => {
                self.as_diverged(&Kept(folder.join(name)), &call, &message)
            }
            Err(Failure::Crash(message)) => {
                let remedy = "; to count that as a divergence, set `failures = \"diverged\"`\n";
                return Err(CellError::Bug(message.replacen('\n', remedy, 1)));
            }
            Err(failure) => return Err(CellError::Bug(failure.message().to_owned())),
        };
        for note in BTreeSet::from_iter(reading.notes) {
            context.scalar(&format!("{}{note}", Study::NOTE), 1.0)?;
        }
        for (metric, curve) in self.study.metrics.iter().zip(reading.curves) {
            for (step, value) in curve {
                context.at(step, &[(&metric.name, value)])?;
            }
        }
        Ok(outcome)
    }

    /// Returns what a crashed run had reported, followed by NaN.
    fn as_diverged(&self, kept: &Kept, call: &Call, message: &str) -> (Reading, Outcome) {
        let partial = kept
            .receipt()
            .and_then(|receipt| self.read(kept, &receipt, call).ok());
        let mut reading = partial.unwrap_or_default();
        reading.curves.resize(self.study.metrics.len(), Vec::new());
        let last_steps = reading.curves.iter().filter_map(|curve| curve.last());
        let step = last_steps.map(|(step, _)| step + 1).max().unwrap_or(1);
        reading
            .curves
            .iter_mut()
            .for_each(|curve| curve.push((step, f64::NAN)));
        reading.notes.push(diagnosis::crash_note(message));
        (reading, Outcome::Diverged { step })
    }

    /// Returns the keys of the study that turn a run's output into metrics.
    pub(super) fn reading_keys(&self) -> String {
        let Study {
            results,
            patterns,
            step,
            metrics,
            ..
        } = &self.study;
        let metrics: Vec<&String> = metrics.iter().map(|metric| &metric.column).collect();
        format!("{:?}", (results, patterns, step, metrics))
    }

    /// Returns the settings that decide which runs count as diverged.
    pub(super) fn divergence_keys(&self) -> String {
        format!(
            "{:?}",
            self.study.failures_diverge.then_some(self.worker.timeout)
        )
    }
}
