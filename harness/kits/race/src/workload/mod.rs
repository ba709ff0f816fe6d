//! One cell on a user's PyTorch model, which trains in its own process.
//!
//! Its runs are slow and its scale is unknown. So a method is tuned once, by a search over all decades of the
//! learning rate, and every run goes into the problem's [`Journal`](crate::entry::Journal).

mod run;
mod search;

use harness_cell::{CellContext, CellError, CellResult, Outcome};

use self::run::{Checkpoint, Validation};
pub use self::run::{RunResult, RunSpec};
use crate::contest::{Contest, Seeds, SharedTuning, Tuning, record_tuning, seeded};
use crate::entry::Entry;
use crate::names;
use crate::scoring::score;
use crate::tuning::Settings;

/// The value of [`names::RULES`]. Raise it with any change that alters the scores of an unchanged workload.
const RULES: f64 = 3.0;

/// Performs one run of a method.
pub type Train<'a> = &'a dyn Fn(&Settings<'_>, &RunSpec) -> Result<RunResult, CellError>;

/// Returns the key under which a journal has the latest [`RunResult`] of a leaderboard's cell.
pub fn result_key(method: &str, budget: u64, trials: usize, replicate: u32) -> String {
    format!("{method} {budget} {trials} {replicate}")
}

/// Returns the unit of the curve `error`, which is 1 + (loss − initial loss) / unit. For a positive initial loss, that
/// is their ratio.
pub fn loss_unit(initial_loss: f64) -> f64 {
    if initial_loss == 0.0 {
        1.0
    } else {
        initial_loss.abs()
    }
}

/// Formats a loss or a metric for a line of progress.
fn format_number(value: f64) -> String {
    if (0.01..1e4).contains(&value.abs()) {
        format!("{value:.4}")
    } else {
        format!("{value:.2e}")
    }
}

/// A method on a workload.
#[derive(Clone, Copy, Debug)]
pub struct WorkloadContest<'a> {
    contest: Contest<'a>,
    workload: &'a Entry,
    method: &'a str,
    steps: u64,
}

impl<'a> WorkloadContest<'a> {
    /// Creates the contest of the method with this axis value. Its runs take `steps` steps, whatever the budget.
    pub const fn new(
        contest: Contest<'a>,
        workload: &'a Entry,
        method: &'a str,
        steps: u64,
    ) -> Self {
        Self {
            contest,
            workload,
            method,
            steps,
        }
    }

    /// Tunes the method unless another cell has, then runs its best setting and records the results.
    ///
    /// # Errors
    /// A faulty method or workload, or an interruption.
    pub fn run(
        &self,
        cell: &CellContext<'_>,
        shared: &SharedTuning,
        train: Train<'_>,
    ) -> CellResult {
        let Contest {
            problem,
            budget,
            trials,
            parameters,
            ..
        } = self.contest;

        let tuning = shared.get_or_tune(|| self.tune(train))?;
        record_tuning(cell, parameters, &tuning.trials, &tuning.best)?;
        for (name, value) in &tuning.scalars {
            cell.scalar(name, *value)?;
        }

        let seeds = Seeds::draw(cell.substream("final", &format!("{problem}/{budget}"))?);
        let mut spec = RunSpec::new(seeds, self.steps, true);
        spec.checkpoints = cell
            .checkpoints()
            .iter()
            .filter(|step| **step < self.steps)
            .map(|&step| Checkpoint { step, limit: None })
            .collect();
        let result = self.perform(cell.replicate() as usize + 1, &tuning.best, &spec, train)?;
        if self.steps == budget && result.end.is_some() {
            self.store(
                &result_key(self.method, budget, trials, cell.replicate()),
                &result,
            );
        }

        let errors = tuning.numerical_errors + usize::from(result.has_numerical_error);
        if errors > 0 {
            cell.scalar(names::NUMERICAL_ERRORS, errors as f64)?;
        }

        let start = if result.has_numerical_error {
            // The exception has lost the run's results, so its start is validated in a run without steps.
            let settings = Settings::new(parameters, tuning.best);
            train(&settings, &RunSpec::new(seeds, 0, true))?.start
        } else {
            result.start
        };
        match start {
            Some(start) if self.is_finite(start) => self.record(cell, start, &result),
            _ => Err(self
                .workload
                .refuse("the validation of a new model is not finite")),
        }
    }

    fn tune(&self, train: Train<'_>) -> Result<Tuning, CellError> {
        let is_open = Entry::find(self.method).is_none_or(|entry| entry.traits().has_open_range);
        let spec = RunSpec::new(Seeds::draw(seeded(0, 1)), self.steps, false);
        search::tune(
            &self.contest,
            is_open,
            self.workload.traits(),
            spec,
            &|number, values, spec| self.perform(number, values, spec, train),
        )
    }

    const fn is_finite(&self, validation: Validation) -> bool {
        validation.loss.is_finite() && validation.objective(self.workload.traits()).is_finite()
    }

    /// Returns a run's result from the journal, or else performs, stores and shows it.
    fn perform(
        &self,
        number: usize,
        values: &[f64],
        spec: &RunSpec,
        train: Train<'_>,
    ) -> Result<RunResult, CellError> {
        let journal = self.workload.journal();
        let key = format!("{:?}", (self.method, self.contest.parameters, values, spec));
        if let Some(journal) = &journal
            && let Some(text) = journal.read(&key)
            && let Ok(result) = RunResult::parse(text.as_bytes())
        {
            return Ok(result);
        }

        let settings = Settings::new(self.contest.parameters, values.to_vec());
        let mut result = match train(&settings, spec) {
            Err(CellError::Numerical(_)) => RunResult {
                has_numerical_error: true,
                ..RunResult::default()
            },
            other => other?,
        };
        result.end = result.end.filter(|end| self.is_finite(*end));

        self.store(&key, &result);
        if let Some(journal) = journal {
            let kind = if spec.is_final { "replicate" } else { "trial" };
            journal.show(self.describe(&format!("{kind} {number}"), &settings, &result));
        }
        Ok(result)
    }

    fn store(&self, key: &str, result: &RunResult) {
        if let Some(journal) = self.workload.journal() {
            journal.write(key, &serde_json::json!(result).to_string());
        }
    }

    fn describe(&self, run: &str, settings: &Settings<'_>, result: &RunResult) -> String {
        let method =
            Entry::find(self.method).map_or_else(|| self.method.to_owned(), |entry| entry.label());
        let mut parts = vec![method, format!("{} steps", self.steps), run.to_owned()];
        parts.extend(self.contest.parameters.iter().map(|parameter| {
            let name = &*parameter.name;
            let value = settings
                .choice(name)
                .map_or_else(|| format!("{:.1e}", settings[name]), str::to_owned);
            format!("{name} {value}")
        }));

        let outcome = match (
            result.end,
            result.stopped_at,
            &self.workload.traits().metric,
        ) {
            (Some(end), _, Some(name)) => {
                format!(
                    "loss {}, {name} {}",
                    format_number(end.loss),
                    format_number(end.metric)
                )
            }
            (Some(end), ..) => format!("loss {}", format_number(end.loss)),
            (_, Some(step), _) => format!("stopped at step {step}"),
            _ => "diverged".to_owned(),
        };
        format!("{}: {outcome}", parts.join(", "))
    }

    fn record(&self, cell: &CellContext<'_>, start: Validation, result: &RunResult) -> CellResult {
        let traits = self.workload.traits();
        let losses = result
            .curve
            .iter()
            .map(|loss| loss.0)
            .chain(std::iter::repeat(result.loss()));
        for (step, loss) in cell.checkpoints().iter().zip(losses) {
            let loss = if loss.is_finite() {
                loss
            } else {
                f64::INFINITY
            };
            let relative = 1.0 + (loss - start.loss) / loss_unit(start.loss);
            cell.at(*step, &[("error", relative)])?;
        }

        // A run without progress counts as if it had stayed at its start.
        let gain = |end: &Validation| start.objective(traits) - end.objective(traits);
        let end = result.end.filter(|end| gain(end) >= 0.0).unwrap_or(start);
        let is_linear = traits.metric.is_some() || end.loss < 0.0 || start.loss <= 0.0;
        let score = if is_linear {
            gain(&end)
        } else {
            score(start.loss, end.loss)
        };

        for (name, value, is_recorded) in [
            (names::SCORE, score, true),
            (names::LOSS, end.loss, true),
            (names::GAIN, gain(&end), true),
            (names::RULES, RULES, true),
            (names::TUNED_ONCE, 1.0, true),
            (names::INITIAL_LOSS, start.loss, true),
            (names::FINAL_METRIC, end.metric, traits.metric.is_some()),
            (names::LINEAR, 1.0, is_linear),
            (names::DIVERGED, 1.0, result.end.is_none()),
        ] {
            if is_recorded {
                cell.scalar(name, value)?;
            }
        }
        Ok(Outcome::Done)
    }
}
