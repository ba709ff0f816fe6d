//! Decides whether a report is current.
//!
//! Running everything again would answer that exactly, but can take days. Instead, a report has a [`Record`] of what
//! produced it, and the same type describes the project as it is now. [`changes`] compares the two, and the report is
//! stale if one of the changes [makes it so](Change::makes_stale). Git's history and modification times cannot replace
//! the record, because archives and shallow clones lack them. `docs/cache.md#stale-reports` has the rules for users.
//!
//! These invariants hold:
//!
//! 1. Every command asks [`report_changes`], and [`messages`] words the answer. No script or worker cell starts.
//! 2. An unedited clone is not stale, whatever its line endings, versions and ignored files. An input that it cannot
//!    compare gives a warning.
//! 3. The committed record has only the files that [`crate::records::privacy`] allows. The cache has the others, in [`local`].
//! 4. The cache can only add changes, and its runs count only if they produced the committed record. After a pull,
//!    they may be older than it.
//! 5. A stored digest keeps its value in every release; see [`harness_core::encoding`].

pub mod cache;
mod cached_runs;
pub(crate) mod change;
pub(crate) mod compare;
pub(crate) mod current;
pub(crate) mod definition;
pub(crate) mod leaks;
pub(crate) mod local;
pub(crate) mod memo;
pub(crate) mod messages;
pub(crate) mod record;
pub(crate) mod recording;
pub(crate) mod smoke;
#[cfg(test)]
mod stored_digests;
pub(crate) mod version_leaks;
pub(crate) mod warnings;

use anyhow::Result;
use harness_core::Size;
use harness_report::Report;

use self::change::{Change, is_stale};
use self::compare::{changes, excuse_environment};
use self::memo::FullSizeChanges;
use self::record::Record;
use crate::records::committed::committed_folder;
use crate::staleness::smoke::SmokeDigests;
use crate::workspace::{LoadedPaper, Project};

/// Whether a Rust paper's full-size report must have been run or stamped with the current sources. That of a worker or
/// a study always must, because no smoke cell can vouch for it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stamp {
    Optional,
    Required,
}

/// Returns whether a paper's own report is stale.
pub fn is_report_stale(project: &Project, paper: &LoadedPaper, size: Size) -> Result<bool> {
    let changes = report_changes(project, paper, size, Stamp::Optional)?;
    Ok(is_stale(&changes))
}

/// Returns what has changed since a paper's own report was written; empty if there is no such report.
pub(crate) fn report_changes(
    project: &Project,
    paper: &LoadedPaper,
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

    let report = match Report::read(&folder) {
        Ok(report) => report,
        Err(error) => return Ok(vec![record::conflict(&folder).ok_or(error)?]),
    };
    let mut recorded = match Record::read(project, &folder, paper.slug()) {
        Ok(record) => record.with_cells(&paper.manifest, &report),
        // It is better to restore this record than to run a Rust paper for hours.
        Err(error) if size == Size::Paper && paper.manifest.worker.is_none() => return Err(error),
        Err(error) => return Ok(vec![record::damage(&folder, &error)]),
    };
    let mut current = current::describe(project, paper, size, &mut recorded, &report);
    if committed_folder(project, Size::Paper, paper.slug()).is_dir() {
        current.results = current::smoke_results(project, paper, size)?;
    } else {
        (recorded.results, current.results) =
            SmokeDigests::of_quick_sample(project, paper, &folder, &report)?;
    }

    let mut changes = changes(&recorded, &current);
    let unmeasured = report.experiments_without_bands(&paper.manifest, size);
    changes.extend(unmeasured.into_iter().map(Change::Measurement));
    changes.sort();
    changes.dedup();
    if stamp == Stamp::Optional && paper.manifest.worker.is_none() {
        changes.retain(|change| *change != Change::Sources);
    }
    excuse_environment(&recorded, &current, &mut changes);

    if !is_stale(&changes) {
        cached_runs::add_changes(project, paper, size, &report, &recorded, &mut changes)?;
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
        let known = self
            .memos
            .with(|FullSizeChanges(known)| known.get(slug).cloned());
        if known.is_some() {
            return known;
        }

        let paper = self.load_one(slug).ok()?;
        let changes = report_changes(self, &paper, Size::Paper, Stamp::Optional).ok()?;
        self.memos
            .with(|FullSizeChanges(known)| known.insert(slug.to_owned(), changes.clone()));
        Some(changes)
    }

    /// Returns whether the cells of a paper's full-size report still give the reported results.
    pub fn has_same_results(&self, slug: &str) -> bool {
        self.full_size_changes(slug)
            .is_some_and(|changes| !changes.iter().any(Change::affects_cells))
    }

    /// Returns whether a paper has a full-size report that `check` calls stale or cannot read.
    pub fn is_full_size_outdated(&self, slug: &str) -> bool {
        self.full_size_changes(slug)
            .is_none_or(|changes| is_stale(&changes))
    }
}
