//! Prints the output of `run --plan`.

use std::collections::BTreeMap;

use anyhow::Result;
use harness_core::Cell;
use harness_project::RunPlan;
use serde_json::json;

use crate::exit::Status;
use crate::output;
use crate::progress::plan_text;
use crate::session::Session;

/// Prints the time estimate, and the cell counts per experiment or, for several papers, per paper.
pub fn print_plan(session: &Session, plan: &RunPlan) -> Result<Status> {
    if session.json {
        let cells: Vec<_> = cells_json(plan).collect();
        output::json(&json!({ "schema": 1, "cells": cells }))?;
        return Ok(Status::Success);
    }

    output::line(output::columns(&count_rows(plan, session.verbose)).trim_end())?;

    let text = plan_text(
        plan.cells.len(),
        plan.uncached(),
        &plan.reasons,
        plan.estimate,
        &plan.untimed_axes,
        plan.jobs,
    );
    output::line(&output::wrapped(&text))?;
    if let Some(timing) = &plan.timing {
        output::line(&output::wrapped(&timing.describe()))?;
    }
    Ok(Status::Success)
}

/// Describes each cell of a plan.
pub(super) fn cells_json(plan: &RunPlan) -> impl Iterator<Item = serde_json::Value> {
    plan.cells.iter().map(|(cell, is_stored)| {
        json!({
            "cell": cell.to_string(),
            "identity": cell.id().to_string(),
            "stored": is_stored,
        })
    })
}

/// Returns the header and the rows of the table of cell counts.
fn count_rows(plan: &RunPlan, verbose: bool) -> Vec<Vec<String>> {
    // The cells are sorted.
    let paper = |cell: Option<&(Cell, bool)>| cell.map(|(cell, _)| cell.paper.clone());
    let is_detailed = verbose || paper(plan.cells.first()) == paper(plan.cells.last());

    let mut counts: BTreeMap<(&str, Option<&str>), (usize, usize)> = BTreeMap::new();
    let mut rest = &plan.cells[..];
    while let Some((cell, _)) = rest.first() {
        let is_same =
            |other: &Cell| other.paper == cell.paper && other.experiment == cell.experiment;
        let cells;
        (cells, rest) = rest.split_at(rest.partition_point(|(other, _)| is_same(other)));

        let experiment = is_detailed.then_some(cell.experiment.as_str());
        let (total, hits) = counts.entry((&cell.paper, experiment)).or_default();
        *total += cells.len();
        *hits += cells.iter().filter(|(_, is_stored)| *is_stored).count();
    }

    let unit = if is_detailed { "experiment" } else { "paper" };
    let mut rows = output::headed(&[unit, "cells", "cached", "to run"]);
    for ((paper, experiment), (total, hits)) in counts {
        let name = experiment.map_or(paper.to_owned(), |name| format!("{paper}/{name}"));
        rows.push(vec![
            name,
            total.to_string(),
            hits.to_string(),
            (total - hits).to_string(),
        ]);
    }
    rows
}
