//! MNIST's standardised images, and their partition across the clients.

use harness_cell::{CellError, Setup, Shared};
use harness_numerics::random::shuffle;
use kit_vision::Images;
use rand::Rng;
use serde::Deserialize;

use super::CLIENTS;
use super::network::{Example, Sparse};

const DATASET: &str = "mnist";

/// The mean and the standard deviation of MNIST's training pixels.
const MEAN: f64 = 0.1307;
const DEVIATION: f64 = 0.3081;

/// The standardised value of a blank pixel.
pub(super) const SHIFT: f32 = (-MEAN / DEVIATION) as f32;

/// Each client receives two shards of the training images.
const SHARDS: usize = 2 * CLIENTS;

/// A set-up that keeps only the pixels that are not blank, about a fifth of all.
#[derive(Debug, Deserialize)]
pub(crate) struct Mnist {}

/// The training and test images.
pub(crate) struct Data {
    pub(super) training: Vec<Example>,
    pub(super) test: Vec<Example>,
    pub(super) pixels: usize,
    pub(super) classes: usize,
}

impl Shared for Mnist {
    const STREAMS: &'static [&'static str] = &[];

    /// The images, or the reason why a user's table is refused.
    type Made = Result<Data, String>;

    fn datasets(&self) -> Vec<&'static str> {
        vec![DATASET]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        Ok(Images::of(setup.dataset(DATASET)?).and_then(Data::of))
    }

    fn bytes(data: &Self::Made) -> usize {
        let examples = data.iter().flat_map(|d| d.training.iter().chain(&d.test));
        examples.map(|example| example.input.bytes()).sum()
    }
}

impl Data {
    fn of(images: Images<'_>) -> Result<Self, String> {
        let images = images.normalised(0.0, DEVIATION);
        let [training, test] = images.split().map(|set| {
            let example = |row| Example {
                input: Sparse::of(set.image(row)),
                class: set.label(row).into(),
            };
            (0..set.rows()).map(example).collect::<Vec<_>>()
        });

        if training.len() < SHARDS {
            let found = training.len();
            return Err(format!(
                "expected at least {SHARDS} training images, found {found}"
            ));
        }
        Ok(Self {
            training,
            test,
            pixels: images.pixels(),
            classes: images.classes(),
        })
    }
}

/// The partition of the training images across the clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Partition {
    /// Each client holds a random sample.
    Iid,
    /// The shards are cut from the images sorted by class. Few shards span two classes.
    TwoClasses,
}

impl Partition {
    /// Returns the images of each client k, which are the shards k and K + k.
    pub(super) fn split<'a>(self, all: &'a [Example], rng: &mut impl Rng) -> Vec<Vec<&'a Example>> {
        let mut images: Vec<&Example> = all.iter().collect();
        match self {
            Self::Iid => shuffle(rng, &mut images),
            Self::TwoClasses => images.sort_by_key(|image| image.class),
        }

        let shard = |k: usize| &images[k * all.len() / SHARDS..(k + 1) * all.len() / SHARDS];
        (0..CLIENTS)
            .map(|k| [shard(k), shard(CLIENTS + k)].concat())
            .collect()
    }
}
