//! One cell of a race: tune a method, then score its best setting on fresh seeds.

use std::sync::{Mutex, PoisonError};

use harness_cell::{CellContext, CellError, CellResult};
use harness_numerics::random::unit;
use rand::{Rng, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::names::{self, Scalar};
use crate::narrowing;
use crate::scoring::{ScoredRun, record_runs};
use crate::tuning::{
    HammersleyShift, Parameter, Range, Settings, Trial, best_trial, step_size_index, trial_values,
};

/// The highest score: an error reduced a millionfold.
pub const MAX_SCORE: f64 = 6.0;

/// The range test tries the centre of the declared range times these powers of ten. Of equally good
/// decades it keeps the nearest.
const RANGE_TEST_DECADES: [i32; 15] = [0, -1, 1, -2, 2, -3, 3, -4, 4, -5, 5, -6, 6, -7, -8];

/// The reason a run ended without a result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stop {
    /// An iterate or a loss is infinite or NaN. The run scores 0.
    Diverged,
    /// The method exceeded its budget. Unless the race has a point to score, the run scores 0.
    Overspent,
    /// The method is faulty, or the race was interrupted. The cell has no result.
    Failed(CellError),
}

impl From<CellError> for Stop {
    fn from(error: CellError) -> Self {
        Self::Failed(error)
    }
}

/// Checks that every value is finite.
///
/// # Errors
/// [`Stop::Diverged`] otherwise.
pub fn finite(values: &[f64]) -> Result<(), Stop> {
    // No early exit, so that the loop is vectorised.
    let all = values.iter().fold(true, |all, x| all & x.is_finite());
    all.then_some(()).ok_or(Stop::Diverged)
}

/// Returns stream number `stream` of a seed.
pub fn seeded(seed: u64, stream: u64) -> ChaCha8Rng {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    rng.set_stream(stream);
    rng
}

/// The randomness of one run. All methods get the same seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Seeds {
    /// Seeds the problem instance and the starting point.
    pub start: u64,
    /// Seeds the batches.
    pub batches: u64,
    /// Seeds the method's own random numbers.
    pub method: u64,
}

impl Seeds {
    pub(crate) fn draw(mut rng: impl Rng) -> Self {
        Self {
            start: rng.next_u64(),
            batches: rng.next_u64(),
            method: rng.next_u64(),
        }
    }
}

/// One run of a method. Only the final run measures its progress; trials skip that work.
#[derive(Debug)]
pub struct Attempt<'a> {
    /// The budget, in the race's unit.
    pub budget: u64,
    /// The run's randomness.
    pub seeds: Seeds,
    /// The budgets spent at which the error is recorded; `None` in a trial.
    checkpoints: Option<&'a [u64]>,
    initial_error: f64,
    pub(crate) errors: Vec<f64>,
    pub(crate) accuracy: Option<f64>,
    pub(crate) is_truncated: bool,
}

impl<'a> Attempt<'a> {
    /// Creates a run that records nothing.
    pub const fn trial(budget: u64, seeds: Seeds) -> Self {
        Self {
            budget,
            seeds,
            checkpoints: None,
            initial_error: f64::NAN,
            errors: Vec::new(),
            accuracy: None,
            is_truncated: false,
        }
    }

    pub(crate) fn scored(budget: u64, seeds: Seeds, checkpoints: &'a [u64]) -> Self {
        Self {
            checkpoints: Some(checkpoints),
            ..Self::trial(budget, seeds)
        }
    }

    /// Returns whether this is the run that counts.
    pub const fn is_final(&self) -> bool {
        self.checkpoints.is_some()
    }

    /// Records the error at the starting point.
    ///
    /// # Errors
    /// An error that is not positive and finite, since no score could be computed.
    pub fn begin(&mut self, error: impl FnOnce() -> Result<f64, CellError>) -> Result<(), Stop> {
        if self.is_final() {
            self.initial_error = error()?;
            if !(self.initial_error > 0.0 && self.initial_error.is_finite()) {
                return Err(Stop::Failed(CellError::Bug(format!(
                    "the loss at the starting point is {} above the minimum; it must be finite and \
                     larger than the minimum",
                    self.initial_error
                ))));
            }
        }
        Ok(())
    }

    /// Records the current error at all open checkpoints below `spent`, which includes the cost
    /// of the operation that is about to be performed.
    ///
    /// # Errors
    /// Those of `error`.
    pub fn observe(
        &mut self,
        spent: f64,
        error: impl FnOnce() -> Result<f64, CellError>,
    ) -> Result<(), Stop> {
        let checkpoints = self.checkpoints();
        let due = checkpoints.partition_point(|checkpoint| {
            (*checkpoint as f64) < spent && *checkpoint < self.budget
        });
        if due > self.errors.len() {
            self.errors.resize(due, error()?);
        }
        Ok(())
    }

    /// Returns the error at the starting point; NaN in a trial.
    pub const fn initial_error(&self) -> f64 {
        self.initial_error
    }

    /// Returns the budgets spent at which the error is recorded; none in a trial.
    pub fn checkpoints(&self) -> &'a [u64] {
        self.checkpoints.unwrap_or_default()
    }

    /// Records that the method asked for more than its budget, and is scored at its last point.
    pub const fn record_truncation(&mut self) {
        self.is_truncated = true;
    }

    /// Records the test accuracy of the answer, if the problem has one.
    pub fn record_accuracy(&mut self, accuracy: impl FnOnce() -> Option<f64>) {
        if self.is_final() {
            self.accuracy = accuracy();
        }
    }
}

/// The terms on which one method competes on one problem and budget.
#[derive(Clone, Copy, Debug)]
pub struct Contest<'a> {
    /// The problem's name, which seeds the runs together with the budget.
    pub problem: &'a str,
    /// The budget of each run.
    pub budget: u64,
    /// The number of settings to try, however many parameters there are.
    pub trials: usize,
    /// The method's hyperparameters.
    pub parameters: &'a [Parameter],
    /// The budget of each run of a range test, for a problem of unknown scale.
    pub range_test: Option<u64>,
}

/// How a contest chooses the settings to try. The default is a shifted Hammersley set.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Search<'a> {
    /// Brackets the step size by moves of this factor, and then narrows the bracket.
    pub narrowing: Option<f64>,
    /// Tunes once for all the cells that share this value, on seeds that are the same for every root seed.
    pub shared: Option<&'a SharedTuning>,
    /// Records the parameters that the trials did not suffice to vary.
    pub records_untried: bool,
    /// The scored runs of the best setting beyond the first, each on its own seeds. The cell records their mean.
    pub further_runs: usize,
}

impl Search<'_> {
    /// The narrowing search from a starting point that may be far off.
    pub const NARROWING: Self = Self {
        narrowing: Some(4.0),
        shared: None,
        records_untried: false,
        further_runs: 0,
    };
}

/// The tuning that the replicates of a method share. The first cell performs it.
#[derive(Debug, Default)]
pub struct SharedTuning(Mutex<Option<Tuning>>);

impl SharedTuning {
    pub(crate) fn get_or_tune(
        &self,
        tune: impl FnOnce() -> Result<Tuning, CellError>,
    ) -> Result<Tuning, CellError> {
        let mut shared = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(tuning) = &*shared {
            return Ok(tuning.clone());
        }
        Ok(shared.insert(tune()?).clone())
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Tuning {
    pub(crate) trials: Vec<Trial>,
    /// The chosen values.
    pub(crate) best: Vec<f64>,
    pub(crate) numerical_errors: usize,
    /// Further facts to record.
    pub(crate) scalars: Vec<(String, f64)>,
}

impl Contest<'_> {
    /// Tunes the method, runs the best setting once on fresh seeds and records its score.
    ///
    /// `run` performs one run and returns its final error. The manifest must declare the streams
    /// `tuning`, `trial` and `final`.
    ///
    /// # Errors
    /// A faulty method or an interruption. Divergence and overspending are results.
    pub fn run(
        &self,
        cell: &CellContext<'_>,
        run: impl FnMut(&Settings<'_>, &mut Attempt<'_>) -> Result<f64, Stop>,
    ) -> CellResult {
        self.run_with(cell, Search::default(), run)
    }

    /// Like [`Contest::run`], with another search.
    ///
    /// # Errors
    /// As [`Contest::run`].
    pub fn run_with(
        &self,
        cell: &CellContext<'_>,
        search: Search<'_>,
        mut run: impl FnMut(&Settings<'_>, &mut Attempt<'_>) -> Result<f64, Stop>,
    ) -> CellResult {
        let detail = format!("{}/{}", self.problem, self.budget);
        let mut tune =
            |shift_rng, trial_rng| self.tune(cell, search, shift_rng, trial_rng, &mut run);
        let mut tuning = if let Some(shared) = search.shared {
            cell.scalar(names::TUNED_ONCE, 1.0)?;
            shared.get_or_tune(|| tune(seeded(0, 0), seeded(0, 1)))?
        } else {
            tune(
                cell.substream("tuning", &detail)?,
                cell.substream("trial", &detail)?,
            )?
        };

        let best = tuning.best.clone();
        record_tuning(cell, self.parameters, &tuning.trials, &best)?;
        if search.records_untried && self.trials > 1 {
            record_untried(cell, self.parameters, &tuning.trials)?;
        }

        let best = Settings::new(self.parameters, best);
        let mut rng = cell.substream("final", &detail)?;
        let mut runs = Vec::new();
        for _ in 0..=search.further_runs {
            let seeds = Seeds::draw(&mut rng);
            let mut attempt = Attempt::scored(self.budget, seeds, cell.checkpoints());
            let result = run(&best, &mut attempt);
            runs.push(ScoredRun {
                attempt,
                is_overspent: result == Err(Stop::Overspent),
                error: final_error(result, &mut tuning.numerical_errors)?,
            });
        }
        record_runs(cell, &runs, tuning.numerical_errors)
    }

    /// Runs the range test, if any, and the trials.
    fn tune(
        &self,
        cell: &CellContext<'_>,
        search: Search<'_>,
        mut shift_rng: ChaCha8Rng,
        trial_rng: ChaCha8Rng,
        run: &mut impl FnMut(&Settings<'_>, &mut Attempt<'_>) -> Result<f64, Stop>,
    ) -> Result<Tuning, CellError> {
        let seeds = Seeds::draw(trial_rng);
        let mut numerical_errors = 0;
        let mut error_of = |values: &[f64], budget| {
            cell.check_stop()?;
            let settings = Settings::new(self.parameters, values.to_vec());
            let result = run(&settings, &mut Attempt::trial(budget, seeds));
            final_error(result, &mut numerical_errors)
        };

        let mut ranges = self.parameters.to_vec();
        if let Some(budget) = self.range_test {
            recentre(&mut ranges, |values| error_of(values, budget))?;
        }

        let error_of = |values: &[f64]| error_of(values, self.budget);
        let shift: HammersleyShift = std::array::from_fn(|_| unit(&mut shift_rng));
        let trials = match search.narrowing {
            Some(factor) if self.trials > 1 && !ranges.is_empty() => {
                narrowing::search(&ranges, self.trials, shift[0], factor, error_of)?
            }
            Some(_) => evaluate(vec![centre(&ranges)], error_of)?,
            None => evaluate(distinct_candidates(&ranges, &shift, self.trials), error_of)?,
        };

        Ok(Tuning {
            best: best_trial(&trials).values.clone(),
            trials,
            numerical_errors,
            scalars: Vec::new(),
        })
    }
}

/// Returns a run's error, which is infinite if it has no result.
fn final_error(result: Result<f64, Stop>, numerical_errors: &mut usize) -> Result<f64, CellError> {
    match result {
        Ok(error) if error.is_finite() => return Ok(error),
        Err(Stop::Failed(CellError::Numerical(_))) => *numerical_errors += 1,
        Err(Stop::Failed(error)) => return Err(error),
        _ => {}
    }
    Ok(f64::INFINITY)
}

/// Returns a shifted Hammersley set, without the repeats that categorical parameters can cause.
fn distinct_candidates(
    ranges: &[Parameter],
    shift: &HammersleyShift,
    trials: usize,
) -> Vec<Vec<f64>> {
    let mut candidates = Vec::new();
    for trial in 0..trials {
        let values = trial_values(ranges, shift, trial, trials);
        if !candidates.contains(&values) {
            candidates.push(values);
        }
    }
    candidates
}

/// Runs every candidate, unless there is only one.
fn evaluate(
    candidates: Vec<Vec<f64>>,
    mut error_of: impl FnMut(&[f64]) -> Result<f64, CellError>,
) -> Result<Vec<Trial>, CellError> {
    let has_choice = candidates.len() > 1;
    let mut trials = Vec::new();
    for values in candidates {
        let error = if has_choice {
            error_of(&values)?
        } else {
            f64::NAN
        };
        trials.push(Trial { values, error });
    }
    Ok(trials)
}

fn centre(ranges: &[Parameter]) -> Vec<f64> {
    ranges
        .iter()
        .map(|parameter| parameter.range.at_quantile(0.5))
        .collect()
}

/// Moves the range of the step size, if there is one, to the decade that works best.
fn recentre(
    ranges: &mut [Parameter],
    error_of: impl FnMut(&[f64]) -> Result<f64, CellError>,
) -> Result<(), CellError> {
    let Some(index) = step_size_index(ranges) else {
        return Ok(());
    };

    let centre = centre(ranges);
    let candidates = RANGE_TEST_DECADES.map(|decade| {
        let mut values = centre.clone();
        values[index] *= libm::exp10(decade.into());
        values
    });
    let trials = evaluate(candidates.into(), error_of)?;

    let factor = best_trial(&trials).values[index] / centre[index];
    if let Range::Log(low, high) = &mut ranges[index].range {
        *low *= factor;
        *high *= factor;
    }
    Ok(())
}

/// Records every trial that was run, the chosen value of each parameter, and whether that is the
/// lowest (−1) or highest (1) that was tried.
pub(crate) fn record_tuning(
    cell: &CellContext<'_>,
    parameters: &[Parameter],
    trials: &[Trial],
    best: &[f64],
) -> Result<(), CellError> {
    let record = |scalar: Scalar<'_>, value| cell.scalar(&scalar.to_string(), value);
    for (index, (Parameter { name, range }, value)) in parameters.iter().zip(best).enumerate() {
        if let Range::Choice(choices) = range {
            record(Scalar::Chosen(name, &choices[*value as usize]), 1.0)?;
        } else {
            let is_lowest = trials.iter().all(|other| other.values[index] >= *value);
            let is_highest = trials.iter().all(|other| other.values[index] <= *value);
            record(Scalar::Tuned(name), *value)?;
            record(
                Scalar::Edge(name),
                f64::from(is_highest) - f64::from(is_lowest),
            )?;
        }
    }

    for (number, trial) in (1..).zip(trials) {
        if trial.error.is_nan() {
            continue;
        }
        record(Scalar::TrialError(number), trial.error)?;
        for (Parameter { name, range }, value) in parameters.iter().zip(&trial.values) {
            match range {
                Range::Choice(choices) => {
                    record(
                        Scalar::TrialChoice(number, name, &choices[*value as usize]),
                        1.0,
                    )?;
                }
                _ => record(Scalar::TrialValue(number, name), *value)?,
            }
        }
    }
    Ok(())
}

fn record_untried(
    cell: &CellContext<'_>,
    parameters: &[Parameter],
    trials: &[Trial],
) -> Result<(), CellError> {
    for index in narrowing::others(parameters) {
        let is_constant = trials.iter().all(|trial| {
            trial.values[index]
                .total_cmp(&trials[0].values[index])
                .is_eq()
        });
        if is_constant {
            cell.scalar(&Scalar::Untried(&parameters[index].name).to_string(), 1.0)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use harness_testkit::near;

    use super::*;

    #[test]
    fn the_range_test_finds_a_step_size_far_from_the_declared_range() {
        let mut ranges = [
            Parameter::linear("momentum", 0.0, 1.0),
            Parameter::log("rate", 0.01, 100.0),
        ];
        let error = |values: &[f64]| Ok(libm::log10(values[1] / 2e-6).abs());
        recentre(&mut ranges, error).expect("no failure");
        assert_eq!(ranges[0].range, Range::Linear(0.0, 1.0));
        near(
            &[0.0, 1.0].map(|at| ranges[1].range.at_quantile(at)),
            &[1e-8, 1e-4],
            1e-16,
        );
    }

    #[test]
    fn a_checkpoint_gets_the_last_iterate_that_its_budget_paid_for() {
        let seeds = Seeds::draw(seeded(0, 0));
        let mut attempt = Attempt::scored(8, seeds, &[1, 2, 4, 8]);
        for (spent, error) in [(3.0, 30.0), (4.0, 20.0), (9.0, 10.0)] {
            attempt.observe(spent, || Ok(error)).expect("no failure");
        }
        assert_eq!(attempt.errors, [30.0, 30.0, 10.0]);
    }
}
