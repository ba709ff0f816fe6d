//! The `compression` race: train with distributed SGD while sending a fixed number of bytes.
//!
//! The race runs SGD and tunes its step size. A method supplies an [`Encoder`] for each node and one
//! [`Decoder`]; only the message's bytes get from one to the other. To enter your own, write a
//! program that calls [`serve`] and pass its executable to `reproduce race`:
//!
//! ```no_run
#![doc = include_str!("../../../examples/races/src/half.rs")]
//! ```

pub mod baselines;
pub mod bits;
mod codec;
mod entry;
mod training;

use harness_cell::ranges::{AtLeastOne, BoundedInt};
use harness_cell::{CellContext, CellResult, Experiment, Paper, Runner};
use kit_race::problem::{self, ListedSetup, ProblemId, ProblemList, ProblemSpec};
use kit_race::{Contest, Entry, Method};
pub use kit_race::{Parameter, Settings, Stop};
use serde::Deserialize;

pub use crate::codec::{Codec, Decoder, Encoder, Problem};
pub use crate::entry::serve;

/// The race as the harness runs it.
pub static RACE: Paper = Paper {
    slug: "compression",
    manifest: include_str!("../paper.toml"),
    experiments: &[Runner::with_setup::<ListedSetup<Problems>, RaceCell>(
        "leaderboard",
    )],
    checks: &[],
};

const NODES: usize = 4;

/// SGD's initial step size, tuned together with the method's own parameters. The hyphen keeps the
/// name apart from those of Python entries.
const STEP_SIZE: Parameter = Parameter::log("step-size", 0.05, 50.0);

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
    method: Method<baselines::Compressor>,
    problem: ProblemId<Problems>,
    /// Bits per parameter that each node may send in all.
    budget: AtLeastOne,
    /// The largest number of steps.
    steps: AtLeastOne,
    /// The number of hyperparameter settings tried.
    trials: BoundedInt<1, 1000>,
}

impl Experiment for RaceCell {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let prepared = cell.shared::<ListedSetup<Problems>>()?;
        let check_stop = || cell.check_stop();
        let method_parameters = self.method.parameters();
        let contest = Contest {
            problem: self.problem.name(),
            budget: self.budget.get(),
            trials: self.trials.size(),
            parameters: &[&[STEP_SIZE], method_parameters].concat(),
            range_test: self.problem.range_test(self.budget.get()),
        };

        contest.run(cell, |all_settings, attempt| {
            let mut objective = prepared.begin(attempt.seeds.start, &check_stop)?;
            // The first value is SGD's step size, and the rest belong to the method.
            let settings = Settings::new(method_parameters, all_settings.values()[1..].to_vec());
            let problem = Problem {
                shapes: objective.shapes().to_vec(),
                nodes: NODES,
                node: 0,
                // Convert bits per parameter to bytes per node.
                budget: attempt.budget * objective.start().len() as u64 / 8,
                // A range test (a short run that locates the step size) is shorter in steps as in
                // bytes.
                steps: (self.steps.get() * attempt.budget).div_ceil(contest.budget),
                seed: attempt.seeds.method,
            };

            let nodes = (0..NODES).map(|node| Problem {
                node,
                ..problem.clone()
            });
            let (encoders, mut decoder) = match &self.method {
                Method::Baseline(baseline) => (
                    nodes
                        .map(|node| (baseline.codec.encoder)(&node, &settings))
                        .collect(),
                    (baseline.codec.decoder)(&problem, &settings),
                ),
                Method::Entry(entry) => entry::connect(entry, &problem, &settings, &check_stop)?,
                Method::Absent(id) => return Err(Entry::absent(id).into()),
            };

            let sgd = training::Sgd {
                problem: &problem,
                step_size: all_settings.values()[0],
                check_stop: &check_stop,
            };
            sgd.run(&mut *objective, encoders, &mut *decoder, attempt)
        })
    }
}
