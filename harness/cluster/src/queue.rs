//! Queries Slurm for the jobs that were submitted from a store.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, Result, bail};
use harness_project::layout::{SHARDS, pending_plans};

use super::jobs::job_name;
use super::shards::{DIGEST_LENGTH, cluster};
use super::slurm::Cluster;

/// A task's job name, id, state, elapsed time, and its nodes or the reason it is pending.
pub type Task = [String; 5];

/// Job names by cluster; `None` is the current cluster.
type JobNames = BTreeMap<Option<String>, Vec<String>>;

/// Returns the pending and running tasks, then the failed ones if the cluster keeps accounts.
pub fn queue(store: &Path) -> Result<Vec<Task>> {
    let names = names(store);
    // Without Slurm there are no tasks.
    let mut tasks = squeue(&names)?.unwrap_or_default();

    let arguments = [
        "--noheader",
        "--parsable2",
        "--allocations",
        "--starttime=now-7days",
        "--format=JobName,JobID,State,Elapsed,NodeList",
    ];
    // Many clusters have no accounting.
    let mut ended = query_jobs("sacct", &arguments, &names)
        .ok()
        .flatten()
        .unwrap_or_default();
    ended.retain(|[_, _, state, ..]| !["PENDING", "RUNNING", "COMPLETED"].contains(&&**state));
    tasks.append(&mut ended);
    Ok(tasks)
}

/// Removes the plans, markers and logs of jobs that have left the queue, and returns the number of
/// files. Removes nothing and fails if the queue cannot be read.
pub fn clean_shards(store: &Path) -> Result<usize> {
    let not_removed = || {
        format!(
            "the files of submitted runs stay in {}",
            store.join(SHARDS).display()
        )
    };
    let Some(queued) = squeue(&names(store)).with_context(not_removed)? else {
        let reason = "`squeue` is not installed, so active jobs cannot be identified";
        bail!("{}: {reason}", not_removed());
    };
    let queued: BTreeSet<&String> = queued.iter().map(|[name, ..]| name).collect();

    let mut removed = 0;
    for path in files(store) {
        // `DIGEST.plan`, `DIGEST.cluster`, `DIGEST.3.ended`, `DIGEST.3.log`
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let digest = name.split('.').next().unwrap_or_default();
        let is_ours =
            digest.len() == DIGEST_LENGTH && digest.bytes().all(|byte| byte.is_ascii_hexdigit());
        if is_ours && !queued.contains(&job_name(digest.as_ref())) {
            fs::remove_file(&path).with_context(|| path.display().to_string())?;
            removed += 1;
        }
    }
    Ok(removed)
}

fn files(store: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(store.join(SHARDS)).into_iter().flatten();
    entries.flatten().map(|entry| entry.path())
}

/// Returns the job names of all unfinished plans.
fn names(store: &Path) -> JobNames {
    let mut names = JobNames::new();
    for plan in pending_plans(store) {
        names
            .entry(cluster(&plan))
            .or_default()
            .push(job_name(&plan));
    }

    // The current cluster can be queried without its name, which needs no accounting database.
    if names.keys().any(Option::is_some)
        && let Some(current) = Cluster::query(None)
        && let Some(mut here) = names.remove(&Some(current.name))
    {
        names.entry(None).or_default().append(&mut here);
    }
    names
}

fn squeue(names: &JobNames) -> Result<Option<Vec<Task>>> {
    // `--all` includes hidden partitions.
    let arguments = ["--noheader", "--all", "--format=%j|%i|%T|%M|%R"];
    query_jobs("squeue", &arguments, names)
}

/// Runs `squeue` or `sacct` for these jobs; returns `None` if it is not installed.
fn query_jobs(program: &str, arguments: &[&str], names: &JobNames) -> Result<Option<Vec<Task>>> {
    let mut tasks = Vec::new();
    for (cluster, names) in names {
        let mut command = Command::new(program);
        // Variables such as `SQUEUE_STATES=RUNNING` would hide pending jobs.
        for (variable, _) in env::vars_os() {
            if variable.to_string_lossy().starts_with("SQUEUE_") {
                command.env_remove(variable);
            }
        }
        command.args(arguments);
        command.args(cluster.iter().map(|name| format!("--clusters={name}")));
        command.arg(format!("--name={}", names.join(",")));

        let output = match command.output() {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            output => output.context(program.to_owned())?,
        };
        if !output.status.success() {
            let stderr = String::from_utf8_lossy(&output.stderr);
            bail!("{program} failed: {}", stderr.trim());
        }

        let text = String::from_utf8_lossy(&output.stdout);
        let rows = text.lines().filter_map(parse_task);
        // A site's banner may contain bars too.
        tasks.extend(rows.filter(|[name, ..]: &Task| names.contains(name)));
    }
    Ok(Some(tasks))
}

fn parse_task(line: &str) -> Option<Task> {
    let fields: Vec<String> = line.split('|').map(str::to_owned).collect();
    fields.try_into().ok()
}
