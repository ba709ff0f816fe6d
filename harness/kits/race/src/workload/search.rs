//! The search on a workload: a scan of the learning rate's decades, and then [`narrowing`] around the best.
//!
//! A network that collapses at a high rate need not diverge, and the noise on that plateau looks like a minimum to a
//! local search. The scan therefore tries every decade down to [`LOWEST_RATE`], and stops hopeless trials early.

use harness_cell::CellError;

use super::run::{Checkpoint, RunResult, RunSpec, Validation};
use crate::contest::{Contest, Tuning};
use crate::entry::Traits;
use crate::names::{self, Scalar};
use crate::narrowing::{self, Line};
use crate::tuning::{Parameter, Range, Trial};

/// The scan always descends to within half a decade of this rate, if the range allows it.
const LOWEST_RATE: f64 = 1e-6;
const HALF_DECADE: f64 = 3.2;

/// A trial barely learns if it improves on its start by less than this fraction.
const MIN_PROGRESS: f64 = 0.05;

/// A trial with a much lower rate than the best one is stopped after 1/n of its steps, unless it has made this fraction
/// of the best one's progress. By then, the schedule has spent 38 % and 72 % of the sum of its rates.
const REQUIRED_PROGRESS: [(u64, f64); 2] = [(4, 0.05), (2, 0.25)];

/// Shorter runs are never stopped.
const MIN_STEPS_TO_STOP: u64 = 20;

/// Any trial is stopped halfway if its loss has risen by this multiple of its scale. Smaller spikes may recover.
const MAX_RISE: f64 = 10.0;

/// Performs the trial with this number and these values.
type Run<'a> = &'a dyn Fn(usize, &[f64], &RunSpec) -> Result<RunResult, CellError>;

/// Tunes a method. The scan counts as one of the contest's trials. An open range is only a guess, which may be left.
pub(super) fn tune(
    contest: &Contest<'_>,
    is_open: bool,
    workload: &Traits,
    spec: RunSpec,
    run: Run<'_>,
) -> Result<Tuning, CellError> {
    let mut ranges = contest.parameters.to_vec();
    let mut first = narrowing::middle(contest.parameters);
    let line = Line::of(&ranges);
    let others = narrowing::others(&ranges).len();
    if contest.trials == 1 || line.is_none() && others == 0 {
        return Ok(Tuning {
            trials: Vec::new(),
            best: first,
            numerical_errors: 0,
            scalars: Vec::new(),
        });
    }

    if is_open && let Some(Line { index, low, high }) = line {
        ranges[index].range = Range::Log(1e-3 * low.min(LOWEST_RATE), high);
        // The authors' default, which lies between the usual rates of training and of fine-tuning.
        first[index] /= 10.0;
    }

    let mut tuner = Tuner {
        workload,
        spec,
        run,
        line: Line::of(&ranges),
        trials: Vec::new(),
        results: Vec::new(),
    };
    tuner.scan(&first)?;
    let further = (contest.trials - 1).max(others);
    let chosen = tuner.narrow(&ranges, further)?;
    Ok(tuner.finish(&ranges, chosen))
}

struct Tuner<'a> {
    workload: &'a Traits,
    spec: RunSpec,
    run: Run<'a>,
    line: Option<Line>,
    /// The error of a stopped trial is infinite, so that no parabola reads it as a final loss.
    trials: Vec<Trial>,
    results: Vec<RunResult>,
}

impl Tuner<'_> {
    /// Performs a trial and returns its error.
    fn attempt(&mut self, values: &[f64]) -> Result<f64, CellError> {
        // All trials start from the same model.
        self.spec.validates_start =
            self.start().is_none() || self.results.iter().any(|result| result.has_masked_batches);
        self.spec.checkpoints = self.checkpoints(values);
        let result = (self.run)(self.trials.len() + 1, values, &self.spec)?;

        let error = result.end.map_or(f64::INFINITY, |end| {
            // The loss breaks the ties of a metric such as accuracy.
            let objective = end.objective(self.workload);
            objective + 1e-10 * objective.abs().max(1e-30) * libm::asinh(end.loss)
        });
        self.trials.push(Trial {
            values: values.to_vec(),
            error,
        });
        self.results.push(result);
        Ok(error)
    }

    fn start(&self) -> Option<Validation> {
        self.results.iter().find_map(|result| result.start)
    }

    /// Returns a trial's final loss; infinite if it did not finish.
    fn loss(&self, index: usize) -> f64 {
        self.results[index]
            .end
            .map_or(f64::INFINITY, |end| end.loss)
    }

    /// Returns the index of the best trial, if any has finished.
    fn best(&self) -> Option<usize> {
        let finished = (0..self.trials.len()).filter(|index| self.trials[*index].error.is_finite());
        finished.min_by(|a, b| self.trials[*a].error.total_cmp(&self.trials[*b].error))
    }

    /// Returns the trial with the lowest loss among those within a standard error of the best metric.
    fn best_within_noise(&self) -> Option<usize> {
        let best = self.best()?;
        let limit = self.trials[best].error + self.results[best].end?.standard_error;
        let close = (0..self.trials.len()).filter(|index| self.trials[*index].error <= limit);
        close.min_by(|a, b| self.loss(*a).total_cmp(&self.loss(*b)))
    }

    /// Returns the fraction by which a finished trial has lowered the loss.
    fn progress(&self, index: usize) -> Option<f64> {
        let start = self.start()?.loss;
        Some((start - self.results[index].end?.loss) / start.abs())
    }

    /// Tries `first`, and then moves its rate by whole decades in both directions.
    fn scan(&mut self, first: &[f64]) -> Result<(), CellError> {
        self.attempt(first)?;
        let Some(Line { index, low, high }) = self.line else {
            return Ok(());
        };

        // The trials with the lowest and the highest rate.
        let (mut bottom, mut top) = (0, 0);
        loop {
            let [lowest, highest] = [bottom, top].map(|trial| self.trials[trial].values[index]);
            let descends = lowest > 1.01 * low
                && (lowest > HALF_DECADE * LOWEST_RATE
                    || self.best().is_none_or(|best| best == bottom));

            let mut values = first.to_vec();
            // Finding a good rate first lets more of the low ones stop early.
            if 1.01 * highest < high && self.may_improve_above(top) && (bottom > 0 || !descends) {
                values[index] = (10.0 * highest).min(high);
                top = self.trials.len();
            } else if descends {
                values[index] = (lowest / 10.0).max(low);
                bottom = self.trials.len();
            } else {
                return Ok(());
            }
            self.attempt(&values)?;
        }
    }

    /// Performs up to `further` trials around the best of the scan, and returns the index of the chosen trial.
    fn narrow(&mut self, ranges: &[Parameter], further: usize) -> Result<usize, CellError> {
        // On a small validation set, the noise of a metric such as accuracy would lead the narrowing astray. If the loss
        // agrees with it on the decade, the loss places the further trials, and decides among those that the metric cannot.
        let lowest = (0..self.trials.len()).min_by(|a, b| self.loss(*a).total_cmp(&self.loss(*b)));
        let follows_loss = self.trials.len() > 2 && lowest == self.best();

        let mut scanned = self.trials.clone();
        if follows_loss {
            for (index, trial) in scanned.iter_mut().enumerate() {
                trial.error = self.loss(index);
            }
        }

        let bracketing = scanned.len() + further / 2;
        let count = scanned.len() + further;
        narrowing::narrow(ranges, scanned, bracketing, count, HALF_DECADE, |values| {
            let error = self.attempt(values)?;
            let loss = self.loss(self.trials.len() - 1);
            Ok(if follows_loss { loss } else { error })
        })?;

        if follows_loss && let Some(chosen) = self.best_within_noise() {
            return Ok(chosen);
        }
        Ok(self.best().unwrap_or_default())
    }

    /// Returns whether the trial with the highest rate is the best, by metric or loss, or nothing has moved yet.
    fn may_improve_above(&self, top: usize) -> bool {
        let most = (0..self.trials.len())
            .filter_map(|index| self.progress(index))
            .fold(f64::MIN, f64::max);
        let is_open = |progress: f64| progress >= most || progress.abs().max(most) < MIN_PROGRESS;
        self.best() == Some(top) || self.progress(top).is_some_and(is_open)
    }

    fn checkpoints(&self, values: &[f64]) -> Vec<Checkpoint> {
        if self.spec.budget < MIN_STEPS_TO_STOP {
            return Vec::new();
        }

        let mut checkpoints = vec![Checkpoint {
            step: 0,
            limit: None,
        }];
        for (point, (divisor, required)) in (1..).zip(REQUIRED_PROGRESS) {
            checkpoints.push(Checkpoint {
                step: self.spec.budget / divisor,
                limit: self.limit(values, point, required),
            });
        }
        checkpoints
    }

    /// Returns the loss above which a trial is hopeless at a point of its curve.
    fn limit(&self, values: &[f64], point: usize, required: f64) -> Option<f64> {
        let best = self
            .best()
            .filter(|best| self.progress(*best) >= Some(MIN_PROGRESS))?;

        let result = &self.results[best];
        let start = result.curve.first()?.0;
        let reached = result.curve.get(point)?.0;
        // The best trial may have overfitted since that point.
        let final_gain = self.start()?.loss - result.loss();
        let gain = final_gain.min(start - reached);

        let is_slower = self
            .line
            .is_some_and(|line| 5.0 * values[line.index] < self.trials[best].values[line.index]);
        if is_slower && gain > 0.1 * final_gain {
            return Some(start - required * gain);
        }
        (point == REQUIRED_PROGRESS.len())
            .then(|| start.max(reached) + MAX_RISE * start.abs().max(final_gain))
    }

    fn finish(mut self, parameters: &[Parameter], chosen: usize) -> Tuning {
        let best = self.trials[chosen].values.clone();
        let mut scalars: Vec<_> = parameters
            .iter()
            .zip(&best)
            .filter_map(|(parameter, value)| list_edge(parameter, *value))
            .collect();
        if let Some((start, best)) = self.start().zip(self.best()) {
            let start = start.objective(self.workload);
            let progress = (start - self.trials[best].error) / start.abs();
            if progress < MIN_PROGRESS {
                scalars.push((names::BARELY_LEARNS.to_owned(), progress.max(0.0)));
            }
        }

        for (number, (trial, result)) in (1..).zip(self.trials.iter_mut().zip(&self.results)) {
            trial.error = result.loss();
            let name = |result| Scalar::TrialResult(number, result).to_string();
            if let Some(end) = result.end
                && !end.metric.is_nan()
            {
                scalars.push((name(names::METRIC), end.metric));
            }
            if let Some(step) = result.stopped_at {
                scalars.push((name(names::STOPPED_AT), step as f64));
            }
        }

        let numerical_errors = self
            .results
            .iter()
            .filter(|result| result.has_numerical_error)
            .count();
        Tuning {
            trials: self.trials,
            best,
            numerical_errors,
            scalars,
        }
    }
}

/// Returns the [`Scalar::Edge`] of a choice from a list of numbers.
fn list_edge(parameter: &Parameter, choice: f64) -> Option<(String, f64)> {
    let Range::Choice(choices) = &parameter.range else {
        return None;
    };
    let numbers: Vec<f64> = choices
        .iter()
        .map(|choice| choice.parse().ok())
        .collect::<Option<_>>()?;

    let chosen = numbers[choice as usize];
    let is_highest = numbers.iter().all(|number| *number <= chosen);
    let is_lowest = numbers.iter().all(|number| *number >= chosen);
    let edge = f64::from(is_highest) - f64::from(is_lowest);
    Some((Scalar::Edge(&parameter.name).to_string(), edge))
}

#[cfg(test)]
mod tests {
    use super::super::run::Exact;
    use super::*;
    use crate::contest::{Seeds, seeded};

    fn tuned(parameters: &[Parameter], final_loss: impl Fn(&[f64]) -> f64) -> Tuning {
        tuned_by(parameters, final_loss, None)
    }

    /// Tunes on losses that fall linearly from 2 to their final value, and perhaps on a metric of the first setting.
    fn tuned_by(
        parameters: &[Parameter],
        final_loss: impl Fn(&[f64]) -> f64,
        metric: Option<fn(f64) -> f64>,
    ) -> Tuning {
        let run = |_: usize, values: &[f64], spec: &RunSpec| {
            let at = |step: u64| 2.0 + (final_loss(values) - 2.0) * step as f64 / 100.0;
            let validation = |step| {
                Some(Validation {
                    loss: at(step),
                    metric: metric.map_or(f64::NAN, |metric| metric(values[0])),
                    standard_error: metric.map_or(0.0, |_| 1.0),
                })
            };
            let stop = spec
                .checkpoints
                .iter()
                .find(|it| it.limit.is_some_and(|limit| at(it.step) > limit));
            Ok(RunResult {
                start: validation(0),
                end: validation(100).filter(|_| stop.is_none()),
                curve: spec
                    .checkpoints
                    .iter()
                    .map(|it| Exact(at(it.step)))
                    .collect(),
                stopped_at: stop.map(|it| it.step),
                ..RunResult::default()
            })
        };
        let contest = Contest {
            problem: "",
            budget: 100,
            trials: 6,
            parameters,
            range_test: None,
        };
        let spec = RunSpec::new(Seeds::draw(seeded(0, 0)), 100, false);
        let traits = Traits {
            metric: metric.map(|_| "error".to_owned()),
            ..Traits::default()
        };
        tune(&contest, true, &traits, spec, &run).expect("no failure")
    }

    /// A valley around the best rate, and a noisy plateau from five times that rate.
    fn collapsing(rate: f64, best: f64) -> f64 {
        match rate / best {
            5.0.. => 1.8 + 0.01 * libm::sin(1e3 * libm::log(rate)),
            ratio => 2.0 - 6.0 * ratio / (1.0 + ratio * ratio),
        }
    }

    fn has(tuning: &Tuning, ending: &str) -> bool {
        tuning
            .scalars
            .iter()
            .any(|(name, _)| name.ends_with(ending))
    }

    const RATE: Parameter = Parameter::log("rate", 1e-6, 1e2);

    #[test]
    fn the_rate_is_found_beside_a_plateau_in_any_decade() {
        for tenth in -60..=0 {
            let best = libm::exp10(f64::from(tenth) / 10.0);
            let parameters = [RATE, Parameter::linear("momentum", 0.0, 1.0)];
            let tuning = tuned(&parameters, |values| collapsing(values[0], best));
            assert!(
                (0.5..2.0).contains(&(tuning.best[0] / best)),
                "{best}: {tuning:?}"
            );
            assert!(tuning.trials.iter().any(|it| it.values[0] < 1.1e-6));
            assert!(best < 1e-4 || has(&tuning, names::STOPPED_AT));
            assert!(!has(&tuning, names::BARELY_LEARNS));
        }
    }

    #[test]
    fn the_loss_guides_the_search_only_if_the_metric_agrees_on_the_decade() {
        let loss = |values: &[f64]| collapsing(values[0], 2e-3);
        let rate = |tuning: Tuning| tuning.best[0].to_bits();
        let noisy = |rate| collapsing(rate, 2e-3) + 0.5 * libm::sin(1e3 * libm::log(rate));
        assert_eq!(
            rate(tuned_by(&[RATE], loss, Some(noisy))),
            rate(tuned(&[RATE], loss))
        );
        let elsewhere = tuned_by(&[RATE], loss, Some(|rate| collapsing(rate, 0.02)));
        assert!((0.014..0.03).contains(&elsewhere.best[0]), "{elsewhere:?}");
    }

    #[test]
    fn seven_settings_all_vary() {
        let mut parameters = vec![RATE];
        parameters
            .extend(["f", "e", "d", "c", "b", "a"].map(|name| Parameter::linear(name, 0.0, 1.0)));
        let tuning = tuned(&parameters, |values| {
            collapsing(values[0], 1e-4) + 0.01 * values[1..].iter().sum::<f64>()
        });
        assert!(
            tuning.best[1..].iter().all(|value| *value < 0.5),
            "{tuning:?}"
        );
    }

    #[test]
    fn the_end_of_a_list_and_a_lack_of_progress_are_recorded() {
        let range = Range::Choice(vec!["0.99".into(), "0.9".into(), "0.8".into()].into());
        let tuning = tuned(
            &[Parameter {
                name: "beta".into(),
                range,
            }],
            |values| 1.97 + 0.01 * values[0],
        );
        assert!(tuning.scalars.contains(&("edge:beta".to_owned(), 1.0)));
        assert!(has(&tuning, names::BARELY_LEARNS));
    }
}
