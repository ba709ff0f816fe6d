//! Small images whose blocks are variables of an architecture.

use std::ops::Range;

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellError, Setup, Shared};
use harness_numerics::random::uniform_below;
use kit_nets::{Activation, Network};
use kit_tables::{Labelled, Moments, shuffled};
use serde::Deserialize;

/// The rows that train the weights during a search.
pub(crate) const TRAINING: Range<u32> = 0..200;
/// The validation rows, on which a search compares architectures.
pub(crate) const VALIDATION: Range<u32> = 200..400;
/// The rows that train the final network. The remaining rows are the test set.
pub(crate) const FINAL_TRAINING: Range<u32> = 0..400;
/// The four central blocks of the 4 × 4 in an image, which inpainting hides.
const CENTRE: [usize; 4] = [5, 6, 9, 10];

/// Digits among distractors. The fields are axes.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct DistractedDigits {
    task: Task,
    detail: BlockFeatures,
    /// The hidden width.
    hidden: BoundedInt<1, 1000>,
    /// The learning rate.
    rate: Positive,
    /// The number of search steps.
    search_steps: BoundedInt<1, 100_000>,
    /// The number of steps of the final training.
    training_steps: BoundedInt<1, 100_000>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Task {
    /// Classification of the digit.
    Classify,
    /// Inpainting of the hidden centre.
    Paint,
}

/// The input features of a 2 × 2 block of pixels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum BlockFeatures {
    /// Twice the mean pixel.
    Means,
    Pixels,
}

impl BlockFeatures {
    /// Returns the number of features of a block.
    const fn count(self) -> usize {
        match self {
            Self::Means => 1,
            Self::Pixels => 4,
        }
    }

    fn feature(self, image: &[f64], block: usize, part: usize) -> f64 {
        match self {
            Self::Means => 0.5 * (0..4).map(|part| pixel(image, block, part)).sum::<f64>(),
            Self::Pixels => pixel(image, block, part),
        }
    }
}

/// Returns one of a block's four pixels. An image is four blocks, or eight pixels, wide.
fn pixel(image: &[f64], block: usize, part: usize) -> f64 {
    image[16 * (block / 4) + 2 * (block % 4) + 8 * (part / 2) + part % 2]
}

/// Images with their targets. The first `own_blocks` blocks of each image belong to it; the
/// rest are distractors from two other images, at twice the contrast.
pub(crate) struct Examples {
    /// The number of blocks, each of which can be included or masked.
    pub(crate) blocks: usize,
    pub(crate) own_blocks: usize,
    /// The inputs: the first feature of every block, then the second, and so on.
    pub(crate) inputs: Vec<f32>,
    pub(crate) classes: Vec<u32>,
    /// The inpainting targets. Empty for classification.
    pub(crate) pixels: Vec<f32>,
    pub(crate) network: Network<f32>,
    /// The learning rate.
    pub(crate) rate: f64,
    /// The number of search steps.
    pub(crate) search_steps: u64,
    /// The number of steps of the final training.
    pub(crate) training_steps: u64,
}

/// Returns the rows, centred by the mean of the training rows.
fn centred(mut rows: Vec<f64>, width: usize) -> Vec<f32> {
    let training = rows.chunks_exact(width).take(FINAL_TRAINING.len());
    Moments::of(width, training).centre(&mut rows);
    rows.iter().map(|x| *x as f32).collect()
}

impl Shared for DistractedDigits {
    const STREAMS: &'static [&'static str] = &["images"];

    type Made = Examples;

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Examples, CellError> {
        let mut rng = setup.stream("images")?;
        let images = Labelled::of(setup.dataset("digits")?, 16.0);
        let count = images.rows();
        if images.width != 64 || count <= FINAL_TRAINING.len() {
            let message = "more than 400 images of 8 × 8 pixels are needed";
            return Err(CellError::Bug(message.to_owned()));
        }

        let images = images.select(&shuffled(count, &mut rng));
        let (hidden, visible): (Vec<usize>, Vec<usize>) =
            (0..16).partition(|block| self.task == Task::Paint && CENTRE.contains(block));
        let parts = self.detail.count();

        let mut inputs = Vec::new();
        let mut pixels = Vec::new();
        for image in 0..count {
            let mut other =
                || (image + 1 + uniform_below(&mut rng, count as u32 - 1) as usize) % count;
            let sources = [(image, 1.0), (other(), 2.0), (other(), 2.0)];
            for part in 0..parts {
                for (source, contrast) in sources {
                    for &block in &visible {
                        let feature = self.detail.feature(images.row(source), block, part);
                        inputs.push(contrast * feature);
                    }
                }
            }
            for block in &hidden {
                pixels.extend((0..4).map(|part| pixel(images.row(image), *block, part)));
            }
        }

        let classes = images
            .classes
            .iter()
            .max()
            .map_or(0, |max| *max as usize + 1);
        let (outputs, pixels) = match self.task {
            Task::Classify => (classes, Vec::new()),
            Task::Paint => (4 * hidden.len(), centred(pixels, 4 * hidden.len())),
        };
        let blocks = 3 * visible.len();
        let width = blocks * parts;
        let relu = Activation::Relu { slope_at_zero: 0.0 };
        Ok(Examples {
            blocks,
            own_blocks: visible.len(),
            inputs: centred(inputs, width),
            classes: images.classes,
            pixels,
            network: Network::dense(&[width, self.hidden.size(), outputs], relu),
            rate: *self.rate,
            search_steps: *self.search_steps,
            training_steps: *self.training_steps,
        })
    }

    fn bytes(shared: &Examples) -> usize {
        4 * (shared.inputs.len() + shared.classes.len() + shared.pixels.len())
    }
}
