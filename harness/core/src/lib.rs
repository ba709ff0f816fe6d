//! Manifests, grids, statistics and verdicts: manifest → cells → runs → measurements → findings.
//!
//! Every function here is pure, and none is part of a cell's cache key. The API for experiments is in
//! `harness-cell`. The cache and the clock belong to `harness-scheduler`, and tables to `harness-formats`.

pub mod claims;

pub mod diagnostics;
pub mod encoding;
pub mod final_value;
pub mod grid;
pub mod interpolation;
pub mod manifest;
pub mod markdown;
pub mod model;
pub mod published;
pub mod run;
pub mod shell;
pub mod size;
pub mod statistics;
pub mod stored_names;
pub mod timing;
pub mod tuning;
mod verdict;

pub use harness_cell::{
    axes, cell, dataset, experiment, follow, paper, ranges, record, recorder, running, seeds,
    setup, snapshots, user_file, value,
};

pub use axes::{Axes, AxisError};
pub use cell::{Cell, CellId, Name};
pub use dataset::Dataset;
pub use diagnostics::{Diagnostic, Diagnostics, MissingPlugin};
pub use experiment::{CellError, CellResult, Experiment, Runner};
pub use paper::{Check, Paper};
pub use record::Outcome;
pub use recorder::Recorder;
pub use run::{Run, RunTable};
pub use running::CellContext;
pub use size::Size;
pub use value::Value;

/// The version of the release, which the program prints and reports cite. The library crates keep a 0.1 version while
/// their API is compatible, because Cargo would refuse 0.2 to a workspace that asks for 0.1.
pub const VERSION: &str = "0.16.0";
