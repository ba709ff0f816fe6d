//! Reads the keys that say how a study's runs are scored: `at`, `tune-on` and `confirm`.

use harness_core::diagnostics::Problem;
use harness_core::manifest::keys::CLAIM_AT;
use harness_core::manifest::plugin::{MAX_REPLICATES, Node, Table, forbid, is_checkpoint};
use harness_core::statistics::best::MIN_RUNS;

use crate::model::{Checkpoint, Field, Scoring, Study, StudyRules};

/// Reads the defaults in `[study]`.
pub(super) fn defaults(table: &Table<'_>, metrics: &[Field]) -> Scoring {
    if let Some(at) = table.get("at").filter(|node| !is_checkpoint(*node)) {
        let note = "such as { best = \"val_loss\" } or { last = 5 }";
        at.reject("a study's `at` needs `best` or `last`", note);
    }

    let mut defaults = scoring(table, metrics, Scoring::default());
    // A claim with its own `at` still tunes on the validation metric.
    defaults.tune_on = defaults.tuning_metric("").cloned();
    defaults
}

/// Reads how a claim scores and tunes its runs.
pub(super) fn rules(table: &Table<'_>, study: &Study) -> StudyRules {
    let metrics = [&study.metrics[..], &study.targets].concat();
    let scoring = scoring(table, &metrics, study.scoring.clone());
    let tuned = table.items("tune");
    let tuned = tuned
        .iter()
        .filter_map(|item| find(&study.axes, item.child("name").value.as_str()?))
        .map(|axis| axis.name.clone());
    let rules = StudyRules {
        scoring,
        tuned: tuned.collect(),
        confirm: table.get("confirm").and_then(confirm),
        scale: None,
    };

    if study.is_imported() {
        forbid(
            table.node,
            &["confirm"],
            "needs a `command` to run new seeds",
        );
        if study.step.is_none() {
            let reason = "needs a column of steps; name it with `step` in [study]";
            forbid(table.node.child("at"), &["step"], reason);
        }
    }
    rules
}

fn confirm(node: Node<'_>) -> Option<u32> {
    let seeds = node.integer(0, MAX_REPLICATES)? as u32;
    if (1..MIN_RUNS as u32).contains(&seeds) {
        node.problem(format!("`confirm` needs at least {MIN_RUNS} seeds, or 0"));
    }
    Some(seeds)
}

fn scoring(table: &Table<'_>, metrics: &[Field], mut scoring: Scoring) -> Scoring {
    if let Some(at) = table.get("at") {
        scoring.checkpoint = if is_checkpoint(at) {
            checkpoint(at, metrics)
        } else {
            None
        };
    }
    if let Some(node) = table.get("tune-on") {
        scoring.tune_on = metric(node, metrics);
    }
    scoring
}

fn checkpoint(at: Node<'_>, metrics: &[Field]) -> Option<Checkpoint> {
    let table = at.table(&CLAIM_AT)?;
    if at.value.as_table()?.len() > 1 {
        at.problem("`at` must have exactly one key");
    }
    match table.get("best") {
        Some(node) => {
            let field = metric(node, metrics)?;
            if field.is_target {
                node.problem("a target has no best step; name the metric that it reads");
            }
            Some(Checkpoint::Best(field))
        }
        None => Some(Checkpoint::Last(
            table.integer("last", 1, i32::MAX.into())? as usize
        )),
    }
}

/// Finds an axis or metric by its column or its name.
fn find<'a>(fields: &'a [Field], given: &str) -> Option<&'a Field> {
    let by_column = fields.iter().find(|field| field.column == given);
    by_column.or_else(|| {
        fields
            .iter()
            .find(|field| field.name == Field::name_of(given))
    })
}

fn metric(node: Node<'_>, metrics: &[Field]) -> Option<Field> {
    let given = node.line()?;
    let field = find(metrics, given);
    if field.is_none() {
        let known = metrics.iter().map(|metric| metric.column.as_str());
        let problem = Problem::unknown(node.span, "metric", given, known);
        node.push(
            problem.note("list it in `metrics`, which says whether lower or higher is better"),
        );
    }
    field.cloned()
}
