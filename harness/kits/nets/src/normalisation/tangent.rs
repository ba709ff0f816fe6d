//! The derivative of both passes along a direction.

use harness_numerics::real::Real;

use super::{Normalised, ScaleAndShift, column_means, reset};
use crate::entries::{add_column_sums, each_by_column};
use crate::workspace::copy;

/// The derivative of the forward pass along a direction.
#[derive(Clone, Debug, Default)]
pub(crate) struct NormalisedTangent<T> {
    /// ẋ.
    values: Vec<T>,
    /// mean(x ċ) of every column with ċ = u̇ − mean u̇; 0 if the statistics are held.
    stretches: Vec<T>,
    sums: [Vec<T>; 2],
}

impl<T: Real> NormalisedTangent<T> {
    /// Replaces u̇ by ẏ; `direction` holds γ̇ and β̇.
    pub(crate) fn forward(
        &mut self,
        point: &Normalised<T>,
        held: bool,
        affine: ScaleAndShift<'_, T>,
        direction: ScaleAndShift<'_, T>,
        columns: &mut [T],
    ) {
        let Normalised {
            values,
            factors,
            ones,
            zeros,
            ..
        } = point;
        copy(zeros, &mut self.stretches);
        if !held {
            let means = &mut self.sums[0];
            copy(zeros, means);
            column_means(means, [columns], [], |[tangent], []| tangent);
            each_by_column(columns, [], [means], |tangent, [], [mean]| tangent - mean);
            column_means(
                &mut self.stretches,
                [values, columns],
                [],
                |[x, centred], []| x * centred,
            );
        }
        each_by_column(
            columns,
            [values],
            [factors, &self.stretches],
            |centred, [x], [factor, stretch]| factor * (centred - x * stretch),
        );
        copy(columns, &mut self.values);
        let [scale, _] = affine.or(ones, zeros);
        let [scale_change, shift_change] = direction.or(zeros, zeros);
        each_by_column(
            columns,
            [values],
            [scale, scale_change, shift_change],
            |change, [x], [scale, scale_change, shift_change]| {
                scale_change * x + scale * change + shift_change
            },
        );
    }

    /// Adds the tangents of the gradients of γ and β.
    pub(crate) fn add_gradient(
        &self,
        point: &Normalised<T>,
        (slopes, tangents): (&[T], &[T]),
        scale: &mut [T],
        shift: &mut [T],
    ) {
        add_column_sums(
            scale,
            [tangents, &point.values, slopes, &self.values],
            [],
            |[tangent, x, slope, change], []| tangent * x + slope * change,
        );
        add_column_sums(shift, [tangents], [], |[tangent], []| tangent);
    }

    /// Replaces the tangents of y's slopes by those of u's slopes, given the slopes of y and of u from
    /// the point's backward pass.
    pub(crate) fn backward(
        &mut self,
        point: &Normalised<T>,
        held: bool,
        affine: ScaleAndShift<'_, T>,
        direction: ScaleAndShift<'_, T>,
        [y_slopes, u_slopes]: [&[T]; 2],
        tangents: &mut [T],
    ) {
        let Normalised {
            values,
            factors,
            ones,
            zeros,
            ..
        } = point;
        let ([scale, _], [scale_change, _]) = (affine.or(ones, zeros), direction.or(zeros, zeros));
        each_by_column(
            tangents,
            [y_slopes],
            [scale, scale_change],
            |tangent, [slope], [scale, scale_change]| scale_change * slope + scale * tangent,
        );
        reset(&mut self.sums, ones.len());
        let [plain, along] = &mut self.sums;
        if !held {
            column_means(plain, [tangents], [], |[tangent], []| tangent);
            column_means(
                along,
                [tangents, values, y_slopes, &self.values],
                [scale],
                |[tangent, x, slope, change], [scale]| tangent * x + scale * slope * change,
            );
        }
        each_by_column(
            tangents,
            [values, &self.values, u_slopes],
            [factors, plain, along, &point.sums[1], &self.stretches],
            |tangent, [x, change, slope], [factor, plain, along, before, stretch]| {
                let rest = tangent - plain - change * before - x * along;
                factor * (rest - stretch * slope)
            },
        );
    }
}
