//! The steps from the text of a manifest to a valid [`Manifest`].

use std::path::Path;

use toml::de::{DeTable, DeValue};

use super::overrides::AxisValues;
use super::paper::{self, Draft};
use super::plugin::{self, ImportedData, Plugins};
use super::reader::{Node, Problems};
use super::rules::{self, Grids};
use super::{details, extension, files, points_text};
use crate::diagnostics::{Diagnostics, MissingPlugin, Problem, Span, line_number};
use crate::model::Manifest;

/// The inputs of [`check`](super::check) besides the manifest.
#[derive(Clone, Copy, Debug, Default)]
pub struct Options<'a> {
    /// The available datasets. If they are given, the manifest is also validated against them and the code: both must
    /// define the same experiments, axes and statistics, and every grid point must deserialise into its struct.
    pub datasets: Option<&'a [String]>,
    /// The name and the text of a file to merge into the manifest; see [`Extends`](super::Extends).
    pub extension: Option<(&'a str, &'a str)>,
    /// The values of `--set`. The result lacks them, but whatever is valid with them is no problem.
    pub set: &'a [AxisValues],
    /// The readers of the tables that the core does not know.
    pub plugins: Plugins<'a>,
    /// The runs that the manifest's plug-in has imported.
    pub imported: Option<&'a ImportedData>,
    /// The experiments to validate, with their claims, if the caller only selects cells and judges no claim. The rest of
    /// the manifest is then only read.
    pub only: Option<&'a [String]>,
}

impl<'a> Options<'a> {
    /// Returns the options that validate the whole manifest with these plug-ins.
    pub fn with_plugins(plugins: Plugins<'a>) -> Self {
        Self {
            plugins,
            ..Self::default()
        }
    }

    /// Returns the options that validate the whole manifest against the code and these datasets.
    pub fn with_datasets(datasets: &'a [String]) -> Self {
        Self {
            datasets: Some(datasets),
            ..Self::default()
        }
    }
}

/// Merges any extension into a manifest, given by name and text, reads the result into a draft, validates it, and runs
/// the caller's additional checks.
pub(super) fn validate(
    manifest: (&str, &str),
    slug: &str,
    options: Options<'_>,
    mut extra_checks: impl FnMut(&mut Draft<'_>, &Grids),
) -> Result<Manifest, Diagnostics> {
    let files: Vec<_> = std::iter::once(manifest).chain(options.extension).collect();
    let texts = pad_to_offsets(&files);
    // A file that has run before is not refused afterwards.
    if let ([own, extension], Some(_)) = (&texts[..], options.datasets) {
        let clashes = extension::clashes(own, extension);
        if !clashes.is_empty() {
            return Err(diagnostics(&files, clashes));
        }
    }
    let root = merge_documents(&texts).map_err(|problems| diagnostics(&files, problems))?;
    if let Some(problem) = missing_plugin(&root, options.plugins) {
        return Err(diagnostics(&files, vec![problem]));
    }

    let mut read = |set| {
        read_merged(
            manifest.1,
            &root,
            slug,
            Options { set, ..options },
            &mut extra_checks,
        )
    };
    let (manifest, mut errors) = read(&[]);
    if !errors.is_empty() && !options.set.is_empty() {
        // A problem that only the new values cause is left to `judge_apart` and `leave_untested`.
        let (_, mut remaining) = read(options.set);
        remaining.retain(|problem| errors.iter().any(|other| other.span() == problem.span()));
        errors = remaining;
    }

    if errors.is_empty() {
        Ok(manifest)
    } else {
        Err(diagnostics(&files, errors))
    }
}

/// Returns the problem of the first table that none of the plug-ins reads.
fn missing_plugin(root: &DeValue<'_>, plugins: Plugins<'_>) -> Option<Problem> {
    let problems = Problems::default();
    let file = Node::file(root, &problems);
    let table = plugin::tables_of(file).find(|key| plugins.iter().all(|it| it.key() != *key))?;
    let span = file.child(table).key_span;
    Some(Problem::missing_plugin(span, MissingPlugin { table }))
}

/// Reads the merged files, applies the values of `--set`, and returns the result with its problems. `text` is the
/// manifest's own.
fn read_merged(
    text: &str,
    root: &DeValue<'_>,
    slug: &str,
    options: Options<'_>,
    extra_checks: impl FnOnce(&mut Draft<'_>, &Grids),
) -> (Manifest, Vec<Problem>) {
    let problems = Problems::default();
    let node = Node::file(root, &problems);
    files::check(node, text);
    let mut draft = paper::draft(node, text, slug, options.plugins, options.imported);
    if options.extension.is_some() {
        // These statements apply only to the paper's own grid and claims.
        draft.manifest.forget_own_grid();
        draft.manifest.paper.lead = None;
    }
    for experiment in &mut draft.experiments {
        for values in options.set {
            values.apply(&mut experiment.spec);
        }
        // `--set` may supply the values to tune, so this check comes after it.
        experiment.grid_valid =
            experiment.grid_valid && super::tuning::check_axes(experiment.node, &experiment.spec);
    }

    let is_used = |name: &String| options.only.is_none_or(|only| only.contains(name));
    let grids = Grids::new(&draft, is_used);
    rules::check(&draft, &grids, is_used);
    if options.only.is_none() {
        rules::check_page(&draft, &grids);
    }
    extra_checks(&mut draft, &grids);
    let mut errors = problems.take();

    // Each remaining check assumes that the manifest is otherwise valid, and concerns its verdicts or its page.
    let manifest = draft.assemble();
    if errors.is_empty() && options.only.is_none() {
        rules::refutable(&draft, &grids, &manifest);
        errors = problems.take();
        if errors.is_empty() {
            errors = rules::on_request(&mut draft);
        }
    }
    (manifest, errors)
}

/// Pads each text with leading spaces, so that offsets continue from one file to the next and a span identifies its file.
fn pad_to_offsets(files: &[(&str, &str)]) -> Vec<String> {
    let mut texts = Vec::new();
    let mut offset = 0;
    for (_, text) in files {
        texts.push(" ".repeat(offset) + text);
        offset += text.len() + 1;
    }
    texts
}

/// Parses each text as TOML and merges it into the earlier ones.
fn merge_documents(texts: &[String]) -> Result<DeValue<'_>, Vec<Problem>> {
    let mut document = DeTable::new();
    for text in texts {
        let (next, errors) = DeTable::parse_recoverable(text);
        if !errors.is_empty() {
            return Err(syntax_problems(text, &errors));
        }
        // The paper's held-out problems name tests that an extension may replace.
        document.remove("held-out");
        extension::merge(&mut document, next.into_inner());
        details::attach(&mut document);
    }
    Ok(DeValue::Table(document))
}

/// Locates problems in the manifest, the files that it includes, and any extension.
fn diagnostics(files: &[(&str, &str)], problems: Vec<Problem>) -> Diagnostics {
    let (path, text) = files[0];
    let pieces = files::pieces(path, text);
    let mut points = Vec::new();
    for section in points_text::sections(text) {
        let file = Path::new(path).with_file_name(section.name);
        points.extend(
            section
                .quoted()
                .map(|text| (file.display().to_string(), text)),
        );
    }
    let sources: Vec<_> = pieces
        .iter()
        .map(|(path, text)| (path.as_str(), *text))
        .chain(
            points
                .iter()
                .map(|(path, text)| (path.as_str(), text.as_str())),
        )
        .chain(files[1..].iter().copied())
        .collect();

    // A manifest is extended only if it is valid by itself.
    let blame = |problem: Problem| match files.get(1) {
        Some((extension, _)) if problem.span().start <= text.len() => problem.note(format!(
            "this conflicts with {extension}; correct that file, or override this key in it too"
        )),
        _ => problem,
    };
    Diagnostics::new(&sources, problems.into_iter().map(blame).collect())
}

/// Returns the default slug: the name of the file's folder, or else of the file.
pub(super) fn default_slug(file: &str) -> &str {
    let path = Path::new(file);
    let folder = path.parent().and_then(Path::file_name);
    let name = folder.or_else(|| path.file_stem());
    name.and_then(std::ffi::OsStr::to_str).unwrap_or_default()
}

/// Returns the TOML syntax errors, only the first of each line because the others follow from it.
fn syntax_problems(text: &str, errors: &[toml::de::Error]) -> Vec<Problem> {
    const SHOWN: usize = 8;

    let mut lines = Vec::new();
    let mut problems = Vec::new();
    for error in errors {
        let span = error.span().map_or_else(Span::default, Span::from);
        let line = line_number(text, span.start);
        if !lines.contains(&line) && lines.len() < SHOWN {
            lines.push(line);
            let message = format!("invalid TOML: {}", error.message());
            problems.push(Problem::new(span, message));
        }
    }
    problems
}
