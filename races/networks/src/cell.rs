//! One cell: a method is tuned on one half of the held-out data and scored on the other.

use harness_cell::ranges::{AtLeastOne, BoundedInt, Positive};
use harness_cell::{CellContext, CellError, CellResult, Experiment, Setup, Shared};
use kit_race::problem::Prepared;
use kit_race::workload::WorkloadContest;
use kit_race::{
    Attempt, Baseline as _, Contest, Entry, Method, Parameter, Search, Settings, SharedTuning,
    Stop, names,
};
use optimisers::{Oracle, optimise};
use serde::de::value::StringDeserializer;
use serde::{Deserialize, Deserializer};

use crate::baselines::Optimiser;
use crate::pytorch;
use crate::workloads::{Model, Problem, ProblemId, ProblemSetup, Split, Training};

/// The value of [`names::RULES`] on the leaderboard. Raise it with any change that alters an unchanged entry's score.
const RULES: f64 = 2.0;

/// The factor by which the search moves a learning rate that comes from a smaller model.
const TRANSFERRED_RATE_FACTOR: f64 = 2.0;

/// One method on one problem and budget.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RaceCell {
    #[serde(default)]
    method: Competitor,
    problem: ProblemId,
    model: Model,
    /// The number of gradients, which also seeds the runs.
    budget: AtLeastOne,
    /// Multiplies the number of gradients, and keeps the seeds.
    factor: Option<Positive>,
    /// The number of hyperparameter settings tried.
    trials: BoundedInt<1, 1000>,
    #[serde(default)]
    tuning: Tuning,
    /// The number of scored runs per replicate, 1 by default. A user's problem always has one.
    runs: Option<BoundedInt<1, 1000>>,
    #[serde(default)]
    initialisation: Initialisation,
    /// A baseline's settings from a smaller model. The search starts at this rate and keeps this momentum.
    rate: Option<Positive>,
    momentum: Option<Positive>,
}

/// How often a method is tuned.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Tuning {
    /// In every replicate, so that confidence intervals include the luck of tuning.
    #[default]
    Each,
    /// Once for all replicates. This is always so on a user's problem, whose runs may be slow.
    Once,
}

/// The scales of a built-in network's initial parameters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Initialisation {
    /// Those of `kit-layers`.
    #[default]
    Standard,
    /// Tuned for Adam. Other methods may prefer other scales.
    Tuned,
}

/// The value of the `method` axis.
#[derive(Debug, Default)]
enum Competitor {
    /// The method over which speed-ups are measured: a workload's own recipe, or else AdamW.
    #[default]
    Reference,
    Recipe,
    Method(Method<Optimiser>),
}

impl<'de> Deserialize<'de> for Competitor {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        if name == names::RECIPE {
            return Ok(Self::Recipe);
        }
        Method::deserialize(StringDeserializer::<D::Error>::new(name)).map(Self::Method)
    }
}

fn no_recipe() -> CellError {
    CellError::Bug(
        "the method `recipe` needs a `--problem` that defines `recipe(model, steps)`".to_owned(),
    )
}

impl RaceCell {
    fn steps(&self) -> u64 {
        let factor = self.factor.map_or(1.0, Positive::get);
        (factor * self.budget.get() as f64).round().max(1.0) as u64
    }

    /// Returns the search ranges around a smaller model's settings, if the cell has them.
    fn transferred(&self) -> Option<[Parameter; 2]> {
        let (rate, momentum) = (self.rate?.get(), self.momentum?.get());
        let momentum = Parameter {
            name: "momentum".into(),
            range: kit_race::Range::Choice(vec![momentum.to_string().into()].into()),
        };
        Some([Parameter::log("rate", rate / 100.0, rate * 100.0), momentum])
    }

    /// Runs the cell on a user's PyTorch model. Without a method, its own recipe trains.
    fn run_on_model(
        &self,
        cell: &CellContext<'_>,
        contest: Contest<'_>,
        workload: &Entry,
        method: Option<&Method<Optimiser>>,
    ) -> CellResult {
        let id = method.map_or(names::RECIPE, Method::id);
        let shared = cell.shared::<TuningSetup>()?;
        // The margin is measured from a trivial predictor's loss, which is unknown for this model.
        cell.scalar("margin", f64::NAN)?;
        WorkloadContest::new(contest, workload, id, self.steps()).run(
            cell,
            &shared,
            &|settings, spec| {
                pytorch::train(workload, method, settings, spec, &|| cell.check_stop())
            },
        )
    }

    /// Performs one run, and returns the loss on the data that its purpose calls for.
    fn train(
        &self,
        cell: &CellContext<'_>,
        problem: &Problem,
        method: &Method<Optimiser>,
        settings: &Settings<'_>,
        attempt: &mut Attempt<'_>,
    ) -> Result<f64, Stop> {
        let check_stop = || cell.check_stop();
        let seed = attempt.seeds.start;
        let mut objective = match problem {
            Problem::BuiltIn(workload) => {
                let split = if attempt.is_final() {
                    Split::Scoring
                } else {
                    Split::Tuning
                };
                let scales = match self.initialisation {
                    Initialisation::Standard => &[],
                    Initialisation::Tuned => workload.tuned_scales(),
                };
                let network = workload.network(self.model);
                Box::new(Training::new(network, scales, seed, split))
            }
            Problem::Own(entry) => Prepared::begin(entry, seed, &check_stop)?,
        };

        let baseline =
            |baseline: &Optimiser, oracle: &mut dyn Oracle| (baseline.method)(oracle, settings);
        optimise(
            method,
            baseline,
            settings,
            &mut *objective,
            attempt,
            &check_stop,
        )
    }
}

impl Experiment for RaceCell {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let problem = cell.shared::<ProblemSetup>()?;
        // AdamW is the first baseline.
        let adamw = Method::Baseline(&Optimiser::ALL[0]);
        let pytorch_model = problem.pytorch_model();
        let has_recipe = pytorch_model.is_some_and(|model| model.traits().has_recipe);

        // `None` stands for the PyTorch model's own recipe, which has nothing to tune.
        let method = match &self.method {
            Competitor::Method(method) => Some(method),
            Competitor::Reference | Competitor::Recipe if has_recipe => None,
            Competitor::Reference => Some(&adamw),
            Competitor::Recipe => return Err(no_recipe()),
        };

        let transferred = self.transferred();
        let parameters: &[Parameter] = match (&transferred, method) {
            (Some(ranges), _) => ranges,
            (None, Some(method)) => method.parameters(),
            (None, None) => &[],
        };
        let contest = Contest {
            problem: self.problem.name(),
            budget: self.budget.get(),
            trials: self.trials.size(),
            parameters,
            range_test: problem.range_test(self.budget.get()),
        };
        if let Some(model) = pytorch_model {
            return self.run_on_model(cell, contest, model, method);
        }

        // Only a PyTorch model has a recipe, so there is a method from here on.
        let method = method.ok_or_else(no_recipe)?;
        let mut search = Search::NARROWING;
        // A user's entry may declare more hyperparameters than the trials can vary.
        search.records_untried = matches!(method, Method::Entry(_));
        if transferred.is_some() {
            search.narrowing = Some(TRANSFERRED_RATE_FACTOR);
        }

        let is_tuned_once = self.tuning == Tuning::Once || matches!(*problem, Problem::Own(_));
        let shared = if is_tuned_once {
            Some(cell.shared::<TuningSetup>()?)
        } else {
            None
        };
        search.shared = shared.as_deref();
        if matches!(*problem, Problem::BuiltIn(_)) {
            search.further_runs = self.runs.map_or(0, |runs| runs.size() - 1);
            if self.initialisation == Initialisation::Tuned {
                // `RULES` describes the leaderboard's setting, which uses the tuned scales.
                cell.scalar(names::RULES, RULES)?;
            }
        }

        let mut total_loss = 0.0;
        let outcome = contest.run_with(cell, search, |settings, attempt| {
            // Apply `factor` to every run, including the short runs of the range test, which finds
            // the step size's order of magnitude.
            attempt.budget = (attempt.budget * self.steps()).div_ceil(contest.budget);
            let result = self.train(cell, &problem, method, settings, attempt);
            if attempt.is_final() {
                // A run that fails, or ends above its initial loss, counts with its initial loss.
                let initial = attempt.initial_error();
                total_loss += result.as_ref().map_or(initial, |loss| loss.min(initial));
            }
            result
        })?;

        let loss = total_loss / (search.further_runs + 1) as f64;
        cell.scalars(&[
            (names::LOSS, loss),
            ("margin", problem.trivial_loss() - loss),
        ])?;
        Ok(outcome)
    }
}

/// The tuning that all replicates of a cell share, if it tunes only once.
#[derive(Debug, Deserialize)]
#[expect(
    dead_code,
    reason = "the fields only name the axes on which the tuning depends"
)]
pub(crate) struct TuningSetup {
    method: Option<String>,
    problem: String,
    model: Model,
    budget: AtLeastOne,
    factor: Option<Positive>,
    trials: AtLeastOne,
    initialisation: Option<Initialisation>,
    rate: Option<Positive>,
    momentum: Option<Positive>,
}

impl Shared for TuningSetup {
    const STREAMS: &'static [&'static str] = &[];

    type Made = SharedTuning;

    fn make(&self, _: &Setup<'_, '_>) -> Result<SharedTuning, CellError> {
        Ok(SharedTuning::default())
    }

    fn bytes(_: &SharedTuning) -> usize {
        1 << 10
    }
}
