//! The tuned values on the pages of an experiment and of its claims.

use harness_core::claims::{Claim, Estimand, Finding};
use harness_core::manifest::ExperimentSpec;
use minijinja::{Value, context};

use super::experiment::spread;
use crate::results::Results;
use crate::templates::code;
use crate::tuning::{Check, Choices};

/// Returns the template data of all warnings: those on which the paper's answer depends, and the others.
pub(super) fn warnings_view(results: &Results<'_>) -> Value {
    let decides_answer = |id: &str| {
        let mut claims = results.manifest.statements.iter().flat_map(|it| &it.claims);
        results.manifest.statements.is_empty()
            || claims.any(|claim| results.manifest.lineage(claim).contains(&id))
    };

    let (mut answer_warnings, mut tuning_warnings) = (Vec::new(), Vec::new());
    // The short page only mentions the warnings about other claims.
    let mut general_warnings = Vec::new();
    for warning in Check::of(results).all() {
        let text = warning.linked("claims");
        if warning.claim.is_none() {
            general_warnings.push(text.clone());
        }
        if warning.claim.as_deref().is_some_and(decides_answer) {
            answer_warnings.push(text);
        } else {
            tuning_warnings.push(text);
        }
    }
    context! { answer_warnings, tuning_warnings, general_warnings }
}

/// Returns the template data of an experiment's choices; `None` if it has none.
pub(super) fn choices_view(results: &Results<'_>, experiment: &ExperimentSpec) -> Option<Value> {
    let choices = Choices::read(results.manifest, experiment, results.size, &results.report)?;
    let spec = &choices.tuner.spec;
    let values = |point| code(&choices.values(point).to_string());
    let check = Check::of(results);
    let at_edge = check.at_edge(experiment);

    let is_target = experiment.is_target(&spec.metric);
    let spread = if is_target {
        super::experiment::costs
    } else {
        spread
    };

    let rows = choices.all.iter().map(|choice| {
        let mut remarks = Vec::new();
        if !choice.pilots.median.is_finite() {
            remarks.push("No value worked reliably.".to_owned());
        } else if at_edge.contains(choice.point) {
            remarks.push("At the edge of the grid.".to_owned());
        }
        if let Some(row) = choice.hindsight(&spec.metric) {
            remarks.push(format!(
                "The measured replicates favour {}, with {}.",
                values(&row.axes),
                spread(&row.y)
            ));
        }
        Value::from_iter([
            choices.name(*choice),
            values(choice.point),
            spread(choice.pilots),
            choice
                .measured(&spec.metric)
                .map(spread)
                .unwrap_or_default(),
            remarks.join(" "),
        ])
    });

    let warnings = check.of_experiment(experiment).into_iter();
    let warnings: Vec<String> = warnings.map(|it| it.linked("../claims")).collect();
    Some(context! {
        metric => &spec.metric,
        best => if spec.larger_is_better { "highest" } else { "lowest" },
        pilots => spec.pilots(results.size),
        rows => rows.collect::<Value>(),
        file => format!("tables/{}.csv", choices.tuner.table_name()),
        warnings,
    })
}

/// Returns the paragraphs that say at which tuned values a claim was measured, and whether their grids suffice.
pub(super) fn claim_paragraphs(
    results: &Results<'_>,
    claim: &Claim,
    finding: &Finding,
) -> Vec<String> {
    let mut paragraphs = Vec::new();
    for experiment in &results.manifest.experiments {
        let Some(choices) =
            Choices::read(results.manifest, experiment, results.size, &results.report)
        else {
            continue;
        };

        let mut read = Vec::new();
        let mut has_infinite_mean = false;
        for test in claim
            .tests
            .iter()
            .filter(|test| test.experiment == experiment.name)
        {
            for part in finding.parts.iter().filter(|part| part.test == test.name) {
                let pools = choices.tuner.part_pools(test, &part.group).concat();
                read.extend(pools.iter().filter_map(|pool| choices.among(pool)));
                has_infinite_mean |= part.estimand == Estimand::Mean && part.estimate.is_infinite();
            }
        }
        if read.is_empty() {
            continue;
        }

        paragraphs.push(format!(
            "[Tuning](../experiments/{}.md#tuning) chose {}. The confidence intervals concern the chosen values, \
             which need not be the best possible ones.",
            experiment.name,
            choices.describe(&read)
        ));
        if has_infinite_mean {
            paragraphs.push("The mean is infinite because a run diverged or missed its target at a chosen value.".to_owned());
        }
    }

    let warnings = Check::of(results).of_claim(claim, finding);
    paragraphs.extend(
        warnings
            .iter()
            .map(|warning| format!("⚠️ {}", warning.text)),
    );
    paragraphs
}
