//! Test support: the conformance suite, single-cell runs and re-exported test tools.
//!
//! The tools are ordinary dependencies of this crate, so that building the command and building
//! the tests resolve to the same features and nothing is compiled twice.

mod cells;
mod compare;
pub mod conformance;
mod named_values;
pub mod one;
mod own_data;
mod probe;
#[doc(hidden)]
pub mod synthetic;
mod tables;

pub use cells::Cells;
pub use compare::{Metrics, near};
pub use conformance::{conform, conform_all};
pub use named_values::{Identical, named_values_run};
pub use one::run;
pub use own_data::all_rows_are_used;
pub use {proptest, statrs, tempfile};

/// Makes the notes about users' files part of a test's own output, until the value is dropped. By default they bypass it.
#[doc(hidden)]
pub fn capture_file_notes() -> harness_core::user_file::EnteredScope {
    harness_core::user_file::FileScope::new(|note| eprintln!("{note}")).enter()
}

/// The examples in the crates' READMEs, which are compiled and run with the documentation tests.
#[cfg(doctest)]
#[doc = include_str!("../../build/README.md")]
#[doc = include_str!("../../cell/README.md")]
#[doc = include_str!("../../cli/README.md")]
#[doc = include_str!("../../core/README.md")]
#[doc = include_str!("../../kits/linalg/README.md")]
#[doc = include_str!("../../kits/nets/README.md")]
#[doc = include_str!("../../kits/optimisers/README.md")]
#[doc = include_str!("../../kits/spectra/README.md")]
#[doc = include_str!("../../kits/tables/README.md")]
#[doc = include_str!("../../kits/training/README.md")]
#[doc = include_str!("../../numerics/README.md")]
#[doc = include_str!("../../performance/README.md")]
#[doc = include_str!("../../report/README.md")]
#[doc = include_str!("../../scheduler/README.md")]
#[doc = include_str!("../../site/README.md")]
#[doc = include_str!("../../tools/README.md")]
#[doc = include_str!("../README.md")]
pub struct Readmes;
