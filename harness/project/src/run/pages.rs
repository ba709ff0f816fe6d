//! Updates the pages that refer to a paper's report, after a run has replaced it.

use anyhow::Result;
use harness_core::Size;

use crate::error::error_text;
use crate::publish::changes::Changes;
use crate::publish::overview::overview;
use crate::publish::render::render_report;
use crate::records::committed::committed_folder;
use crate::run::outcome::PaperRun;
use crate::workspace::Project;
use crate::workspace::layout::COMMITTED;

/// Regenerates the pages that refer to the new reports. Returns whether that succeeded.
pub(crate) fn update_other_pages(
    project: &Project,
    size: Size,
    papers: &[PaperRun],
) -> Result<bool> {
    // The report of the other size links to a report that is new, and a quick one quotes the full size's statements
    // and held-out results.
    let is_quoted = |paper: &PaperRun| {
        let has_held_out = paper.manifest.held_out.is_some() || !paper.evidence.held_out.is_empty();
        size == Size::Paper && (has_held_out || !paper.conclusion().statements.is_empty())
    };
    for paper in papers
        .iter()
        .filter(|paper| paper.committed.is_empty() || is_quoted(paper))
    {
        let slug = &paper.manifest.paper.slug;
        let is_other =
            |other: &Size| *other != size && committed_folder(project, *other, slug).is_dir();
        if let Some(other) = COMMITTED.into_iter().find(is_other) {
            let check_only = false;
            render_report(project, &project.load_one(slug)?, other, check_only)?;
        }
    }

    // A program that cannot update the index warns only if the full size, which gives its answers, has changed.
    let is_same = |paper: &PaperRun| paper.changes.as_ref().is_some_and(Changes::is_empty);
    if project.has_uncompiled_report() && (size != Size::Paper || papers.iter().all(is_same)) {
        return Ok(true);
    }

    let check_only = false;
    let renewed = overview(project, check_only);
    if let Err(error) = &renewed {
        // Another paper's report may be damaged, which must not fail this run.
        let error = error_text(error);
        project.warn(&format!("{error}; the overview pages were not updated"));
    }
    Ok(renewed.is_ok())
}
