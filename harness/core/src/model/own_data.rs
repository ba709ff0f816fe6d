//! The question that a paper answers on a user's table: `[own-data]`.

use std::ops::RangeInclusive;

use super::Sentence;
use crate::axes::Axes;

/// The comparison that leads the page of a run with `--data`.
///
/// Its experiment is not one of the paper's own; `manifest::own_experiment` returns it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct OwnData {
    /// The name of the experiment.
    pub experiment: String,
    /// The dataset that the table replaces.
    pub dataset: String,
    /// The question that the page answers.
    pub question: String,
    /// A paragraph on what is done with the table.
    pub setting: String,
    /// The metric that decides the answer.
    pub metric: String,
    /// Whether larger values of the metric are better.
    pub is_larger_better: bool,
    /// The axes on which each method and baseline gets its best value.
    pub tune: Vec<String>,
    /// The paper's methods. The answer is about the first.
    pub methods: Vec<Contender>,
    /// The methods that it is compared with.
    pub baselines: Vec<Contender>,
    /// The start of the answer, which names the budget or the target.
    pub at: Sentence,
    /// The phrase for a method's value of the metric.
    pub result: Sentence,
    /// The phrase for a method without a finite value.
    pub never: String,
    /// Further metrics, each with a sentence about the first method.
    pub remarks: Vec<(String, Sentence)>,
    /// The values of the metric that make the answer *yes*, for a question without baselines.
    pub within: Option<RangeInclusive<f64>>,
}

impl OwnData {
    /// Returns the methods and then the baselines.
    pub fn contenders(&self) -> impl Iterator<Item = &Contender> {
        self.methods.iter().chain(&self.baselines)
    }
}

/// A method or a baseline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contender {
    /// The display name.
    pub name: String,
    /// The axis values that select its cells.
    pub axes: Axes,
}

impl Contender {
    /// Returns whether a grid point belongs to it.
    pub fn has(&self, point: &Axes) -> bool {
        point.overlaid(&self.axes) == *point
    }
}
