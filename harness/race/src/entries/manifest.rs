//! Enters a user's methods and problem in a race's manifest.

use harness_core::manifest::{
    At, Claim, Combine, Comparison, Criterion, Estimand, Manifest, Reading, Selection, Statistic,
    Test, override_axis, prune_references, restrict,
};
use harness_core::{Axes, Size, Value};
use harness_race_core::{Race, RaceManifest as _};
use kit_race::names::{RECIPE, SCORE};

use super::entrants::{Entrant, Entrants};
use super::prose::{describe_problem, replace_analyses};
use crate::entry_claim;

impl Entrants {
    /// Adds the entrants to a race's leaderboard, and replaces the race's claims by one for each method:
    /// that it beats every baseline. `data` holds the `--data` options.
    pub fn enter(
        &self,
        manifest: &mut Manifest,
        size: Size,
        data: &[String],
    ) -> Result<(), String> {
        let Some(mut settings) = manifest.race().cloned() else {
            return Err(format!("`{}` is not a race", manifest.paper.slug));
        };

        let chosen = self.baselines.clone();
        let mut baselines = chosen.unwrap_or_else(|| baselines(manifest, size));
        let has_recipe = self.problem.as_ref().is_some_and(|it| it.has_recipe);
        if has_recipe && let Some(reference) = &mut settings.reference {
            RECIPE.clone_into(reference);
            baselines.retain(|id| id != RECIPE);
            baselines.insert(0, RECIPE.to_owned());
            manifest.names.insert(RECIPE.into(), "your recipe".into());
        }

        let reference = settings.reference.as_ref();
        let has_speedups =
            !self.skips_speedups && reference.is_none_or(|id| baselines.contains(id));
        // The other experiments check the ranking of the race's own methods.
        let is_check = |name: &str| name != Race::LEADERBOARD && name != Race::REFERENCE;
        let has_checks = manifest.experiments.iter().any(|spec| is_check(&spec.name));
        manifest.claims.clear();
        restrict(manifest, |name| {
            name == Race::LEADERBOARD || has_speedups && name == Race::REFERENCE
        });
        prune_references(manifest);

        let ids = self.methods.iter().map(|method| &method.id);
        let methods = baselines.iter().chain(ids).map(|id| id.as_str().into());
        set_axis(manifest, size, "method", &methods.collect::<Vec<_>>())?;
        self.add_names(manifest);
        if let Some(problem) = &self.problem {
            replace_problems(manifest, size, settings, problem)?;
        }

        manifest.claims = self.claims(&baselines);
        replace_analyses(self, manifest, data, has_checks);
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
        let mut under_test: Vec<_> = self.methods.iter().map(|it| (&it.id, &it.name)).collect();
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
}

/// Returns the ids of a race's own methods.
pub fn baselines(manifest: &Manifest, size: Size) -> Vec<String> {
    let leaderboard = manifest.experiment(Race::LEADERBOARD).into_iter();
    let methods = leaderboard.flat_map(|spec| spec.axis_values("method", size));
    methods.map(|method| method.to_string()).collect()
}

/// Sets an axis in every experiment that has it.
fn set_axis(
    manifest: &mut Manifest,
    size: Size,
    axis: &str,
    values: &[Value],
) -> Result<(), String> {
    let specs = manifest.experiments.iter();
    let specs = specs.filter(|spec| spec.axis_names().contains(&axis));
    let names: Vec<String> = specs.map(|spec| spec.name.clone()).collect();
    for name in names {
        override_axis(manifest, size, &name, axis, values.to_vec())?;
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
                metric: SCORE.to_owned(),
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
) -> Result<(), String> {
    set_axis(manifest, size, "problem", &[problem.id.as_str().into()])?;
    if !problem.budgets.is_empty() {
        let budgets = problem.budgets.iter().map(|budget| (*budget as i64).into());
        set_axis(manifest, size, "budget", &budgets.collect::<Vec<_>>())?;
    }

    for spec in &mut manifest.experiments {
        spec.datasets.clear();
        spec.later.clear();
    }
    race.handicapped.clear();

    if size == Size::Quick
        && let Some(economy) = race.own_problem
    {
        let trials = i64::from(economy.trials);
        set_axis(manifest, size, "trials", &[trials.into()])?;
        manifest.remove_looks();
        for spec in &mut manifest.experiments {
            spec.replicates.set(size, economy.replicates);
        }
    }

    describe_problem(manifest, &mut race, problem);
    manifest.set_race(race);
    Ok(())
}
