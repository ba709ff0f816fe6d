//! How fast everything is: from benchmark estimates to a history and a page.
//!
//! [`estimates`] are read from the benchmark runner's folder, a [`history`] keeps one row per
//! benchmark and point in time, [`change`] compares two points, [`limits`] says what the machine could
//! do at most, and [`page`] writes all of it down.
//! [`instructions`] is the gate that no noise moves: counted instructions against kept limits.
//! [`seconds`] are those of each experiment, for the time left of a first run; [`peers`] those of the same work
//! in other programs.
//!
//! Nothing of this enters a paper's report.

pub mod change;
mod compat;
pub mod error;
pub mod estimates;
mod files;
pub mod history;
pub mod instructions;
pub mod limits;
pub mod notes;
pub mod origin;
pub mod page;
pub mod peers;
mod quantity;
pub mod seconds;
mod table;
mod template;

pub use error::PerformanceError;
