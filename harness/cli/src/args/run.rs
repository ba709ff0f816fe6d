//! What `run` takes.

use std::path::PathBuf;

use clap::Args;
use harness_core::Size;
use harness_project::{Extension, RunRequest, variant_name};

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct RunArguments {
    /// PAPER or PAPER/EXPERIMENT; all papers by default
    pub(crate) papers: Vec<String>,
    /// smoke, quick, full or large
    #[arg(long, default_value = "quick")]
    pub(crate) size: Size,
    /// Only the cells of this experiment
    #[arg(long)]
    pub(crate) experiment: Option<String>,
    /// Only the cells that this claim reads, controls included
    #[arg(long)]
    pub(crate) claim: Option<String>,
    /// Only the cell whose identity starts with these digits; several with commas between
    #[arg(long, conflicts_with = "claim")]
    pub(crate) cell: Option<String>,
    /// Replicates of every cell, instead of the manifest's
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) replicates: Option<u32>,
    /// Another root seed
    #[arg(long)]
    pub(crate) seed: Option<u64>,
    /// Cells at the same time; by default one per core
    #[arg(long, short, value_parser = clap::value_parser!(u32).range(1..=1024))]
    pub(crate) jobs: Option<u32>,
    /// Other values of an axis, in every experiment that has it; a comma inside a value is written
    /// `\,`
    #[arg(long, value_name = "[EXPERIMENT.]AXIS=V1,V2")]
    pub(crate) set: Vec<String>,
    /// One more case of an experiment that lists its cases
    #[arg(long, value_name = "AXIS=V,AXIS=V")]
    pub(crate) case: Vec<String>,
    /// A table or texts of your own in the place of a data set: CSV, Parquet, LIBSVM or a folder of
    /// texts. Options may follow: `,label=COLUMN`, `,text=COLUMN`, `,header=no`, `,standardise=yes`
    #[arg(long, value_name = "NAME=FILE")]
    pub(crate) data: Vec<String>,
    /// Experiments, figures, claims or tolerances to add or to change, written as in `paper.toml`
    #[arg(long, value_name = "FILE.toml", value_parser = Extension::read)]
    pub(crate) with: Option<Extension>,
    /// A name that keeps the report and the tables of this run apart from all others
    #[arg(long, value_parser = variant_name)]
    pub(crate) name: Option<String>,
    /// Use results of other toolchains or revisions for what is not stored; the report says so
    #[arg(long)]
    pub(crate) allow_mixed: bool,
    /// Where the report is written, instead of reports/SIZE
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    /// Say what would be run and about how long it takes; run nothing
    #[arg(long)]
    pub(crate) plan: bool,
    /// Exit with code 1 if a verdict is another one than in the committed report
    #[arg(long)]
    pub(crate) fail_on_change: bool,
}

impl From<RunArguments> for RunRequest {
    fn from(arguments: RunArguments) -> Self {
        let mut request = Self::default();
        request.papers = arguments.papers;
        request.size = arguments.size;
        request.experiment = arguments.experiment;
        request.claim = arguments.claim;
        request.cell = arguments.cell;
        request.replicates = arguments.replicates;
        request.seed = arguments.seed;
        request.jobs = arguments.jobs;
        request.set = arguments.set;
        request.case = arguments.case;
        request.data = arguments.data;
        request.with = arguments.with;
        request.name = arguments.name;
        request.allow_mixed = arguments.allow_mixed;
        request.out = arguments.out;
        request.fail_on_change = arguments.fail_on_change;
        request
    }
}
