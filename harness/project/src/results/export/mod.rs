//! Exports cached results for other tools.

mod variant_run;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use anyhow::Result;
use chrono::{DateTime, Utc};
use harness_core::manifest::{split_files, split_points};
use harness_core::tuning::is_pilot;
use harness_core::{Cell, RunTable, Size};
use harness_report::latex::Document;
use harness_report::{
    Context, Files, Format, Origin, Report, Results, RoCrate, export_as, write_export,
};
use harness_scheduler::Work;

use crate::error::usage_error;
use crate::publish::full_size::with_full_size;
use crate::records::committed::{
    committed_folder, committed_origin, committed_results, context, methodology_link, reported_work,
};
use crate::records::timings;
use crate::request::{ParsedRequest, RunRequest};
use crate::results::export::variant_run::{Definition, StoredRun};
use crate::selection::Selected;
use crate::selection::named;
use crate::staleness::cache::Cached;
use crate::staleness::cache::stored;
use crate::staleness::smoke::has_result;
use crate::staleness::warnings::warn_of_report;
use crate::variant;
use crate::workspace::provenance::commit_date;
use crate::workspace::{LoadedPaper, Project};

/// The options of an export.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ExportRequest {
    /// A slug, `PAPER/EXPERIMENT`, the name of a variant, or `NAME/PAPER` for a variant with several papers.
    pub paper: String,
    /// A new or empty folder.
    pub folder: PathBuf,
    /// The file format.
    pub format: Format,
    /// The problem size.
    pub size: Size,
}

impl ExportRequest {
    /// Creates a request at size quick.
    pub fn new(paper: &str, format: Format, folder: impl Into<PathBuf>) -> Self {
        Self {
            paper: paper.to_owned(),
            folder: folder.into(),
            format,
            size: Size::Quick,
        }
    }
}

/// The result of an export.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Exported {
    /// The file names, relative to the folder.
    pub files: Vec<String>,
    /// The number of cells, without the pilots.
    pub cells: usize,
    /// Whether the files hold only a committed report's summary of these cells.
    pub is_summary: bool,
}

impl Project {
    /// Writes the cached results of a paper or a named variant to a folder. Without cached results at full size, it
    /// writes those of the committed report.
    pub fn export(&self, request: &ExportRequest) -> Result<Exported> {
        let _files = self.enter_file_scope();
        let ExportRequest { paper, size, .. } = request;
        if let Some(record) = named::find(self, paper, *size)? {
            let stored = StoredRun::named(self, &record, paper)?;
            return export_variant(self, request, &record.request, stored);
        }

        if !self.has_paper(paper)
            && let Some(folder) = variant::folders(self.scratch_parent(), paper).pop()
        {
            return usage_error(format!(
                "the cache has no run named `{paper}`, so it cannot be exported; its report and CSV files are in {}",
                folder.display()
            ));
        }

        if let Some((slug, _)) = paper.split_once('/') {
            let run = RunRequest::new(paper, *size).parse()?;
            let stored = StoredRun::cached(self, &run, slug)?;
            return export_variant(self, request, &run, stored);
        }
        export_paper(self, request)
    }
}

/// Exports a paper's own run from the cache or, at full size, from its committed report.
fn export_paper(project: &Project, request: &ExportRequest) -> Result<Exported> {
    let ExportRequest {
        paper,
        format,
        size,
        ..
    } = request;
    let paper = project.load_one(paper)?;
    warn_of_report(project, paper.slug(), *size);
    let work = reported_work(project, &paper, *size)?;
    // An export is read outside the project, so it has no relative links.
    let no_folder = Path::new("");
    let origin = committed_origin(project, no_folder, paper.slug(), *size);

    let has_frames = *size == Size::Paper && !paper.manifest.has_leaderboard();
    if has_frames && let Some(exported) = export_committed(project, request, &paper, &work)? {
        return Ok(exported);
    }

    let recovered = match project.plugin(&paper.manifest) {
        Some(plugin) => plugin.recover_runs(project, &paper, *size, &work)?,
        None => None,
    };
    let table = match recovered {
        Some(table) => table,
        None => stored(project, &work, &origin.command)?,
    };
    let context = context(project, &with_full_size(project, &paper, *size), *size)?;
    let mut results = project.measure(&paper.paper, &paper.manifest, *size, &table, &context);
    // An export gives a figure the result that the report's pages show.
    if !paper.manifest.curves.is_empty()
        && let Ok(stored) = Report::read(&committed_folder(project, *size, paper.slug()))
    {
        results.report.keep_earlier_figures(&stored);
    }

    let metadata = metadata(
        project,
        request,
        &results,
        origin,
        &context,
        paper.paper.manifest,
    )?;
    let kind = project.report_kind(&paper.manifest);
    let mut files = export_as(&results, kind, &table, *format, &metadata)?;
    if has_frames {
        files.extend(results.frame_files(*format)?);
    }
    write(&request.folder, &files, exported_cells(&table))
}

/// Exports the committed full-size report, if the cache lacks some of its runs and the format does not need them.
fn export_committed(
    project: &Project,
    request: &ExportRequest,
    paper: &LoadedPaper,
    work: &Work<'_>,
) -> Result<Option<Exported>> {
    let slug = paper.slug();
    let size = request.size;
    let needs_runs = [Format::Json, Format::RoCrate];
    if needs_runs.contains(&request.format) || !committed_folder(project, size, slug).is_dir() {
        return Ok(None);
    }

    let results = committed_results(project, paper, size)?;
    let engine = project.engine(project.store(), project.datasets())?;
    let plan = Cached::look_up(project, &engine, work)?.plan;
    let missing: BTreeSet<&Cell> = plan.misses().map(|job| &job.cell).collect();
    let mut finished = results
        .report
        .cells
        .iter()
        .filter(|row| has_result(&row.outcome));
    if !finished.any(|row| missing.contains(&row.cell(slug))) {
        return Ok(None);
    }

    let command = committed_origin(project, Path::new(""), slug, size).command;
    project.notice(&format!(
        "exporting the committed report; the values of single runs need `{command}`"
    ));
    let files = match request.format {
        format @ (Format::Parquet | Format::Csv) => results.frame_files(format)?,
        format => {
            let about = RoCrate {
                command,
                ..RoCrate::default()
            };
            let kind = project.report_kind(&paper.manifest);
            export_as(&results, kind, &RunTable::default(), format, &about)?
        }
    };
    let cells = results.report.cells.iter();
    let measured = cells.filter(|row| !is_pilot(row.replicate));
    let exported = write(&request.folder, &files, measured.count())?;
    Ok(Some(Exported {
        is_summary: true,
        ..exported
    }))
}

fn export_variant(
    project: &Project,
    request: &ExportRequest,
    run: &ParsedRequest,
    stored: StoredRun,
) -> Result<Exported> {
    let target = &request.paper;
    let StoredRun {
        selected,
        root_seed,
        runs: table,
        definition,
        timings,
    } = stored;
    let Selected {
        paper, manifest, ..
    } = &selected;
    if request.format == Format::RoCrate && !manifest.has_leaderboard() {
        return usage_error(format!(
            "`{target}` is a variant, and ro-crate is only for a paper's own run or a race; allowed: parquet, csv, json, junit, latex"
        ));
    }

    let context = Context {
        is_changed_grid: selected.is_changed,
        ..Context::default()
    };
    let needs_claims = [Format::Latex, Format::Junit].contains(&request.format);
    let mut results = match definition {
        Definition::Current => project.measure(paper, manifest, run.size, &table, &context),
        Definition::Lost(_) if needs_claims => {
            return usage_error(format!(
                "this format needs the manifest of `{target}`; allowed: parquet, csv, json"
            ));
        }
        Definition::Recorded(report) | Definition::Lost(report) => {
            project.judge(manifest, run.size, report, &context)
        }
    };

    let sweeps = variant::printed_sweeps(manifest, run);
    if request.format == Format::Latex && !sweeps.is_empty() {
        for sweep in &sweeps {
            if let Some(spec) = manifest.experiment(&sweep.experiment) {
                sweep.collect(manifest, spec, run.size, &table, &mut results.report);
            }
        }
        let document = Document::of_paper(&results, &sweeps);
        let files = document.qualified(&results, true)?.files();
        return write(&request.folder, &files, exported_cells(&table));
    }

    let origin = Origin {
        command: variant::published_command(project, paper.slug, run),
        root_seed,
        also: None,
        method: methodology_link(project, Path::new("")),
    };
    // The comments of a generated manifest name folders of this machine.
    let generated = run.generated.as_ref().map(|generated| {
        let lines = generated.text.split_inclusive('\n');
        lines.filter(|line| !line.starts_with('#')).collect()
    });
    let text: String = generated.unwrap_or_else(|| paper.manifest.to_owned());
    let mut metadata = metadata(project, request, &results, origin, &context, &text)?;
    metadata.is_variant = true;
    let kind = project.report_kind(manifest);
    let mut files = export_as(&results, kind, &table, request.format, &metadata)?;
    // A time means little without its processor.
    if let Some(timings) = timings.filter(|_| !needs_claims) {
        files.extend([timings::file(&timings)?]);
    }
    write(&request.folder, &files, exported_cells(&table))
}

/// Returns the command of a run and, for an RO-Crate, its report and its documents.
fn metadata(
    project: &Project,
    request: &ExportRequest,
    results: &Results<'_>,
    origin: Origin,
    context: &Context,
    manifest: &str,
) -> Result<RoCrate> {
    let mut metadata = RoCrate::default();
    if request.format == Format::RoCrate {
        metadata.date = match commit_date(&project.root) {
            date if date.is_empty() => today(),
            date => date,
        };
        metadata.revision = project.revision().0;
        metadata.toolchain = project.toolchain(&results.manifest.paper.slug);
        metadata.files = documents(project, manifest)?;
        let report = results.report.files().into_iter();
        let kind = project.report_kind(results.manifest);
        let report = report.chain(results.render(kind, &origin, context.other_seeds.as_deref())?);
        let report = report.map(|(name, bytes)| (format!("report/{name}"), bytes));
        metadata.files.extend(report);
    }
    metadata.command = origin.command;
    Ok(metadata)
}

/// Counts the cells of an export, which leaves out the pilots.
fn exported_cells(table: &RunTable) -> usize {
    let runs = table.runs().iter();
    runs.filter(|run| !is_pilot(run.cell.replicate)).count()
}

fn write(folder: &Path, files: &Files, cells: usize) -> Result<Exported> {
    write_export(folder, files).or_else(|error| usage_error(error.to_string()))?;
    Ok(Exported {
        files: files.keys().cloned().collect(),
        cells,
        is_summary: false,
    })
}

/// Returns the manifest, its published points and the project's licence files.
fn documents(project: &Project, manifest: &str) -> Result<Files> {
    let parts = split_files(manifest).into_iter();
    let mut files: Files = parts.map(|(name, text)| (name, text.into())).collect();
    for (name, rows) in split_points(manifest) {
        files.insert(name.to_owned(), harness_formats::csv::write_texts(rows));
    }
    for entry in fs::read_dir(&project.root)?.flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with("LICENSE") && entry.path().is_file() {
            files.insert(name, fs::read(entry.path())?);
        }
    }
    Ok(files)
}

/// Returns today's date in UTC, as `2026-01-31`.
#[expect(
    clippy::disallowed_methods,
    reason = "an archive needs a publication date, which affects no result"
)]
fn today() -> String {
    DateTime::<Utc>::from(SystemTime::now())
        .date_naive()
        .to_string()
}
