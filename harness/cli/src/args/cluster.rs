//! What `submit`, `work` and `merge` take.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use harness_cluster::Shard;

use super::run::RunArguments;

/// What spreads shards over machines.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Scheduler {
    /// An array job and a dependent one, submitted with `sbatch`
    Slurm,
}

#[derive(Clone, Debug, Args)]
pub(crate) struct SubmitArguments {
    /// Who runs the shards
    pub(crate) scheduler: Scheduler,
    #[command(flatten)]
    pub(crate) run: RunArguments,
    /// Into how many parts of about equal length the missing cells are split
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub(crate) shards: u32,
    /// Each task keeps its results on its node, in $TMPDIR, and brings them home when it ends
    #[arg(long)]
    pub(crate) local_store: bool,
    /// Options of `sbatch`, for both jobs
    #[arg(last = true, value_name = "OPTION")]
    pub(crate) options: Vec<String>,
}

#[derive(Clone, Debug, Args)]
pub(crate) struct WorkArguments {
    /// The file that `submit` has written
    #[arg(long, value_name = "FILE")]
    pub(crate) plan: PathBuf,
    /// Which shard of how many, such as 3/20
    #[arg(long, value_name = "I/N")]
    pub(crate) shard: Shard,
    /// Cells at the same time; by default one per core
    #[arg(long, short, value_parser = clap::value_parser!(u32).range(1..=1024))]
    pub(crate) jobs: Option<u32>,
    /// Keep the results in $TMPDIR and bring them home when the shard ends, finished or not
    #[arg(long)]
    pub(crate) local_store: bool,
}

#[derive(Clone, Debug, Args)]
pub(crate) struct MergeArguments {
    /// Run stores whose results are taken over
    #[arg(value_name = "STORE", required_unless_present = "plan")]
    pub(crate) stores: Vec<PathBuf>,
    /// The file that `submit` has written: once its shards have ended, write the reports
    #[arg(long, value_name = "FILE")]
    pub(crate) plan: Option<PathBuf>,
    /// Take results of other toolchains and revisions too; the report says so
    #[arg(long)]
    pub(crate) allow_mixed: bool,
}
