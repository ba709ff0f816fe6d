//! Formats a paper's statements with the numbers that explain their results.

use harness_core::claims::{Conclusion, Holds, Verdict};
use harness_project::PaperRun;
use harness_report::{StatementRow, citation, join_phrases};

use crate::output;
use crate::verdicts::colour;

/// Defines the terms of [`brief`].
pub(crate) const LEGEND: &str = "A statement is one result from a paper's abstract, and the main result is its \
    contribution. Brackets hold a confidence interval of at least 95 %. “In our setting” means that we chose the \
    problem or its hyperparameters, so a failure there is no evidence against the paper.";

/// Returns each statement with its result, and its numbers below it. A variant's are followed by the `committed` ones.
/// A brief table omits the published numbers, and those of statements that held.
pub(crate) fn table(
    statements: &[StatementRow],
    committed: &[StatementRow],
    is_brief: bool,
) -> String {
    let mut rows = Vec::new();
    for (index, row) in statements.iter().enumerate() {
        // A quoted result is labelled below, so that this column has only this run's.
        let mut own = row.judged.clone();
        if own.at_full_size.is_some() {
            own.verdict = row.own_verdict;
        }
        rows.push(vec![
            output::paint(colour(own.verdict), own.result()),
            sentence(row),
        ]);
        if is_brief && row.judged.verdict == Verdict::Reproduced {
            continue;
        }

        let published = &row.judged.statement.published;
        let published =
            (!is_brief && !published.is_empty()).then(|| format!("Published: {published}"));
        let lines = published
            .into_iter()
            .chain(evidence(row, committed.get(index)));
        rows.extend(lines.map(|line| vec![String::new(), output::one_line(&line)]));
    }
    output::columns(&rows)
}

/// Returns what a statement says, and marks the central one.
fn sentence(row: &StatementRow) -> String {
    let statement = &row.judged.statement;
    let central = if statement.is_central {
        "Main result: "
    } else {
        ""
    };
    format!("{central}{}", output::one_line(&statement.says))
}

/// Returns the lines below a statement. A label without a value is left out.
fn evidence(row: &StatementRow, committed: Option<&StatementRow>) -> Vec<String> {
    let judged = &row.judged;
    let mut lines = Vec::new();
    let mut add = |label: &str, value: &str| {
        if !value.is_empty() {
            lines.push(format!("{label}: {value}"));
        }
    };

    match (judged.verdict, &judged.at_full_size) {
        (Verdict::Untested, _) if row.own.is_empty() => add("Reason", &row.measured),
        (Verdict::Untested, _) => add("Measured instead", &row.measured),
        (_, Some(_)) => add("Measured", &join_phrases(&row.own)),
        (_, None) if row.own.is_empty() => {
            add(&format!("Measured{}", row.qualifier), &row.measured);
        }
        (_, None) => add(
            &format!("Measured{}", row.qualifier),
            &join_phrases(&row.failure_first),
        ),
    }

    if let Some(before) = committed {
        let label = if before.judged.verdict == judged.verdict {
            "In the committed report".to_owned()
        } else {
            format!("In the committed report ({})", before.judged.result())
        };
        add(&label, &join_phrases(&before.own));
    }

    if judged.at_full_size.is_some() {
        let mut quoted = vec![format!("{}{}", judged.result(), row.qualifier)];
        // A variant already has two sets of numbers to compare.
        if committed.is_none() || row.own.is_empty() {
            quoted.extend(row.shipped.clone());
        }
        add("From the full-size report", &join_phrases(&quoted));
    }
    lines
}

/// Returns a paper's answer, what it claims, what we measured, and the statements that failed or left it undecided.
/// With the `full_size` report's answer, it starts with this run's count of tests instead, and ends with that answer.
pub(crate) fn short(paper: &PaperRun, answer: &str, full_size: Option<String>) -> String {
    let results = paper.results();
    let conclusion = results.conclusion();

    let central = conclusion.statements.iter().map(|one| &one.statement);
    let central = central.filter(|one| one.is_central).map(|one| &one.says);
    let mut says = [&paper.manifest.paper.says].into_iter().chain(central);
    let says = says.find(|text| !text.is_empty()).cloned();
    let mut rows = vec![
        ("The paper says", says.unwrap_or_default()),
        (
            if full_size.is_some() {
                "This run"
            } else {
                "We measured"
            },
            results.we_measured(),
        ),
    ];
    if conclusion.statements.is_empty() {
        rows.push(deciding_claims(&conclusion));
    }

    // The manifest's sentence was written for the expected results, and may hide these.
    let own = conclusion
        .statements
        .iter()
        .filter(|judged| judged.at_full_size.is_none());
    for judged in own {
        let says = &judged.statement.says;
        if judged.verdict == Verdict::NotReproduced {
            rows.push(("Failed", says.clone()));
        } else if judged.has_failed_substitute {
            rows.push(("Failed", format!("Our substitute for: {says}")));
        } else if judged.verdict == Verdict::Inconclusive && conclusion.answer == Holds::Undecided {
            rows.push(("Inconclusive", says.clone()));
        }
    }

    let heading = if let Some(full) = full_size {
        rows.push(("Full size", full));
        format!("{}.", results.count_tests())
    } else {
        let answer = results.with_main_result(answer);
        format!("{} {answer}", results.answer_sign())
    };
    labelled(&format!("{}: {heading}", paper.paper.slug), &rows)
}

/// Returns the label and the counts of the claims that decide the answer of a paper without statements.
fn deciding_claims(conclusion: &Conclusion) -> (&'static str, String) {
    match conclusion.main.total() {
        0 => ("Claims", conclusion.other.to_string()),
        _ => ("Main claims", conclusion.main.to_string()),
    }
}

/// Formats a heading above its labelled rows. A row without text is left out.
fn labelled(heading: &str, rows: &[(&str, String)]) -> String {
    let rows = rows.iter().filter(|(_, text)| !text.is_empty());
    let rows = rows.map(|(label, text)| vec![format!("  {label}"), output::one_line(text)]);
    let table = output::columns(&rows.collect::<Vec<_>>());
    format!("{}\n{table}", output::wrapped(heading))
}

/// Returns what a paper says, one published number beside this run's, and the answer with the statements that failed
/// or are inconclusive.
pub(crate) fn brief(paper: &PaperRun, answer: &str) -> String {
    let results = paper.results();

    let mut rows = vec![("The paper says", paper.manifest.paper.says.clone())];
    if let Some(lead) = results.lead_statement() {
        let statement = &lead.judged.statement;
        if paper.manifest.paper.says.is_empty() {
            rows.push(("Statement", statement.says.clone()));
        }
        rows.push(("Published", statement.published.clone()));
        rows.push(("Measured", lead.own[0].clone()));

        let committed = paper
            .reference
            .iter()
            .flat_map(|reference| &reference.statements)
            .find(|row| row.judged.statement.says == statement.says);
        if let Some(phrase) = committed.and_then(|row| row.own.first()) {
            rows.push(("Committed", phrase.clone()));
        }
    }

    let conclusion = results.conclusion();
    let counts = conclusion.statement_counts();
    let counts = counts.unwrap_or_else(|| deciding_claims(&conclusion).1);
    rows.push(("Does it hold?", format!("{answer}. {counts}.")));
    if conclusion
        .statements
        .iter()
        .any(|one| one.has_failed_substitute)
    {
        rows.extend(conclusion.central_note().map(|note| ("", note.to_owned())));
    }
    rows.push(("", conclusion.scope));
    rows.extend(
        results
            .held_out()
            .map(|summary| ("", summary.sentences(str::to_owned))),
    );
    rows.extend(doubts(&results.statements()));

    let heading = format!("{}: {}", paper.paper.slug, citation(&paper.manifest));
    labelled(&heading, &rows)
}

/// Returns labelled rows on the statements that failed or are inconclusive, if there are any, after those that held.
fn doubts(statements: &[StatementRow]) -> Vec<(&'static str, String)> {
    let with_verdict = |verdict| {
        statements
            .iter()
            .filter(move |row| row.judged.verdict == verdict)
    };
    let mut rows = Vec::new();
    for (verdict, label) in [
        (Verdict::NotReproduced, "Failed"),
        (Verdict::Inconclusive, "Inconclusive"),
    ] {
        for row in with_verdict(verdict) {
            let mut text = sentence(row);
            if row.judged.at_full_size.is_some() {
                text.push_str(" (From the full-size report.)");
            }
            rows.push((label, text));
        }
    }
    if rows.is_empty() {
        return rows;
    }

    let held = with_verdict(Verdict::Reproduced).map(|row| ("Held", sentence(row)));
    held.chain(rows).collect()
}
