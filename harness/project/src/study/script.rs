//! The table with one row for each run of a study's script.

use std::fs;
use std::path::{Path, PathBuf};

use harness_core::RunTable;
use harness_engine::source::Task;
use harness_report::ReportError;

use crate::project::Project;
use crate::request::RunRequest;
use crate::request::selection::Selected;
use crate::variant::named::tables_folder;

/// Its name. It lies beside the Parquet tables rather than in the report, because it holds this machine's paths.
const RUNS_FILE: &str = "runs.csv";

impl Project {
    /// Returns the CSV file with each run's settings, seed, metrics and folder, if a request has run a script.
    pub fn runs_table(&self, request: &RunRequest, slug: &str) -> Option<PathBuf> {
        Some(tables_folder(self, request).join(slug).join(RUNS_FILE)).filter(|file| file.is_file())
    }
}

/// Writes the table into a folder that exists, if the paper is a study of a script.
pub(crate) fn write_runs(
    project: &Project,
    (selected, root_seed): (&Selected, u64),
    table: &RunTable,
    folder: &Path,
) -> Result<(), ReportError> {
    let (store, file) = (project.store(), folder.join(RUNS_FILE));
    let list = || {
        let source = (**project.papers.program(selected.paper.slug)?)
            .as_ref()
            .source()?;
        let experiment = selected.manifest.experiments.first()?;
        let model = project.model_of(&selected.manifest);
        let runs = table.runs().iter().map(|run| {
            let mut task = Task::new(&run.cell, experiment, &store, root_seed);
            task.study = model.study();
            (task, run)
        });
        source.list(&runs.collect::<Vec<_>>())
    };
    list().map_or(Ok(()), |bytes| {
        fs::write(&file, bytes).map_err(ReportError::io("write", &file))
    })
}
