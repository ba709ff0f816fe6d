//! The rows of a leaderboard.

use std::collections::BTreeMap;

use harness_formats::json::JsonNumber;
use harness_report::number::{magnitude, rounded, significant};
use serde::{Serialize, Serializer};

use super::Speedup;

/// One row of a leaderboard.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct Standing {
    /// The method's name.
    pub method: String,
    /// The mean score over problems, budgets and replicates.
    pub score: f64,
    /// The lower end of the score's confidence interval.
    pub low: f64,
    /// The upper end of the score's confidence interval.
    pub high: f64,
    /// Whether it is a user's method.
    pub is_entry: bool,
    /// The axis value, which for an entry includes the digest of its sources.
    pub id: String,
    /// The geometric mean of the problems' losses, in a race that scores a validation loss.
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "loss")]
    pub loss: Option<f64>,
    /// The mean of a workload's own metric.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub metric: Option<f64>,
    /// The speed-up over all problems, in a race with a reference.
    #[serde(flatten)]
    pub speedup: Option<Speedup>,
    /// The results on each problem, in the order of the problems' ids.
    pub problems: Vec<ProblemStanding>,
}

/// The results of a method on one problem.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[non_exhaustive]
pub struct ProblemStanding {
    /// The problem's name.
    pub problem: String,
    /// The mean score over budgets and replicates.
    pub score: f64,
    /// The mean final validation loss, in a race that scores it.
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "loss")]
    pub loss: Option<f64>,
    /// The speed-up, in a race with a reference.
    #[serde(flatten)]
    pub speedup: Option<Speedup>,
}

#[expect(clippy::ref_option, reason = "serde passes a reference to the field")]
fn loss<S: Serializer>(value: &Option<f64>, serializer: S) -> Result<S::Ok, S::Error> {
    value.map(JsonNumber).serialize(serializer)
}

impl Standing {
    /// Formats the metric, if there is one.
    pub fn metric_text(&self) -> Option<String> {
        self.metric.map(|metric| significant(metric, 4))
    }
}

impl ProblemStanding {
    /// Formats the loss with three decimals, or more if it is small; empty if there is none.
    pub fn loss_text(&self) -> String {
        match self.loss {
            None => String::new(),
            Some(f64::INFINITY) => "diverged".to_owned(),
            Some(loss) if loss > 0.0 && loss < 10.0 => rounded(loss, (magnitude(loss) - 2).min(-3)),
            Some(loss) => significant(loss, 4),
        }
    }
}

/// The CPU time of one training step. It depends on the machine, so no report holds it.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct StepTime {
    /// The time in seconds.
    pub seconds: f64,
    /// Whether it was shipped with the program and not measured on this machine.
    pub is_recorded: bool,
    /// The seconds of a whole run on a user's PyTorch model.
    pub run_seconds: Option<f64>,
}

impl StepTime {
    /// Creates a time per step.
    pub const fn new(seconds: f64, is_recorded: bool) -> Self {
        Self {
            seconds,
            is_recorded,
            run_seconds: None,
        }
    }
}

/// The time per step of each method, by its id.
pub type StepTimes = BTreeMap<String, StepTime>;
