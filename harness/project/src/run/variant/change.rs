//! Applies `--set`, `--case`, `--data` and `--with` to a manifest.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use harness_core::claims::{Kind, Statistic, Test};
use harness_core::manifest::{
    ExperimentSpec, Manifest, add_case, drop_controls, judge_apart, keep_readers, leave_untested,
    override_axis, own_experiment,
};
use harness_core::{Axes, Paper, Size};

use super::cases;
use super::sweep::show_every_value;
use super::unknown::{only_at_larger_size, unknown_axis};
use crate::error::{unknown, usage_error};
use crate::optional::own_data::{DataArgument, own_dataset, reads, reads_any};
use crate::optional::study::spelling;
use crate::run::request::RunRequest;
use crate::run::request::restriction::restrict;
use crate::text::{separate_sets, split};
use crate::workspace::{LoadedPaper, Project, experiment};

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
        let sets = request
            .set
            .iter()
            .map(|text| Self::parse_set(text, &request.set));
        let cases = request.case.iter().map(|text| Self::parse_case(text));
        let mut changes: Vec<Self> = sets.chain(cases).collect::<Result<_>>()?;
        changes.extend(data.iter().map(|given| Self {
            flag: format!("--data {}", given.argument),
            experiment: None,
            kind: ChangeKind::Data(given.name.clone()),
        }));
        Ok(changes)
    }

    /// Parses `[EXPERIMENT.]AXIS=V1,V2`, which is one of `all`.
    fn parse_set(text: &str, all: &[String]) -> Result<Self> {
        let flag = format!("--set {text}");
        let Some((name, values)) = text
            .split_once('=')
            .filter(|(_, values)| !values.is_empty())
        else {
            return usage_error(format!("{flag}: expected AXIS=V1,V2"));
        };

        let prefix = format!("{name}=");
        if all
            .iter()
            .filter(|other| other.starts_with(&prefix))
            .count()
            > 1
        {
            return usage_error(format!(
                "{flag}: `{name}` is set twice; list the values together: {name}=V1,V2"
            ));
        }

        let (experiment, axis) = split_experiment(name);
        Ok(Self {
            flag,
            experiment,
            kind: ChangeKind::Values(axis.to_owned(), split(values)),
        })
    }

    /// Parses `[EXPERIMENT.]AXIS=V,AXIS=V`.
    fn parse_case(text: &str) -> Result<Self> {
        let flag = format!("--case {text}");
        let mut experiment = None;
        let mut case = BTreeMap::new();
        for pair in split(text) {
            let Some((name, value)) = pair.split_once('=') else {
                return usage_error(format!("{flag}: expected AXIS=V,AXIS=V"));
            };
            let (named_experiment, axis) = split_experiment(name);
            experiment = experiment.or(named_experiment);
            case.insert(axis.to_owned(), value.to_owned());
        }

        Ok(Self {
            flag,
            experiment,
            kind: ChangeKind::Case(case),
        })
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

    /// Rejects a value that sets an axis, as in `--set a=1,b=2`. The values of a script may all have that form.
    fn check_values(&self, manifest: &Manifest) -> Result<()> {
        let sets_axis = |value: &String| {
            let axis = value
                .split_once('=')
                .map(|(name, _)| split_experiment(name).1);
            let mut specs = manifest.experiments.iter();
            axis.is_some_and(|axis| specs.any(|spec| has_axis(manifest, spec, axis)))
        };
        if let ChangeKind::Values(_, values) = &self.kind
            && let [first, rest @ ..] = &values[..]
            && !first.contains('=')
            && rest.iter().any(sets_axis)
        {
            let list = self.flag.trim_start_matches("--set ");
            return usage_error(format!("{}: {}", self.flag, separate_sets(list)));
        }
        Ok(())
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

    fn apply(
        &self,
        manifest: &mut Manifest,
        size: Size,
        experiment: &str,
        is_paper: bool,
    ) -> Result<()> {
        let applied = match &self.kind {
            ChangeKind::Values(axis, values) => {
                let values = values
                    .iter()
                    .map(|text| spelling::replace_value(manifest, size, axis, text));
                let values: Vec<_> = values.collect();
                let selected = is_paper.then(|| cases::select(manifest, experiment, axis, &values));
                override_axis(manifest, size, experiment, axis, values).map(|()| {
                    if let Some(selected) = selected.flatten() {
                        cases::restore(manifest, experiment, axis, selected);
                    }
                })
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

    /// Says why the change fits no selected experiment.
    pub(crate) fn explain_unused(
        &self,
        project: &Project,
        papers: &[LoadedPaper],
        size: Size,
    ) -> String {
        let problem = match &self.kind {
            ChangeKind::Data(name) => explain_unread_dataset(papers, name, size),
            _ if self.experiment.is_some() => "no selected paper has such an experiment".to_owned(),
            ChangeKind::Values(axis, _) => explain_unused_axis(project, papers, axis, size),
            ChangeKind::Case(case) => {
                let axis = case.keys().next().map_or("", String::as_str);
                explain_unused_axis(project, papers, axis, size)
            }
        };
        format!("{}: {problem}", self.flag)
    }
}

fn explain_unread_dataset(papers: &[LoadedPaper], name: &str, size: Size) -> String {
    let known: BTreeSet<&str> = papers
        .iter()
        .flat_map(|paper| &paper.manifest.experiments)
        .flat_map(|spec| &spec.datasets)
        .map(String::as_str)
        .collect();
    if known.contains(name) {
        format!(
            "no selected experiment reads `{name}` at size {}",
            size.word()
        )
    } else {
        unknown("dataset", name, &Vec::from_iter(known))
    }
}

fn explain_unused_axis(
    project: &Project,
    papers: &[LoadedPaper],
    axis: &str,
    size: Size,
) -> String {
    if let Some(problem) = only_at_larger_size(papers, axis, size) {
        return problem;
    }

    let known: BTreeSet<&str> = papers
        .iter()
        .flat_map(|paper| &paper.manifest.experiments)
        .flat_map(ExperimentSpec::axis_names)
        .collect();
    if known.contains(axis) {
        "no experiment has such cases".to_owned()
    } else {
        unknown_axis(project, papers, axis, &known)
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

    let mut editor = ManifestEditor::new(project, original, request, changes)?;
    let mut is_touched = changes.is_empty();
    for (change, is_used) in changes.iter().zip(used) {
        change.check_values(&editor.base)?;
        let has_applied = editor.apply(project, change)?;
        *is_used |= has_applied;
        is_touched |= has_applied;
    }
    Ok(is_touched.then(|| editor.finish()))
}

/// One paper's manifest, while a request's changes are applied to it.
struct ManifestEditor<'a> {
    original: &'a LoadedPaper,
    request: &'a RunRequest,
    /// The manifest with the user's file, before any axis is changed.
    base: Manifest,
    manifest: Manifest,
    /// Whether it is neither a race nor a study.
    is_paper: bool,
    /// The datasets that the user's tables replace.
    datasets: Vec<String>,
    /// The experiment of `[own-data]`, which answers the paper's question about the user's table.
    question: Option<String>,
    /// The experiments that a change has touched.
    touched: BTreeSet<String>,
    /// The experiments that a change has touched without touching the question too.
    chosen: BTreeSet<String>,
}

impl<'a> ManifestEditor<'a> {
    /// Applies `--with`, and adds the experiment for the user's table.
    fn new(
        project: &Project,
        original: &'a LoadedPaper,
        request: &'a RunRequest,
        changes: &[ManifestChange],
    ) -> Result<Self> {
        let mut base = match &request.with {
            Some(with) => {
                let whole = if request.is_replay {
                    with.apply_to_recorded(&original.paper)?
                } else {
                    with.apply_to(project, &original.paper)?
                };
                whole.requested(&request.named_experiments(&whole))
            }
            None => original.manifest.clone(),
        };

        // A race keeps its other problems, and a study has no datasets.
        let is_paper = project.model_of(&base).is_paper();
        let mut datasets = Vec::new();
        if is_paper {
            datasets.extend(changes.iter().filter_map(ManifestChange::dataset));
        }

        let question_index = base.experiments.len();
        add_own_experiment(&mut base, &original.paper, request, &datasets);
        let question = base
            .experiments
            .get(question_index)
            .map(|spec| spec.name.clone());
        check_experiment(&base, request)?;

        let touched: BTreeSet<String> = request
            .with
            .iter()
            .flat_map(|with| with.affected_experiments(&base))
            .collect();
        Ok(Self {
            original,
            request,
            manifest: base.clone(),
            base,
            is_paper,
            datasets,
            question,
            chosen: touched.clone(),
            touched,
        })
    }

    fn reads_users_table(&self, experiment: &str) -> bool {
        self.base.experiment(experiment).is_some_and(|spec| {
            reads_any(
                &self.original.paper,
                spec,
                self.request.size,
                &self.datasets,
            )
        })
    }

    /// Applies a change to the experiments that it is meant for. Returns whether there are any.
    fn apply(&mut self, project: &Project, change: &ManifestChange) -> Result<bool> {
        let mut names = change.experiments(&self.original.paper, &self.base, self.request);
        // Beside `--data`, other values are meant for the experiments on those data.
        if change.experiment.is_none() && names.iter().any(|name| self.reads_users_table(name)) {
            names.retain(|name| self.reads_users_table(name));
        }
        if self
            .question
            .as_ref()
            .is_none_or(|question| !names.contains(question))
        {
            self.chosen.extend(names.iter().cloned());
        }

        for name in &names {
            change.check_axis(project, self.original, &self.manifest, name)?;
            change.apply(&mut self.manifest, self.request.size, name, self.is_paper)?;
            self.touched.insert(name.clone());
        }
        Ok(!names.is_empty())
    }

    /// Restricts the manifest to the touched experiments, and adapts its figures and claims to the new grids.
    fn finish(mut self) -> Manifest {
        self.focus_on_users_table();
        let Self {
            request,
            mut manifest,
            touched,
            ..
        } = self;
        let size = request.size;

        // The figures of a race, a study or a user's table are chosen by their own rules.
        if self.is_paper && request.is_sweep() && self.datasets.is_empty() {
            for spec in &mut manifest.experiments {
                if touched.contains(&spec.name) {
                    let tuned = self
                        .base
                        .tuning(&spec.name)
                        .map_or_else(Vec::new, |tuning| tuning.axes);
                    show_every_value(spec, &request.swept_axes(spec), &tuned, size);
                }
            }
        }

        judge_apart(&self.base, &mut manifest, size);
        restrict(&mut manifest, |name| {
            let is_touched = touched.is_empty() || touched.contains(name);
            is_touched && request.experiment.as_ref().is_none_or(|only| only == name)
        });
        leave_untested(&mut manifest, size);
        if !request.is_replay {
            drop_controls(&mut manifest, &self.original.paper, size);
        }
        manifest
    }

    /// Drops the cells that do not read the user's table, and the comparisons that would compete with the question.
    fn focus_on_users_table(&mut self) {
        let request = self.request;
        if self.touched.iter().any(|name| self.reads_users_table(name)) {
            let mut kept = self.touched.clone();
            kept.retain(|name| request.experiment.as_ref().is_none_or(|only| only == name));
            let users_claims = request
                .with
                .iter()
                .flat_map(|with| with.extends.claims.clone())
                .collect();
            keep_readers(
                &mut self.manifest,
                (&self.original.paper, request.size),
                &self.datasets,
                (&kept, &users_claims),
            );
        }

        if let Some(question) = &self.question {
            self.touched.retain(|name| {
                name == question
                    || self.chosen.contains(name)
                    || !is_own_comparison(&self.base, name)
            });
        }
    }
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
