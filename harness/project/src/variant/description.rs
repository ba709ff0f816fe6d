//! Removes from a variant's manifest the text that was written about the paper's own results.

use std::collections::{BTreeMap, BTreeSet};

use harness_core::Size;
use harness_core::manifest::{Claim, ExperimentSpec, Manifest, Piece, Sentence};
use harness_report::{Sweep, code, describe_metrics};

use super::record::published_command;
use crate::own_data::DataArgument;
use crate::request::ParsedRequest;
use crate::workspace::Project;

/// Removes the text written about the paper's own results, and labels the manifest as a variant.
pub(crate) fn mark_as_variant(
    project: &Project,
    original: &Manifest,
    manifest: &mut Manifest,
    request: &ParsedRequest,
    data: &[DataArgument],
) {
    let is_paper = original.is_paper();
    let title = &original.paper.title;
    let files: BTreeSet<String> = data
        .iter()
        .filter(|given| {
            manifest
                .experiments
                .iter()
                .any(|spec| spec.datasets.contains(&given.name))
        })
        .map(DataArgument::file_name)
        .collect();
    manifest.paper.title = match &request.name {
        _ if is_paper && !files.is_empty() => {
            format!("“{title}” on {}", Vec::from_iter(files).join(" and "))
        }
        _ if request.time.is_some() => format!("Running times: {title}"),
        Some(name) => format!("Variant {name} of “{title}”"),
        None => format!("A variant of “{title}”"),
    };

    let command = code(&published_command(project, &original.paper.slug, request));
    manifest.paper.summary = format!("**This is a variant** with other data or values: {command}.");
    manifest.paper.answers = None;
    manifest.paper.formula = None;
    manifest.paper.explanation.clear_prose();

    // A caption names the data. A run of the whole paper is read beside the paper's page.
    let keeps_captions = is_paper && request.prints_tables() && data.is_empty();
    // Only a timed run shows seconds, so its titles and captions stay as declared unless it changes what they describe.
    let is_only_timed =
        request.time.is_some() && !request.is_sweep() && request.with.is_none() && data.is_empty();
    let is_timed_benchmark = request.time.is_some() && original.paper.is_benchmark;
    let names = &original.names;
    for spec in &mut manifest.experiments {
        if is_only_timed {
            spec.analysis.clear();
        } else if let Some(original) = original.experiment(&spec.name) {
            // A benchmark is meant for other problems too, so it keeps the titles that name none of the replaced values.
            let has_data = !data.is_empty();
            let replaced = replaced_words(spec, original, names, request.size, has_data);
            let keeps_title = |title: &str| {
                let title = title.to_lowercase();
                is_timed_benchmark && !replaced.iter().any(|word| title.contains(word))
            };
            clear_experiment(spec, original, has_data, keeps_title);
            replace_captions(spec, original, request.size, keeps_captions);
        }
    }

    for control in manifest
        .claims
        .iter_mut()
        .flat_map(|claim| &mut claim.controls)
    {
        control.finding = None;
    }
    if is_paper {
        name_files(manifest, request.size, data);
        clear_history(manifest, original);
        manifest.has_other_settings = request.is_sweep() || !data.is_empty();
    }
}

/// Quotes or removes the paper's own captions.
fn replace_captions(
    spec: &mut ExperimentSpec,
    original: &ExperimentSpec,
    size: Size,
    keeps_captions: bool,
) {
    for figure in &mut spec.figures {
        if original
            .figures
            .iter()
            .any(|other| other.caption == figure.caption)
        {
            figure.caption = if keeps_captions {
                kept_caption(&figure.caption, original, size)
            } else {
                String::new()
            };
        }
    }
}

/// Removes the paper's deviations, its revisions and the reasons for its tolerances, which often quote results.
fn clear_history(manifest: &mut Manifest, original: &Manifest) {
    for claim in &mut manifest.claims {
        if let Some(original) = original.claim(&claim.id) {
            clear_claim(claim, original);
        }
    }
    manifest.deviations.retain(|deviation| {
        original
            .deviations
            .iter()
            .all(|other| other.id != deviation.id)
    });

    for claim in &mut manifest.claims {
        claim.revisions.clear();
        claim.reclassified = None;
        // Only the paper's own grid has statements, whose verdicts need these.
        if manifest.statements.is_empty() {
            claim.superseded_by = None;
            claim.withdrawn = None;
            claim.detached = None;
            claim.misread = None;
        }
    }
}

/// Returns the axis values that a variant has lost and their display names, in lower case. With the user's data, any
/// value may stand for something else.
fn replaced_words(
    spec: &ExperimentSpec,
    original: &ExperimentSpec,
    names: &BTreeMap<String, String>,
    size: Size,
    has_data: bool,
) -> Vec<String> {
    let mut words = Vec::new();
    for axis in original.axis_names() {
        let kept = spec.axis_values(axis, size);
        let values = original.axis_values(axis, size).into_iter();
        for value in values.filter(|value| has_data || !kept.contains(value)) {
            let word = value.to_string();
            words.extend(names.get(&word).cloned());
            words.extend([word.replace('-', " "), word]);
        }
    }
    words.iter().map(|word| word.to_lowercase()).collect()
}

fn clear_experiment(
    spec: &mut ExperimentSpec,
    original: &ExperimentSpec,
    has_data: bool,
    keeps_title: impl Fn(&str) -> bool,
) {
    if spec.analysis == original.analysis {
        spec.analysis.clear();
    }
    // A question names the data.
    if has_data && spec.question == original.question {
        spec.question.clear();
    }

    for figure in &mut spec.figures {
        let same = original.figures.iter().find(|other| other.id == figure.id);
        if same.is_some_and(|original| original.title == figure.title)
            && !keeps_title(&figure.title)
        {
            figure.title = format!("{} against {}", figure.y_label, figure.x_label);
        }
    }
    for table in &mut spec.tables {
        let same = original.tables.iter().find(|other| other.id == table.id);
        if same.is_some_and(|original| original.title == table.title) && !keeps_title(&table.title)
        {
            table.title = describe_metrics(&spec.descriptions, &table.metrics);
        }
    }
}

/// Returns a caption for a sweep. It names the problem and its caveats, but it may also state settings or results of
/// the paper's own run, so it is quoted as that run's.
fn kept_caption(caption: &str, original: &ExperimentSpec, size: Size) -> String {
    let mut text = caption.trim().to_owned();
    if original.name == Sweep::DEMO {
        return text;
    }

    for axis in original.axis_names() {
        if let [value] = original.axis_values(axis, size).as_slice() {
            text = text.replace(&format!("{{{}/{axis}}}", original.name), &value.to_string());
        }
    }

    // Other references would be filled in with the sweep's numbers.
    let sentences = Sentence(vec![Piece::Words(text)]).sentences().into_iter();
    let sentences = sentences.filter_map(|mut sentence| match sentence.0.pop()? {
        Piece::Words(words) if !words.contains('{') => Some(words),
        _ => None,
    });
    match sentences.collect::<String>().trim() {
        "" => String::new(),
        text => format!("The default run's caption: “{text}”"),
    }
}

fn clear_claim(claim: &mut Claim, original: &Claim) {
    if claim.tolerance == original.tolerance {
        claim.tolerance.clear();
    }
    if claim.sheet == original.sheet {
        claim.sheet.clear();
    }
}

/// Displays the axis value that selects a replaced dataset, such as `cancer` for `breast-cancer`, as the file's name.
fn name_files(manifest: &mut Manifest, size: Size, data: &[DataArgument]) {
    for given in data {
        let specs = manifest.experiments.iter();
        for spec in specs.filter(|spec| spec.datasets.contains(&given.name)) {
            let axes = spec.axis_names().into_iter();
            for value in axes.flat_map(|axis| spec.axis_values(axis, size)) {
                let is_name = |word: &&str| {
                    *word == given.name || given.name.split('-').any(|part| part == *word)
                };
                if let Some(word) = value.as_text().filter(is_name) {
                    manifest.names.insert(word.to_owned(), given.file_name());
                }
            }
        }
    }
}
