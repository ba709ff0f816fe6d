//! The leaderboard of a race, and its page.
//!
//! [`Manifest::race`] defines what a race is. Its report keeps a row for every run, and everything here is
//! computed from those rows. So a report can be rendered again without running anything, even after the
//! race has gained a baseline or a problem.

mod answers;
mod changes;
mod chart;
mod citation;
mod collect;
mod comparison;
mod figures;
pub(crate) mod frames;
mod leaderboard;
mod page;
mod resolution;
mod runs;
mod speedup;
mod standing;
mod tables;
mod tuning;
mod variance;
mod warnings;

use harness_core::manifest::{Manifest, Race};
use kit_race::names;

pub use self::changes::{ScoreChange, ScoreChanges};
pub(crate) use self::chart::{CHART, chart};
pub(crate) use self::citation::{about, bibtex, made_by};
pub(crate) use self::collect::collect;
pub use self::comparison::{Comparison, Lead};
pub(crate) use self::figures::figures;
pub use self::figures::{CurvePoint, curves};
pub use self::leaderboard::{Leaderboard, entry_claim};
pub(crate) use self::page::view;
pub use self::speedup::Speedup;
pub use self::standing::{ProblemStanding, Standing, StepTime, StepTimes};
pub(crate) use self::tables::{TextTable, tables};
pub use self::tuning::{settings, trials};
use crate::page::text::list;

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

/// The report's table with the settings and the loss of every tuning trial.
pub(crate) const TRIALS: &str = "leaderboard-trials";

/// The figures that are drawn from these tables, and so have no CSV file of their own.
pub(crate) const DERIVED_FIGURES: [&str; 3] = [CHART, "leaderboard-profile", "leaderboard-tuning"];

/// Returns whether a manifest describes a race.
pub fn is_race(manifest: &Manifest) -> bool {
    manifest.race().is_some()
}

/// Returns whether a race has experiments that test how far its leaderboard can be trusted.
pub(crate) fn has_checks(manifest: &Manifest) -> bool {
    manifest
        .experiments
        .iter()
        .any(|spec| ![EXPERIMENT, Race::REFERENCE].contains(&spec.name.as_str()))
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
