//! `reproduce show`: describes a paper, an experiment or a cell.

use std::path::Path;

use anyhow::Result;
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::seeds::{ROOT_SEED, Streams};
use harness_core::{Axes, Cell, Size, grid};
use harness_project::axes::allowed_on;
use harness_project::cache::stored;
use harness_project::text::count;
use harness_project::{LoadedPaper, Project, experiment, usage_error};
use harness_scheduler::Work;
use serde_json::json;

use crate::call;
use crate::commands::list::{list, print_details};
use crate::exit::Status;
use crate::output;
use crate::plot::plot;
use crate::session::Session;

/// Shows what `PAPER[/EXPERIMENT[/CELL]]` names, or lists its cells.
pub(crate) fn show(
    session: &Session,
    target: &str,
    size: Size,
    list_cells: bool,
    plot_curves: bool,
) -> Result<Status> {
    let project = session.project()?;
    let mut parts = target.splitn(3, '/');
    let paper = parts.next().unwrap_or_default();
    let loaded = if target.contains('/') {
        project.load_whole(paper)?
    } else {
        project.load_one(paper)?
    };
    let manifest = &loaded.manifest;
    let slug = &manifest.paper.slug;

    let Some(name) = parts.next() else {
        return if list_cells {
            let all = grid::cells(manifest, size);
            show_cells(session, &all.iter().collect::<Vec<_>>(), size)
        } else if session.json {
            list(session, std::slice::from_ref(slug))
        } else {
            print_details(project, slug, session.verbose).map(|()| Status::Success)
        };
    };

    let experiment = experiment(manifest, name)?;
    let prefix = parts.next();
    if prefix.is_none() && !list_cells {
        return show_experiment(session, &loaded, experiment, size);
    }

    let all = grid::cells(manifest, size);
    let prefix = prefix.unwrap_or_default();
    let matching: Vec<&Cell> = all
        .iter()
        .filter(|cell| cell.experiment == name && cell.id().to_string().starts_with(prefix))
        .collect();
    match matching.as_slice() {
        [] => usage_error(format!(
            "no cell of {slug}/{name} at size {word} starts with `{prefix}`; `reproduce show \
             {slug}/{name} --cells --size {word}` lists them",
            word = size.word()
        )),
        [cell] if plot_curves => draw(project, &loaded, cell, size),
        [cell] => show_cell(session, manifest, experiment, cell, size),
        many => show_cells(session, many, size),
    }
}

/// One axis of an experiment, as text.
struct AxisSummary<'a> {
    name: &'a str,
    description: String,
    values: Vec<String>,
    /// The values that the experiment's code accepts; empty for a worker.
    allowed: String,
}

/// Prints an experiment's axes, metrics, figures and claims.
fn show_experiment(
    session: &Session,
    paper: &LoadedPaper,
    spec: &ExperimentSpec,
    size: Size,
) -> Result<Status> {
    let manifest = &paper.manifest;
    let slug = &manifest.paper.slug;
    let name = &spec.name;
    let points = grid::points(spec, size);
    let replicates = *spec.replicates.at(size);
    let axes = summarise_axes(paper, spec, size, points.first());
    let cases: Vec<_> = spec
        .cases
        .iter()
        .map(|case| format_case(manifest, case))
        .collect();
    let claims = manifest
        .claims
        .iter()
        .filter(|claim| claim.tests.iter().any(|test| test.experiment == *name));
    let project = session.project()?;
    let source_file = project.source_file(slug, spec);

    if session.json {
        let axes: Vec<_> = axes.iter().map(|axis| axis_as_json(spec, axis)).collect();
        output::json(&json!({
            "schema": 1, "experiment": name, "size": size.name(), "replicates": replicates,
            "points": points.len(), "axes": axes, "cases": cases, "metrics": spec.descriptions,
            "figures": spec.figures.iter().map(|figure| &figure.id).collect::<Vec<_>>(),
            "claims": claims.map(|claim| &claim.id).collect::<Vec<_>>(),
            "source_file": source_file,
        }))?;
        return Ok(Status::Success);
    }

    output::line(&output::wrapped(&format!(
        "{slug}/{name}: {}\n",
        spec.question
    )))?;
    if let Some(note) = &spec.note {
        output::line(&(output::wrapped(&output::one_line(note)) + "\n"))?;
    }
    let rows: Vec<_> = axes
        .iter()
        .flat_map(|axis| axis_rows(manifest, name, axis))
        .collect();
    output::line(&format!("axes\n{}", output::columns(&rows)))?;

    let row = |name: &str, text: &str| vec![format!("  {name}"), text.to_owned()];
    print_section(
        "cases (each combined with all values of the other axes)",
        cases.iter().map(|case| vec![format!("  {case}")]),
    )?;
    print_section(
        "metrics",
        spec.descriptions.iter().map(|(name, text)| row(name, text)),
    )?;
    print_section(
        "figures",
        spec.figures
            .iter()
            .map(|figure| row(&figure.id, &figure.title)),
    )?;
    print_section("claims", claims.map(|claim| row(&claim.id, &claim.says)))?;

    if let Some(file) = source_file {
        // An installed program has the file in its unpacked release.
        let folder = if project.is_release() {
            project.root()
        } else {
            Path::new("")
        };
        output::line(&format!("source file: {}", folder.join(file).display()))?;
    }
    if let Some(tuning) = manifest.tuning(name) {
        output::line(&format!(
            "{} tuned on {}, with {} more replicates as pilots",
            tuning.axes.join(" and "),
            tuning.metric,
            tuning.pilots(size)
        ))?;
    }
    output::line(&format!(
        "{} points × {replicates} replicates at size {}\n\
         change it: {} run {slug}/{name} --set AXIS=V1,V2 --name NAME",
        points.len(),
        size.word(),
        call::of(project),
    ))?;
    Ok(Status::Success)
}

fn format_case(manifest: &Manifest, case: &Axes) -> String {
    let settings: Vec<String> = case
        .iter()
        .map(|(axis, value)| format!("{axis}={}", manifest.columns().format_value(axis, value)))
        .collect();
    settings.join(" ")
}

/// Describes each axis. The allowed values are probed with the other axes at `point`.
fn summarise_axes<'a>(
    paper: &LoadedPaper,
    spec: &'a ExperimentSpec,
    size: Size,
    point: Option<&Axes>,
) -> Vec<AxisSummary<'a>> {
    let runner = paper.paper.runner(&spec.runs);

    spec.axis_names()
        .into_iter()
        .map(|name| AxisSummary {
            name,
            description: describe_axis(&paper.manifest, &spec.name, name),
            values: spec
                .axis_values(name, size)
                .iter()
                .map(|value| paper.manifest.columns().format_value(name, value))
                .collect(),
            allowed: match (runner, point) {
                (Some(runner), Some(point)) => allowed_on(runner, spec, point, name),
                _ => String::new(),
            },
        })
        .collect()
}

fn axis_as_json(spec: &ExperimentSpec, axis: &AxisSummary<'_>) -> serde_json::Value {
    // The values of such an axis come from `cases` instead of the product grid.
    let is_case_axis = !spec.axes.contains_key(axis.name);
    json!({
        "axis": axis.name, "values": axis.values, "allowed": axis.allowed,
        "of_cases": is_case_axis, "description": axis.description,
    })
}

/// Returns the rows of an axis, of which only the first has its name.
fn axis_rows(manifest: &Manifest, experiment: &str, axis: &AxisSummary<'_>) -> Vec<Vec<String>> {
    let values: Vec<String> = axis
        .values
        .iter()
        .map(|value| with_display_name(manifest, experiment, value))
        .collect();
    let lines = [
        ("", &axis.description),
        ("values: ", &values.join(", ")),
        ("allowed: ", &axis.allowed),
    ];

    let mut label = format!("  {}", axis.name);
    let mut rows = Vec::new();
    for (prefix, text) in lines.into_iter().filter(|(_, text)| !text.is_empty()) {
        rows.push(vec![std::mem::take(&mut label), format!("{prefix}{text}")]);
    }
    rows
}

fn with_display_name(manifest: &Manifest, experiment: &str, value: &str) -> String {
    let in_experiment = manifest.names.get(&format!("{experiment}.{value}"));
    match in_experiment.or_else(|| manifest.names.get(value)) {
        Some(name) if name != value => format!("{value} ({name})"),
        _ => value.to_owned(),
    }
}

/// Prints a table below its title, unless it is empty.
fn print_section(title: &str, rows: impl Iterator<Item = Vec<String>>) -> Result<()> {
    let rows: Vec<_> = rows.collect();
    if rows.is_empty() {
        return Ok(());
    }
    output::line(&format!("{title}\n{}", output::columns(&rows)))
}

/// Returns an axis's description or else its display name, with its unit; empty if it has none.
fn describe_axis(manifest: &Manifest, experiment: &str, axis: &str) -> String {
    let help = manifest
        .axis_help
        .get(&format!("{experiment}.{axis}"))
        .or_else(|| manifest.axis_help.get(axis));
    let text = help.or_else(|| manifest.names.get(axis)).cloned();
    match (text, manifest.units.get(axis)) {
        (Some(text), Some(unit)) => format!("{text} ({unit})"),
        (None, Some(unit)) => format!("in {unit}"),
        (text, None) => text.unwrap_or_default(),
    }
}

fn show_cells(session: &Session, cells: &[&Cell], size: Size) -> Result<Status> {
    if session.json {
        let cells: Vec<_> = cells.iter().map(|cell| identity(cell)).collect();
        let value = json!({ "schema": 1, "size": size.name(), "cells": cells });
        output::json(&value)?;
        return Ok(Status::Success);
    }

    let rows: Vec<Vec<String>> = cells
        .iter()
        .map(|cell| {
            vec![
                cell.id().short(),
                cell.experiment.to_string(),
                format!("#{}", cell.replicate),
                cell.axes.to_string(),
            ]
        })
        .collect();
    output::line(output::columns(&rows).trim_end())?;
    let count = count(cells.len(), "cell");
    output::line(&format!("{count} at size {word}", word = size.word()))?;
    Ok(Status::Success)
}

fn identity(cell: &Cell) -> serde_json::Value {
    json!({
        "identity": cell.id().to_string(), "experiment": cell.experiment.as_str(),
        "axes": cell.axes.to_string(), "replicate": cell.replicate,
    })
}

/// Plots the curves of a cached cell.
fn draw(project: &Project, loaded: &LoadedPaper, cell: &Cell, size: Size) -> Result<Status> {
    let work = Work {
        cells: vec![cell.clone()],
        ..Work::whole(&loaded.paper, &loaded.manifest, size, ROOT_SEED)
    };
    let command = rerun_command(project, &loaded.manifest.paper.slug, cell, size);
    let table = stored(project, &work, &command)?;

    output::line(&format!("{cell}\n"))?;
    for run in table.runs() {
        for (metric, curve) in &run.records.curves {
            output::line(&plot(metric, curve))?;
        }
        for (metric, value) in &run.records.scalars {
            output::line(&format!("{metric}: {}", output::number(*value)))?;
        }
    }
    Ok(Status::Success)
}

fn rerun_command(project: &Project, slug: &str, cell: &Cell, size: Size) -> String {
    format!(
        "{} run {slug}/{} --size {word} --cell {}{}",
        call::of(project),
        cell.experiment,
        cell.id().short(),
        crate::remedies::options(),
        word = size.word()
    )
}

/// Prints a cell's parameters, its random streams and the command that reruns it.
fn show_cell(
    session: &Session,
    manifest: &Manifest,
    experiment: &ExperimentSpec,
    cell: &Cell,
    size: Size,
) -> Result<Status> {
    let streams = Streams {
        root: ROOT_SEED,
        cell,
        scopes: &experiment.streams,
    };
    let command = rerun_command(session.project()?, &manifest.paper.slug, cell, size);
    let paths: Vec<(&str, String)> = experiment
        .streams
        .keys()
        .filter_map(|label| Some((label.as_str(), streams.path(label)?)))
        .collect();

    if session.json {
        let mut value = identity(cell);
        value["streams"] = paths
            .iter()
            .map(|(label, path)| json!([label, path]))
            .collect();
        value["root_seed"] = json!(ROOT_SEED);
        value["command"] = json!(command);
        output::json(&value)?;
        return Ok(Status::Success);
    }

    output::line(&format!("{cell}\nidentity  {}\n\nparameters", cell.id()))?;
    let rows: Vec<Vec<String>> = cell
        .axes
        .iter()
        .map(|(name, value)| vec![format!("  {name}"), value.to_string()])
        .collect();
    output::line(&output::columns(&rows))?;

    output::line(&format!("random streams of root seed {ROOT_SEED}"))?;
    let rows: Vec<Vec<String>> = paths
        .into_iter()
        .map(|(label, path)| vec![format!("  {label}"), path])
        .collect();
    output::line(&output::columns(&rows))?;
    output::line(&format!("run only this cell\n  {command}"))?;
    Ok(Status::Success)
}
