//! Runs the cells of any paper: `harness-scheduler`, joined with the scripts and tables of `harness-study`.
//!
//! They are separate crates so that a paper's tests, which need only the scheduler, do not compile polars.

mod compat;
mod program;

#[expect(deprecated, reason = "released names")]
pub use compat::{both, each};
pub use harness_scheduler::*;
#[doc(hidden)]
pub use harness_study::is_code;
pub use harness_study::{Proposal, count_outputs, remove_outputs};
pub use program::Program;

/// The planner and executor of cells, over a run store, a dataset directory and the build facts.
pub type Engine = harness_scheduler::Engine<Program>;
