//! `reproduce compare`: prints the differences between reports.

mod verdicts;

use anyhow::Result;
use harness_project::{Comparison, Regressions};
use harness_report::{SweepTable, escape_outside_code, json_number};
use serde_json::{Map, Value, json};

use self::verdicts::verdicts_text;
use crate::exit::Status;
use crate::output;
use crate::session::Session;
use crate::sweep;

/// The title of the table that holds means over the shared replicates, whatever a claim estimates.
const MEANS: &str = "What changed most in each claim";

/// Compares the first of several sets of reports with each of the others.
pub(crate) fn compare(
    session: &Session,
    names: &[String],
    markdown: bool,
    fail_on_regression: bool,
) -> Result<Status> {
    let comparisons = session.project()?.compare(&names[0], &names[1..])?;
    // A plug-in has nothing to say about equal reports, unless everything that was compared is listed or counted.
    let lists_all = session.json || session.verbose || markdown || fail_on_regression;
    let mut unchecked = comparisons.iter().flat_map(|it| it.without_plugin.values());
    if session.is_partial && unchecked.any(|differs| *differs || lists_all) {
        crate::handover::hand_over()?;
    }

    if session.json {
        let documents: Vec<Value> = comparisons.iter().map(as_json).collect();
        output::json(&json!({ "schema": 1, "comparisons": documents }))?;
    } else {
        for comparison in &comparisons {
            if !session.quiet {
                output::line(as_text(comparison, markdown, session.verbose).trim_end())?;
            }
            if fail_on_regression && !(session.quiet && comparison.regressions.is_success()) {
                output::line(&regressions_text(&comparison.regressions, markdown))?;
            }
        }
    }

    let is_success = comparisons.iter().all(|comparison| {
        if fail_on_regression {
            comparison.regressions.is_success()
        } else {
            comparison.changed_verdicts() == 0
        }
    });
    Ok(Status::success_if(is_success))
}

/// Says what got worse, or that nothing did.
fn regressions_text(regressions: &Regressions, markdown: bool) -> String {
    if regressions.is_success() {
        let count = regressions.compared;
        return format!("\nNo regression; scores and verdicts compared: {count}.");
    }
    if regressions.found.is_empty() && regressions.undecided.is_empty() {
        return "\nNothing was compared: the reports share no score and no tested claim."
            .to_owned();
    }

    let lists = [
        ("\nRegressions:", &regressions.found),
        ("\nCould not be checked:", &regressions.undecided),
    ];
    let mut text = String::new();
    for (heading, sentences) in lists {
        if !sentences.is_empty() {
            text += heading;
        }
        for sentence in sentences {
            if markdown {
                text.extend(["\n- ", &escape_outside_code(sentence)]);
            } else {
                text.extend(["\n  ", sentence]);
            }
        }
    }
    text
}

fn as_json(comparison: &Comparison) -> Value {
    let regressions = &comparison.regressions;
    let mut value = json!({
        "was": comparison.was,
        "is": comparison.is,
        "reports": comparison.reports,
        "regressions": regressions.found,
        "compared": regressions.compared,
        "undecided": regressions.undecided,
        "inputs": comparison.inputs,
    });

    for table in &comparison.tables {
        let names = table.columns();
        let objects = table.rows().into_iter().map(|row| {
            let keys = names.iter().map(|name| (*name).to_owned());
            keys.zip(row).collect::<Map<String, Value>>()
        });
        value[table.title] = objects.collect();
    }

    let results = comparison.sweeps.iter().flat_map(|(paper, tables)| {
        tables
            .iter()
            .flat_map(SweepTable::json)
            .map(move |mut row| {
                row["paper"] = json!(paper);
                row
            })
    });
    value["Results"] = results.collect();

    let estimates = comparison.estimates.iter().map(|estimate| {
        let [was, was_low, was_high] = estimate.was.map(json_number);
        let [is, low, high] = estimate.is.map(json_number);
        json!({
            "claim": format!("{} {}", estimate.paper, estimate.claim), "part": estimate.part,
            "was": was, "was interval": [was_low, was_high], "is": is, "is interval": [low, high],
        })
    });
    value["Estimates"] = estimates.collect();
    value["Answers"] = answers_json(comparison).into();
    value
}

fn answers_json(comparison: &Comparison) -> Vec<Value> {
    let mut rows = Vec::new();
    for (paper, [before, now]) in &comparison.answers {
        for (run, answers) in [(&comparison.was, before), (&comparison.is, now)] {
            for answer in answers {
                rows.push(json!({ "paper": paper, "run": run, "answer": answer }));
            }
        }
    }
    rows
}

/// Formats a field of a table.
fn field(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => {
            let items: Vec<String> = items.iter().map(field).collect();
            format!("[{}]", items.join(", "))
        }
        Value::Number(number) if number.is_f64() => {
            output::number(number.as_f64().unwrap_or(f64::NAN))
        }
        other => other.to_string(),
    }
}

/// Formats a comparison: the changed verdicts and their causes, the answers, the results of sweeps, and then the details.
fn as_text(comparison: &Comparison, markdown: bool, verbose: bool) -> String {
    let Comparison {
        was,
        is,
        reports,
        tables,
        ..
    } = comparison;
    let mut text = format!(
        "{}{was} → {is}: verdicts changed: {}; reports compared: {reports}\n\n",
        if markdown { "### " } else { "" },
        comparison.changed_verdicts()
    );
    text += &verdicts_text(comparison, Style::unfolded(markdown));
    if !comparison.inputs.is_empty() {
        let mut line = format!("Inputs that differ: {}.", comparison.inputs.join("; "));
        if markdown {
            line = escape_outside_code(&line);
        }
        text += &paragraph(&line, markdown);
        text.push('\n');
    }

    text += &answers_text(comparison, markdown);
    text += &sweeps_text(comparison, markdown, verbose);
    text += &differences_text(comparison, markdown, verbose);

    let has_sweep = comparison
        .sweeps
        .iter()
        .any(|(_, sweeps)| !sweeps.is_empty());
    if has_sweep && tables.iter().all(|table| table.rows().is_empty()) {
        text += &paragraph("Every cell has identical results.", markdown);
    }
    for (side, names) in [(was, &comparison.only_was), (is, &comparison.only_is)] {
        if !names.is_empty() {
            text += &paragraph(&format!("only in {side}: {}", names.join(", ")), markdown);
        }
    }
    text
}

/// Ends a text with a line break, and wraps it for the terminal.
fn paragraph(text: &str, markdown: bool) -> String {
    if markdown {
        format!("{text}\n")
    } else {
        output::wrapped(text) + "\n"
    }
}

/// Formats both runs' answers about the user's table.
fn answers_text(comparison: &Comparison, markdown: bool) -> String {
    let mut text = String::new();
    for (paper, [before, now]) in &comparison.answers {
        let mut rows = output::headed(&["run", "answer"]);
        for (run, answers) in [(&comparison.was, before), (&comparison.is, now)] {
            if answers.is_empty() {
                rows.push(vec![run.clone(), "This report has no answer.".to_owned()]);
            }
            for answer in answers {
                rows.push(vec![run.clone(), answer.clone()]);
            }
        }

        let style = Style::unfolded(markdown);
        text += &section(&format!("{paper} on your table"), rows, style);
    }
    text
}

/// Formats the table of each swept experiment, with the rows of both runs.
fn sweeps_text(comparison: &Comparison, markdown: bool, verbose: bool) -> String {
    let mut text = String::new();
    for (paper, tables) in &comparison.sweeps {
        // As in `run`, answers replace the tables, which hold the whole tuning grid.
        let has_both_answers = comparison
            .answers
            .get(paper)
            .is_some_and(|[before, now]| !before.is_empty() && !now.is_empty());
        if has_both_answers && !verbose && !tables.is_empty() {
            let hint = format!("--verbose adds the results of {paper} at every setting.");
            text += &paragraph(&hint, markdown);
            text.push('\n');
            continue;
        }

        let (shown, others) = sweep::split(tables, verbose || markdown);
        for table in shown {
            let title = format!("{paper}/{}", table.experiment);
            if markdown {
                text += &section(&title, table.texts(&table.metrics), Style::Markdown);
                text.extend([table.note().as_str(), "\n\n"]);
            } else {
                text.extend([title.as_str(), "\n", &sweep::fitted(table, verbose).0, "\n"]);
            }
        }
        text.extend(others.map(|line| line + "\n"));
    }
    text
}

/// Formats the tables of differences after the first, which lists the changed verdicts. Markdown folds them.
fn differences_text(comparison: &Comparison, markdown: bool, verbose: bool) -> String {
    let style = if markdown {
        Style::Folded
    } else {
        Style::Terminal
    };

    let mut text = String::new();
    for table in comparison.tables.iter().skip(1) {
        let mut title = table.title;
        if title == MEANS {
            let rows = estimate_rows(comparison);
            text += &section("Estimates that changed most in each claim", rows, style);
            if !verbose {
                continue;
            }
            title = "Means over the shared replicates that changed most";
        }

        let mut rows = output::headed(&table.columns());
        rows.extend(
            table
                .rows()
                .iter()
                .map(|row| row.iter().map(field).collect()),
        );
        text += &section(title, rows, style);
    }
    text
}

/// Returns the header and the rows of the estimates that changed, as the two reports state them.
fn estimate_rows(comparison: &Comparison) -> Vec<Vec<String>> {
    let mut rows = output::headed(&["claim", "part", "was", "is"]);
    for estimate in &comparison.estimates {
        let claim = match comparison.reports {
            1 => estimate.claim.clone(),
            _ => format!("{} {}", estimate.paper, estimate.claim),
        };
        let was = output::estimate(estimate.was, output::number);
        let is = output::estimate(estimate.is, output::number);
        rows.push(vec![claim, estimate.part.clone(), was, is]);
    }
    rows
}

/// The way in which a table is written.
#[derive(Clone, Copy)]
enum Style {
    Terminal,
    Markdown,
    /// Markdown in a collapsed section.
    Folded,
}

impl Style {
    const fn unfolded(markdown: bool) -> Self {
        if markdown {
            Self::Markdown
        } else {
            Self::Terminal
        }
    }
}

/// Formats a table with its title; empty if it has only a header.
fn section(title: &str, mut rows: Vec<Vec<String>>, style: Style) -> String {
    if rows.len() < 2 {
        return String::new();
    }

    let (open, close, end) = match style {
        Style::Terminal => {
            rows.iter_mut().for_each(|row| row[0].insert_str(0, "  "));
            return format!("{title}\n{}\n", output::columns(&rows));
        }
        Style::Markdown => ("**", "**\n\n", "\n"),
        Style::Folded => ("<details><summary>", "</summary>\n\n", "\n</details>\n\n"),
    };

    let mut text = [open, title, close].concat();
    for (index, row) in rows.iter().enumerate() {
        let fields = row
            .iter()
            .map(|text| escape_outside_code(text).replace('|', "\\|"));
        text.extend(["| ", &fields.collect::<Vec<_>>().join(" | "), " |\n"]);
        if index == 0 {
            text.extend(["|", &" --- |".repeat(row.len()), "\n"]);
        }
    }
    text + end
}
