//! The template data of a paper's held-out problems.

use harness_core::claims::{Kind, Reason, Verdict};
use harness_core::manifest::{HeldOutProblem, HeldOutRun, HeldOutTest, Manifest, Statement};
use harness_formats::axes_text::decode;
use minijinja::{Value, context};

use super::text::{self, symbol};
use crate::held_out::{Entry, SAME_SETTING, Summary, measured_and_criterion, setting};
use crate::templates::{escape_literal, escape_markdown, escape_outside_code};

/// Returns the template data of all problems; every text is Markdown.
pub(super) fn held_out_view(manifest: &Manifest, summary: &Summary) -> Value {
    let problems = summary
        .entries
        .iter()
        .map(|entry| entry_view(manifest, entry));
    context! {
        sentences => summary.sentences(escape_literal),
        has_runs => summary.entries.iter().any(|entry| !entry.runs.is_empty()),
        has_looks => summary.entries.iter().flat_map(|entry| &entry.runs).any(|run| run.looks.len() > 1),
        problems => problems.collect::<Value>(),
    }
}

fn entry_view(manifest: &Manifest, entry: &Entry) -> Value {
    let runs = if entry.is_current() {
        &entry.runs[..]
    } else {
        &[]
    };
    let first_setting = runs.last().map(|run| run.first_setting.as_str());
    let first_setting = first_setting.filter(|text| !["", SAME_SETTING].contains(text));

    // A run is left out if the next one only confirms it.
    let is_shown = |index: &usize| {
        let next = runs.get(index + 1);
        next.is_none_or(|next| next.outcome() != runs[*index].outcome())
            || *index == 0 && first_setting.is_some()
    };
    let shown: Vec<usize> = (0..runs.len()).filter(is_shown).collect();
    let mut tests = Vec::new();
    for &index in &shown {
        let label = match index {
            _ if shown.len() == 1 => String::new(),
            0 => "First run".to_owned(),
            _ => format!("Run {}", index + 1),
        };
        tests.extend(run_view(manifest, &runs[index], &label));
    }

    let problem = entry.declared.clone().unwrap_or_default();
    let statement = statement_of(manifest, &problem).filter(|statement| !statement.is_central);
    context! {
        name => escape_literal(&entry.name),
        sign => symbol(Kind::Headline, entry.outcome().unwrap_or(Verdict::Untested)),
        result => entry.label(),
        miss => entry.miss(manifest).map(|miss| escape_markdown(&miss)),
        first_setting => first_setting.map(escape_outside_code),
        is_revised => entry.is_revised() && shown.len() > 1,
        tests => Value::from(tests),
        changes => setting(&problem),
        statement => statement.map(|statement| escape_markdown(statement.says.trim_end_matches('.'))),
        because => escape_markdown(&problem.because),
        analysis => escape_markdown(&problem.analysis),
    }
}

fn run_view<'a>(
    manifest: &'a Manifest,
    run: &'a HeldOutRun,
    label: &'a str,
) -> impl Iterator<Item = Value> {
    run.tests.iter().map(move |test| {
        let (measured, criterion) = measured_and_criterion(manifest, run, test);
        context! {
            label,
            claim => &test.name.claim,
            // The first run may have tested a claim that has since been removed.
            has_page => manifest.claims.iter().any(|claim| claim.id == test.name.claim),
            name => escape_markdown(&test.name.test),
            is_guard => test.is_guard,
            measured => with_group(manifest, test, &measured),
            criterion => escape_markdown(&criterion),
            state => state(test),
            reason => escape_outside_code(&describe_reason(test)),
        }
    })
}

/// Escapes a test's estimate, and names its group if there are several.
fn with_group(manifest: &Manifest, test: &HeldOutTest, measured: &str) -> String {
    let measured = escape_markdown(measured);
    match (test.groups, decode(&test.group)) {
        ([_, all], Ok(group)) if all > 1 => {
            format!(
                "{measured} ({})",
                text::axes(manifest, &group, escape_literal)
            )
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
fn statement_of<'m>(manifest: &'m Manifest, problem: &HeldOutProblem) -> Option<&'m Statement> {
    let lists_all = |statement: &&Statement| {
        let mut claims = problem.tests.iter().map(|name| &name.claim);
        !problem.tests.is_empty() && claims.all(|claim| statement.claims.contains(claim))
    };
    let statements = manifest.statements.iter().filter(lists_all);
    statements.min_by_key(|statement| !statement.is_central)
}

/// Says why a test is undecided, and how many of its runs gave no number.
fn describe_reason(test: &HeldOutTest) -> String {
    let mut sentences = Vec::from_iter((!test.cause.is_empty()).then(|| test.cause.clone()));
    if let Some(lost) = &test.lost {
        // The name of a statistic that was not a number tells readers nothing.
        let example = match &lost.first {
            Reason::NotANumber(_) => String::new(),
            first => format!(" (the first: {first})"),
        };
        sentences.push(format!(
            "{} of {} runs gave no number, and count as the worst possible value{example}",
            lost.count, lost.all
        ));
    }
    sentences.join(". ")
}
