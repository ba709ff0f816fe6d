//! Arguments of `race`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use harness_core::Size;
use harness_project::race::RaceRequest;
use harness_project::{RunRequest, variant_name};

#[derive(Clone, Debug, Args)]
pub(crate) struct RaceArguments {
    /// A race, and your methods as Python files, PyTorch classes (MODULE:CLASS) or Rust executables [default: list the races]
    #[arg(value_name = "RACE|FILE")]
    pub(crate) targets: Vec<String>,
    #[command(flatten)]
    pub(crate) entries: EntryArguments,
    /// Problem size: smoke, quick or full
    #[arg(long, default_value = "quick")]
    size: Size,
    /// Replace a dataset with your own table; takes the same options as in `run`
    #[arg(long, value_name = "[NAME=]FILE")]
    data: Vec<String>,
    /// Override an axis: problem, budget, trials or steps
    ///
    /// `budget` is in the unit of the race, such as gradients or bits per parameter. `trials` is the number of
    /// hyperparameter settings tried per method. `steps`, the maximum number of SGD steps, exists
    /// only in the race `compression`.
    #[arg(long, value_name = "AXIS=V1,V2")]
    set: Vec<String>,
    /// Double the replicates (independent repetitions) until the comparison is conclusive, up to 8 times as many
    #[arg(long)]
    until_decided: bool,
    /// Number of replicates (independent repetitions)
    #[arg(long, value_parser = clap::value_parser!(u32).range(2..))]
    replicates: Option<u32>,
    /// Time budget on your PyTorch model: leave out the speed-ups and the slowest baselines until the estimate fits
    #[arg(long, value_parser = positive)]
    minutes: Option<f64>,
    /// Override the root random seed, to confirm a result on new randomness
    #[arg(long)]
    seed: Option<u64>,
    /// Name the result, for `open` and `export` [default: the names of the files]
    #[arg(long, value_parser = variant_name)]
    name: Option<String>,
    /// Write the report to DIR
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Number of parallel jobs [default: one per core]
    #[arg(long, short, value_parser = clap::value_parser!(u32).range(1..=1024))]
    jobs: Option<u32>,
    /// Print the number of cells and a time estimate without running anything
    #[arg(long)]
    pub(crate) plan: bool,
}

/// Options for users' files in a race.
#[derive(Clone, Debug, Args)]
pub(crate) struct EntryArguments {
    /// Race on the problem in this file instead of the built-in ones
    #[arg(long, value_name = "FILE.py")]
    problem: Option<PathBuf>,
    /// Run only these baselines beside your entries [default: all]
    #[arg(long, value_name = "NAME,NAME", value_delimiter = ',')]
    baselines: Vec<String>,
    /// Skip the runs that only measure speed-ups
    #[arg(long)]
    no_speedups: bool,
    /// Confirm a result of `networks` at eight times the steps, with one tuning and without speed-ups
    #[arg(long)]
    confirm: bool,
    /// Python interpreter [default: the one that this program is installed in, or python3]
    #[arg(long, value_name = "EXE")]
    python: Option<PathBuf>,
    /// Seconds that your code may compute between two oracle calls [default: 60]
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u32).range(1..))]
    timeout: Option<u32>,
}

impl EntryArguments {
    /// Builds a request; those of the run's targets that are files become entries.
    pub(crate) fn request(
        self,
        mut run: RunRequest,
        is_paper: impl Fn(&str) -> bool,
    ) -> RaceRequest {
        let (files, papers): (Vec<_>, _) = run
            .papers
            .into_iter()
            .partition(|target| !is_paper(target) && looks_like_entry(target));
        run.papers = papers;

        let mut request = RaceRequest::default();
        request.run = run;
        request.entries = files.into_iter().map(PathBuf::from).collect();
        request.problem = self.problem;
        request.baselines = self.baselines;
        request.skips_speedups = self.no_speedups;
        request.is_confirmation = self.confirm;
        request.python = self.python;
        request.timeout = self
            .timeout
            .map(|seconds| Duration::from_secs(seconds.into()));
        request
    }
}

impl RaceArguments {
    pub(crate) fn request(self, is_paper: impl Fn(&str) -> bool) -> RaceRequest {
        let mut run = RunRequest::default();
        run.papers = self.targets;
        run.size = self.size;
        run.data = self.data;
        run.set = self.set;
        run.until_decided = self.until_decided;
        run.seed = self.seed;
        run.name = self.name;
        run.out = self.out;
        run.jobs = self.jobs;
        run.replicates = self.replicates;

        let mut request = self.entries.request(run, is_paper);
        request.minutes = self.minutes;
        request
    }
}

/// Returns whether a target is a file, or is written like a path or like `MODULE:CLASS`.
fn looks_like_entry(target: &str) -> bool {
    let path = Path::new(target);
    path.is_file()
        || path.extension().is_some()
        || target.starts_with(['.', '/'])
        || target.contains(':')
}

fn positive(text: &str) -> Result<f64, &'static str> {
    text.parse()
        .ok()
        .filter(|number| *number > 0.0)
        .ok_or("expected a positive number")
}
