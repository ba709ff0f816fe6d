//! Experiments that train networks on digits and prune their units.

use harness_cell::ranges::{BoundedInt, NonNegative, Positive};
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::order::nan_first;
use harness_numerics::random::uniform_below;
use harness_numerics::statistics::median;
use kit_nets::Workspace;
use kit_tables::Labelled;
use kit_training::{Examples, digits};
use rand_chacha::ChaCha8Rng;
use serde::Deserialize;

use crate::noise::{Factors, UnitNoise, WeightNoise};
use crate::posterior::Posterior;
use crate::pruning::{
    Small as PrunedNetwork, connected, multiply_adds, relu_network, removed_fraction, scores,
    separation, strongest, strongest_by_layer, widths,
};
use crate::training::Task;

const TRAINING_IMAGES: usize = 1200;

/// The placement of noise during training.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum NoisePlacement {
    None,
    Units,
    Weights,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Labels {
    Correct,
    Random,
}

/// A set-up that trains a network of random shape. The fields are axes.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct TrainingSetup {
    least_width: BoundedInt<2, 1000>,
    most_width: BoundedInt<2, 1000>,
    steps: BoundedInt<2, 1_000_000>,
    images: BoundedInt<16, 1200>,
    labels: Labels,
    noise: NoisePlacement,
    /// The weight κ of the KL divergence.
    divergence_weight: NonNegative,
    noise_rate: Positive,
    /// The width −a of the prior's support.
    prior_width: Positive,
}

pub(crate) struct TrainedNetwork {
    task: Task,
    test_images: Labelled,
    /// The initial weights.
    start: Vec<f64>,
    /// The trained weights, with the mean factors folded in.
    weights: Vec<f64>,
    /// The units' signal-to-noise ratios or, without unit noise, their scores divided by the median
    /// score.
    strengths: Vec<f64>,
    /// The units that the method keeps.
    is_kept: Vec<bool>,
}

impl Shared for TrainingSetup {
    const STREAMS: &'static [&'static str] = &["images", "shape", "start", "batches", "noise"];

    type Made = TrainedNetwork;

    fn validate(&self) -> Result<(), AxisError> {
        if self.least_width > self.most_width {
            return Err(AxisError::invalid(
                "least-width",
                "must be at most `most-width`",
            ));
        }
        Ok(())
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<TrainedNetwork, CellError> {
        let [images, test_images] = self.split_images(setup)?;
        let network = relu_network(&self.widths(&mut setup.stream("shape")?));
        let start = network.normal(2.0, &mut setup.stream("start")?);
        let task = Task {
            network,
            images,
            steps: self.steps.get(),
        };

        let network = &task.network;
        let mut weights = start.clone();
        let mut rng = [setup.stream("batches")?, setup.stream("noise")?];
        let divergence_weight = *self.divergence_weight / task.images.rows() as f64;
        let (strengths, is_kept): (Vec<f64>, Vec<bool>) = match self.noise {
            NoisePlacement::None => {
                let mut factors = Factors::ones(network);
                task.train(&mut weights, &mut factors, 1..=task.steps, &mut rng);
                (
                    relative_scores(&task, &weights),
                    vec![true; factors.values.len()],
                )
            }
            NoisePlacement::Units => {
                let low = -*self.prior_width;
                let mut noise = UnitNoise::new(network, low, divergence_weight, *self.noise_rate);
                task.train(&mut weights, &mut noise, 1..=task.steps, &mut rng);
                let ratios = noise.posteriors().map(Posterior::signal_to_noise).collect();
                (ratios, noise.finish(&mut weights))
            }
            NoisePlacement::Weights => {
                let mut noise = WeightNoise::new(network, divergence_weight, *self.noise_rate);
                task.train(&mut weights, &mut noise, 1..=task.steps, &mut rng);
                noise.remove_noisy(&mut weights);
                (
                    relative_scores(&task, &weights),
                    connected(network, &weights),
                )
            }
        };

        Ok(TrainedNetwork {
            task,
            test_images,
            start,
            weights,
            strengths,
            is_kept,
        })
    }

    fn bytes(trained: &TrainedNetwork) -> usize {
        let images = trained.task.images.inputs.len() + trained.test_images.inputs.len();
        8 * (images + 2 * trained.weights.len())
    }
}

/// Returns the units' importance scores, divided by their median.
fn relative_scores(task: &Task, weights: &[f64]) -> Vec<f64> {
    let scores = scores(&task.network, weights, &task.images);
    let median_score = median(&scores);
    scores.iter().map(|score| score / median_score).collect()
}

impl TrainingSetup {
    /// Returns the training and test images.
    fn split_images(&self, setup: &Setup<'_, '_>) -> Result<[Labelled; 2], CellError> {
        let data = setup.dataset("digits")?;
        let [images, test_images] = digits(data, TRAINING_IMAGES, &mut setup.stream("images")?);
        let mut images = images.select(&(0..self.images.get() as u32).collect::<Vec<_>>());

        if self.labels == Labels::Random {
            let mut rng = setup.substream("images", "labels")?;
            let classes = (0..data.rows).map(|row| data.label(row) as u32 + 1).max();
            images
                .classes
                .fill_with(|| uniform_below(&mut rng, classes.unwrap_or(1)));
        }
        Ok([images, test_images])
    }

    /// Draws the widths of a network with one to three hidden layers.
    fn widths(&self, rng: &mut ChaCha8Rng) -> Vec<usize> {
        let choices = self.most_width.get() - self.least_width.get() + 1;
        let h = self.least_width.size() + uniform_below(rng, choices as u32) as usize;
        match uniform_below(rng, 3) {
            0 => vec![64, 3 * h / 2, 10],
            1 => vec![64, h, h / 2, 10],
            _ => vec![64, h, h / 2, h / 2, 10],
        }
    }
}

impl TrainedNetwork {
    fn outputs(&self, weights: &[f64], images: &Labelled) -> Workspace<f64> {
        let mut workspace = Workspace::default();
        self.task
            .network
            .forward(weights, &images.inputs, &mut workspace);
        workspace
    }

    fn accuracy(&self, weights: &[f64], images: &Labelled) -> f64 {
        Examples::from(images).accuracy(&self.outputs(weights, images))
    }

    /// Trains from the same initial weights for the first half of the steps, without noise.
    fn half_trained(&self, rng: &mut [ChaCha8Rng; 2]) -> Vec<f64> {
        let mut weights = self.start.clone();
        let mut factors = Factors::ones(&self.task.network);
        self.task
            .train(&mut weights, &mut factors, 1..=self.task.steps / 2, rng);
        weights
    }

    /// Trains for the second half of the steps, without the pruned units.
    fn fine_tune(&self, weights: &mut [f64], is_kept: &[bool], rng: &mut [ChaCha8Rng; 2]) {
        let mut factors = Factors::of_kept(&self.task.network, is_kept);
        let steps = self.task.steps / 2 + 1..=self.task.steps;
        self.task.train(weights, &mut factors, steps, rng);
    }

    /// Trains a network of the pruned shape from a fresh initialisation.
    fn train_from_scratch(
        &self,
        start_rng: &mut ChaCha8Rng,
        rng: &mut [ChaCha8Rng; 2],
    ) -> Vec<f64> {
        let network = &self.task.network;
        let mut weights = network.normal(2.0, start_rng);
        let counts = widths(network, &self.is_kept);
        for (layer, ranges) in network.parameter_ranges().iter().enumerate() {
            // Scale the initial variance to the number of remaining inputs.
            let inputs = network.shape(layer).0 as f64 / counts[layer].max(1) as f64;
            for weight in &mut weights[ranges.weights.clone()] {
                *weight *= inputs.sqrt();
            }
        }

        let mut factors = Factors::of_kept(network, &self.is_kept);
        self.task
            .train(&mut weights, &mut factors, 1..=self.task.steps, rng);
        weights
    }

    /// Returns the widths for the largest uniform fraction of units per layer that needs no more
    /// multiplications than the method's pruned network.
    fn uniform_widths(&self) -> Vec<usize> {
        let network = &self.task.network;
        let max = multiply_adds(&widths(network, &self.is_kept));
        let full_widths = self.task.widths();

        for per_mille in (0..=1000).rev() {
            let mut counts: Vec<usize> = full_widths
                .iter()
                .map(|width| (width * per_mille + 500) / 1000)
                .collect();
            counts[full_widths.len() - 1] = network.outputs();
            if multiply_adds(&counts) <= max {
                return counts;
            }
        }
        vec![0; full_widths.len()]
    }
}

/// The pruning method.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Pruning {
    /// Removes the units that the method selects.
    Own,
    /// Removes the weakest 40 % of the units.
    Weakest,
    /// Trains without noise for half of the steps, removes as many lowest-scoring units per layer
    /// as the method does, and fine-tunes for the other half.
    Scores,
    /// Like `Scores`, without fine-tuning.
    ScoresUntuned,
    /// Like `Scores`, with the same fraction in every layer and the same number of multiplications.
    EqualShares,
    /// Trains a network of the pruned shape from a fresh initialisation.
    FromScratch,
}

/// Measures the size and accuracy of the pruned network.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct PruningResults {
    pruning: Pruning,
}

impl Pruning {
    /// Returns the weights before any unit is removed, and the units to keep.
    fn select(
        self,
        cell: &CellContext<'_>,
        trained: &TrainedNetwork,
    ) -> Result<(Vec<f64>, Vec<bool>), CellError> {
        let Task {
            network, images, ..
        } = &trained.task;
        let mut rng = [cell.stream("batches")?, cell.stream("noise")?];
        let mut weights = trained.weights.clone();
        let mut is_kept = trained.is_kept.clone();

        match self {
            Self::Own => {}
            Self::Weakest => is_kept = strongest(&trained.strengths, is_kept.len() * 3 / 5),
            Self::FromScratch => {
                let mut start_rng = cell.substream("start", "small")?;
                weights = trained.train_from_scratch(&mut start_rng, &mut rng);
            }
            Self::Scores | Self::ScoresUntuned | Self::EqualShares => {
                weights = trained.half_trained(&mut rng);
                let counts = match self {
                    Self::EqualShares => trained.uniform_widths(),
                    _ => widths(network, &is_kept),
                };
                is_kept = strongest_by_layer(network, &scores(network, &weights, images), &counts);
                if self != Self::ScoresUntuned {
                    trained.fine_tune(&mut weights, &is_kept, &mut rng);
                }
            }
        }
        Ok((weights, is_kept))
    }
}

impl Experiment for PruningResults {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let trained = cell.shared::<TrainingSetup>()?;
        let Task {
            network, images, ..
        } = &trained.task;
        let (mut weights, is_kept) = self.pruning.select(cell, &trained)?;

        let unpruned_accuracy = trained.accuracy(&weights, &trained.test_images);
        Factors::of_kept(network, &is_kept).scale(&mut weights);
        let accuracy = trained.accuracy(&weights, &trained.test_images);

        let full_multiply_adds = multiply_adds(&trained.task.widths());
        let factor = full_multiply_adds / multiply_adds(&widths(network, &is_kept));
        let pruned = PrunedNetwork::of(network, &weights, &is_kept);
        let nonzero = pruned
            .network
            .parameter_ranges()
            .iter()
            .flat_map(|ranges| &pruned.weights[ranges.weights.clone()])
            .filter(|weight| **weight != 0.0);
        let sparsity = full_multiply_adds / nonzero.count().max(1) as f64;

        let workspace = trained.outputs(&weights, &trained.test_images);
        let pruned_outputs = pruned.outputs(&trained.test_images);
        let pairs = workspace.outputs().iter().zip(&pruned_outputs);
        let difference = pairs.fold(0.0, |max: f64, (x, y)| max.max((x - y).abs()));

        cell.scalars(&[
            ("accuracy", accuracy),
            ("change", accuracy - unpruned_accuracy),
            ("training-accuracy", trained.accuracy(&weights, images)),
            ("removed", removed_fraction(&is_kept)),
            (
                "hidden-removed",
                removed_fraction(&is_kept[network.inputs()..]),
            ),
            // The factor by which pruning reduces the multiplications.
            ("factor", factor),
            ("factor-over-sparsity", factor / sparsity),
            ("separation", separation(&trained.strengths)),
            // The largest difference between the outputs with masked and with removed units.
            ("difference", difference),
        ])?;
        Ok(Outcome::Done)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum FineTuning {
    /// Removes the globally weakest units after training.
    Untuned,
    /// Removes the same fraction from each layer halfway through training without noise.
    Tuned,
}

/// Records the accuracy as more units are removed. The steps are percentages of all units.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct RemovalCurve {
    tuning: FineTuning,
}

impl Experiment for RemovalCurve {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let trained = cell.shared::<TrainingSetup>()?;
        let Task {
            network, images, ..
        } = &trained.task;
        let mut rng = [cell.stream("batches")?, cell.stream("noise")?];

        let (weights, scores) = match self.tuning {
            FineTuning::Untuned => (trained.weights.clone(), trained.strengths.clone()),
            FineTuning::Tuned => {
                let weights = trained.half_trained(&mut rng);
                let scores = scores(network, &weights, images);
                (weights, scores)
            }
        };
        let full_widths = trained.task.widths();
        let mut sorted = scores.clone();
        sorted.sort_by(nan_first);

        for percent in cell.checkpoints() {
            let removed = |count: usize| count * *percent as usize / 100;
            let mut weights = weights.clone();
            let is_kept = if self.tuning == FineTuning::Tuned {
                let counts: Vec<usize> = full_widths
                    .iter()
                    .map(|width| width - removed(*width))
                    .collect();
                let is_kept = strongest_by_layer(network, &scores, &counts);
                trained.fine_tune(&mut weights, &is_kept, &mut rng.clone());
                is_kept
            } else {
                strongest(&scores, scores.len() - removed(scores.len()))
            };

            Factors::of_kept(network, &is_kept).scale(&mut weights);
            let accuracy = trained.accuracy(&weights, &trained.test_images);
            let strength = sorted[removed(scores.len())];
            cell.at(*percent, &[("accuracy", accuracy), ("strength", strength)])?;
        }
        Ok(Outcome::Done)
    }
}
