//! What Slurm says of the jobs that were submitted from a store.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use anyhow::{Context as _, Result, bail};
use harness_project::layout::{SHARDS, pending_plans};

use super::jobs::job_name;
use super::shards::cluster;
use super::slurm::Cluster;

/// The name of a task's job, its number, its state, its time, and where it runs or why it waits.
pub type Task = [String; 5];

/// The names of jobs by the cluster that has them; `None` for the current one.
type Names = BTreeMap<Option<String>, Vec<String>>;

/// Every task that waits or runs, then those that ended badly, where Slurm keeps accounts; none
/// where nothing was submitted.
pub fn queue(store: &Path) -> Result<Vec<Task>> {
    let names = names(store);
    // Without Slurm nothing of it waits or runs.
    let mut tasks = squeue(&names)?.unwrap_or_default();
    let ended = [
        "--noheader",
        "--parsable2",
        "--allocations",
        "--starttime=now-7days",
        "--format=JobName,JobID,State,Elapsed,NodeList",
    ];
    // Many clusters keep none.
    let mut ended = ask("sacct", &ended, &names)
        .ok()
        .flatten()
        .unwrap_or_default();
    ended.retain(|[_, _, state, ..]| !["PENDING", "RUNNING", "COMPLETED"].contains(&&**state));
    tasks.append(&mut ended);
    Ok(tasks)
}

/// Removes the plans, notes and logs of all jobs that Slurm no longer has: so many files.
///
/// # Errors
/// Nobody can say which jobs it has; all files are then still there.
pub fn clean_shards(store: &Path) -> Result<usize> {
    let stays = || {
        format!(
            "what was submitted stays in {}",
            store.join(SHARDS).display()
        )
    };
    let Some(queued) = squeue(&names(store)).with_context(stays)? else {
        let why = "`squeue` is not on this machine, and only it knows which jobs wait or run";
        bail!("{}: {why}", stays());
    };
    let queued: BTreeSet<&String> = queued.iter().map(|[name, ..]| name).collect();
    let mut removed = 0;
    for path in files(store) {
        // `DIGEST.plan`, `DIGEST.cluster`, `DIGEST.3.ended`, `DIGEST.3.log`
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let digest = name.split('.').next().unwrap_or_default();
        let is_ours = digest.len() == 12 && digest.bytes().all(|byte| byte.is_ascii_hexdigit());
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

/// The names of the jobs of all plans that are not done.
fn names(store: &Path) -> Names {
    let mut names = Names::new();
    for plan in pending_plans(store) {
        names
            .entry(cluster(&plan))
            .or_default()
            .push(job_name(&plan));
    }
    // It answers without its name, too, and then needs no database.
    if names.keys().any(Option::is_some)
        && let Some(current) = Cluster::ask(None)
        && let Some(mut here) = names.remove(&Some(current.name))
    {
        names.entry(None).or_default().append(&mut here);
    }
    names
}

fn squeue(names: &Names) -> Result<Option<Vec<Task>>> {
    // Those in hidden partitions too.
    let arguments = ["--noheader", "--all", "--format=%j|%i|%T|%M|%R"];
    ask("squeue", &arguments, names)
}

/// Asks a program of Slurm's for the jobs of these names; `None` where it is not installed.
fn ask(program: &str, arguments: &[&str], names: &Names) -> Result<Option<Vec<Task>>> {
    let mut tasks = Vec::new();
    for (cluster, names) in names {
        let mut command = Command::new(program);
        // `SQUEUE_STATES=RUNNING`, and its like, would hide jobs that wait.
        let is_filter = |name: &OsString| name.to_string_lossy().starts_with("SQUEUE_");
        for (name, _) in env::vars_os().filter(|(name, _)| is_filter(name)) {
            command.env_remove(name);
        }
        command.args(arguments);
        command.args(cluster.iter().map(|name| format!("--clusters={name}")));
        let output = match command.arg(format!("--name={}", names.join(","))).output() {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            output => output.context(program.to_owned())?,
        };
        if !output.status.success() {
            let said = String::from_utf8_lossy(&output.stderr);
            bail!("{program} does not answer: {}", said.trim());
        }
        let text = String::from_utf8_lossy(&output.stdout);
        let fields = |line: &str| -> Vec<String> { line.split('|').map(str::to_owned).collect() };
        tasks.extend(text.lines().filter_map(|line| fields(line).try_into().ok()));
    }
    Ok(Some(tasks))
}
