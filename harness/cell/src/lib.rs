//! The API for writing experiments: axes, random streams, datasets, checkpoints and metric
//! recording.
//!
//! A paper depends on this crate, and on `harness-numerics` and the kits for its mathematics. All
//! code here is part of every cell's cache key. Code that only evaluates claims is in
//! `harness-core`.

pub mod axes;
pub mod cell;
mod choices;
pub mod dataset;
pub mod experiment;
mod fill;
pub mod follow;
pub mod paper;
pub mod ranges;
pub mod record;
pub mod recorder;
pub mod running;
pub mod seeds;
pub mod setup;
pub mod snapshots;
pub mod timing;
pub mod user_file;
pub mod value;

pub use axes::{Axes, AxisError};
pub use cell::{Cell, CellId, Name};
pub use choices::Choices;
pub use dataset::Dataset;
pub use experiment::{CellError, CellResult, Experiment, Runner};
pub use follow::End;
pub use paper::{Check, CheckView, Paper};
pub use record::{Outcome, Run};
pub use running::CellContext;
pub use setup::{Setup, Shared};
pub use value::Value;
