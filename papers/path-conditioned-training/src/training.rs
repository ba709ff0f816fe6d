//! Counts the steps that gradient descent needs, in single precision.

use std::f64::consts::PI;

use harness_numerics::random::{standard_normal, uniform};
use kit_nets::Workspace;
use kit_optimisers::descend;
use kit_training::{Batches, Examples, Training};
use libm::{cos, sin};
use rand::Rng;

use crate::network::{ReluNetwork, shape};

/// Draws points on two interleaved half circles, with alternating classes and noise of standard
/// deviation 0.1.
pub fn moons(count: usize, rng: &mut impl Rng) -> (Vec<f32>, Vec<u32>) {
    let classes: Vec<u32> = (0..count as u32).map(|index| index % 2).collect();
    let mut points = Vec::with_capacity(2 * count);
    for class in &classes {
        let angle = uniform(rng, 0.0, PI);
        let point = match class {
            0 => [cos(angle), sin(angle)],
            _ => [1.0 - cos(angle), 0.5 - sin(angle)],
        };
        points.extend(point.map(|x| (x + 0.1 * standard_normal(rng)) as f32));
    }
    (points, classes)
}

pub(crate) fn to_f32(parameters: &[f64]) -> Vec<f32> {
    parameters
        .iter()
        .map(|parameter| *parameter as f32)
        .collect()
}

/// Runs full-batch gradient descent. For each of the descending `levels`, returns the first step at
/// which the mean loss is at most that level, or `max_steps` if it never is.
pub fn steps_to_levels(
    start: &ReluNetwork,
    examples: Examples<'_, f32>,
    step_size: f32,
    levels: &[f64],
    max_steps: u64,
) -> Vec<u64> {
    let network = shape(&start.widths);
    let mut parameters = to_f32(&start.parameters);
    let mut gradient = vec![0.0; parameters.len()];
    let mut workspace = Workspace::default();

    let mut steps = Vec::new();
    for step in 0..max_steps {
        network.forward(&parameters, examples.inputs, &mut workspace);
        let loss = examples.mean_loss(&mut workspace);
        let reached = levels[steps.len()..]
            .iter()
            .take_while(|level| loss <= **level);
        steps.extend(reached.map(|_| step));
        if steps.len() == levels.len() || loss.is_nan() {
            break;
        }

        let scale = 1.0 / examples.rows() as f32;
        workspace.set_loss_gradient(examples.targets, network.outputs(), scale);
        gradient.fill(0.0);
        network.backward(&parameters, examples.inputs, &mut workspace, &mut gradient);
        descend(step_size, &mut parameters, &gradient);
    }

    steps.resize(levels.len(), max_steps);
    steps
}

/// Runs SGD on batches of 32, drawn with replacement. Checks the mean loss on the `evaluation`
/// examples every five steps, and returns the first step at which it is at most `level`, or
/// `max_steps`.
pub fn steps_on_batches(
    start: &ReluNetwork,
    [examples, evaluation]: [Examples<'_, f32>; 2],
    step_size: f32,
    level: f64,
    max_steps: u64,
    rng: &mut impl Rng,
) -> u64 {
    let network = shape(&start.widths);
    let mut parameters = to_f32(&start.parameters);
    let batches = Batches::with_replacement(examples.rows(), 32);
    let mut training = Training::new(&network, examples, batches);
    let mut workspace = Workspace::default();

    for step in 0..max_steps {
        if step.is_multiple_of(5) {
            network.forward(&parameters, evaluation.inputs, &mut workspace);
            if evaluation.mean_loss(&mut workspace) <= level {
                return step;
            }
        }
        let gradient = training.gradient(&parameters, rng);
        descend(step_size, &mut parameters, gradient);
    }
    max_steps
}
