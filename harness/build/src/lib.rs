//! Build-script support that computes digests of the code behind each paper's results.
//!
//! A program that registers papers calls `harness_build::state_facts()` in its build script and
//! passes on `harness_cli::facts!()` in `main`. The digests cover exactly what can affect a cell:
//!
//! - the tokens of the paper, of `harness-cell`, and of every other local crate (kits,
//!   `harness-numerics`) among the paper's transitive normal dependencies;
//! - the files that those sources include;
//! - the dataset readers;
//! - the name, version, checksum and features of all registry packages that these depend on.
//!
//! Versions are taken from `Cargo.lock`. Without `--locked`, `cargo install` may compile other
//! versions. The build then prints a warning, and the program does not reuse results of other
//! builds.
//!
//! Comments, documentation, tests, benchmarks and a paper's own statistics module are excluded.

mod cargo;
mod code;
mod error;
mod facts;
mod included;
mod inputs;
mod judging;
mod linking;
mod lock;
mod metadata;
mod script;
mod sources;

pub use cargo::cargo_arguments;
pub use error::BuildError;
pub use facts::{Facts, PaperSources, facts_of};
pub use linking::link_at_fixed_address;
pub use script::state_facts;
