//! Opens a project and runs, verifies, compares and exports its papers.
//!
//! This is the `reproduce` command as a library. Operations are methods of [`Project`] that return
//! values. Nothing is printed, and projects share no results or files; to follow or stop a run, set an
//! [`Observer`] in the [`Config`].
//!
//! # Example
//!
//! Run one experiment with another step size, and read its losses as a polars [`DataFrame`]:
//!
//! ```
//! use harness_project::{BuildFacts, Config, Project, RunRequest, Size};
//!
//! # let folder = harness_testkit::tempfile::tempdir()?;
//! # let root = folder.path();
//! # std::fs::create_dir_all(root.join("papers/my-paper"))?;
//! # std::fs::write(root.join("papers/my-paper/paper.toml"), example_paper::PAPER.manifest)?;
//! // `root` contains papers/my-paper/paper.toml.
//! let config = Config::new(&[&example_paper::PAPER], BuildFacts::UNSTATED);
//! let project = Project::open(root, config)?;
//!
//! let mut request = RunRequest::new("my-paper/rates", Size::Smoke);
//! request.set.push("step-size=0.05".to_owned());
//! let runs = project.frame(&request)?;
//! println!("{runs}"); // the axes, replicate, outcome, step and loss
//! assert_eq!(runs.column("method")?.n_unique()?, 2);
//!
//! // `run` also judges the claims and writes a report.
//! let outcome = project.run(&request)?;
//! assert_eq!(outcome.papers[0].claims[0].claim, "C1");
//! # anyhow::Ok(())
//! ```
//!
//! Results are cached between runs if the [`BuildFacts`] come from a build script that calls
//! `harness_build::state_facts`. Errors carry a complete message; [`ErrorKind`] classifies them.
//!
//! The public modules hold the individual steps, for tools that combine them differently, such as
//! `harness-cluster`.

pub mod axes;
mod check;
mod clean;
mod committed;
mod compare;
mod config;
mod confirmation;
mod datasets;
mod entries;
mod error;
mod estimates;
pub mod execution;
mod executor;
mod export;
mod extension;
mod featured;
mod frame;
pub mod layout;
mod maintenance;
mod native;
mod observer;
pub mod outline;
pub mod own_data;
mod papers;
mod processor;
mod project;
mod provenance;
pub mod race;
mod release;
mod render;
mod request;
mod requirements;
mod restriction;
mod run;
mod scratch;
pub mod selection;
mod site;
pub mod text;
mod unpack;
pub mod variant;
mod verdicts;
mod verify;
mod writable;

pub use check::Checked;
pub use clean::Cleanup;
pub use compare::{Comparison, Regressions};
pub use config::{Config, Release};
pub use error::{ErrorKind, error_text, unknown, usage_error};
pub use export::{ExportRequest, Exported};
pub use extension::{CheckedExtension, Extension};
pub use featured::CORE;
pub use frame::write_csv;
pub use harness_core::{Paper, Size};
pub use harness_engine::{BuildFacts, Finished, PaperFacts, Progress};
pub use harness_report::{ExportFormat, Format};
pub use maintenance::overview::FRONT_PAGE;
pub use maintenance::performance;
pub use maintenance::stability::{FragileClaim, StabilityRequest};
pub use maintenance::update::{UpdateRequest, Updated};
pub use observer::{Batch, Monitor, Observer, Purpose};
pub use polars;
pub use polars::prelude::DataFrame;
pub use project::{LoadedPaper, Project, experiment};
pub use release::Installation;
pub use request::{GeneratedManifest, RunRequest, variant_name};
pub use run::{PaperRun, RunOutcome, RunPlan};
pub use verdicts::Verdicts;
pub use verify::{Verification, VerifyRequest};
