//! Checks `--set`, `--case` and `--data`, and applies one of them to an experiment.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use harness_core::manifest::{ExperimentSpec, Manifest, add_cases, override_axis};
use harness_core::{Paper, Size};

use super::cases;
use super::unknown::{only_at_larger_size, unknown_axis};
use crate::error::{unknown, usage_error};
use crate::own_data::{DataArgument, reads};
use crate::request::ParsedRequest;
use crate::request::axis_options::{AddedCase, AxisSet};
use crate::text::{separate_sets, split_experiment};
use crate::variant::spelling;
use crate::workspace::{LoadedPaper, Project};

/// One requested change.
pub(crate) struct ManifestChange {
    /// The option as typed, for messages.
    flag: String,
    pub(super) experiment: Option<String>,
    kind: ChangeKind,
}

enum ChangeKind {
    /// Sets an axis to these values, as typed.
    Values(String, Vec<String>),
    /// Adds a case for each combination of these values, as typed, by axis.
    Case(BTreeMap<String, Vec<String>>),
    /// Replaces the named dataset.
    Data(String),
}

impl ManifestChange {
    /// Returns the changes that a request makes to axes and datasets, unless one is malformed.
    pub(crate) fn from_request(
        request: &ParsedRequest,
        data: &[DataArgument],
    ) -> Result<Vec<Self>> {
        let sets = request.sets().map(|set| Self::of_set(set, request));
        let cases = request.cases().map(Self::of_case);
        let mut changes: Vec<Self> = sets.chain(cases).collect::<Result<_>>()?;
        changes.extend(data.iter().map(|given| Self {
            flag: format!("--data {}", given.argument),
            experiment: None,
            kind: ChangeKind::Data(given.name.clone()),
        }));
        Ok(changes)
    }

    fn of_set(set: &AxisSet, request: &ParsedRequest) -> Result<Self> {
        let AxisSet { text, name, values } = set;
        let flag = format!("--set {text}");
        if values.is_empty() || *values == [""] {
            return usage_error(format!("{flag}: expected AXIS=V1,V2"));
        }

        let is_same = |other: &&AxisSet| other.name == *name && !other.values.is_empty();
        if request.sets().filter(is_same).count() > 1 {
            return usage_error(format!(
                "{flag}: `{name}` is set twice; list the values together: {name}=V1,V2"
            ));
        }
        Ok(Self {
            flag,
            experiment: name.experiment.clone(),
            kind: ChangeKind::Values(name.axis.clone(), values.clone()),
        })
    }

    fn of_case(case: &AddedCase) -> Result<Self> {
        let flag = format!("--case {}", case.text);
        if case.values.is_empty() {
            return usage_error(format!("{flag}: expected AXIS=V,AXIS=V"));
        }
        Ok(Self {
            flag,
            experiment: case.experiment.clone(),
            kind: ChangeKind::Case(case.values.clone()),
        })
    }

    /// Returns the dataset that is replaced, if any.
    pub(super) fn dataset(&self) -> Option<String> {
        match &self.kind {
            ChangeKind::Data(name) => Some(name.clone()),
            ChangeKind::Values(..) | ChangeKind::Case(_) => None,
        }
    }

    /// Returns the experiments to change: the named one, or else all that the change fits.
    pub(super) fn experiments(
        &self,
        paper: &Paper,
        manifest: &Manifest,
        request: &ParsedRequest,
    ) -> Vec<String> {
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
                let axes = spec.case_axes();
                case.keys().all(|name| axes.contains(name.as_str()))
            }
            ChangeKind::Data(name) => {
                spec.datasets.contains(name) && reads(paper, spec, size, name)
            }
        }
    }

    /// Rejects a value that sets an axis, as in `--set a=1,b=2`. The values of a script may all have that form.
    pub(super) fn check_values(&self, manifest: &Manifest) -> Result<()> {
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
    pub(super) fn check_axis(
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

    pub(super) fn apply(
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
                    let mut specs = manifest.experiments.iter_mut();
                    if let Some(cases) = selected.flatten()
                        && let Some(spec) = specs.find(|spec| spec.name == experiment)
                    {
                        // The selected cases already hold the values of the axis.
                        spec.axes.remove(axis);
                        spec.cases = cases;
                    }
                })
            }
            ChangeKind::Case(case) => {
                let mut given = Vec::new();
                for (axis, texts) in case {
                    let value = |text: &String| spelling::add_value(manifest, size, axis, text);
                    given.push((axis.as_str(), texts.iter().map(value).collect()));
                }
                add_cases(manifest, experiment, &given)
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
