//! The text that the page of a race with a user's entries shows in place of the race's own.

use harness_core::manifest::Manifest;
use harness_race_core::Race;
use harness_report::code;
use kit_race::names::METRIC;

use super::entrants::{Entrant, Entrants};

/// Replaces a race's summary, which describes its own problems and search.
const WORKLOAD_RULES: &str = "Each method trains the model for a fixed number of gradients. It is tuned on one half of the \
    validation data and scored on the other. The search scans the decades of the learning rate, which counts as one \
    trial, and then varies the other settings and refines the rate. The baselines warm up for a tenth of the steps \
    and then decay linearly to 0, except schedule-free AdamW and strong Adam. A workload's own recipe runs as it is, without tuning.";

/// Describes a user's problem in place of the race's own problems.
pub(super) fn describe_problem(manifest: &mut Manifest, race: &mut Race, problem: &Entrant) {
    manifest.paper.title = format!("Race “{}” on {}", manifest.paper.slug, problem.name);
    if let Some(name) = &problem.metric {
        manifest.names.insert(METRIC.to_owned(), name.clone());
    }
    for spec in &mut manifest.experiments {
        if problem.has_recipe && spec.name == Race::REFERENCE {
            "How well does your recipe do with fewer or more steps?".clone_into(&mut spec.question);
        }
    }

    race.scope.clear();
    race.problems = format!("The problem is {}.", code(&problem.name));
    if problem.is_workload {
        WORKLOAD_RULES.clone_into(&mut manifest.paper.summary);
    } else {
        race.problems.push_str(
            " Its scale is unknown, so every method first runs a short range test, which moves its \
             step-size range to the best of 15 decades.",
        );
    }
}

/// Replaces the analyses of the race's own results by notes on this run. `has_checks` says that the race has
/// further experiments, which were left out.
pub(super) fn replace_analyses(
    entrants: &Entrants,
    manifest: &mut Manifest,
    data: &[String],
    has_checks: bool,
) {
    let notes: Vec<String> = data
        .iter()
        .map(|option| format!("Replaced data: {}.", code(option)))
        .chain(entrants.all().filter_map(describe_environment))
        .chain(entrants.warnings.iter().cloned())
        .collect();

    let slug = &manifest.paper.slug;
    for spec in &mut manifest.experiments {
        spec.analysis = if spec.name == Race::LEADERBOARD {
            notes.join("\n\n")
        } else if has_checks {
            format!("The race's own page has the checks of its ranking: `reproduce open {slug}`.")
        } else {
            String::new()
        };
    }
}

fn describe_environment(entrant: &Entrant) -> Option<String> {
    let versions = entrant.versions.iter();
    let versions = versions.map(|(name, version)| code(&format!("{name} {version}")));
    let text = format!(
        "{} ran with {}. Its results repeat with these versions on the same kind of processor. {}",
        code(&entrant.name),
        versions.reduce(|list, next| format!("{list}, {next}"))?,
        entrant.note
    );
    Some(text.trim_end().to_owned())
}
