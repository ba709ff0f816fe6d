//! Exact Hessian–vector products by forward-mode differentiation of the forward and backward passes
//! (Pearlmutter 1994).

use harness_numerics::products::{View, add_product};
use harness_numerics::real::Real;

use crate::affine::{add_bias_gradient, add_input_gradient, add_weights_gradient, affine};
use crate::loss::Targets;
use crate::network::Network;
use crate::normalisation::NormalisedTangent;
use crate::passes::{scale_and_shift, scale_and_shift_mut};
use crate::workspace::{Workspace, copy, layer_inputs};

/// The directional derivatives of a [`Workspace`]. The buffers are reused between products.
#[derive(Clone, Debug, Default)]
pub struct Tangents<T> {
    layers: Vec<LayerTangent<T>>,
    /// The gradients from the backward pass at the current parameters, by layer.
    base_gradients: Vec<LayerGradients<T>>,
    transposed: Vec<T>,
    upstream: Vec<T>,
    next: Vec<T>,
}

#[derive(Clone, Debug, Default)]
struct LayerTangent<T> {
    values: Vec<T>,
    normalised: NormalisedTangent<T>,
}

/// The gradients of the loss at the three stages of a layer.
#[derive(Clone, Debug, Default)]
struct LayerGradients<T> {
    /// With respect to the layer's outputs.
    values: Vec<T>,
    /// With respect to the pre-activations. Stored only if the layer is normalised.
    pre_activations: Vec<T>,
    /// With respect to the outputs of the affine map.
    affine: Vec<T>,
}

impl<T: Real> Network<T> {
    /// Computes out ← out + factor · ∇²(sum of losses) · direction.
    ///
    /// Batch normalisation is differentiated through its statistics, unless
    /// [`Workspace::hold_statistics`] has frozen them.
    #[expect(
        clippy::too_many_arguments,
        reason = "a point, a direction, a batch, buffers and the result"
    )]
    pub fn hessian_product(
        &self,
        parameters: &[T],
        direction: &[T],
        inputs: &[T],
        targets: Targets<'_, T>,
        factor: T,
        workspace: &mut Workspace<T>,
        tangents: &mut Tangents<T>,
        out: &mut [T],
    ) {
        self.prepare_hessian(parameters, inputs, targets, factor, workspace, tangents);
        self.prepared_hessian_product(
            parameters, direction, inputs, targets, factor, workspace, tangents, out,
        );
    }

    /// Runs the forward and backward passes, which are the part of [`Network::hessian_product`]
    /// that does not depend on the direction.
    pub fn prepare_hessian(
        &self,
        parameters: &[T],
        inputs: &[T],
        targets: Targets<'_, T>,
        factor: T,
        workspace: &mut Workspace<T>,
        tangents: &mut Tangents<T>,
    ) {
        self.forward(parameters, inputs, workspace);
        workspace.set_loss_gradient(targets, self.outputs(), factor);

        tangents
            .base_gradients
            .resize_with(self.layers().len(), LayerGradients::default);
        for (index, saved) in tangents.base_gradients.iter_mut().enumerate().rev() {
            copy(&workspace.upstream, &mut saved.values);
            self.back_to_affine(index, parameters, workspace, &mut (), |_, upstream| {
                copy(upstream, &mut saved.pre_activations);
            });
            copy(&workspace.upstream, &mut saved.affine);
            if index > 0 {
                self.back_to_inputs(index, parameters, workspace);
            }
        }
    }

    /// Completes [`Network::hessian_product`] for one direction.
    ///
    /// Call it any number of times after one [`Network::prepare_hessian`] with the same arguments.
    /// No other pass may use the workspace in between.
    #[expect(
        clippy::too_many_arguments,
        reason = "a point, a direction, a batch, buffers and the result"
    )]
    pub fn prepared_hessian_product(
        &self,
        parameters: &[T],
        direction: &[T],
        inputs: &[T],
        targets: Targets<'_, T>,
        factor: T,
        workspace: &Workspace<T>,
        tangents: &mut Tangents<T>,
        out: &mut [T],
    ) {
        self.forward_tangent(parameters, direction, inputs, workspace, tangents);

        let last = self.layers().len() - 1;
        copy(&tangents.layers[last].values, &mut tangents.upstream);
        targets.gradient_tangents(
            &tangents.base_gradients[last].values,
            self.outputs(),
            factor,
            &mut tangents.upstream,
        );

        self.backward_tangent(parameters, direction, inputs, workspace, tangents, out);
    }

    fn forward_tangent(
        &self,
        parameters: &[T],
        direction: &[T],
        inputs: &[T],
        workspace: &Workspace<T>,
        tangents: &mut Tangents<T>,
    ) {
        tangents
            .layers
            .resize_with(self.layers().len(), LayerTangent::default);
        for (index, layer) in self.layers().iter().enumerate() {
            let ranges = &self.parameter_ranges()[index];
            let (before, current) = tangents.layers.split_at_mut(index);
            let current = &mut current[0];
            let earlier_passes = &workspace.layers[..index];
            let pass = &workspace.layers[index];

            // The tangent of x W + b is x Ẇ + ḃ + ẋ W, where ẋ = 0 in the first layer.
            affine(
                layer_inputs(earlier_passes, inputs),
                &direction[ranges.weights.clone()],
                &direction[ranges.bias.clone()],
                self.shape(index),
                &mut current.values,
            );
            if let Some(before) = before.last() {
                let weights = &parameters[ranges.weights.clone()];
                let (width, columns) = self.shape(index);
                let before = View::rows(&before.values, width);
                add_product(before, weights, width, columns, &mut current.values);
            }

            if layer.normalisation.is_some() {
                current.normalised.forward(
                    &pass.normalised,
                    workspace.frozen,
                    scale_and_shift(parameters, ranges),
                    scale_and_shift(direction, ranges),
                    &mut current.values,
                );
            }

            layer
                .activation
                .pull_back(&pass.values, &pass.pre_activations, &mut current.values);
        }
    }

    fn backward_tangent(
        &self,
        parameters: &[T],
        direction: &[T],
        inputs: &[T],
        workspace: &Workspace<T>,
        tangents: &mut Tangents<T>,
        out: &mut [T],
    ) {
        let Tangents {
            layers,
            base_gradients,
            transposed,
            upstream: changes,
            next,
        } = tangents;
        for (index, upstream) in base_gradients.iter().enumerate().rev() {
            let layer = &self.layers()[index];
            let ranges = &self.parameter_ranges()[index];
            let shape = self.shape(index);
            let earlier_passes = &workspace.layers[..index];
            let pass = &workspace.layers[index];
            let (before, current) = layers.split_at_mut(index);
            let current = &mut current[0];

            layer.activation.pull_back_tangent(
                &pass.values,
                &current.values,
                &pass.pre_activations,
                &upstream.values,
                changes,
            );

            if layer.normalisation.is_some() {
                let (scale, shift) = scale_and_shift_mut(out, ranges);
                current.normalised.add_gradient(
                    &pass.normalised,
                    &upstream.pre_activations,
                    changes,
                    scale,
                    shift,
                );
                current.normalised.backward(
                    &pass.normalised,
                    workspace.frozen,
                    scale_and_shift(parameters, ranges),
                    scale_and_shift(direction, ranges),
                    [&upstream.pre_activations, &upstream.affine],
                    changes,
                );
            }

            // The weights' gradient xᵀ G has the tangent xᵀ Ġ + ẋᵀ G.
            let weights = &mut out[ranges.weights.clone()];
            add_weights_gradient(
                layer_inputs(earlier_passes, inputs),
                changes,
                shape,
                weights,
            );
            add_bias_gradient(changes, &mut out[ranges.bias.clone()]);
            if let Some(before) = before.last() {
                add_weights_gradient(
                    &before.values,
                    &upstream.affine,
                    shape,
                    &mut out[ranges.weights.clone()],
                );

                // The inputs' gradient G Wᵀ has the tangent G Ẇᵀ + Ġ Wᵀ.
                next.clear();
                next.resize(before.values.len(), T::ZERO);
                let weight_direction = &direction[ranges.weights.clone()];
                let weights = &parameters[ranges.weights.clone()];
                add_input_gradient(&upstream.affine, weight_direction, shape, transposed, next);
                add_input_gradient(changes, weights, shape, transposed, next);
                std::mem::swap(changes, next);
            }
        }
    }
}
