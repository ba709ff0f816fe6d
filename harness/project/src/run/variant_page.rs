//! Lists what a variant has changed, for the top of its page.

use std::collections::BTreeSet;
use std::slice::from_ref;

use anyhow::Result;
use harness_core::Value;
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::seeds::ROOT_SEED;
use harness_report::{Variant, code};

use crate::own_data::{Descriptions, reads_any};
use crate::request::ParsedRequest;
use crate::request::axis_options::AxisName;
use crate::request::extension::Extension;
use crate::selection::Selected;
use crate::text::count;
use crate::variant::sweep;
use crate::workspace::Project;
use crate::workspace::typed_paths::shown_word;

/// The number of experiments that the page shows, unless they were swept or the user has added a figure to them.
const MAX_EXPERIMENTS: usize = 2;

/// Returns the request's changes for the page of a paper; `None` if it has none, or keeps the page of a race or study.
pub(crate) fn describe(
    project: &Project,
    selected: &Selected,
    request: &ParsedRequest,
    files: &Descriptions,
) -> Result<Option<Variant>> {
    let Selected {
        paper, manifest, ..
    } = selected;
    if request.own_command().is_some() || !manifest.is_paper() {
        return Ok(None);
    }

    let mut variant = Variant::default();
    let original = project.load_whole(paper.slug)?.manifest;
    variant.changes = changes(&original, request);
    if variant.changes.is_empty() && files.is_empty() && request.experiment.is_none() {
        return Ok(None);
    }

    if let Some(with) = &request.with {
        announce_changed_claims(project, with, &original, manifest);
        variant.figures.clone_from(&with.extends.figures);
    }

    for (name, file) in files {
        let mut specs = manifest.experiments.iter();
        let is_read = specs.any(|spec| reads_any(paper, spec, request.size, from_ref(name)));
        if is_read && !variant.files.contains(file) {
            variant.files.push(file.clone());
        }
    }
    if !variant.files.is_empty() {
        let replaced: Vec<String> = files.keys().cloned().collect();
        for spec in &manifest.experiments {
            if !reads_any(paper, spec, request.size, &replaced) {
                variant.on_other_data.insert(spec.name.clone());
            }
        }
    }

    let mut shown: Vec<&ExperimentSpec> = manifest
        .experiments
        .iter()
        .filter(|spec| {
            spec.waits_for(request.size).is_none() && !variant.on_other_data.contains(&spec.name)
        })
        .collect();
    sort_by_prominence(&mut shown, &original);
    if !request.is_sweep() {
        let mut others = shown.split_off(shown.len().min(MAX_EXPERIMENTS));
        others.retain(|spec| variant.figures.iter().any(|(name, _)| *name == spec.name));
        shown.extend(others);
    }
    variant.sweeps = shown
        .into_iter()
        .map(|spec| sweep(&original, manifest, spec, request))
        .collect();
    Ok(Some(variant))
}

/// Names the paper's claims that a file changes, because they keep whatever it does not override.
fn announce_changed_claims(
    project: &Project,
    with: &Extension,
    original: &Manifest,
    manifest: &Manifest,
) {
    for claim in &manifest.claims {
        if original.claim(&claim.id).is_some() && with.extends.claims.contains(&claim.id) {
            project.notice(&format!(
                "{} changes the paper's claim {}, which keeps its controls and other keys unless that file sets them",
                with.path.display(),
                claim.id
            ));
        }
    }
}

/// Puts the experiments of the paper's front page first, and those without a figure last.
fn sort_by_prominence(specs: &mut [&ExperimentSpec], original: &Manifest) {
    let further_figures = &original.paper.explanation.figures;
    let on_page: Vec<_> = original.paper.lead.iter().chain(further_figures).collect();
    specs.sort_by_key(|spec| {
        let rank = on_page.iter().position(|(name, _)| *name == spec.name);
        (rank.unwrap_or(usize::MAX), spec.figures.is_empty())
    });
}

/// Lists a request's changes, apart from its data.
fn changes(original: &Manifest, request: &ParsedRequest) -> Vec<String> {
    let mut changes: Vec<String> = Vec::new();
    for set in request.sets() {
        let before = reference_values(original, request, &set.name);
        let before = before.map(|values| format!(" instead of {}", code(&values)));
        changes.push(code(&shown_word(&set.text)) + &before.unwrap_or_default());
    }
    for case in request.cases() {
        changes.push(format!("the added case {}", code(&shown_word(&case.text))));
    }
    let tuned = request.tune.iter();
    changes.extend(tuned.map(|axis| format!("tuning of {}", code(axis))));
    let metric = request.tune_on.iter();
    changes.extend(metric.map(|metric| format!("tuning on {}", code(metric))));
    if let Some(with) = &request.with {
        let file = code(&shown_word(&with.path.display().to_string()));
        changes.push(format!("the experiments and claims of {file}"));
    }

    changes.extend(request.replicates.map(|n| count(n as usize, "replicate")));
    let seed = request.seed.filter(|seed| *seed != ROOT_SEED);
    changes.extend(seed.map(|seed| format!("root seed {seed}")));
    if request.until_decided {
        changes.push("more replicates for inconclusive claims".to_owned());
    }
    changes.extend(request.time.map(|_| "timed replays".to_owned()));
    changes
}

/// Returns the paper's own values of the axis that `--set` names, if all selected experiments have the same.
fn reference_values(
    original: &Manifest,
    request: &ParsedRequest,
    name: &AxisName,
) -> Option<String> {
    let only = name.experiment.as_deref().or(request.experiment.as_deref());
    // The experiment for a user's table has values of its own.
    if only.is_none() && !request.data.is_empty() {
        return None;
    }

    let mut distinct: BTreeSet<Vec<Value>> = original
        .experiments
        .iter()
        .filter(|spec| match only {
            Some(only) => spec.name == only,
            None => !original.is_on_request(&spec.name),
        })
        .map(|spec| spec.axis_values(&name.axis, request.size))
        .filter(|values| !values.is_empty())
        .collect();
    if distinct.len() > 1 {
        return None;
    }

    let values: Vec<String> = distinct.pop_first()?.iter().map(Value::to_string).collect();
    Some(values.join(","))
}
