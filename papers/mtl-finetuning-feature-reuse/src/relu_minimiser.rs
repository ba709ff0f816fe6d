//! The reference against which finetuning is judged: a local minimum of the ReLU penalty.
//!
//! It minimises the mean squared error plus (λ/2)(‖w − w₀‖² + ‖m‖²), where w₀ is the pretrained layer and m the readout.
//! For a small λ, this gives a network of minimum penalty among the nearby ones that fit the samples.

use crate::relu::{Examples, STEP_SIZE, Sums};
use crate::relu_penalty::network_penalty;

/// The weight λ of the penalty. It leaves a mean squared error below that at which training stops.
const LAMBDA: f32 = 1e-3;

/// A larger λ first removes most of the excess penalty.
const WARM_UP_LAMBDA: f32 = 5e-3;
const WARM_UP_STEPS: u64 = 2000;

/// The objective is nearly flat along the networks that fit, so descent without momentum needs about 500,000 steps.
const MOMENTUM: f32 = 0.99;

/// The search has converged once doubling its steps changes the penalty by less than this fraction. The ReLU's kink
/// makes the penalty fluctuate by about a fifth of it.
const TOLERANCE: f64 = 1e-3;

/// The steps before the first doubling. Fewer could mistake a saddle point for the minimum.
const FIRST_STEPS: u64 = 8000;
pub(crate) const MAX_STEPS: u64 = 64 * FIRST_STEPS;

/// Moves a network to a local minimum of the penalty. Returns whether it converged within [`MAX_STEPS`].
#[must_use]
pub(crate) fn minimise_penalty(
    hidden: &mut [f32],
    readout: &mut [f32],
    pretrained: &[f32],
    task: &Examples,
) -> bool {
    let zeros = vec![0.0; readout.len()];
    let mut search = Search {
        hidden: Layer::new(hidden, pretrained),
        readout: Layer::new(readout, &zeros),
        task,
    };
    search.descend(WARM_UP_LAMBDA, WARM_UP_STEPS);
    search.descend(LAMBDA, FIRST_STEPS);

    let mut steps = FIRST_STEPS;
    while steps < MAX_STEPS {
        let previous = search.penalty();
        search.descend(LAMBDA, steps);
        steps *= 2;
        if (search.penalty() - previous).abs() <= TOLERANCE * previous {
            return true;
        }
    }
    false
}

/// The state of heavy-ball descent on the regularised loss.
struct Search<'a> {
    hidden: Layer<'a>,
    readout: Layer<'a>,
    task: &'a Examples,
}

impl Search<'_> {
    fn descend(&mut self, lambda: f32, steps: u64) {
        let Self {
            hidden,
            readout,
            task,
        } = self;
        let mut buffer = Vec::new();

        for _ in 0..steps {
            hidden.gradient.fill(0.0);
            readout.gradient.fill(0.0);
            let sums = &mut Sums {
                loss: &mut 0.0,
                hidden_gradient: &mut hidden.gradient,
                readout_gradient: &mut readout.gradient,
            };
            task.add_loss(hidden.weights, readout.weights, 1.0, &mut buffer, sums);

            hidden.step(lambda);
            readout.step(lambda);
        }
    }

    fn penalty(&self) -> f64 {
        network_penalty(
            self.hidden.weights,
            self.readout.weights,
            self.hidden.centre,
        )
    }
}

struct Layer<'a> {
    weights: &'a mut [f32],
    /// The point towards which the weights decay.
    centre: &'a [f32],
    /// The gradient of the mean squared error.
    gradient: Vec<f32>,
    velocity: Vec<f32>,
}

impl<'a> Layer<'a> {
    fn new(weights: &'a mut [f32], centre: &'a [f32]) -> Self {
        Self {
            weights,
            centre,
            gradient: vec![0.0; centre.len()],
            velocity: vec![0.0; centre.len()],
        }
    }

    fn step(&mut self, lambda: f32) {
        let state = self.weights.iter_mut().zip(&mut self.velocity);
        for ((w, v), (g, w0)) in state.zip(self.gradient.iter().zip(self.centre)) {
            *v = MOMENTUM * *v - STEP_SIZE * (g + lambda * (*w - w0));
            // Unused units would otherwise decay to subnormal numbers, which are slow.
            *v = if v.abs() < 1e-15 { 0.0 } else { *v };
            *w += *v;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Without pretraining, a unit β·x costs 2‖β‖. On the inputs e₁ and e₂, the regularised loss ½‖β − y‖² + λ‖β‖ is
    /// least for one direction β, of norm ‖y‖ − λ.
    #[test]
    fn it_merges_two_units_into_the_closed_form_minimiser() {
        let task = Examples {
            inputs: vec![1.0, 0.0, 0.0, 1.0],
            targets: vec![0.3, 0.4],
        };
        let pretrained = [0.0; 16];
        let mut hidden = [0.0; 16];
        let mut readout = [0.0; 8];
        hidden[..2].copy_from_slice(&[0.5, 0.1]);
        hidden[8..10].copy_from_slice(&[0.1, 0.7]);
        readout[..2].fill(0.5);
        assert!(network_penalty(&hidden, &readout, &pretrained) > 1.2);

        assert!(minimise_penalty(
            &mut hidden,
            &mut readout,
            &pretrained,
            &task
        ));

        let penalty = network_penalty(&hidden, &readout, &pretrained);
        assert!((penalty - 2.0 * (0.5 - 0.001)).abs() < 1e-4, "{penalty}");
    }

    /// With the residual r and c = 2xr/λ, the minimum has m = cw and w₀ = (1 − c²)w. For c near 1, the objective is
    /// so flat that the search needs several doublings.
    #[test]
    fn it_continues_while_the_penalty_changes() {
        let (x, c) = (1e-3, 0.998);
        let task = Examples {
            inputs: vec![x],
            targets: vec![c * x + c * LAMBDA / (2.0 * x)],
        };
        let mut pretrained = [0.0; 8];
        pretrained[0] = 1.0 - c * c;
        let mut hidden = pretrained;
        let mut readout = [0.0; 8];

        let has_converged = minimise_penalty(&mut hidden, &mut readout, &pretrained, &task);

        assert!(has_converged);
        assert!((hidden[0] - 1.0).abs() < 1e-3, "{hidden:?}");
    }

    /// A unit that was pretrained to w₀ = 1.5 must reach m·w = 2. Its cost 4/w² + (w − 1.5)² is least at w = 2.
    #[test]
    fn it_decays_towards_the_pretrained_weights() {
        let task = Examples {
            inputs: vec![1.0],
            targets: vec![2.0],
        };
        let mut pretrained = [0.0; 8];
        pretrained[0] = 1.5;
        let mut hidden = pretrained;
        let mut readout = [0.0; 8];
        readout[0] = 2.0 / 1.5;

        assert!(minimise_penalty(
            &mut hidden,
            &mut readout,
            &pretrained,
            &task
        ));

        assert!((hidden[0] - 2.0).abs() < 1e-3, "{hidden:?}");
        assert!((readout[0] - 1.0).abs() < 1e-3, "{readout:?}");
    }
}
