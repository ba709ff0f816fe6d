//! Reads `[paper]` and `[[published]]`.

use std::ops::RangeInclusive;

use super::axes::min_size;
use super::keys::{NATIVE_ARITHMETIC, PUBLISHED, SCOPE};
use super::reader::{Node, Table};
use super::sentence::sentence;
use super::{answers, statement};
use crate::model::{NativeArithmetic, PaperInfo, Published, Scope, Scopes};
use crate::size::Size;

/// Reads `[paper]`.
pub(super) fn info(table: &Table<'_>, default_slug: &str) -> PaperInfo {
    let links = table
        .entries("links", "addresses")
        .into_iter()
        .filter_map(|entry| Some((entry.key.to_owned(), entry.text()?.to_owned())))
        .collect();
    let first_seed = table.integer("first-stability-seed", 0, 1_000_000);
    let validated = table
        .get("validated")
        .map(|node| node.distinct_strings(Node::text));
    let scope = table.get("scope").and_then(|node| node.table(&SCOPE));

    PaperInfo {
        slug: slug(table, default_slug),
        title: table.text("title"),
        is_benchmark: table.flag("benchmark"),
        authors: table.get("authors").and_then(authors).unwrap_or_default(),
        year: table.integer("year", 1500, 2500).unwrap_or_default(),
        venue: table.text("venue"),
        links,
        basis: table.get("basis").map(Node::basis).unwrap_or_default(),
        says: table.text("says"),
        summary: table.text("summary"),
        answers: table.get("answers").and_then(answers::answers),
        lead: table.get("lead").and_then(answers::lead),
        formula: table.get("formula").and_then(answers::formula),
        topic: table.line("topic"),
        keywords: table.lines("keywords"),
        featured: table.integer("featured", 1, 1000).map(|rank| rank as u32),
        races: table.names("races"),
        intro: table.text("intro"),
        example: String::new(),
        validated: validated.unwrap_or_default(),
        explanation: statement::explanation(table),
        scopes: Scopes {
            by_size: scope.as_ref().map(scopes).unwrap_or_default(),
            claims: 0,
        },
        first_stability_seed: first_seed.unwrap_or(0) as u32,
        confirmation_seed: table
            .integer("confirmation-seed", 0, i64::MAX)
            .map(i64::unsigned_abs),
        native_arithmetic: table.get("native-arithmetic").and_then(native_arithmetic),
    }
}

fn authors(node: Node<'_>) -> Option<Vec<String>> {
    let items = node.array("names")?;
    if items.is_empty() {
        node.problem("`authors` must name at least one");
    }
    let names = items.into_iter().filter_map(Node::text);
    Some(names.map(str::to_owned).collect())
}

/// Reads the slug, which names the paper's folder, package and report.
fn slug(table: &Table<'_>, default_slug: &str) -> String {
    let node = table.get("slug");
    let text = node
        .map_or(Some(default_slug), Node::text)
        .unwrap_or_default();

    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if !text.chars().all(is_allowed) {
        let location = node.unwrap_or(table.node);
        let note = "slugs are lower-case letters, digits and hyphens";
        location.reject(format!("`{text}` is not a slug"), note);
    }
    text.to_owned()
}

/// Reads `native-arithmetic`.
fn native_arithmetic(node: Node<'_>) -> Option<NativeArithmetic> {
    let table = node.table(&NATIVE_ARITHMETIC)?;
    let relative = table.get("relative")?.number()?;
    let absolute = table.get("absolute").map_or(Some(0.0), Node::number)?;

    // A relative tolerance of 1 would accept any two numbers of one sign.
    if !(relative > 0.0 && relative < 1.0) {
        node.child("relative")
            .problem("`relative` must lie between 0 and 1, such as 1e-9");
    }
    if !(0.0..f64::INFINITY).contains(&absolute) {
        node.child("absolute")
            .problem("`absolute` must be finite and at least 0, such as 1e-12");
    }
    Some(NativeArithmetic { relative, absolute })
}

/// Reads `scope` and returns its value at each size.
fn scopes(table: &Table<'_>) -> [Option<Scope>; 4] {
    let from = min_size(table);
    let stand_ins = || Scope::StandIns(table.text("stand-ins"));
    let as_published = || Scope::AsPublished(table.text("as-published"));
    let not_run = || Scope::NotRun(table.text("not-run"));

    let given: Vec<&str> = ["not-run", "stand-ins", "as-published", "from"]
        .into_iter()
        .filter(|key| table.node.has(key))
        .collect();
    match given[..] {
        ["not-run"] => at_every_size(&not_run()),
        ["stand-ins"] => at_every_size(&stand_ins()),
        ["as-published"] => at_every_size(&as_published()),
        ["not-run", "stand-ins", "from"] => switch_at(from, &not_run(), &stand_ins()),
        ["not-run", "as-published", "from"] => switch_at(from, &not_run(), &as_published()),
        ["stand-ins", "as-published", "from"] => switch_at(from, &stand_ins(), &as_published()),
        _ => {
            table.node.reject(
                "`scope` must state exactly one scope",
                "give one of `stand-ins`, `as-published` and `not-run`, or two of them with `from`",
            );
            Default::default()
        }
    }
}

fn at_every_size(scope: &Scope) -> [Option<Scope>; 4] {
    Size::ALL.map(|_| Some(scope.clone()))
}

/// Returns `small` below the size `from`, and `large` from there on.
fn switch_at(from: Option<Size>, small: &Scope, large: &Scope) -> [Option<Scope>; 4] {
    Size::ALL.map(|size| {
        let scope = if size < from? { small } else { large };
        Some(scope.clone())
    })
}

/// Reads `[[published]]`.
pub(super) fn published(file: &Table<'_>) -> Vec<Published> {
    let mut rows = Vec::new();
    for table in file.tables("published", &PUBLISHED) {
        rows.push(Published {
            what: table.text("what"),
            source: table.text("source"),
            value: table.line("value"),
            note: table.text("note"),
            ours: table.get("ours").and_then(sentence).unwrap_or_default(),
            within: table.get("within").and_then(tolerance),
        });
    }
    rows
}

/// Reads `within` of a published number or of `[own-data]`.
pub(super) fn tolerance(node: Node<'_>) -> Option<RangeInclusive<f64>> {
    let ends = node.array("numbers")?.into_iter().map(Node::number);
    match ends.collect::<Option<Vec<f64>>>()?[..] {
        [low, high] if low <= high => Some(low..=high),
        _ => {
            node.problem("`within` needs two numbers, the lower one first");
            None
        }
    }
}
