//! `reproduce submit`, `work` and `merge`: runs on a cluster.

use anyhow::Result;
use harness_cluster::{Merger, Submission, SubmitRequest, run_shard};
use harness_scheduler::Merged;
use serde_json::json;

use super::run::run_request;
use crate::args::{MergeArguments, Scheduler, SubmitArguments, WorkArguments};
use crate::exit::Status;
use crate::output;
use crate::session::Session;

/// Submits the missing cells, or prints the script that would.
pub(crate) fn submit(session: &Session, arguments: SubmitArguments) -> Result<Status> {
    let Scheduler::Slurm = arguments.scheduler;
    let dry_run = arguments.run.plan;
    let project = session.project()?;

    let mut run = arguments.run.into();
    for plugin in session.plugins {
        run = plugin.prepare_submission(project, run, &arguments.entries)?;
    }

    let request = SubmitRequest {
        run,
        shards: arguments.shards,
        local_store: arguments.local_store,
        options: arguments.options,
        dry_run,
    };

    let text = match harness_cluster::submit(project, &request)? {
        Submission::Cached => "every cell is cached; use `run` to write the reports".to_owned(),
        Submission::Script(script) => script.trim_end().to_owned(),
        Submission::Queued {
            array, merge, plan, ..
        } if session.json => {
            json!({ "schema": 1, "array": array, "merge": merge, "plan": plan }).to_string()
        }
        Submission::Queued {
            array,
            merge,
            cluster,
            cells,
            shards,
            ..
        } => {
            let cluster_option =
                cluster.map_or_else(String::new, |name| format!("--clusters={name} "));
            format!(
                "{cells} cells in {shards} shards: job {array}; their reports: job {merge}\n\
                 squeue {cluster_option}--jobs={array},{merge} --iterate=5"
            )
        }
    };
    output::line(&text)?;
    Ok(Status::Success)
}

/// Runs one shard.
pub(crate) fn work(session: &Session, arguments: &WorkArguments) -> Result<Status> {
    let WorkArguments {
        plan,
        shard,
        jobs,
        local_store,
    } = arguments;
    output::set_line_prefix(format!("shard {shard}: "));
    let summary = run_shard(session.project()?, plan, *shard, *jobs, *local_store)?;
    Ok(Status::success_if(summary.failed == 0))
}

/// Imports other stores, then writes the reports of the plan, if one is given.
pub(crate) fn merge(session: &Session, arguments: &MergeArguments) -> Result<Status> {
    let plan = arguments.plan.as_deref();
    let merger = Merger::open(session.project()?, plan, arguments.allow_mixed)?;

    let mut is_complete = true;
    let mut stores = Vec::new();
    for other in &arguments.stores {
        let Merged {
            taken: imported,
            known: already_cached,
            foreign: from_other_builds,
            snapshots: checkpoints,
            ..
        } = merger.import(other)?;
        let name = other.display().to_string();
        if !session.quiet && !session.json {
            output::line(&format!(
                "{name}: {imported} results and {checkpoints} checkpoints of unfinished cells imported, \
                 {already_cached} results already cached"
            ))?;
        }
        stores.push(json!({ "store": name, "taken": imported }));
        is_complete &= from_other_builds.is_empty();
    }

    if let Some(status) = merger.finish(|request| run_request(session, request))? {
        return Ok(status);
    }
    if session.json {
        output::line(&json!({ "schema": 1, "merged": stores }).to_string())?;
    }
    Ok(Status::success_if(is_complete))
}
