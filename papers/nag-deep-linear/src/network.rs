//! Deep linear networks between a fixed first and a fixed last matrix.

use harness_numerics::kernels::{axpy, dot, matrix_vector};

use crate::passes::forward;

/// The network f = `B W_L ⋯ W_1 A`, in which `W_1`, …, `W_L` are trained.
///
/// A has one column per example. In a fully connected network, A is the data and B is a multiple of
/// the identity. In a linear ResNet, every W is initially the identity.
#[derive(Clone, Debug)]
pub struct Network {
    /// The L + 1 widths: the number of rows of A, then each layer's output width.
    pub widths: Vec<usize>,
    /// The matrix A, column-major.
    pub inputs: Vec<f64>,
    /// The matrices `W_1`, …, `W_L`, column-major.
    pub weights: Vec<Vec<f64>>,
    /// The matrix B, row-major.
    pub readout: Vec<f64>,
    /// The output Y* of every global minimiser, column-major.
    pub target: Vec<f64>,
}

impl Network {
    /// Returns the number of examples.
    pub fn examples(&self) -> usize {
        self.inputs.len() / self.widths[0]
    }

    /// Returns the number of outputs.
    pub fn outputs(&self) -> usize {
        self.target.len() / self.examples()
    }

    /// Returns the network that computes the transposed output, in which Bᵀ has one column per
    /// output. All methods behave identically on both, and the cost of a step is proportional to
    /// the number of columns.
    #[must_use]
    pub fn transposed(&self) -> Self {
        let layers = self.weights.iter().zip(&self.widths[1..]).rev();
        let weights = layers.map(|(weights, rows)| transposed(weights, *rows));
        Self {
            widths: self.widths.iter().rev().copied().collect(),
            inputs: self.readout.clone(),
            weights: weights.collect(),
            readout: self.inputs.clone(),
            target: transposed(&self.target, self.outputs()),
        }
    }

    /// Returns the activations `A`, `W_1 A`, …, `W_L ⋯ W_1 A`, column-major.
    pub fn values(&self) -> Vec<Vec<f64>> {
        let lengths = self.widths.iter().map(|width| self.examples() * width);
        let mut values: Vec<Vec<f64>> = lengths.map(|length| vec![0.0; length]).collect();
        values[0].copy_from_slice(&self.inputs);
        self.forward(&mut values);
        values
    }

    /// Recomputes the activations returned by [`Network::values`].
    pub(crate) fn forward(&self, values: &mut [Vec<f64>]) {
        for (layer, weights) in self.weights.iter().enumerate() {
            let (before, after) = values.split_at_mut(layer + 1);
            forward(self.examples(), weights, &before[layer], &mut after[0]);
        }
    }

    /// Computes the column-major residual f − Y* from the last layer's activations.
    pub(crate) fn residual(&self, last: &[f64], residual: &mut [f64]) {
        let width = self.widths[self.weights.len()];
        let outputs = self.readout.len() / width;
        let targets = self.target.chunks_exact(outputs);
        let examples = last.chunks_exact(width).zip(targets);
        for ((last, target), residual) in examples.zip(residual.chunks_exact_mut(outputs)) {
            matrix_vector(&self.readout, last, residual);
            axpy(-1.0, target, residual);
        }
    }

    /// Returns the Gram matrix of the residual's gradients, `Σ_l (P_{l-1}ᵀP_{l-1}) ⊗ (B_l B_lᵀ)`,
    /// where `B_l = B W_L ⋯ W_{l+1}` and `P_l = W_l ⋯ W_1 A`. It is symmetric, of order examples ×
    /// outputs.
    pub fn gram(&self) -> Vec<f64> {
        let (examples, outputs) = (self.examples(), self.outputs());
        let order = examples * outputs;
        let values = self.values();

        // `after` holds `B_l`, the product of everything above the current layer.
        let mut after = self.readout.clone();
        let mut gram = vec![0.0; order * order];
        for layer in (0..self.weights.len()).rev() {
            let (width, columns) = (self.widths[layer], self.widths[layer + 1]);
            let upper = inner_products(&after, columns);
            let lower = inner_products(&values[layer], width);
            for (index, entry) in gram.iter_mut().enumerate() {
                let (row, column) = (index / order, index % order);
                *entry += lower[row / outputs * examples + column / outputs]
                    * upper[row % outputs * outputs + column % outputs];
            }

            let mut before = vec![0.0; outputs * width];
            let rows = after.chunks_exact(columns);
            for (after, before) in rows.zip(before.chunks_exact_mut(width)) {
                matrix_vector(&self.weights[layer], after, before);
            }
            after = before;
        }
        gram
    }
}

/// Converts a matrix with `rows` rows from column-major to row-major order.
fn transposed(matrix: &[f64], rows: usize) -> Vec<f64> {
    let entries = (0..rows).flat_map(|row| matrix.iter().skip(row).step_by(rows));
    entries.copied().collect()
}

/// Returns the Gram matrix of concatenated vectors of the given length.
pub fn inner_products(vectors: &[f64], length: usize) -> Vec<f64> {
    let rows = vectors.chunks_exact(length);
    rows.clone()
        .flat_map(|left| rows.clone().map(|right| dot(left, right)))
        .collect()
}
