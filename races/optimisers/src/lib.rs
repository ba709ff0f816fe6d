//! The `optimisers` race: minimise a training loss with a fixed number of stochastic gradients.
//!
//! A method is a function of an [`Oracle`]. To enter your own, write a program that calls [`serve`]
//! and pass its executable to `reproduce race`:
//!
//! ```no_run
#![doc = include_str!("../../../examples/races/src/sgd.rs")]
//! ```

pub mod baselines;
mod entry;
mod muon;
mod oracle;

use harness_cell::ranges::{AtLeastOne, BoundedInt};
use harness_cell::{CellContext, CellResult, Experiment, Paper, Runner};
use kit_race::entry::CheckStop;
use kit_race::problem::{self, ListedSetup, Objective, ProblemId, ProblemList, ProblemSpec};
pub use kit_race::problem::{Layer, LayerKind};
use kit_race::{Attempt, Contest, Entry, Method, Search};
pub use kit_race::{Parameter, Settings, Stop};
use serde::Deserialize;

use crate::baselines::Optimiser;
pub use crate::entry::{PYTHON, serve, serve_for};
use crate::oracle::MeteredOracle;
pub use crate::oracle::{MethodFn, Oracle};

/// The race as the harness runs it.
pub static RACE: Paper = Paper {
    slug: "optimisers",
    manifest: include_str!("../paper.toml"),
    experiments: &[Runner::with_setup::<ListedSetup<Problems>, RaceCell>(
        "leaderboard",
    )],
    checks: &[],
};

/// The problems that the `problem` axis may name.
#[derive(Debug)]
struct Problems;

impl ProblemList for Problems {
    const ALL: &'static [ProblemSpec] = &[
        problem::QUADRATIC,
        problem::LOGISTIC,
        problem::SOFTMAX,
        problem::NETWORK,
        problem::FASHION_SOFTMAX,
        problem::FASHION_NETWORK,
    ];
}

/// One method on one problem and budget.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct RaceCell {
    method: Method<Optimiser>,
    problem: ProblemId<Problems>,
    /// The number of gradients.
    budget: AtLeastOne,
    /// The number of hyperparameter settings tried.
    trials: BoundedInt<1, 1000>,
}

impl Experiment for RaceCell {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = cell.shared::<ListedSetup<Problems>>()?;
        let check_stop = || cell.check_stop();
        let contest = Contest {
            problem: self.problem.name(),
            budget: self.budget.get(),
            trials: self.trials.size(),
            parameters: self.method.parameters(),
            range_test: self.problem.range_test(self.budget.get()),
        };
        // A class declares no range, so its trials must find the step size first.
        let search = match &self.method {
            Method::Entry(entry) if entry.traits().has_open_range => Search::NARROWING,
            _ => Search::default(),
        };

        contest.run_with(cell, search, |settings, attempt| {
            let mut objective = problem.begin(attempt.seeds.start, &check_stop)?;
            let method =
                |baseline: &Optimiser, oracle: &mut dyn Oracle| (baseline.method)(oracle, settings);
            optimise(
                &self.method,
                method,
                settings,
                &mut *objective,
                attempt,
                &check_stop,
            )
        })
    }
}

/// Performs one run of a method and returns its final error. Races with the same oracle share this.
///
/// # Errors
/// The reason that the run has no result.
pub fn optimise<B>(
    method: &Method<B>,
    run_baseline: impl FnOnce(&B, &mut dyn Oracle) -> Result<Vec<f64>, Stop>,
    settings: &Settings<'_>,
    objective: &mut dyn Objective,
    attempt: &mut Attempt<'_>,
    check_stop: CheckStop<'_>,
) -> Result<f64, Stop> {
    let mut oracle = MeteredOracle::new(objective, attempt, check_stop)?;
    let answer = match method {
        Method::Baseline(baseline) => run_baseline(baseline, &mut oracle)?,
        Method::Entry(entry) => entry::run(entry, &mut oracle, settings)?,
        Method::Absent(id) => return Err(Entry::absent(id).into()),
    };
    oracle.finish(&answer)
}
