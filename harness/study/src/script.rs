//! Runs an unchanged script once for each cell.

mod baseline;
mod check;
mod devices;
mod diagnosis;
mod earlier;
mod environment;
mod first;
mod git;
mod hints;
mod inputs;
pub(crate) mod journal;
mod launch;
mod leftovers;
mod mentions;
mod originals;
mod provide;
mod recheck;
mod runs;
mod shared;
mod source;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::SystemTime;

use harness_core::manifest::PluginTable;
use harness_core::manifest::{ExperimentSpec, Worker};
use harness_core::running::CellContext;
use harness_core::seeds::ROOT_SEED;
use harness_core::{Axes, CellError, Outcome, Size};
use harness_scheduler::source::{Sources, Task, short_digest};
use harness_scheduler::{ProgramFailure, Progress, RunError};
use harness_study_core::{Field, Study};

use self::baseline::Baseline;
use self::devices::Occupancy;
use self::environment::Environment;
use self::first::FirstRun;
use self::mentions::Survey;
use super::failure::Failure;
use super::log::Patterns;
use super::reading::{Reader, Reading};
use super::run_folder::{Call, OUTPUTS, RunFolder, Stop, lock};
use super::workspace::{Inputs, Listing, Provided, content, entries, is_code};

/// The number of characters of a setting in the name of a run's folder.
const MAX_SETTING_LENGTH: usize = 80;

/// A script with its folder.
#[derive(Debug)]
pub(crate) struct Script {
    pub(super) study: Study,
    /// A digest of the command, the code that it names, the `sources` and the versions. Each run's record covers the
    /// other files that it read.
    pub(super) digest: String,
    /// The same with all code of the folder, as in version 0.2.
    former_digest: String,
    /// A digest of the `sources` and the versions alone.
    setup: String,
    slug: &'static str,
    worker: Worker,
    listing: Listing,
    /// The source files that the command names, as they were when the command began.
    named_code: Inputs,
    provided: Mutex<Provided>,
    /// The CUDA devices of the runs that may be running at once, or why there are none.
    devices: OnceLock<Result<Vec<String>, String>>,
    environment: Environment,
    patterns: Patterns,
    /// The axes that the command does not pass, so that one call gives results for all their values.
    selecting: Vec<String>,
    first: FirstRun,
    survey: Mutex<Survey>,
    state: Mutex<State>,
}

/// The findings that the runs of one command share.
#[derive(Debug, Default)]
struct State {
    /// Why no further run starts.
    halt: Option<String>,
    /// The version of each file that a run has read.
    inputs: Inputs,
    /// The change in each input of a saved run.
    checked: BTreeMap<(PathBuf, String), Vec<String>>,
    baseline: Option<Arc<Baseline>>,
    /// The outside paths that runs have made, and the identities and folders of earlier runs, once they are needed.
    made: Option<BTreeSet<PathBuf>>,
    earlier: Option<BTreeSet<(String, PathBuf)>>,
    /// The folders of the runs that were started.
    started: BTreeSet<PathBuf>,
    /// The files that earlier runs by hand have left, and rewritten ones that the script needs.
    leftovers: BTreeSet<String>,
    needed: BTreeSet<String>,
    /// The deferred paths that the runs of earlier commands used.
    used: BTreeSet<PathBuf>,
    /// When the first run began, by the clock of the file system.
    began: Option<SystemTime>,
    occupancy: Occupancy,
    /// The warnings that have been given.
    warnings: BTreeSet<String>,
}

/// A run's means of noticing an interrupt and of telling the user.
#[derive(Clone, Copy)]
struct Callbacks<'a> {
    stop: Stop<'a>,
    progress: &'a dyn Progress,
}

/// Returns whether this is the first grid point, whose first run is repeated to see if the script is deterministic.
fn is_repeated(experiment: &ExperimentSpec, point: &Axes) -> bool {
    point
        .iter()
        .all(|(axis, value)| match experiment.axes.get(axis) {
            Some(values) => Size::ALL
                .iter()
                .any(|size| values.at(*size).first() == Some(value)),
            None => experiment.cases.first().and_then(|case| case.get(axis)) == Some(value),
        })
}

/// Returns whether a task's run is the one that is made twice.
fn is_first_run(task: &Task<'_>) -> bool {
    task.cell.replicate == 0 && is_repeated(task.experiment, &task.cell.axes)
}

/// Returns whether a real path belongs to a study, and not to its script. `home` is the study's folder as it was given.
fn belongs_to_study(
    path: &Path,
    home: &Path,
    real_home: &Path,
    is_output: &dyn Fn(&Path) -> bool,
) -> bool {
    // `is_output` knows the project by the path that it was opened with.
    let given = path
        .strip_prefix(real_home)
        .map_or_else(|_| path.to_owned(), |name| home.join(name));
    // The first report adds this folder.
    let is_manual = given == home.join("docs")
        && entries(path).all(|page| is_output(&given.join(page.file_name())));

    is_manual
        || path.ends_with("paper.toml")
        || path.join("paper.toml").is_file()
        || is_output(&given)
}

/// Returns the digest in the name of a folder of runs. `code` holds source files with their fingerprints.
fn version_digest(
    code: &[(PathBuf, String)],
    sources: &Sources,
    command: &[String],
    version: &str,
) -> String {
    let files: Vec<_> = code
        .iter()
        .map(|(name, content)| format!("{} {content}", name.display()))
        .collect();
    let code = short_digest(files.iter().map(String::as_str)).to_string();

    let parts = [&code, &sources.digest]
        .into_iter()
        .chain(command)
        .map(String::as_str)
        .chain([version]);
    format!("{:016x}", short_digest(parts))
}

impl Script {
    /// Lists the script's folder, without the study's own files, and computes the digests that
    /// identify the script's version.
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
        let is_excluded = |path: &Path| belongs_to_study(path, home, &real_home, is_output);
        let mut listing =
            Listing::read(&home.join(&study.folder), &study.shared, &is_excluded).map_err(fail)?;
        listing.include_named(&[&study.command[..], &worker.sources].concat());

        let all_code: Vec<_> = listing
            .copied
            .iter()
            .filter(|name| is_code(name))
            .map(|name| (name.clone(), content(&listing.root.join(name))))
            .collect();
        let mut named_code = all_code.clone();
        named_code.retain(|(name, _)| {
            study
                .command
                .iter()
                .any(|word| name == Path::new(word.trim_start_matches("./")))
        });

        // Files in the command may be outputs; each run's record covers those that are not.
        let worker = Worker {
            command: Vec::new(),
            ..worker.clone()
        };
        let sources = Sources::read(&listing.root, &worker, &is_excluded)?;

        let passed = Study::placeholders(&study.command);
        let axes = study.axes.iter().map(|axis| axis.column.clone());
        let selecting: Vec<String> = axes.filter(|axis| !passed.contains(axis)).collect();
        Ok(Self {
            digest: version_digest(&named_code, &sources, &study.command, version),
            former_digest: version_digest(&all_code, &sources, &study.command, version),
            setup: format!("{:016x}", short_digest([&sources.digest, version])),
            patterns: Patterns::new(&study, &selecting)?,
            selecting,
            named_code: named_code.into_iter().collect(),
            provided: Mutex::default(),
            devices: OnceLock::new(),
            environment: Environment::new(&listing),
            study,
            slug,
            worker,
            listing,
            first: FirstRun::default(),
            survey: Mutex::default(),
            state: Mutex::default(),
        })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the state of the outside files before this command's first run.
    fn baseline(&self, outputs: &Path) -> Arc<Baseline> {
        let read = || Arc::new(Baseline::read(&self.listing, outputs));
        self.state().baseline.get_or_insert_with(read).clone()
    }

    fn warn_once(&self, text: &str, callbacks: Callbacks<'_>) {
        if self.state().warnings.insert(text.to_owned()) {
            callbacks.progress.warning(text);
        }
    }

    /// Replaces the placeholders of a template. Values are spelt as in the request's `table`.
    fn fill(
        &self,
        template: &str,
        table: Option<&dyn PluginTable>,
        point: &Axes,
        seed: u64,
    ) -> String {
        let changed = table.and_then(|table| table.get::<Study>());
        let axes = &changed.unwrap_or(&self.study).axes;
        Study::fill(template, |name| {
            let Some(axis) = axes.iter().find(|axis| axis.column == name) else {
                return (name == "seed").then(|| seed.to_string());
            };
            let value = point.get(&axis.name)?.to_string();
            Some(axis.spellings.get(&value).cloned().unwrap_or(value))
        })
    }

    /// Returns the command of a run. An argument that becomes empty is dropped, so that an axis can switch a flag.
    pub(super) fn arguments(
        &self,
        table: Option<&dyn PluginTable>,
        point: &Axes,
        seed: u64,
    ) -> Vec<String> {
        let mut arguments = Vec::new();
        for word in &self.study.command {
            let argument = self.fill(word, table, point, seed);
            if word.is_empty() || !argument.is_empty() {
                arguments.push(argument);
            }
        }
        arguments
    }

    /// Returns the folder of this version's runs.
    fn folder(&self, store: &Path) -> PathBuf {
        let real = |path: PathBuf| path.canonicalize().unwrap_or(path);
        let outputs = real(real(store.to_owned()).join(OUTPUTS));
        let [folder, former] = [&self.digest, &self.former_digest]
            .map(|digest| outputs.join(format!("{}-{digest}", self.slug)));
        if !folder.exists() {
            // Usually there is no such folder.
            drop(fs::rename(former, &folder));
        }
        folder
    }

    /// Returns a replicate's `{seed}`. Replicates beyond the study's `seeds`, and all under another root seed, get new ones.
    fn seed(&self, task: &Task<'_>, replicate: u32) -> u64 {
        if task.root_seed == ROOT_SEED
            && let Some(&seed) = self.study.seeds.get(replicate as usize)
        {
            return seed;
        }
        // 31 of a worker's 53 bits, which every library accepts.
        task.seed(Study::STREAM, replicate).unwrap_or_default() >> 22
    }

    /// Returns the name of a run's folder, and its call.
    fn call(&self, task: &Task<'_>, point: &Axes, replicate: u32) -> (String, Call) {
        let seed = self.seed(task, replicate);
        let in_results = Study::placeholders(std::slice::from_ref(&self.study.results));
        let selection = self
            .selecting
            .iter()
            .filter(|axis| !in_results.contains(axis))
            .map(|axis| {
                let value = self.fill(&format!("{{{axis}}}"), task.table, point, seed);
                (axis.clone(), value)
            })
            .collect();

        let call = Call {
            arguments: self.arguments(task.table, point, seed),
            results: self.fill(&self.study.results, task.table, point, seed),
            selection,
        };
        (self.run_name(point, seed, &call.arguments), call)
    }

    /// Names a run's folder after its setting, its seed and a digest of its arguments.
    fn run_name(&self, point: &Axes, seed: u64, arguments: &[String]) -> String {
        let passed = self
            .study
            .axes
            .iter()
            .filter(|axis| !self.selecting.contains(&axis.column))
            .map(|axis| axis.name.as_str());
        // Hydra's parser refuses most punctuation in a path.
        let setting: String = Field::name_of(&point.only(passed).to_string())
            .chars()
            .filter(char::is_ascii)
            .take(MAX_SETTING_LENGTH)
            .collect();

        let digest = short_digest(arguments.iter().map(String::as_str)) >> 16;
        Field::name_of(&format!("{setting} seed {seed} {digest:012x}"))
    }

    /// Makes or reuses a cell's run, and records its metrics.
    pub(super) fn run(
        &self,
        task: &Task<'_>,
        context: &CellContext<'_>,
    ) -> Result<Outcome, RunError> {
        let stop = || context.check_stop().map_err(|_| Failure::Interrupted);
        let callbacks = Callbacks {
            stop: &stop,
            progress: task.progress,
        };
        let folder = self.folder(task.store);
        let (name, call) = self.call(task, &task.cell.axes, task.cell.replicate);

        let mut result = self.obtain_for_cell(task, callbacks);
        if is_first_run(task)
            && let Ok(reading) = &result
        {
            let second_name = format!("{name}-again");
            match self.obtain(&folder, &second_name, &call, callbacks) {
                Ok(again) => context.scalar(Study::REPEATS, f64::from(reading.is_same(&again)))?,
                Err(Failure::Crash(..)) if self.study.failures_diverge => {
                    self.keep_diverged(&folder, &second_name, &stop);
                    context.scalar(Study::REPEATS, 0.0)?;
                }
                Err(failure) => result = Err(failure),
            }
        }

        let (reading, outcome) = match result {
            Ok(reading) => (reading, Outcome::Done),
            Err(Failure::Interrupted) => return Err(CellError::Interrupted.into()),
            Err(Failure::Halted(cause)) => {
                let reason = format!("not started, because {cause}");
                return Ok(Outcome::Skipped { reason });
            }
            Err(Failure::Crash(failure)) if self.study.failures_diverge => {
                self.keep_diverged(&folder, &name, &stop);
                self.show_divergence(&failure, callbacks);
                self.as_diverged(&RunFolder(folder.join(name)), &call, &failure.cause)
            }
            Err(Failure::Crash(mut failure)) => {
                failure.cause += "; to count that as a divergence, set `failures = \"diverged\"`";
                return Err(RunError::Program(failure));
            }
            Err(
                Failure::Broken(failure) | Failure::Unreadable(failure) | Failure::Fatal(failure),
            ) => {
                return Err(RunError::Program(failure));
            }
        };
        self.record(reading, context)?;
        Ok(outcome)
    }

    /// Notes that a run's crash counts as a divergence, so that the run is reused.
    fn keep_diverged(&self, folder: &Path, name: &str, stop: Stop<'_>) {
        let _lock = lock(folder, name, stop);
        let keys = Some(self.divergence_keys());
        // If this fails, the run is only made again.
        drop(RunFolder(folder.join(name)).amend(|record| record.diverged_under = keys));
    }

    /// Shows each exception that counts as a divergence once. The report's note must not quote it.
    fn show_divergence(&self, failure: &ProgramFailure, callbacks: Callbacks<'_>) {
        let error = failure.error_line();
        if error.contains("Error") {
            // Runs differ in their numbers.
            let start = error.split(char::is_numeric).next().unwrap_or_default();
            let text = format!("This error counts as a divergence: {}", start.trim());
            self.warn_once(&text, callbacks);
        }
    }

    /// Records a run's notes, lengths and curves in its cell.
    fn record(&self, reading: Reading, context: &CellContext<'_>) -> Result<(), CellError> {
        let records = reading.into_records(&self.study);
        for (name, value) in &records.scalars {
            context.scalar(name, *value)?;
        }
        for (name, curve) in &records.curves {
            for (step, value) in curve.points() {
                context.at(step, &[(name, value)])?;
            }
        }
        Ok(())
    }

    /// Returns what a crashed run had reported, followed by NaN.
    fn as_diverged(&self, run: &RunFolder, call: &Call, cause: &str) -> (Reading, Outcome) {
        let partial = run.record().and_then(|record| {
            self.read_with(run, &record, call, Reader::read_partial)
                .ok()
        });
        let mut reading = partial.unwrap_or_default();
        reading.curves.resize(self.study.metrics.len(), Vec::new());

        let last_steps = reading.curves.iter().filter_map(|curve| curve.last());
        let step = last_steps.map(|(step, _)| step + 1).max().unwrap_or(1);
        for curve in &mut reading.curves {
            curve.push((step, f64::NAN));
        }
        let cause = cause.replace('`', "");
        reading
            .notes
            .push(format!("Runs that failed count as diverged: `{cause}`."));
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
        let mut keys = format!("{:?}", (results, patterns, step, metrics));
        for (metric, line) in &self.study.step_lines {
            keys.extend([" ", metric, "=", line.name()]);
        }
        keys
    }

    /// Returns the settings that decide which runs count as diverged.
    pub(super) fn divergence_keys(&self) -> String {
        format!(
            "{:?}",
            self.study.failures_diverge.then_some(self.worker.timeout)
        )
    }
}
