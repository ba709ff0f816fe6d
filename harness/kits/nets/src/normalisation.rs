//! Batch normalisation (Ioffe and Szegedy 2015). Each column u of a batch becomes y = γ x + β,
//! where x = (u − mean)/√(variance + floor) and the variance is the biased estimate.

mod tangent;

use harness_numerics::real::Real;

use crate::elementwise::{add_column_sums, map_by_column};
use crate::workspace::copy;

pub(crate) use tangent::NormalisedTangent;

/// The batch normalisation settings of a layer.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Normalisation<T> {
    /// The ε added to the variance. With 0, the outputs are invariant to the scale of the weights.
    pub floor: T,
    /// Whether γ and β are learnt. Otherwise they are fixed at 1 and 0.
    pub affine: bool,
}

/// Values that the forward pass saves for the backward pass.
#[derive(Clone, Debug, Default)]
pub(crate) struct NormalisationCache<T> {
    /// The column means.
    means: Vec<T>,
    /// 1/√(variance + floor) of every column.
    factors: Vec<T>,
    /// The normalised values x.
    values: Vec<T>,
    sums: [Vec<T>; 2],
    /// Constant rows that replace γ and β in layers without them.
    ones: Vec<T>,
    zeros: Vec<T>,
}

/// γ and β, both empty if the layer has none.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ScaleAndShift<'a, T> {
    pub(crate) scale: &'a [T],
    pub(crate) shift: &'a [T],
}

impl<'a, T> ScaleAndShift<'a, T> {
    /// Returns γ and β, or the given defaults if the layer has none.
    const fn or(self, scale: &'a [T], shift: &'a [T]) -> [&'a [T]; 2] {
        if self.scale.is_empty() {
            [scale, shift]
        } else {
            [self.scale, self.shift]
        }
    }
}

/// Writes to `out` the column means of `entry(table entries, per-column constants)`.
fn column_means<T: Real, const N: usize, const M: usize>(
    out: &mut [T],
    tables: [&[T]; N],
    columns: [&[T]; M],
    entry: impl Fn([T; N], [T; M]) -> T,
) {
    out.fill(T::ZERO);
    add_column_sums(out, tables, columns, entry);
    let count = T::from_f64((tables[0].len() / out.len()) as f64);
    for sum in out {
        *sum = *sum / count;
    }
}

/// Resets each row to `width` zeros.
fn reset<T: Real>(rows: &mut [Vec<T>], width: usize) {
    for row in rows {
        row.clear();
        row.resize(width, T::ZERO);
    }
}

impl<T: Real> NormalisationCache<T> {
    /// Replaces u with y. If `frozen` is true, reuses the statistics of an earlier pass.
    pub(crate) fn forward(
        &mut self,
        width: usize,
        floor: T,
        frozen: bool,
        affine: ScaleAndShift<'_, T>,
        columns: &mut [T],
    ) {
        self.ones.resize(width, T::ONE);
        self.zeros.resize(width, T::ZERO);

        if !frozen {
            self.means.resize(width, T::ZERO);
            self.factors.resize(width, T::ZERO);
            column_means(&mut self.means, [columns], [], |[u], []| u);
            column_means(
                &mut self.factors,
                [columns],
                [&self.means],
                |[u], [mean]| (u - mean) * (u - mean),
            );
            for factor in &mut self.factors {
                *factor = T::ONE / (*factor + floor).sqrt();
            }
        }

        map_by_column(
            columns,
            [],
            [&self.means, &self.factors],
            |u, [], [mean, factor]| (u - mean) * factor,
        );
        copy(columns, &mut self.values);

        let affine = affine.or(&self.ones, &self.zeros);
        map_by_column(columns, [], affine, |x, [], [scale, shift]| {
            scale * x + shift
        });
    }

    /// Accumulates the gradients of γ and β, given the gradient with respect to y.
    pub(crate) fn add_gradient(&self, gradient: &[T], scale: &mut [T], shift: &mut [T]) {
        add_column_sums(scale, [gradient, &self.values], [], |[grad, x], []| {
            grad * x
        });
        add_column_sums(shift, [gradient], [], |[grad], []| grad);
    }

    /// Accumulates one row's contribution to the gradients of γ and β.
    pub(crate) fn add_row_gradient(
        &self,
        row: usize,
        gradient: &[T],
        scale: &mut [T],
        shift: &mut [T],
    ) {
        let width = scale.len();
        let row = row * width..(row + 1) * width;
        let entries = gradient[row.clone()].iter().zip(&self.values[row]);
        for ((scale, shift), (grad, value)) in scale.iter_mut().zip(shift).zip(entries) {
            *scale += *grad * *value;
            *shift += *grad;
        }
    }

    /// Replaces the gradient with respect to y with the gradient with respect to u.
    pub(crate) fn backward(
        &mut self,
        width: usize,
        frozen: bool,
        affine: ScaleAndShift<'_, T>,
        gradient: &mut [T],
    ) {
        let [scale, _] = affine.or(&self.ones, &self.zeros);
        map_by_column(gradient, [], [scale], |grad, [], [scale]| scale * grad);

        // Frozen statistics are constants, so these two terms stay 0.
        reset(&mut self.sums, width);
        let [mean_grad, mean_product] = &mut self.sums;
        if !frozen {
            column_means(mean_grad, [gradient], [], |[grad], []| grad);
            column_means(
                mean_product,
                [gradient, &self.values],
                [],
                |[grad, x], []| grad * x,
            );
        }

        map_by_column(
            gradient,
            [&self.values],
            [&self.factors, mean_grad, mean_product],
            |grad, [x], [factor, mean_grad, mean_product]| {
                factor * (grad - mean_grad - x * mean_product)
            },
        );
    }
}
