//! The interface of training problems, and those that `optimisers` and `compression` share.

mod classifier;
mod layer;
mod lbfgs;
mod list;
mod quadratic;
mod user;

use harness_cell::CellError;

pub use self::classifier::{
    Classifier, FASHION_NETWORK, FASHION_SOFTMAX, LOGISTIC, Model, NETWORK, SOFTMAX,
};
pub use self::layer::{Layer, LayerKind};
pub use self::list::{
    ListedSetup, Prepare, Prepared, ProblemId, ProblemList, ProblemSpec, range_test_budget,
};
pub use self::quadratic::QUADRATIC;
pub use self::user::{Inspection, inspect};

/// The number of examples in a batch.
pub const BATCH_SIZE: usize = 32;

/// Identifies one batch. The same value always gives the same examples.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Batch {
    /// The run's seed for batches.
    pub seed: u64,
    /// The number of the batch.
    pub index: u64,
    /// The node that draws it, from its own part of the training set.
    pub node: usize,
    /// The number of nodes.
    pub nodes: usize,
}

impl Batch {
    /// Returns the generator that draws this batch.
    pub fn rng(self) -> rand_chacha::ChaCha8Rng {
        crate::seeded(self.seed, self.index * self.nodes as u64 + self.node as u64)
    }
}

/// A problem during one run.
pub trait Objective {
    /// Returns the shapes of the parameter tensors, in storage order.
    fn shapes(&self) -> &[Vec<usize>];

    /// Returns the parameter tensors with their names and roles.
    fn layers(&self) -> Vec<Layer> {
        Layer::from_shapes(self.shapes())
    }

    /// Returns the starting point.
    fn start(&self) -> &[f64];

    /// Writes the gradient of a batch into `out` and returns the batch's loss.
    ///
    /// # Errors
    /// A failure of a user's problem.
    fn gradient(&mut self, x: &[f64], batch: Batch, out: &mut [f64]) -> Result<f64, CellError>;

    /// Returns the training loss above the minimum.
    ///
    /// # Errors
    /// A failure of a user's problem.
    fn error(&mut self, x: &[f64]) -> Result<f64, CellError>;

    /// Returns the error for a convergence curve, which a problem may estimate from less data.
    ///
    /// # Errors
    /// A failure of a user's problem.
    fn interim_error(&mut self, x: &[f64]) -> Result<f64, CellError> {
        self.error(x)
    }

    /// Returns the error at the starting point.
    ///
    /// # Errors
    /// A failure of a user's problem.
    fn initial_error(&mut self) -> Result<f64, CellError> {
        let start = self.start().to_vec();
        self.error(&start)
    }

    /// Returns the test accuracy, for a classifier.
    fn accuracy(&mut self, _x: &[f64]) -> Option<f64> {
        None
    }
}
