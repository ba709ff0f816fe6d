//! Experiments that train a network on images.

use harness_cell::ranges::{BoundedInt, OpenFraction, Positive};
use harness_cell::{CellContext, CellError, CellResult, Dataset, Experiment, Setup, Shared};
use kit_optimisers::StepSizes;
use kit_tables::every_nth;
use serde::Deserialize;

use crate::experiments::Form;
use crate::experiments::crossing::{Crossing, Megabits};
use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::{Method, Percent, TopK, kept};
use crate::fast::fused_classifier::FusedClassifier;
use crate::method::adapter::PlainTopK;
use crate::problems::gradients::Clipped;
use crate::problems::partition::partition_randomly;

/// The step-size schedule.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Schedule {
    Constant,
    /// α = a(1 + cos(πt/T)) + 0.003 at step t of T.
    Cosine,
}

/// The image dataset.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Images {
    #[default]
    Digits,
    #[serde(rename = "mnist-10k")]
    Mnist,
}

impl Images {
    pub(super) const fn dataset(self) -> &'static str {
        match self {
            Self::Digits => "digits",
            Self::Mnist => "mnist-10k",
        }
    }

    pub(super) const fn max_pixel(self) -> f64 {
        match self {
            Self::Digits => 16.0,
            Self::Mnist => 1.0,
        }
    }

    /// Returns the base batch size B per node.
    pub(super) const fn batch(self) -> usize {
        match self {
            Self::Digits => 8,
            Self::Mnist => 16,
        }
    }
}

/// A training heuristic that is common in practice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Heuristic {
    Plain,
    /// Clips each node's gradient to norm ½.
    Clipping,
    /// Lowers the density gradually over the first four epochs.
    DensityWarmUp,
}

pub(super) type Hidden = BoundedInt<1, 10_000>;
pub(super) type Epochs = BoundedInt<1, 1_000_000>;

/// Trains a network and records its loss, accuracy and communication.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Training {
    /// The dataset; the digits by default.
    images: Option<Images>,
    hidden: Hidden,
    epochs: Epochs,
    method: Method,
    /// The percentage of entries that are sent; 100 by default.
    percent: Option<Percent>,
    schedule: Schedule,
    /// The constant step size α, or the cosine amplitude a.
    step_size: Positive,
    /// A factor on all step sizes.
    step_factor: Option<Positive>,
    /// A factor on the batch size. It divides the number of steps, and multiplies the step size by
    /// up to 4.
    larger: Option<BoundedInt<1, 64>>,
    /// The momentum coefficient.
    momentum: Option<OpenFraction>,
    heuristic: Option<Heuristic>,
    /// Whether top-k is encoded as QSGD always is.
    compact: Option<bool>,
    /// The target loss, as a multiple of dense SGD's final loss; 2 by default.
    target: Option<Positive>,
}

/// The number of nodes P.
pub(super) const NODES: usize = 8;
/// One image in this many is held out for testing.
pub(super) const TEST_STRIDE: usize = 5;
/// The step size at the end of the cosine schedule.
const FINAL_STEP_SIZE: f64 = 0.003;
/// The step size grows in proportion to the batch size, up to this factor.
const MAX_STEP_SCALING: u64 = 4;
/// The norm to which [`Heuristic::Clipping`] clips.
const CLIPPING_NORM: f64 = 0.5;
/// The default target loss, as a multiple of dense SGD's final loss.
const DEFAULT_TARGET: f64 = 2.0;
/// The density of the page's headline, in per cent.
const HEADLINE_PERCENT: f64 = 0.1;

/// The state of a training run.
struct Run {
    model: Clipped<FusedClassifier>,
    test_model: FusedClassifier,
    cluster: Cluster,
    kept: usize,
    step_sizes: StepSizes,
    /// ⌊m/(P B)⌋ for m training rows and the base batch size B.
    steps_per_epoch: u64,
    batch_factor: u64,
    /// The plain form, if it takes the steps.
    plain: Option<PlainTopK<'static>>,
}

impl Training {
    fn images(&self) -> Images {
        self.images.unwrap_or_default()
    }

    fn batch_factor(&self) -> u64 {
        self.larger.map_or(1, BoundedInt::get)
    }

    fn target_loss(&self, cell: &CellContext<'_>) -> Result<f64, CellError> {
        Ok(self.target.map_or(DEFAULT_TARGET, Positive::get) * *cell.shared::<DenseLoss>()?)
    }

    fn step_sizes(&self, steps_per_epoch: u64) -> StepSizes {
        let batch_scaling = self.batch_factor().min(MAX_STEP_SCALING) as f64;
        let factor = batch_scaling * self.step_factor.map_or(1.0, Positive::get);
        let alpha = factor * *self.step_size;

        match self.schedule {
            Schedule::Constant => StepSizes::Constant(alpha),
            Schedule::Cosine => StepSizes::Cosine {
                amplitude: alpha,
                floor: FINAL_STEP_SIZE * factor,
                steps: (*self.epochs * steps_per_epoch / self.batch_factor()) as f64,
            },
        }
    }

    /// Applies the options for batches, momentum and compression.
    fn configure(&self, cluster: &mut Cluster, kept: usize, steps_per_epoch: u64) {
        cluster.batch = self.images().batch() * self.batch_factor() as usize;
        cluster.momentum = self.momentum.map_or(0.0, OpenFraction::get);

        if self.heuristic == Some(Heuristic::DensityWarmUp) {
            for node in &mut cluster.nodes {
                node.compressor = Box::new(TopK::warming_up(kept, steps_per_epoch));
            }
        }
        if self.compact == Some(true) {
            cluster.encode_compactly(kept);
        }
    }

    fn start(&self, cell: &CellContext<'_>) -> Result<Run, CellError> {
        let data = cell.dataset(self.images().dataset())?;
        self.start_on(data, &|label, name| cell.substream(label, name))
    }

    fn start_on(&self, data: &Dataset, streams: Streams<'_>) -> Result<Run, CellError> {
        let (training_rows, test_rows) = every_nth(data.rows, TEST_STRIDE);
        let [model, test_model] = [&training_rows, &test_rows].map(|rows| {
            FusedClassifier::of(data, self.images().max_pixel(), rows, self.hidden.size())
        });
        let steps_per_epoch = (training_rows.len() / (NODES * self.images().batch())) as u64;

        let start = model.initial(&mut streams("start", "")?);
        let partitions = partition_randomly(training_rows.len(), NODES, &mut streams("split", "")?);
        let kept = kept(self.percent.map_or(100.0, Percent::get), start.len());
        let mut cluster = Cluster::new(start, &partitions, self.method, kept, streams)?;
        self.configure(&mut cluster, kept, steps_per_epoch);

        let max_norm = match self.heuristic {
            Some(Heuristic::Clipping) => CLIPPING_NORM,
            _ => f64::INFINITY,
        };
        Ok(Run {
            model: Clipped::new(model, max_norm),
            test_model,
            cluster,
            kept,
            step_sizes: self.step_sizes(steps_per_epoch),
            steps_per_epoch,
            batch_factor: self.batch_factor(),
            plain: None,
        })
    }

    /// Trains, records the metrics, and counts the bits needed to reach the loss `target`.
    fn train(&self, form: Form, target: f64, cell: &CellContext<'_>) -> CellResult {
        let mut run = self.start(cell)?;
        if form == Form::Plain {
            let model = Box::new(run.model.clone());
            let plain = PlainTopK::new(&run.cluster, model, run.kept, run.step_sizes);
            run.plain = Some(plain);
        }
        let mut crossing = Crossing::new(target);

        for &epoch in cell.checkpoints() {
            run.train_until(epoch, || cell.check_stop())?;

            let loss = run.training_loss();
            let megabits = Megabits::of(&run.cluster);
            crossing.update(loss, megabits);
            cell.at(
                epoch,
                &[
                    ("loss", loss),
                    ("accuracy", run.test_accuracy()),
                    ("megabits", megabits.up),
                ],
            )?;
        }
        crossing.record(&run.cluster, cell)
    }
}

impl Run {
    fn training_loss(&mut self) -> f64 {
        self.model.model.loss(&self.cluster.parameters)
    }

    fn test_accuracy(&mut self) -> f64 {
        self.test_model.accuracy(&self.cluster.parameters)
    }

    /// Trains until the end of the given epoch.
    fn train_until(
        &mut self,
        epoch: u64,
        check: impl Fn() -> Result<(), CellError>,
    ) -> Result<(), CellError> {
        while self.cluster.steps < epoch * self.steps_per_epoch / self.batch_factor {
            check()?;
            if let Some(plain) = &mut self.plain {
                plain.step(&mut self.cluster);
            } else {
                let step_size = self.step_sizes.at(self.cluster.steps);
                self.cluster.step(&mut self.model, step_size);
            }
        }
        Ok(())
    }
}

impl Experiment for Training {
    fn datasets(&self) -> Vec<&'static str> {
        vec![self.images().dataset()]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        // No loss reaches this target.
        self.train(Form::Optimised, f64::NAN, cell)
    }
}

/// Like [`Training`], and also counts the bits needed to reach the target loss.
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub(crate) struct TrainingToTarget(Training);

impl Experiment for TrainingToTarget {
    fn datasets(&self) -> Vec<&'static str> {
        self.0.datasets()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let Self(training) = self;
        training.train(Form::Optimised, training.target_loss(cell)?, cell)
    }
}

/// Like [`TrainingToTarget`], but the plain form takes the steps of top-k as published, at the
/// headline's density or less.
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub(crate) struct PlainTraining(Training);

impl Experiment for PlainTraining {
    fn datasets(&self) -> Vec<&'static str> {
        self.0.datasets()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let Self(training) = self;
        let form = match training {
            Training {
                method: Method::TopkEf,
                percent: Some(percent),
                momentum: None,
                heuristic: None | Some(Heuristic::Plain),
                compact: None | Some(false),
                ..
            } if percent.get() <= HEADLINE_PERCENT => Form::Plain,
            _ => Form::Optimised,
        };
        training.train(form, training.target_loss(cell)?, cell)
    }
}

/// Measures only the bits. The loss is evaluated after every tenth of the epochs, and the run stops
/// once it reaches the target.
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub(crate) struct BitsToTarget(Training);

impl Experiment for BitsToTarget {
    fn datasets(&self) -> Vec<&'static str> {
        self.0.datasets()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let Self(training) = self;
        let mut run = training.start(cell)?;
        let mut crossing = Crossing::new(training.target_loss(cell)?);

        for tenths in 0..=10 {
            let epoch = (tenths * *training.epochs).div_ceil(10);
            run.train_until(epoch, || cell.check_stop())?;
            crossing.update(run.training_loss(), Megabits::of(&run.cluster));
            // The bits per step are undefined before the first step.
            if tenths > 0 && crossing.at_target.is_some() {
                break;
            }
        }
        crossing.record(&run.cluster, cell)
    }
}

/// The final training loss of dense SGD on the digits.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct DenseLoss {
    hidden: Hidden,
    epochs: Epochs,
    schedule: Schedule,
    step_size: Positive,
}

impl Shared for DenseLoss {
    const STREAMS: &'static [&'static str] = &["start", "split", "batch", "compressor"];

    type Made = f64;

    fn make(&self, setup: &Setup<'_, '_>) -> Result<f64, CellError> {
        let training = Training {
            images: None,
            hidden: self.hidden,
            epochs: self.epochs,
            method: Method::Dense,
            percent: None,
            schedule: self.schedule,
            step_size: self.step_size,
            step_factor: None,
            larger: None,
            momentum: None,
            heuristic: None,
            compact: None,
            target: None,
        };

        let streams: Streams<'_> = &|label, name| setup.substream(label, name);
        let mut run = training.start_on(setup.dataset(training.images().dataset())?, streams)?;
        run.train_until(*self.epochs, || Ok(()))?;
        Ok(run.training_loss())
    }

    fn bytes(_loss: &f64) -> usize {
        size_of::<f64>()
    }
}
