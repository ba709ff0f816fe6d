//! Controls: substitutions under which a claim must come out *not reproduced*.

use std::collections::BTreeSet;

use super::axes;
use super::experiment::{ExperimentDraft, named};
use super::reader::{Node, Table};
use super::test::{self, TestDraft};
use crate::axes::Axes;
use crate::claims::DOING_NOTHING;
use crate::model::Control;
use crate::size::Size;

/// A control with its source node, and whether its substitution was read without problems.
pub(super) struct ControlDraft<'a> {
    pub(super) control: Control,
    pub(super) node: Node<'a>,
    pub(super) valid: bool,
}

/// Reads one control of a claim with these tests.
pub(super) fn control<'a>(
    table: &Table<'a>,
    tests: &[TestDraft<'a>],
    experiments: &[ExperimentDraft<'a>],
) -> ControlDraft<'a> {
    let node = table.node;
    let ((set, select), valid) = node.problems.track(|| {
        let set = table.get("set").map(axes::point);
        (set.unwrap_or_default(), axes::selection(table.get("where")))
    });
    let adds = added_axes(&set, tests, experiments);

    let name = node.child("name");
    if name.value.as_str() == Some(DOING_NOTHING) {
        name.problem("this name is reserved: every test is already checked against doing nothing");
    }

    let sizes = Size::ALL.map(|size| (size.name(), size));
    let size_nodes = table.items("sizes");
    let control = Control {
        name: table.line("name"),
        set,
        select,
        experiment: table.optional_name("experiment"),
        tests: test_names(table, tests),
        sizes: size_nodes
            .into_iter()
            .filter_map(|node| node.word(&sizes))
            .collect(),
        adds,
        because: table.text("because"),
        finding: table.optional_text("finding"),
    };
    ControlDraft {
        control,
        node,
        valid: valid && node.has("set"),
    }
}

/// Returns the axes of `set` that only controls have, each after the name of its experiment.
fn added_axes(
    set: &Axes,
    tests: &[TestDraft<'_>],
    experiments: &[ExperimentDraft<'_>],
) -> BTreeSet<(String, String)> {
    let mut added = BTreeSet::new();
    for test in tests {
        let name = &test.test.experiment;
        let Some(experiment) = named(experiments, name) else {
            continue;
        };
        for axis in &experiment.control_axes {
            if set.get(axis).is_some() {
                added.insert((name.clone(), axis.clone()));
            }
        }
    }
    added
}

/// Reads the names of the tests that the control applies to.
fn test_names(table: &Table<'_>, tests: &[TestDraft<'_>]) -> Vec<String> {
    let Some(node) = table.get("tests") else {
        return Vec::new();
    };
    if node.items().is_empty() {
        node.problem("a control must apply to at least one test");
    }
    for item in node.items() {
        if let Some(name) = item.line() {
            test::check_test_exists(item, name, tests);
        }
    }
    node.distinct_strings(Node::line)
}
