//! Loads the results of a variant that has already run, for an export.
//!
//! A named run is read from its report and its Parquet tables, which outlast a change of the cache keys. Its claims
//! are today's if today's manifest still selects its cells, and otherwise those of the manifest that its report records.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Result;
use harness_core::claims::RowKind;
use harness_core::manifest::{Manifest, restrict};
use harness_core::seeds::ROOT_SEED;
use harness_core::timing::{Timings, recorded_times};
use harness_core::{Paper, RunTable};
use harness_formats::stored::read_real_axes;
use harness_report::{CellRow, Provenance, Report, read_runs};

use crate::error::usage_error;
use crate::own_data;
use crate::records::inputs::Inputs;
use crate::records::latest;
use crate::records::manifest_copy;
use crate::records::timings;
use crate::request::{ParsedRequest, command};
use crate::selection::named::has_reported_cells;
use crate::selection::{Selected, select, select_among};
use crate::staleness::cache::stored_in;
use crate::staleness::warnings::warn_of_variant;
use crate::variant::{self, PREFIX, SEPARATOR, VariantRecord, tables_folder};
use crate::workspace::{LoadedPaper, Project};

/// The results of one paper in a variant.
pub(crate) struct StoredRun {
    pub(crate) selected: Selected,
    pub(crate) root_seed: u64,
    pub(crate) runs: RunTable,
    pub(crate) definition: Definition,
    /// The processor and the rounds, if the run was timed.
    pub(crate) timings: Option<Timings>,
}

/// The manifest that describes a stored run.
pub(crate) enum Definition {
    /// Today's, with which the runs can be measured again.
    Current,
    /// The one that the report records. Its code may be gone, so the report's own numbers apply.
    Recorded(Report),
    /// None. The manifest has no experiments and no claims.
    Lost(Report),
}

impl StoredRun {
    /// Loads the paper that `target`, which is `NAME` or `NAME/PAPER`, selects from a named run.
    pub(crate) fn named(project: &Project, record: &VariantRecord, target: &str) -> Result<Self> {
        let request = &record.request;
        let (name, wanted) = target.split_once('/').unwrap_or((target, ""));
        let mut papers = reported_papers(project, record);
        if papers.is_empty() {
            let selected = select(project, request)?.papers.into_iter();
            papers.extend(selected.map(|selected| selected.paper));
        }
        let paper = choose_paper(&papers, name, wanted)?;
        let folder = report_folder(project, record, paper.slug);

        let report = Report::read(&folder).ok();
        let tables = report
            .as_ref()
            .and_then(|report| from_tables(project, request, paper.slug, &report.cells));
        let run = match (report, tables) {
            (Some(report), Some((runs, tables))) => {
                let mut run = Self::of_report(project, record, paper, report, runs)?;
                // Only the code of that time could tell which axes with integer values are real numbers.
                let real_axes = read_real_axes(&tables).unwrap_or_default();
                run.selected.manifest.real_axes.extend(real_axes);
                let reported = request.time.map(|_| recorded_times(&run.runs));
                run.restore_times(request, &folder)?;
                if reported.is_some_and(|times| times != recorded_times(&run.runs)) {
                    return usage_error(format!(
                        "{} has other times than its report; repeat the timed run",
                        folder.join(timings::FILE).display()
                    ));
                }
                run.announce(project, name, &tables);
                run
            }
            (report, _) => {
                let mut run = Self::cached(project, request, paper.slug)?;
                run.restore_times(request, &folder)?;
                if let Some(report) = report {
                    run.check_against(project, record, &report, &folder)?;
                }
                run
            }
        };

        if matches!(run.definition, Definition::Current) {
            let rows: Vec<CellRow> = run.runs.runs().iter().map(CellRow::of).collect();
            warn_of_variant(
                project,
                request,
                &run.selected,
                run.root_seed,
                &folder,
                &rows,
            );
        }
        Ok(run)
    }

    /// Reads one paper's results from the cache.
    pub(crate) fn cached(project: &Project, request: &ParsedRequest, slug: &str) -> Result<Self> {
        let (mut selected, root_seed) = select_today(project, request, slug)?;
        let store = project.store();
        let mut engine = project.engine(&store, own_data::datasets(project, &store, request)?)?;
        let command = command(project, slug, request);

        // The run is replayed, because only its results say how far its selection grew.
        loop {
            let runs = stored_in(project, &mut engine, &selected.work(root_seed), &command)?;
            if selected.grow(project, request, &runs).is_none() {
                return Ok(Self {
                    selected,
                    root_seed,
                    runs,
                    definition: Definition::Current,
                    timings: None,
                });
            }
        }
    }

    /// Finds the manifest that describes a report and its runs.
    fn of_report(
        project: &Project,
        record: &VariantRecord,
        paper: Paper,
        report: Report,
        runs: RunTable,
    ) -> Result<Self> {
        let request = &record.request;
        let fits =
            |(selected, _): &(Selected, u64)| has_reported_cells(request, selected, &report.cells);

        let today = select_today(project, request, paper.slug).ok();
        let recorded = match &today {
            Some(today) if fits(today) => None,
            _ => select_recorded(project, record, paper.slug, &report).filter(fits),
        };
        let ((mut selected, root_seed), definition) = match (recorded, today) {
            (Some(recorded), _) => (recorded, Definition::Recorded(report)),
            (None, Some(today)) => (today, Definition::Current),
            (None, None) => {
                let root_seed = request.seed.unwrap_or(ROOT_SEED);
                let selected = select_nothing(project, paper.slug)?;
                ((selected, root_seed), Definition::Lost(report))
            }
        };

        let mut has_next = request.until_decided;
        while has_next {
            let look = selected.cells.iter().filter_map(|cell| runs.get(cell));
            let look = RunTable::new(look.cloned().collect());
            has_next = look.runs().len() < runs.runs().len()
                && selected.next_look(project, request, &look);
        }
        Ok(Self {
            selected,
            root_seed,
            runs,
            definition,
            timings: None,
        })
    }

    /// Adds the times that a timed run has stored in the folder of its report.
    fn restore_times(&mut self, request: &ParsedRequest, folder: &Path) -> Result<()> {
        if request.time.is_some() {
            let timings = timings::read(folder)
                .or_else(|error| usage_error(format!("{error:#}; repeat the timed run")))?;
            timings.apply(&mut self.selected.manifest, request.size, &mut self.runs);
            self.timings = Some(timings);
        }
        Ok(())
    }

    /// Says how the run is exported, if the paper has changed since it wrote the `tables`.
    fn announce(&self, project: &Project, name: &str, tables: &Path) {
        let slug = self.selected.paper.slug;
        let has_other_code = || {
            Provenance::read(tables)
                .is_ok_and(|stored| stored.source_digest != project.source_digest(slug))
        };
        match self.definition {
            Definition::Current if has_other_code() => project.notice(&format!(
                "these results come from an earlier version of {slug}; claims are judged as defined today, and an export cites today's version"
            )),
            Definition::Current => {}
            Definition::Recorded(_) => project.warn(&format!(
                "`{name}` is an earlier run, and may be outdated: the manifest of {slug} has other cells today, \
                 so the export uses the manifest of that run"
            )),
            Definition::Lost(_) => project.warn(&format!(
                "`{name}` is an earlier run, and may be outdated: {slug} cannot repeat it, and its report records no \
                 manifest, so the export has no verdicts, and does not mark controls or the winners of tuning"
            )),
        }
    }

    /// Warns if results from the cache are not those of the report. They are refused if another folder may have run them,
    /// or if the report has times, which belong only to its own results.
    fn check_against(
        &self,
        project: &Project,
        record: &VariantRecord,
        report: &Report,
        folder: &Path,
    ) -> Result<()> {
        let rows: Vec<CellRow> = self.runs.runs().iter().map(CellRow::of).collect();
        if rows == report.cells {
            return Ok(());
        }

        let problem = format!("the results of {} are no longer cached", folder.display());
        if !record.is_owned_by(project) || record.request.time.is_some() {
            return usage_error(format!(
                "{problem}; run the command that its README.md shows"
            ));
        }
        project.warn(&format!(
            "{problem}; an export has the current results, which differ from that earlier report"
        ));
        Ok(())
    }
}

/// Returns the folder of a paper's report in a named run.
fn report_folder(project: &Project, record: &VariantRecord, slug: &str) -> PathBuf {
    let name = record.request.name.as_ref().filter(|_| record.has_out);
    name.and_then(|name| latest::named(project, &format!("{name}/{slug}")))
        .unwrap_or_else(|| variant::reports(project, &record.request).join(slug))
}

/// Returns the papers of a named run that have a report.
fn reported_papers(project: &Project, record: &VariantRecord) -> Vec<Paper> {
    // `core` and `all` stand for several papers.
    let requested = &record.request.papers;
    let is_group = !requested.iter().any(|slug| project.has_paper(slug));

    let papers = project.papers().iter().copied();
    papers
        .filter(|paper| is_group || requested.iter().any(|slug| slug == paper.slug))
        .filter(|paper| report_folder(project, record, paper.slug).is_dir())
        .collect()
}

/// Returns the `wanted` paper of a run or, if that is empty, its only one.
fn choose_paper(papers: &[Paper], name: &str, wanted: &str) -> Result<Paper> {
    let mut matching = papers
        .iter()
        .filter(|paper| wanted.is_empty() || wanted == paper.slug);
    if let (Some(paper), None) = (matching.next(), matching.next()) {
        return Ok(*paper);
    }

    let target = format!("{name}/{wanted}");
    let allowed: Vec<String> = papers
        .iter()
        .map(|paper| format!("{name}/{}", paper.slug))
        .collect();
    usage_error(format!(
        "`{}` does not select exactly one paper of that run; allowed: {}",
        target.trim_end_matches('/'),
        allowed.join(", ")
    ))
}

/// Selects one paper's cells from today's manifest, and returns the root seed too.
fn select_today(project: &Project, request: &ParsedRequest, slug: &str) -> Result<(Selected, u64)> {
    let selection = select(project, request)?;
    let mut papers = selection.papers.into_iter();
    match papers.find(|selected| selected.paper.slug == slug) {
        Some(selected) => Ok((selected, selection.root_seed)),
        None => usage_error(format!("this run selects no cells of {slug}")),
    }
}

/// Like [`select_today`], but applies the request to the manifests that the run's reports record.
fn select_recorded(
    project: &Project,
    record: &VariantRecord,
    slug: &str,
    report: &Report,
) -> Option<(Selected, u64)> {
    let mut request = record.request.clone();
    request.is_replay = true;
    let papers = reported_papers(project, record).into_iter();
    let papers = papers.filter_map(|mut paper| {
        let inputs = Inputs::of_variant(&report_folder(project, record, paper.slug))?;
        paper.manifest = project.intern(inputs.manifest);
        let whole = manifest_copy::parse(paper.slug, paper.manifest, &project.tables())?;
        let manifest = whole.requested(&request.named_experiments(&whole));
        Some(LoadedPaper::new(paper, manifest))
    });

    let mut selection = select_among(project, &request, papers.collect()).ok()?;
    selection
        .papers
        .retain(|selected| selected.paper.slug == slug);
    let selected = selection.papers.first_mut()?;
    keep_measured_experiments(selected, report);
    keep_measured_controls(&mut selected.manifest, report);
    selection.take_cells();
    selection.refill_cells(&request);
    Some((selection.papers.pop()?, selection.root_seed))
}

/// Drops the experiments that the run left out, if their code is gone. Only that code could tell which cells read the
/// user's data.
fn keep_measured_experiments(selected: &mut Selected, report: &Report) {
    let mut specs = selected.manifest.experiments.clone();
    specs.retain(|spec| {
        selected.paper.runner(&spec.runs).is_none()
            && selected.manifest.worker.is_none()
            && selected
                .cells
                .iter()
                .any(|cell| *cell.experiment == spec.name)
            && report.cells.iter().all(|row| row.experiment != spec.name)
    });
    if !specs.is_empty() {
        restrict(&mut selected.manifest, |name| {
            specs.iter().all(|it| it.name != name)
        });
    }
}

/// Drops the controls that the run left out, because the code of that time rejected them on its grid.
fn keep_measured_controls(manifest: &mut Manifest, report: &Report) {
    for claim in &mut manifest.claims {
        claim.controls.retain(|control| {
            let kind = RowKind::Control(control.name.clone());
            let mut rows = report.measurements.iter();
            rows.any(|row| row.claim == claim.id && row.kind == kind)
        });
    }
}

/// Returns a paper without experiments and claims.
fn select_nothing(project: &Project, slug: &str) -> Result<Selected> {
    let loaded = project.load_one(slug)?;
    let mut manifest = Manifest::clone(&loaded.manifest);
    manifest.held_out = None;
    restrict(&mut manifest, |_| false);
    Ok(Selected {
        paper: loaded.paper,
        manifest,
        evidence: Arc::default(),
        cells: Vec::new(),
        is_changed: true,
        has_further_cells: false,
    })
}

/// Reads the tables of this name that hold the reported results, whichever folder wrote them. Returns their folder too.
fn from_tables(
    project: &Project,
    request: &ParsedRequest,
    slug: &str,
    rows: &[CellRow],
) -> Option<(RunTable, PathBuf)> {
    let own = tables_folder(project, request);
    let name = format!("{PREFIX}{}", request.name.as_ref()?);
    let entries = fs::read_dir(own.parent()?).ok()?.flatten();
    let others = entries.filter(|entry| {
        let folder = entry.file_name();
        folder.to_string_lossy().split(SEPARATOR).next() == Some(&name)
    });
    let others = others.map(|entry| entry.path()).filter(|path| *path != own);

    let folders = std::iter::once(own.clone()).chain(others);
    folders
        .map(|folder| folder.join(slug))
        .find_map(|folder| Some((read_runs(&folder, slug, rows)?, folder)))
}
