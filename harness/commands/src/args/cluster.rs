//! Arguments of `submit`, `work` and `merge`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use harness_cluster::Shard;

use super::race::EntryArguments;
use super::run::RunArguments;

/// A cluster's job scheduler.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Scheduler {
    /// Submit an array job and a dependent reporting job with `sbatch`
    Slurm,
}

#[derive(Clone, Debug, Args)]
pub(crate) struct SubmitArguments {
    /// The cluster's job scheduler
    pub(crate) scheduler: Scheduler,
    #[command(flatten)]
    pub(crate) run: RunArguments,
    #[command(flatten)]
    pub(crate) entries: EntryArguments,
    /// Number of shards of about equal duration
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub(crate) shards: u32,
    /// Keep each task's results in its node's $TMPDIR and copy them to the cache when it ends
    #[arg(long)]
    pub(crate) local_store: bool,
    /// Options of `sbatch`, for both jobs
    #[arg(last = true, value_name = "OPTION")]
    pub(crate) options: Vec<String>,
}

#[derive(Clone, Debug, Args)]
pub(crate) struct WorkArguments {
    /// File that assigns cells to shards, written by `submit`
    #[arg(long, value_name = "FILE")]
    pub(crate) plan: PathBuf,
    /// Shard number and total, such as 3/20
    #[arg(long, value_name = "I/N")]
    pub(crate) shard: Shard,
    /// Number of parallel jobs [default: one per core]
    #[arg(long, short, value_parser = clap::value_parser!(u32).range(1..=1024))]
    pub(crate) jobs: Option<u32>,
    /// Keep results in $TMPDIR and copy them to the cache when the shard ends or is interrupted
    #[arg(long)]
    pub(crate) local_store: bool,
}

#[derive(Clone, Debug, Args)]
pub(crate) struct MergeArguments {
    /// Result caches to import
    #[arg(value_name = "STORE", required_unless_present = "plan")]
    pub(crate) stores: Vec<PathBuf>,
    /// File that assigns cells to shards, written by `submit`; writes the reports once all shards have ended
    #[arg(long, value_name = "FILE")]
    pub(crate) plan: Option<PathBuf>,
    /// Also import results from other toolchains and revisions; the report states this
    #[arg(long)]
    pub(crate) allow_mixed: bool,
}
