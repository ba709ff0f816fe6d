//! `reproduce explain`: shows which part of a cache key changed.

use std::collections::BTreeMap;

use anyhow::Result;
use harness_core::Size;
use harness_core::seeds::ROOT_SEED;
use harness_engine::{Explanation, Reason, Work};
use harness_project::experiment;
use serde_json::json;

use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Explains the cache misses of `PAPER[/EXPERIMENT]`, per cell or per experiment.
pub(crate) fn explain(
    session: &Session,
    target: Option<&str>,
    size: Size,
    list_cells: bool,
) -> Result<Status> {
    let project = session.project()?;
    let (slug, name) = match target.map(|target| target.split_once('/').unwrap_or((target, ""))) {
        Some((slug, name)) => (Some(slug.to_owned()), name),
        None => (None, ""),
    };
    let papers = project.load(slug.as_slice())?;
    if let [only] = papers.as_slice()
        && !name.is_empty()
    {
        experiment(&only.manifest, name)?;
    }
    let engine = project.engine(project.store(), project.datasets())?;
    let work = papers.iter().map(|loaded| {
        let mut work = Work::whole(&loaded.paper, &loaded.manifest, size, ROOT_SEED);
        work.cells
            .retain(|cell| name.is_empty() || cell.experiment == name);
        work
    });
    let plan = engine.plan(work)?;
    let explanations = engine.explain(&plan);
    let (total, hits) = (plan.jobs().len(), plan.hits().count());
    if session.json {
        let misses: Vec<_> = explanations
            .iter()
            .map(|explanation| {
                json!({
                    "identity": explanation.cell.id().to_string(),
                    "explanation": explanation.to_string(),
                })
            })
            .collect();
        output::json(&json!({ "schema": 1, "cells": total, "stored": hits, "misses": misses }))?;
    } else if !session.quiet {
        let lines: Vec<String> = explanations.iter().map(ToString::to_string).collect();
        if list_cells {
            lines.iter().try_for_each(|line| output::line(line))?;
        } else if !explanations.is_empty() {
            output::line(&summary(&explanations))?;
        }
        output::line(&format!(
            "{total} cells: {hits} cached, {} to run",
            total - hits
        ))?;
    }
    Ok(Status::Success)
}

/// Counts the misses by experiment and reason.
fn summary(explanations: &[Explanation]) -> String {
    let mut counts: BTreeMap<(String, String), usize> = BTreeMap::new();
    for explanation in explanations {
        let cell = &explanation.cell;
        let reason = if let Reason::New { .. } = explanation.reason {
            "axis values differ from the cached ones (see `--cells`)".to_owned()
        } else {
            format!("{explanation:#}")
        };
        let target = format!("{}/{}", cell.paper, cell.experiment);
        *counts.entry((target, reason)).or_default() += 1;
    }
    let counts = counts.into_iter();
    let rows = counts.map(|((target, reason), count)| vec![target, count.to_string(), reason]);
    output::columns(&rows.collect::<Vec<_>>())
}
