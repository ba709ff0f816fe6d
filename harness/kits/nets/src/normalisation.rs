//! Batch normalisation (Ioffe and Szegedy 2015): y = γ x + β with x = (u − mean)/√(variance + floor)
//! for every column u of a batch, with the biased variance.

mod tangent;

use harness_numerics::real::Real;

use crate::entries::{add_column_sums, each_by_column};
use crate::workspace::copy;

pub(crate) use tangent::NormalisedTangent;

/// How a layer is normalised.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Normalisation<T> {
    /// What is added to the variance; with 0 the outputs do not feel the size of the weights.
    pub floor: T,
    /// Whether there are γ and β; else they are 1 and 0.
    pub affine: bool,
}

/// What the backward pass needs of the forward pass.
#[derive(Clone, Debug, Default)]
pub(crate) struct Normalised<T> {
    /// The columns' means.
    means: Vec<T>,
    /// 1/√(variance + floor) of every column.
    factors: Vec<T>,
    /// x.
    values: Vec<T>,
    sums: [Vec<T>; 2],
    /// A row of each, for layers without γ and β.
    ones: Vec<T>,
    zeros: Vec<T>,
}

/// γ and β, or nothing.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ScaleAndShift<'a, T> {
    pub(crate) scale: &'a [T],
    pub(crate) shift: &'a [T],
}

impl<'a, T> ScaleAndShift<'a, T> {
    /// γ and β, or these in their place.
    const fn or(self, scale: &'a [T], shift: &'a [T]) -> [&'a [T]; 2] {
        if self.scale.is_empty() {
            [scale, shift]
        } else {
            [self.scale, self.shift]
        }
    }
}

/// out ← the mean over rows of what `entry` makes of the tables' entries and of the numbers of their
/// column.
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

/// Makes rows of zeros.
fn reset<T: Real>(rows: &mut [Vec<T>], width: usize) {
    for row in rows {
        row.clear();
        row.resize(width, T::ZERO);
    }
}

impl<T: Real> Normalised<T> {
    /// Replaces the columns u by y. With `held` statistics those of an earlier pass are used.
    pub(crate) fn forward(
        &mut self,
        width: usize,
        floor: T,
        held: bool,
        affine: ScaleAndShift<'_, T>,
        columns: &mut [T],
    ) {
        self.ones.resize(width, T::ONE);
        self.zeros.resize(width, T::ZERO);
        if !held {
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
        each_by_column(
            columns,
            [],
            [&self.means, &self.factors],
            |u, [], [mean, factor]| (u - mean) * factor,
        );
        copy(columns, &mut self.values);
        let affine = affine.or(&self.ones, &self.zeros);
        each_by_column(columns, [], affine, |x, [], [scale, shift]| {
            scale * x + shift
        });
    }

    /// Adds the gradients of γ and β, given the slopes of y.
    pub(crate) fn add_gradient(&self, slopes: &[T], scale: &mut [T], shift: &mut [T]) {
        add_column_sums(scale, [slopes, &self.values], [], |[slope, x], []| {
            slope * x
        });
        add_column_sums(shift, [slopes], [], |[slope], []| slope);
    }

    /// Adds one row's part of the gradients of γ and β.
    pub(crate) fn add_row_gradient(
        &self,
        row: usize,
        slopes: &[T],
        scale: &mut [T],
        shift: &mut [T],
    ) {
        let width = scale.len();
        let row = row * width..(row + 1) * width;
        let entries = slopes[row.clone()].iter().zip(&self.values[row]);
        for ((scale, shift), (slope, value)) in scale.iter_mut().zip(shift).zip(entries) {
            *scale += *slope * *value;
            *shift += *slope;
        }
    }

    /// Replaces the slopes of y by those of u.
    pub(crate) fn backward(
        &mut self,
        width: usize,
        held: bool,
        affine: ScaleAndShift<'_, T>,
        slopes: &mut [T],
    ) {
        let [scale, _] = affine.or(&self.ones, &self.zeros);
        each_by_column(slopes, [], [scale], |slope, [], [scale]| scale * slope);
        reset(&mut self.sums, width);
        let [plain, along] = &mut self.sums;
        if !held {
            column_means(plain, [slopes], [], |[slope], []| slope);
            column_means(along, [slopes, &self.values], [], |[slope, x], []| {
                slope * x
            });
        }
        each_by_column(
            slopes,
            [&self.values],
            [&self.factors, plain, along],
            |slope, [x], [factor, plain, along]| factor * (slope - plain - x * along),
        );
    }
}
