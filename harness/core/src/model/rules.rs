//! The concerns that a claim accepts, and the rules that a plug-in adds to it.

use std::sync::Arc;

use crate::diagnostics::how_to_add;
use crate::manifest::plugin::PluginRules;

/// An irregularity that leaves a claim inconclusive if it could decide it, unless the claim accepts it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Concern {
    /// Runs or tasks are missing.
    MissingRuns,
    /// Runs diverged.
    DivergedRuns,
    /// Some runs are shorter than others.
    UnequalSteps,
    /// Each run is read at its own peak.
    Peak,
    /// The difference is the same for every seed.
    ConstantDifference,
    /// The replicates are folds or resamples of one dataset.
    SharedExamples,
    /// A tuned metric still improves at the edge of its grid.
    GridEdge,
    /// A mean of ratios disagrees with their geometric mean.
    MeanOfRatios,
}

impl Concern {
    pub(crate) const ALL: [Self; 8] = [
        Self::MissingRuns,
        Self::DivergedRuns,
        Self::UnequalSteps,
        Self::Peak,
        Self::ConstantDifference,
        Self::SharedExamples,
        Self::GridEdge,
        Self::MeanOfRatios,
    ];
    /// The values of `accept`.
    pub(crate) const NAMES: [&'static str; 8] = [
        "missing-runs",
        "diverged-runs",
        "unequal-steps",
        "peak",
        "constant-difference",
        "shared-examples",
        "grid-edge",
        "mean-of-ratios",
    ];

    /// Returns whether only a plug-in's audit raises it.
    pub(crate) const fn needs_audit(self) -> bool {
        !matches!(self, Self::GridEdge | Self::MeanOfRatios)
    }

    pub(crate) const fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }
}

/// The unit of a task's difference.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scale {
    /// Percent of the mean of both magnitudes, so between −200 and 200.
    Relative,
    /// The metric's own.
    Absolute,
    /// None is declared, so both must give the same result. Relative differences are shown.
    Both,
}

impl Scale {
    /// The values of `differences`.
    pub const NAMES: [&'static str; 2] = ["absolute", "relative"];
    /// Those values with their scales.
    pub const WORDS: [(&'static str, Self); 2] = [
        (Self::NAMES[0], Self::Absolute),
        (Self::NAMES[1], Self::Relative),
    ];
}

/// The rules by which a claim is judged, beyond its tests.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Rules {
    pub(crate) accepted: Vec<Concern>,
    /// Whether the statement was made from a one-line test.
    pub(crate) is_literal: bool,
    /// The keys that the manifest's plug-in has read from the claim.
    pub plugin: Option<Arc<dyn PluginRules>>,
}

impl Rules {
    /// Returns whether the claim's `accept` lists a concern.
    pub fn accepts(&self, concern: Concern) -> bool {
        self.accepted.contains(&concern)
    }

    /// Says how to add a concern to the claim's `accept`.
    pub fn how_to_accept(&self, concern: Concern) -> String {
        let others = self.accepted.iter().filter(|other| **other != concern);
        let present = others.map(|other| other.name());
        how_to_add("accept", "the claim", present, &[concern.name()])
    }
}
