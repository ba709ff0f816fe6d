//! The off-grid checks fail on a faulty paper, and if they check nothing.

use harness_cell::{CellContext, CellResult, Experiment, Outcome, Paper, Runner};
use harness_testkit::{all_rows_are_used, named_values_run};
use serde::Deserialize;

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    Sum,
    Mean,
}

/// Adds the labels of at most 150 rows, whatever the method.
#[derive(Deserialize)]
struct Faulty {
    #[expect(dead_code, reason = "the fault under test")]
    method: Method,
}

impl Experiment for Faulty {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["iris"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let data = cell.dataset("iris")?;
        cell.scalar(
            "total",
            (0..data.rows.min(150)).map(|row| data.label(row)).sum(),
        )?;
        Ok(Outcome::Done)
    }
}

static PAPER: Paper = Paper {
    slug: "faulty",
    manifest: r#"schema = 2

[paper]
slug = "faulty"
title = "A faulty paper"

[[experiment]]
name = "labels"
axes = { method = "sum" }
replicates = 1
datasets = "iris"
scalars = { total = "the sum of the labels" }

[[claim]]
id = "C1"
says = "The total is positive."
experiment = "labels"
estimand = "deterministic"
all = [{ metric = "total", at-least = 1 }]
"#,
    experiments: &[Runner::of::<Faulty>("labels")],
    checks: &[],
};

#[test]
#[should_panic(expected = "changing the last rows does not change the result")]
fn ignored_rows_are_found() {
    all_rows_are_used(&[&PAPER]);
}

#[test]
#[should_panic(expected = "method=mean and sum give identical results")]
fn an_ignored_method_is_found() {
    named_values_run(&[&PAPER], &[]);
}

#[test]
#[should_panic(expected = "no experiment reads a dataset")]
fn checking_no_table_fails() {
    all_rows_are_used(&[]);
}

#[test]
#[should_panic(expected = "no axis has two named values")]
fn comparing_no_values_fails() {
    named_values_run(&[], &[]);
}
