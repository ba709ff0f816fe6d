//! Describes the project as it is now, in the terms of a report's record.

use anyhow::Result;
use harness_core::{RunTable, Size};
use harness_report::Report;

use super::definition::{Definition, command_digest};
use super::memo;
use super::record::{Record, by_experiment};
use crate::records::committed::{committed_folder, expected_cells};
use crate::records::file_state::FileDigests;
use crate::records::files::ProgramFiles;
use crate::staleness::smoke::SmokeDigests;
use crate::workspace::{LoadedPaper, Project};

/// Returns the record that a new run would write, except for its results. It starts no cell and no script.
///
/// The private entries of `recorded` are removed first, because each clone may have its own version of those files.
pub(crate) fn describe(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
    recorded: &mut Record,
    report: &Report,
) -> Record {
    let slug = paper.slug();
    let mut current = Record {
        cells: by_experiment(expected_cells(&paper.manifest, size, &report.measurements)),
        definition: Definition::of(&paper.manifest, size),
        command: command_digest(&paper.manifest),
        versions: project.toolchain(slug),
        ..Record::default()
    };

    if let Some(files) = ProgramFiles::new(project, paper, &committed_folder(project, size, slug)) {
        current.files = Some(FileDigests::new());
        if let Some(digests) = &mut recorded.files {
            recorded.omits_inputs |= files.remove_private(digests) || files.has_absolute_source();
            current.files = Some(files.current(digests));
        }
    }

    let program = project.papers.program(slug);
    if program.is_none_or(|program| program.facts().is_ok()) {
        current.sources.insert(project.source_digest(slug));
    }
    current
}

/// Returns the smoke results of a paper that has a full-size report, in the form in which a report of this size
/// records them. They are computed once for each build.
pub(crate) fn smoke_results(
    project: &Project,
    paper: &LoadedPaper,
    size: Size,
) -> Result<SmokeDigests> {
    let digests = memo::smoke_results(project, paper, Size::Paper, &RunTable::default())?;
    Ok(match size {
        Size::Paper => digests,
        _ => digests.for_quick_report(&paper.manifest),
    })
}
