//! Reads `[race]`.

use toml::de::{DeTable, DeValue};

use super::experiment::ExperimentDraft;
use super::keys::{ECONOMY, RACE};
use super::reader::Node;
use crate::model::{Economy, Race};

/// Returns whether [`Manifest::race`](super::Manifest::race) finds a race in this text, without validating it.
pub fn declares_race(text: &str) -> bool {
    // Most manifests can be ruled out without parsing.
    if !text.contains(Race::LEADERBOARD) {
        return false;
    }
    let document = DeTable::parse_recoverable(text).0.into_inner();
    let has = |table: &DeValue<'_>, key: &str, expected: &str| {
        table.get(key).and_then(|value| value.get_ref().as_str()) == Some(expected)
    };
    let experiments = document.get("experiment");
    let has_only_leaderboard = experiments
        .and_then(|list| list.get_ref().as_array())
        .is_some_and(|list| list.len() == 1 && has(list[0].get_ref(), "name", Race::LEADERBOARD));
    let paper = document.get("paper");
    let has_topic = paper.is_some_and(|paper| has(paper.get_ref(), "topic", Race::TOPIC));
    document.contains_key("race") || has_topic && has_only_leaderboard
}

pub(super) fn read(node: Node<'_>, experiments: &[ExperimentDraft<'_>]) -> Option<Race> {
    let table = node.table(&RACE)?;
    let reference = Some(table.line("reference")).filter(|name| !name.is_empty());
    let require = |name: &str, axes: &[&str]| {
        let found = experiments.iter().find(|draft| draft.spec.name == name);
        let names = found.map(|draft| draft.spec.axis_names());
        if !names.is_some_and(|names| axes.iter().all(|axis| names.contains(axis))) {
            let axes = axes.join("`, `");
            node.problem(format!(
                "this race needs an experiment `{name}` with the axes `{axes}`"
            ));
        }
    };
    require(
        Race::LEADERBOARD,
        &["method", "problem", "budget", "trials"],
    );
    if reference.is_some() {
        require(Race::REFERENCE, &["problem", "budget", "factor"]);
    }
    let economy = table
        .get("own-problem")
        .and_then(|node| node.table(&ECONOMY));
    let own_problem = economy.and_then(|table| {
        let count = |key, least| Some(table.get(key)?.integer(least, 1000)? as u32);
        Some(Economy {
            trials: count("trials", 1)?,
            replicates: count("replicates", 2)?,
        })
    });
    Some(Race {
        problems: table.text("problems"),
        template: table.text("template"),
        accepts: table.names("accepts"),
        reference,
        is_recorded: table.get("is-recorded").and_then(Node::flag) == Some(true),
        own_problem,
        scope: table.text("scope"),
        resolution_percent: table
            .get("resolution-percent")
            .and_then(|node| Some(node.integer(1, 1000)? as u32)),
        handicapped: table.names("handicapped"),
        optional_datasets: Vec::new(),
    })
}
