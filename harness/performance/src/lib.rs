//! Performance tracking: from benchmark estimates to a history and a report.
//!
//! [`estimates`] reads the benchmark runner's output, and [`history`] stores one row per benchmark
//! and measurement point. [`change`] compares two points, [`limits`] gives the machine's peak
//! performance, and [`page`] renders the report. [`instructions`] checks instruction counts against
//! committed limits, free of timing noise, and [`trend`] keeps their history. [`seconds`] holds
//! each experiment's running time, for estimating the remaining time of a first run. [`peers`]
//! holds timings of the same work in other programs, and [`revisions`] paired timings of revisions.
//!
//! None of this affects a paper's report.

pub mod change;
pub mod chart;
pub mod error;
pub mod estimates;
mod files;
pub mod history;
mod input;
pub mod instructions;
mod kernels;
pub mod limits;
pub mod notes;
pub mod origin;
pub mod page;
pub mod peers;
mod quantity;
mod regression;
pub mod revisions;
pub mod seconds;
mod summary;
mod table;
mod template;
pub mod trend;

pub use error::PerformanceError;
