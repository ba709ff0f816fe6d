//! `reproduce show`: describes a paper, an experiment or a cell.

use anyhow::Result;
use harness_core::manifest::{ExperimentSpec, Manifest};
use harness_core::seeds::{ROOT_SEED, Streams};
use harness_core::{Axes, Cell, Size, grid};
use harness_engine::Work;
use harness_project::axes::allowed_on;
use harness_project::execution::stored;
use harness_project::text::count;
use harness_project::{LoadedPaper, Project, experiment, usage_error};
use serde_json::json;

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
    let in_experiment = all.iter().filter(|cell| cell.experiment == name);
    let prefix = prefix.unwrap_or_default();
    let found: Vec<&Cell> = in_experiment
        .filter(|cell| cell.id().to_string().starts_with(prefix))
        .collect();
    match found.as_slice() {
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

/// Prints an experiment's axes, metrics, figures and claims.
fn show_experiment(
    session: &Session,
    loaded: &LoadedPaper,
    spec: &ExperimentSpec,
    size: Size,
) -> Result<Status> {
    let manifest = &loaded.manifest;
    let (slug, name) = (&manifest.paper.slug, &spec.name);
    let points = grid::points(spec, size);
    let runner = loaded.paper.runner(&spec.runs);
    let axes: Vec<(&str, Vec<String>, String)> = spec
        .axis_names()
        .into_iter()
        .map(|axis| {
            let values: Vec<String> = spec
                .axis_values(axis, size)
                .into_iter()
                .map(|value| value.to_string())
                .collect();
            let allowed = runner
                .zip(points.first())
                .map(|(runner, point)| allowed_on(runner, spec, point, axis));
            (axis, values, allowed.unwrap_or_default())
        })
        .collect();
    let claims = manifest
        .claims
        .iter()
        .filter(|claim| claim.tests.iter().any(|test| test.experiment == *name));
    let replicates = *spec.replicates.at(size);
    if session.json {
        let axes = axes.iter().map(|(axis, values, allowed)| {
            // `of_cases`: whether the values come from `cases` instead of the product grid.
            let is_case_axis = !spec.axes.contains_key(*axis);
            json!({ "axis": axis, "values": values, "allowed": allowed, "of_cases": is_case_axis, "description": describe_axis(manifest, name, axis) })
        });
        let cases = spec.cases.iter().map(Axes::to_string);
        let value = json!({
            "schema": 1, "experiment": name, "size": size.name(), "replicates": replicates,
            "points": points.len(), "axes": axes.collect::<Vec<_>>(),
            "cases": cases.collect::<Vec<_>>(), "metrics": spec.descriptions,
            "figures": spec.figures.iter().map(|figure| &figure.id).collect::<Vec<_>>(),
            "claims": claims.map(|claim| &claim.id).collect::<Vec<_>>(),
        });
        output::json(&value)?;
        return Ok(Status::Success);
    }
    let title = format!("{slug}/{name}: {}\n", spec.question);
    output::line(&output::wrapped(&title))?;
    let mut rows = Vec::new();
    for (axis, values, allowed) in &axes {
        let display_name = |value: &String| {
            let own = manifest.names.get(&format!("{name}.{value}"));
            own.or_else(|| manifest.names.get(value))
        };
        let with_display_name = |value: &String| match display_name(value) {
            Some(name) if name != value => format!("{value} ({name})"),
            _ => value.clone(),
        };
        let values: Vec<String> = values.iter().map(with_display_name).collect();
        let lines = [
            ("", describe_axis(manifest, name, axis)),
            ("values: ", values.join(", ")),
            ("allowed: ", allowed.clone()),
        ];
        let mut label = format!("  {axis}");
        for (prefix, text) in lines.into_iter().filter(|(_, text)| !text.is_empty()) {
            rows.push(vec![std::mem::take(&mut label), format!("{prefix}{text}")]);
        }
    }
    output::line(&format!("axes\n{}", output::columns(&rows)))?;
    let section = |title: &str, rows: Vec<Vec<String>>| {
        if rows.is_empty() {
            return Ok(());
        }
        output::line(&format!("{title}\n{}", output::columns(&rows)))
    };
    let cases = spec.cases.iter().map(|case| vec![format!("  {case}")]);
    section(
        "cases (each combined with all values of the other axes)",
        cases.collect(),
    )?;
    let row = |name: &str, text: &str| vec![format!("  {name}"), text.to_owned()];
    let metrics = spec.descriptions.iter().map(|(name, text)| row(name, text));
    section("metrics", metrics.collect())?;
    let figures = spec
        .figures
        .iter()
        .map(|figure| row(&figure.id, &figure.title));
    section("figures", figures.collect())?;
    section(
        "claims",
        claims.map(|claim| row(&claim.id, &claim.says)).collect(),
    )?;
    output::line(&format!(
        "{} points × {replicates} replicates at size {word}\n\
         change it: {} run {slug}/{name} --set AXIS=V1,V2 --name NAME",
        points.len(),
        session.project()?.call(),
        word = size.word()
    ))?;
    Ok(Status::Success)
}

/// Returns an axis's description or else its display name, with its unit; empty if it has none.
fn describe_axis(manifest: &Manifest, experiment: &str, axis: &str) -> String {
    let mut axis_help = manifest.annotations().axis_help;
    let help = axis_help
        .remove(&format!("{experiment}.{axis}"))
        .or_else(|| axis_help.remove(axis));
    let text = help.or_else(|| manifest.names.get(axis).cloned());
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
        "{} run {slug}/{} --size {word} --cell {}",
        project.call(),
        cell.experiment,
        cell.id().short(),
        word = size.word()
    )
}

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
