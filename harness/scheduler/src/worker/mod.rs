//! External workers: programs in any language that run a paper's cells.
//!
//! A [`Program`] starts one process per parallel job and reuses it. Requests and replies are one line each
//! (`docs/workers.md`). A misbehaving process fails only its current cell: it is killed with its children, and the
//! next cell starts a new one.

mod generation;
pub(crate) mod inputs;
pub(crate) mod process;
pub(crate) mod protocol;
pub(crate) mod recheck;
mod replay;
pub(crate) mod sources;
mod tracking;

use std::fmt;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use harness_core::experiment::Runner;
use harness_core::manifest::{ImportedData, Worker};
use harness_core::running::CellContext;
use harness_core::seeds::ROOT_SEED;
use harness_core::{Cell, CellError, Outcome};

use self::process::{Process, RequestError};
use self::protocol::{Reply, Request};
use self::recheck::Coverage;
use self::sources::Sources;
use self::tracking::Tracker;
use crate::datasets::Datasets;
use crate::error::{EngineError, PlanError};
use crate::failure::{ProgramFailure, RunError};
use crate::key::PaperFacts;
use crate::local_paths::strip_local_paths;
use crate::parallel::lock;
use crate::plan::{Job, Plan, Point, Work};
use crate::progress::Progress;
use crate::source::{Source, Task};
use crate::store::Store;

/// The placeholder runner of an external paper. It accepts any axes, because only the worker can validate them.
pub(crate) static EXTERNAL_RUNNER: Runner = Runner {
    name: "",
    type_name: || "",
    validate: |_, _| Ok(()),
    datasets: |_, _| Vec::new(),
    run: |_, _| Err(CellError::Bug("its program runs its cells".to_owned())),
    shares: [None; 4],
};

/// The cause of a failure whose answer cannot be read or recorded.
const INVALID_ANSWER: &str = "the worker's answer is not valid";

type IsOutput = dyn Fn(&Path) -> bool + Send + Sync + RefUnwindSafe + UnwindSafe;

/// Recognises the files and folders that the harness itself writes.
struct OutputFilter(Arc<IsOutput>);

impl fmt::Debug for OutputFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("OutputFilter")
    }
}

/// A paper's worker program, with its processes and its contribution to cache keys.
#[derive(Debug)]
pub struct Program {
    slug: &'static str,
    folder: PathBuf,
    worker: Worker,
    is_output: OutputFilter,
    /// The sources at the start of the command, and their digests.
    sources: Result<(Sources, PaperFacts), String>,
    /// The names of the datasets that its experiments declare.
    datasets: Mutex<Vec<&'static str>>,
    /// Processes that wait for a cell.
    idle: Mutex<Vec<Process>>,
    tracker: Tracker,
    /// What the latest check has repeated; `None` if there was none.
    coverage: Mutex<Option<Coverage>>,
    /// The script or table that replaces the processes.
    study: Option<Box<dyn Source>>,
}

impl Program {
    /// Creates the worker of the paper in `folder`. Its sources and versions are read now, but errors are reported
    /// only when a cell is planned. `is_output` identifies the harness's own output folders, which a `*` in
    /// `sources` never matches.
    pub fn new(
        slug: &'static str,
        folder: impl Into<PathBuf>,
        worker: Worker,
        is_output: impl Fn(&Path) -> bool + Send + Sync + RefUnwindSafe + UnwindSafe + 'static,
    ) -> Self {
        let folder = folder.into();
        let sources = Sources::read(&folder, &worker, &is_output).and_then(|sources| {
            let facts = sources::facts(slug, &folder, &worker, &sources)?;
            Ok((sources, facts))
        });
        Self::assemble(slug, folder, worker, Box::new(is_output), sources, None)
    }

    /// Creates a program whose results come from `source`, or which reports why that could not be opened.
    pub fn with_source(
        slug: &'static str,
        folder: PathBuf,
        worker: Worker,
        source: Result<(Box<dyn Source>, PaperFacts), String>,
    ) -> Self {
        let (study, sources) = match source {
            Ok((source, facts)) => (Some(source), Ok((Sources::default(), facts))),
            Err(problem) => (None, Err(problem)),
        };
        // Only worker processes are watched, so nothing consults the filter.
        Self::assemble(slug, folder, worker, Box::new(|_| false), sources, study)
    }

    fn assemble(
        slug: &'static str,
        folder: PathBuf,
        worker: Worker,
        is_output: Box<IsOutput>,
        sources: Result<(Sources, PaperFacts), String>,
        study: Option<Box<dyn Source>>,
    ) -> Self {
        Self {
            slug,
            folder,
            worker,
            is_output: OutputFilter(is_output.into()),
            sources,
            datasets: Mutex::default(),
            idle: Mutex::default(),
            tracker: Tracker::default(),
            coverage: Mutex::default(),
            study,
        }
    }

    /// Returns the paper's slug.
    pub const fn slug(&self) -> &'static str {
        self.slug
    }

    /// Returns the digests that the paper's cells depend on.
    ///
    /// # Errors
    /// The sources or versions could not be read.
    pub fn facts(&self) -> Result<&PaperFacts, &str> {
        match &self.sources {
            Ok((_, facts)) => Ok(facts),
            Err(problem) => Err(problem),
        }
    }

    /// Returns the runs of a study's table, if it could be read.
    pub fn imported(&self) -> Option<&ImportedData> {
        self.study.as_ref()?.imported()
    }

    /// Returns the script or table of a study.
    pub fn source(&self) -> Option<&dyn Source> {
        self.study.as_deref()
    }

    /// Returns how many cached cells the latest check has repeated; `None` if there was none.
    pub fn coverage(&self) -> Option<Coverage> {
        *lock(&self.coverage)
    }

    /// Returns the digests under which this store holds the paper's current results.
    pub(crate) fn facts_in(&self, store: &Store) -> Option<PaperFacts> {
        Some(generation::apply(store.directory(), *self.facts().ok()?))
    }

    /// Changes [`Self::facts_in`] if the inputs of the plan's cached cells have changed, or if a repeated sample of them
    /// differs. Returns the warnings for the user.
    pub(crate) fn recheck(
        &self,
        plan: &Plan<'_>,
        store: &Store,
        datasets: &Datasets,
        repeats_sample: bool,
    ) -> Result<Vec<String>, EngineError> {
        let jobs = plan.of_paper(self.slug);
        if self.sources.is_err() || jobs.is_empty() {
            return Ok(Vec::new());
        }

        let result = if let Some(study) = &self.study {
            let candidates = if repeats_sample { jobs } else { &[] };
            let tasks: Vec<_> = candidates
                .iter()
                .map(|job| Task {
                    is_cached: job.is_hit(),
                    ..plan.point(job).task(&job.cell)
                })
                .collect();
            study.recheck(store.directory(), &tasks, jobs.iter().any(Job::is_hit))
        } else if repeats_sample {
            recheck::recheck(self, plan, store, datasets)
        } else {
            // Unlike a study, a worker cannot restore its results when an edit is undone, so only a run discards them.
            return Ok(Vec::new());
        };

        self.tracker.reset();
        *lock(&self.coverage) = Some(Coverage {
            cached: jobs.iter().filter(|job| job.is_hit()).count(),
            repeated: result.repeated,
        });

        if let Some(digest) = &result.changed {
            generation::advance(store.directory(), self.slug, digest)?;
            self.remove_former_record(store.directory());
        }
        match result.unchecked {
            Some(reason) => Err(EngineError::Unchecked {
                slug: self.slug,
                reason,
            }),
            None => Ok(result.warnings),
        }
    }

    /// Returns the worker's version output for reports; empty if it is unavailable.
    pub fn versions(&self) -> String {
        let versions = self.facts().map_or("", |facts| facts.packages);
        strip_local_paths(versions, &self.folder)
    }

    /// Returns the worker's working directory.
    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    /// Returns the worker of a paper whose manifest names one; `None` for other papers.
    pub(crate) fn of(
        work: &Work<'_>,
        programs: &[Arc<Self>],
    ) -> Result<Option<Arc<Self>>, PlanError> {
        if work.manifest.worker.is_none() {
            return Ok(None);
        }

        let slug = work.paper.slug;
        let mismatch = |problem: &str| PlanError::Mismatch(format!("paper `{slug}`: {problem}"));
        let Some(program) = programs.iter().find(|program| program.slug == slug) else {
            return Err(mismatch("its worker is not registered"));
        };
        if program.imported().is_some() && work.root_seed != ROOT_SEED {
            return Err(mismatch(
                "its results are imported, so other seeds cannot be run",
            ));
        }
        program.facts().map_err(mismatch)?;
        Ok(Some(Arc::clone(program)))
    }

    /// Interns dataset names, because plans need `'static` strings.
    pub(crate) fn datasets(&self, declared: &[String]) -> Vec<&'static str> {
        let mut known = lock(&self.datasets);
        let mut names = Vec::new();
        for name in declared {
            let index = known
                .iter()
                .position(|other| other == name)
                .unwrap_or(known.len());
            if index == known.len() {
                known.push(name.clone().leak());
            }
            names.push(known[index]);
        }
        names.sort_unstable();
        names
    }

    /// Runs a cell in a worker process and records the reply. `datasets` is the folder of all datasets.
    pub(crate) fn run(
        &self,
        cell: &Cell,
        point: &Point<'_>,
        datasets: &Path,
        progress: &dyn Progress,
        context: &CellContext<'_>,
    ) -> Result<Outcome, RunError> {
        if let Some(study) = &self.study {
            let task = Task {
                progress,
                ..point.task(cell)
            };
            return study.run(&task, context);
        }

        let line = Request::new(cell, point, datasets, context)?.line()?;
        let answer = self.request(&line, &cell.id().short(), context);
        self.note_inputs(cell, point);

        match answer {
            Ok(reply) => reply.record(context).map_err(|error| match error {
                CellError::Interrupted => error.into(),
                _ => ProgramFailure::explained(INVALID_ANSWER, error.to_string()).into(),
            }),
            Err(RequestError::Lost(failure) | RequestError::Fatal(failure)) => {
                Err(RunError::Program(failure))
            }
            Err(RequestError::Stopped(error)) => Err(error.into()),
        }
    }

    /// Sends a request to an idle process, or else to a new one.
    fn request(
        &self,
        line: &[u8],
        id: &str,
        context: &CellContext<'_>,
    ) -> Result<Reply, RequestError> {
        // This statement releases the lock, which `send_request` takes again.
        let idle = lock(&self.idle).pop();
        if let Some(process) = idle {
            match self.send_request(process, line, id, context) {
                // A reused process may fail because of earlier cells, so retry in a new one.
                Err(RequestError::Lost(_)) => {}
                answer => return answer,
            }
        }
        self.send_request(self.start()?, line, id, context)
    }

    /// Stops the idle processes. Later cells start new ones.
    pub(crate) fn end_idle_processes(&self) {
        lock(&self.idle).clear();
    }

    /// Starts a process, unless the sources have changed since the command began.
    fn start(&self) -> Result<Process, RequestError> {
        let now = Sources::read(&self.folder, &self.worker, &*self.is_output.0)
            .map_err(RequestError::cannot_start)?;
        if let Ok((before, _)) = &self.sources
            && before.digest != now.digest
        {
            let changed = before
                .changed(&now)
                .and_then(Path::file_name)
                .unwrap_or_default()
                .to_string_lossy();
            return Err(RequestError::cannot_start(format!(
                "its sources have changed since the command began (`{changed}`); run it again, or \
                 remove the program's output files from `sources`"
            )));
        }

        let mut command = self.worker.command.clone();
        let hook = self.tracker.hook(&mut command);
        Process::start(&command, &self.folder, hook)
    }

    /// Sends a request to a process, and keeps the process for reuse if it replies.
    fn send_request(
        &self,
        mut process: Process,
        line: &[u8],
        id: &str,
        context: &CellContext<'_>,
    ) -> Result<Reply, RequestError> {
        let timeout = Duration::from_secs(self.worker.timeout);
        let answer = process.send_request(line, timeout, || context.check_stop())?;
        let mut reply = Reply::read(&answer, id).map_err(|problem| {
            RequestError::Lost(ProgramFailure::explained(INVALID_ANSWER, problem).into())
        })?;

        // The cause may be in the output of a child process.
        let failure = reply.error.take().map(|explanation| ProgramFailure {
            explanation,
            ..process.failure("the worker reported an error")
        });
        lock(&self.idle).push(process);
        failure.map_or(Ok(reply), |failure| {
            Err(RequestError::Fatal(failure.into()))
        })
    }
}
