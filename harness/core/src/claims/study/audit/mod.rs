//! The audit between reading a study's runs and judging a claim.
//!
//! [`record`] adds facts about irregular runs to the measurements, so that a report gives the same verdict as the run.
//! For each irregularity, [`sides`] and [`statistic`] judge the claim again without its possible effect. If the result
//! changes, the part is undecided and its cause names the remedy. Otherwise the irregularity becomes a note.
//! [`readings`] does the same for a whole claim whose steps are unclear.

mod lengths;
mod notation;
pub(in crate::claims) mod readings;
pub(in crate::claims) mod record;
mod runs;
pub(super) mod sides;
pub(in crate::claims) mod statistic;
mod steps;

pub(in crate::claims) use self::runs::Facts;
pub(super) use self::runs::{Observation, Question, SettingRuns};
use crate::axes::Axes;
use crate::claims::finding::{Part, PartState};
use crate::claims::reason::REMEDY;
use crate::model::{Concern, DataDoubt, Rules, Statistic, Study, Test};

const PEAK: &str = "each run is read at its own peak, which favours the noisier method";

/// Returns the ways to read a run that do not depend on its own peak, followed by "or". `place` says where `at` goes.
fn peak_remedy(study: Option<&Study>, test: &Test, place: &str) -> String {
    const VALIDATION: [&str; 5] = ["val", "valid", "validation", "dev", "eval"];

    let validation_metric = study
        .into_iter()
        .flat_map(|study| &study.metrics)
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
        _ => statistic.names_step(),
    }
}

fn contains_any(text: &str, words: &[&str]) -> bool {
    words.iter().any(|word| text.contains(word))
}

/// One judged part of a claim.
#[derive(Clone, Debug)]
pub(in crate::claims) struct Comparison {
    pub(in crate::claims) part: Part,
    /// Why the runs cannot decide it.
    pub(in crate::claims) cause: Option<String>,
    /// Whether the cause is that runs diverged.
    pub(in crate::claims) is_diverged: bool,
    /// The irregularities that do not decide it.
    pub(in crate::claims) notes: Vec<String>,
    /// For each task, the index of each side's setting; `None` if that side has none.
    pub(super) chosen: Vec<[Option<usize>; 2]>,
    /// The axis values of those settings, if there is one task.
    pub(in crate::claims) settings: Vec<Axes>,
    /// The settings and the interval, in a sentence.
    pub(super) description: String,
}

impl Comparison {
    pub(in crate::claims) const fn new(part: Part, cause: Option<String>) -> Self {
        Self {
            part,
            cause,
            is_diverged: false,
            notes: Vec::new(),
            chosen: Vec::new(),
            settings: Vec::new(),
            description: String::new(),
        }
    }

    fn is_decided(&self) -> bool {
        self.part.state != PartState::Undecided
    }

    fn leave_undecided(&mut self, cause: String) {
        self.cause = Some(cause);
        self.part.withhold();
    }

    /// Records an irregularity. `survives` returns whether the given result holds without its possible effect.
    fn raise(
        &mut self,
        rules: &Rules,
        concern: Concern,
        fact: String,
        other_remedy: &str,
        survives: impl FnOnce(PartState) -> bool,
    ) {
        if self.is_decided() && !rules.accepts(concern) && !survives(self.part.state) {
            let remedy = remedy(concern, other_remedy);
            self.leave_undecided(format!("{fact}, and that could decide the claim{remedy}"));
        } else {
            self.notes.push(fact);
        }
    }

    /// Withholds a result while it is in doubt what the study's data mean.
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

    /// Refuses a result that treats the repeats of a cross-validation as independent. Other resamples have no
    /// correction, so they get a note.
    fn check_folds(&mut self, study: &Study) {
        // One cross-validation, whose test sets do not overlap, rarely has more folds.
        const MAX_FOLDS: usize = 10;

        let column = study.seed.as_deref().unwrap_or_default();
        let name = column.to_lowercase();
        let is_resampled = contains_any(&name, &["resampl", "shuffle", "bootstrap"])
            || (contains_any(&name, &["fold", "split"]) && self.part.n > MAX_FOLDS);
        if is_resampled && study.folds.is_none() {
            self.notes.push(format!(
                "if each {column} draws on the same examples, the runs are not independent and the interval is too narrow"
            ));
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

/// Returns the end of a cause: another remedy, which may be empty, and the line that accepts the irregularity.
pub(super) fn remedy(concern: Concern, other: &str) -> String {
    let purpose = match concern {
        Concern::MissingRuns => "if their absence is unrelated to their results",
        Concern::DivergedRuns => "to compare only the runs that finished",
        Concern::UnequalSteps => "if the lengths are part of the methods",
        Concern::Peak => "if the peak itself matters",
        Concern::ConstantDifference => "if the difference is exact",
    };
    let name = concern.name();
    format!("{REMEDY}{other}add `accept = \"{name}\"` to the claim {purpose}")
}

/// Formats a length that may differ between runs.
fn range(low: f64, high: f64) -> String {
    if low >= high {
        low.to_string()
    } else {
        format!("{low} to {high}")
    }
}
