//! Prints the full results of `run --cell`.

use std::collections::BTreeMap;

use anyhow::Result;
use harness_core::run::{Curve, Run};
use harness_core::{Outcome, RunTable};
use harness_project::usage_error;
use harness_report::json_number;
use harness_scheduler::Execution;
use serde_json::{Value, json};

use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Prints everything that the cells recorded.
pub(crate) fn print_cells(
    session: &Session,
    prefix: &str,
    execution: &Execution,
) -> Result<Status> {
    let runs: Vec<&Run> = execution.tables.values().flat_map(RunTable::runs).collect();
    if runs.is_empty() {
        return usage_error(format!("no cell id starts with `{prefix}`"));
    }

    if session.json {
        let cells: Vec<Value> = runs.iter().copied().map(as_json).collect();
        output::json(&json!({ "schema": 1, "cells": cells }))?;
    } else {
        for run in &runs {
            print_run(run)?;
        }
    }

    let has_failure = runs
        .iter()
        .any(|run| matches!(run.outcome, Outcome::Failed { .. }));
    Ok(Status::success_if(!has_failure))
}

fn print_run(run: &Run) -> Result<()> {
    let digest = run.records.digest(&run.outcome);
    output::line(&format!(
        "{}\n  {:?}, digest {digest}",
        run.cell, run.outcome
    ))?;

    for (metric, value) in &run.records.scalars {
        output::line(&format!("  {metric} = {value}"))?;
    }
    for (metric, curve) in &run.records.curves {
        for (step, value) in curve.points() {
            output::line(&format!("  {metric} @ {step} = {value}"))?;
        }
    }
    Ok(())
}

fn as_json(run: &Run) -> Value {
    let records = &run.records;
    let scalars: BTreeMap<&str, Value> = records
        .scalars
        .iter()
        .map(|(metric, value)| (metric.as_str(), json_number(*value)))
        .collect();
    let curves: BTreeMap<&str, Value> = records
        .curves
        .iter()
        .map(|(metric, curve)| (metric.as_str(), points_json(curve)))
        .collect();

    json!({
        "cell": run.cell.to_string(), "identity": run.cell.id().to_string(),
        "outcome": run.outcome.name(), "digest": records.digest(&run.outcome),
        "scalars": scalars, "curves": curves,
    })
}

fn points_json(curve: &Curve) -> Value {
    curve
        .points()
        .map(|(step, value)| json!([step, json_number(value)]))
        .collect()
}
