//! Formats the changed answers, statements and claims, with which a comparison starts.

use harness_project::{ChangedClaim, ChangedConclusion, Comparison};

use super::{Style, field, section};
use crate::output;
use crate::verdicts::limits;

/// Formats the changed statements of each paper, and then the changed claims.
pub(super) fn verdicts_text(comparison: &Comparison, style: Style) -> String {
    let mut text = String::new();
    for conclusion in &comparison.conclusions {
        text += &conclusion_text(conclusion, style);
    }

    let Some(table) = comparison.tables.first() else {
        return text;
    };
    let mut rows = output::headed(&["claim", "verdict"]);
    for row in table.rows() {
        let [name, was, is] = [0, 1, 2].map(|column| field(&row[column]));
        let claim = comparison.claims.iter().find(|claim| claim.name == name);
        let explanation = claim.map(explain).unwrap_or_default();
        rows.push(vec![name, format!("{was} → {is}. {explanation}")]);
    }
    text + &section("Claims whose verdict changed", rows, style)
}

fn conclusion_text(conclusion: &ChangedConclusion, style: Style) -> String {
    let paper = &conclusion.paper;
    let title = match &conclusion.answers {
        [was, is] if was == is => format!("{paper}: the answer is still “{is}”"),
        [was, is] => format!("{paper}: the answer changed from “{was}” to “{is}”"),
    };
    if conclusion.statements.is_empty() {
        return format!("{title}.\n\n");
    }

    let mut rows = output::headed(&["result", "statement"]);
    for statement in &conclusion.statements {
        let central = if statement.is_central {
            "Main result: "
        } else {
            ""
        };
        let says = output::one_line(&statement.says);
        rows.push(vec![
            statement.results.join(" → "),
            format!("{central}{says}"),
        ]);
        if !statement.measured.is_empty() {
            let measured = output::one_line(&statement.measured);
            rows.push(vec![String::new(), format!("Now: {measured}")]);
        }
    }
    section(&title, rows, style)
}

/// Returns a claim's sentence, with the test or the reason that decided it.
fn explain(claim: &ChangedClaim) -> String {
    let mut sentences = vec![claim.says.clone()];
    if let Some(test) = &claim.test
        && !test.estimate[0].is_nan()
    {
        let estimate = output::estimate(test.estimate, output::number);
        sentences.push(match test.criterion {
            Some(criterion) => {
                format!(
                    "Measured: {}: {estimate}. Passes if {}.",
                    test.name,
                    limits(criterion)
                )
            }
            None => format!(
                "Measured: {}: {estimate}, as a fraction of the runs.",
                test.name
            ),
        });
    }
    if !claim.reason.is_empty() {
        sentences.push(format!("Reason: {}", claim.reason));
    }
    output::one_line(&sentences.join(" "))
}
