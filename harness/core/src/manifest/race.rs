//! Reads `[race]`.

use toml::de::DeTable;

use super::experiment::{ExperimentDraft, named};
use super::keys::{ECONOMY, RACE};
use super::reader::Node;
use crate::model::{Economy, Race};

/// Returns whether a manifest has `[race]`, without validating it.
pub fn declares_race(text: &str) -> bool {
    // Most manifests can be ruled out without parsing.
    text.contains(Race::LEADERBOARD)
        && DeTable::parse_recoverable(text)
            .0
            .get_ref()
            .contains_key("race")
}

pub(super) fn read(node: Node<'_>, experiments: &[ExperimentDraft<'_>]) -> Option<Race> {
    let table = node.table(&RACE)?;
    let reference = Some(table.line("reference")).filter(|name| !name.is_empty());

    let axes = ["method", "problem", "budget", "trials"];
    require_experiment(node, experiments, Race::LEADERBOARD, &axes);
    if reference.is_some() {
        let axes = ["problem", "budget", "factor"];
        require_experiment(node, experiments, Race::REFERENCE, &axes);
    }

    Some(Race {
        problems: table.text("problems"),
        template: table.text("template"),
        accepts: table.names("accepts"),
        reference,
        is_recorded: table.flag("is-recorded"),
        own_problem: table.get("own-problem").and_then(economy),
        scope: table.text("scope"),
        resolution_percent: table
            .integer("resolution-percent", 1, 1000)
            .map(|percent| percent as u32),
        handicapped: table.names("handicapped"),
        optional_datasets: Vec::new(),
    })
}

fn require_experiment(
    race: Node<'_>,
    experiments: &[ExperimentDraft<'_>],
    name: &str,
    axes: &[&str],
) {
    let declared_axes = named(experiments, name)
        .map(|draft| draft.spec.axis_names())
        .unwrap_or_default();
    if !axes.iter().all(|axis| declared_axes.contains(axis)) {
        let axes = axes.join("`, `");
        race.problem(format!(
            "this race needs an experiment `{name}` with the axes `{axes}`"
        ));
    }
}

/// Reads `own-problem`.
fn economy(node: Node<'_>) -> Option<Economy> {
    let table = node.table(&ECONOMY)?;
    Some(Economy {
        trials: table.integer("trials", 1, 1000)? as u32,
        replicates: table.integer("replicates", 2, 1000)? as u32,
    })
}
