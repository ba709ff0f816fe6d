//! `reproduce status`: shows the progress of the runs that use a store.

use std::time::Duration;

use anyhow::Result;
use harness_cluster::{Task, queue};
use harness_project::error_text;
use serde_json::{Value, json};

use crate::exit::Status;
use crate::interrupt::{self, StopGuard};
use crate::output;
use crate::session::Session;
use crate::status_file::active_runs;

/// The refresh interval of `--watch`.
const REFRESH: Duration = Duration::from_secs(1);

/// Prints the progress of each run, once or until none is left.
pub(crate) fn status(session: &Session, watch: bool) -> Result<Status> {
    let project = session.project()?;
    let store = project.store();
    // Slurm is not polled; `squeue --iterate` does that.
    let tasks = if watch {
        Vec::new()
    } else {
        queue(&store).unwrap_or_else(|error| {
            output::error_line(&error_text(&error));
            Vec::new()
        })
    };

    let stop = StopGuard::new();
    let mut printed = 0;
    loop {
        let runs = active_runs(&store);
        let text = if session.json {
            as_json(&runs, &tasks).to_string()
        } else {
            as_text(&runs, &tasks)
        };

        let terminal = console::Term::stdout();
        if terminal.is_term() && !console::is_dumb() {
            terminal.clear_last_lines(printed)?;
        }
        output::line(&text)?;
        printed = text.lines().count();

        if !watch || runs.is_empty() {
            break;
        }
        std::thread::sleep(REFRESH);
        if interrupt::is_signalled() {
            return Ok(Status::Interrupted);
        }
    }
    drop(stop);
    Ok(Status::Success)
}

fn as_json(runs: &[(String, Value)], tasks: &[Task]) -> Value {
    let runs: Value = runs
        .iter()
        .map(|(process, run)| json!({ "process": process, "papers": run["papers"] }))
        .collect();
    let tasks: Value = tasks
        .iter()
        .map(|[name, task, state, time, nodes]| {
            json!({ "name": name, "task": task, "state": state, "time": time, "place": nodes })
        })
        .collect();
    json!({ "schema": 1, "runs": runs, "tasks": tasks })
}

fn as_text(runs: &[(String, Value)], tasks: &[Task]) -> String {
    let rows = runs.iter().flat_map(|(process, run)| {
        let papers = run["papers"].as_array().into_iter().flatten();
        papers.map(move |row| {
            let fields = row
                .as_array()
                .into_iter()
                .flatten()
                .map(|field| field.as_str().unwrap_or_default().to_owned());
            std::iter::once(process.clone()).chain(fields).collect()
        })
    });
    let tasks = tasks.iter().map(|task| task[1..].to_vec());
    let rows: Vec<Vec<String>> = rows.chain(tasks).collect();

    match output::columns(&rows).trim_end() {
        "" => "no run is using this cache".to_owned(),
        text => text.to_owned(),
    }
}
