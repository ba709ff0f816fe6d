//! The light core: manifest → cells → runs → measurements → findings.
//!
//! Everything here judges: it is a pure function of its arguments and no part of a cell's key. What
//! a cell can see stands in `harness-cell`. No files, clocks, environment or tables: those belong to
//! `harness-engine` and `harness-report`.

pub mod claims;
mod compat;
pub mod diagnostics;
pub mod grid;
pub mod manifest;
pub mod model;
pub mod run;
pub mod size;
pub mod statistics;

pub use harness_cell::{
    axes, cell, dataset, experiment, follow, paper, ranges, record, recorder, running, seeds,
    setup, snapshots, user_file, value,
};

pub use axes::{Axes, AxisError};
pub use cell::{Cell, CellId, Name};
pub use dataset::Dataset;
pub use diagnostics::{Diagnostic, Diagnostics};
#[expect(deprecated, reason = "released names")]
pub use experiment::Ended;
pub use experiment::{CellError, CellResult, Experiment, Runner};
pub use paper::{Check, Paper};
pub use record::Outcome;
pub use recorder::Recorder;
pub use run::{Run, RunTable};
pub use running::CellContext;
#[expect(deprecated, reason = "released names")]
pub use running::Running;
pub use size::Size;
pub use value::Value;
