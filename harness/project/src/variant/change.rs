//! Applies `--set`, `--case`, `--data` and `--with` to a manifest.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use harness_core::claims::{Kind, Statistic, Test};
use harness_core::manifest::{
    ExperimentSpec, Manifest, ManifestKind, add_case, drop_controls, judge_apart, keep_readers,
    leave_untested, override_axis, own_experiment,
};
use harness_core::{Axes, Paper, Size};

use super::sweep::show_every_value;
use super::unknown::{only_at_larger_size, unknown_axis};
use crate::error::{unknown, usage_error};
use crate::own_data::{DataArgument, own_dataset, reads, reads_any};
use crate::project::{LoadedPaper, Project, experiment};
use crate::request::RunRequest;
use crate::request::restriction::restrict;
use crate::study::spelling;
use crate::text::split;

/// One requested change.
pub(crate) struct ManifestChange {
    /// The option as typed, for messages.
    flag: String,
    experiment: Option<String>,
    kind: ChangeKind,
}

enum ChangeKind {
    /// Sets an axis to these values, as typed.
    Values(String, Vec<String>),
    /// Adds a case with these values, as typed, by axis.
    Case(BTreeMap<String, String>),
    /// Replaces the named dataset.
    Data(String),
}

impl ManifestChange {
    /// Parses all changes of a request.
    pub(crate) fn from_request(request: &RunRequest, data: &[DataArgument]) -> Result<Vec<Self>> {
        let sets = request.set.iter().map(|text| {
            let flag = format!("--set {text}");
            let Some((name, values)) = text
                .split_once('=')
                .filter(|(_, values)| !values.is_empty())
            else {
                return usage_error(format!("{flag}: expected AXIS=V1,V2"));
            };
            let (experiment, axis) = split_experiment(name);
            let is_same =
                |other: &&String| other.split_once('=').is_some_and(|(own, _)| own == name);
            if request.set.iter().filter(is_same).count() > 1 {
                return usage_error(format!(
                    "{flag}: `{name}` is set twice; list the values together: {name}=V1,V2"
                ));
            }
            Ok(Self {
                flag,
                experiment,
                kind: ChangeKind::Values(axis.to_owned(), split(values)),
            })
        });
        let cases = request.case.iter().map(|text| {
            let flag = format!("--case {text}");
            let (mut experiment, mut case) = (None, BTreeMap::new());
            for pair in split(text) {
                let Some((name, value)) = pair.split_once('=') else {
                    return usage_error(format!("{flag}: expected AXIS=V,AXIS=V"));
                };
                let (own, axis) = split_experiment(name);
                experiment = experiment.or(own);
                case.insert(axis.to_owned(), value.to_owned());
            }
            Ok(Self {
                flag,
                experiment,
                kind: ChangeKind::Case(case),
            })
        });
        let data = data.iter().map(|given| {
            Ok(Self {
                flag: format!("--data {}", given.argument),
                experiment: None,
                kind: ChangeKind::Data(given.name.clone()),
            })
        });
        sets.chain(cases).chain(data).collect()
    }

    /// Returns the dataset that is replaced, if any.
    fn dataset(&self) -> Option<String> {
        match &self.kind {
            ChangeKind::Data(name) => Some(name.clone()),
            ChangeKind::Values(..) | ChangeKind::Case(_) => None,
        }
    }

    /// Returns the experiments to change: the named one, or else all that the change fits.
    fn experiments(&self, paper: &Paper, manifest: &Manifest, request: &RunRequest) -> Vec<String> {
        let named = self.experiment.as_ref().or(request.experiment.as_ref());
        if let (Some(name), ChangeKind::Values(..) | ChangeKind::Case(_)) = (named, &self.kind) {
            let exists = manifest.experiment(name).is_some();
            // With a single paper, a missing experiment is an error.
            let is_requested = exists || request.papers.len() == 1;
            return is_requested.then(|| name.clone()).into_iter().collect();
        }
        let is_requested = |spec: &&ExperimentSpec| named.is_none_or(|name| spec.name == *name);
        let specs = manifest
            .experiments
            .iter()
            .filter(is_requested)
            .filter(|spec| self.fits(paper, manifest, spec, request.size));
        specs.map(|spec| spec.name.clone()).collect()
    }

    /// Returns whether an experiment has the axes or reads the dataset that this change names.
    fn fits(&self, paper: &Paper, manifest: &Manifest, spec: &ExperimentSpec, size: Size) -> bool {
        match &self.kind {
            _ if spec.waits_for(size).is_some() => false,
            ChangeKind::Values(axis, _) => has_axis(manifest, spec, axis),
            ChangeKind::Case(case) => {
                let first = spec.cases.first();
                first.is_some_and(|first| case.keys().all(|name| first.get(name).is_some()))
            }
            ChangeKind::Data(name) => {
                spec.datasets.contains(name) && reads(paper, spec, size, name)
            }
        }
    }

    /// Rejects an axis that a named experiment does not have.
    fn check_axis(
        &self,
        project: &Project,
        paper: &LoadedPaper,
        manifest: &Manifest,
        experiment: &str,
    ) -> Result<()> {
        match (&self.kind, manifest.experiment(experiment)) {
            (ChangeKind::Values(axis, _), Some(spec)) if !has_axis(manifest, spec, axis) => {
                let known = spec.axis_names().into_iter().collect();
                let problem = unknown_axis(project, std::slice::from_ref(paper), axis, &known);
                usage_error(format!("{}: {problem}", self.flag))
            }
            _ => Ok(()),
        }
    }

    fn apply(&self, manifest: &mut Manifest, size: Size, experiment: &str) -> Result<()> {
        let applied = match &self.kind {
            ChangeKind::Values(axis, values) => {
                let values = values
                    .iter()
                    .map(|text| spelling::replace_value(manifest, size, axis, text));
                let values = values.collect();
                override_axis(manifest, size, experiment, axis, values)
            }
            ChangeKind::Case(case) => {
                let values = case.iter().map(|(axis, text)| {
                    (
                        axis.clone(),
                        spelling::add_value(manifest, size, axis, text),
                    )
                });
                let case: Axes = values.collect();
                add_case(manifest, experiment, &case)
            }
            ChangeKind::Data(_) => Ok(()),
        };
        applied.or_else(|message| usage_error(format!("{}: {message}", self.flag)))
    }

    /// Fails with the reason why the change fits no selected experiment.
    pub(crate) fn unused(
        &self,
        project: &Project,
        papers: &[LoadedPaper],
        size: Size,
    ) -> Result<()> {
        let specs = papers.iter().flat_map(|paper| &paper.manifest.experiments);
        let flag = &self.flag;
        let axis = match &self.kind {
            ChangeKind::Values(axis, _) => axis.as_str(),
            ChangeKind::Case(case) => case.keys().next().map_or("", String::as_str),
            ChangeKind::Data(name) => {
                let known: BTreeSet<&str> = specs
                    .flat_map(|spec| &spec.datasets)
                    .map(String::as_str)
                    .collect();
                let known: Vec<&str> = known.into_iter().collect();
                return usage_error(if known.contains(&name.as_str()) {
                    format!(
                        "{flag}: no selected experiment reads `{name}` at size {word}",
                        word = size.word()
                    )
                } else {
                    format!("{flag}: {}", unknown("dataset", name, &known))
                });
            }
        };
        if self.experiment.is_none()
            && let Some(problem) = only_at_larger_size(papers, axis, size)
        {
            return usage_error(format!("{flag}: {problem}"));
        }
        let known: BTreeSet<&str> = specs.flat_map(ExperimentSpec::axis_names).collect();
        match (&self.experiment, known.contains(&axis)) {
            (None, false) => {
                let problem = unknown_axis(project, papers, axis, &known);
                usage_error(format!("{flag}: {problem}"))
            }
            (None, true) => usage_error(format!("{flag}: no experiment has such cases")),
            (Some(_), _) => {
                usage_error(format!("{flag}: no selected paper has such an experiment"))
            }
        }
    }
}

/// Returns whether an experiment has an axis, in its grid or through a control.
fn has_axis(manifest: &Manifest, spec: &ExperimentSpec, axis: &str) -> bool {
    let mut controls = manifest.claims.iter().flat_map(|claim| &claim.controls);
    let added = (spec.name.clone(), axis.to_owned());
    spec.axis_names().contains(&axis) || controls.any(|control| control.adds.contains(&added))
}

/// Splits `EXPERIMENT.AXIS` or `AXIS`.
fn split_experiment(name: &str) -> (Option<String>, &str) {
    match name.split_once('.') {
        Some((experiment, axis)) => (Some(experiment.to_owned()), axis),
        None => (None, name),
    }
}

/// Returns the manifest with all changes applied, restricted to the experiments that they touch; `None`
/// if they touch none. Marks the applied changes in `used`.
pub(crate) fn apply_changes(
    project: &Project,
    original: &LoadedPaper,
    request: &RunRequest,
    changes: &[ManifestChange],
    used: &mut [bool],
) -> Result<Option<Manifest>> {
    if changes.is_empty() && request.with.is_none() {
        return Ok(Some(original.manifest.clone()));
    }
    let (size, paper) = (request.size, &original.paper);
    let mut base = match &request.with {
        Some(with) => {
            let whole = with.apply_to(project, paper)?;
            whole.requested(&request.named_experiments(&whole))
        }
        None => original.manifest.clone(),
    };
    // A race keeps its other problems, and a study has no datasets.
    let is_paper = *project.model_of(&base).kind() == ManifestKind::Paper;
    let datasets = changes.iter().filter_map(ManifestChange::dataset);
    let datasets: Vec<String> = datasets.filter(|_| is_paper).collect();
    let paper_experiments = base.experiments.len();
    add_own_experiment(&mut base, paper, request, &datasets);
    check_experiment(&base, request)?;
    let is_reader = |name: &String| {
        let spec = base.experiment(name);
        spec.is_some_and(|spec| reads_any(paper, spec, size, &datasets))
    };
    let mut touched: BTreeSet<String> = BTreeSet::new();
    if let Some(with) = &request.with {
        touched.extend(with.affected_experiments(&base));
    }
    // The experiments that the user's file or values are meant for.
    let mut chosen = touched.clone();
    let question = base
        .experiments
        .get(paper_experiments)
        .map(|spec| &spec.name);
    let mut manifest = base.clone();
    let mut is_touched = changes.is_empty();
    for (change, used) in changes.iter().zip(used) {
        let mut names = change.experiments(paper, &base, request);
        // Beside `--data`, other values are meant for the experiments on those data.
        if change.experiment.is_none() && names.iter().any(is_reader) {
            names.retain(is_reader);
        }
        if question.is_none_or(|question| !names.contains(question)) {
            chosen.extend(names.iter().cloned());
        }
        for name in names {
            change.check_axis(project, original, &manifest, &name)?;
            change.apply(&mut manifest, size, &name)?;
            touched.insert(name);
            (*used, is_touched) = (true, true);
        }
    }
    if !is_touched {
        return Ok(None);
    }
    let only = request.experiment.as_deref();
    if touched.iter().any(is_reader) {
        let mut kept = touched.clone();
        kept.retain(|name| only.is_none_or(|only| only == name));
        let with = request.with.iter();
        let users_claims = with.flat_map(|with| with.extends.claims.clone()).collect();
        keep_readers(
            &mut manifest,
            (paper, size),
            &datasets,
            (&kept, &users_claims),
        );
    }
    if let Some(question) = question {
        touched.retain(|name| {
            name == question || chosen.contains(name) || !is_own_comparison(&base, name)
        });
    }
    // The figures of a race, a study or a user's table are chosen by their own rules.
    let has_sweep = is_paper && request.is_sweep() && datasets.is_empty();
    for spec in &mut manifest.experiments {
        if has_sweep && touched.contains(&spec.name) {
            show_every_value(spec, &request.swept_axes(spec), size);
        }
    }
    judge_apart(&base, &mut manifest, size);
    restrict(&mut manifest, |name| {
        let is_touched = touched.is_empty() || touched.contains(name);
        is_touched && only.is_none_or(|only| only == name)
    });
    leave_untested(&mut manifest, size);
    drop_controls(&mut manifest, paper, size);
    Ok(Some(manifest))
}

/// Returns whether an experiment serves only findings that compare methods. Beside the question of `[own-data]`, they
/// would give a second answer, against other baselines.
fn is_own_comparison(manifest: &Manifest, experiment: &str) -> bool {
    let is_here = |test: &Test| test.experiment == experiment;
    let compares =
        |test: &Test| is_here(test) && matches!(test.statistic, Statistic::Compare { .. });
    let mut claims = manifest
        .claims
        .iter()
        .filter(|claim| claim.tests.iter().any(is_here));
    claims.clone().all(|claim| claim.kind == Kind::Finding)
        && claims.any(|claim| claim.tests.iter().any(compares))
}

/// Adds the experiment of `[own-data]`, if the request replaces its dataset and selects it.
fn add_own_experiment(
    manifest: &mut Manifest,
    paper: &Paper,
    request: &RunRequest,
    datasets: &[String],
) {
    if own_dataset(manifest, request).is_some_and(|name| datasets.contains(&name)) {
        let extension = request.with.as_ref().map(|with| with.text.as_str());
        manifest
            .experiments
            .extend(own_experiment(paper, extension));
    }
}

/// Rejects an experiment that the single requested paper does not have.
pub(crate) fn check_experiment(manifest: &Manifest, request: &RunRequest) -> Result<()> {
    match &request.experiment {
        Some(name) if request.papers.len() == 1 => experiment(manifest, name).map(drop),
        _ => Ok(()),
    }
}
