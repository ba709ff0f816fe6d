//! Exports a run in the formats of other tools.

mod folder;
mod frames;
pub mod latex;
mod ro_crate;

use std::path::Path;
use std::str::FromStr;

use harness_core::claims::Verdict;
use harness_core::manifest::Manifest;
use harness_core::run::RunTable;
use harness_core::size::Size;
use minijinja::{Value, context};
use polars::prelude::DataFrame;

pub use self::folder::write_export;
pub use self::ro_crate::RoCrate;
use crate::files::{Files, write_atomically};
use crate::page::seen;
use crate::race;
use crate::results::Results;
use crate::templates;
use harness_formats::error::ReportError;
use harness_formats::{claims, csv, json, parquet, runs};

/// A format that [`export`] writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Cells and values as two Parquet files.
    Parquet,
    /// The same as two CSV files.
    Csv,
    /// The same as one JSON document.
    Json,
    /// Verdicts as `JUnit` XML, for continuous integration.
    Junit,
    /// A Research Object Crate: all of these with the report, described for archives.
    RoCrate,
}

impl Format {
    const ALL: [(&'static str, Self); 5] = [
        ("parquet", Self::Parquet),
        ("csv", Self::Csv),
        ("json", Self::Json),
        ("junit", Self::Junit),
        ("ro-crate", Self::RoCrate),
    ];
}

impl FromStr for Format {
    type Err = String;

    fn from_str(word: &str) -> Result<Self, String> {
        Self::ALL
            .iter()
            .find(|(name, _)| *name == word)
            .map(|(_, format)| *format)
            .ok_or_else(|| {
                let allowed = Self::ALL.map(|(name, _)| name);
                format!("allowed: {}", allowed.join(", "))
            })
    }
}

/// A format that [`export_as`] writes: every [`Format`], and LaTeX.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ExportFormat {
    /// A format for other programs.
    Data(Format),
    /// booktabs tables and pgfplots figures.
    Latex,
}

impl From<Format> for ExportFormat {
    fn from(format: Format) -> Self {
        Self::Data(format)
    }
}

impl FromStr for ExportFormat {
    type Err = String;

    fn from_str(word: &str) -> Result<Self, String> {
        if word == "latex" {
            return Ok(Self::Latex);
        }
        let format = word.parse().map(Self::Data);
        format.map_err(|allowed| format!("{allowed}, latex"))
    }
}

/// Returns the files of a run in any format. An RO-Crate uses all of `about`, and a race its command.
///
/// # Errors
/// A table cannot be encoded.
pub fn export_as(
    results: &Results<'_>,
    table: &RunTable,
    format: ExportFormat,
    about: &RoCrate,
) -> Result<Files, ReportError> {
    match format {
        ExportFormat::Data(format) => export(results, table, format, about),
        ExportFormat::Latex => {
            let mut files = latex::Document::of_command(results, &about.command).files();
            files.extend(race_files(results, about));
            Ok(files)
        }
    }
}

/// Returns the files of a run in a format for other programs; see [`export_as`].
///
/// # Errors
/// A table cannot be encoded.
pub fn export(
    results: &Results<'_>,
    table: &RunTable,
    format: Format,
    about: &RoCrate,
) -> Result<Files, ReportError> {
    let mut files = Files::new();
    let table = &*table.without_pilots();
    let grids = runs::Grids::new(results.manifest, results.size);
    let is_crate = format == Format::RoCrate;

    if is_crate || format == Format::Parquet {
        files.extend(runs::as_parquet(table, Some(&grids))?);
        for (name, table) in claim_tables(results) {
            files.insert(format!("{name}.parquet"), parquet::write([table])?);
        }
    }
    if format == Format::Csv {
        files.extend(runs::as_csv(table, &grids));
        for (name, table) in claim_tables(results) {
            files.insert(format!("{name}.csv"), csv::write_export([table]));
        }
    }
    if format == Format::Json {
        let document = json::document(&results.manifest.paper.slug, results.size, table, &grids)?;
        files.insert("run.json".into(), document);
    }
    if is_crate || format == Format::Junit {
        files.insert("verdicts.xml".into(), junit(results)?.into_bytes());
    }

    if format != Format::Junit {
        files.extend(race_files(results, about));
    }
    if is_crate {
        files.extend(about.files.clone());
        let description = ro_crate::description(results, about, &files)?;
        files.insert(ro_crate::FILE.into(), description);
    }
    Ok(files)
}

/// Returns the version, the overrides and the citation of a race; nothing for a paper.
fn race_files(results: &Results<'_>, about: &RoCrate) -> Files {
    if race::is_race(results.manifest) {
        race::about(&about.command)
    } else {
        Files::new()
    }
}

/// Returns the measurements of the claims, and their evaluated parts.
fn claim_tables(results: &Results<'_>) -> [(&'static str, DataFrame); 2] {
    [
        ("claims", claims::frame(&results.report.measurements)),
        (
            "parts",
            claims::parts(results.claims.iter().map(|claim| &claim.finding)),
        ),
    ]
}

/// Returns the verdicts as `JUnit` XML, with a test case for each claim.
fn junit(results: &Results<'_>) -> Result<String, ReportError> {
    let manifest = results.manifest;
    let count = |wanted: &[Verdict]| {
        results
            .claims
            .iter()
            .filter(|finding| wanted.contains(&finding.verdict))
            .count()
    };
    let claims = results.judged().map(|(claim, finding)| {
        let name = format!("{}: {}", claim.id, claim.says);
        (name, finding.verdict.name(), seen(manifest, claim, finding))
    });

    let suite = context! {
        slug => &manifest.paper.slug,
        size => results.size.name(),
        claims => claims.collect::<Value>(),
        failures => count(&[Verdict::NotReproduced]),
        skipped => count(&[Verdict::Inconclusive, Verdict::Untested]),
    };
    templates::render(templates::environment()?, "junit.xml", suite)
}

/// Writes both tables into a folder as Parquet. The same runs give the same bytes.
///
/// # Errors
/// A file or folder that cannot be written.
pub fn write_parquet(folder: &Path, runs: &RunTable) -> Result<(), ReportError> {
    write_files(folder, &runs::as_parquet(runs, None)?)
}

/// Like [`write_parquet`], but marks the cells of controls and the pilots.
#[doc(hidden)]
pub fn write_runs_parquet(
    folder: &Path,
    runs: &RunTable,
    manifest: &Manifest,
    size: Size,
) -> Result<(), ReportError> {
    let grids = runs::Grids::new(manifest, size);
    write_files(folder, &runs::as_parquet(runs, Some(&grids))?)
}

fn write_files(folder: &Path, files: &Files) -> Result<(), ReportError> {
    for (name, bytes) in files {
        write_atomically(&folder.join(name), bytes)?;
    }
    Ok(())
}
