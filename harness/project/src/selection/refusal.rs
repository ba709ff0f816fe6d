//! Leaves out the experiments that cannot use a user's table, so that the page can say why.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::Result;
use harness_core::manifest::{DATA_CHECK, ExperimentSpec, leave_untested, restrict};
use harness_core::{Cell, Dataset, Paper, grid};
use harness_scheduler::{DataChecks, Engine};

use crate::request::ParsedRequest;
use crate::selection::Selected;

/// Removes the experiments that refuse the user's table from a paper that answers a question about it, and returns
/// their reasons. For other papers, and for an experiment that was asked for by name, a refusal is an error of the plan.
pub(crate) fn leave_out_refused(
    selected: &mut Selected,
    request: &ParsedRequest,
    engine: &Engine,
) -> Result<BTreeMap<String, String>> {
    let Selected {
        paper,
        manifest,
        cells,
        ..
    } = selected;
    let mut refused = BTreeMap::new();
    let is_whole = request.experiment.is_none() && request.cell.is_none();
    if !is_whole || paper.runner(DATA_CHECK).is_none() {
        return Ok(refused);
    }
    let own_data = manifest.own_data.clone();
    let Some(own) = own_data.filter(|own| manifest.experiment(&own.experiment).is_some()) else {
        return Ok(refused);
    };

    let table = engine.datasets().load(&own.dataset)?;
    let tables = BTreeMap::from([(own.dataset, Arc::unwrap_or_clone(table))]);
    for spec in &manifest.experiments {
        let reason = refusal(paper, spec, cells, &tables, engine.data_checks());
        refused.extend(reason.map(|reason| (spec.name.clone(), reason)));
    }

    if !refused.is_empty() {
        restrict(manifest, |name| !refused.contains_key(name));
        leave_untested(manifest, request.size);
        *cells = grid::cells(manifest, request.size);
    }
    Ok(refused)
}

/// Checks the first cell of an experiment that reads only this table. The plan checks the others.
fn refusal(
    paper: &Paper,
    spec: &ExperimentSpec,
    cells: &[Cell],
    tables: &BTreeMap<String, Dataset>,
    checks: &DataChecks,
) -> Option<String> {
    let runner = paper.runner(&spec.runs)?;
    let reads_table = |cell: &&Cell| {
        let read = (runner.datasets)(&cell.axes, spec.schedule_axis());
        tables.keys().map(String::as_str).eq(read)
    };
    let mut cells = cells.iter().filter(|cell| cell.experiment == spec.name);
    let cell = cells.find(reads_table)?;
    checks.check(paper, spec, cell, tables).err()
}
