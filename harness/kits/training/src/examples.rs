//! Training examples: inputs with their targets.

use harness_cell::Dataset;
use harness_numerics::real::Real;
use kit_nets::{Targets, Workspace, gather, loss::count_correct};
use kit_tables::{Labelled, shuffled};
use rand::Rng;

/// The maximum pixel value in the `digits` dataset.
const MAX_PIXEL: f64 = 16.0;

/// Shuffles the `digits` dataset, scales its pixels to [0, 1], and splits it into the first `count`
/// images and the rest.
///
/// The dataset has 1797 images of 8 × 8 pixels in ten classes. Draws one permutation from `rng`.
pub fn digits(data: &Dataset, count: usize, rng: &mut impl Rng) -> [Labelled; 2] {
    let images = Labelled::of(data, MAX_PIXEL);
    let order = shuffled(images.rows(), rng);
    let (first, others) = order.split_at(count);
    [first, others].map(|rows| images.select(rows))
}

/// A borrowed table of inputs and their targets.
#[derive(Clone, Copy, Debug)]
pub struct Examples<'a, T> {
    /// The input dimension, at least 1.
    pub width: usize,
    /// The inputs, of shape rows × width.
    pub inputs: &'a [T],
    /// The targets.
    pub targets: Targets<'a, T>,
}

impl<'a> From<&'a Labelled> for Examples<'a, f64> {
    fn from(table: &'a Labelled) -> Self {
        Self {
            width: table.width,
            inputs: &table.inputs,
            targets: Targets::Classes(&table.classes),
        }
    }
}

impl<T: Real> Examples<'_, T> {
    /// Returns the number of examples.
    pub const fn rows(&self) -> usize {
        self.inputs.len() / self.width
    }

    /// Returns the mean loss. Call it after a forward pass over these inputs.
    pub fn mean_loss(&self, workspace: &mut Workspace<T>) -> f64 {
        let width = workspace.outputs().len() / self.rows();
        workspace.total_loss(self.targets, width).to_f64() / self.rows() as f64
    }

    /// Returns the fraction of correctly classified examples, or NaN if the targets are not
    /// classes. Call it after a forward pass over these inputs.
    pub fn accuracy(&self, workspace: &Workspace<T>) -> f64 {
        let Targets::Classes(classes) = self.targets else {
            return f64::NAN;
        };
        let width = workspace.outputs().len() / self.rows();
        count_correct(workspace.outputs(), width, classes) as f64 / self.rows() as f64
    }
}

/// An owned mini-batch whose buffers are reused between batches.
#[derive(Clone, Debug, Default)]
pub struct Batch<T> {
    width: usize,
    inputs: Vec<T>,
    /// Only one of `classes` and `values` is in use; the other is empty.
    classes: Vec<u32>,
    values: Vec<T>,
}

impl<T: Real> Batch<T> {
    /// Replaces the batch with the given rows of `all`, in the given order.
    pub fn gather(&mut self, all: Examples<'_, T>, rows: &[u32]) {
        self.width = all.width;
        gather(all.inputs, all.width, rows, &mut self.inputs);
        match all.targets {
            Targets::Classes(classes) => {
                gather(classes, 1, rows, &mut self.classes);
                self.values.clear();
            }
            Targets::Values(values) => {
                gather(values, values.len() / all.rows(), rows, &mut self.values);
                self.classes.clear();
            }
        }
    }

    /// Returns the most recently gathered examples.
    pub fn examples(&self) -> Examples<'_, T> {
        Examples {
            width: self.width,
            inputs: &self.inputs,
            targets: if self.classes.is_empty() {
                Targets::Values(&self.values)
            } else {
                Targets::Classes(&self.classes)
            },
        }
    }
}
