//! The audit between reading a study's runs and judging a claim.
//!
//! [`record`] adds facts about irregular runs to the measurements, so that a report gives the same verdict as the run.
//! For each irregularity, [`sides`] and [`statistic`] judge the claim again without its possible effect. If the result
//! changes, the part is undecided and its cause names the remedy. Otherwise the irregularity becomes a note.
//! [`readings`] does the same for a whole claim whose steps are unclear, and [`flags`] for the runs that an unused column
//! may mark as failed.

pub(super) mod flags;
mod lengths;
mod notation;
pub(super) mod readings;
pub(super) mod record;
pub(super) mod sides;
pub(super) mod statistic;
mod steps;

use harness_core::claims::PartState;
use harness_core::claims::audit::{Comparison, REMEDY};
use harness_core::manifest::{At, Concern, Rules, Statistic, Test};

use crate::model::{DataDoubt, Field, Study};

const PEAK: &str = "each run is read at its own peak, which favours the noisier method";

/// Returns the ways to read a run that do not depend on its own peak, followed by "or". `place` says where `at` goes.
fn peak_remedy(study: &Study, test: &Test, place: &str) -> String {
    const VALIDATION: [&str; 5] = ["val", "valid", "validation", "dev", "eval"];

    let validation_metric = study
        .metrics
        .iter()
        .filter(|metric| Some(metric.name.as_str()) != test.statistic.metric())
        .find(|metric| {
            metric
                .name
                .split('-')
                .any(|word| VALIDATION.contains(&word))
        });
    let at_best = match validation_metric {
        Some(metric) => format!("`at = {{ best = {:?} }}` or ", metric.column),
        None => String::new(),
    };
    format!("use {at_best}`at = {{ last = 5 }}`{place}, or ")
}

/// Returns whether a statistic depends on the values of steps, and not only on their order.
fn depends_on_steps(statistic: &Statistic) -> bool {
    match statistic {
        Statistic::Slope { against, .. } => against.is_none(),
        Statistic::Trend { points, axis, .. } => axis.is_none() && !points.is_empty(),
        _ => {
            (statistic.reading()).is_some_and(|it| matches!(it.at, At::Step(_) | At::RatioFrom(_)))
        }
    }
}

/// Returns whether a column's name says that its values are folds or resamples of one dataset.
fn is_resampling(column: &str) -> bool {
    const STEMS: [&str; 7] = [
        "fold",
        "kfold",
        "cv",
        "split",
        "resampl",
        "shuffle",
        "bootstrap",
    ];

    let name = Field::name_of(column);
    let has_stem = |word: &str| STEMS.iter().any(|stem| word.starts_with(stem));
    !name.contains("seed") && name.split('-').any(has_stem)
}

/// The doubts about a study's data that concern every part.
trait DataChecks {
    /// Withholds a result while it is in doubt what the study's data mean.
    fn check_reading(&mut self, study: &Study, test: &Test);

    /// Refuses a result that needs the folds or repeats of a cross-validation to be independent. Each setting has up to
    /// `runs` runs, and `survives` returns whether a result holds with the correction for a number of folds.
    fn check_folds(
        &mut self,
        study: &Study,
        rules: &Rules,
        runs: usize,
        survives: impl FnOnce(usize, PartState) -> bool,
    );
}

impl DataChecks for Comparison {
    fn check_reading(&mut self, study: &Study, test: &Test) {
        if study.has_ranked_steps && depends_on_steps(&test.statistic) {
            let column = study.step.as_deref().unwrap_or("step");
            self.leave_undecided(format!(
                "`{column}` has fractional or negative values, so the claim would read their ranks{REMEDY}name a \
                 column of integers from 0 in `step`, or keep only the rows whose `{column}` is such an integer"
            ));
        } else if let Some(DataDoubt { fact, remedy }) = study.doubts.first() {
            self.leave_undecided(format!("{fact}{REMEDY}{remedy}"));
        } else if self.is_decided() && !study.unconfirmed.is_empty() {
            self.leave_undecided(format!(
                "the study rests on guesses{REMEDY}check the choices under `unconfirmed` in paper.toml, and delete that key"
            ));
        }
    }

    fn check_folds(
        &mut self,
        study: &Study,
        rules: &Rules,
        runs: usize,
        survives: impl FnOnce(usize, PartState) -> bool,
    ) {
        // One cross-validation, whose test sets do not overlap, rarely has more folds.
        const MAX_FOLDS: usize = 10;

        if let Some(column) = study.seed.as_deref().filter(|it| is_resampling(it))
            && study.folds.is_none()
            && self.is_decided()
            && !survives(runs.clamp(2, MAX_FOLDS), self.part.state)
        {
            let fact = format!(
                "`{column}` serves as the seed, although folds and resamples share their examples"
            );
            let remedy = format!(
                "replace `seed` in [study] by `folds = {column:?}` and use a one-line claim, or "
            );
            self.raise(rules, Concern::SharedExamples, fact, &remedy, |_| false);
        }

        if self.is_decided()
            && let Some(column) = &study.unused_folds
        {
            self.leave_undecided(format!(
                "the repeats of a cross-validation use the same examples, so they are not independent{REMEDY}add \
                 `folds = {column:?}` to [study] and use a one-line claim"
            ));
        }
    }
}

/// Formats a length that may differ between runs.
fn range(low: f64, high: f64) -> String {
    if low >= high {
        low.to_string()
    } else {
        format!("{low} to {high}")
    }
}
