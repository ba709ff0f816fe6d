//! The workloads: a network with its data. A new one is a file here and a line in [`WORKLOADS`].

mod convnet;
mod training;
mod transformer;

use std::sync::Arc;

use harness_cell::{CellError, Setup, Shared};
use kit_layers::Tensor;
use kit_race::problem::range_test_budget;
use kit_race::{Entry, names, unknown_variant};
use rand_chacha::ChaCha8Rng;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};

pub(crate) use self::training::Training;

const WORKLOADS: [&WorkloadSpec; 2] = [&transformer::SPEC, &convnet::SPEC];

#[derive(Debug)]
struct WorkloadSpec {
    /// The value of the `problem` axis.
    name: &'static str,
    datasets: &'static [&'static str],
    prepare: fn(&Setup<'_, '_>) -> Result<Box<dyn Workload>, CellError>,
}

/// The size of a network and of its batches.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Model {
    Small,
    Medium,
    Large,
}

/// A half of the held-out data.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Split {
    Tuning,
    Scoring,
}

/// Factors for the initial parameters, by the end of a tensor's name. The first match applies.
pub(crate) type Scales = &'static [(&'static str, f64)];

pub(crate) fn scale_of(scales: Scales, tensor: &str) -> f64 {
    scales
        .iter()
        .find(|(ending, _)| tensor.ends_with(ending))
        .map_or(1.0, |(_, scale)| *scale)
}

/// The data of a workload, which all its runs share.
pub(crate) trait Workload: Send + Sync {
    /// Creates a network with its buffers.
    fn network(&self, model: Model) -> Box<dyn Network + '_>;

    /// Returns the rescaling of the initial parameters with which Adam does best.
    fn tuned_scales(&self) -> Scales {
        &[]
    }

    /// Returns the scoring loss of a model without hidden layers.
    fn trivial_loss(&self) -> f64;

    /// Returns the size of the data in bytes.
    fn bytes(&self) -> usize;
}

/// A network with access to its data.
pub(crate) trait Network {
    fn tensors(&self) -> &[Tensor];

    fn initial(&self, rng: &mut ChaCha8Rng) -> Vec<f32>;

    /// Draws a training batch, writes its gradient and returns its loss.
    fn gradient(&mut self, parameters: &[f32], rng: &mut ChaCha8Rng, out: &mut [f32]) -> f64;

    fn validation_loss(&mut self, parameters: &[f32], split: Split) -> f64;
}

/// The value of the `problem` axis: a workload, or a user's problem.
#[derive(Debug)]
pub(crate) struct ProblemId {
    id: String,
    spec: Option<&'static WorkloadSpec>,
}

impl ProblemId {
    /// Returns the name that seeds the runs.
    pub(crate) fn name(&self) -> &str {
        names::short_name(&self.id)
    }
}

impl<'de> Deserialize<'de> for ProblemId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let id = String::deserialize(deserializer)?;
        let spec = WORKLOADS.into_iter().find(|spec| spec.name == id);
        if spec.is_none() && !names::is_entry(&id) {
            let known = WORKLOADS.into_iter().map(|spec| spec.name);
            return Err(D::Error::custom(unknown_variant(&id, known)));
        }
        Ok(Self { id, spec })
    }
}

/// A prepared problem.
pub(crate) enum Problem {
    BuiltIn(Box<dyn Workload>),
    /// A PyTorch model, or functions as in the `optimisers` race.
    Own(Arc<Entry>),
}

impl Problem {
    pub(crate) fn pytorch_model(&self) -> Option<&Entry> {
        match self {
            Self::Own(entry) if entry.traits().is_workload => Some(entry),
            _ => None,
        }
    }

    /// Returns the budget of a range test. Only a user's functions have an unknown scale.
    pub(crate) fn range_test(&self, budget: u64) -> Option<u64> {
        matches!(self, Self::Own(entry) if !entry.traits().is_workload)
            .then(|| range_test_budget(budget))
    }

    /// Returns the scoring loss of a trivial model; NaN for a user's problem.
    pub(crate) fn trivial_loss(&self) -> f64 {
        match self {
            Self::BuiltIn(workload) => workload.trivial_loss(),
            Self::Own(_) => f64::NAN,
        }
    }
}

/// The set-up that all cells of a problem share.
#[derive(Debug, Deserialize)]
pub(crate) struct ProblemSetup {
    problem: ProblemId,
}

impl Shared for ProblemSetup {
    const STREAMS: &'static [&'static str] = &[];

    type Made = Problem;

    fn datasets(&self) -> Vec<&'static str> {
        self.problem
            .spec
            .map(|spec| spec.datasets.to_vec())
            .unwrap_or_default()
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Problem, CellError> {
        match self.problem.spec {
            Some(spec) => (spec.prepare)(setup).map(Problem::BuiltIn),
            None => Entry::require(&self.problem.id).map(Problem::Own),
        }
    }

    fn bytes(problem: &Problem) -> usize {
        match problem {
            Problem::BuiltIn(workload) => workload.bytes(),
            Problem::Own(_) => 1 << 10,
        }
    }
}
