//! Reads `[race]`.

use harness_core::manifest::keys::Form;
use harness_core::manifest::plugin::{Draft, Node};
use harness_core::manifest::{Manifest, Plugin};

use crate::keys::{ECONOMY, RACE};
use crate::model::{Economy, Race, RaceManifest as _};

/// The reader of `[race]`.
#[derive(Clone, Copy, Debug)]
pub struct RacePlugin;

impl Plugin for RacePlugin {
    fn key(&self) -> &'static str {
        Race::KEY
    }

    fn form(&self) -> &'static Form {
        &RACE
    }

    fn complete(&self, draft: &mut Draft<'_>) {
        if let Some(race) = read(draft.node.child(Race::KEY), draft)
            && draft.manifest.table.is_none()
        {
            draft.manifest.set_race(race);
        }
    }

    /// The named runs of early releases store a race's manifest without `[race]`.
    fn adopt(&self, manifest: &mut Manifest) {
        if manifest.table.is_none() && manifest.paper.topic == "Races" {
            manifest.set_race(Race::default());
        }
    }
}

fn read(node: Node<'_>, draft: &Draft<'_>) -> Option<Race> {
    let table = node.table(&RACE)?;
    let reference = Some(table.line("reference")).filter(|name| !name.is_empty());

    let axes = ["method", "problem", "budget", "trials"];
    require_experiment(node, draft, Race::LEADERBOARD, &axes);
    if reference.is_some() {
        let axes = ["problem", "budget", "factor"];
        require_experiment(node, draft, Race::REFERENCE, &axes);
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
    })
}

fn require_experiment(race: Node<'_>, draft: &Draft<'_>, name: &str, axes: &[&str]) {
    let declared_axes = draft
        .experiment(name)
        .map(|experiment| experiment.spec.axis_names())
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
