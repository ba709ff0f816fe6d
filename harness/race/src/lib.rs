//! The leaderboard of a race, with its page, figures and LaTeX.
//!
//! A race's report keeps a row for every run, and everything here is
//! computed from those rows. So a report can be rendered again without running anything, even after the
//! race has gained a baseline or a problem. [`RaceReport`] supplies these parts to `harness-report`, and
//! [`entries`] adds a user's methods to a race.

mod answers;
mod bars;
mod cells;
mod changes;
mod chart;
mod citation;
mod collect;
mod comparison;
mod edges;
pub mod entries;
mod figures;
mod frames;
mod latex;
mod leaderboard;
mod page;
mod report;
mod resolution;
mod runs;
mod speedup;
mod standing;
mod tables;
mod tuning;
mod variance;
mod warnings;

use harness_core::manifest::Manifest;
use harness_race_core::Race;
use kit_race::names;

pub use self::changes::{ScoreChange, ScoreChanges, score_differences};
pub use self::comparison::{Comparison, Lead};
pub use self::figures::{CurvePoint, curves};
pub use self::leaderboard::Leaderboard;
pub use self::report::RaceReport;
pub use self::speedup::Speedup;
pub use self::standing::{ProblemStanding, Standing, StepTime, StepTimes};
pub use self::tuning::{settings, trials};

/// The name of the experiment that ranks the methods.
pub const EXPERIMENT: &str = Race::LEADERBOARD;

/// The report's table with one row per run and scalar.
const RUNS: &str = "leaderboard-runs";

/// The start of a scalar in that table whose name holds an entry's name, if its id cannot.
const NAME: &str = "name:";

/// The same table for the reference baseline at other budgets.
const REFERENCE_RUNS: &str = "reference-runs";

/// The same tables for the experiments `recipes` and `recipes-reference`, which measure a race's resolution.
const RECIPE_RUNS: &str = "recipes-runs";
const RECIPES_REFERENCE_RUNS: &str = "recipes-reference-runs";

/// Returns whether a race has experiments that test how far its leaderboard can be trusted.
fn has_checks(manifest: &Manifest) -> bool {
    manifest
        .experiments
        .iter()
        .any(|spec| ![EXPERIMENT, Race::REFERENCE].contains(&spec.name.as_str()))
}

/// Returns the id of the claim that entry number `index` beats every baseline.
fn entry_claim(index: usize) -> String {
    format!("E{}", index + 1)
}

/// Returns whether a claim has an id that [`entry_claim`] gives.
fn is_entry_claim(id: &str) -> bool {
    let number = id.strip_prefix('E');
    number.is_some_and(|number| number.parse::<usize>().is_ok())
}

/// Returns the name by which users know an axis value: an entry's id without its digest.
fn short_name<'a>(manifest: &'a Manifest, value: &'a str) -> &'a str {
    if names::is_entry(value) {
        display_name(manifest, value)
    } else {
        value
    }
}

fn display_name<'a>(manifest: &'a Manifest, value: &'a str) -> &'a str {
    let given = manifest.names.get(value);
    given.map_or_else(|| names::short_name(value), String::as_str)
}

/// Returns the unit of the budget.
fn unit(manifest: &Manifest) -> &str {
    manifest.units.get("budget").map_or("units", String::as_str)
}
