//! Describes the project as it is now, in the terms of a report's record.

use anyhow::Result;
use harness_core::{RunTable, Size};
use harness_report::Report;

use super::definition::Definition;
use super::record::{Record, by_experiment};
use super::{files, memo};
use crate::maintenance::smoke::SmokeDigests;
use crate::project::{ParsedPaper, Project};
use crate::reports::committed::expected_cells;

/// Returns the record that a new run would write, except for its results. It starts no cell and no script.
pub(crate) fn describe(
    project: &Project,
    paper: &ParsedPaper,
    size: Size,
    recorded: &Record,
    report: &Report,
) -> Record {
    let slug = paper.slug();
    let mut current = Record {
        cells: by_experiment(expected_cells(&paper.model, size, &report.measurements)),
        definition: Definition::of(&paper.model, size),
        files: files::current(project, paper, recorded.files.as_ref()),
        ..Record::default()
    };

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
    paper: &ParsedPaper,
    size: Size,
) -> Result<SmokeDigests> {
    let digests = memo::smoke_results(project, paper, Size::Paper, &RunTable::default())?;
    Ok(match size {
        Size::Paper => digests,
        _ => digests.for_quick_report(&paper.model),
    })
}
