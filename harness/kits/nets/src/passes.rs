//! Forward and backward passes over a batch.

use harness_numerics::real::Real;

use crate::affine::{add_bias_gradient, add_input_slopes, add_weights_gradient, affine};
use crate::loss::Targets;
use crate::network::{Network, Places};
use crate::normalisation::{Normalised, ScaleAndShift};
use crate::workspace::{Hooks, Pass, Workspace, copy, source};

impl<T: Real> Network<T> {
    /// Computes the outputs of a batch: inputs are rows × [`Network::inputs`].
    pub fn forward(&self, parameters: &[T], inputs: &[T], workspace: &mut Workspace<T>) {
        self.forward_with(parameters, inputs, workspace, &mut ());
    }

    /// [`Network::forward`] with hooks.
    pub fn forward_with(
        &self,
        parameters: &[T],
        inputs: &[T],
        workspace: &mut Workspace<T>,
        hooks: &mut impl Hooks<T>,
    ) {
        let count = self.layers().len();
        workspace.layers.resize_with(count, Pass::default);
        for (place, layer) in self.layers().iter().enumerate() {
            let places = &self.places()[place];
            let (before, pass) = workspace.layers.split_at_mut(place);
            let (pass, inputs) = (&mut pass[0], source(before, inputs));
            affine(
                inputs,
                &parameters[places.weights.clone()],
                &parameters[places.bias.clone()],
                self.shape(place),
                &mut pass.values,
            );
            if let Some(normalisation) = layer.normalisation {
                pass.normalised.forward(
                    layer.outputs,
                    normalisation.floor,
                    workspace.held,
                    scale_and_shift(parameters, places),
                    &mut pass.values,
                );
            }
            if layer.activation.needs_argument() {
                copy(&pass.values, &mut pass.arguments);
            }
            layer.activation.apply(&mut pass.values);
            if place + 1 < count {
                hooks.values(place, &mut pass.values);
            }
        }
    }

    /// gradient ← gradient + the gradient of the loss whose slopes in the outputs were set, after a
    /// forward pass of the same batch.
    pub fn backward(
        &self,
        parameters: &[T],
        inputs: &[T],
        workspace: &mut Workspace<T>,
        gradient: &mut [T],
    ) {
        self.backward_with(parameters, inputs, workspace, gradient, &mut ());
    }

    /// [`Network::backward`] with the hooks of the forward pass.
    pub fn backward_with(
        &self,
        parameters: &[T],
        inputs: &[T],
        workspace: &mut Workspace<T>,
        gradient: &mut [T],
        hooks: &mut impl Hooks<T>,
    ) {
        for place in (0..self.layers().len()).rev() {
            self.back_to_affine(place, parameters, workspace, hooks, |normalised, slopes| {
                let (scale, shift) = scale_and_shift_mut(gradient, &self.places()[place]);
                normalised.add_gradient(slopes, scale, shift);
            });
            let Workspace { layers, slopes, .. } = &mut *workspace;
            let places = &self.places()[place];
            let inputs = source(&layers[..place], inputs);
            let weights = &mut gradient[places.weights.clone()];
            add_weights_gradient(inputs, slopes, self.shape(place), weights);
            add_bias_gradient(slopes, &mut gradient[places.bias.clone()]);
            if place > 0 {
                self.back_to_inputs(place, parameters, workspace);
            }
        }
    }

    /// After a backward pass: the slopes of the loss in the batch's inputs, rows × inputs.
    pub fn input_slopes<'w>(&self, parameters: &[T], workspace: &'w mut Workspace<T>) -> &'w [T] {
        self.back_to_inputs(0, parameters, workspace);
        &workspace.slopes
    }

    /// gradient ← gradient + factor · ∇(sum of losses): both passes.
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
        workspace.set_slopes_of(targets, self.outputs(), factor);
        self.backward(parameters, inputs, workspace, gradient);
    }

    /// The gradient of every example's loss, one row of [`Network::parameters`] for each.
    ///
    /// # Panics
    /// If a layer is normalised over the batch: then the examples have no losses of their own.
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
            !normalised || workspace.held,
            "a loss of a batch, not of its examples"
        );
        self.forward(parameters, inputs, workspace);
        workspace.set_slopes_of(targets, self.outputs(), T::ONE);
        let count = self.parameters();
        gradients.clear();
        gradients.resize(targets.rows(self.outputs()) * count, T::ZERO);
        for place in (0..self.layers().len()).rev() {
            let (width, columns) = self.shape(place);
            let places = &self.places()[place];
            self.back_to_affine(
                place,
                parameters,
                workspace,
                &mut (),
                |normalised, slopes| {
                    let rows = gradients.chunks_exact_mut(count);
                    for (row, gradient) in rows.enumerate() {
                        let (scale, shift) = scale_and_shift_mut(gradient, places);
                        normalised.add_row_gradient(row, slopes, scale, shift);
                    }
                },
            );
            let inputs = source(&workspace.layers[..place], inputs);
            let rows = inputs
                .chunks_exact(width)
                .zip(workspace.slopes.chunks_exact(columns));
            for (gradient, (inputs, slopes)) in gradients.chunks_exact_mut(count).zip(rows) {
                let weights = &mut gradient[places.weights.clone()];
                add_weights_gradient(inputs, slopes, (width, columns), weights);
                add_bias_gradient(slopes, &mut gradient[places.bias.clone()]);
            }
            if place > 0 {
                self.back_to_inputs(place, parameters, workspace);
            }
        }
    }

    /// From the slopes of what a layer gives to those of its affine map. `take` is shown the
    /// slopes behind the normalisation, if there is one.
    pub(crate) fn back_to_affine(
        &self,
        place: usize,
        parameters: &[T],
        workspace: &mut Workspace<T>,
        hooks: &mut impl Hooks<T>,
        mut take: impl FnMut(&Normalised<T>, &[T]),
    ) {
        let layer = &self.layers()[place];
        let Workspace {
            layers,
            slopes,
            held,
            ..
        } = workspace;
        let pass = &mut layers[place];
        if place + 1 < self.layers().len() {
            hooks.slopes(place, slopes);
        }
        layer
            .activation
            .pull_back(&pass.values, &pass.arguments, slopes);
        if layer.normalisation.is_some() {
            take(&pass.normalised, slopes);
            let affine = scale_and_shift(parameters, &self.places()[place]);
            pass.normalised
                .backward(layer.outputs, *held, affine, slopes);
        }
    }

    /// From the slopes of a layer's affine map to those of its inputs.
    pub(crate) fn back_to_inputs(
        &self,
        place: usize,
        parameters: &[T],
        workspace: &mut Workspace<T>,
    ) {
        let (width, columns) = self.shape(place);
        let Workspace {
            slopes,
            next,
            transposed,
            ..
        } = workspace;
        next.clear();
        next.resize(slopes.len() / columns * width, T::ZERO);
        let weights = &parameters[self.places()[place].weights.clone()];
        add_input_slopes(slopes, weights, (width, columns), transposed, next);
        std::mem::swap(slopes, next);
    }
}

pub(crate) fn scale_and_shift<'a, T>(parameters: &'a [T], places: &Places) -> ScaleAndShift<'a, T> {
    ScaleAndShift {
        scale: &parameters[places.scale.clone()],
        shift: &parameters[places.shift.clone()],
    }
}

/// γ and β, which stand side by side.
pub(crate) fn scale_and_shift_mut<'a, T>(
    parameters: &'a mut [T],
    places: &Places,
) -> (&'a mut [T], &'a mut [T]) {
    parameters[places.scale.start..places.shift.end].split_at_mut(places.scale.len())
}
