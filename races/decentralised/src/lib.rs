//! The `decentralised` race: minimise a sum of non-smooth local functions on a network, in a fixed
//! amount of simulated time.
//!
//! A method is a function of an [`Oracle`]. To enter your own, write a program that calls [`serve`]
//! and pass its executable to `reproduce race`:
//!
//! ```no_run
#![doc = include_str!("../../../examples/races/src/diffusion.rs")]
//! ```

pub mod baselines;
mod entry;
mod locality;
mod oracle;
mod problems;

use harness_cell::ranges::{AtLeastOne, BoundedInt};
use harness_cell::{CellContext, CellResult, Experiment, Paper, Runner};
use kit_race::{Contest, Entry, Method};
pub use kit_race::{Parameter, Settings, Stop};
use serde::Deserialize;

use crate::baselines::Algorithm;
pub use crate::entry::serve;
use crate::locality::Recording;
use crate::oracle::MeteredOracle;
pub use crate::oracle::{Facts, MethodFn, Oracle};
use crate::problems::{DataCheck, Instances, ProblemName};

/// The race as the harness runs it.
pub static RACE: Paper = Paper {
    slug: "decentralised",
    manifest: include_str!("../paper.toml"),
    experiments: &[
        Runner::with_setup::<Instances, RaceCell>("leaderboard"),
        Runner::of::<DataCheck>("check-data"),
    ],
    checks: &[],
};

/// One method on one problem and budget.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct RaceCell {
    method: Method<Algorithm>,
    problem: ProblemName,
    /// Units of simulated time.
    budget: AtLeastOne,
    /// The number of hyperparameter settings tried.
    trials: BoundedInt<1, 1000>,
}

impl Experiment for RaceCell {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let instances = cell.shared::<Instances>()?;
        let check_stop = || cell.check_stop();
        let contest = Contest {
            problem: self.problem.name,
            budget: self.budget.get(),
            trials: self.trials.size(),
            parameters: self.method.parameters(),
            range_test: None,
        };

        contest.run(cell, |settings, attempt| {
            let is_final = attempt.is_final();
            let instance = &instances[usize::from(is_final)];
            let mut oracle =
                MeteredOracle::new(instance, self.problem.delay, attempt, &check_stop)?;

            let entry = match &self.method {
                Method::Baseline(baseline) => {
                    let answer = (baseline.method)(&mut oracle, settings)?;
                    return oracle.error(&answer);
                }
                Method::Entry(entry) => entry,
                Method::Absent(id) => return Err(Entry::absent(id).into()),
            };

            let run = |oracle: &mut dyn Oracle| entry::run(entry, oracle, settings, &check_stop);
            if !is_final {
                let answer = run(&mut oracle)?;
                return oracle.error(&answer.rows);
            }

            // The scored run is replayed, to check that its nodes communicate only by gossip.
            let mut recording = Recording::new(&mut oracle);
            let answer = run(&mut recording)?;
            let node = cell.replicate() as usize % recording.facts().nodes;
            let replay = |oracle: &mut dyn Oracle| Ok(run(oracle)?.rows);
            if let Some(violation) = recording.violation(node, &answer.rows, replay)? {
                return Err(entry.refuse(&violation).into());
            }

            let error = oracle.error(&answer.rows);
            if answer.is_truncated {
                attempt.record_truncation();
            }
            error
        })
    }
}
