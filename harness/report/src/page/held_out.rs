//! The template data of a paper's held-out problems.

use harness_core::claims::{Kind, Verdict};
use harness_core::manifest::{HeldOutProblem, HeldOutRun, HeldOutTest, Model, Statement};
use harness_formats::axes_text::decode;
use minijinja::{Value, context};

use super::text::{self, symbol};
use crate::held_out::{Entry, Standing, Summary};
use crate::templates::{code, escape_literal, escape_markdown, escape_outside_code};

/// Returns the template data of all problems; every text is Markdown.
pub(super) fn held_out_view(model: &Model<'_>, summary: &Summary) -> Value {
    let problems = summary.entries.iter().map(|entry| entry_view(model, entry));
    context! {
        sentences => summary.sentences(escape_literal),
        has_runs => summary.entries.iter().any(|entry| !entry.runs.is_empty()),
        problems => problems.collect::<Value>(),
    }
}

fn entry_view(model: &Model<'_>, entry: &Entry) -> Value {
    let mut tests = Vec::new();
    let mut sign = symbol(Kind::Headline, Verdict::Untested);
    if let Standing::Result(result) = entry.standing()
        && let [first, .., latest] | [first @ latest] = &entry.runs[..]
    {
        sign = symbol(Kind::Headline, result);
        if first.result == latest.result {
            tests.extend(run_view(model, latest, ""));
        } else {
            tests.extend(run_view(model, first, "First run"));
            tests.extend(run_view(model, latest, "After the revision"));
        }
    }

    let problem = entry.declared.clone().unwrap_or_default();
    let statement = statement_of(model, &problem).filter(|statement| !statement.is_central);
    context! {
        name => escape_literal(&entry.name),
        sign,
        result => entry.result(),
        tests => Value::from(tests),
        changes => changes(&problem),
        statement => statement.map(|statement| escape_markdown(statement.says.trim_end_matches('.'))),
        because => escape_markdown(&problem.because),
        analysis => escape_markdown(&problem.analysis),
    }
}

fn run_view<'a>(
    model: &'a Model<'_>,
    run: &'a HeldOutRun,
    label: &'a str,
) -> impl Iterator<Item = Value> {
    run.tests.iter().map(move |test| {
        context! {
            label,
            claim => &test.name.claim,
            // The first run may have tested a claim that has since been removed.
            has_page => model.claims.iter().any(|claim| claim.id == test.name.claim),
            name => escape_markdown(&test.name.test),
            is_guard => test.is_guard,
            measured => measured(model, test),
            criterion => escape_markdown(&test.criterion),
            state => state(test),
            reason => escape_outside_code(&test.reason),
        }
    })
}

/// Formats a test's estimate, and names its group if there are several.
fn measured(model: &Model<'_>, test: &HeldOutTest) -> String {
    let measured = escape_markdown(&test.measured);
    match (test.groups, decode(&test.group)) {
        ([_, all], Ok(group)) if all > 1 => {
            format!("{measured} ({})", text::axes(model, &group, escape_literal))
        }
        _ => measured,
    }
}

fn state(test: &HeldOutTest) -> String {
    match test.groups {
        [_, 1] => test.state.clone(),
        [alike, all] => format!("{} in {alike} of {all} groups", test.state),
    }
}

/// Returns the first statement that lists all claims of a problem, preferring the central one.
fn statement_of<'m>(model: &'m Model<'_>, problem: &HeldOutProblem) -> Option<&'m Statement> {
    let lists_all = |statement: &&Statement| {
        let mut claims = problem.tests.iter().map(|name| &name.claim);
        !problem.tests.is_empty() && claims.all(|claim| statement.claims.contains(claim))
    };
    let statements = model.annotations().statements.iter().filter(lists_all);
    statements.min_by_key(|statement| !statement.is_central)
}

/// Lists what a problem changes, as the options of a run would spell it.
fn changes(problem: &HeldOutProblem) -> String {
    let axes = problem
        .set
        .iter()
        .map(|new| (new.key(), new.values.join(",")));
    let replicates = problem
        .replicates
        .map(|count| ("replicates".to_owned(), count.to_string()));
    let all = axes.chain(problem.data.clone()).chain(replicates);
    let spans: Vec<String> = all
        .map(|(key, value)| code(&format!("{key}={value}")))
        .collect();
    spans.join(", ")
}
