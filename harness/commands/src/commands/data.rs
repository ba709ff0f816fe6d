//! `reproduce data`: lists, fetches and imports datasets.

use std::path::Path;

use anyhow::Result;
use harness_core::Dataset;
use harness_core::dataset::DatasetError;
use harness_project::{unknown, usage_error};
use harness_scheduler::{Clients, Datasets, FetchError, Meta};
use serde_json::{Value, json};

use crate::args::DataCommand;
use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Runs a `data` subcommand.
pub(crate) fn data(session: &Session, command: &DataCommand) -> Result<Status> {
    let project = session.project()?;
    let datasets = Datasets::new(project.datasets());
    match command {
        DataCommand::List => list(session, &datasets),
        DataCommand::Path { name } => {
            dataset_meta(&datasets, name)?;
            let folder = datasets.directory().join(name).display().to_string();
            if session.json {
                print_json(session, &[json!({ "name": name, "path": folder })])?;
            } else {
                output::line(&folder)?;
            }
            Ok(Status::Success)
        }
        DataCommand::Import { name, file } => import(session, &datasets, name, file),
        DataCommand::Fetch { names } => fetch(session, &datasets, names),
    }
}

/// Prints the state of each dataset. A damaged one gives `Status::Difference`; an absent one
/// does not.
fn list(session: &Session, datasets: &Datasets) -> Result<Status> {
    let mut status = Status::Success;
    let mut rows = output::headed(&["dataset", "state", "rows", "columns", "title"]);
    let mut listed = Vec::new();
    let mut remarks = Vec::new();

    for name in datasets.names() {
        let meta = match datasets.meta(&name) {
            Ok(meta) => meta,
            Err(error) => {
                status = Status::Difference;
                let remark = error.to_string();
                listed.push(json!({ "name": name, "state": "damaged", "remark": remark }));
                rows.push(vec![name, "damaged".to_owned()]);
                remarks.push(remark);
                continue;
            }
        };

        let dataset = datasets
            .check_size(&name)
            .and_then(|()| datasets.load(&name));
        let (state, remark) = match dataset {
            Ok(_) => ("here", None),
            Err(absent @ DatasetError::Absent { .. }) => ("absent", Some(absent.to_string())),
            Err(damaged) => {
                status = Status::Difference;
                ("damaged", Some(damaged.to_string()))
            }
        };

        listed.push(json!({
            "name": name, "state": state, "optional": meta.optional, "rows": meta.rows(),
            "columns": meta.columns(), "title": meta.title, "licence": meta.licence,
            "remark": remark,
        }));
        rows.push(vec![
            name,
            state.to_owned(),
            meta.rows().to_string(),
            meta.columns().to_string(),
            meta.title,
        ]);
        remarks.extend(remark);
    }

    if session.json {
        print_json(session, &listed)?;
    } else {
        output::line(output::columns(&rows).trim_end())?;
        for remark in remarks {
            output::line(&remark)?;
        }
    }
    Ok(status)
}

fn import(session: &Session, datasets: &Datasets, name: &str, file: &Path) -> Result<Status> {
    dataset_meta(datasets, name)?;
    match datasets.import(name, file) {
        Ok(dataset) => {
            let state = report_state(session, &dataset, "imported")?;
            print_json(session, &[state])?;
            Ok(Status::Success)
        }
        // A write failure is not a usage error.
        Err(error @ FetchError::Write(_)) => Err(error.into()),
        Err(error) => usage_error(error.to_string()),
    }
}

/// Fetches the named datasets, or all optional ones, unless they are intact. Continues after a failure.
fn fetch(session: &Session, datasets: &Datasets, names: &[String]) -> Result<Status> {
    let mut status = Status::Success;
    let mut metas: Vec<Meta> = Vec::new();
    if names.is_empty() {
        for name in datasets.names() {
            match datasets.meta(&name) {
                Ok(meta) => metas.push(meta),
                Err(error) => {
                    output::error_line(&format!("error: {error}"));
                    status = Status::Difference;
                }
            }
        }
        metas.retain(|meta| datasets.can_fetch(&meta.name));
    }
    for name in names {
        metas.push(dataset_meta(datasets, name)?);
    }

    let mut states = Vec::new();
    for meta in &metas {
        let name = &meta.name;
        if meta.optional
            && datasets.check_size(name).is_ok()
            && let Ok(dataset) = datasets.load(name)
        {
            states.push(report_state(session, &dataset, "already here")?);
            continue;
        }

        if !session.quiet {
            announce_fetch(datasets, meta);
        }
        match datasets.fetch(name, &Clients::default()) {
            Ok(dataset) => states.push(report_state(session, &dataset, "fetched")?),
            Err(error @ FetchError::NoOrigin(_)) => {
                return usage_error(error.to_string());
            }
            Err(error) => {
                output::error_line(&format!("error: {error}"));
                states
                    .push(json!({ "name": name, "state": "failed", "remark": error.to_string() }));
                status = Status::Difference;
            }
        }
    }

    print_json(session, &states)?;
    Ok(status)
}

fn announce_fetch(datasets: &Datasets, meta: &Meta) {
    let Meta { name, source, .. } = meta;
    if let Some(origin) = &meta.fetch {
        let megabytes = origin.bytes as f64 / 1e6;
        output::error_line(&format!("fetching {name} ({megabytes:.1} MB): {source}"));
    } else if datasets.is_idx(name) {
        output::error_line(&format!("fetching {name}: {source}"));
    }
}

/// Prints a dataset's new state, and returns it as JSON.
fn report_state(session: &Session, dataset: &Dataset, state: &str) -> Result<Value> {
    let Dataset {
        name,
        rows,
        columns,
        ..
    } = dataset;
    if !session.quiet && !session.json {
        output::line(&format!("{name}: {state}, {rows} rows, {columns} columns"))?;
    }
    Ok(json!({ "name": name, "state": state, "rows": rows, "columns": columns }))
}

fn print_json(session: &Session, datasets: &[Value]) -> Result<()> {
    if session.json {
        output::json(&json!({ "schema": 1, "datasets": datasets }))?;
    }
    Ok(())
}

/// Returns a dataset's metadata, or a usage error for an unknown name.
fn dataset_meta(datasets: &Datasets, name: &str) -> Result<Meta> {
    let names = datasets.names();
    if names.iter().all(|known| known != name) {
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        return usage_error(unknown("dataset", name, &names));
    }
    datasets
        .meta(name)
        .or_else(|error| usage_error(error.to_string()))
}
