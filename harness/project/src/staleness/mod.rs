//! Decides whether a report is current.
//!
//! A report has a [`Record`] of what produced it, and the same type describes the project as it is now. [`changes`]
//! compares the two, and the report is stale if one of the changes [makes it so](Change::makes_stale). Runs that can
//! be read without computing them are one extra source of changes.
//!
//! Every command asks [`report_changes`], and [`messages`] turns its answer into text.

mod cached_runs;
pub(crate) mod change;
pub(crate) mod compare;
pub(crate) mod current;
pub(crate) mod definition;
mod files;
pub(crate) mod manifest_copy;
pub(crate) mod memo;
pub(crate) mod messages;
pub(crate) mod record;
pub(crate) mod recording;
pub(crate) mod warnings;

use anyhow::Result;
use harness_core::Size;
use harness_report::Report;

use self::change::{Change, Unknown, is_stale};
use self::compare::changes;
use self::record::Record;
use crate::maintenance::smoke::SmokeDigests;
use crate::project::{ParsedPaper, Project};
use crate::reports::committed::committed_folder;

/// Whether a Rust paper's full-size report must have been run or stamped with the current sources. That of a worker or
/// a study always must, because no smoke cell can vouch for it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stamp {
    Optional,
    Required,
}

/// Returns what has changed since a paper's own report was written; empty if there is no such report.
pub(crate) fn report_changes(
    project: &Project,
    paper: &ParsedPaper,
    size: Size,
    stamp: Stamp,
) -> Result<Vec<Change>> {
    let folder = committed_folder(project, size, paper.slug());
    // The reports that a program embeds were checked against its code.
    if project.is_release() || !folder.is_dir() {
        return Ok(Vec::new());
    }
    if stamp == Stamp::Optional && memo::is_current(project, paper, size) {
        return Ok(Vec::new());
    }

    let report = Report::read(&folder)?;
    let mut recorded = Record::read(&folder, paper.slug())?.with_cells(&paper.model, &report);
    let mut current = current::describe(project, paper, size, &recorded, &report);
    if committed_folder(project, Size::Paper, paper.slug()).is_dir() {
        current.results = current::smoke_results(project, paper, size)?;
    } else {
        (recorded.results, current.results) =
            SmokeDigests::of_quick_sample(project, paper, &folder, &report)?;
    }

    let mut changes = changes(&recorded, &current);
    if stamp == Stamp::Optional && paper.model.worker.is_none() {
        changes.retain(|change| *change != Change::Sources);
    }

    // The cache would count an absent file as changed, and so disagree with a clone that has no cache.
    let lacks_file = changes
        .iter()
        .any(|change| matches!(change, Change::Unknown(Unknown::AbsentFile(_))));
    if !is_stale(&changes)
        && !lacks_file
        && let Some(from_runs) = cached_runs::of_report(project, paper, size, &report)?
    {
        // The cache has compared these folders.
        changes.retain(|change| !matches!(change, Change::Unknown(Unknown::Folder(_))));
        changes.extend(from_runs);
    }

    if changes.is_empty() {
        memo::mark_current(project, paper, size);
    }
    Ok(changes)
}

impl Project {
    /// Returns the changes since a paper's full-size report, or `None` if it is damaged. The pages of one run ask many
    /// times, so the answer is kept until the report is written again.
    pub(crate) fn full_size_changes(&self, slug: &str) -> Option<Vec<Change>> {
        if let Some(changes) = memo::full_size(self).get(slug) {
            return Some(changes.clone());
        }

        let paper = self.parsed_one(slug).ok()?;
        let changes = report_changes(self, &paper, Size::Paper, Stamp::Optional).ok()?;
        memo::full_size(self).insert(slug.to_owned(), changes.clone());
        Some(changes)
    }

    /// Returns whether a paper has a full-size report that `check` calls stale or cannot read.
    #[doc(hidden)]
    pub fn is_full_size_outdated(&self, slug: &str) -> bool {
        self.full_size_changes(slug)
            .is_none_or(|changes| is_stale(&changes))
    }
}
