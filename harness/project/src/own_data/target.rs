//! Chooses the dataset that `--data FILE` replaces when the argument names none.

use std::collections::BTreeSet;

use anyhow::Result;
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::shell::quoted;
use harness_core::{Paper, Size, grid};
use harness_scheduler::Datasets;

use super::{DataArgument, holds_features};
use crate::error::usage_error;
use crate::request::{ParsedRequest, command};
use crate::workspace::{LoadedPaper, Project};

/// The axis by which the Python benchmark names its data.
const DATA_AXIS: &str = "data";

/// Parses the `--data` options of a request. One without a name appears once for each dataset that it replaces.
pub(crate) fn arguments(project: &Project, request: &ParsedRequest) -> Result<Vec<DataArgument>> {
    let mut arguments = Vec::new();
    for text in &request.data {
        if DataArgument::has_name(text) {
            arguments.push(DataArgument::parse(text)?);
            continue;
        }
        for name in targets(project, request, text)? {
            arguments.push(DataArgument::parse_for(&name, text)?);
        }
    }
    Ok(arguments)
}

/// Returns the datasets that a file without a name replaces: one for each selected paper that reads any.
fn targets(project: &Project, request: &ParsedRequest, text: &str) -> Result<BTreeSet<String>> {
    let available = Datasets::new(project.datasets());
    let mut targets = BTreeSet::new();
    let mut remedy = None;
    for mut selected in project.load_requested(request)? {
        if let Some(extended) = request.extended(project, &selected.paper)? {
            selected.manifest = extended.into();
        }

        let mut names = candidates(&selected, request);
        let tables: Vec<String> = names
            .iter()
            .filter(|name| holds_features(&available, name))
            .cloned()
            .collect();
        // Images and texts are meant only where they are all that a single paper reads.
        if !tables.is_empty() || request.papers.len() != 1 {
            names = tables;
        }

        match names.as_slice() {
            [] => remedy = command_with_file(project, &selected, request),
            [only] => drop(targets.insert(only.clone())),
            several => {
                let options = several.iter().map(|name| quoted(&format!("{name}={text}")));
                return usage_error(format!(
                    "--data {text}: {} reads several datasets; name the one to replace:\n  --data {}",
                    selected.paper.slug,
                    options.collect::<Vec<_>>().join("\n  --data ")
                ));
            }
        }
    }

    if targets.is_empty() {
        if let (Some(command), [] | [_]) = (remedy, &request.papers[..]) {
            return usage_error(format!(
                "--data {text}: this program reads its data itself, from the axis `{DATA_AXIS}`; if it accepts files, run\n  {command}"
            ));
        }
        return usage_error(format!(
            "--data {text}: no selected experiment reads a dataset at size {}",
            request.size.word()
        ));
    }
    Ok(targets)
}

/// Returns the request with `--set data=file:PATH` instead of `--data`, if the paper's worker has that axis.
fn command_with_file(
    project: &Project,
    selected: &LoadedPaper,
    request: &ParsedRequest,
) -> Option<String> {
    let manifest = &selected.manifest;
    let mut specs = manifest.experiments.iter();
    let has_axis = specs.any(|spec| spec.axis_names().contains(&DATA_AXIS));
    if manifest.worker.is_none() || !manifest.is_paper() || !has_axis {
        return None;
    }

    let value = |text: &str| {
        let given = DataArgument::parse_for(DATA_AXIS, text).ok()?;
        let label = given
            .options
            .preparation
            .label
            .map(|it| format!(":label={it}"));
        let value = format!("file:{}{}", given.path, label.unwrap_or_default());
        Some(value.replace(',', "\\,"))
    };
    let mut options = request.options();
    let values = options.data.drain(..).map(|text| value(&text));
    let values: Vec<String> = values.collect::<Option<_>>()?;
    options
        .set
        .push(format!("{DATA_AXIS}={}", values.join(",")));
    Some(command(
        project,
        selected.paper.slug,
        &ParsedRequest::new(options),
    ))
}

/// Returns the dataset of a paper's `[own-data]`, or else those that its selected experiments read.
fn candidates(selected: &LoadedPaper, request: &ParsedRequest) -> Vec<String> {
    if let Some(name) = own_dataset(&selected.manifest, request) {
        return vec![name];
    }

    let mut names = BTreeSet::new();
    for spec in &selected.manifest.experiments {
        if request
            .experiment
            .as_ref()
            .is_none_or(|only| *only == spec.name)
        {
            let declared = spec.datasets.iter();
            names.extend(declared.filter(|name| reads(&selected.paper, spec, request.size, name)));
        }
    }
    names.into_iter().cloned().collect()
}

/// Returns whether any cell reads a declared dataset. An external worker is assumed to.
pub(crate) fn reads(paper: &Paper, spec: &ExperimentSpec, size: Size, name: &str) -> bool {
    if spec.waits_for(size).is_some() {
        return false;
    }
    let Some(runner) = paper.runner(&spec.runs) else {
        return true;
    };
    grid::points(spec, size)
        .iter()
        .any(|point| (runner.datasets)(point, spec.schedule_axis()).contains(&name))
}

/// Returns whether any cell reads one of these datasets.
pub(crate) fn reads_any(
    paper: &Paper,
    spec: &ExperimentSpec,
    size: Size,
    names: &[String],
) -> bool {
    names
        .iter()
        .any(|name| spec.datasets.contains(name) && reads(paper, spec, size, name))
}

/// Returns the dataset of `[own-data]`, unless the request selects a claim or another experiment.
pub(crate) fn own_dataset(manifest: &Manifest, request: &ParsedRequest) -> Option<String> {
    let question = manifest.own_data.clone()?;
    let only = request.experiment.as_ref();
    let is_selected =
        request.claim.is_none() && only.is_none_or(|only| *only == question.experiment);
    is_selected.then_some(question.dataset)
}
