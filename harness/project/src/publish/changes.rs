//! Compares a report with the committed one, or else with that of the previous run.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::Result;
use harness_core::claims::Verdict;
use harness_core::{Outcome, Size};
use harness_formats::claims;
use harness_formats::outcomes::{self, CellRow};
use harness_report::{Report, write_atomically};

use crate::records::inputs::Inputs;
use crate::records::manifest_copy;
use crate::records::same_results::{comparable, differing_tables, is_same_json};
use crate::records::verdicts::{Verdicts, parse_texts, parse_verdicts};
use crate::workspace::Project;
use crate::workspace::provenance::{committed_text, is_modified};

/// The files that `compare` reads.
const FILES: [&str; 3] = ["claims.json", "claims.csv", "cells.csv"];

/// How the numbers of a paper's report differ from those of its baseline.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Changes {
    /// The number of cells that both have and did not skip.
    pub compared: usize,
    /// The number of those whose results differ.
    pub differing: usize,
    /// The number of cells for which only one of the two has a result.
    pub unmatched: usize,
    /// Whether the measurements of the claims differ.
    pub has_other_measurements: bool,
    /// Whether the report was kept, because the run agrees with it within the tolerance of native arithmetic.
    pub is_within_tolerance: bool,
    /// The argument of `compare` that names the baseline.
    pub baseline: String,
    /// The paper's files with uncommitted edits, if the run differs from a committed report.
    pub edits: Vec<String>,
}

impl Changes {
    /// Returns whether the two have the same cells and numbers.
    pub const fn is_empty(&self) -> bool {
        self.differing + self.unmatched == 0 && !self.has_other_measurements
    }
}

/// The report with which a run is compared.
#[derive(Debug, Default)]
pub(crate) struct Baseline {
    /// The texts of [`FILES`]; empty if there is no report.
    texts: [String; 3],
    /// The inputs of the previous run, if they are known.
    inputs: Option<Inputs>,
    /// Whether it comes from Git or the release, and not from the files of an earlier run.
    pub(crate) is_committed: bool,
}

impl Baseline {
    /// Reads a paper's report from the release or from `HEAD`, or else from disk.
    pub(crate) fn read(project: &Project, size: Size, slug: &str) -> Self {
        let in_git = |name: &str| {
            let path = format!("reports/{}/{slug}/{name}", size.name());
            // A table without its last line break counts as truncated.
            committed_text(&project.root, &path).map(|text| text.trim_end().to_owned() + "\n")
        };
        if !project.is_release()
            && let Some(verdicts) = in_git(FILES[0])
        {
            let measurements = in_git(FILES[1]).unwrap_or_default();
            let cells = in_git(FILES[2]).unwrap_or_default();
            return Self {
                texts: [verdicts, measurements, cells],
                inputs: None,
                is_committed: true,
            };
        }

        let folder = project.reports(size).join(slug);
        Self {
            texts: read_texts(&folder),
            inputs: Inputs::cached(project, &folder),
            is_committed: project.is_release(),
        }
    }

    /// Returns the verdicts that a run must repeat. A claim that lacked its data has none. Neither has a claim that was
    /// rewritten before any commit, as those of a template are.
    pub(crate) fn verdicts(&self, folder: &Path, is_external: bool) -> Verdicts {
        let mut verdicts = parse_verdicts(&self.texts[0]);
        // A study has no template, and its sentences change with any key of a claim.
        if !self.is_committed && !is_external {
            let now = fs::read_to_string(folder.join(FILES[0])).unwrap_or_default();
            let [before, now] = [&self.texts[0], &now].map(|text| parse_texts(text, "says"));
            verdicts.retain(|id, _| now.get(id).is_none_or(|says| before.get(id) == Some(says)));
        }
        if self.has_outcome("skipped") {
            verdicts.retain(|_, verdict| verdict != Verdict::Untested.name());
        }
        verdicts
    }

    pub(crate) fn has_failed_cells(&self) -> bool {
        self.has_outcome("failed")
    }

    fn has_outcome(&self, name: &str) -> bool {
        let cells = &self.texts[2];
        // The search spares most runs the parsing.
        cells.contains(name)
            && outcomes::read(Path::new(FILES[2]), cells.as_bytes())
                .is_ok_and(|rows| rows.iter().any(|row| row.outcome.name() == name))
    }

    /// Returns whether the text of a `claims.csv` has this report's measurements. Rows that only one of them has must
    /// not change the estimates in the `verdicts`.
    fn has_measurements(&self, measurements: &str, verdicts: &str) -> bool {
        if self.texts[1].lines().eq(measurements.lines()) {
            return true;
        }
        let read = |text: &str| {
            let measurements = claims::read(Path::new(FILES[1]), text.as_bytes()).ok()?;
            Some(Report {
                measurements,
                ..Report::default()
            })
        };
        let (Some(stored), Some(fresh)) = (read(&self.texts[1]), read(measurements)) else {
            return false;
        };
        differing_tables(&comparable(&stored, &fresh)).is_empty()
            && is_same_json(self.texts[0].as_bytes(), verdicts.as_bytes())
    }

    /// Compares the report in a folder with this one; `None` if one of them has no readable cells.
    pub(crate) fn changes(&self, folder: &Path) -> Option<Changes> {
        let [verdicts, measurements, cells] = read_texts(folder);
        let has_other_measurements = !self.has_measurements(&measurements, &verdicts);
        let rows = outcomes::read(folder, cells.as_bytes()).ok()?;
        // Usually no cell has changed, and then none needs to be matched.
        if cells == self.texts[2] {
            return Some(Changes {
                compared: not_skipped(&rows).count(),
                has_other_measurements,
                ..Changes::default()
            });
        }

        let earlier_rows = outcomes::read(folder, self.texts[2].as_bytes()).ok()?;
        let before = digests(&earlier_rows);
        let now = digests(&rows);
        let both = now
            .iter()
            .filter_map(|(cell, digest)| Some((before.get(cell)?, digest)));
        let compared = both.clone().count();
        Some(Changes {
            compared,
            differing: both.filter(|(before, now)| before != now).count(),
            unmatched: before.len() + now.len() - 2 * compared,
            has_other_measurements,
            ..Changes::default()
        })
    }

    /// Returns the name under which `compare` finds this report. A run replaces that of the previous run, so a copy is
    /// kept if the two differ.
    pub(crate) fn keep(
        &self,
        project: &Project,
        size: Size,
        slug: &str,
        is_different: bool,
    ) -> Result<String> {
        if self.is_committed {
            let release = project.is_release().then(|| project.reports(size));
            return Ok(release.map_or("HEAD".to_owned(), |folder| folder.display().to_string()));
        }

        let folder: PathBuf = project.scratch(size).join("previous-run");
        for (name, text) in FILES.iter().zip(&self.texts) {
            let path = folder.join(slug).join(name);
            if is_different {
                write_atomically(&path, text.as_bytes())?;
            } else {
                // An older copy would show changes that this run did not make. Usually there is none.
                drop(fs::remove_file(path));
            }
        }

        let copy = folder.join(slug);
        match &self.inputs {
            Some(inputs) if is_different => inputs.write(&copy, &copy)?,
            _ => drop(fs::remove_file(copy.join(manifest_copy::FILE))),
        }
        Ok(folder.display().to_string())
    }
}

fn read_texts(folder: &Path) -> [String; 3] {
    FILES.map(|name| fs::read_to_string(folder.join(name)).unwrap_or_default())
}

/// Returns the digest of each cell that was not skipped.
fn digests(rows: &[CellRow]) -> BTreeMap<(&str, &harness_core::Axes, u32), &str> {
    not_skipped(rows)
        .map(|row| ((&*row.experiment, &row.axes, row.replicate), &*row.digest))
        .collect()
}

fn not_skipped(rows: &[CellRow]) -> impl Iterator<Item = &CellRow> {
    rows.iter()
        .filter(|row| !matches!(row.outcome, Outcome::Skipped { .. }))
}

/// Describes how a report on disk, with which `verify` compares, differs from the one in Git; `None` if it does not.
pub(crate) fn uncommitted(project: &Project, size: Size, slug: &str) -> Option<String> {
    let folder = format!("reports/{}/{slug}", size.name());
    if project.is_release() || !is_modified(&project.root, &folder) {
        return None;
    }
    let changes = Baseline::read(project, size, slug).changes(&project.root.join(&folder));
    Some(match changes.filter(|changes| changes.differing > 0) {
        Some(it) => format!("{folder} ({} of {} cells)", it.differing, it.compared),
        None => folder,
    })
}
