//! Calls `scontrol` and `sbatch`.

use std::io::{ErrorKind, Write as _};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result};
use harness_project::usage_error;

use super::jobs::Job;

/// A cluster's configuration.
pub(super) struct Cluster {
    pub(super) name: String,
    /// `MaxArraySize`: task numbers must be below it.
    pub(super) array_size: Option<usize>,
}

impl Cluster {
    /// Queries the named or the current cluster; returns `None` on failure.
    pub(super) fn query(name: Option<&str>) -> Option<Self> {
        let mut command = Command::new("scontrol");
        command.args(name.map(|name| format!("--clusters={name}")));
        let output = command.args(["show", "config"]).output().ok()?;
        let text = String::from_utf8_lossy(&output.stdout);

        Some(Self {
            name: setting(&text, "ClusterName")?.to_owned(),
            array_size: setting(&text, "MaxArraySize").and_then(|size| size.parse().ok()),
        })
    }
}

/// Returns a value from the `NAME = VALUE` lines of a configuration.
fn setting<'a>(config: &'a str, name: &str) -> Option<&'a str> {
    let mut pairs = config.lines().filter_map(|line| line.split_once('='));
    let (_, value) = pairs.find(|(key, _)| key.trim() == name)?;
    Some(value.trim())
}

/// A job that `sbatch` accepted.
pub(super) struct AcceptedJob {
    pub(super) number: String,
    /// The cluster, if the job went to another one or to a federation.
    pub(super) cluster: Option<String>,
}

/// Submits a job.
pub(super) fn sbatch(job: &Job, extra_options: &[String]) -> Result<AcceptedJob> {
    let mut command = Command::new("sbatch");
    // Only `Job`'s options decide whether it is an array.
    command.env_remove("SBATCH_ARRAY_INX");
    command
        .arg("--parsable")
        .args(&job.options)
        .args(extra_options);
    command.stdin(Stdio::piped()).stdout(Stdio::piped());

    let mut child = match command.spawn() {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            return usage_error(
                "Slurm's `sbatch` is not installed; `--plan` prints the calls instead",
            );
        }
        other => other.context("sbatch")?,
    };
    if let Some(mut input) = child.stdin.take() {
        // If `sbatch` exits early, it prints the reason itself.
        drop(input.write_all(job.script.as_bytes()));
    }
    let output = child.wait_with_output().context("sbatch")?;

    let text = String::from_utf8_lossy(&output.stdout);
    // A site's wrapper may print other lines before and after the job's number.
    let mut lines = text.lines().rev().filter(|line| !line.trim().is_empty());
    let job = if output.status.success() {
        lines.find_map(accepted_job)
    } else {
        // With `--wait`, the exit code is that of an accepted job.
        lines.next().and_then(accepted_job)
    };
    job.with_context(|| {
        let printed: String = text.lines().flat_map(|line| ["\n  ", line]).collect();
        if output.status.success() {
            format!("sbatch printed no job number; check with `squeue --me` whether the job is queued{printed}")
        } else {
            format!("sbatch rejected the job ({}){printed}", output.status)
        }
    })
}

/// Parses `NUMBER` or `NUMBER;CLUSTER`, or the sentence that a wrapper prints if it drops `--parsable`.
fn accepted_job(line: &str) -> Option<AcceptedJob> {
    let line = line.trim().trim_start_matches("Submitted batch job ");
    let line = line.replace(" on cluster ", ";");
    let mut parts = line.split(';').map(str::to_owned);
    let number = parts.next().filter(|text| text.parse::<u64>().is_ok())?;
    let cluster = parts.next();
    (!line.contains(' ')).then_some(AcceptedJob { number, cluster })
}
