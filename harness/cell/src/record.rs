//! The result of a cell: its outcome and recorded metrics.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::cell::{Cell, hash_text};

/// The final status of a cell.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The cell ran to completion.
    Done,
    /// The iterates became infinite, NaN, or larger than the paper's divergence threshold.
    Diverged {
        /// The step at which divergence was detected.
        step: u64,
    },
    /// The method exhausted its budget before reaching its target.
    OutOfBudget {
        /// The step at which the budget ran out.
        step: u64,
    },
    /// The cell could not be run, for example because an optional dataset is missing.
    Skipped {
        /// The cause and its remedy.
        reason: String,
    },
    /// The cell returned an error or panicked. Failures are never cached.
    Failed {
        /// The error or panic message.
        message: String,
    },
    /// The method reached its target before the last step.
    Converged {
        /// The step at which convergence was detected.
        step: u64,
    },
}

impl Outcome {
    /// Returns the name used in tables: `done`, `diverged`, `out-of-budget`, `skipped`, `failed` or
    /// `converged`.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Diverged { .. } => "diverged",
            Self::OutOfBudget { .. } => "out-of-budget",
            Self::Skipped { .. } => "skipped",
            Self::Failed { .. } => "failed",
            Self::Converged { .. } => "converged",
        }
    }

    /// All values that [`Outcome::name`] can return.
    pub const NAMES: [&'static str; 6] = [
        "done",
        "diverged",
        "out-of-budget",
        "skipped",
        "failed",
        "converged",
    ];
}

/// The values of one metric over the steps of a run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Curve {
    /// The steps, strictly increasing.
    pub steps: Vec<u64>,
    /// One value per step. Infinities and NaN are valid data.
    pub values: Vec<f64>,
}

impl Curve {
    /// Iterates over `(step, value)` pairs.
    pub fn points(&self) -> impl Iterator<Item = (u64, f64)> + '_ {
        self.steps.iter().copied().zip(self.values.iter().copied())
    }
}

/// All metrics that a run recorded, by name.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Records {
    /// Metrics recorded once.
    pub scalars: BTreeMap<String, f64>,
    /// Metrics recorded over steps.
    pub curves: BTreeMap<String, Curve>,
}

impl Records {
    /// Returns a hash of the outcome and all recorded bits. Equal digests mean identical results.
    pub fn digest(&self, outcome: &Outcome) -> String {
        let mut hasher = blake3::Hasher::new_derive_key("optimisation-claims result v1");
        hasher.update(format!("{outcome:?}").as_bytes());
        for (name, value) in &self.scalars {
            hash_text(&mut hasher, name);
            hasher.update(&value.to_bits().to_le_bytes());
        }
        for (name, curve) in &self.curves {
            hash_text(&mut hasher, name);
            for (step, value) in curve.points() {
                hasher.update(&step.to_le_bytes());
                hasher.update(&value.to_bits().to_le_bytes());
            }
        }
        hasher.finalize().to_hex()[..16].to_owned()
    }
}

/// A completed cell with its result.
#[derive(Clone, Debug, PartialEq)]
pub struct Run {
    /// The cell that was run.
    pub cell: Cell,
    /// Its final status.
    pub outcome: Outcome,
    /// Its recorded metrics.
    pub records: Records,
}
