//! One-hidden-layer networks f(x) = Σ mₕ max(0, wₕ·x), whose weights w may be shared between tasks.

#![expect(clippy::inline_always, reason = "must be inlined into vectorised code")]

use harness_numerics::dense::solve_positive_definite;
use harness_numerics::kernels::{dot, squared_norm, vectorised_call};
use harness_numerics::normal::normal_vector;
use kit_nets::affine::{add_weights_gradient, affine};
use libm::sqrt;
use rand::Rng;

/// The number of hidden units per SIMD vector. The width is padded to a multiple of this with units
/// whose weights stay 0.
const LANES: usize = 8;

pub(crate) const STEP_SIZE: f32 = 0.2;

/// Inputs and their teacher's outputs.
#[derive(Clone, Debug)]
pub struct Examples {
    /// The row-major n × d inputs.
    pub inputs: Vec<f32>,
    /// The n targets.
    pub targets: Vec<f32>,
}

impl Examples {
    /// Labels `inputs` with the teacher network given by `units` and `readout`.
    pub fn new(inputs: &[f64], units: &[Vec<f64>], readout: &[f64]) -> Self {
        let teacher_output = |x: &[f64]| {
            let units = units.iter().map(|unit| dot(unit, x).max(0.0));
            units.zip(readout).map(|(z, m)| z * m).sum::<f64>() as f32
        };
        let width = units[0].len();
        Self {
            inputs: inputs.iter().map(|x| *x as f32).collect(),
            targets: inputs.chunks_exact(width).map(teacher_output).collect(),
        }
    }

    /// Returns the input dimension d.
    fn width(&self) -> usize {
        self.inputs.len() / self.targets.len()
    }

    /// Computes the pre-activations w·x for each sample and unit.
    fn pre_activations(&self, hidden: &[f32], out: &mut Vec<f32>) {
        let shape = (self.width(), hidden.len() / self.width());
        affine(&self.inputs, hidden, &[], shape, out);
    }

    /// Adds the mean squared error, and `weight` times its gradient, to `sums`. `pre_activations` is a buffer.
    pub(crate) fn add_loss(
        &self,
        hidden: &[f32],
        readout: &[f32],
        weight: f32,
        pre_activations: &mut Vec<f32>,
        sums: &mut Sums<'_>,
    ) {
        self.pre_activations(hidden, pre_activations);
        let mut errors = outputs(pre_activations, readout);
        let count = errors.len() as f32;
        for (error, target) in errors.iter_mut().zip(&self.targets) {
            *error -= target;
            *sums.loss += *error * *error / count;
            *error *= 2.0 * weight / count;
        }

        backward(pre_activations, &errors, readout, sums.readout_gradient);
        let shape = (self.width(), readout.len());
        add_weights_gradient(&self.inputs, pre_activations, shape, sums.hidden_gradient);
    }
}

/// Accumulators of a loss and its gradient.
pub(crate) struct Sums<'a> {
    pub(crate) loss: &'a mut f32,
    pub(crate) hidden_gradient: &'a mut [f32],
    pub(crate) readout_gradient: &'a mut [f32],
}

/// Draws small initial weights: a d × units hidden layer from N(0, 2g²/d), and two readouts from
/// N(0, 2g²/units).
pub fn random_weights(
    inputs: usize,
    units: usize,
    g: f64,
    rng: &mut impl Rng,
) -> (Vec<f32>, [Vec<f32>; 2]) {
    let hidden = random_layer(inputs, units, g * sqrt(2.0 / inputs as f64), rng);
    let readouts =
        std::array::from_fn(|_| random_layer(1, units, g * sqrt(2.0 / units as f64), rng));
    (hidden, readouts)
}

/// Draws a normal `rows` × `units` matrix, and pads each row with zeros to a multiple of [`LANES`].
fn random_layer(rows: usize, units: usize, deviation: f64, rng: &mut impl Rng) -> Vec<f32> {
    let mut layer = Vec::new();
    for row in normal_vector(rng, deviation, rows * units).chunks_exact(units) {
        layer.extend(row.iter().map(|weight| *weight as f32));
        layer.resize(layer.len().next_multiple_of(LANES), 0.0);
    }
    layer
}

/// Runs gradient descent on the sum of the tasks' mean squared errors, until their average is below
/// `tolerance`. Each task has its own readout m. `hidden` is w, of shape d × units.
pub fn train<const TASKS: usize>(
    hidden: &mut [f32],
    readouts: [&mut Vec<f32>; TASKS],
    tasks: [&Examples; TASKS],
    tolerance: f32,
) {
    train_weighted(hidden, readouts, tasks, [1.0; TASKS], tolerance);
}

/// Like [`train`], with each task's loss multiplied by its positive weight. The stopping rule is not
/// weighted, and the step limit grows so that every task can train as long as in [`train`].
pub fn train_weighted<const TASKS: usize>(
    hidden: &mut [f32],
    mut readouts: [&mut Vec<f32>; TASKS],
    tasks: [&Examples; TASKS],
    task_weights: [f32; TASKS],
    tolerance: f32,
) {
    const MAX_STEPS: f32 = 2000.0;
    let max_steps = (MAX_STEPS / task_weights.into_iter().fold(1.0, f32::min)) as usize;

    let mut pre_activations = Vec::new();
    let mut hidden_gradient = vec![0.0; hidden.len()];
    let mut gradients = readouts.each_ref().map(|readout| vec![0.0; readout.len()]);

    for _ in 0..max_steps {
        hidden_gradient.fill(0.0);
        let mut loss = 0.0;
        let weighted = tasks.iter().zip(task_weights);
        for (((task, weight), readout), gradient) in weighted.zip(&readouts).zip(&mut gradients) {
            gradient.fill(0.0);
            let sums = &mut Sums {
                loss: &mut loss,
                hidden_gradient: &mut hidden_gradient,
                readout_gradient: gradient,
            };
            task.add_loss(hidden, readout, weight, &mut pre_activations, sums);
        }
        if loss < tolerance * TASKS as f32 {
            break;
        }

        step(hidden, &hidden_gradient);
        for (readout, gradient) in readouts.iter_mut().zip(&gradients) {
            step(readout, gradient);
        }
    }
}

fn step(weights: &mut [f32], gradient: &[f32]) {
    for (weight, derivative) in weights.iter_mut().zip(gradient) {
        *weight -= STEP_SIZE * derivative;
    }
}

/// Returns f(x) for each sample, given its pre-activations.
fn outputs(pre_activations: &[f32], readout: &[f32]) -> Vec<f32> {
    let (readout, _) = readout.as_chunks::<LANES>();
    let (pre_activations, _) = pre_activations.as_chunks::<LANES>();

    // Keep partial sums, and add them outside the vectorised loop.
    let mut outputs = vec![[0.0; LANES]; pre_activations.len() / readout.len()];
    vectorised_call(
        #[inline(always)]
        || {
            for (units, output) in pre_activations
                .chunks_exact(readout.len())
                .zip(&mut outputs)
            {
                let mut sums = [0.0; LANES];
                for (z, m) in units.iter().zip(readout) {
                    sums = std::array::from_fn(|l| sums[l] + m[l] * relu(z[l]));
                }
                *output = sums;
            }
        },
    );
    outputs.iter().map(|sums| sums.iter().sum()).collect()
}

/// Backpropagates the output gradient `errors`. Adds the readout's gradient to `gradient`, and
/// overwrites the pre-activations with their gradient.
fn backward(pre_activations: &mut [f32], errors: &[f32], readout: &[f32], gradient: &mut [f32]) {
    vectorised_call(
        #[inline(always)]
        || {
            for (row, error) in pre_activations.chunks_exact_mut(readout.len()).zip(errors) {
                let units = row.iter_mut().zip(readout).zip(&mut *gradient);
                for ((z, m), gradient) in units {
                    *gradient += error * relu(*z);
                    *z = if *z > 0.0 { error * m } else { 0.0 };
                }
            }
        },
    );
}

/// Returns max(0, z) in one instruction.
#[inline(always)]
fn relu(z: f32) -> f32 {
    if z > 0.0 { z } else { 0.0 }
}

/// Fits the readout on a fixed hidden layer by least squares, with a ridge of 10⁻⁶.
pub fn fitted_readout(hidden: &[f32], examples: &Examples) -> Vec<f32> {
    let mut pre_activations = Vec::new();
    examples.pre_activations(hidden, &mut pre_activations);
    let values: Vec<f64> = pre_activations
        .iter()
        .map(|z| f64::from(z.max(0.0)))
        .collect();
    let (n, units) = (examples.targets.len(), hidden.len() / examples.width());

    // Solve the dual problem, which has one factor per sample.
    let rows = || values.chunks_exact(units);
    let mut gram: Vec<f64> = rows().flat_map(|x| rows().map(|y| dot(x, y))).collect();
    for diagonal in gram.iter_mut().step_by(n + 1) {
        *diagonal += 1e-6;
    }
    let mut factors: Vec<f64> = examples.targets.iter().map(|y| f64::from(*y)).collect();
    solve_positive_definite(&gram, &mut factors);

    (0..units)
        .map(|unit| {
            let terms = rows().zip(&factors).map(|(row, factor)| row[unit] * factor);
            terms.sum::<f64>() as f32
        })
        .collect()
}

/// Returns the mean squared error divided by the variance of the targets.
pub fn relative_error(hidden: &[f32], readout: &[f32], examples: &Examples) -> f64 {
    let mut pre_activations = Vec::new();
    examples.pre_activations(hidden, &mut pre_activations);
    let targets: Vec<f64> = examples.targets.iter().map(|y| f64::from(*y)).collect();
    let outputs = outputs(&pre_activations, readout);

    let mean = targets.iter().sum::<f64>() / targets.len() as f64;
    let errors = outputs.iter().zip(&targets).map(|(f, y)| f64::from(*f) - y);
    let centred: Vec<f64> = targets.iter().map(|y| y - mean).collect();
    squared_norm(&errors.collect::<Vec<_>>()) / squared_norm(&centred)
}
