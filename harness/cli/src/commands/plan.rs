//! Prints the output of `run --plan`.

use std::collections::BTreeMap;

use anyhow::Result;
use harness_project::RunPlan;
use serde_json::json;

use crate::exit::Status;
use crate::output;
use crate::progress::plan_text;
use crate::session::Session;

/// Prints the cell counts per experiment and the time estimate.
pub(crate) fn print_plan(session: &Session, plan: &RunPlan) -> Result<Status> {
    if session.json {
        let cells: Vec<_> = plan
            .cells
            .iter()
            .map(|(cell, is_stored)| {
                json!({
                    "cell": cell.to_string(),
                    "identity": cell.id().to_string(),
                    "stored": is_stored,
                })
            })
            .collect();
        output::json(&json!({ "schema": 1, "cells": cells }))?;
        return Ok(Status::Success);
    }
    let mut rows = vec![
        ["experiment", "cells", "cached", "to run"]
            .map(str::to_owned)
            .to_vec(),
    ];
    let mut counts: BTreeMap<(&str, &str), (usize, usize)> = BTreeMap::new();
    for (cell, is_stored) in &plan.cells {
        let count = counts
            .entry((cell.paper.as_str(), cell.experiment.as_str()))
            .or_default();
        count.0 += 1;
        count.1 += usize::from(*is_stored);
    }
    for ((paper, experiment), (total, hits)) in counts {
        let numbers = [total, hits, total - hits].map(|count| count.to_string());
        rows.push([vec![format!("{paper}/{experiment}")], numbers.to_vec()].concat());
    }
    output::line(output::columns(&rows).trim_end())?;
    let misses = plan
        .cells
        .iter()
        .filter(|(_, is_stored)| !is_stored)
        .count();
    output::line(&plan_text(
        plan.cells.len(),
        misses,
        &plan.reasons,
        plan.estimate,
        plan.jobs,
    ))?;
    Ok(Status::Success)
}
