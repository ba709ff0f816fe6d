//! Applies all options of a request to a paper's manifest: `--with`, then the changes of values and data, then `--tune`.

use std::collections::BTreeSet;

use anyhow::Result;
use harness_core::Paper;
use harness_core::claims::{Kind, Statistic, Test};
use harness_core::manifest::{
    ExperimentSpec, Manifest, drop_controls, judge_apart, keep_readers, leave_untested,
    own_experiment, restrict,
};

use super::change::ManifestChange;
use super::figures::show_every_value;
use super::tuning;
use crate::error::usage_error;
use crate::own_data::{own_dataset, reads_any};
use crate::request::ParsedRequest;
use crate::workspace::{LoadedPaper, Project, experiment};

/// Returns the manifest with all changes applied, restricted to the experiments that they touch; `None`
/// if they touch none. Marks the applied changes in `used`.
pub(crate) fn apply_changes(
    project: &Project,
    original: &LoadedPaper,
    request: &ParsedRequest,
    changes: &[ManifestChange],
    used: &mut [bool],
) -> Result<Option<Manifest>> {
    if changes.is_empty() && request.with.is_none() && !request.has_tuning() {
        return Ok(Some(Manifest::clone(&original.manifest)));
    }

    let mut editor = ManifestEditor::new(project, original, request, changes)?;
    let mut is_touched = changes.is_empty();
    for (change, is_used) in changes.iter().zip(&mut *used) {
        change.check_values(&editor.base)?;
        let has_applied = editor.apply(project, change)?;
        *is_used |= has_applied;
        is_touched |= has_applied;
    }
    // An unused change is an error, which explains better why there is nothing to tune.
    if request.has_tuning() && !used.contains(&false) {
        editor.tune()?;
    }
    Ok(is_touched.then(|| editor.finish()))
}

/// One paper's manifest, while a request's changes are applied to it.
struct ManifestEditor<'a> {
    original: &'a LoadedPaper,
    request: &'a ParsedRequest,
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
        request: &'a ParsedRequest,
        changes: &[ManifestChange],
    ) -> Result<Self> {
        let extended = request.extended(project, &original.paper)?;
        let mut base = extended.unwrap_or_else(|| Manifest::clone(&original.manifest));

        // A race keeps its other problems, and a study has no datasets.
        let is_paper = base.is_paper();
        let mut datasets = Vec::new();
        if is_paper {
            datasets.extend(changes.iter().filter_map(ManifestChange::dataset));
        }

        let question_index = base.experiments.len();
        add_own_experiment(project, &mut base, &original.paper, request, &datasets);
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

    /// Applies `--tune` and `--tune-on` to the requested experiment, or else to the touched ones, or else to all.
    fn tune(&mut self) -> Result<()> {
        if !self.is_paper {
            return usage_error(
                "--tune and --tune-on are only for papers; a race or a study has its own tuning",
            );
        }

        let mut specs = self.manifest.experiments.clone();
        specs.retain(|spec| match &self.request.experiment {
            Some(only) => spec.name == *only,
            None => self.touched.is_empty() || self.touched.contains(&spec.name),
        });
        if let Some(question) = &self.question
            && specs.iter().any(|spec| spec.name == *question)
        {
            return usage_error(format!(
                "--tune and --tune-on do not apply to `{question}`, which has its own tuning; select another experiment"
            ));
        }

        let paper = &self.original.paper;
        let tuned = tuning::apply(&mut self.manifest, paper, &specs, self.request)?;
        self.touched.extend(tuned);
        Ok(())
    }

    /// Restricts the manifest to the touched experiments, and adapts its figures and claims to the new grids.
    fn finish(mut self) -> Manifest {
        for name in self.experiments_with_other_settings() {
            self.manifest.drop_published_points(&name);
        }
        self.focus_on_users_table();
        let Self {
            request,
            mut manifest,
            touched,
            ..
        } = self;
        let size = request.size;

        // The figures of a race, a study or the question about a user's table are chosen by their own rules.
        if self.is_paper && request.is_sweep() && self.question.is_none() {
            for name in &touched {
                let mut specs = manifest.experiments.iter_mut();
                if let Some(spec) = specs.find(|spec| spec.name == *name) {
                    show_every_value(spec, request);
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

    /// Returns the experiments that no longer run the paper's own settings on its own data.
    fn experiments_with_other_settings(&self) -> Vec<String> {
        let is_same = |spec: &ExperimentSpec| {
            self.original
                .manifest
                .experiment(&spec.name)
                .is_some_and(|own| {
                    (&own.runs, &own.axes, &own.cases, &own.datasets, &own.tuning)
                        == (
                            &spec.runs,
                            &spec.axes,
                            &spec.cases,
                            &spec.datasets,
                            &spec.tuning,
                        )
                })
        };
        let specs = self.manifest.experiments.iter();
        let changed = specs.filter(|spec| !is_same(spec) || self.reads_users_table(&spec.name));
        changed.map(|spec| spec.name.clone()).collect()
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
    project: &Project,
    manifest: &mut Manifest,
    paper: &Paper,
    request: &ParsedRequest,
    datasets: &[String],
) {
    if own_dataset(manifest, request).is_some_and(|name| datasets.contains(&name)) {
        let extension = request.with.as_ref().map(|with| with.text.as_str());
        manifest
            .experiments
            .extend(own_experiment(paper, extension, &project.tables()));
    }
}

/// Rejects an experiment that the single requested paper does not have.
pub(crate) fn check_experiment(manifest: &Manifest, request: &ParsedRequest) -> Result<()> {
    match &request.experiment {
        Some(name) if request.papers.len() == 1 => experiment(manifest, name).map(drop),
        _ => Ok(()),
    }
}
