//! Adapts `[targets]` to a study.

use harness_core::manifest::Target;
use harness_core::manifest::plugin::Node;

use crate::model::{Field, StepLine, Study};

/// Returns the fields under which a study shows its targets.
pub(super) fn fields(file: Node<'_>) -> Vec<Field> {
    let table = file.get("targets").filter(|node| node.value.is_table());
    let entries = table.into_iter().flat_map(|node| node.entries("targets"));
    let field = |node: Node<'_>| Field {
        name: node.key.to_owned(),
        column: node.key.to_owned(),
        is_target: true,
        ..Field::default()
    };
    entries.map(field).collect()
}

/// Replaces a target's columns by the names of their metrics, and its unit by that of the study's steps.
pub(super) fn adapt(study: &Study, mut target: Target) -> Result<Target, &'static str> {
    if let (None, Some(step)) = (&target.cost, &study.step) {
        target.unit = unit_of(step);
    }
    for name in std::iter::once(&mut target.metric).chain(&mut target.cost) {
        if let Some(field) = study.metrics.iter().find(|field| field.column == *name) {
            name.clone_from(&field.name);
        }
    }
    obstacle(study, &target).map_or(Ok(target), Err)
}

/// Returns what a column of steps counts, as it appears after a number.
fn unit_of(step: &str) -> String {
    let lower = step.to_lowercase();
    match lower.trim_end_matches('s') {
        noun @ ("step" | "epoch" | "iteration" | "round") => format!("{noun}s"),
        noun if noun.ends_with("time") => step.to_owned(),
        _ => format!("{}s", step.trim_end_matches('s')),
    }
}

/// Explains why a study cannot have a target.
fn obstacle(study: &Study, target: &Target) -> Option<&'static str> {
    let marks_step = study.patterns.iter().any(|it| it.contains("{step}"));
    if study.step.is_none() && !marks_step {
        Some("a target needs the counter of steps; name it in [study], as in `step = \"epoch\"`")
    } else if study.step_lines.get(&target.column) == Some(&StepLine::None) {
        Some(
            "a target needs the counter of steps, which `step-line = \"none\"` ignores; remove that key",
        )
    } else if study.has_ranked_steps && target.cost.is_none() {
        Some(
            "the table's steps are fractional or negative; list a column that counts the work in `metrics`, and name it as the target's `cost`",
        )
    } else if study.tasks.is_some() {
        Some(
            "a target has one level, so it cannot span `tasks`; remove `tasks`, keep its column in `axes`, and select one task in each claim with `where`",
        )
    } else {
        None
    }
}
