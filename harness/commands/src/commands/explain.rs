//! `reproduce explain`: shows which part of a cache key changed.

use std::collections::BTreeMap;

use anyhow::Result;
use harness_core::Size;
use harness_project::{Miss, RunRequest};
use harness_scheduler::Reason;
use serde_json::{Value, json};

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
    let mut request = RunRequest::default();
    request
        .papers
        .extend(target.map(|target| target.trim_end_matches('/').to_owned()));
    request.size = size;
    let (total, misses) = session.project()?.explain(&request)?;
    let hits = total - misses.len();

    if session.json {
        let misses: Vec<_> = misses.iter().map(as_json).collect();
        output::json(&json!({ "schema": 1, "cells": total, "stored": hits, "misses": misses }))?;
    } else if !session.quiet {
        if list_cells {
            for miss in &misses {
                output::line(&as_text(miss))?;
            }
        } else if !misses.is_empty() {
            output::line(&summary(&misses))?;
        }
        output::line(&format!(
            "{total} cells: {hits} cached, {} to run",
            total - hits
        ))?;
    }
    Ok(Status::Success)
}

fn as_json(miss: &Miss) -> Value {
    json!({ "identity": miss.explanation.cell.id().to_string(), "explanation": as_text(miss) })
}

fn as_text(miss: &Miss) -> String {
    format!("{}: {}", miss.explanation.cell, reason(miss))
}

fn reason(miss: &Miss) -> String {
    let outdated = miss.outdated.clone();
    outdated.unwrap_or_else(|| format!("{:#}", miss.explanation))
}

/// Counts the misses by experiment and reason.
fn summary(misses: &[Miss]) -> String {
    let mut counts: BTreeMap<(String, String), usize> = BTreeMap::new();
    for miss in misses {
        let cell = &miss.explanation.cell;
        let is_new = matches!(miss.explanation.reason, Reason::New { .. });
        let reason = if is_new && miss.outdated.is_none() {
            "axis values differ from the cached ones (see `--cells`)".to_owned()
        } else {
            reason(miss)
        };
        let target = format!("{}/{}", cell.paper, cell.experiment);
        *counts.entry((target, reason)).or_default() += 1;
    }

    let rows: Vec<_> = counts
        .into_iter()
        .map(|((target, reason), count)| vec![target, count.to_string(), reason])
        .collect();
    output::columns(&rows)
}
