//! Figure 2: epochs of MNIST with two hidden ReLU layers, online and offline.

use harness_cell::ranges::{AtLeastOne, BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Dataset, Experiment, Outcome};
use harness_numerics::random::shuffle;
use kit_nets::Targets;
use kit_nets::loss::count_correct;
use kit_tables::shuffled;
use kit_training::Examples;
use kit_vision::Images;
use serde::Deserialize;

use crate::altmin::CodeSteps;
use crate::network::{Network, Start, Units};
use crate::trainer::{Rule, Trainer};

/// The paper's batch size.
pub(crate) const BATCH_SIZE: usize = 200;

/// The mean of MNIST's pixels, on a scale from 0 to 1.
pub(crate) const PIXEL_MEAN: f64 = 0.1307;
/// Their standard deviation.
pub(crate) const PIXEL_DEVIATION: f64 = 0.3081;

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// AM-Adam with the released code steps.
    Altmin,
    /// AM-Adam on a single batch, with the per-example code steps of `Altmin`.
    AltminOffline,
    /// The released code on a single batch. Its losses are means, so its code steps shrink.
    AltminOfflineReleased,
    /// AM-mem with gradient steps on the printed objective.
    AltminMemory,
    Frozen,
    Adam,
    Sgd,
}

impl Method {
    /// Returns the update rule and the batch size for `examples` training images.
    fn rule_and_batch(self, examples: usize, width: usize) -> (Rule, usize) {
        let am_adam = |batch| Rule::AmAdam(CodeSteps::released(batch, width));
        match self {
            Self::Altmin => (am_adam(BATCH_SIZE), BATCH_SIZE),
            Self::AltminOffline => (am_adam(BATCH_SIZE), examples),
            Self::AltminOfflineReleased => (am_adam(examples), examples),
            Self::AltminMemory => (Rule::AmMem(CodeSteps::FULL), BATCH_SIZE),
            Self::Frozen => (Rule::Frozen, BATCH_SIZE),
            Self::Adam => (Rule::Adam, BATCH_SIZE),
            Self::Sgd => (Rule::Sgd, BATCH_SIZE),
        }
    }
}

/// The images on which accuracy and loss are measured.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum HeldOut {
    Test,
    /// The last sixth of MNIST's training set, which is never trained on.
    Validation,
}

impl HeldOut {
    /// Returns the standardised training images and held-out images.
    pub(crate) fn split(self, mnist: &Dataset) -> Result<[Images<'_>; 2], String> {
        let [images, test] = Images::of(mnist)?
            .normalised(PIXEL_MEAN, PIXEL_DEVIATION)
            .split();
        let count = images.rows() - images.rows() / 6;
        let held_out = match self {
            Self::Test => test,
            Self::Validation => images.slice(count..images.rows()),
        };
        Ok([images.slice(0..count), held_out])
    }
}

/// Measures a method's accuracy after each epoch.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct MnistEpochs {
    method: Method,
    width: BoundedInt<1, 1024>,
    step_size: Positive,
    /// The number of epochs after which the step size is halved.
    half_life: AtLeastOne,
    /// The largest number of training images. Fewer than all are a random subset.
    examples: AtLeastOne,
    held_out: HeldOut,
}

impl Experiment for MnistEpochs {
    fn datasets(&self) -> Vec<&'static str> {
        vec!["mnist"]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let [images, held_out] = match self.held_out.split(cell.dataset("mnist")?) {
            Ok(parts) => parts,
            Err(reason) => return Ok(Outcome::Skipped { reason }),
        };
        let rng = &mut cell.stream("order")?;
        let mut order = shuffled(images.rows(), rng);
        order.truncate(self.examples.size());

        let width = self.width.size();
        let widths = vec![images.pixels(), width, width, images.classes()];
        let network = Network::random(
            widths,
            Units::Relu,
            Start::Uniform,
            &mut cell.stream("weights")?,
        );

        let (rule, batch_size) = self.method.rule_and_batch(order.len(), width);
        let mut chunk = Chunk::default();
        let mut epoch = 0;
        cell.run_steps(
            &mut Trainer::new(network, rule),
            |trainer| {
                let step_size = *self.step_size / libm::exp2((epoch / *self.half_life) as f64);
                epoch += 1;
                shuffle(rng, &mut order);
                for batch in order.chunks(batch_size) {
                    for rows in batch.chunks(BATCH_SIZE) {
                        trainer.add(chunk.gather(&images, rows), batch.len());
                    }
                    trainer.step(step_size);
                }
            },
            |trainer, _epoch| evaluate(trainer, Trainer::outputs, &held_out),
        )
    }
}

/// Returns the accuracy and the mean cross-entropy.
pub(crate) fn evaluate<M>(
    model: &mut M,
    logits: for<'m> fn(&'m mut M, &[f32]) -> &'m mut [f32],
    images: &Images<'_>,
) -> [(&'static str, f64); 2] {
    let mut chunk = Chunk::default();
    let mut correct = 0;
    let mut loss = 0.0;
    let rows: Vec<u32> = (0..images.rows() as u32).collect();
    for rows in rows.chunks(BATCH_SIZE) {
        let outputs = logits(model, chunk.gather(images, rows).inputs);
        correct += count_correct(outputs, images.classes(), &chunk.classes);
        loss += f64::from(Targets::Classes(&chunk.classes).total(outputs, images.classes()));
    }

    // The bits of a computed NaN depend on the processor.
    let loss = if loss.is_finite() {
        loss
    } else {
        f64::INFINITY
    };
    let count = images.rows() as f64;
    [("accuracy", correct as f64 / count), ("loss", loss / count)]
}

/// Buffers for some images, with one row each.
#[derive(Default)]
pub(crate) struct Chunk {
    inputs: Vec<f32>,
    classes: Vec<u32>,
}

impl Chunk {
    pub(crate) fn gather(&mut self, images: &Images<'_>, rows: &[u32]) -> Examples<'_, f32> {
        self.inputs.clear();
        self.classes.clear();
        for row in rows.iter().map(|row| *row as usize) {
            self.inputs.extend(images.image(row));
            self.classes.push(images.label(row).into());
        }
        Examples {
            width: images.pixels(),
            inputs: &self.inputs,
            targets: Targets::Classes(&self.classes),
        }
    }
}
