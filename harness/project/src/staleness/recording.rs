//! Writes the record of a paper's own report.

use std::path::Path;

use anyhow::Result;
use harness_core::{RunTable, Size};
use harness_engine::Work;

use super::definition::Definition;
use super::record::RecordFile;
use super::{current, files, memo};
use crate::maintenance::smoke::SmokeDigests;
use crate::project::{ParsedPaper, Project};
use crate::reports::committed::committed_folder;

/// Writes `inputs.json` for the report that was just measured on the runs of `work`.
pub(crate) fn record_run(
    project: &Project,
    work: &Work<'_>,
    size: Size,
    runs: &RunTable,
    folder: &Path,
) -> Result<()> {
    let paper = &project.parsed_one(work.paper.slug)?;
    // A record of the same numbers has what this run cannot tell. A damaged one is replaced.
    let mut record = RecordFile::read(folder).ok().flatten().unwrap_or_default();

    // The cache lists a worker's files for all sizes and variants together, so a list that still holds is kept.
    let keeps_files = paper.model.study().is_none()
        && files::current(project, paper, record.files.as_ref()) == record.files;
    if !keeps_files {
        record.files = files::read_by(project, paper, work).or(record.files);
    }

    if size == Size::Paper {
        memo::full_size(project).remove(work.paper.slug);
        // The report's other files hold the rest.
        if record.files.is_some() {
            record.write(folder)?;
        }
        return Ok(());
    }

    record.definition = Definition::of(&paper.model, size);
    let smoke = quick_smoke_results(project, paper, runs)?;
    if !smoke.confirms(&record.smoke) {
        record.smoke = smoke;
    }
    record.write(folder)?;
    memo::mark_current(project, paper, size);
    Ok(())
}

/// Returns the smoke results for a quick report, with as few new runs as possible.
fn quick_smoke_results(
    project: &Project,
    paper: &ParsedPaper,
    runs: &RunTable,
) -> Result<SmokeDigests> {
    if committed_folder(project, Size::Paper, paper.slug()).is_dir() {
        return current::smoke_results(project, paper, Size::Quick);
    }
    Ok(memo::smoke_results(project, paper, Size::Quick, runs)?.for_quick_report(&paper.model))
}

/// Writes the smoke digests of a paper's full-size report.
pub(crate) fn record_smoke_results(
    project: &Project,
    slug: &str,
    digests: &SmokeDigests,
) -> Result<()> {
    memo::full_size(project).remove(slug);
    digests.write(&committed_folder(project, Size::Paper, slug))
}

/// Records the current contents of a program's files, after a verification has shown that they give the same results.
pub(crate) fn stamp_files(project: &Project, paper: &ParsedPaper, folder: &Path) -> Result<()> {
    let Some(mut record) = RecordFile::read(folder)? else {
        return Ok(());
    };
    if let Some(recorded) = &mut record.files {
        recorded.extend(files::current(project, paper, Some(recorded)).unwrap_or_default());
    }
    record.write(folder)
}
