//! Directional derivatives of the forward and backward passes of batch normalisation.

use harness_numerics::real::Real;

use super::{NormalisationCache, ScaleAndShift, column_means, reset};
use crate::elementwise::{add_column_sums, map_by_column};
use crate::workspace::copy;

/// The directional derivative of the forward pass.
#[derive(Clone, Debug, Default)]
pub(crate) struct NormalisedTangent<T> {
    /// The tangent ẋ of the normalised values.
    values: Vec<T>,
    /// mean(x ċ) for each column, where ċ = u̇ − mean u̇. Zero if the statistics are frozen.
    stretches: Vec<T>,
    sums: [Vec<T>; 2],
}

impl<T: Real> NormalisedTangent<T> {
    /// Replaces u̇ with ẏ. `direction` holds γ̇ and β̇.
    pub(crate) fn forward(
        &mut self,
        cache: &NormalisationCache<T>,
        frozen: bool,
        affine: ScaleAndShift<'_, T>,
        direction: ScaleAndShift<'_, T>,
        columns: &mut [T],
    ) {
        let NormalisationCache {
            values,
            factors,
            ones,
            zeros,
            ..
        } = cache;

        copy(zeros, &mut self.stretches);
        if !frozen {
            let means = &mut self.sums[0];
            copy(zeros, means);
            column_means(means, [columns], [], |[tangent], []| tangent);
            map_by_column(columns, [], [means], |tangent, [], [mean]| tangent - mean);
            column_means(
                &mut self.stretches,
                [values, columns],
                [],
                |[x, centred], []| x * centred,
            );
        }

        map_by_column(
            columns,
            [values],
            [factors, &self.stretches],
            |centred, [x], [factor, stretch]| factor * (centred - x * stretch),
        );
        copy(columns, &mut self.values);

        // ẏ = γ̇ x + γ ẋ + β̇.
        let [scale, _] = affine.or(ones, zeros);
        let [scale_change, shift_change] = direction.or(zeros, zeros);
        map_by_column(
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
        cache: &NormalisationCache<T>,
        gradient: &[T],
        tangents: &[T],
        scale: &mut [T],
        shift: &mut [T],
    ) {
        add_column_sums(
            scale,
            [tangents, &cache.values, gradient, &self.values],
            [],
            |[tangent, x, grad, change], []| tangent * x + grad * change,
        );
        add_column_sums(shift, [tangents], [], |[tangent], []| tangent);
    }

    /// Replaces the tangent of ∂L/∂y with the tangent of ∂L/∂u, given both gradients from the
    /// backward pass.
    pub(crate) fn backward(
        &mut self,
        cache: &NormalisationCache<T>,
        frozen: bool,
        affine: ScaleAndShift<'_, T>,
        direction: ScaleAndShift<'_, T>,
        [y_gradient, u_gradient]: [&[T]; 2],
        tangents: &mut [T],
    ) {
        let NormalisationCache {
            values,
            factors,
            ones,
            zeros,
            ..
        } = cache;

        let [scale, _] = affine.or(ones, zeros);
        let [scale_change, _] = direction.or(zeros, zeros);
        map_by_column(
            tangents,
            [y_gradient],
            [scale, scale_change],
            |tangent, [grad], [scale, scale_change]| scale_change * grad + scale * tangent,
        );

        reset(&mut self.sums, ones.len());
        let [mean_grad, mean_product] = &mut self.sums;
        if !frozen {
            column_means(mean_grad, [tangents], [], |[tangent], []| tangent);
            column_means(
                mean_product,
                [tangents, values, y_gradient, &self.values],
                [scale],
                |[tangent, x, grad, change], [scale]| tangent * x + scale * grad * change,
            );
        }

        map_by_column(
            tangents,
            [values, &self.values, u_gradient],
            [
                factors,
                mean_grad,
                mean_product,
                &cache.sums[1],
                &self.stretches,
            ],
            |tangent, [x, change, grad], [factor, mean_grad, mean_product, before, stretch]| {
                let rest = tangent - mean_grad - change * before - x * mean_product;
                factor * (rest - stretch * grad)
            },
        );
    }
}
