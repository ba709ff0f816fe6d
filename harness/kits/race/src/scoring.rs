//! The scores of a cell's final runs.

use harness_cell::{CellContext, CellResult, Outcome};

use crate::contest::{Attempt, MAX_SCORE};
use crate::names;

/// A finished run of the best setting.
pub(crate) struct ScoredRun<'a> {
    pub(crate) attempt: Attempt<'a>,
    /// The final error; infinite if the run has no result.
    pub(crate) error: f64,
    pub(crate) is_overspent: bool,
}

impl ScoredRun<'_> {
    /// Returns the error at a checkpoint as a fraction of the initial error.
    fn relative_error(&self, checkpoint: usize) -> f64 {
        let error = self.attempt.errors.get(checkpoint).unwrap_or(&self.error);
        let relative = error / self.attempt.initial_error();
        if relative.is_nan() {
            f64::INFINITY
        } else {
            relative.max(0.0)
        }
    }
}

/// Records the mean score and curve of the runs, and counts those that ended early.
pub(crate) fn record_runs(
    cell: &CellContext<'_>,
    runs: &[ScoredRun<'_>],
    numerical_errors: usize,
) -> CellResult {
    let count = |has: fn(&ScoredRun<'_>) -> bool| runs.iter().filter(|run| has(run)).count();
    let counts = [
        (names::OVERSPENT, count(|run| run.is_overspent)),
        (
            names::DIVERGED,
            count(|run| run.error.is_infinite() && !run.is_overspent),
        ),
        (names::TRUNCATED, count(|run| run.attempt.is_truncated)),
        (names::NUMERICAL_ERRORS, numerical_errors),
        (names::FURTHER_RUNS, runs.len() - 1),
    ];
    for (name, count) in counts.into_iter().filter(|(_, count)| *count > 0) {
        cell.scalar(name, count as f64)?;
    }

    for (index, spent) in cell.checkpoints().iter().enumerate() {
        let error = mean(runs, |run| run.relative_error(index));
        cell.at(*spent, &[("error", error)])?;
    }
    let mean_score = mean(runs, |run| score(run.attempt.initial_error(), run.error));
    cell.scalar(names::SCORE, mean_score)?;

    let total_accuracy: Option<f64> = runs.iter().map(|run| run.attempt.accuracy).sum();
    if let Some(total) = total_accuracy {
        cell.scalar(names::ACCURACY, total / runs.len() as f64)?;
    }
    Ok(Outcome::Done)
}

fn mean(runs: &[ScoredRun<'_>], value: impl Fn(&ScoredRun<'_>) -> f64) -> f64 {
    runs.iter().map(value).sum::<f64>() / runs.len() as f64
}

/// Returns log₁₀(initial error / final error), clamped to [0, [`MAX_SCORE`]].
pub(crate) fn score(initial: f64, error: f64) -> f64 {
    match error {
        ..=0.0 => MAX_SCORE,
        f64::INFINITY => 0.0,
        _ => libm::log10(initial / error).clamp(0.0, MAX_SCORE),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_score_counts_decades_and_is_clamped() {
        let scores = [0.02, 20.0, f64::INFINITY, 1e-30, -1e-17].map(|error| score(2.0, error));
        assert_eq!(
            scores.map(f64::to_bits),
            [2.0, 0.0, 0.0, 6.0, 6.0].map(f64::to_bits)
        );
    }
}
