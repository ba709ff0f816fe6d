//! Parsing and validation of `paper.toml`.
//!
//! [`parse`] keeps the span of every value, so that each problem is shown with its line. Later stages see only
//! valid manifests. [`check`] also validates the manifest against the paper's code and the datasets.

mod annotations;
mod answers;
mod axes;
mod binding;
mod claim;
mod control;
mod criterion;
mod details;
mod experiment;
mod extension;
mod figure;
mod files;
mod keys;
mod metrics;
mod overrides;
mod own_data;
mod paper;
mod race;
mod range;
mod reader;
mod record;
mod rules;
mod sentence;
mod statement;
mod statistic;
mod study;
mod test;
mod values;
mod variation;
mod worker;

pub use binding::DATA_CHECK;
pub use extension::{Extends, extends};
pub use files::{join_files, split_files};
pub use keys::schema;
pub use overrides::{add_case, override_axis};
pub use own_data::narrowing::keep_readers;
pub use race::declares_race;
pub use study::study;
pub use variation::{drop_controls, judge_apart, leave_untested, pooled};
pub use worker::worker;

pub use crate::model::*;

use toml::de::{DeTable, DeValue};

use self::paper::Draft;
use self::reader::{Node, Problems};
use self::rules::Grids;
use crate::diagnostics::{Diagnostics, Problem, Span};
use crate::paper::Paper;

/// Reads and validates a manifest. `file` is the name shown in diagnostics.
///
/// # Errors
/// All problems of the file at once.
pub fn parse(file: &str, text: &str) -> Result<Manifest, Diagnostics> {
    validate(&[(file, text)], folder(file), |_, _| {}).map(Manifest::from)
}

/// Reads and validates a paper's manifest, without checking it against the code.
///
/// # Errors
/// All problems of the file at once.
pub fn read(paper: &Paper) -> Result<Manifest, Diagnostics> {
    validate(&[("paper.toml", paper.manifest)], paper.slug, |_, _| {}).map(Manifest::from)
}

/// Reads a paper's manifest and validates it against the code. Both must define the same experiments, axes and
/// statistics. Every grid point of every size, including those of controls, must deserialise into its struct.
/// Datasets must be declared and listed in `datasets`.
///
/// # Errors
/// All problems of the file at once.
pub fn check(paper: &Paper, file: &str, datasets: &[String]) -> Result<Manifest, Diagnostics> {
    Model::check(paper, file, datasets).map(Manifest::from)
}

impl Model<'static> {
    /// See [`check`].
    #[doc(hidden)]
    pub fn check(paper: &Paper, file: &str, datasets: &[String]) -> Result<Self, Diagnostics> {
        validate(&[(file, paper.manifest)], paper.slug, |draft, grids| {
            binding::run(draft, grids, paper, datasets, true);
        })
    }
}

/// Like [`check`], after merging an extension file, given by name and text, into the manifest. See [`Extends`].
///
/// # Errors
/// All problems of both files at once.
pub fn check_extended(
    paper: &Paper,
    file: &str,
    extension: (&str, &str),
    datasets: &[String],
) -> Result<Manifest, Diagnostics> {
    let files = [(file, paper.manifest), extension];
    validate(&files, paper.slug, |draft, grids| {
        binding::run(draft, grids, paper, datasets, false);
    })
    .map(Manifest::from)
}

/// Like [`check`] or [`check_extended`], for a study whose table has been read.
///
/// # Errors
/// All problems of the files at once.
pub fn check_imported(
    paper: &Paper,
    file: &str,
    extension: Option<(&str, &str)>,
    imported: &Imported,
) -> Result<Manifest, Diagnostics> {
    let files: Vec<_> = std::iter::once((file, paper.manifest))
        .chain(extension)
        .collect();
    validate_with(&files, paper.slug, Some(imported), |draft, grids| {
        binding::run(draft, grids, paper, &[], false);
    })
    .map(Manifest::from)
}

/// Returns the experiment of `[own-data]` in a valid manifest, after merging the text of an extension file. The other
/// functions leave it out, because it runs only on a user's table.
pub fn own_experiment(paper: &Paper, extension: Option<&str>) -> Option<ExperimentSpec> {
    let texts = std::iter::once(paper.manifest).chain(extension);
    let files: Vec<_> = texts.map(|text| ("paper.toml", text)).collect();
    let mut spec = None;
    let find = |draft: &Draft<'_>, _: &Grids| {
        let own = draft.annotations.own_data.as_ref();
        let found = own.and_then(|own| draft.experiment(&own.experiment));
        spec = found.map(|draft| draft.spec.clone());
    };
    validate(&files, paper.slug, find).ok()?;
    spec
}

/// Checks that the claims can count as evidence: `surely` is used only for proven statements, and if the
/// manifest has `coverage`, every main claim appears in it.
///
/// # Errors
/// All problems of the file at once.
pub fn evidence(paper: &Paper, file: &str) -> Result<(), Diagnostics> {
    let check_evidence = |draft: &Draft<'_>, _: &Grids| rules::evidence(draft);
    validate(&[(file, paper.manifest)], paper.slug, check_evidence).map(drop)
}

/// Like [`parse`] and [`evidence`], but also requires what a published reproduction must document:
/// bibliography, basis, coverage, and each claim's source, tolerance and controls.
///
/// # Errors
/// All problems of the file at once.
pub fn parse_documented(file: &str, text: &str) -> Result<Manifest, Diagnostics> {
    validate(&[(file, text)], folder(file), |draft, _| {
        rules::documented(draft);
        rules::evidence(draft);
    })
    .map(Manifest::from)
}

/// Merges the files, reads the result into a draft, validates it, and runs the caller's additional
/// checks.
fn validate(
    files: &[(&str, &str)],
    slug: &str,
    extra_checks: impl FnOnce(&Draft<'_>, &Grids),
) -> Result<Model<'static>, Diagnostics> {
    validate_with(files, slug, None, extra_checks)
}

fn validate_with(
    files: &[(&str, &str)],
    slug: &str,
    imported: Option<&Imported>,
    extra_checks: impl FnOnce(&Draft<'_>, &Grids),
) -> Result<Model<'static>, Diagnostics> {
    let (path, own) = files[0];
    let pieces = files::pieces(path, own);
    let sources = pieces.iter().map(|(path, text)| (path.as_str(), *text));
    let sources: Vec<_> = sources.chain(files[1..].iter().copied()).collect();
    let mut begin = 0;
    let texts = files.iter().map(|(_, text)| {
        // Offsets continue from one file to the next.
        let padded = " ".repeat(begin) + text;
        begin = padded.len() + 1;
        padded
    });
    let texts: Vec<String> = texts.collect();
    let mut document = DeTable::new();
    for text in &texts {
        let (next, errors) = DeTable::parse_recoverable(text);
        if !errors.is_empty() {
            return Err(Diagnostics::new(&sources, syntax(text, &errors)));
        }
        extension::merge(&mut document, next.into_inner());
        details::attach(&mut document);
    }
    let root = DeValue::Table(document);
    let problems = Problems::default();
    let node = Node::file(&root, &problems);
    files::check(node, own);
    let mut draft = paper::draft(node, slug, imported);
    if files.len() > 1 {
        // These statements apply only to the paper's own grid and claims.
        draft.manifest.forget_own_grid(&mut draft.annotations);
        draft.manifest.paper.lead = None;
    }
    let grids = Grids::new(&draft);
    rules::run(&draft, &grids);
    extra_checks(&draft, &grids);
    let mut found = problems.take();
    let model = draft.model();
    if found.is_empty() {
        rules::refutable(&draft, &model);
        found = problems.take();
    }
    if found.is_empty() {
        found = rules::on_request(&mut draft, &grids);
    }
    if found.is_empty() {
        Ok(model)
    } else {
        Err(Diagnostics::new(&sources, found))
    }
}

/// Returns the default slug: the name of the file's folder, or else of the file.
fn folder(file: &str) -> &str {
    let path = std::path::Path::new(file);
    let folder = path.parent().and_then(std::path::Path::file_name);
    let name = folder.or_else(|| path.file_stem());
    name.and_then(std::ffi::OsStr::to_str).unwrap_or_default()
}

/// Returns the TOML syntax errors, only the first of each line because the others follow from it.
fn syntax(text: &str, errors: &[toml::de::Error]) -> Vec<Problem> {
    const SHOWN: usize = 8;
    let mut lines = Vec::new();
    let mut problems = Vec::new();
    for error in errors {
        let span = error.span().map_or_else(Span::default, Span::from);
        let line = text
            .as_bytes()
            .iter()
            .take(span.start)
            .filter(|byte| **byte == b'\n')
            .count();
        if !lines.contains(&line) && lines.len() < SHOWN {
            lines.push(line);
            let message = format!("invalid TOML: {}", error.message());
            problems.push(Problem::new(span, message));
        }
    }
    problems
}
