//! Arguments of `race`, which its plug-in interprets.

use std::path::PathBuf;

use clap::Args;
use harness_core::Size;
use harness_project::variant_name;

/// Arguments of `race`.
#[derive(Clone, Debug, Args)]
pub struct RaceArguments {
    /// A race, and your methods as Python files, PyTorch classes (MODULE:CLASS) or Rust executables [default: list the races]
    #[arg(value_name = "RACE|FILE")]
    pub targets: Vec<String>,
    /// The options that `submit` has too.
    #[command(flatten)]
    pub entries: EntryArguments,
    /// Problem size: smoke, quick or full
    #[arg(long, default_value = "quick")]
    pub size: Size,
    /// Replace a dataset with your own table; takes the same options as in `run`
    #[arg(long, value_name = "[NAME=]FILE")]
    pub data: Vec<String>,
    /// Override an axis: problem, budget, trials or steps
    ///
    /// `budget` is in the unit of the race, such as gradients or bits per parameter. `trials` is the number of
    /// hyperparameter settings tried per method. `steps`, the maximum number of SGD steps, exists
    /// only in the race `compression`.
    #[arg(long, value_name = "AXIS=V1,V2")]
    pub set: Vec<String>,
    /// Double the replicates (independent repetitions) until the comparison is conclusive, up to 8 times as many
    #[arg(long)]
    pub until_decided: bool,
    /// Number of replicates (independent repetitions)
    #[arg(long, value_parser = clap::value_parser!(u32).range(2..))]
    pub replicates: Option<u32>,
    /// Time budget on your PyTorch model: leave out the speed-ups and the slowest baselines until the estimate fits
    #[arg(long, value_parser = positive)]
    pub minutes: Option<f64>,
    /// Override the root random seed, to confirm a result on new randomness
    #[arg(long)]
    pub seed: Option<u64>,
    /// Name the result, for `open` and `export` [default: the names of the files]
    #[arg(long, value_parser = variant_name)]
    pub name: Option<String>,
    /// Write the report to DIR
    #[arg(long, value_name = "DIR")]
    pub out: Option<PathBuf>,
    /// Number of parallel jobs [default: one per core]
    #[arg(long, short, value_parser = clap::value_parser!(u32).range(1..=1024))]
    pub jobs: Option<u32>,
    /// Print the number of cells and a time estimate without running anything
    #[arg(long)]
    pub plan: bool,
}

/// Options for users' files in a race.
#[derive(Clone, Debug, Args)]
pub struct EntryArguments {
    /// Race on the problem in this file instead of the built-in ones
    #[arg(long, value_name = "FILE.py")]
    pub problem: Option<PathBuf>,
    /// Run only these baselines beside your entries [default: all]
    #[arg(long, value_name = "NAME,NAME", value_delimiter = ',')]
    pub baselines: Vec<String>,
    /// Skip the runs that only measure speed-ups
    #[arg(long)]
    pub no_speedups: bool,
    /// Confirm a result of `networks` at eight times the steps, with one tuning and without speed-ups
    #[arg(long)]
    pub confirm: bool,
    /// Python interpreter [default: the one that this program is installed in, or python3]
    #[arg(long, value_name = "EXE")]
    pub python: Option<PathBuf>,
    /// Seconds that your code may compute between two oracle calls [default: 60]
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u32).range(1..))]
    pub timeout: Option<u32>,
}

fn positive(text: &str) -> Result<f64, &'static str> {
    text.parse()
        .ok()
        .filter(|number| *number > 0.0)
        .ok_or("expected a positive number")
}
