//! Reads `[[held-out]]`.
//!
//! Every command parses the manifest, so this file checks only names. [`apply`] builds the changed grids and checks
//! them against the code, for the two commands that need them.

pub(super) mod apply;

use std::collections::BTreeSet;

use super::axes;
use super::claim::ClaimDraft;
use super::experiment::ExperimentDraft;
use super::keys::HELD_OUT;
use super::reader::{Node, Table, forbid};
use super::test::TestDraft;
use crate::diagnostics::Problem;
use crate::model::{ExperimentSpec, HeldOutProblem, NewValues, TestName};

const KEY: &str = "held-out";
const MAX_REPLICATES: i64 = 100_000;

/// The parts of a manifest that a problem can name.
pub(super) struct Declared<'d, 'a> {
    pub(super) experiments: &'d [ExperimentDraft<'a>],
    pub(super) claims: &'d [ClaimDraft<'a>],
}

/// Reads the problems; `None` if the manifest lacks the key.
pub(super) fn read(file: &Table<'_>, declared: &Declared<'_, '_>) -> Option<Vec<HeldOutProblem>> {
    file.get(KEY)?;
    if super::plugin::has_table(file.node) {
        let reason = "is only for papers, not for a race or a study";
        forbid(file.node, &[KEY], reason);
        return None;
    }

    let tables = file.tables(KEY, &HELD_OUT);
    let problems = tables.iter().map(|table| problem(table, declared));
    Some(problems.collect())
}

fn problem(table: &Table<'_>, declared: &Declared<'_, '_>) -> HeldOutProblem {
    let node = table.node;
    let ((tests, guards), are_tests_valid) = node.problems.track(|| {
        let tests = test_names(table.get("tests"), declared, &BTreeSet::new());
        let guards = test_names(table.get("guards"), declared, &tests);
        (tests, guards)
    });
    if !node.has("set") && !node.has("data") {
        let note = "such as `set = { nodes = 32 }`";
        node.reject("a held-out problem needs `set` or `data`", note);
    }

    let data = table.entries("data", "datasets").into_iter();
    let replicates = table.integer("replicates", 1, MAX_REPLICATES);
    let mut problem = HeldOutProblem {
        name: table.line("name"),
        tests,
        guards,
        set: Vec::new(),
        data: data
            .filter_map(|entry| Some((entry.key.to_owned(), entry.line()?.to_owned())))
            .collect(),
        replicates: replicates.map(|count| count as u32),
        because: table.text("because").trim().to_owned(),
        analysis: table.text("analysis").trim().to_owned(),
    };

    // A wrong test would make its axes look wrong too.
    if are_tests_valid && !problem.tests.is_empty() {
        let experiments = tested_experiments(&problem, declared);
        let entries = table.entries("set", "axis values").into_iter();
        problem.set = entries
            .filter_map(|entry| new_values(entry, &experiments))
            .collect();
    }
    problem
}

/// Reads `tests` or `guards`. None may be among those that are `taken`.
fn test_names(
    node: Option<Node<'_>>,
    declared: &Declared<'_, '_>,
    taken: &BTreeSet<TestName>,
) -> BTreeSet<TestName> {
    let mut names = BTreeSet::new();
    let Some(node) = node else { return names };
    if node.items().is_empty() {
        node.problem(format!("`{}` names no test", node.key));
    }

    for item in node.items() {
        let Some((claim, tests)) = named_tests(item, declared.claims) else {
            continue;
        };
        for TestDraft { test, .. } in tests {
            let name = TestName {
                claim: claim.to_owned(),
                test: test.name.clone(),
            };
            let mut specs = declared.experiments.iter().map(|draft| &draft.spec);
            if specs.any(|spec| spec.name == test.experiment && spec.is_on_request) {
                item.problem(format!("claim `{claim}` runs only on request"));
                break;
            }
            if taken.contains(&name) || !names.insert(name) {
                item.problem(format!("the test `{claim}.{}` appears twice", test.name));
                break;
            }
        }
    }
    names
}

/// Returns the id of the claim in `CLAIM` or `CLAIM.TEST`, with the tests that this means.
fn named_tests<'d, 'a>(
    item: Node<'_>,
    claims: &'d [ClaimDraft<'a>],
) -> Option<(&'d str, Vec<&'d TestDraft<'a>>)> {
    let text = item.line()?;
    let find = |id: &str| claims.iter().find(|draft| draft.claim.id == id);
    let (id, test) = match text.split_once('.') {
        Some((id, test)) if find(text).is_none() => (id, Some(test)),
        _ => (text, None),
    };
    let Some(claim) = find(id) else {
        let ids = claims.iter().map(|draft| draft.claim.id.as_str());
        item.unknown("claim", id, ids);
        return None;
    };

    match test {
        _ if claim.tests.is_empty() => item.problem(format!("claim `{id}` has no tests")),
        Some(test) => super::test::check_test_exists(item, test, &claim.tests),
        None => {}
    }
    let is_named = |draft: &&TestDraft<'_>| test.is_none_or(|test| draft.test.name == test);
    Some((
        &claim.claim.id,
        claim.tests.iter().filter(is_named).collect(),
    ))
}

/// Returns the experiments that a problem's tests and guards read.
fn tested_experiments<'d>(
    problem: &HeldOutProblem,
    declared: &Declared<'d, '_>,
) -> Vec<&'d ExperimentSpec> {
    let mut names = BTreeSet::new();
    for claim in declared.claims {
        let tests = claim.tests.iter().map(|draft| &draft.test);
        let read = tests.filter(|test| problem.reads(&claim.claim.id, &test.name));
        names.extend(read.map(|test| test.experiment.as_str()));
    }
    let specs = declared.experiments.iter().map(|draft| &draft.spec);
    specs.filter(|spec| names.contains(&*spec.name)).collect()
}

/// Reads one entry of `set`.
fn new_values(entry: Node<'_>, experiments: &[&ExperimentSpec]) -> Option<NewValues> {
    let key = entry.key;
    if entry.value.is_table() {
        let note = "for an axis of one experiment, quote the whole key: \"EXPERIMENT.AXIS\" = …";
        let message = format!("`{key}` must be a value or a list");
        entry.at_key().reject(message, note);
        return None;
    }

    let names = experiments.iter().map(|spec| spec.name.as_str());
    let known = experiments.iter().flat_map(|spec| spec.axis_names());
    let (experiment, axis) = match key.split_once('.') {
        Some((experiment, axis)) => (Some(experiment), axis),
        None => (None, key),
    };
    match experiment {
        Some(name) if !names.clone().any(|other| other == name) => {
            let message = format!("no test of this problem reads an experiment `{name}`");
            entry.push(Problem::new(entry.key_span, message).suggest(name, names));
        }
        None if !experiments.is_empty() && !known.clone().any(|other| other == axis) => {
            let message = format!("no tested experiment has an axis `{axis}`");
            let note = format!(
                "if the code has it as an optional axis, write \"{}.{axis}\"",
                experiments[0].name
            );
            let problem = Problem::new(entry.key_span, message).suggest(axis, known);
            entry.push(problem.note(note));
        }
        _ => {}
    }

    Some(NewValues {
        experiment: experiment.map(str::to_owned),
        axis: axis.to_owned(),
        values: axes::values(entry)?,
    })
}
