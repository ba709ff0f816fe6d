//! Experiments that train a network on images.

use harness_cell::ranges::{BoundedInt, OpenFraction, Positive};
use harness_cell::{CellContext, CellError, CellResult, Dataset, Experiment, Setup, Shared};
use harness_numerics::elementary;
use kit_optimisers::StepSizes;
use kit_tables::{Labelled, every_nth};
use serde::Deserialize;

use crate::experiments::watch::{Watch, Watched};
use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::{Method, Percent, TopK, kept};
use crate::fast::fused_classifier::FusedClassifier;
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
enum Images {
    #[default]
    Digits,
    #[serde(rename = "mnist-10k")]
    Mnist,
}

impl Images {
    /// Returns the dataset's name, its largest pixel value and the batch size B per node.
    const fn properties(self) -> (&'static str, f64, usize) {
        match self {
            Self::Digits => ("digits", 16.0, 8),
            Self::Mnist => ("mnist-10k", 1.0, 16),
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

type Hidden = BoundedInt<1, 10_000>;
type Epochs = BoundedInt<1, 1_000_000>;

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
const NODES: usize = 8;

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
}

impl Training {
    fn images(&self) -> (&'static str, f64, usize) {
        self.images.unwrap_or_default().properties()
    }

    fn target_loss(&self, cell: &CellContext<'_>) -> Result<f64, CellError> {
        Ok(self.target.map_or(2.0, Positive::get) * *cell.shared::<DenseLoss>()?)
    }

    fn start(&self, data: &Dataset, streams: Streams<'_>) -> Result<Run, CellError> {
        let (_, max_pixel, batch) = self.images();
        let images = Labelled::of(data, max_pixel);
        let (training, test_rows) = every_nth(images.rows(), 5);
        let model = FusedClassifier::new(&images.select(&training), self.hidden.size());
        let start = model.initial(&mut streams("start", "")?);
        let partitions = partition_randomly(training.len(), NODES, &mut streams("split", "")?);
        let kept = kept(self.percent.map_or(100.0, Percent::get), start.len());
        let mut cluster = Cluster::new(start, &partitions, self.method, kept, streams)?;
        let batch_factor = self.larger.map_or(1, BoundedInt::get);
        cluster.batch = batch * batch_factor as usize;
        cluster.momentum = self.momentum.map_or(0.0, OpenFraction::get);
        let steps_per_epoch = (training.len() / (NODES * batch)) as u64;
        if self.heuristic == Some(Heuristic::DensityWarmUp) {
            for node in &mut cluster.nodes {
                node.compressor = Box::new(TopK::warming_up(kept, steps_per_epoch));
            }
        }
        if self.compact == Some(true) {
            cluster.encode_compactly(kept);
        }
        let step_scale =
            batch_factor.min(4) as f64 * self.step_factor.map_or(1.0, |factor| *factor);
        let step_size = step_scale * *self.step_size;
        let step_sizes = match self.schedule {
            Schedule::Constant => StepSizes::Constant(step_size),
            Schedule::Cosine => StepSizes::Cosine {
                amplitude: step_size,
                floor: 0.003 * step_scale,
                steps: (*self.epochs * steps_per_epoch / batch_factor) as f64,
            },
        };
        let is_clipped = self.heuristic == Some(Heuristic::Clipping);
        Ok(Run {
            model: Clipped::new(model, if is_clipped { 0.5 } else { f64::INFINITY }),
            test_model: FusedClassifier::new(&images.select(&test_rows), self.hidden.size()),
            cluster,
            kept,
            step_sizes,
            steps_per_epoch,
            batch_factor,
        })
    }

    /// Trains, records the metrics, and counts the bits needed to reach the loss `target`.
    fn train(&self, target: f64, cell: &CellContext<'_>) -> CellResult {
        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let mut run = self.start(cell.dataset(self.images().0)?, streams)?;
        let mut crossing = Crossing::new(target);
        for &epoch in cell.checkpoints() {
            run.train_until(epoch, || cell.check_stop())?;
            let parameters = &run.cluster.parameters;
            let (loss, _) = run.model.model.measure(parameters);
            let (_, accuracy) = run.test_model.measure(parameters);
            crossing.update(loss, &run.cluster);
            let megabits_up = 1e-6 * run.cluster.bits_up();
            let values = [
                ("loss", loss),
                ("accuracy", accuracy),
                ("megabits", megabits_up),
            ];
            cell.at(epoch, &values)?;
        }
        crossing.record(&run.cluster, cell)
    }
}

/// The megabits sent, and sent plus received, when the loss first reaches a target. Between two
/// checkpoints, the logarithm of the loss is interpolated linearly in the bits.
struct Crossing {
    target: f64,
    previous: (f64, [f64; 2]),
    /// Infinite until the target is reached.
    bits: [f64; 2],
}

impl Crossing {
    const fn new(target: f64) -> Self {
        Self {
            target,
            previous: (f64::NAN, [0.0; 2]),
            bits: [f64::INFINITY; 2],
        }
    }

    fn update(&mut self, loss: f64, cluster: &Cluster) {
        let megabits_up = 1e-6 * cluster.bits_up();
        let bits = [megabits_up, megabits_up + 1e-6 * cluster.bits_down as f64];
        if loss <= self.target && self.bits[0].is_infinite() {
            let (last, sent) = self.previous;
            let fraction = elementary::ln(last / self.target) / elementary::ln(last / loss);
            // The first checkpoint has no predecessor to interpolate from.
            let fraction = if fraction.is_nan() { 1.0 } else { fraction };
            self.bits = [0, 1].map(|index| sent[index] + fraction * (bits[index] - sent[index]));
        }
        self.previous = (loss, bits);
    }

    fn record(&self, cluster: &Cluster, cell: &CellContext<'_>) -> CellResult {
        cell.scalars(&[
            ("bits-per-step", cluster.bits_up() / cluster.steps as f64),
            ("megabits-up", self.bits[0]),
            ("megabits-both", self.bits[1]),
        ])?;
        Ok(cluster.outcome())
    }
}

impl Run {
    /// Trains until the end of the given epoch.
    fn train_until(
        &mut self,
        epoch: u64,
        check: impl Fn() -> Result<(), CellError>,
    ) -> Result<(), CellError> {
        while self.cluster.steps < epoch * self.steps_per_epoch / self.batch_factor {
            check()?;
            let step_size = self.step_sizes.at(self.cluster.steps);
            self.cluster.step(&mut self.model, step_size);
        }
        Ok(())
    }
}

impl Experiment for Training {
    fn datasets(&self) -> Vec<&'static str> {
        vec![self.images().0]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        self.train(f64::NAN, cell)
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
        self.0.train(self.0.target_loss(cell)?, cell)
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
        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let mut run = self.0.start(cell.dataset(self.0.images().0)?, streams)?;
        let mut crossing = Crossing::new(self.0.target_loss(cell)?);
        for tenths in 0..=10 {
            run.train_until((tenths * *self.0.epochs).div_ceil(10), || cell.check_stop())?;
            let (loss, _) = run.model.model.measure(&run.cluster.parameters);
            crossing.update(loss, &run.cluster);
            if tenths > 0 && crossing.bits[0].is_finite() {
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
        let mut run = training.start(setup.dataset(training.images().0)?, streams)?;
        run.train_until(*self.epochs, || Ok(()))?;
        Ok(run.model.model.measure(&run.cluster.parameters).0)
    }

    fn bytes(_loss: &f64) -> usize {
        size_of::<f64>()
    }
}

/// Measures the error-feedback residuals while a network is trained.
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub(crate) struct Residuals(Training);

impl Experiment for Residuals {
    fn datasets(&self) -> Vec<&'static str> {
        self.0.datasets()
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        /// The number of steps between measurements.
        const INTERVAL: u64 = 4;
        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let mut run = self.0.start(cell.dataset(self.0.images().0)?, streams)?;
        let (start, rng) = (&run.cluster.parameters, streams("compressor", "watch")?);
        let watched = Watched {
            watch: Watch::new(self.0.method, run.kept, start, rng),
            cluster: run.cluster,
            step_sizes: run.step_sizes,
            every: INTERVAL,
            stride: run.steps_per_epoch,
        };
        watched.run(&mut run.model, cell)
    }
}
