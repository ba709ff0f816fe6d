//! The training objective of a neural network with one hidden layer.

use harness_numerics::kernels::vectorised_call;
use harness_numerics::real::Real;
use kit_nets::{Activation, Network, Targets, Workspace, gather, loss};
use kit_tables::Labelled;

use crate::problems::gradients::Gradients;

pub(crate) const CLASSES: usize = 10;

/// The mean cross-entropy of a classifier, computed in the precision `T`.
#[derive(Clone, Debug)]
pub struct NetworkModel<T> {
    network: Network<T>,
    inputs: Vec<T>,
    classes: Vec<u32>,
    workspace: Workspace<T>,
    parameters: Vec<T>,
    /// The gradient buffer, which is zero between calls.
    gradient: Vec<T>,
    batch: Vec<T>,
    batch_classes: Vec<u32>,
}

impl<T: Real> NetworkModel<T> {
    /// Creates a network with `hidden` rectified linear units and a softmax over 10 classes.
    pub fn new(rows: &Labelled, hidden: usize) -> Self {
        let relu = Activation::Relu {
            slope_at_zero: T::ZERO,
        };
        let inputs = rows.inputs.iter().map(|input| T::from_f64(*input));
        Self {
            network: Network::dense(&[rows.width, hidden, CLASSES], relu),
            inputs: inputs.collect(),
            classes: rows.classes.clone(),
            workspace: Workspace::default(),
            parameters: Vec::new(),
            gradient: Vec::new(),
            batch: Vec::new(),
            batch_classes: Vec::new(),
        }
    }

    /// Returns the mean loss and the accuracy.
    pub fn measure(&mut self, point: &[f64]) -> (f64, f64) {
        /// The number of rows per forward pass.
        const CHUNK: usize = 64;
        convert_precision(point, &mut self.parameters);

        let mut total = 0.0;
        let mut correct = 0;
        let rows = self.inputs.chunks(CHUNK * self.network.inputs());
        for (inputs, classes) in rows.zip(self.classes.chunks(CHUNK)) {
            self.network
                .forward(&self.parameters, inputs, &mut self.workspace);
            correct += loss::count_correct(self.workspace.outputs(), CLASSES, classes);
            let loss = self
                .workspace
                .total_loss(Targets::Classes(classes), CLASSES);
            total += loss.to_f64();
        }

        let count = self.classes.len() as f64;
        (total / count, correct as f64 / count)
    }
}

impl<T: Real> Gradients for NetworkModel<T> {
    fn add_gradient(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        convert_precision(point, &mut self.parameters);
        self.add_another(point, rows, factor, out);
    }

    fn add_another(&mut self, point: &[f64], rows: &[u32], factor: f64, out: &mut [f64]) {
        let width = self.network.inputs();
        gather(&self.inputs, width, rows, &mut self.batch);
        gather(&self.classes, 1, rows, &mut self.batch_classes);

        self.gradient.resize(point.len(), T::ZERO);
        self.network.add_gradient(
            &self.parameters,
            &self.batch,
            Targets::Classes(&self.batch_classes),
            T::from_f64(1.0 / rows.len() as f64),
            &mut self.workspace,
            &mut self.gradient,
        );

        vectorised_call(
            #[inline(always)]
            || {
                for (out, derivative) in out.iter_mut().zip(&mut self.gradient) {
                    *out += factor * derivative.to_f64();
                    *derivative = T::ZERO;
                }
            },
        );
    }
}

/// Converts `from` to the precision `T`.
pub(crate) fn convert_precision<T: Real>(from: &[f64], to: &mut Vec<T>) {
    to.resize(from.len(), T::ZERO);
    vectorised_call(
        #[inline(always)]
        || {
            for (to, from) in to.iter_mut().zip(from) {
                *to = T::from_f64(*from);
            }
        },
    );
}
