//! Runs cells in parallel and caches their results.
//!
//! [`Engine::plan`] computes the cells' cache keys and looks them up in the [`store`](Store).
//! [`Engine::execute`] reads the hits, runs the misses in parallel, and returns one
//! [`RunTable`](harness_core::RunTable) per paper. [`Engine::replay`] times finished cells. The clock
//! never affects a result.

mod clock;
mod datasets;
mod engine;
mod error;
mod execute;
mod explain;
mod failure;
mod fallback;
mod fetch;
mod key;
mod last_run;
mod local_paths;
mod parallel;
mod plan;
mod progress;
mod recorded;
mod replay;
mod run_cell;
mod sharing;
mod sizes;
mod snapshots;
pub mod source;
mod store;
mod worker;

pub use datasets::{Archive, DataFile, Datasets, Format, Manager, Meta, Origin, Package};
pub use engine::Engine;
pub use error::{EngineError, PlanError, StoreError};
pub use execute::{Execution, Options, Order, Summary};
pub use explain::{AxisDifference, Explanation, Reason};
pub use failure::{ProgramFailure, RunError};
pub use fetch::{Clients, FetchError};
pub use key::{BuildFacts, Component, Key, KeyParts, PaperFacts};
pub use last_run::LastRun;
pub use parallel::{join, par_map};
pub use plan::DataChecks;
pub use plan::{Estimate, Job, Plan, Work, check_data};
pub use progress::{Finished, Progress, Quiet};
pub use recorded::Recorded;
pub use replay::{Misuse, ReplayError, ReplayOptions, Replays};
pub use sizes::folder_size;
pub use store::{Cleaned, Damage, Identity, Merged, Store, Stored, dead_link};
pub use worker::Program;
pub use worker::inputs::remove_ledgers;
pub use worker::recheck::Coverage;
