//! Removes private names from the texts of a report: the notes and errors of its runs, and the inputs of a variant.
//!
//! The cached runs keep their texts, so that the digests of cells do not depend on what Git ignores.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use harness_core::Outcome;
use harness_core::claims::Measured;
use harness_core::manifest::Manifest;
use harness_core::stored_names;
use harness_report::Report;
use harness_scheduler::source::is_code;

use super::{Privacy, PrivateNames};
use crate::workspace::Project;

/// Replaces a private path.
const PLACEHOLDER: &str = "(private file)";
/// The characters that can enclose a path with spaces.
const QUOTES: [char; 3] = ['`', '\'', '"'];
/// Replaces the start of an absolute path in errors and in the inputs of a variant.
const ELLIPSIS: &str = "…/";

/// Replaces the private paths in a report that belongs in `folder`, and returns them.
pub(crate) fn redact(
    project: &Project,
    manifest: &Manifest,
    folder: &Path,
    report: &mut Report,
) -> PrivateNames {
    let Some(privacy) = Privacy::new(project, manifest, &folder.join("README.md")) else {
        return PrivateNames::default();
    };

    let mut texts = texts(report);
    // A cell's label starts with `PAPER/EXPERIMENT`, which may also be the path of a study's cache.
    let is_label = |path: &str| {
        let parts = path.split_once('/');
        parts.is_some_and(|(slug, name)| {
            slug == manifest.paper.slug && manifest.experiment(name).is_some()
        })
    };
    let candidates = texts
        .iter()
        .flat_map(|text| paths_in(text, &privacy.folder))
        .filter(|path| !is_label(path))
        .collect();
    let private = private_spellings(&privacy, candidates);
    if private.names.is_empty() {
        return private;
    }

    // A longer path may contain a shorter one.
    let mut names = Vec::from_iter(&private.names);
    names.sort_by_key(|name| std::cmp::Reverse(name.len()));
    for text in &mut texts {
        for name in &names {
            **text = replace_path(text, name);
        }
    }
    for table in report.tables.values_mut() {
        table
            .rows
            .dedup_by(|a, b| a.axes == b.axes && a.metric == b.metric);
    }
    private
}

/// Returns whether [`redact`] has changed a report.
pub(crate) fn is_redacted(report: &mut Report) -> bool {
    texts(report).iter().any(|text| text.contains(PLACEHOLDER))
}

/// Removes the rows that [`redact`] may change, before a comparison. None of them holds a number.
pub(crate) fn remove_texts(report: &mut Report) {
    report
        .cells
        .retain(|row| !matches!(row.outcome, Outcome::Failed { .. }));
    report
        .measurements
        .retain(|row| !matches!(row.value, Measured::Failed(_)));
    for table in report.tables.values_mut() {
        table
            .rows
            .retain(|row| !row.metric.starts_with(stored_names::NOTE));
    }
}

/// Removes private files and variables from the inputs that a variant records in `folder`.
pub(crate) fn redact_inputs(
    project: &Project,
    manifest: &Manifest,
    folder: &Path,
    tracked: &mut BTreeMap<String, String>,
) {
    if let Some(privacy) = Privacy::new(project, manifest, &folder.join("README.md")) {
        let private = private_spellings(&privacy, tracked.keys().cloned().collect());
        tracked.retain(|name, _| !private.names.contains(name) && !privacy.is_generated(name));
    }
}

/// Selects the private ones among paths as messages spell them. A variable, `$NAME`, is in no repository either.
fn private_spellings(privacy: &Privacy, mut spellings: BTreeSet<String>) -> PrivateNames {
    let name_of = |spelling: &String| match spelling
        .strip_prefix(ELLIPSIS)
        .or_else(|| spelling.strip_prefix('$'))
    {
        Some(rest) => format!("/{rest}"),
        None => spelling.trim_end_matches("/**").to_owned(),
    };

    let names: Vec<String> = spellings.iter().map(name_of).collect();
    let private = privacy.private(&names);
    spellings.retain(|spelling| private.names.contains(&name_of(spelling)));
    PrivateNames {
        names: spellings,
        failure: private.failure,
    }
}

/// Returns the texts in which a run can mention a file.
fn texts(report: &mut Report) -> Vec<&mut String> {
    let rows = report.tables.values_mut().flat_map(|table| &mut table.rows);
    let mut texts: Vec<&mut String> = rows.map(|row| &mut row.metric).collect();
    texts.retain(|metric| metric.starts_with(stored_names::NOTE));

    for row in &mut report.cells {
        if let Outcome::Failed { message } = &mut row.outcome {
            texts.push(message);
        }
    }
    for row in &mut report.measurements {
        if let Measured::Failed(reason) = &mut row.value {
            texts.push(reason);
        }
    }
    texts
}

/// Returns the words and quotations of a text that look like paths of data.
fn paths_in(text: &str, folder: &Path) -> Vec<String> {
    let quotations = QUOTES
        .into_iter()
        .flat_map(|quote| text.split(quote).skip(1).step_by(2))
        .filter(|quotation| !quotation.contains(['\n', ':']));
    let words = text
        .split(is_separator)
        .map(|word| word.trim_end_matches('.'));

    let is_path = |part: &&str| {
        let extension = Path::new(part).extension().and_then(|end| end.to_str());
        let has_extension = extension.is_some_and(|end| end.starts_with(char::is_alphabetic));
        let has_folder = part.contains('/') && part.contains(char::is_alphabetic);
        // Two slashes follow the scheme of a URL.
        !part.starts_with("//")
            && !part.contains('\0')
            && (has_extension || has_folder || folder.join(part).is_file())
    };
    quotations
        .chain(words)
        .filter(is_path)
        .filter(|path| !is_code(path.as_ref()))
        .map(str::to_owned)
        .collect()
}

fn is_separator(character: char) -> bool {
    character.is_whitespace() || QUOTES.contains(&character) || ",:;()[]".contains(character)
}

/// Replaces a path wherever it is not part of a longer word.
fn replace_path(text: &str, path: &str) -> String {
    let mut replaced = text.to_owned();
    for (start, _) in text.rmatch_indices(path) {
        let end = start + path.len();
        let before = text[..start].chars().next_back();
        let after = text[end..].trim_start_matches('.').chars().next();
        if before.is_none_or(is_separator) && after.is_none_or(is_separator) {
            replaced.replace_range(start..end, PLACEHOLDER);
        }
    }
    replaced
}
