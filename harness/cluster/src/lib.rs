//! Runs a project on many machines.
//!
//! [`submit`] splits the missing cells into shards and hands them to Slurm, [`run_shard`] runs one shard,
//! and [`Merger`] gathers results and writes the reports.

mod jobs;
mod merge;
mod options;
mod queue;
mod shards;
mod slurm;
mod submit;
mod work;

pub use merge::Merger;
pub use queue::{Task, clean_shards, queue};
pub use shards::Shard;
pub use submit::{Submission, SubmitRequest, submit};
pub use work::run_shard;
