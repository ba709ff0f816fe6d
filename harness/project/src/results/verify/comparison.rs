//! Compares fresh runs and report files with the committed ones.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::path::Path;

use anyhow::Result;
use harness_core::diagnostics::listed;
use harness_core::manifest::Manifest;
use harness_core::manifest::NativeArithmetic;
use harness_core::run::Run;
use harness_core::{Cell, Outcome, RunTable, Size};
use harness_formats::outcomes;
use harness_report::{Context, Files, Report, Results};
use harness_scheduler::Execution;

use crate::publish::digests::{self, stored_files};
use crate::publish::full_size::with_full_size;
use crate::publish::render::committed_files;
use crate::records::committed::{committed_folder, context, is_embedded, with_line_feeds};
use crate::records::native::{Gap, Samples, report_gap};
use crate::records::privacy::redaction::{is_redacted, redact};
use crate::records::same_results::{comparable, differing_tables, is_damaged_page, is_same_json};
use crate::records::untracked::{has_untracked_pages, is_page};
use crate::results::verify::altered::{altered_files, remedy};
use crate::results::verify::verdicts::changed_verdicts;
use crate::text::count;
use crate::workspace::{LoadedPaper, Project};

/// The number of files that one line names.
const MAX_NAMES: usize = 3;

/// The counts and differences of a comparison.
#[derive(Default)]
pub(super) struct DifferenceLog {
    pub(super) cells: usize,
    pub(super) files: usize,
    /// Counts of cells that ran for the report but are skipped here, by paper, experiment and reason.
    skipped: BTreeMap<(String, String, String), usize>,
    /// Files that hold results of such cells.
    files_with_skipped: Vec<String>,
    /// A line for each report with files that this version writes differently.
    rewritten: Vec<String>,
    /// The files that are no longer as they were written.
    altered: BTreeSet<String>,
    /// The papers of which a cell gave other results.
    with_other_results: BTreeSet<String>,
    /// The first run of each experiment that gave other results.
    pub(super) first_differing: BTreeMap<String, Run>,
    pub(super) differences: Vec<String>,
    /// Remedies, and the size of each portable paper's disagreement.
    notes: Vec<String>,
    /// The processor of each native report from elsewhere, and its largest tolerated difference.
    tolerated: BTreeMap<String, (String, Gap)>,
}

impl DifferenceLog {
    /// Compares a report's files with the digests that they had when they were written.
    pub(super) fn alterations(&mut self, project: &Project, slug: &str, size: Size) -> Result<()> {
        let altered = altered_files(project, slug, size)?;
        if altered.keys().any(is_page) {
            self.notes.push(remedy(project, slug, size));
        }
        for (name, alteration) in altered {
            let path = format!("reports/{size}/{slug}/{name}");
            self.differences.push(format!("{path}: {alteration}"));
            self.altered.insert(path);
        }
        Ok(())
    }

    /// Compares every run's digest with the committed one.
    pub(super) fn cells(
        &mut self,
        project: &Project,
        paper: &LoadedPaper,
        size: Size,
        execution: &Execution,
    ) -> Result<()> {
        let slug = paper.slug();
        let committed = Report::read(&committed_folder(project, size, slug))?;
        let rows = committed.cells.iter();
        let digests = rows.map(|row| (row.cell(slug), row.digest.as_str()));
        let runs = execution.tables.get(slug).map_or(&[][..], RunTable::runs);

        let samples = Samples::read(&committed_folder(project, size, slug))?;
        let native = samples.as_ref().zip(paper.manifest.paper.native_arithmetic);
        if let Some((samples, _)) = native.filter(|(samples, _)| samples.is_foreign()) {
            let origin = samples.processor().to_owned();
            self.tolerated
                .insert(slug.to_owned(), (origin, Gap::default()));
        }
        self.runs(&digests.collect(), runs, native);
        Ok(())
    }

    /// Compares runs with the committed digests. A cell skipped in both is not counted; one
    /// skipped only in this run cannot be compared.
    fn runs(
        &mut self,
        digests: &BTreeMap<Cell, &str>,
        runs: &[Run],
        native: Option<(&Samples, NativeArithmetic)>,
    ) {
        for run in runs {
            let committed_digest = digests.get(&run.cell);
            let digest = outcomes::digest(&run.records, &run.outcome);
            let same = committed_digest.is_some_and(|committed| **committed == digest);
            if !same && let Outcome::Skipped { reason } = &run.outcome {
                let Cell {
                    paper, experiment, ..
                } = &run.cell;
                let key = (paper.to_string(), experiment.to_string(), reason.clone());
                *self.skipped.entry(key).or_default() += 1;
                continue;
            }

            self.cells += usize::from(!matches!(run.outcome, Outcome::Skipped { .. }));
            let problem = match (committed_digest, native) {
                _ if same => None,
                (None, _) => Some("not in the committed report".to_owned()),
                (Some(_), None) => Some("results differ".to_owned()),
                (Some(digest), Some((samples, tolerance))) => {
                    self.judge(&run.cell.paper, samples.gap(digest, run, tolerance))
                }
            };
            if let Some(problem) = problem {
                self.differences.push(format!("{}: {problem}", run.cell));
                self.with_other_results.insert(run.cell.paper.to_string());
                let first = self.first_differing.entry(run.cell.experiment.to_string());
                first.or_insert_with(|| run.clone());
            }
        }
    }

    /// Describes a native paper's disagreement, unless the tolerance applies and covers it.
    fn judge(&mut self, slug: &str, gap: Gap) -> Option<String> {
        let Some((_, largest)) = self.tolerated.get_mut(slug) else {
            return Some(format!(
                "results differ on the processor that computed the report: {gap}"
            ));
        };
        if !gap.is_tolerated() {
            return Some(format!("results differ beyond the tolerance: {gap}"));
        }
        *largest = gap.max(largest.clone());
        None
    }

    /// Compares the numbers of two reports, and returns the results whose files are compared with the committed ones.
    fn numbers<'a>(
        &mut self,
        project: &Project,
        committed: &Report,
        manifest: &'a Manifest,
        fresh: Results<'a>,
        context: &Context,
    ) -> Option<Results<'a>> {
        let [before, now] = comparable(committed, &fresh.report);
        let slug = &fresh.manifest.paper.slug;
        let size = fresh.size;
        let folder = format!("reports/{size}/{slug}");
        let has_skipped = self.skipped.keys().any(|(paper, ..)| paper == slug);

        // The tolerance applies only to a report from another processor.
        let tolerance = match manifest.paper.native_arithmetic {
            Some(tolerance) if self.tolerated.contains_key(slug) => tolerance,
            _ => {
                if !has_skipped {
                    self.note_largest_difference(slug, &before, &now);
                }
                return Some(fresh);
            }
        };

        if has_skipped {
            self.files_with_skipped.push(folder);
            return None;
        }

        let committed = project.judge(manifest, size, committed.clone(), context);
        let [before, now] =
            [(&committed, before), (&fresh, now)].map(|(results, report)| Results {
                report,
                ..results.clone()
            });
        match self.judge(slug, report_gap(&before, &now, tolerance)) {
            None => return Some(committed),
            Some(problem) => self.differences.push(format!("{folder}: {problem}")),
        }
        None
    }

    fn note_largest_difference(&mut self, slug: &str, committed: &Report, fresh: &Report) {
        if committed == fresh {
            return;
        }
        let gap = Gap::of_reports(committed, fresh, None);
        if !gap.is_zero() {
            self.notes
                .push(format!("{slug}: the largest difference: {gap}"));
        }
    }

    /// Returns the size of each paper's disagreement.
    pub(super) fn notes(&self) -> Vec<String> {
        let tolerated = self.tolerated.iter().map(|(slug, (origin, gap))| {
            format!("{slug}: native arithmetic, with a report from {origin}; the largest tolerated difference: {gap}")
        });
        tolerated.chain(self.notes.iter().cloned()).collect()
    }

    /// Returns whether a report file depends on skipped cells: it covers the whole paper, or such an experiment.
    fn depends_on_skipped(&self, slug: &str, file: &str) -> bool {
        let mut skipped = self.skipped.keys().filter(|(paper, ..)| paper == slug);
        match file.rsplit_once('/') {
            None => skipped.next().is_some(),
            Some((_, name)) => skipped.any(|(_, experiment, _)| {
                let rest = name.strip_prefix(experiment.as_str());
                rest.is_some_and(|rest| rest.starts_with('-'))
            }),
        }
    }

    /// Compares the results in every file of the committed report with fresh ones.
    pub(super) fn files(
        &mut self,
        project: &Project,
        paper: &LoadedPaper,
        size: Size,
        execution: &Execution,
    ) -> Result<()> {
        let slug = paper.slug();
        let empty = RunTable::default();
        let manifest = &*paper.manifest;
        let table = execution.tables.get(slug).unwrap_or(&empty);
        let context = context(project, &with_full_size(project, paper, size), size)?;
        let committed = committed_folder(project, size, slug);
        let mut reported = Report::read(&committed)?;

        let mut results = project.measure(&paper.paper, manifest, size, table, &context);
        if is_redacted(&mut reported) {
            redact(project, manifest, &committed, &mut results.report);
            results = project.judge(manifest, size, results.report, &context);
        }
        results.report.keep_earlier_figures(&reported);
        let Some(mut results) = self.numbers(project, &reported, manifest, results, &context)
        else {
            return Ok(());
        };

        let mut fresh = committed_files(project, &mut results, &committed)?;
        fresh.remove(digests::FILE);
        if project.is_release() {
            adapt_commands(&mut fresh);
        }
        let lacks_pages = has_untracked_pages(&committed)
            || size == Size::Quick && is_embedded(project, size, slug);
        let is_compared = |name: &str| {
            let is_data = matches!(name.rsplit_once('.'), Some((_, "csv" | "json")));
            is_data || is_page(name) && !lacks_pages
        };
        fresh.retain(|name, _| is_compared(name));
        let mut stored = stored_files(&committed, is_compared)?;
        stored
            .values_mut()
            .for_each(|text| *text = with_line_feeds(text));

        let tables = differing_tables(&comparable(&reported, &results.report));
        let folder = format!("reports/{size}/{slug}");
        let earlier_differences = self.differences.len();
        self.verdicts(project, slug, size, [&stored, &fresh]);
        let rewritten = self.contents(slug, &folder, [&stored, &fresh], &tables);

        // A changed result changes the pages too.
        if !rewritten.is_empty() && self.differences.len() == earlier_differences {
            self.rewritten.push(format!(
                "{folder}: this version's wording and additions in {}; {}",
                listed(rewritten.into_iter(), MAX_NAMES, ", "),
                remedy(project, slug, size)
            ));
        }
        Ok(())
    }

    /// Explains the verdicts that differ although the runs do not.
    fn verdicts(&mut self, project: &Project, slug: &str, size: Size, files: [&Files; 2]) {
        const NAME: &str = "claims.json";
        let folder = format!("reports/{size}/{slug}");
        let has_other_cause = self.with_other_results.contains(slug)
            || self.depends_on_skipped(slug, NAME)
            || self.altered.contains(&format!("{folder}/{NAME}"));
        if !has_other_cause && let [Some(stored), Some(fresh)] = files.map(|it| it.get(NAME)) {
            let (call, word) = (project.call(), size.word());
            for change in changed_verdicts(stored, fresh) {
                self.differences.push(format!(
                    "{folder}: {change}; `{call} run {slug} --size {word}` updates the report"
                ));
            }
        }
    }

    /// Compares the results in stored and fresh files, given the `tables` that differ. Returns the files that differ
    /// only in another way.
    fn contents(
        &mut self,
        slug: &str,
        folder: &str,
        [stored, fresh]: [&Files; 2],
        tables: &BTreeSet<String>,
    ) -> Vec<String> {
        let mut rewritten = Vec::new();
        let names: BTreeSet<_> = fresh.keys().chain(stored.keys()).collect();
        for name in names {
            let path = format!("{folder}/{name}");
            if self.altered.contains(&path) {
                self.files += 1;
                continue;
            }
            if self.depends_on_skipped(slug, name) {
                self.files_with_skipped.push(path);
                continue;
            }

            let (old, new) = (stored.get(name), fresh.get(name));
            let extension = Path::new(name).extension().and_then(OsStr::to_str);
            let differs = match (old.zip(new), extension) {
                _ if old == new => Some(false),
                _ if tables.contains(name) => Some(true),
                (Some(_), Some("csv")) => Some(false),
                (Some((old, new)), Some("json")) => Some(!is_same_json(old, new)),
                (None, Some("json")) if new.is_some() => Some(true),
                (Some((old, new)), Some("md")) if is_damaged_page(old, new) => Some(true),
                // Otherwise pages and figures only show those results.
                _ => None,
            };
            self.files += usize::from(differs.is_some());
            if differs == Some(true) {
                let problem = match (old, new) {
                    (None, _) => "not committed",
                    (_, None) => "no longer generated",
                    _ => "contents differ",
                };
                self.differences.push(format!("{path}: {problem}"));
            } else if old != new {
                rewritten.push(name.clone());
            }
        }
        rewritten
    }

    pub(super) fn not_compared(&self) -> Vec<String> {
        let cells = self.skipped.iter();
        let cells = cells.map(|((slug, experiment, reason), number)| {
            format!(
                "{} of {slug}/{experiment}: {reason}",
                count(*number, "cell")
            )
        });
        let files = self
            .files_with_skipped
            .iter()
            .map(|path| format!("{path}: depends on skipped cells"));
        cells.chain(files).chain(self.rewritten.clone()).collect()
    }
}

/// Rewrites the commands in pages as they were rewritten when the release was packed.
fn adapt_commands(files: &mut Files) {
    for (name, bytes) in files {
        if Path::new(name).extension() == Some("md".as_ref()) {
            *bytes = String::from_utf8_lossy(bytes)
                .replace("just reproduce", "reproduce")
                .into_bytes();
        }
    }
}

#[cfg(test)]
mod tests {
    use harness_core::Axes;
    use harness_core::run::Records;

    use super::*;

    fn run(experiment: &str, replicate: u32, outcome: Outcome) -> Run {
        Run {
            cell: Cell {
                paper: "paper".into(),
                experiment: experiment.into(),
                axes: Axes::new().with("k", 1_i64),
                replicate,
            },
            outcome,
            records: Records::default(),
        }
    }

    fn absent() -> Outcome {
        Outcome::Skipped {
            reason: "not here".to_owned(),
        }
    }

    #[test]
    fn skipped_cells_are_not_differences() {
        let here = [
            run("a", 0, absent()),
            run("a", 1, absent()),
            run("b", 0, absent()),
            run("c", 0, Outcome::Done),
            run("c", 1, Outcome::Done),
            run("c", 2, Outcome::Done),
        ];
        let there = [
            run("a", 0, Outcome::Done),
            run("a", 1, Outcome::Done),
            run("b", 0, absent()),
            run("c", 0, Outcome::Done),
            run("c", 1, absent()),
        ];
        let rows = there.map(|run| (run.cell, run.records.digest(&run.outcome)));
        let digests = rows
            .iter()
            .map(|(cell, text)| (cell.clone(), text.as_str()));
        let mut comparison = DifferenceLog::default();
        comparison.runs(&digests.collect(), &here, None);
        assert_eq!(comparison.not_compared(), ["2 cells of paper/a: not here"]);
        assert_eq!(comparison.cells, 3);
        assert_eq!(
            comparison.differences,
            [
                "paper/c k=1 replicate=1: results differ",
                "paper/c k=1 replicate=2: not in the committed report"
            ]
        );
        let depends = |file| comparison.depends_on_skipped("paper", file);
        assert!(depends("cells.csv") && depends("figures/a-loss.svg"));
        assert!(!depends("figures/b-loss.svg") && !depends("tables/ab-loss.csv"));
        assert!(!comparison.depends_on_skipped("other", "cells.csv"));
    }
}
