//! The interface through which studies and races join a project.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::path::Path;

use anyhow::Result;
use harness_core::manifest::{self, Manifest, Options, Worker};
use harness_core::{Cell, Paper, RunTable, Size};
use harness_report::{Differences, Pair, Report, ReportError, ReportKind};
use harness_scheduler::source::Source;
use harness_scheduler::{
    Engine, EngineError, Execution, PaperFacts, Plan, Progress, Recorded, Work,
};

use super::observer::Batch;
use super::{LoadedPaper, Project};

/// A feature that a top-level table of the manifest turns on, such as `[study]`.
///
/// A method that is about one paper is called only if that paper has the table. Every default does nothing.
pub trait Plugin: Debug + Sync {
    /// Returns the reader of the table.
    fn table(&self) -> &'static dyn manifest::Plugin;

    /// Returns the parts of a report that it replaces.
    fn report(&self) -> &'static dyn ReportKind;

    /// Validates a manifest again with what the plug-in has read from outside it. `check` takes the changed options.
    fn revise(
        &self,
        _project: &Project,
        manifest: Manifest,
        _options: Options<'_>,
        _check: CheckManifest<'_>,
    ) -> Result<Manifest, String> {
        Ok(manifest)
    }

    /// Adds what the pages show from outside a manifest that has just been read.
    fn complete(&self, _: &Project, _: &mut Manifest) {}

    /// Returns a Markdown phrase for `reports/README.md` that links to the reports of those papers that are its own.
    fn index_links(&self, _: &Project, _: &[LoadedPaper]) -> Option<String> {
        None
    }

    /// Opens the source of results that replaces a worker's processes. `is_output` identifies the harness's own files.
    fn open_source(
        &self,
        _paper: &Paper,
        _folder: &Path,
        _worker: &Worker,
        _is_output: &dyn Fn(&Path) -> bool,
    ) -> Option<OpenedSource> {
        None
    }

    /// Returns what it knows about the runs of that source.
    fn external_runs(&self) -> Option<&'static dyn ExternalRuns> {
        None
    }

    /// Returns what it adds to the execution of its papers' cells.
    fn hooks(&self) -> Option<&'static dyn Hooks> {
        None
    }

    /// Returns how it runs the [`Entries`] of a request, if it accepts any.
    fn entry_support(&self) -> Option<&'static dyn EntrySupport> {
        None
    }

    /// Returns the results that ship with its papers. Only [`ShippedResults::current`] and [`ShippedResults::supply`] are
    /// called for the whole project.
    fn shipped_results(&self) -> &'static dyn ShippedResults {
        &NothingShipped
    }

    /// Returns the cells beyond the grid that these results call for, if there are any.
    fn further_cells(
        &self,
        _: &Paper,
        _: &Manifest,
        _: Size,
        _: &RunTable,
    ) -> Option<FurtherCells> {
        None
    }

    /// Measures a paper's own report again, if its runs can simply be read. The report is then stale only if they differ.
    fn measure_again(&self, _: &Project, _: &LoadedPaper, _: Size) -> Result<Option<Report>> {
        Ok(None)
    }

    /// Writes further files beside the Parquet tables of a run, into a folder that exists.
    fn write_tables(
        &self,
        _project: &Project,
        _work: &Work<'_>,
        _runs: &RunTable,
        _folder: &Path,
    ) -> Result<(), ReportError> {
        Ok(())
    }

    /// Returns the runs behind a paper's own report for an export, if today's cache keys cannot find them.
    fn recover_runs(
        &self,
        _project: &Project,
        _paper: &LoadedPaper,
        _size: Size,
        _work: &Work<'_>,
    ) -> Result<Option<RunTable>> {
        Ok(None)
    }

    /// Searches any two reports for regressions; `None` unless they are of its kind.
    fn check_pair(&self, _pair: &Pair<'_>) -> Option<PairCheck> {
        None
    }

    /// Returns a table of the differences between those of the pairs that are of its kind.
    fn differences(&self, _pairs: &[Pair<'_>]) -> Option<Differences> {
        None
    }

    /// Counts the saved runs in a store whose removal `clean` reports.
    fn count_saved_runs(&self, _store: &Path) -> usize {
        0
    }

    /// Removes the saved runs from which the chosen papers' results would be read again.
    fn remove_saved_runs(&self, _store: &Path, _is_chosen: &dyn Fn(&str) -> bool) -> Result<()> {
        Ok(())
    }
}

/// Validates the text of one manifest.
pub type CheckManifest<'a> = &'a dyn Fn(Options<'_>) -> Result<Manifest, String>;

/// Cells that join a selection once its results are known.
#[derive(Debug)]
pub struct FurtherCells {
    /// The cells, which may be cached.
    pub cells: BTreeSet<Cell>,
    /// The message that announces them.
    pub notice: String,
}

/// A source with the digests that its cells depend on, or the reason why it cannot be read.
pub type OpenedSource = Result<(Box<dyn Source>, PaperFacts), String>;

/// The inputs and the saved output of the runs that a plug-in's source provides. No method starts a run.
pub trait ExternalRuns: Sync {
    /// Returns the fingerprint of each file and `$VARIABLE` that the valid runs of some cells have read, in a form that a
    /// report can hold.
    fn fingerprints(&self, project: &Project, work: &Work<'_>) -> BTreeMap<String, String>;

    /// Returns the files and folders among those inputs; `None` if they are no longer known. `exists` looks for a file.
    fn files(
        &self,
        project: &Project,
        work: &Work<'_>,
        exists: &dyn Fn(&str) -> bool,
    ) -> Option<BTreeSet<String>>;

    /// Returns whether the runs with these fingerprints had the code among the files with these digests.
    fn has_same_code(
        &self,
        fingerprints: &BTreeMap<String, String>,
        digests: &BTreeMap<String, String>,
    ) -> bool;

    /// Returns whether the outdated runs differ only in environment variables; `None` if no run is outdated.
    fn has_only_other_variables(&self, project: &Project, work: &Work<'_>) -> Option<bool>;

    /// Returns the files of installed packages that have changed since the valid runs, formatted for a message.
    fn changed_packages(&self, project: &Project, work: &Work<'_>) -> BTreeSet<String>;

    /// Reads saved runs into the cache, given that they are the only cells of `work` that it lacks.
    fn read_saved(&self, project: &Project, engine: &mut Engine, work: &Work<'_>) -> Result<()>;

    /// Removes the output that reports of version 0.13 and earlier quoted. Returns whether there was any.
    fn remove_output(&self, report: &mut Report) -> bool;
}

/// The behaviour that a plug-in adds to the execution of cells.
pub trait Hooks: Sync {
    /// Calls `run`, which executes a batch that starts with one of the plug-in's cells.
    fn around(
        &self,
        project: &Project,
        batch: &Batch<'_, '_>,
        progress: &dyn Progress,
        run: &dyn Fn() -> Result<Execution, EngineError>,
    ) -> Result<Execution, EngineError>;

    /// Returns the error that stops the whole batch, if other cells would fail as this one did.
    fn fatal_error(&self, cell: &Cell, message: &str) -> Option<String>;

    /// Adjusts a paper's runs once all of them are known.
    fn finish(&self, runs: &mut RunTable);
}

/// Results that are committed beside a report, so that no user has to compute them. Every default does nothing.
pub trait ShippedResults: Sync {
    /// Returns those of all papers that come from the current sources.
    fn current(&self, _: &Project) -> Vec<Recorded> {
        Vec::new()
    }

    /// Completes a plan with those that come from other sources, but are still valid.
    fn supply(&self, _: &Project, _: &Engine, _: &mut Plan<'_>) {}

    /// Makes the engine of a paper's own run forget them if they only seem to be valid.
    fn before_run(&self, _: &Project, _: &mut Engine, _slug: &str, _: Size) -> Result<()> {
        Ok(())
    }

    /// Writes them after a paper's own run.
    fn after_run(&self, _: &Project, _: &Engine, _slug: &str, _: Size) -> Result<()> {
        Ok(())
    }

    /// Returns whether a paper has any at this size, whatever sources they hold for.
    fn exist(&self, _: &Project, _slug: &str, _: Size) -> bool {
        false
    }

    /// Replaces the estimated seconds of a paper's cells by the times that were recorded with them.
    fn estimate(&self, _: &Project, _slug: &str, _: Size, _costs: &mut [(Cell, f64)]) {}

    /// Labels them with the current sources, after a run or a verification at size `compared`.
    ///
    /// At full size, call it before the provenance changes: valid results of both sizes move to the new sources with it.
    fn stamp(&self, _: &Project, _slug: &str, _compared: Size) -> Result<()> {
        Ok(())
    }

    /// Returns why they would not spare a paper's users the run.
    fn problem(&self, _: &Project, _: &LoadedPaper, _: Size) -> Option<String> {
        None
    }
}

/// The [`ShippedResults`] of a paper.
pub(super) struct NothingShipped;

impl ShippedResults for NothingShipped {}

/// A user's programs that a request adds to a paper. Only the paper's plug-in reads the two texts.
#[derive(Clone, Debug)]
pub struct Entries {
    /// The command that repeats the run, which its report shows.
    pub command: String,
    /// A JSON object that has the key `command`. It is stored with the variant and in a cluster's plan.
    pub record: String,
    /// Measurements from this machine. They are never stored, so there are none in a stored request.
    pub measurements: String,
}

impl Entries {
    /// Reads a stored [`record`](Self::record).
    pub(crate) fn from_record(record: String) -> serde_json::Result<Self> {
        #[derive(serde::Deserialize)]
        struct Record {
            command: String,
        }

        let Record { command } = serde_json::from_str(&record)?;
        Ok(Self {
            command,
            record,
            measurements: String::new(),
        })
    }
}

/// The steps of a run with [`Entries`].
pub trait EntrySupport: Sync {
    /// Adds the entries to a manifest. `data` holds the request's `--data` options.
    fn enter(
        &self,
        entries: &Entries,
        manifest: &mut Manifest,
        size: Size,
        data: &[String],
    ) -> Result<()>;

    /// Sets the time estimates of the entries' cells.
    fn estimate(&self, entries: &Entries, manifest: &Manifest, plan: &mut Plan<'_>) -> Result<()>;

    /// Returns the inputs that a report records for the entries.
    fn inputs(&self, entries: &Entries) -> Result<EntryInputs>;

    /// Starts the entries of a stored request again, in another process. They end when the result is dropped.
    /// `generated` is the request's generated manifest, in which earlier releases listed them.
    fn restart(&self, entries: Option<&Entries>, generated: Option<&str>) -> Result<Box<dyn Any>>;
}

/// The inputs of a report that come from its [`Entries`].
#[derive(Debug, Default)]
pub struct EntryInputs {
    /// The options that can change results, each with its value.
    pub options: Vec<String>,
    /// The fingerprint of each entry, by name.
    pub fingerprints: BTreeMap<String, String>,
    /// The digest of each file, by path.
    pub files: BTreeMap<String, String>,
}

/// A plug-in's additions to the [`Regressions`](crate::Regressions) of two reports.
#[derive(Debug, Default)]
pub struct PairCheck {
    /// One sentence for each regression.
    pub found: Vec<String>,
    /// The number of results that both reports have.
    pub compared: usize,
    /// One sentence for each comparison that could not have found a regression.
    pub undecided: Vec<String>,
    /// The claims whose verdicts are not compared, because this check replaces them.
    pub replaced_claims: Vec<String>,
}

/// Returns the plug-in of a table.
pub(super) fn find(plugins: &[&'static dyn Plugin], key: &str) -> Option<&'static dyn Plugin> {
    plugins
        .iter()
        .copied()
        .find(|plugin| plugin.table().key() == key)
}

/// Returns the readers of these plug-ins' tables.
pub(super) fn tables(plugins: &[&'static dyn Plugin]) -> Vec<&'static dyn manifest::Plugin> {
    plugins.iter().map(|plugin| plugin.table()).collect()
}
