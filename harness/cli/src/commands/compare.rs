//! `reproduce compare`: prints the differences between reports.

use anyhow::Result;
use harness_project::{Comparison, Regressions};
use harness_report::{SweepTable, escape_outside_code, json_number};
use serde_json::{Map, Value, json};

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
    let passes = |comparison: &Comparison| {
        if fail_on_regression {
            comparison.regressions.is_success()
        } else {
            comparison.changed_verdicts() == 0
        }
    };
    Ok(Status::success_if(comparisons.iter().all(passes)))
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
    let item = |text: &String| {
        if markdown {
            format!("\n- {}", escape_outside_code(text))
        } else {
            format!("\n  {text}")
        }
    };
    let lists = [
        ("\nRegressions:", &regressions.found),
        ("\nCould not be checked:", &regressions.undecided),
    ];
    let lists = lists.into_iter().filter(|(_, texts)| !texts.is_empty());
    lists
        .flat_map(|(heading, texts)| {
            std::iter::once(heading.to_owned()).chain(texts.iter().map(item))
        })
        .collect()
}

fn as_json(comparison: &Comparison) -> Value {
    let Comparison {
        was,
        is,
        reports,
        tables,
        ..
    } = comparison;
    let Regressions {
        found,
        compared,
        undecided,
        ..
    } = &comparison.regressions;
    let mut value = json!({
        "was": was, "is": is, "reports": reports, "regressions": found, "compared": compared,
        "undecided": undecided, "inputs": comparison.inputs,
    });
    for table in tables {
        let names = table.columns();
        let object = |row: Vec<Value>| -> Map<String, Value> {
            let names = names.iter().map(|name| (*name).to_owned());
            names.zip(row).collect()
        };
        value[table.title] = table.rows().into_iter().map(object).collect();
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
    let estimates = comparison.estimates.iter().map(|it| {
        let ([was, was_low, was_high], [is, low, high]) =
            (it.was.map(json_number), it.is.map(json_number));
        json!({
            "claim": format!("{} {}", it.paper, it.claim), "part": it.part,
            "was": was, "was interval": [was_low, was_high], "is": is, "is interval": [low, high],
        })
    });
    value["Estimates"] = estimates.collect();
    value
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

/// Formats a comparison: the results of sweeps, the changed verdicts and estimates, and then the details.
fn as_text(comparison: &Comparison, markdown: bool, verbose: bool) -> String {
    let Comparison {
        was,
        is,
        reports,
        tables,
        ..
    } = comparison;
    let paragraph = |text: &str| {
        if markdown {
            format!("{text}\n")
        } else {
            output::wrapped(text) + "\n"
        }
    };
    let mut text = format!(
        "{}{was} → {is}: verdicts changed: {}; reports compared: {reports}\n\n",
        if markdown { "### " } else { "" },
        comparison.changed_verdicts()
    );
    if !comparison.inputs.is_empty() {
        let line = format!("Inputs that differ: {}.", comparison.inputs.join("; "));
        text += &paragraph(&if markdown {
            escape_outside_code(&line)
        } else {
            line
        });
        text.push('\n');
    }
    for (paper, tables) in &comparison.sweeps {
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
    let style = |is_main: bool| match (markdown, is_main) {
        (false, _) => Style::Terminal,
        (true, true) => Style::Markdown,
        (true, false) => Style::Folded,
    };
    for (index, table) in tables.iter().enumerate() {
        let mut title = table.title;
        if title == MEANS {
            let rows = estimate_rows(comparison);
            text += &section(
                "Estimates that changed most in each claim",
                rows,
                style(false),
            );
            if !verbose {
                continue;
            }
            title = "Means over the shared replicates that changed most";
        }
        let mut rows: Vec<Vec<String>> =
            vec![table.columns().into_iter().map(str::to_owned).collect()];
        rows.extend(
            table
                .rows()
                .iter()
                .map(|row| row.iter().map(field).collect()),
        );
        text += &section(title, rows, style(index == 0));
    }
    let has_sweep = comparison.sweeps.iter().any(|(_, it)| !it.is_empty());
    if has_sweep && tables.iter().all(|table| table.rows().is_empty()) {
        text += &paragraph("Every cell has identical results.");
    }
    for (side, names) in [(was, &comparison.only_was), (is, &comparison.only_is)] {
        if !names.is_empty() {
            text += &paragraph(&format!("only in {side}: {}", names.join(", ")));
        }
    }
    text
}

/// Returns the header and the rows of the estimates that changed, as the two reports state them.
fn estimate_rows(comparison: &Comparison) -> Vec<Vec<String>> {
    let mut rows = vec![["claim", "part", "was", "is"].map(str::to_owned).to_vec()];
    for it in &comparison.estimates {
        let claim = match comparison.reports {
            1 => it.claim.clone(),
            _ => format!("{} {}", it.paper, it.claim),
        };
        let [was, is] = [it.was, it.is].map(|it| output::estimate(it, output::number));
        rows.push(vec![claim, it.part.clone(), was, is]);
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

/// Formats a table with its title; empty if it has only a header.
fn section(title: &str, mut rows: Vec<Vec<String>>, style: Style) -> String {
    let (open, close, end) = match style {
        _ if rows.len() < 2 => return String::new(),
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
