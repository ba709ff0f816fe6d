//! Exports a run in the formats of other tools.

mod folder;
mod frames;
pub mod latex;
mod notes;
mod ro_crate;

use std::path::Path;
use std::str::FromStr;

use harness_core::claims::Verdict;
use harness_core::grid;
use harness_core::manifest::Manifest;
use harness_core::run::RunTable;
use harness_core::size::Size;
use harness_core::tuning::Tuner;
use minijinja::{Value, context};
use polars::prelude::DataFrame;

pub use self::folder::write_export;
use self::notes::Note;
pub use self::ro_crate::RoCrate;
use crate::files::{Files, write_atomically};
use crate::kind::ReportKind;
use crate::own_data::comparison::{Comparison, Group};
use crate::page::seen;
use crate::results::Results;
use crate::templates;
use harness_formats::error::ReportError;
use harness_formats::{claims, csv, json, parquet, runs};

/// The name of the table with everything that qualifies the verdicts.
const QUALIFICATIONS: &str = "qualifications";

/// A format that [`export_as`] writes.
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
    /// booktabs tables and pgfplots figures.
    Latex,
}

impl Format {
    const ALL: [(&'static str, Self); 6] = [
        ("parquet", Self::Parquet),
        ("csv", Self::Csv),
        ("json", Self::Json),
        ("junit", Self::Junit),
        ("ro-crate", Self::RoCrate),
        ("latex", Self::Latex),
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

/// Returns the files of a run in any format. An RO-Crate uses all of `about`, and other formats at most its command and whether it is a variant.
///
/// # Errors
/// A table cannot be encoded.
pub fn export_as(
    results: &Results<'_>,
    kind: &dyn ReportKind,
    table: &RunTable,
    format: Format,
    about: &RoCrate,
) -> Result<Files, ReportError> {
    if format == Format::Latex {
        let document = kind.latex(results, &about.command);
        let mut files = document.qualified(results, about.is_variant)?.files();
        files.extend(kind.export_notes(&about.command));
        return Ok(files);
    }

    let mut files = Files::new();
    let grids = grids(results.manifest, kind, results.size, table);
    let table = &*table.without_pilots();
    let is_crate = format == Format::RoCrate;
    let notes = notes::notes(results, about.is_variant)?;
    let tables = || {
        claim_tables(results)
            .into_iter()
            .chain([(QUALIFICATIONS, notes::frame(&notes))])
    };

    if is_crate || format == Format::Parquet {
        files.extend(runs::as_parquet(table, Some(&grids))?);
        for (name, table) in tables() {
            files.insert(format!("{name}.parquet"), parquet::write([table])?);
        }
    }
    if format == Format::Csv {
        files.extend(runs::as_csv(table, &grids));
        for (name, table) in tables() {
            files.insert(format!("{name}.csv"), csv::write_export([table]));
        }
    }
    if format == Format::Json {
        let document = json::document(&results.manifest.paper.slug, results.size, table, &grids)?;
        files.insert("run.json".into(), document);
    }
    if is_crate || format == Format::Junit {
        files.insert("verdicts.xml".into(), junit(results, &notes)?.into_bytes());
    }

    if format != Format::Junit {
        files.extend(kind.export_notes(&about.command));
    }
    if is_crate {
        files.extend(about.files.clone());
        let description = ro_crate::description(results, kind, about, &files)?;
        files.insert(ro_crate::FILE.into(), description);
    }
    Ok(files)
}

/// Returns the measurements of the claims, their evaluated parts, and any published points.
fn claim_tables(results: &Results<'_>) -> Vec<(&'static str, DataFrame)> {
    let findings = results.claims.iter().map(|claim| &claim.finding);
    let warnings = results.warnings();
    let marks = results.marks(&warnings);
    let mut tables = vec![
        ("claims", claims::frame(&results.report.measurements)),
        ("parts", claims::parts(findings, &warnings, &marks)),
    ];
    tables.extend(Some("published").zip(results.published_frame()));
    tables
}

/// Returns a paper's grids, with the settings that an experiment, its kind of report or `[own-data]` have tuned.
fn grids<'a>(
    manifest: &'a Manifest,
    kind: &dyn ReportKind,
    size: Size,
    table: &RunTable,
) -> runs::Grids<'a> {
    let mut grids = runs::Grids::new(manifest, size);
    grids.real_axes.clone_from(&manifest.real_axes);
    let own_data = Comparison::new(manifest, size, table);

    for spec in &manifest.experiments {
        let winners = if let Some(tuner) = Tuner::new(manifest, spec, size) {
            tuner.chosen(&grid::points(spec, size), &tuner.spec.axes, table)
        } else if let Some(own_data) = own_data.as_ref().filter(|it| it.spec.name == spec.name) {
            let groups = own_data.groups.iter();
            groups
                .flat_map(Group::entries)
                .map(|it| it.point.clone())
                .collect()
        } else if let Some(winners) = kind.winners(manifest, size, spec, table) {
            winners
        } else {
            continue;
        };
        grids.winners.insert(&spec.name, winners);
    }
    grids
}

/// Returns the verdicts as `JUnit` XML, with a test case for each claim.
fn junit(results: &Results<'_>, notes: &[Note]) -> Result<String, ReportError> {
    let manifest = results.manifest;
    let warnings = results.warnings();
    let count = |wanted: &[Verdict]| {
        let claims = results.claims.iter();
        claims.filter(|it| wanted.contains(&it.verdict)).count()
    };
    let notes_on = |claim: Option<&String>| {
        let own = notes.iter().filter(|note| note.claim.as_ref() == claim);
        own.map(|note| note.text.as_str()).collect::<Value>()
    };
    let claims = results.judged().map(|(claim, finding)| {
        let name = format!("{}: {}", claim.id, claim.says);
        let warning = warnings.get(&claim.id).map(|lines| lines.join("\n"));
        context! {
            name,
            verdict => finding.verdict.name(),
            seen => seen(manifest, claim, finding),
            warning,
            notes => notes_on(Some(&claim.id)),
        }
    });

    let suite = context! {
        slug => &manifest.paper.slug,
        size => results.size.name(),
        claims => claims.collect::<Value>(),
        notes => notes_on(None),
        failures => count(&[Verdict::NotReproduced]),
        skipped => count(&[Verdict::Inconclusive, Verdict::Untested]),
    };
    templates::render("junit.xml", suite)
}

/// Writes the cells and their values into a folder as Parquet, and marks the cells of controls, the pilots and the
/// winners of tuning. The same runs give the same bytes.
pub fn write_runs_parquet(
    folder: &Path,
    runs: &RunTable,
    manifest: &Manifest,
    kind: &dyn ReportKind,
    size: Size,
) -> Result<(), ReportError> {
    let grids = grids(manifest, kind, size, runs);
    for (name, bytes) in runs::as_parquet(runs, Some(&grids))? {
        write_atomically(&folder.join(name), &bytes)?;
    }
    Ok(())
}
