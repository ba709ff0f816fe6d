//! A layer's affine map and its derivatives. Weights are row-major, of shape inputs × outputs.

use harness_numerics::products::{View, add_product};
use harness_numerics::real::Real;

/// A batch with more rows than this is taken in blocks of [`BLOCK_ROWS`].
const MAX_UNSPLIT_ROWS: usize = 256;
const BLOCK_ROWS: usize = 64;

/// Computes out ← inputs · weights + bias for a batch of rows. An empty bias is treated as 0.
pub fn affine<T: Real>(
    inputs: &[T],
    weights: &[T],
    bias: &[T],
    (width, columns): (usize, usize),
    out: &mut Vec<T>,
) {
    let rows = inputs.len() / width;
    out.clear();
    if bias.is_empty() {
        out.resize(rows * columns, T::ZERO);
    } else {
        // Broadcast the bias by doubling: one copy per row costs as much as a narrow layer's
        // product.
        out.extend_from_slice(bias);
        while out.len() < rows * columns {
            out.extend_from_within(..out.len().min(rows * columns - out.len()));
        }
        out.truncate(rows * columns);
    }

    add_product(View::rows(inputs, width), weights, width, columns, out);
}

/// Accumulates the weight gradient, weights ← weights + inputsᵀ · G, where G is the gradient with
/// respect to the outputs.
pub fn add_weights_gradient<T: Real>(
    inputs: &[T],
    output_gradient: &[T],
    (width, columns): (usize, usize),
    weights: &mut [T],
) {
    // Each tile of the result reads all rows, so a large batch is taken in blocks that stay in the
    // cache. The order of the sums is unchanged.
    let rows = output_gradient.len() / columns;
    let block = if rows > MAX_UNSPLIT_ROWS {
        BLOCK_ROWS
    } else {
        MAX_UNSPLIT_ROWS
    };

    let inputs = inputs.chunks(block * width);
    for (inputs, gradient) in inputs.zip(output_gradient.chunks(block * columns)) {
        let rows = gradient.len() / columns;
        add_product(
            View::transposed(inputs, width),
            gradient,
            rows,
            columns,
            weights,
        );
    }
}

/// Accumulates the bias gradient by adding the rows of the output gradient to `bias`, in order.
pub fn add_bias_gradient<T: Real>(output_gradient: &[T], bias: &mut [T]) {
    if bias.is_empty() {
        return;
    }

    // A product with a row of ones keeps the sums in registers.
    let ones = View {
        entries: &[T::ONE],
        row_stride: 0,
        column_stride: 0,
    };
    add_product(
        ones,
        output_gradient,
        output_gradient.len() / bias.len(),
        bias.len(),
        bias,
    );
}

/// Accumulates the input gradient, out ← out + G · weightsᵀ, where G is the gradient with respect
/// to the outputs. `transposed` is a scratch buffer.
pub fn add_input_gradient<T: Real>(
    output_gradient: &[T],
    weights: &[T],
    (width, columns): (usize, usize),
    transposed: &mut Vec<T>,
    out: &mut [T],
) {
    transposed.resize(width * columns, T::ZERO);
    for (column, line) in transposed.chunks_exact_mut(width).enumerate() {
        for (entry, row) in line.iter_mut().zip(weights.chunks_exact(columns)) {
            *entry = row[column];
        }
    }

    add_product(
        View::rows(output_gradient, columns),
        transposed,
        columns,
        width,
        out,
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_keep_the_order_of_the_rows() {
        let (width, columns) = (5, 6);
        let wave = |count: usize| (0..count).map(|i| 1.0 / ((i % 23) as f64 - 11.3));
        for rows in [0, 1, 256, 257, 400] {
            let inputs: Vec<f64> = wave(rows * width).collect();
            let gradient: Vec<f64> = wave(rows * columns).collect();
            let mut weights = vec![0.5; width * columns];
            add_weights_gradient(&inputs, &gradient, (width, columns), &mut weights);
            for (index, weight) in weights.iter().enumerate() {
                let (i, j) = (index / columns, index % columns);
                let term = |row| inputs[row * width + i] * gradient[row * columns + j];
                let expected = (0..rows).map(term).fold(0.5, |sum, term| sum + term);
                assert_eq!(weight.to_bits(), expected.to_bits());
            }
        }
    }
}
