//! `reproduce export`: what a run has measured, for other tools.

use std::fs;
use std::path::Path;
use std::time::SystemTime;

use anyhow::Result;
use chrono::{DateTime, Utc};
use harness_core::seeds::ROOT_SEED;
use harness_core::{RunTable, Size};
use harness_engine::Work;
use harness_report::{Context, Files, Format, Results, RoCrate, export as exported, write_export};
use serde_json::json;

use crate::args::{Common, ExportArguments, RunArguments};
use crate::committed::{committed_origin, context};
use crate::execution::{stored, stored_in};
use crate::project::{LoadedPaper, Project, wrong};
use crate::provenance::commit_date;
use crate::selection::{Selected, select};
use crate::{Status, output, own_data, program, variant};

/// Writes the stored cells of a paper, or of a named variant, into a folder.
pub(crate) fn export(common: &Common, arguments: &ExportArguments) -> Result<Status> {
    let ExportArguments {
        paper,
        format,
        size,
        ..
    } = arguments;
    let project = Project::find(common.root.as_deref())?;
    let store = project.store(common.store.as_deref());
    if let Some(variant) = named_variant(&store, paper, *size)? {
        return export_variant(common, &project, arguments, &variant);
    }
    let loaded = project.load_one(paper)?;
    let work = Work::whole(&loaded.paper, &loaded.manifest, *size, ROOT_SEED);
    // It is read anywhere, without the project around it.
    let anywhere = Path::new("");
    let origin = committed_origin(&project, anywhere, loaded.paper.slug, *size);
    let Some(table) = stored(common, &project, &work, &origin.command)? else {
        return Ok(Status::Interrupted);
    };
    let manifest = &loaded.manifest;
    let context = context(&project, manifest, *size)?;
    let results = Results::of_runs(manifest, loaded.paper.checks, *size, &table, &context);
    let mut about = RoCrate::default();
    if *format == Format::RoCrate {
        let pages = results.render(&origin)?;
        about = RoCrate {
            command: origin.command,
            date: match commit_date(&project.root) {
                date if date.is_empty() => today(),
                date => date,
            },
            revision: project.revision().0,
            toolchain: program::toolchain(loaded.paper.slug).to_owned(),
            files: documents(&project, &loaded)?,
        };
        let report = results.report.files().into_iter().chain(pages);
        let report = report.map(|(name, bytes)| (format!("report/{name}"), bytes));
        about.files.extend(report);
    }
    let files = exported(&results, &table, *format, &about)?;
    write(common, &arguments.folder, &files, &table)
}

/// The last run that was given a name, at this size if there is one; `NAME/PAPER` is one paper of it.
/// `None` for a paper's name.
fn named_variant(store: &Path, asked: &str, size: Size) -> Result<Option<RunArguments>> {
    let name = asked.split('/').next().unwrap_or(asked);
    if program::papers().iter().any(|paper| paper.slug == name) {
        return Ok(None);
    }
    let written = |record: &Path| record.metadata().and_then(|file| file.modified()).ok();
    Ok(variant::recorded(store)?
        .into_iter()
        .filter(|(_, run)| run.name.as_deref() == Some(name))
        .max_by_key(|(record, run)| (run.size == size, written(record)))
        .map(|(_, run)| run))
}

/// Writes the stored cells of a run with other values or other data.
fn export_variant(
    common: &Common,
    project: &Project,
    arguments: &ExportArguments,
    run: &RunArguments,
) -> Result<Status> {
    let asked = &arguments.paper;
    if arguments.format == Format::RoCrate {
        return wrong(format!(
            "`{asked}` is a variant, and ro-crate is for a paper's own run; allowed: parquet, csv, json, junit"
        ));
    }
    let selection = select(project, run)?;
    let (name, slug) = asked.split_once('/').unwrap_or((asked, ""));
    let is_asked = |selected: &&Selected| slug.is_empty() || selected.paper.slug == slug;
    let chosen: Vec<&Selected> = selection.papers.iter().filter(is_asked).collect();
    let [
        Selected {
            paper,
            manifest,
            cells,
            is_changed,
        },
    ] = chosen[..]
    else {
        let all = selection
            .papers
            .iter()
            .map(|own| format!("{name}/{}", own.paper.slug));
        let all = all.collect::<Vec<_>>().join(", ");
        return wrong(format!(
            "`{asked}` is not one paper of that run; allowed: {all}"
        ));
    };
    let work = Work {
        paper,
        manifest,
        cells: cells.clone(),
        root_seed: selection.root_seed,
    };
    let store = project.store(common.store.as_deref());
    let engine = program::engine(&store, own_data::datasets(project, &store, run)?)?;
    let Some(table) = stored_in(&engine, &work, &variant::command(paper.slug, run))? else {
        return Ok(Status::Interrupted);
    };
    let context = Context {
        is_changed_grid: *is_changed,
        ..Context::default()
    };
    let results = Results::of_runs(manifest, paper.checks, run.size, &table, &context);
    let files = exported(&results, &table, arguments.format, &RoCrate::default())?;
    write(common, &arguments.folder, &files, &table)
}

fn write(common: &Common, folder: &Path, files: &Files, table: &RunTable) -> Result<Status> {
    write_export(folder, files).or_else(|error| wrong(error.to_string()))?;
    let names: Vec<&String> = files.keys().collect();
    let value = json!({ "schema": 1, "folder": folder, "files": names });
    let cells = table.runs().len();
    let words = format!("wrote {cells} cells to {}", folder.display());
    output::done(common, &value, &words)?;
    Ok(Status::Fine)
}

/// The manifest, and under which licences the project is.
fn documents(project: &Project, loaded: &LoadedPaper) -> Result<Files> {
    let manifest = loaded.paper.manifest.as_bytes().to_owned();
    let mut files = Files::from([("paper.toml".to_owned(), manifest)]);
    for entry in fs::read_dir(&project.root)?.flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with("LICENSE") && entry.path().is_file() {
            files.insert(name, fs::read(entry.path())?);
        }
    }
    Ok(files)
}

/// The day in the world's time, `2026-01-31`.
#[expect(
    clippy::disallowed_methods,
    reason = "an archive asks for the day of publication, which enters no result"
)]
fn today() -> String {
    DateTime::<Utc>::from(SystemTime::now())
        .date_naive()
        .to_string()
}
