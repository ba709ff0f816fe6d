//! The affine map of a layer with its derivatives. Weights are inputs × outputs, row-major.

use harness_numerics::products::{View, add_product};
use harness_numerics::real::Real;

/// out ← inputs · weights + bias for a batch of rows; an empty bias counts as 0.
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
        // By doubling: a copy for each row takes as long as a narrow layer's product.
        out.extend_from_slice(bias);
        while out.len() < rows * columns {
            out.extend_from_within(..out.len().min(rows * columns - out.len()));
        }
        out.truncate(rows * columns);
    }
    add_product(View::rows(inputs, width), weights, width, columns, out);
}

/// weights ← weights + inputsᵀ · slopes: adds a gradient, given the slopes of the map's outputs.
pub fn add_weights_gradient<T: Real>(
    inputs: &[T],
    slopes: &[T],
    (width, columns): (usize, usize),
    weights: &mut [T],
) {
    let rows = slopes.len() / columns;
    add_product(
        View::transposed(inputs, width),
        slopes,
        rows,
        columns,
        weights,
    );
}

/// bias ← bias + Σ slopes over rows, in their order.
pub fn add_bias_gradient<T: Real>(slopes: &[T], bias: &mut [T]) {
    if bias.is_empty() {
        return;
    }
    // A product with a row of ones keeps the sums in registers.
    let ones = View {
        entries: &[T::ONE],
        row_stride: 0,
        column_stride: 0,
    };
    add_product(ones, slopes, slopes.len() / bias.len(), bias.len(), bias);
}

/// out ← out + slopes · weightsᵀ: the slopes of the map's inputs. `transposed` is scratch space.
pub fn add_input_slopes<T: Real>(
    slopes: &[T],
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
    add_product(View::rows(slopes, columns), transposed, columns, width, out);
}
