//! Small images whose blocks are variables of an architecture.

use std::ops::Range;

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellError, Setup, Shared};
use harness_numerics::random::below;
use kit_nets::{Activation, Network};
use kit_tables::{Labelled, Moments, shuffled};
use serde::Deserialize;

/// Rows that train weights during a search.
pub(crate) const TRAINING: Range<u32> = 0..200;
/// Rows that compare architectures during a search.
pub(crate) const VALIDATION: Range<u32> = 200..400;
/// Rows that train the network that was found. The others test it.
pub(crate) const BOTH: Range<u32> = 0..400;

/// Digits among distractors. The fields are axes.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Images {
    task: Task,
    detail: Detail,
    /// H.
    hidden: BoundedInt<1, 1000>,
    /// η.
    rate: Positive,
    /// T.
    search_steps: BoundedInt<1, 100_000>,
    /// `T_f`.
    training_steps: BoundedInt<1, 100_000>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Task {
    /// Which digit is it?
    Classify,
    /// What stands in the middle, which is hidden?
    Paint,
}

/// What a network sees of a block of 2 × 2 pixels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Detail {
    /// Twice their mean.
    Means,
    Pixels,
}

/// Images with what a network should make of them. The first `own` blocks of every image are its own; the
/// others are those of two other images, with twice the contrast.
pub(crate) struct Examples {
    /// D: all blocks, each of which may be on or off.
    pub(crate) blocks: usize,
    pub(crate) own: usize,
    /// One number for each block, then the next one for each.
    pub(crate) inputs: Vec<f32>,
    pub(crate) classes: Vec<u32>,
    /// The pixels to be painted; empty where classes are wanted.
    pub(crate) pixels: Vec<f32>,
    pub(crate) network: Network<f32>,
    /// η.
    pub(crate) rate: f64,
    /// T.
    pub(crate) search_steps: u64,
    /// `T_f`.
    pub(crate) training_steps: u64,
}

/// Rows of numbers, centred by the mean of those that train.
fn centred(mut rows: Vec<f64>, width: usize) -> Vec<f32> {
    let training = rows.chunks_exact(width).take(BOTH.len());
    Moments::of(width, training).centre(&mut rows);
    rows.iter().map(|x| *x as f32).collect()
}

impl Shared for Images {
    const STREAMS: &'static [&'static str] = &["images"];

    type Made = Examples;

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Examples, CellError> {
        let mut rng = setup.stream("images")?;
        let images = Labelled::of(setup.dataset("digits")?, 16.0);
        let count = images.rows();
        if images.width != 64 || count <= BOTH.len() {
            let message = "more than 400 images of 8 × 8 pixels are needed";
            return Err(CellError::Bug(message.to_owned()));
        }
        let images = images.select(&shuffled(count, &mut rng));
        let is_hidden = |block: &usize| self.task == Task::Paint && [5, 6, 9, 10].contains(block);
        let (hidden, seen): (Vec<usize>, Vec<usize>) = (0..16).partition(is_hidden);
        // Blocks stand in rows of four, and pixels in rows of eight.
        let pixel = |image: usize, block: usize, part: usize| {
            let place = 16 * (block / 4) + 2 * (block % 4) + 8 * (part / 2) + part % 2;
            images.row(image)[place]
        };
        let parts = match self.detail {
            Detail::Means => 1,
            Detail::Pixels => 4,
        };
        let number = |image, block, part| match self.detail {
            Detail::Means => 0.5 * (0..4).map(|part| pixel(image, block, part)).sum::<f64>(),
            Detail::Pixels => pixel(image, block, part),
        };
        let (mut inputs, mut pixels) = (Vec::new(), Vec::new());
        for image in 0..count {
            let mut other = || (image + 1 + below(&mut rng, count as u32 - 1) as usize) % count;
            let shown = [(image, 1.0), (other(), 2.0), (other(), 2.0)];
            for part in 0..parts {
                for (image, contrast) in shown {
                    inputs.extend(
                        seen.iter()
                            .map(|block| contrast * number(image, *block, part)),
                    );
                }
            }
            for block in &hidden {
                pixels.extend((0..4).map(|part| pixel(image, *block, part)));
            }
        }
        let classes = images
            .classes
            .iter()
            .max()
            .map_or(0, |most| *most as usize + 1);
        let (outputs, pixels) = match self.task {
            Task::Classify => (classes, Vec::new()),
            Task::Paint => (4 * hidden.len(), centred(pixels, 4 * hidden.len())),
        };
        let (blocks, width) = (3 * seen.len(), 3 * seen.len() * parts);
        let relu = Activation::Relu { slope_at_zero: 0.0 };
        Ok(Examples {
            blocks,
            own: seen.len(),
            inputs: centred(inputs, width),
            classes: images.classes,
            pixels,
            network: Network::dense(&[width, self.hidden.size(), outputs], relu),
            rate: *self.rate,
            search_steps: *self.search_steps,
            training_steps: *self.training_steps,
        })
    }

    fn bytes(made: &Examples) -> usize {
        4 * (made.inputs.len() + made.classes.len() + made.pixels.len())
    }
}
