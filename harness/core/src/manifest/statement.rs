//! Reads `[[statement]]`, and the keys of `[paper]` that explain the method.

use super::answers::lead;
use super::keys::STATEMENT;
use super::reader::Table;
use super::sentence::{markdown, one_line, sentence};
use crate::model::{Claim, Explanation, Sentence, Setting, Statement};

const MAX_PSEUDOCODE_LINES: usize = 10;

/// Reads every `[[statement]]`.
pub(super) fn statements(file: &Table<'_>, claims: &[&Claim]) -> Vec<Statement> {
    let tables = file.tables("statement", &STATEMENT);
    let mut statements: Vec<Statement> = tables.iter().map(statement).collect();
    for statement in &mut statements {
        statement.trace(claims);
    }
    statements
}

fn statement(table: &Table<'_>) -> Statement {
    let claims = table.lines("claims");
    if claims.is_empty() != table.node.has("untested") {
        let note = "give the `claims` that decide it, or `untested = \"reason\"`, but not both";
        let message = "a statement needs either claims or a reason";
        table.node.reject(message, note);
    }

    let settings = [Setting::Authors, Setting::Ours].map(|setting| (setting.name(), setting));
    let setting = table.word("setting", &settings);
    Statement {
        says: table.text("says").trim().to_owned(),
        is_central: table.flag("central"),
        is_lead: table.flag("lead"),
        setting: (!claims.is_empty()).then(|| setting.unwrap_or(Setting::Ours)),
        claims,
        authors_claims: table.lines("authors-claims"),
        untested: table.text("untested").trim().to_owned(),
        published: table.line("published"),
        size_note: table.text("size-note").trim().to_owned(),
        measured: sentences(table, "measured"),
        lineages: Vec::new(),
    }
}

/// Reads the text and the figures of the paper's page.
pub(super) fn explanation(paper: &Table<'_>) -> Explanation {
    let pseudocode = paper.text("pseudocode");
    let pseudocode = pseudocode.trim_start_matches(['\r', '\n']).trim_end();

    let lines = pseudocode.lines().count();
    let location = paper.node.child("pseudocode");
    if lines > MAX_PSEUDOCODE_LINES {
        location.problem(format!(
            "`pseudocode` has {lines} lines; shorten it to {MAX_PSEUDOCODE_LINES}"
        ));
    }
    if pseudocode.contains("```") {
        location.problem("`pseudocode` is the code alone, without fences around it");
    }

    let figures = paper.items("figures");
    let prose = |key| paper.get(key).and_then(markdown).unwrap_or_default();
    let line = |key| paper.get(key).and_then(one_line).unwrap_or_default();
    Explanation {
        pseudocode: pseudocode.to_owned(),
        symbols: paper.text("symbols"),
        algorithm: paper.line("algorithm"),
        figures: figures.into_iter().filter_map(lead).collect(),
        limits: sentences(paper, "limits"),
        short_title: paper.line("short-title"),
        found: line("found"),
        result: line("result"),
        against_baseline: line("against-baseline"),
        trust: line("trust"),
        method_heading: paper.line("method-heading"),
        why: prose("why"),
        discussion: prose("discussion"),
        try_it: prose("try"),
    }
}

/// Reads texts that may refer to measured numbers. An invalid one becomes empty, which keeps the indices of the others.
fn sentences(table: &Table<'_>, key: &str) -> Vec<Sentence> {
    let items = table.items(key).into_iter();
    items
        .map(|node| sentence(node).unwrap_or_default())
        .collect()
}
