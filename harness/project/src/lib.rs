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
//! # std::os::unix::fs::symlink(harness_testkit::conformance::datasets_folder(), root.join("datasets"))?;
//! // `root` contains papers/my-paper/paper.toml and the folder datasets.
//! let config = Config::new(&[&example_paper::PAPER], BuildFacts::UNSTATED);
//! let project = Project::open(root, config)?;
//!
//! let mut request = RunRequest::new("my-paper/rates", Size::Smoke);
//! request.set.push("step-size=0.05".to_owned());
//! let runs = project.frame(&request)?;
//! println!("{runs}"); // the axes, replicate, outcome, step and metrics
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
//! The main operations are [`Project::run`], [`Project::plan`], [`Project::frame`], [`Project::verify`],
//! [`Project::compare`] and [`Project::export`]. The other methods and the public modules hold the individual steps,
//! for tools that combine them differently, such as `harness-commands` and `harness-cluster`.

mod error;
pub mod execution;
mod loading;
mod maintenance;
pub mod own_data;
mod publish;
mod records;
mod request;
mod results;
mod run;
pub mod selection;
mod staleness;
pub mod text;
pub mod variant;
mod workspace;

pub use error::{ErrorKind, error_text, unknown, usage_error};
pub use harness_core::{Paper, Size};
pub use harness_report::Format;
pub use harness_scheduler::{BuildFacts, Finished, PaperFacts, Progress};
pub use loading::featured::CORE;
pub use maintenance::check::Checked;
pub use maintenance::clean::Cleanup;
pub use maintenance::held_out::{HeldOutOutcome, HeldOutPlan};
pub use maintenance::stability::{FragileClaim, StabilityRequest};
pub use maintenance::update::{PlannedRun, UpdatePlan, UpdateRequest, Updated, total_time};
pub use polars;
pub use polars::prelude::DataFrame;
pub use publish::changes::Changes;
pub use publish::overview::FRONT_PAGE;
pub use publish::performance;
pub use records::verdicts::Verdicts;
pub use request::extension::{CheckedExtension, Extension};
pub use request::{GeneratedManifest, ParsedRequest, RunRequest, TimingRounds, variant_name};
pub use results::compare::{
    ChangedClaim, ChangedConclusion, ChangedEstimate, ChangedStatement, Comparison, DecidingTest,
    Regressions,
};
pub use results::export::{ExportRequest, Exported};
pub use results::frame::write_csv;
pub use results::verify::{Verification, VerifyRequest};
pub use run::explain::Miss;
pub use run::timing::TimingPlan;
pub use run::{PaperRun, Reference, RunOutcome, RunPlan, planning};
pub use selection::axes;
pub use staleness::cache;
pub use workspace::config::{Config, Release};
pub use workspace::observer::{Batch, Monitor, Observer, Purpose};
pub use workspace::release::Installation;
pub use workspace::{LoadedPaper, Project, experiment, layout, outline};

/// The interface of a plug-in, and the steps of a project that only plug-ins need.
pub mod plugin {
    pub use crate::records::committed::committed_folder;
    pub use crate::records::inputs::{is_variable, with_digest};
    pub use crate::records::privacy::output::replace_failures;
    pub use crate::request::axis_options::AxisSet;
    pub use crate::staleness::is_report_stale;
    pub use crate::staleness::record::has_record;
    pub use crate::staleness::smoke::has_result;
    pub use crate::variant::tables_folder;
    pub use crate::workspace::plugin::{
        CheckManifest, Entries, EntryInputs, EntrySupport, ExternalRuns, FurtherCells, Hooks,
        OpenedSource, PairCheck, Plugin, ShippedResults,
    };
}
