//! The gradient of one batch after another.

use harness_numerics::real::Real;
use kit_nets::{Network, Workspace};
use rand::Rng;

use crate::batches::Batches;
use crate::examples::{Batch, Examples};

/// A network with the examples that it learns from. Nothing is allocated from step to step.
#[derive(Clone, Debug)]
pub struct Training<'a, T> {
    /// What the next batch is made of.
    pub batches: Batches,
    /// What the passes compute; statistics that it holds stay held.
    pub workspace: Workspace<T>,
    network: &'a Network<T>,
    examples: Examples<'a, T>,
    batch: Batch<T>,
    gradient: Vec<T>,
}

impl<'a, T: Real> Training<'a, T> {
    /// The examples must be as wide as the network's inputs.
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

    /// The gradient of the next batch's mean loss, one entry for each parameter.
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
