//! The tests of a claim.

use super::axes;
use super::criterion;
use super::curve::{CurveDraft, curve_match};
use super::experiment::{ExperimentDraft, named};
use super::keys::STATISTICS;
use super::reader::{Node, Table, look_up};
use super::sentence::{has_only_own_number, sentence};
use super::statistic;
use crate::model::{Criterion, Estimand, Quantity, Selection, Sentence, Statistic, Test};

/// A test with its source nodes, and whether its selection was read without problems.
pub(super) struct TestDraft<'a> {
    pub(super) test: Test,
    pub(super) node: Node<'a>,
    /// The tables that supply its keys: its own, its claim's, then the paper's defaults.
    layers: Vec<Node<'a>>,
    /// The key that names its statistic.
    pub(super) statistic: &'static str,
    pub(super) valid: bool,
}

impl<'a> TestDraft<'a> {
    /// Returns the node of a key, or of the test if the key is absent.
    pub(super) fn locate(&self, key: &str) -> Node<'a> {
        look_up(&self.layers, key).unwrap_or(self.node)
    }

    /// Returns the node of the key that names the statistic.
    pub(super) fn statistic_node(&self) -> Node<'a> {
        self.node.child(self.statistic)
    }

    /// Returns the `where` nodes, innermost first.
    pub(super) fn wheres(&self) -> Vec<Node<'a>> {
        self.layers
            .iter()
            .filter_map(|node| node.get("where"))
            .collect()
    }
}

/// Reads one test of a claim. The key that names its statistic determines which other keys are allowed. Missing
/// keys come from the claim, then from the defaults in `paper`.
pub(super) fn test<'a>(
    table: &Table<'a>,
    claim: Node<'a>,
    paper: Option<Node<'a>>,
    experiments: &[ExperimentDraft<'a>],
    curves: &[CurveDraft<'a>],
) -> TestDraft<'a> {
    let node = table.node;
    let layers: Vec<Node<'a>> = [node, claim].into_iter().chain(paper).collect();

    let experiment = look_up(&[node, claim], "experiment");
    if experiment.is_none() {
        let note = "give `experiment` here or in the [[claim]]";
        node.reject("the test needs an experiment", note);
    }
    let experiment = experiment.and_then(Node::name).unwrap_or_default();

    let estimand = look_up(&layers, "estimand");
    if estimand.is_none() {
        let note = "give `estimand` here, in the [[claim]] or in [defaults]";
        node.reject("the test needs an estimand", note);
    }

    let key = statistic_key(table);
    let draft = named(experiments, experiment);
    let ((select, mut each), selection_valid) = node.problems.track(|| selection(node, claim));
    let (statistic, statistic_valid) = node.problems.track(|| match key? {
        "metric" if node.has("matches") => {
            curve_match(table, curves, &select, &mut each).map(Statistic::Match)
        }
        key => statistic::statistic(table, key, draft),
    });
    let criterion = statistic
        .as_ref()
        .and_then(|statistic| criterion::criterion(table, statistic));
    let valid = selection_valid && statistic_valid && statistic.is_some();

    // Placeholders for values that were reported as invalid. Such a manifest is never returned.
    let statistic = statistic.unwrap_or(Statistic::Custom {
        check: String::new(),
    });
    let name = match table.get("name") {
        Some(node) => node.line().unwrap_or_default().to_owned(),
        None => statistic::name(&statistic),
    };
    let mut test = Test {
        name,
        experiment: experiment.to_owned(),
        select,
        each,
        statistic,
        criterion: criterion.unwrap_or(Criterion::ALL),
        estimand: estimand
            .and_then(criterion::estimand)
            .unwrap_or(Estimand::Deterministic),
        uncontrolled: table.optional_text("uncontrolled"),
        measured: table.get("measured").and_then(measured),
    };
    // No two measurements of a time agree, so a test of one always needs an interval.
    if draft.is_some_and(|draft| draft.spec.tests_time(&test))
        && matches!(test.estimand, Estimand::Surely | Estimand::Deterministic)
    {
        test.estimand = Estimand::Median;
    }
    if valid && let Some(criterion) = criterion {
        criterion::check_attainable(&test, criterion, node);
    }

    TestDraft {
        test,
        node,
        layers,
        statistic: key.unwrap_or("name"),
        valid,
    }
}

/// Reads `where` and `each`. A test inherits them from its claim, unless it reads another experiment.
fn selection<'a>(test: Node<'a>, claim: Node<'a>) -> (Selection, Vec<String>) {
    let inherits = test
        .get("experiment")
        .is_none_or(|name| name.value.as_str() == claim.child("experiment").value.as_str());
    let layers: &[Node<'a>] = if inherits { &[test, claim] } else { &[test] };

    // The test's conditions replace the claim's on the same axis.
    let mut select = Selection::default();
    for layer in layers.iter().rev() {
        select.0.extend(axes::selection(layer.get("where")).0);
    }

    let each = look_up(layers, "each").map(|node| node.distinct_strings(Node::name));
    (select, each.unwrap_or_default())
}

/// Reads `measured`, the phrase that presents the test's estimate.
fn measured(node: Node<'_>) -> Option<Sentence> {
    let sentence = sentence(node)?.with_references(|quantity| *quantity == Quantity::Own);
    if !has_only_own_number(&sentence) {
        let note = "written `{}`, `{:%}` or `{:more|fewer}`";
        node.reject("`measured` has one number, the test's own", note);
    }
    Some(sentence)
}

/// Returns the key that names the statistic, if there is exactly one, and reports keys that it does not allow.
fn statistic_key(table: &Table<'_>) -> Option<&'static str> {
    let given = table.one_of(&STATISTICS, "statistic", "a claim may have several tests")?;
    let key = STATISTICS.into_iter().find(|key| *key == given.key)?;

    let node = table.node;
    for other in table.form.keys {
        if node.has(other.name) && !other.with.is_empty() && !other.with.contains(&key) {
            let message = format!("`{}` cannot be used with `{key}`", other.name);
            let location = node.child(other.name).at_key();
            location.reject(message, format!("it goes with: {}", other.with.join(", ")));
        }
    }
    Some(key)
}

/// Reports a test that the claim does not have.
pub(super) fn check_test_exists(location: Node<'_>, name: &str, tests: &[TestDraft<'_>]) {
    if !tests.iter().any(|draft| draft.test.name == name) {
        let names = tests.iter().map(|draft| draft.test.name.as_str());
        location.unknown("test", name, names);
    }
}
