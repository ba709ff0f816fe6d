//! Reads one-line claims, such as `test = "adam beats sgd on loss"`.

pub(super) mod draft;
mod names;
mod sentence;

use self::draft::Completion;
use self::names::Names;
use self::sentence::{FORMS, Sentence};
use crate::diagnostics::list;
use crate::grid::{self, MAX_POINTS};
use crate::manifest::experiment::ExperimentDraft;
use crate::manifest::reader::Table;
use crate::model::{At, Choice, Combine, Manifest, Rules, Statistic, Test};
use crate::size::Size;

/// Reads the test of a one-line claim, with what the plug-in adds to it. Returns `None` if it is invalid or its
/// experiment's grid is unknown.
pub(super) fn test(
    table: &Table<'_>,
    experiments: &[ExperimentDraft<'_>],
    manifest: &Manifest,
    rules: &mut Rules,
) -> Option<(Test, Completion)> {
    let node = table.get("test")?;
    let Some(sentence) = Sentence::parse(node.line()?) else {
        node.reject("`test` is not one of the known forms", FORMS);
        return None;
    };

    let named = table.optional_name("experiment");
    let mut candidates = experiments
        .iter()
        .filter(|draft| named.as_ref().is_none_or(|name| *name == draft.spec.name));
    // Exactly one experiment must match.
    let (Some(experiment), None) = (candidates.next(), candidates.next()) else {
        let names: Vec<&str> = experiments
            .iter()
            .map(|draft| draft.spec.name.as_str())
            .collect();
        node.problem(format!(
            "the claim needs an `experiment`, one of: {}",
            list(&names)
        ));
        return None;
    };

    let spec = &experiment.spec;
    let is_small = Size::ALL
        .iter()
        .all(|size| grid::count_points(spec, *size) <= MAX_POINTS);
    if !(experiment.grid_valid && experiment.metrics_valid && is_small) {
        return None;
    }

    let points = Size::ALL
        .iter()
        .flat_map(|size| grid::points(spec, *size))
        .collect();
    let names = Names {
        experiment,
        manifest,
        points,
        span: node.span,
    };
    let targets = experiments.iter().flat_map(|draft| &draft.spec.targets);
    let targets: Vec<&str> = targets.map(|target| target.name.as_str()).collect();
    match names.test(table, sentence, rules, &targets) {
        Ok(test) => Some(test),
        Err(problem) => {
            node.push(*problem);
            None
        }
    }
}

/// Returns the default statement of a claim: its sentence, with everything that the sentence leaves implicit.
pub(super) fn statement(
    table: &Table<'_>,
    test: &Test,
    completion: Completion,
    manifest: &Manifest,
) -> String {
    let mut parts = vec![table.text("test")];
    for (axis, choice) in &test.select.0 {
        if table.node.has("where")
            && let Choice::Values(values) = choice
        {
            parts.push(format!("at {axis} = {}", list(values)));
        }
    }

    if let Some(tuned) = table.get("tune") {
        let metric = completion
            .tuned_on
            .map_or_else(String::new, |metric| format!(" on {metric}"));
        parts.push(format!(
            "with {} tuned{metric}",
            tuned
                .distinct_strings(|item| item.child("name").line())
                .join(" and ")
        ));
    }

    parts.extend(completion.scope);
    if !test.each.is_empty() {
        parts.push(format!("for every {}", test.each.join(" and ")));
    }

    if let Statistic::Value(reading) | Statistic::Compare { reading, .. } = &test.statistic {
        parts.extend(describe_reading(&reading.at).or(completion.reading));
        // In a paper, this direction is a default that the author may have overlooked.
        if !manifest.has_external_runs() && reading.combine == Combine::Min {
            parts.push(format!("where lower {} is better", reading.metric));
        }
    }
    parts.join(", ") + "."
}

/// Says where each run is read; `None` for its last value.
fn describe_reading(at: &At) -> Option<String> {
    Some(match at {
        At::Max => "at each run's maximum".to_owned(),
        At::Min => "at each run's minimum".to_owned(),
        At::Step(step) => format!("at step {step}"),
        At::Share(fraction) => format!("at {fraction} of each run"),
        At::RatioFrom(step) => format!("relative to step {step}"),
        At::Last => return None,
    })
}
