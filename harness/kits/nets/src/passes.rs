//! Forward and backward passes over a batch.

use harness_numerics::real::Real;

use crate::affine::{add_bias_gradient, add_input_gradient, add_weights_gradient, affine};
use crate::loss::Targets;
use crate::network::{Network, ParameterRanges};
use crate::normalisation::{NormalisationCache, ScaleAndShift};
use crate::workspace::{Hooks, LayerPass, Workspace, copy, layer_inputs};

impl<T: Real> Network<T> {
    /// Runs the forward pass on a batch of shape rows × [`Network::inputs`].
    pub fn forward(&self, parameters: &[T], inputs: &[T], workspace: &mut Workspace<T>) {
        self.forward_with(parameters, inputs, workspace, &mut ());
    }

    /// Like [`Network::forward`], with hooks.
    pub fn forward_with(
        &self,
        parameters: &[T],
        inputs: &[T],
        workspace: &mut Workspace<T>,
        hooks: &mut impl Hooks<T>,
    ) {
        let count = self.layers().len();
        workspace.layers.resize_with(count, LayerPass::default);
        for (index, layer) in self.layers().iter().enumerate() {
            let ranges = &self.parameter_ranges()[index];
            let (before, pass) = workspace.layers.split_at_mut(index);
            let pass = &mut pass[0];
            affine(
                layer_inputs(before, inputs),
                &parameters[ranges.weights.clone()],
                &parameters[ranges.bias.clone()],
                self.shape(index),
                &mut pass.values,
            );

            if let Some(normalisation) = layer.normalisation {
                pass.normalised.forward(
                    layer.outputs,
                    normalisation.floor,
                    workspace.frozen,
                    scale_and_shift(parameters, ranges),
                    &mut pass.values,
                );
            }

            if layer.activation.needs_pre_activations() {
                copy(&pass.values, &mut pass.pre_activations);
            }
            layer.activation.apply(&mut pass.values);
            if index + 1 < count {
                hooks.values(index, &mut pass.values);
            }
        }
    }

    /// Backpropagates the output gradient set in `workspace` and adds the parameter gradient to
    /// `gradient`. Call it after a forward pass on the same batch.
    pub fn backward(
        &self,
        parameters: &[T],
        inputs: &[T],
        workspace: &mut Workspace<T>,
        gradient: &mut [T],
    ) {
        self.backward_with(parameters, inputs, workspace, gradient, &mut ());
    }

    /// Like [`Network::backward`], with the hooks used in the forward pass.
    pub fn backward_with(
        &self,
        parameters: &[T],
        inputs: &[T],
        workspace: &mut Workspace<T>,
        gradient: &mut [T],
        hooks: &mut impl Hooks<T>,
    ) {
        for index in (0..self.layers().len()).rev() {
            self.back_to_affine(
                index,
                parameters,
                workspace,
                hooks,
                |normalised, upstream| {
                    let (scale, shift) =
                        scale_and_shift_mut(gradient, &self.parameter_ranges()[index]);
                    normalised.add_gradient(upstream, scale, shift);
                },
            );

            let Workspace {
                layers, upstream, ..
            } = &mut *workspace;
            let ranges = &self.parameter_ranges()[index];
            let inputs = layer_inputs(&layers[..index], inputs);
            let weights = &mut gradient[ranges.weights.clone()];
            add_weights_gradient(inputs, upstream, self.shape(index), weights);
            add_bias_gradient(upstream, &mut gradient[ranges.bias.clone()]);

            if index > 0 {
                self.back_to_inputs(index, parameters, workspace);
            }
        }
    }

    /// Returns the gradient of the loss with respect to the inputs, of shape rows × inputs. Call it
    /// after a backward pass.
    pub fn input_gradient<'w>(&self, parameters: &[T], workspace: &'w mut Workspace<T>) -> &'w [T] {
        self.back_to_inputs(0, parameters, workspace);
        &workspace.upstream
    }

    /// Runs both passes and computes gradient ← gradient + factor · ∇(sum of losses).
    pub fn add_gradient(
        &self,
        parameters: &[T],
        inputs: &[T],
        targets: Targets<'_, T>,
        factor: T,
        workspace: &mut Workspace<T>,
        gradient: &mut [T],
    ) {
        self.forward(parameters, inputs, workspace);
        workspace.set_loss_gradient(targets, self.outputs(), factor);
        self.backward(parameters, inputs, workspace, gradient);
    }

    /// Computes per-example gradients, one row of length [`Network::parameters`] per example.
    ///
    /// # Panics
    /// Panics if a layer uses batch normalisation with statistics that are not frozen, because
    /// per-example losses are then undefined.
    pub fn sample_gradients(
        &self,
        parameters: &[T],
        inputs: &[T],
        targets: Targets<'_, T>,
        workspace: &mut Workspace<T>,
        gradients: &mut Vec<T>,
    ) {
        let normalised = self
            .layers()
            .iter()
            .any(|layer| layer.normalisation.is_some());
        assert!(
            !normalised || workspace.frozen,
            "per-example gradients need frozen batch statistics"
        );

        self.forward(parameters, inputs, workspace);
        workspace.set_loss_gradient(targets, self.outputs(), T::ONE);
        let count = self.parameters();
        gradients.clear();
        gradients.resize(targets.rows(self.outputs()) * count, T::ZERO);

        for index in (0..self.layers().len()).rev() {
            let (width, columns) = self.shape(index);
            let ranges = &self.parameter_ranges()[index];
            self.back_to_affine(
                index,
                parameters,
                workspace,
                &mut (),
                |normalised, upstream| {
                    let rows = gradients.chunks_exact_mut(count);
                    for (row, gradient) in rows.enumerate() {
                        let (scale, shift) = scale_and_shift_mut(gradient, ranges);
                        normalised.add_row_gradient(row, upstream, scale, shift);
                    }
                },
            );

            let inputs = layer_inputs(&workspace.layers[..index], inputs);
            let rows = inputs
                .chunks_exact(width)
                .zip(workspace.upstream.chunks_exact(columns));
            for (gradient, (inputs, upstream)) in gradients.chunks_exact_mut(count).zip(rows) {
                let weights = &mut gradient[ranges.weights.clone()];
                add_weights_gradient(inputs, upstream, (width, columns), weights);
                add_bias_gradient(upstream, &mut gradient[ranges.bias.clone()]);
            }

            if index > 0 {
                self.back_to_inputs(index, parameters, workspace);
            }
        }
    }

    /// Backpropagates from a layer's outputs to the outputs of its affine map. If the layer is
    /// normalised, `visit_gradient` receives the gradient at the normalisation's outputs.
    pub(crate) fn back_to_affine(
        &self,
        index: usize,
        parameters: &[T],
        workspace: &mut Workspace<T>,
        hooks: &mut impl Hooks<T>,
        mut visit_gradient: impl FnMut(&NormalisationCache<T>, &[T]),
    ) {
        let layer = &self.layers()[index];
        let Workspace {
            layers,
            upstream,
            frozen,
            ..
        } = workspace;
        let pass = &mut layers[index];

        if index + 1 < self.layers().len() {
            hooks.slopes(index, upstream);
        }
        layer
            .activation
            .pull_back(&pass.values, &pass.pre_activations, upstream);
        if layer.normalisation.is_some() {
            visit_gradient(&pass.normalised, upstream);
            let affine = scale_and_shift(parameters, &self.parameter_ranges()[index]);
            pass.normalised
                .backward(layer.outputs, *frozen, affine, upstream);
        }
    }

    /// Backpropagates through a layer's affine map to its inputs.
    pub(crate) fn back_to_inputs(
        &self,
        index: usize,
        parameters: &[T],
        workspace: &mut Workspace<T>,
    ) {
        let (width, columns) = self.shape(index);
        let Workspace {
            upstream,
            next,
            transposed,
            ..
        } = workspace;

        next.clear();
        next.resize(upstream.len() / columns * width, T::ZERO);
        let weights = &parameters[self.parameter_ranges()[index].weights.clone()];
        add_input_gradient(upstream, weights, (width, columns), transposed, next);
        std::mem::swap(upstream, next);
    }
}

pub(crate) fn scale_and_shift<'a, T>(
    parameters: &'a [T],
    ranges: &ParameterRanges,
) -> ScaleAndShift<'a, T> {
    ScaleAndShift {
        scale: &parameters[ranges.scale.clone()],
        shift: &parameters[ranges.shift.clone()],
    }
}

/// Returns γ and β, which are adjacent in the parameter slice.
pub(crate) fn scale_and_shift_mut<'a, T>(
    parameters: &'a mut [T],
    ranges: &ParameterRanges,
) -> (&'a mut [T], &'a mut [T]) {
    parameters[ranges.scale.start..ranges.shift.end].split_at_mut(ranges.scale.len())
}
