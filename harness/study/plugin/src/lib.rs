//! Joins studies (`docs/studies.md`) to a project and to the command line.

mod confirmations;
mod earlier;
mod external;
mod new;
mod output;
mod runs;
mod summary;
mod table;

use std::path::Path;

use anyhow::{Context as _, Result};
use harness_commands::plugin::{CommandPlugin, PluginCommand, Session, Status, SummaryParts};
use harness_core::manifest::{Manifest, Options, Worker};
use harness_core::{Paper, RunTable, Size};
use harness_project::plugin::{CheckManifest, ExternalRuns, FurtherCells, OpenedSource, Plugin};
use harness_project::{LoadedPaper, PaperRun, ParsedRequest, Project};
use harness_report::{Report, ReportError, ReportKind};
use harness_scheduler::Work;
use harness_study_core::{StudyPlugin, study};
use harness_study_report::StudyReport;

pub use self::runs::runs_table;

/// The plug-in of `[study]`.
#[derive(Clone, Copy, Debug)]
pub struct Studies;

impl Plugin for Studies {
    fn table(&self) -> &'static dyn harness_core::manifest::Plugin {
        &StudyPlugin
    }

    fn report(&self) -> &'static dyn ReportKind {
        &StudyReport
    }

    fn revise(
        &self,
        project: &Project,
        manifest: Manifest,
        options: Options<'_>,
        check: CheckManifest<'_>,
    ) -> Result<Manifest, String> {
        table::with_runs(project, manifest, options, check)
    }

    fn open_source(
        &self,
        paper: &Paper,
        folder: &Path,
        worker: &Worker,
        is_output: &dyn Fn(&Path) -> bool,
    ) -> Option<OpenedSource> {
        let study = study(paper.manifest)?;
        Some(harness_study::open(
            paper.slug, folder, worker, study, is_output,
        ))
    }

    fn external_runs(&self) -> Option<&'static dyn ExternalRuns> {
        Some(&external::ScriptRuns)
    }

    fn further_cells(
        &self,
        paper: &Paper,
        manifest: &Manifest,
        size: Size,
        runs: &RunTable,
    ) -> Option<FurtherCells> {
        confirmations::cells(paper, manifest, size, runs)
    }

    fn measure_again(
        &self,
        project: &Project,
        paper: &LoadedPaper,
        size: Size,
    ) -> Result<Option<Report>> {
        table::measure(project, paper, size)
    }

    fn write_tables(
        &self,
        project: &Project,
        work: &Work<'_>,
        runs: &RunTable,
        folder: &Path,
    ) -> Result<(), ReportError> {
        runs::write_runs(project, work, runs, folder)
    }

    fn recover_runs(
        &self,
        project: &Project,
        paper: &LoadedPaper,
        size: Size,
        work: &Work<'_>,
    ) -> Result<Option<RunTable>> {
        earlier::earlier_readings(project, paper, size, work)
    }

    fn count_saved_runs(&self, store: &Path) -> usize {
        harness_study::count_outputs(store)
    }

    fn remove_saved_runs(&self, store: &Path, is_chosen: &dyn Fn(&str) -> bool) -> Result<()> {
        harness_study::remove_outputs(store, is_chosen)
            .context("cannot remove the output of scripts")
    }
}

impl CommandPlugin for Studies {
    fn run(&self, session: &Session, command: PluginCommand<'_>) -> Option<Result<Status>> {
        match command {
            PluginCommand::NewStudy(arguments) => Some(new::new(session, arguments)),
            _ => None,
        }
    }

    fn summarise(
        &self,
        project: &Project,
        request: &ParsedRequest,
        paper: &PaperRun,
    ) -> SummaryParts {
        let results = paper.results();
        let table = runs_table(project, request, paper.paper.slug);
        SummaryParts {
            replacement: None,
            results: summary::lines(&results),
            notes: summary::notes(paper, &results),
            paths: Vec::from_iter(table.map(|file| format!("Every run: {}", file.display()))),
        }
    }
}
