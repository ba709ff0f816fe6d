//! `reproduce compare`: prints the differences between reports.

use anyhow::Result;
use harness_project::{Comparison, Regressions};
use harness_report::escape_outside_code;
use serde_json::{Map, Value, json};

use crate::exit::Status;
use crate::output;
use crate::session::Session;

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
                output::line(as_text(comparison, markdown).trim_end())?;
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
        "undecided": undecided,
    });
    for table in tables {
        let names = table.columns();
        let object = |row: Vec<Value>| -> Map<String, Value> {
            let names = names.iter().map(|name| (*name).to_owned());
            names.zip(row).collect()
        };
        value[table.title] = table.rows().into_iter().map(object).collect();
    }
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

/// Formats a comparison. In Markdown, all tables but the first are collapsed.
fn as_text(comparison: &Comparison, markdown: bool) -> String {
    let Comparison {
        was,
        is,
        reports,
        tables,
        ..
    } = comparison;
    let only = |title: &str, names: &[String]| {
        let text = format!("only in {title}: {}", names.join(", "));
        let text = if markdown {
            text
        } else {
            output::wrapped(&text)
        };
        (!names.is_empty()).then(|| text + "\n")
    };
    let mut text = format!(
        "{}{was} → {is}: verdicts changed: {}; reports compared: {reports}\n\n",
        if markdown { "### " } else { "" },
        comparison.changed_verdicts()
    );
    for (index, table) in tables.iter().enumerate() {
        let columns = table.columns().into_iter().map(str::to_owned).collect();
        let rows = table.rows().into_iter();
        let mut rows: Vec<Vec<String>> = rows.map(|row| row.iter().map(field).collect()).collect();
        if rows.is_empty() {
            continue;
        }
        rows.insert(0, columns);
        if markdown {
            let (open, close, end) = if index == 0 {
                ("**", "**\n\n", "\n")
            } else {
                ("<details><summary>", "</summary>\n\n", "\n</details>\n\n")
            };
            text.extend([open, table.title, close]);
            for (index, row) in rows.iter().enumerate() {
                let fields: Vec<String> = row
                    .iter()
                    .map(|text| escape_outside_code(text).replace('|', "\\|"))
                    .collect();
                text.extend(["| ", &fields.join(" | "), " |\n"]);
                if index == 0 {
                    text.extend(["|", &" --- |".repeat(row.len()), "\n"]);
                }
            }
            text.push_str(end);
        } else {
            for row in &mut rows {
                row[0].insert_str(0, "  ");
            }
            text.extend([table.title, "\n", &output::columns(&rows), "\n"]);
        }
    }
    text.extend(only(was, &comparison.only_was));
    text.extend(only(is, &comparison.only_is));
    text
}
