//! `[[claim]]` and `[[deviation]]`.

use super::control::{self, ControlDraft};
use super::curve::CurveDraft;
use super::experiment::{ExperimentDraft, Shared, named};
use super::keys::{CONTROL, MISREAD, REVISION, TEST};
use super::reader::{Node, Table, forbid};
use super::test::{self, TestDraft};
use super::{claim_rules, one_line};
use crate::diagnostics::Problem;
use crate::model::{Claim, Deviation, Kind, Manifest, Misreading, Revision, Test};

/// A claim with its source node and the drafts of its tests and controls.
pub(super) struct ClaimDraft<'a> {
    pub(super) claim: Claim,
    pub(super) node: Node<'a>,
    pub(super) tests: Vec<TestDraft<'a>>,
    pub(super) controls: Vec<ControlDraft<'a>>,
}

impl ClaimDraft<'_> {
    /// Returns the test of a one-line claim, or those under `all`.
    pub(super) fn all_tests(&self) -> impl Iterator<Item = &Test> {
        let written = self.tests.iter().map(|draft| &draft.test);
        self.claim.tests.iter().chain(written)
    }
}

/// Reads one claim.
pub(super) fn claim<'a>(
    table: &Table<'a>,
    shared: &Shared<'a>,
    experiments: &[ExperimentDraft<'a>],
    curves: &[CurveDraft<'a>],
    manifest: &Manifest,
) -> ClaimDraft<'a> {
    let node = table.node;
    check_keys(table);

    let tests: Vec<TestDraft<'_>> = table
        .tables("all", &TEST)
        .into_iter()
        .map(|table| test::test(&table, node, shared.defaults, experiments, curves))
        .collect();
    let controls: Vec<ControlDraft<'_>> = table
        .tables("controls", &CONTROL)
        .into_iter()
        .map(|table| control::control(&table, &tests, experiments))
        .collect();
    if !node.has("untested") && !node.has("test") {
        check_complete(node, tests.is_empty(), controls.is_empty());
    }

    let kinds = Kind::ALL.map(|kind| (kind.name(), kind));
    let figure = table.get("figure");
    let misread = misreading(node);
    let misread_tests = tests
        .iter()
        .filter_map(|draft| Some((draft.test.name.clone(), misreading(draft.node)?)));
    let successor = table.get("superseded-by").and_then(Node::line);
    let successor = successor.or(misread.as_ref().map(|it| it.successor.as_str()));
    let claim = Claim {
        id: identifier(table),
        says: table.text("says"),
        source: table.text("source"),
        sheet: table.text("sheet"),
        kind: table.word("kind", &kinds).unwrap_or_default(),
        basis: table.get("basis").map(Node::basis).unwrap_or_default(),
        tolerance: table.text("tolerance"),
        tests: Vec::new(),
        controls: Vec::new(),
        uncontrolled: table.text("uncontrolled"),
        untested: table.optional_text("untested"),
        figure: match figure {
            Some(location) => resolve_figure(location, node, experiments),
            None => tests
                .iter()
                .find_map(|draft| matched_figure(&draft.test, experiments)),
        },
        lead: lead(table, &tests),
        is_one_line: node.has("test"),
        rules: claim_rules::rules(table, manifest),
        expects_failed_runs: table.optional_text("expects-failed-runs"),
        revisions: table.get("revised").map(revisions).unwrap_or_default(),
        reclassified: table.optional_text("reclassified"),
        superseded_by: successor.map(str::to_owned),
        withdrawn: table.optional_text("withdrawn"),
        detached: table.optional_text("detached"),
        misread,
        misread_tests: misread_tests.collect(),
    };
    ClaimDraft {
        claim,
        node,
        tests,
        controls,
    }
}

/// Reads one or several revisions of a claim.
pub(super) fn revisions(node: Node<'_>) -> Vec<Revision> {
    let tables = node
        .items()
        .into_iter()
        .filter_map(|item| item.table(&REVISION));
    let revisions = tables.map(|table| Revision {
        change: table.text("change"),
        earlier_criterion: table.text("earlier-criterion"),
        earlier_result: table.text("earlier-result"),
        has_failed: table.flag("failed"),
        test: table.get("test").and_then(Node::line).map(str::to_owned),
    });
    revisions.collect()
}

/// Reads the key `misread` of a claim or a test.
fn misreading(owner: Node<'_>) -> Option<Misreading> {
    let table = owner.get("misread")?.table(&MISREAD)?;
    Some(Misreading {
        source: table.line("source"),
        because: table.text("because").trim().to_owned(),
        successor: table.line("successor"),
    })
}

/// Checks the keys that depend on the claim's form: one-line, long or untested.
fn check_keys(table: &Table<'_>) {
    let node = table.node;
    if node.has("test") {
        let long_keys = ["all", "controls", "estimand", "untested"];
        forbid(node, &long_keys, "cannot be combined with `test`");
    } else {
        table.demand(&["id", "says"]);
        forbid(
            node,
            &["tune"],
            "needs a one-line `test`; in a paper, move it to the [[experiment]]",
        );
        forbid(node, &["at", "differences"], "needs a one-line `test`");
    }

    if node.has("untested") {
        for key in ["all", "controls", "uncontrolled"] {
            if let Some(value) = node.get(key) {
                value.problem(format!("an untested claim cannot have `{key}`"));
            }
        }
    }
}

/// Adds the test of a one-line claim, and its default id and statement.
pub(super) fn complete_one_line(
    claim: &mut Claim,
    number: usize,
    table: &Table<'_>,
    experiments: &[ExperimentDraft<'_>],
    manifest: &Manifest,
) {
    if claim.id.is_empty() {
        claim.id = format!("C{number}");
    }
    if let Some((test, completion)) = one_line::test(table, experiments, manifest, &mut claim.rules)
    {
        if claim.says.is_empty() {
            claim.says = one_line::statement(table, &test, completion, manifest);
        }
        claim.tests.push(test);
    }
}

/// Checks that a tested claim has tests, and not both controls and a reason to have none.
fn check_complete(node: Node<'_>, no_tests: bool, no_controls: bool) {
    if no_tests {
        let note = "give `all = [{ … }]`, or `untested = \"reason\"`";
        node.reject("the claim has no tests", note);
    }
    if !no_controls && node.has("uncontrolled") {
        let span = node.child("uncontrolled").key_span;
        let problem = Problem::new(span, "`uncontrolled` conflicts with `controls`");
        node.push(problem.note("give `uncontrolled` in the test that no control makes fail"));
    }
}

/// Resolves the name of a claim's figure.
fn resolve_figure(
    location: Node<'_>,
    claim: Node<'_>,
    experiments: &[ExperimentDraft<'_>],
) -> Option<(String, String)> {
    let text = location.line()?;
    let own_experiment = claim.child("experiment").value.as_str();
    let (experiment, id) = text
        .split_once('/')
        .or(own_experiment.map(|name| (name, text)))?;

    let Some(draft) = named(experiments, experiment) else {
        let names = experiments.iter().map(|draft| draft.spec.name.as_str());
        location.unknown("experiment", experiment, names);
        return None;
    };

    let figures = &draft.spec.figures;
    if !figures.iter().any(|figure| figure.id == id) {
        let ids = figures.iter().map(|figure| figure.id.as_str());
        location.unknown("figure", id, ids);
    }
    Some((experiment.to_owned(), id.to_owned()))
}

/// Returns the figure that shows the published curve of a test.
fn matched_figure(test: &Test, experiments: &[ExperimentDraft<'_>]) -> Option<(String, String)> {
    let curve = &test.statistic.curve_match()?.curve;
    let mut figures = named(experiments, &test.experiment)?.spec.figures.iter();
    let figure = figures.find(|figure| figure.published.as_ref() == Some(curve))?;
    Some((test.experiment.clone(), figure.id.clone()))
}

/// Reads `lead`, the test that is shown first.
fn lead(table: &Table<'_>, tests: &[TestDraft<'_>]) -> Option<String> {
    let node = table.get("lead")?;
    let name = node.line()?;
    test::check_test_exists(node, name, tests);
    Some(name.to_owned())
}

/// Reads the id of a claim or deviation, such as `C1`, `D2` or `C9b`.
fn identifier(table: &Table<'_>) -> String {
    let Some(node) = table.get("id") else {
        return String::new();
    };
    let text = node.text().unwrap_or_default();
    if !text.chars().all(|c| c.is_ascii_alphanumeric() || c == '-') {
        let note = "ids are letters, digits and hyphens";
        node.reject(format!("`{text}` is not an id"), note);
    }
    text.to_owned()
}

/// Reads one deviation.
pub(super) fn deviation<'a>(table: &Table<'a>) -> (Deviation, Node<'a>) {
    let claims = table.items("claims").into_iter().filter_map(Node::text);
    let deviation = Deviation {
        id: identifier(table),
        claims: claims.map(str::to_owned).collect(),
        says: table.text("says"),
    };
    (deviation, table.node)
}
