//! The training that the paper describes: epochs of SGD on all parameters, over a fixed training set.

use harness_cell::CellError;
use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::shuffle;
use rand::Rng;

use crate::layer::{Layer, Problem};
use crate::script::BATCH;
use crate::training::{Family, Gradients, MATRIX, MIN_PARAMETER, Optimiser};

/// The learning rate of Section 5.1.
pub const STEP_SIZE: f32 = 0.01;

/// The indices of a batch's examples. The paper gives no batch size, so it is that of the authors' script.
pub type Batch = [usize; BATCH];

/// The update of the parameters.
#[derive(Clone, Copy, Debug)]
pub enum Update {
    /// SGD with the paper's [`STEP_SIZE`].
    Sgd,
    /// Adam, with step sizes for the matrices and for the vectors that decay linearly to 0.
    Adam([f64; 2]),
}

/// Returns the batches of `epochs` shuffled passes over `count` examples, without incomplete batches.
pub fn batches(count: usize, epochs: usize, rng: &mut impl Rng) -> Vec<Batch> {
    let mut order: Vec<usize> = (0..count).collect();
    let mut batches = Vec::new();
    for _ in 0..epochs {
        shuffle(rng, &mut order);
        batches.extend_from_slice(order.as_chunks().0);
    }
    batches
}

/// Returns a batch's rows of a table with `width` columns.
pub fn select(table: &[f32], width: usize, batch: &Batch) -> Vec<f32> {
    batch.map(|row| &table[row * width..][..width]).concat()
}

/// Trains `depth` layers initialised to `start`. `find` computes the gradients on a batch.
pub fn train(
    problem: &Problem<f32>,
    start: &Layer<f32>,
    depth: usize,
    update: Update,
    batches: &[Batch],
    find: impl Fn(&mut Gradients<f32>, &[Layer<f32>], &Batch) -> Result<(), CellError>,
) -> Result<Vec<Layer<f32>>, CellError> {
    let mut layers = vec![start.clone(); depth];
    let mut gradients = Gradients::new(problem, &layers, &vec![0.0; BATCH * problem.rows]);
    let mut adam = match update {
        Update::Sgd => None,
        Update::Adam(step_sizes) => Some(Optimiser::new(start, depth, step_sizes)),
    };

    for (step, batch) in batches.iter().enumerate() {
        find(&mut gradients, &layers, batch)?;
        let pairs = layers.iter_mut().zip(&mut gradients.layers);
        if let Some(adam) = &mut adam {
            adam.begin(1.0 - step as f32 / batches.len() as f32);
            for (index, (layer, gradient)) in pairs.enumerate() {
                adam.update_layer(problem, Family::Free, index, layer, gradient);
            }
        } else {
            pairs.for_each(|(layer, gradient)| descend(layer, gradient));
        }

        // A network that has diverged cannot recover.
        if !layers[0].b1[0].is_finite() {
            break;
        }
    }
    Ok(layers)
}

/// Takes a step of SGD, and keeps the thresholds and penalties positive, as equation 10 requires.
fn descend(layer: &mut Layer<f32>, gradient: &mut Layer<f32>) {
    let parts = layer.parts().into_iter().zip(gradient.parts());
    for (group, (parameters, gradient)) in parts.enumerate() {
        vectorised_call(
            #[inline(always)]
            || {
                for (parameter, gradient) in parameters.iter_mut().zip(&*gradient) {
                    *parameter -= STEP_SIZE * gradient;
                }
            },
        );
        if group != MATRIX {
            for parameter in parameters {
                *parameter = parameter.clamp(MIN_PARAMETER as f32, f32::INFINITY);
            }
        }
    }
}
