//! A user's methods and problem as data, and their place in a race's manifest.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Result;
use harness_core::manifest::{
    At, Claim, Combine, Comparison, Criterion, Estimand, Manifest, Model, Race, Reading, Selection,
    Statistic, Test, override_axis,
};
use harness_core::{Axes, Size, Value};
use harness_report::code;
use harness_report::race::entry_claim;
use kit_race::entry::Launch;
use kit_race::{Entry, names};
use serde::{Deserialize, Serialize};

use crate::error::usage_error;
use crate::project::{LoadedPaper, Project};
use crate::reports::inputs::with_digest;
use crate::request::restriction::{prune_references, restrict};

/// Replaces a race's summary, which describes its own problems and search.
const WORKLOAD_RULES: &str = "Each method trains the model for a fixed number of gradients. It is tuned on one half of the \
    validation data and scored on the other. The search scans the decades of the learning rate, which counts as one \
    trial, and then varies the other settings and refines the rate. The baselines warm up for a tenth of the steps \
    and then decay linearly to 0, except schedule-free AdamW and strong Adam. A workload's own recipe runs as it is, without tuning.";

/// The seconds of one run: a fixed part, and a part for each step.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Cost {
    pub(crate) fixed: f64,
    pub(crate) per_step: f64,
}

/// A user's methods and problem. They are recorded with the run, so that `export`, `clean --stale` and
/// cluster jobs see the same cells without the files.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Entrants {
    /// The methods, in the order of the command line.
    pub methods: Vec<Entrant>,
    /// The problem that replaces the race's own.
    pub problem: Option<Entrant>,
    /// The command that repeats the race, which its report shows.
    pub command: String,
    /// The baselines that run; `None` for all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub baselines: Option<Vec<String>>,
    /// Whether the runs that only measure speed-ups are left out.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub skips_speedups: bool,
    /// Notes from the preparation of the race, such as a baseline that cannot run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The digests of the entries' local files at the start, by path.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) files: BTreeMap<String, String>,
    /// The measured costs of runs, by the id of their method or problem.
    #[serde(skip)]
    pub(crate) costs: BTreeMap<String, Cost>,
    /// The method of the cells that have no axis `method`.
    #[serde(skip)]
    pub(crate) reference: Option<String>,
}

/// One user's method or problem.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Entrant {
    /// The axis value, `NAME+DIGEST`.
    pub id: String,
    /// The name in the leaderboard.
    pub name: String,
    /// How to start it, from any folder.
    pub launch: Launch,
    /// The fingerprint of its behaviour, which the digest covers.
    pub fingerprint: String,
    /// The versions of Python and of the imported packages.
    pub versions: BTreeMap<String, String>,
    /// A problem's own budgets; empty for those of the race.
    pub budgets: Vec<u64>,
    /// Whether it is a PyTorch model that trains in its own process.
    pub is_workload: bool,
    /// A remark for the report; may be empty.
    pub note: String,
    /// Whether a workload defines its current recipe, which becomes the reference.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_recipe: bool,
    /// The name of a workload's own metric.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metric: Option<String>,
}

impl Entrant {
    pub(crate) fn new(entry: &Entry, name: String) -> Self {
        Self {
            id: entry.id().to_owned(),
            name,
            launch: entry.launch().absolute(),
            fingerprint: String::new(),
            versions: entry.declaration().versions.clone(),
            budgets: entry.declaration().budgets.clone(),
            is_workload: entry.traits().is_workload,
            note: entry.traits().note.clone(),
            has_recipe: entry.traits().has_recipe,
            metric: entry.traits().metric.clone(),
        }
    }

    /// Describes its environment, for the report.
    fn describe(&self) -> Option<String> {
        if self.versions.is_empty() {
            return None;
        }

        let versions: Vec<String> = self
            .versions
            .iter()
            .map(|(name, version)| code(&format!("{name} {version}")))
            .collect();
        let text = format!(
            "{} ran with {}. Its results repeat with these versions on the same kind of processor. {}",
            code(&self.name),
            versions.join(", "),
            self.note
        );
        Some(text.trim_end().to_owned())
    }
}

impl Entrants {
    pub(crate) fn all(&self) -> impl Iterator<Item = &Entrant> {
        self.methods.iter().chain(&self.problem)
    }

    pub(crate) fn warn(&mut self, project: &Project, warning: String) {
        project.warn(&warning);
        self.warnings.push(warning);
    }

    /// Records the digests of an entry's file and of those that it imports. On a cluster, the job that writes the
    /// report loads no entry.
    pub(crate) fn record_files(&mut self, entry: &Entry) {
        let current = std::env::current_dir().unwrap_or_default();
        let imported = entry.traits().files.keys().map(Path::new);
        for path in imported.chain([entry.file()]) {
            // A report names no folder of this machine.
            if let Ok(relative) = current.join(path).strip_prefix(&current) {
                self.files
                    .extend(with_digest(relative.display().to_string()));
            }
        }
    }

    /// Adds the entrants to a race's leaderboard, and replaces the race's claims by one for each method:
    /// that it beats every baseline. `data` holds the `--data` options.
    pub(crate) fn enter(&self, race: &mut LoadedPaper, size: Size, data: &[String]) -> Result<()> {
        let manifest = &mut race.manifest;
        let Some(mut settings) = Model::new(manifest).race().cloned() else {
            return usage_error(format!("`{}` is not a race", race.paper.slug));
        };

        let mut baselines = self
            .baselines
            .clone()
            .unwrap_or_else(|| baselines(manifest, size));
        if settings.reference.is_some()
            && self
                .problem
                .as_ref()
                .is_some_and(|problem| problem.has_recipe)
        {
            baselines.retain(|id| id != names::RECIPE);
            baselines.insert(0, names::RECIPE.to_owned());
            settings.reference = Some(names::RECIPE.to_owned());
            manifest
                .names
                .insert(names::RECIPE.to_owned(), "your recipe".to_owned());
        }

        let has_speedups = !self.skips_speedups
            && settings
                .reference
                .as_ref()
                .is_none_or(|id| baselines.contains(id));
        let has_checks = manifest.experiments.len() > 2;
        manifest.claims.clear();
        restrict(manifest, |name| {
            name == Race::LEADERBOARD || has_speedups && name == Race::REFERENCE
        });
        prune_references(manifest);

        let ids = self.methods.iter().map(|method| &method.id);
        let methods = baselines.iter().chain(ids).map(|id| id.as_str().into());
        set_axis(manifest, size, "method", methods.collect())?;
        self.add_names(manifest);
        if let Some(problem) = &self.problem {
            replace_problems(manifest, size, settings, problem)?;
        }

        manifest.claims = self.claims(&baselines);
        self.replace_analyses(race, data, has_checks);
        Ok(())
    }

    fn add_names(&self, manifest: &mut Manifest) {
        for Entrant { id, name, .. } in self.all() {
            // A class may have the display name of a baseline.
            for other in manifest.names.values_mut().filter(|other| *other == name) {
                other.push_str(" (built-in)");
            }
            manifest.names.insert(id.clone(), name.clone());
        }
    }

    /// Returns a claim for each method, that it beats every baseline.
    fn claims(&self, baselines: &[String]) -> Vec<Claim> {
        let mut under_test: Vec<_> = self
            .methods
            .iter()
            .map(|method| (&method.id, &method.name))
            .collect();
        // The order of the files must not change the claims' ids.
        under_test.sort_by_key(|(_, name)| *name);
        if under_test.is_empty() {
            // The question is then which baseline is best.
            under_test.extend(baselines.iter().zip(baselines));
        }

        let mut claims = Vec::new();
        for (index, (id, name)) in under_test.into_iter().enumerate() {
            let others = baselines.iter().filter(|baseline| *baseline != id);
            claims.push(Claim {
                id: entry_claim(index),
                says: format!(
                    "With equal tuning, {name} reaches a higher mean score than every baseline."
                ),
                tests: others.map(|baseline| lead(id, baseline)).collect(),
                ..Claim::default()
            });
        }
        claims.retain(|claim| !claim.tests.is_empty());
        claims
    }

    /// Replaces the analyses of the race's own results by notes on this run. `has_checks` says that the race has
    /// further experiments, which were left out.
    fn replace_analyses(&self, race: &mut LoadedPaper, data: &[String], has_checks: bool) {
        let notes: Vec<String> = data
            .iter()
            .map(|option| format!("Replaced data: {}.", code(option)))
            .chain(self.all().filter_map(Entrant::describe))
            .chain(self.warnings.iter().cloned())
            .collect();

        for spec in &mut race.manifest.experiments {
            spec.analysis = if spec.name == Race::LEADERBOARD {
                notes.join("\n\n")
            } else if has_checks {
                let slug = race.paper.slug;
                format!(
                    "The race's own page has the checks of its ranking: `reproduce open {slug}`."
                )
            } else {
                String::new()
            };
        }
    }
}

/// Returns the ids of a race's own methods.
pub(crate) fn baselines(manifest: &Manifest, size: Size) -> Vec<String> {
    manifest
        .experiment(Race::LEADERBOARD)
        .into_iter()
        .flat_map(|spec| spec.axis_values("method", size))
        .map(|method| method.to_string())
        .collect()
}

/// Sets an axis in every experiment that has it.
fn set_axis(manifest: &mut Manifest, size: Size, axis: &str, values: Vec<Value>) -> Result<()> {
    let names: Vec<String> = manifest
        .experiments
        .iter()
        .filter(|spec| spec.axis_names().contains(&axis))
        .map(|spec| spec.name.clone())
        .collect();
    for (name, values) in names.iter().zip(std::iter::repeat_n(values, names.len())) {
        override_axis(manifest, size, name, axis, values).or_else(usage_error)?;
    }
    Ok(())
}

/// Returns the test that a method's score, averaged over problems and budgets, exceeds a baseline's.
fn lead(method: &str, baseline: &str) -> Test {
    let with_method = |id: &str| Axes::new().with("method", id);
    Test {
        name: format!("lead over {baseline}"),
        experiment: Race::LEADERBOARD.to_owned(),
        select: Selection::default(),
        each: Vec::new(),
        statistic: Statistic::Compare {
            reading: Reading {
                metric: names::SCORE.to_owned(),
                at: At::Last,
                combine: Combine::Mean,
            },
            numerator: with_method(method),
            denominators: vec![with_method(baseline)],
            larger_is_better: true,
            comparison: Comparison::Difference,
        },
        criterion: Criterion {
            low: 0.0,
            open: true,
            ..Criterion::ALL
        },
        estimand: Estimand::Mean,
        uncontrolled: None,
        measured: None,
    }
}

/// Replaces the race's problems with the user's, in the axes and in the description.
fn replace_problems(
    manifest: &mut Manifest,
    size: Size,
    mut race: Race,
    problem: &Entrant,
) -> Result<()> {
    set_axis(manifest, size, "problem", vec![problem.id.as_str().into()])?;
    if !problem.budgets.is_empty() {
        let budgets = problem.budgets.iter().map(|budget| (*budget as i64).into());
        set_axis(manifest, size, "budget", budgets.collect())?;
    }

    for spec in &mut manifest.experiments {
        spec.datasets.clear();
        spec.later.clear();
        if problem.has_recipe && spec.name == Race::REFERENCE {
            "How well does your recipe do with fewer or more steps?".clone_into(&mut spec.question);
        }
    }

    manifest.paper.title = format!("Race “{}” on {}", manifest.paper.slug, problem.name);
    if let Some(name) = &problem.metric {
        manifest
            .names
            .insert(names::METRIC.to_owned(), name.clone());
    }
    race.problems = format!("The problem is {}.", code(&problem.name));
    race.scope.clear();
    race.handicapped.clear();

    if size == Size::Quick
        && let Some(economy) = race.own_problem
    {
        let trials = i64::from(economy.trials);
        set_axis(manifest, size, "trials", vec![trials.into()])?;
        manifest.remove_looks();
        for spec in &mut manifest.experiments {
            spec.replicates.set(size, economy.replicates);
        }
    }

    if problem.is_workload {
        WORKLOAD_RULES.clone_into(&mut manifest.paper.summary);
    } else {
        race.problems.push_str(
            " Its scale is unknown, so every method first runs a short range test, which moves its \
             step-size range to the best of 15 decades.",
        );
    }
    manifest.edit(|_, annotations| annotations.race = Some(race));
    Ok(())
}
