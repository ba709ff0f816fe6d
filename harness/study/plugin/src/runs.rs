//! The table with one row for each run of a study's script.

use std::fs;
use std::path::{Path, PathBuf};

use harness_core::RunTable;
use harness_project::plugin::tables_folder;
use harness_project::{ParsedRequest, Project};
use harness_report::ReportError;
use harness_scheduler::Work;
use harness_scheduler::source::Task;

/// The name of the table. It lies beside the Parquet tables rather than in the report, because it holds this machine's paths.
const RUNS_FILE: &str = "runs.csv";

/// Returns the CSV file with each run's settings, seed, metrics and folder, if a request has run a script.
pub fn runs_table(project: &Project, request: &ParsedRequest, slug: &str) -> Option<PathBuf> {
    Some(tables_folder(project, request).join(slug).join(RUNS_FILE)).filter(|file| file.is_file())
}

/// Writes the table into a folder that exists, if the paper is a study of a script.
pub(crate) fn write_runs(
    project: &Project,
    work: &Work<'_>,
    table: &RunTable,
    folder: &Path,
) -> Result<(), ReportError> {
    let file = folder.join(RUNS_FILE);
    match list_runs(project, work, table) {
        Some(bytes) => fs::write(&file, bytes).map_err(ReportError::io("write", &file)),
        // An earlier run of this name started a script.
        None if file.is_file() => fs::remove_file(&file).map_err(ReportError::io("remove", &file)),
        None => Ok(()),
    }
}

/// Returns the table as CSV; `None` unless the paper is a study of a script.
fn list_runs(project: &Project, work: &Work<'_>, table: &RunTable) -> Option<Vec<u8>> {
    let source = project.program(work.paper.slug)?.source()?;
    let experiment = work.manifest.experiments.first()?;
    let store = project.store();

    let runs = table.runs().iter().map(|run| {
        let mut task = Task::new(&run.cell, experiment, &store, work.root_seed);
        task.table = work.manifest.table.as_deref();
        (task, run)
    });
    source.list(&runs.collect::<Vec<_>>())
}
