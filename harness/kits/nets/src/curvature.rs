//! Hessian–vector products, exactly: the derivative of the gradient along a direction, by forward
//! differentiation of both passes (Pearlmutter 1994).

use harness_numerics::products::{View, add_product};
use harness_numerics::real::Real;

use crate::affine::{add_bias_gradient, add_input_slopes, add_weights_gradient, affine};
use crate::loss::Targets;
use crate::network::Network;
use crate::normalisation::NormalisedTangent;
use crate::passes::{scale_and_shift, scale_and_shift_mut};
use crate::workspace::{Pass, Workspace, copy, source};

/// The derivatives of a [`Workspace`] along a direction. Its room is kept from product to product.
#[derive(Clone, Debug, Default)]
pub struct Tangents<T> {
    layers: Vec<LayerTangent<T>>,
    /// Of the backward pass at the point, by layer.
    point: Vec<LayerSlopes<T>>,
    transposed: Vec<T>,
    slopes: Vec<T>,
    next: Vec<T>,
}

#[derive(Clone, Debug, Default)]
struct LayerTangent<T> {
    values: Vec<T>,
    normalised: NormalisedTangent<T>,
}

/// The slopes of the loss at the three stages of a layer.
#[derive(Clone, Debug, Default)]
struct LayerSlopes<T> {
    /// In what the layer gives.
    values: Vec<T>,
    /// In what its activation is given; kept only if the layer is normalised.
    arguments: Vec<T>,
    /// In what its affine map gives.
    affine: Vec<T>,
}

impl<T: Real> Network<T> {
    /// out ← out + factor · ∇²(sum of losses) · direction. Normalised layers are differentiated
    /// through their statistics, unless [`Workspace::hold_statistics`] makes these constants.
    #[expect(
        clippy::too_many_arguments,
        reason = "a point, a direction, a batch, room and result"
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

    /// The part of [`Network::hessian_product`] that is the same for all directions: both passes.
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
        workspace.set_slopes_of(targets, self.outputs(), factor);
        tangents
            .point
            .resize_with(self.layers().len(), LayerSlopes::default);
        for (place, kept) in tangents.point.iter_mut().enumerate().rev() {
            copy(&workspace.slopes, &mut kept.values);
            self.back_to_affine(place, parameters, workspace, &mut (), |_, slopes| {
                copy(slopes, &mut kept.arguments);
            });
            copy(&workspace.slopes, &mut kept.affine);
            if place > 0 {
                self.back_to_inputs(place, parameters, workspace);
            }
        }
    }

    /// The rest of [`Network::hessian_product`], for any number of directions after one
    /// [`Network::prepare_hessian`] with the same arguments. No other pass may use the workspace in
    /// between.
    #[expect(
        clippy::too_many_arguments,
        reason = "a point, a direction, a batch, room and result"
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
        copy(&tangents.layers[last].values, &mut tangents.slopes);
        targets.slope_tangents(
            &tangents.point[last].values,
            self.outputs(),
            factor,
            &mut tangents.slopes,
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
        for (place, layer) in self.layers().iter().enumerate() {
            let places = &self.places()[place];
            let (before, own) = tangents.layers.split_at_mut(place);
            let own = &mut own[0];
            let (done, pass) = (&workspace.layers[..place], &workspace.layers[place]);
            affine(
                source(done, inputs),
                &direction[places.weights.clone()],
                &direction[places.bias.clone()],
                self.shape(place),
                &mut own.values,
            );
            if let Some(before) = before.last() {
                let weights = &parameters[places.weights.clone()];
                let (width, columns) = self.shape(place);
                let before = View::rows(&before.values, width);
                add_product(before, weights, width, columns, &mut own.values);
            }
            if layer.normalisation.is_some() {
                own.normalised.forward(
                    &pass.normalised,
                    workspace.held,
                    scale_and_shift(parameters, places),
                    scale_and_shift(direction, places),
                    &mut own.values,
                );
            }
            let Pass {
                values, arguments, ..
            } = pass;
            layer
                .activation
                .pull_back(values, arguments, &mut own.values);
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
            point,
            transposed,
            slopes: changes,
            next,
        } = tangents;
        for (place, slopes) in point.iter().enumerate().rev() {
            let (layer, places) = (&self.layers()[place], &self.places()[place]);
            let shape = self.shape(place);
            let (done, pass) = (&workspace.layers[..place], &workspace.layers[place]);
            let (before, own) = layers.split_at_mut(place);
            let own = &mut own[0];
            let both = (pass.values.as_slice(), own.values.as_slice());
            layer
                .activation
                .pull_back_tangent(both, &pass.arguments, &slopes.values, changes);
            if layer.normalisation.is_some() {
                let (scale, shift) = scale_and_shift_mut(out, places);
                own.normalised.add_gradient(
                    &pass.normalised,
                    (&slopes.arguments, changes),
                    scale,
                    shift,
                );
                own.normalised.backward(
                    &pass.normalised,
                    workspace.held,
                    scale_and_shift(parameters, places),
                    scale_and_shift(direction, places),
                    [&slopes.arguments, &slopes.affine],
                    changes,
                );
            }
            let weights = &mut out[places.weights.clone()];
            add_weights_gradient(source(done, inputs), changes, shape, weights);
            add_bias_gradient(changes, &mut out[places.bias.clone()]);
            if let Some(before) = before.last() {
                add_weights_gradient(
                    &before.values,
                    &slopes.affine,
                    shape,
                    &mut out[places.weights.clone()],
                );
                next.clear();
                next.resize(before.values.len(), T::ZERO);
                let along = &direction[places.weights.clone()];
                let weights = &parameters[places.weights.clone()];
                add_input_slopes(&slopes.affine, along, shape, transposed, next);
                add_input_slopes(changes, weights, shape, transposed, next);
                std::mem::swap(changes, next);
            }
        }
    }
}
