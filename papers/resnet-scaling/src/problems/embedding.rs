//! The authors' embedding of MNIST in 25 dimensions, by two untrained convolutions.

use harness_cell::{CellError, Setup, Shared};
use harness_numerics::random::uniform;
use kit_vision::Images;
use rand::Rng;
use serde::Deserialize;

use crate::fast::passes::BATCH;
use crate::problems::data::{Samples, convolution, normalise_row};

/// The dimension of an embedded image, and hence the width of the networks.
pub(crate) const WIDTH: usize = 25;

const DATASET: &str = "mnist";

/// A convolution with one channel and stride 2.
struct Layer {
    kernel: Vec<f64>,
    bias: f64,
}

impl Layer {
    /// Initialises a layer as `torch.nn.Conv2d` does.
    fn draw(side: usize, rng: &mut impl Rng) -> Self {
        let bound = 1.0 / side as f64;
        let mut draw = || uniform(rng, -bound, bound);
        Self {
            kernel: (0..side * side).map(|_| draw()).collect(),
            bias: draw(),
        }
    }
}

/// Applies the layers to an image and normalises the result to unit length.
fn embed(layers: &[Layer; 2], image: Vec<f64>) -> [f32; WIDTH] {
    let features = layers.iter().fold(image, |image, layer| {
        let mut features = convolution(&image, &layer.kernel, 2);
        for feature in &mut features {
            *feature += layer.bias;
        }
        features
    });
    normalise_row(&features)
}

/// The embedded images with one-hot targets. All networks of a replicate share them.
#[derive(Debug, Deserialize)]
pub(crate) struct EmbeddedMnist {}

impl Shared for EmbeddedMnist {
    const STREAMS: &'static [&'static str] = &["data"];

    /// The training and test samples, or the reason why the dataset is unsuitable.
    type Made = Result<[Samples<WIDTH>; 2], String>;

    fn datasets(&self) -> Vec<&'static str> {
        vec![DATASET]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<Self::Made, CellError> {
        let mut rng = setup.stream("data")?;
        let layers = [5, 3].map(|side| Layer::draw(side, &mut rng));
        let images = Images::of(setup.dataset(DATASET)?);
        Ok(images.and_then(|images| samples(&layers, &images)))
    }

    fn bytes(sets: &Self::Made) -> usize {
        let sets = sets.iter().flatten();
        sets.map(|set| size_of_val(set.0.as_slice())).sum()
    }
}

fn samples(layers: &[Layer; 2], images: &Images<'_>) -> Result<[Samples<WIDTH>; 2], String> {
    let sets = images.split();
    if images.shape() != [1, 28, 28] || images.classes() > WIDTH || sets[0].rows() < 2 * BATCH {
        return Err(format!(
            "`{DATASET}` needs at least {} training images of 28 × 28 pixels, in at most {WIDTH} classes",
            2 * BATCH
        ));
    }
    Ok(sets.map(|set| {
        let sample = |row| {
            // The authors embed the raw pixels, from 0 to 255, so the biases matter little.
            let image = set.image(row).map(|pixel| 255.0 * f64::from(pixel));
            let mut target = [0.0; WIDTH];
            target[usize::from(set.label(row))] = 1.0;
            [embed(layers, image.collect()), target]
        };
        Samples((0..set.rows()).map(sample).collect())
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The reference is `torch.nn.functional.conv2d`, applied as in `generate_mnist_resnet`.
    #[test]
    fn the_embedding_matches_pytorch() {
        let layer = |size, weight: fn(f64) -> f64, bias| Layer {
            kernel: (0..size).map(f64::from).map(weight).collect(),
            bias,
        };
        let layers = [
            layer(25, |i| 0.2 * libm::sin(1.0 + i), 0.15),
            layer(9, |i| 0.3 * libm::cos(i), -0.25),
        ];
        let features = embed(&layers, (0..784).map(|i| f64::from(i * i % 256)).collect());
        let found = [0, 1, 5, 24].map(|index| f64::from(features[index]));
        harness_testkit::near(
            &found,
            &[0.052_584_93, -0.200_320_44, -0.166_203_9, -0.200_457_69],
            1e-7,
        );
    }
}
