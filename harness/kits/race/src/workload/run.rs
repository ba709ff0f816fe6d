//! The request for one training run on a workload, and its result.

use harness_cell::CellError;
use serde::{Deserialize, Serialize};

use crate::contest::Seeds;
use crate::entry::Traits;

/// Everything but the method that determines a run.
#[derive(Clone, Debug, Serialize)]
pub struct RunSpec {
    /// Seeds the model's initialisation.
    seed: u64,
    /// Seeds the data loaders and dropout.
    batch_seed: u64,
    /// Seeds the method's own random numbers.
    method_seed: u64,
    pub(super) budget: u64,
    /// Whether the run is scored; otherwise it is a trial, which sees other validation data.
    pub(super) is_final: bool,
    pub(super) validates_start: bool,
    pub(super) checkpoints: Vec<Checkpoint>,
}

impl RunSpec {
    pub(super) const fn new(seeds: Seeds, budget: u64, is_final: bool) -> Self {
        Self {
            seed: seeds.start,
            batch_seed: seeds.batches,
            method_seed: seeds.method,
            budget,
            is_final,
            validates_start: true,
            checkpoints: Vec::new(),
        }
    }
}

/// A step at which a run measures its loss on a few validation batches, and stops if that exceeds the limit.
#[derive(Clone, Copy, Debug, Serialize)]
pub(super) struct Checkpoint {
    pub(super) step: u64,
    pub(super) limit: Option<f64>,
}

/// A number that keeps its bits in JSON.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Exact(#[serde(with = "crate::tuning::exact")] pub(super) f64);

/// The results on a whole half of the validation data.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Validation {
    #[serde(with = "crate::tuning::exact")]
    pub(super) loss: f64,
    /// NaN if the workload has no metric.
    #[serde(with = "crate::tuning::exact")]
    pub(super) metric: f64,
    /// That of the metric; 0 if it is unknown.
    #[serde(default, with = "crate::tuning::exact")]
    pub(super) standard_error: f64,
}

impl Validation {
    /// Returns the quantity to minimise.
    pub(super) const fn objective(self, workload: &Traits) -> f64 {
        match workload.metric {
            None => self.loss,
            Some(_) if workload.is_higher_better => -self.metric,
            Some(_) => self.metric,
        }
    }
}

/// The result of a run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct RunResult {
    pub(super) start: Option<Validation>,
    /// `None` if the run diverged or was stopped.
    pub(super) end: Option<Validation>,
    /// The loss at each checkpoint that was reached.
    pub(super) curve: Vec<Exact>,
    pub(super) stopped_at: Option<u64>,
    /// Whether validating the start showed batches that later validations must skip.
    pub(super) has_masked_batches: bool,
    pub(super) has_numerical_error: bool,
    /// The time of training, without validation.
    #[serde(with = "crate::tuning::exact")]
    pub seconds: f64,
    /// Python code that trains like this run; empty for a trial and for the workload's own recipe.
    pub code: String,
}

impl RunResult {
    /// Parses the JSON of a workload's process or of a journal.
    ///
    /// # Errors
    /// Any other bytes.
    pub fn parse(json: &[u8]) -> Result<Self, CellError> {
        serde_json::from_slice(json)
            .map_err(|error| CellError::Bug(format!("invalid result of a run: {error}")))
    }

    /// Returns the final loss, or the last one of a stopped trial; infinite if the run diverged.
    pub(super) fn loss(&self) -> f64 {
        match (self.end, self.curve.last()) {
            (Some(end), _) => end.loss,
            (None, Some(Exact(loss))) if self.stopped_at.is_some() => *loss,
            _ => f64::INFINITY,
        }
    }
}
