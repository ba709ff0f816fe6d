//! Networks f(x) = Σ mₕ max(0, wₕ·x) with one hidden layer, of which tasks may share the w.

#![expect(clippy::inline_always, reason = "must be inlined into vectorised code")]

use harness_numerics::dense::solve_positive_definite;
use harness_numerics::kernels::{dot, squared_norm, vectorised_call};
use harness_numerics::normal::paired;
use kit_nets::affine::{add_weights_gradient, affine};
use libm::sqrt;
use rand::Rng;

/// Hidden units that one vector instruction works on: their number is rounded up to a multiple,
/// with units whose weights stay 0.
const LANES: usize = 8;

/// Inputs, a row for each sample, and what a teacher says to them.
#[derive(Clone, Debug)]
pub struct Examples {
    /// n × d numbers.
    pub inputs: Vec<f32>,
    /// n numbers.
    pub targets: Vec<f32>,
}

impl Examples {
    /// The answers of a teacher, whose units are rows.
    pub fn new(inputs: &[f64], units: &[Vec<f64>], readout: &[f64]) -> Self {
        let answer = |x: &[f64]| {
            let units = units.iter().map(|unit| dot(unit, x).max(0.0));
            units.zip(readout).map(|(z, m)| z * m).sum::<f64>() as f32
        };
        let width = units[0].len();
        Self {
            inputs: inputs.iter().map(|x| *x as f32).collect(),
            targets: inputs.chunks_exact(width).map(answer).collect(),
        }
    }

    /// d.
    fn width(&self) -> usize {
        self.inputs.len() / self.targets.len()
    }

    /// w·x for each sample and unit.
    fn arguments(&self, hidden: &[f32], out: &mut Vec<f32>) {
        let shape = (self.width(), hidden.len() / self.width());
        affine(&self.inputs, hidden, &[], shape, out);
    }
}

/// Small random weights: N(0, 2g²/d) in a layer of d × units and N(0, 2g²/units) in two readouts.
pub fn random_weights(
    inputs: usize,
    units: usize,
    g: f64,
    rng: &mut impl Rng,
) -> (Vec<f32>, [Vec<f32>; 2]) {
    let columns = units.next_multiple_of(LANES);
    let mut layer = |rows: usize, width: usize| {
        let weights = paired(rng, g * sqrt(2.0 / width as f64), rows * units);
        let rows = weights.chunks_exact(units).flat_map(|row| {
            let weights = row.iter().map(|weight| *weight as f32);
            weights.chain(std::iter::repeat_n(0.0, columns - units))
        });
        rows.collect()
    };
    let hidden = layer(inputs, inputs);
    (hidden, [layer(1, units), layer(1, units)])
}

/// Gradient descent on the sum of the tasks' mean squared errors, until it is below `tolerance` for
/// each of them. Every task has a readout m of its own; `hidden` is w, d × units.
pub fn train<const TASKS: usize>(
    hidden: &mut [f32],
    mut readouts: [&mut Vec<f32>; TASKS],
    tasks: [&Examples; TASKS],
    tolerance: f32,
) {
    const STEP_SIZE: f32 = 0.2;
    const MOST_STEPS: usize = 2000;
    let mut arguments = Vec::new();
    let mut hidden_gradient = vec![0.0; hidden.len()];
    let mut gradients = readouts.each_ref().map(|readout| vec![0.0; readout.len()]);
    for _ in 0..MOST_STEPS {
        hidden_gradient.fill(0.0);
        let mut loss = 0.0;
        for ((task, readout), gradient) in tasks.iter().zip(&readouts).zip(&mut gradients) {
            task.arguments(hidden, &mut arguments);
            let mut errors = outputs(&arguments, readout);
            let count = errors.len() as f32;
            for (error, target) in errors.iter_mut().zip(&task.targets) {
                *error -= target;
                loss += *error * *error / count;
                *error *= 2.0 / count;
            }
            gradient.fill(0.0);
            pull_back(&mut arguments, &errors, readout, gradient);
            let shape = (task.width(), readout.len());
            add_weights_gradient(&task.inputs, &arguments, shape, &mut hidden_gradient);
        }
        if loss < tolerance * TASKS as f32 {
            break;
        }
        let step = |weights: &mut [f32], gradient: &[f32]| {
            for (weight, slope) in weights.iter_mut().zip(gradient) {
                *weight -= STEP_SIZE * slope;
            }
        };
        step(hidden, &hidden_gradient);
        for (readout, gradient) in readouts.iter_mut().zip(&gradients) {
            step(readout, gradient);
        }
    }
}

/// f(x) of each sample, from the arguments of its units.
fn outputs(arguments: &[f32], readout: &[f32]) -> Vec<f32> {
    let (readout, _) = readout.as_chunks::<LANES>();
    let (arguments, _) = arguments.as_chunks::<LANES>();
    // In parts, which are added up outside of the vectorised loop.
    let mut outputs = vec![[0.0; LANES]; arguments.len() / readout.len()];
    vectorised_call(
        #[inline(always)]
        || {
            for (units, output) in arguments.chunks_exact(readout.len()).zip(&mut outputs) {
                let mut sums = [0.0; LANES];
                for (z, m) in units.iter().zip(readout) {
                    sums = std::array::from_fn(|l| sums[l] + m[l] * positive(z[l]));
                }
                *output = sums;
            }
        },
    );
    outputs.iter().map(|sums| sums.iter().sum()).collect()
}

/// From the slopes of the loss in the outputs to those in the readout, which are added up, and to
/// those in the units' arguments, which take these arguments' place.
fn pull_back(arguments: &mut [f32], errors: &[f32], readout: &[f32], gradient: &mut [f32]) {
    vectorised_call(
        #[inline(always)]
        || {
            for (row, error) in arguments.chunks_exact_mut(readout.len()).zip(errors) {
                let units = row.iter_mut().zip(readout).zip(&mut *gradient);
                for ((z, m), gradient) in units {
                    *gradient += error * positive(*z);
                    *z = if *z > 0.0 { error * m } else { 0.0 };
                }
            }
        },
    );
}

/// max(0, z) in one instruction.
#[inline(always)]
fn positive(z: f32) -> f32 {
    if z > 0.0 { z } else { 0.0 }
}

/// The readout of least squares on units that stay as they are, with a ridge of 10⁻⁶.
pub fn fitted_readout(hidden: &[f32], examples: &Examples) -> Vec<f32> {
    let mut arguments = Vec::new();
    examples.arguments(hidden, &mut arguments);
    let values: Vec<f64> = arguments.iter().map(|z| f64::from(z.max(0.0))).collect();
    let (n, units) = (examples.targets.len(), hidden.len() / examples.width());
    let rows = || values.chunks_exact(units);
    let gram = rows().flat_map(|x| rows().map(|y| dot(x, y)));
    let mut gram: Vec<f64> = gram.collect();
    for diagonal in gram.iter_mut().step_by(n + 1) {
        *diagonal += 1e-6;
    }
    let mut factors: Vec<f64> = examples.targets.iter().map(|y| f64::from(*y)).collect();
    solve_positive_definite(&gram, &mut factors);
    let weight = |unit: usize| {
        let terms = rows().zip(&factors).map(|(row, factor)| row[unit] * factor);
        terms.sum::<f64>() as f32
    };
    (0..units).map(weight).collect()
}

/// The mean squared error over the variance of the targets.
pub fn relative_error(hidden: &[f32], readout: &[f32], examples: &Examples) -> f64 {
    let mut arguments = Vec::new();
    examples.arguments(hidden, &mut arguments);
    let targets: Vec<f64> = examples.targets.iter().map(|y| f64::from(*y)).collect();
    let outputs = outputs(&arguments, readout);
    let mean = targets.iter().sum::<f64>() / targets.len() as f64;
    let errors = outputs.iter().zip(&targets).map(|(f, y)| f64::from(*f) - y);
    let spread: Vec<f64> = targets.iter().map(|y| y - mean).collect();
    squared_norm(&errors.collect::<Vec<_>>()) / squared_norm(&spread)
}
