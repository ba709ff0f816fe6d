//! The authors' embedding of MNIST in 25 dimensions, by two untrained convolutions.

use harness_cell::{CellError, Setup, Shared};
use harness_numerics::random::uniform;
use kit_vision::Images;
use rand::Rng;
use serde::Deserialize;

use crate::fast::passes::BATCH;
use crate::problems::data::{Samples, convolution, normalise_row, one_hot};

/// The dimension of an embedded image, and hence the width of the networks.
pub(crate) const WIDTH: usize = 25;
/// [`WIDTH`], rounded up to whole SIMD vectors.
pub(crate) const PADDED_WIDTH: usize = 32;

const DATASET: &str = "mnist";

/// The authors' kernel sizes and stride, which reduce 28 × 28 pixels to 5 × 5.
const KERNEL_SIDES: [usize; 2] = [5, 3];
const STRIDE: usize = 2;

/// The authors embed the raw pixels, from 0 to 255, so the biases matter little.
const MAX_PIXEL: f64 = 255.0;

/// A convolution with one channel.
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
    let mut features = image;
    for layer in layers {
        features = convolution(&features, &layer.kernel, STRIDE);
        for feature in &mut features {
            *feature += layer.bias;
        }
    }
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
        let layers = KERNEL_SIDES.map(|side| Layer::draw(side, &mut rng));
        let images = Images::of(setup.dataset(DATASET)?);
        Ok(images.and_then(|images| split_and_embed(&layers, &images)))
    }

    fn bytes(sets: &Self::Made) -> usize {
        sets.iter()
            .flatten()
            .map(|set| size_of_val(set.0.as_slice()))
            .sum()
    }
}

/// Returns the training samples and the test samples.
fn split_and_embed(
    layers: &[Layer; 2],
    images: &Images<'_>,
) -> Result<[Samples<WIDTH>; 2], String> {
    let [training, test] = images.split();
    if images.shape() != [1, 28, 28] || images.classes() > WIDTH || training.rows() < 2 * BATCH {
        return Err(format!(
            "`{DATASET}` needs at least {} training images of 28 × 28 pixels, in at most {WIDTH} classes",
            2 * BATCH
        ));
    }
    Ok([embed_all(layers, &training), embed_all(layers, &test)])
}

fn embed_all(layers: &[Layer; 2], images: &Images<'_>) -> Samples<WIDTH> {
    let samples = (0..images.rows()).map(|row| {
        let image = images.image(row).map(|pixel| MAX_PIXEL * f64::from(pixel));
        let class = usize::from(images.label(row));
        [embed(layers, image.collect()), one_hot(class)]
    });
    Samples(samples.collect())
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
