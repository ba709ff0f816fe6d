//! Examples: rows with what a network should make of them.

use harness_cell::Dataset;
use harness_numerics::real::Real;
use kit_nets::{Targets, Workspace, gather, loss::count_correct};
use kit_tables::{Labelled, shuffled};
use rand::Rng;

/// The largest value of a pixel in the data set `digits`.
const WHITE: f64 = 16.0;

/// The data set `digits` in random order, with pixels in [0, 1]: the first `count` images, and the
/// others. It has 1797 images of 8 × 8 pixels in ten classes. Draws one permutation.
pub fn digits(data: &Dataset, count: usize, rng: &mut impl Rng) -> [Labelled; 2] {
    let images = Labelled::of(data, WHITE);
    let order = shuffled(images.rows(), rng);
    let (first, others) = order.split_at(count);
    [first, others].map(|rows| images.select(rows))
}

/// A table of inputs with its targets, borrowed.
#[derive(Clone, Copy, Debug)]
pub struct Examples<'a, T> {
    /// Inputs of the network; at least 1.
    pub width: usize,
    /// Rows × width.
    pub inputs: &'a [T],
    /// What the outputs should be.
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
    /// How many.
    pub const fn rows(&self) -> usize {
        self.inputs.len() / self.width
    }

    /// The mean loss, after a forward pass over these inputs.
    pub fn mean_loss(&self, workspace: &mut Workspace<T>) -> f64 {
        let width = workspace.outputs().len() / self.rows();
        workspace.total_loss(self.targets, width).to_f64() / self.rows() as f64
    }

    /// The share whose class has the largest output, after a forward pass over these inputs;
    /// not-a-number without classes.
    pub fn accuracy(&self, workspace: &Workspace<T>) -> f64 {
        let Targets::Classes(classes) = self.targets else {
            return f64::NAN;
        };
        let width = workspace.outputs().len() / self.rows();
        count_correct(workspace.outputs(), width, classes) as f64 / self.rows() as f64
    }
}

/// Some examples in a table of their own. Its room is kept from batch to batch.
#[derive(Clone, Debug, Default)]
pub struct Batch<T> {
    width: usize,
    inputs: Vec<T>,
    /// One of them is empty.
    classes: Vec<u32>,
    values: Vec<T>,
}

impl<T: Real> Batch<T> {
    /// Copies these rows, in this order, in place of what is there.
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

    /// What was copied last.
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
