//! The paper's four-layer convolutional network on MNIST, trained as in the authors' `models/mnist_4.py`.

use harness_cell::ranges::BoundedInt;
use harness_cell::{CellContext, CellError, CellResult, End, Experiment, Outcome};
use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::shuffle;
use kit_optimisers::{Adam, Betas};
use kit_vision::{Batch, Images, Layer, Sequential};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use crate::chain::Chain;
use crate::random_layers::Bases;
use crate::strided::{Strided, autolip, greedy_seqlip, searchless};

const BATCH: usize = 256;
/// The kernel sides of the hidden layers.
const KERNELS: [usize; 3] = [5, 3, 3];
const STRIDE: usize = 2;
/// The side of the smallest image that the kernels fit.
const SMALLEST_SIDE: usize = 17;

/// Creates the network. The authors' last convolution covers its whole input, so it is a dense layer.
fn network(images: &Images<'_>, channels: usize) -> Sequential {
    let mut layers = Vec::new();
    for (index, kernel) in KERNELS.into_iter().enumerate() {
        let convolution = Layer::Convolution {
            channels: channels << index,
            kernel,
            stride: STRIDE,
            padding: 0,
        };
        layers.extend([convolution, Layer::Relu]);
    }
    layers.push(Layer::Dense(images.classes()));
    Sequential::new(images.shape(), &layers)
}

/// Returns the linear parts of the network's layers.
fn linear_maps(model: &Sequential, parameters: &[f32], mut shape: [usize; 3]) -> Vec<Strided> {
    let weights = |index: usize| &parameters[model.weights(2 * index)];
    let mut maps = Vec::new();
    for (index, kernel) in KERNELS.into_iter().enumerate() {
        maps.push(Strided::new(
            weights(index),
            shape[0],
            shape[1],
            kernel,
            STRIDE,
        ));
        shape = model.shape(2 * index);
    }

    // The dense layer is a 1 × 1 convolution of a single pixel.
    maps.push(Strided::new(
        weights(KERNELS.len()),
        shape.iter().product(),
        1,
        1,
        1,
    ));
    maps
}

/// Returns Adam's step size after some epochs. The script calls `StepLR` after each epoch, which in the PyTorch of 2018
/// delays the schedule by one epoch.
fn step_size(epochs: u64) -> f64 {
    (0..epochs.saturating_sub(1) / 10).fold(1e-3, |step_size, _| 0.1 * step_size)
}

/// The state of training between epochs.
#[derive(Serialize, Deserialize)]
struct Training {
    parameters: Vec<f32>,
    moments: (Vec<f32>, Vec<f32>),
    epochs: u64,
    rng: ChaCha8Rng,
}

impl Training {
    fn epoch(&mut self, model: &mut Sequential, images: &Images<'_>) -> Option<End> {
        let steps = self.epochs * images.rows().div_ceil(BATCH) as u64;
        let mut adam = Adam::new(0, step_size(self.epochs), Betas::DEFAULT, 1e-8)
            .resumed(steps, std::mem::take(&mut self.moments));
        let mut order: Vec<u32> = (0..images.rows() as u32).collect();
        shuffle(&mut self.rng, &mut order);

        let mut batch = Batch::default();
        let mut gradient = vec![0.0; model.parameters()];
        for rows in order.chunks(BATCH) {
            images.gather(rows, &mut batch);
            let loss = model.gradient(&self.parameters, &batch, &mut gradient);
            if loss.is_nan() {
                return Some(End::Diverged);
            }
            adam.begin();
            vectorised_call(
                #[inline(always)]
                || adam.update(0, &mut self.parameters, &gradient),
            );
        }

        self.moments = (adam.first, adam.second);
        self.epochs += 1;
        None
    }
}

/// AutoLip, greedy SeqLip and the search-free bound of the trained network.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct MnistNetwork {
    /// The channels of the first layer. Each further hidden layer doubles them.
    channels: BoundedInt<1, 128>,
    /// The number of singular values per layer that SeqLip keeps.
    kept_values: BoundedInt<1, 1024>,
    /// The singular vectors that SeqLip uses. The other bounds do not use any.
    bases: Bases,
}

impl Experiment for MnistNetwork {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let [training, test] = match Images::of(cell.dataset("mnist")?) {
            Ok(images) if images.shape()[1] >= SMALLEST_SIDE => images.normalised(0.5, 0.5).split(),
            Ok(_) => {
                let reason = format!(
                    "the network needs images of at least {SMALLEST_SIDE} × {SMALLEST_SIDE} pixels"
                );
                return Ok(Outcome::Skipped { reason });
            }
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };

        let mut model = network(&training, self.channels.size());
        let architecture = model.clone();
        let maps =
            |state: &Training| linear_maps(&architecture, &state.parameters, training.shape());
        let mut weights = cell.stream("weights")?;
        let mut search = cell.stream("search")?;
        let zeros = vec![0.0; model.parameters()];
        let mut state = Training {
            parameters: model.initial(&mut weights),
            moments: (zeros.clone(), zeros),
            epochs: 0,
            rng: cell.stream("data")?,
        };

        let outcome = cell.run_steps_resumable(
            &mut state,
            |state| state.epoch(&mut model, &training),
            |state, _| [("autolip", autolip(&mut maps(state), &mut search.clone()))],
        )?;
        if outcome != Outcome::Done {
            return Ok(outcome);
        }

        cell.scalar(
            "accuracy",
            model.evaluate(&state.parameters, &test).accuracy,
        )?;
        self.record_bounds(cell, maps(&state), &mut search)?;
        Ok(Outcome::Done)
    }
}

impl MnistNetwork {
    /// Records the greedy estimate at the chosen rank and at half of it, the estimate without a
    /// search, and the largest residual of the layers' truncated decompositions.
    fn record_bounds(
        &self,
        cell: &CellContext<'_>,
        mut layers: Vec<Strided>,
        rng: &mut ChaCha8Rng,
    ) -> Result<(), CellError> {
        let rank = self.kept_values.size();
        let mut decompositions = Vec::new();
        let mut residual = 0.0_f64;
        for layer in &mut layers {
            cell.check_stop()?;
            let (svd, error) = layer.truncated_svd(rank, rng);
            decompositions.push(svd);
            residual = residual.max(error);
        }
        let chain = self.bases.apply_to(Chain {
            layers: decompositions,
        });

        let seqlip = greedy_seqlip(&layers, &chain);
        cell.check_stop()?;
        let half_rank = greedy_seqlip(&layers, &chain.truncated(rank.div_ceil(2)));
        let searchless = searchless(&mut layers, rng);

        cell.scalars(&[
            ("seqlip", seqlip),
            ("gain", chain.autolip() / seqlip),
            ("half-rank-seqlip", half_rank),
            ("searchless", searchless),
            ("searchless-over-seqlip", searchless / seqlip),
            ("residual", residual),
        ])
    }
}

#[cfg(test)]
mod tests {
    use harness_cell::Dataset;
    use rand::SeedableRng;

    use super::*;
    use crate::convolution::Linear;
    use crate::strided::Block;

    /// With positive weights and pixels and without biases, every unit is active and the network is linear.
    #[test]
    fn the_linear_maps_multiply_to_the_network() {
        let mut values: Vec<f64> = (0..7 * 785).map(|k| f64::from(k % 13)).collect();
        values
            .iter_mut()
            .skip(784)
            .step_by(785)
            .for_each(|label| *label = 9.0);
        let data = Dataset {
            name: "stripes".into(),
            rows: 7,
            columns: 785,
            values,
        };
        let images = Images::of(&data).expect("square images");
        assert_eq!(
            network(&images, 32).parameters(),
            832 + 18_496 + 73_856 + 5_130
        );

        let mut model = network(&images, 2);
        let mut parameters = model.initial(&mut ChaCha8Rng::seed_from_u64(1));
        for weight in &mut parameters {
            *weight = weight.abs();
        }
        for layer in [0, 2, 4, 6] {
            parameters[model.biases(layer)].fill(0.0);
        }
        let (mut maps, mut ours) = (linear_maps(&model, &parameters, images.shape()), [0.0; 10]);
        Block::new(&mut maps).apply(data.features(0), &mut ours);
        let mut batch = Batch::default();
        images.gather(&[0], &mut batch);
        for (logit, ours) in model.forward(&parameters, &batch.inputs).iter().zip(ours) {
            assert!((f64::from(logit[0]) / ours - 1.0).abs() < 1e-5);
        }
    }
}
