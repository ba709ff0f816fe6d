//! Mini-batch gradients.

use harness_numerics::real::Real;
use kit_nets::{Network, Workspace};
use rand::Rng;

use crate::batches::Batches;
use crate::examples::{Batch, Examples};

/// A stochastic gradient oracle for a network and its training set. Steps do not allocate.
#[derive(Clone, Debug)]
pub struct Training<'a, T> {
    /// The mini-batch sampler.
    pub batches: Batches,
    /// The buffers of the forward and backward passes. Frozen batch statistics remain frozen.
    pub workspace: Workspace<T>,
    network: &'a Network<T>,
    examples: Examples<'a, T>,
    batch: Batch<T>,
    gradient: Vec<T>,
}

impl<'a, T: Real> Training<'a, T> {
    /// Creates the oracle. The examples' width must equal the network's input width.
    pub fn new(network: &'a Network<T>, examples: Examples<'a, T>, batches: Batches) -> Self {
        Self {
            batches,
            workspace: Workspace::default(),
            network,
            examples,
            batch: Batch::default(),
            gradient: vec![T::ZERO; network.parameters()],
        }
    }

    /// Samples the next mini-batch and returns the gradient of its mean loss.
    pub fn gradient(&mut self, parameters: &[T], rng: &mut impl Rng) -> &[T] {
        self.batch.gather(self.examples, self.batches.draw(rng));
        let batch = self.batch.examples();
        self.gradient.fill(T::ZERO);
        self.network.add_gradient(
            parameters,
            batch.inputs,
            batch.targets,
            T::from_f64(1.0 / batch.rows() as f64),
            &mut self.workspace,
            &mut self.gradient,
        );
        &self.gradient
    }
}
