//! Arguments of `run`.

use std::num::NonZeroU32;
use std::path::PathBuf;

use clap::Args;
use harness_core::Size;
use harness_project::{Extension, RunRequest, TimingRounds, variant_name};

#[derive(Clone, Debug, Default, Args)]
#[expect(clippy::struct_excessive_bools, reason = "one per flag")]
pub(crate) struct RunArguments {
    /// PAPER, PAPER/EXPERIMENT, `core` for the core papers, or `all` [default: all]
    pub(crate) papers: Vec<String>,
    /// Problem size: smoke, quick, full or large
    #[arg(long, default_value = "quick")]
    pub(crate) size: Size,
    /// Run only this experiment
    #[arg(long)]
    pub(crate) experiment: Option<String>,
    /// Run only what this claim needs, including its controls (ablations under which it should fail)
    #[arg(long)]
    pub(crate) claim: Option<String>,
    /// Run and print only the cells whose ids start with these comma-separated prefixes
    #[arg(long, conflicts_with = "claim")]
    pub(crate) cell: Option<String>,
    /// Override the number of replicates (independent repetitions)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) replicates: Option<u32>,
    /// Override the root random seed
    #[arg(long)]
    pub(crate) seed: Option<u64>,
    /// Number of parallel jobs [default: one per core]
    #[arg(long, short, value_parser = clap::value_parser!(u32).range(1..=1024))]
    pub(crate) jobs: Option<u32>,
    /// Override the values of an axis in every experiment that has it; write `\,` for a literal comma
    #[arg(long, value_name = "[EXPERIMENT.]AXIS=V1,V2")]
    pub(crate) set: Vec<String>,
    /// Give each method and setting its best value of AXIS, among those of --set or of the manifest
    ///
    /// Separate runs choose the value, as for `tune` in `paper.toml`.
    #[arg(long, value_name = "AXIS", value_delimiter = ',')]
    pub(crate) tune: Vec<String>,
    /// The metric by which tuning chooses [default: the experiment's `tune-on`, or its only metric]
    #[arg(long, value_name = "METRIC")]
    pub(crate) tune_on: Option<String>,
    /// Add parameter combinations to an experiment with `cases` in `paper.toml`, such as `method=sgd,lr=0.1,1`
    #[arg(long, value_name = "AXIS=V,AXIS=V")]
    pub(crate) case: Vec<String>,
    /// Run on your own CSV, Parquet or LIBSVM file, or a folder of texts. NAME is the dataset that it replaces,
    /// if several could be meant. Append options with commas, such as `,label=COLUMN`, `,text=COLUMN` (the
    /// column of documents), `,header=no` or `,standardise=yes`
    #[arg(long, value_name = "[NAME=]FILE")]
    pub(crate) data: Vec<String>,
    /// Add or change experiments, figures, claims or their acceptance tolerances, in the format of `paper.toml`
    #[arg(long, value_name = "FILE.toml", value_parser = Extension::read)]
    pub(crate) with: Option<Extension>,
    /// Double the replicates of inconclusive claims until they are decided, up to 8 times as many
    ///
    /// Confidence intervals are widened to allow for the repeated testing. Experiments without planned
    /// interim analyses (`looks` in `paper.toml`) start again on new random streams. The result is reported as a variant.
    #[arg(long, conflicts_with = "cell")]
    pub(crate) until_decided: bool,
    /// Measure each method's running time, for targets, figures and claims in `seconds`
    ///
    /// After the ordinary run, the cells are replayed one at a time, in interleaved rounds. Only the work inside
    /// `cell.timed` is counted. The result is reported as a variant.
    #[arg(long, value_name = "ROUNDS", require_equals = true, value_parser = crate::timing::rounds, conflicts_with_all = ["cell", "until_decided"])]
    #[expect(
        clippy::option_option,
        reason = "clap's form of a flag with an optional value"
    )]
    pub(crate) time: Option<Option<NonZeroU32>>,
    /// Name this variant, for `open`, `compare` and `export`
    #[arg(long, value_parser = variant_name)]
    pub(crate) name: Option<String>,
    /// Accept cached results from other toolchains or revisions; the report states this
    #[arg(long)]
    pub(crate) allow_mixed: bool,
    /// Write the report to DIR instead of reports/quick, or reports/paper at size full
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    /// Print the number of cells and a time estimate without running anything
    #[arg(long)]
    pub(crate) plan: bool,
    /// Exit with code 1 if a verdict differs from the committed report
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
        request.tune = arguments.tune;
        request.tune_on = arguments.tune_on;
        request.case = arguments.case;
        request.data = arguments.data;
        request.with = arguments.with;
        request.until_decided = arguments.until_decided;
        let rounds =
            |count: Option<_>| count.map_or(TimingRounds::Automatic, TimingRounds::Exactly);
        request.time = arguments.time.map(rounds);
        request.name = arguments.name;
        request.allow_mixed = arguments.allow_mixed;
        request.out = arguments.out;
        request.fail_on_change = arguments.fail_on_change;
        request
    }
}
