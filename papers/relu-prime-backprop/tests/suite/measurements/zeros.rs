//! Exact zeros at initialisation, on synthetic images in place of MNIST.

use harness_numerics::random::unit;
use harness_testkit::{Cells, Metrics};
use kit_nets::Network;
use rand::Rng;
use relu_prime_backprop::PAPER;
use relu_prime_backprop::arithmetic::{Arithmetic, FewBits};

/// Returns each layer's pre-activations, with every number rounded and the bias added last.
pub(super) fn pre_activations(
    shape: &Network<f64>,
    parameters: &[f64],
    image: &[f64],
    format: FewBits<f64>,
) -> Vec<Vec<f64>> {
    let mut layers = vec![format.kept_all(image)];
    for (layer, ranges) in shape.parameter_ranges().iter().enumerate() {
        let mut z = vec![0.0; ranges.bias.len()];
        // The bias is the weight of a last input, which is 1.
        let rows = parameters[ranges.weights.start..ranges.bias.end].chunks(z.len());
        for (x, row) in layers[layer].iter().chain(&[1.0]).zip(rows) {
            for (z, weight) in z.iter_mut().zip(row) {
                *z = format.kept(*z + format.kept(x.max(0.0) * format.kept(*weight)));
            }
        }
        layers.push(z);
    }
    layers.split_off(1)
}

/// Returns 48 training and 8 test images of nine pixels, each followed by its label.
fn images() -> Vec<Vec<f64>> {
    let mut rng = Cells::new(&PAPER).stream("data");
    (0..56)
        .map(|_| (0..9).map(|_| unit(&mut rng)).chain([1.0]).collect())
        .collect()
}

/// Returns the weights and biases of three layers of five units, uniform on ±1/√(fan-in).
fn layers() -> [[Vec<f32>; 2]; 3] {
    let mut rng = Cells::new(&PAPER).stream("start");
    [9, 5, 5].map(|inputs| {
        let bound = f64::from(inputs).sqrt().recip() as f32;
        let mut draw = |_| libm::ldexpf((rng.next_u32() >> 8) as f32, -23) * bound - bound;
        [5 * inputs, 5].map(|count| (0..count).map(&mut draw).collect())
    })
}

fn survey(images: &[Vec<f64>], axes: &str) -> Metrics {
    let defaults =
        "width=5 hidden-layers=3 percent-of-images=100 arithmetic=single bias=added-last";
    Cells::new(&PAPER).with_rows("mnist", images).run(
        "mnist-hits",
        &format!("{defaults} {axes}"),
        &[],
    )
}

#[test]
fn the_survey_covers_every_layer_and_training_image() {
    let (images, layers) = (images(), layers());
    let formats: [fn(f32) -> f32; 2] = [|x| x, |x| half::f16::from_f32(x).to_f32()];

    for (name, round) in ["single", "half"].into_iter().zip(formats) {
        let mut all = Vec::new();
        for image in &images[..48] {
            let mut x: Vec<f32> = image[..9]
                .iter()
                .map(|pixel| round(*pixel as f32))
                .collect();
            for [weights, biases] in &layers {
                let sum = |row: &[f32]| {
                    row.iter()
                        .zip(&x)
                        .fold(0.0, |sum, (w, x)| libm::fmaf(round(*w), x.max(0.0), sum))
                };
                x = weights
                    .chunks(x.len())
                    .zip(biases)
                    .map(|(row, bias)| round(sum(row) + round(*bias)))
                    .collect();
                all.extend(x.iter().copied().map(f64::from));
            }
        }

        let metrics = survey(&images, &format!("arithmetic={name}"));
        metrics.assert("hit", 0.0);
        metrics.assert("images-seen", 48.0);
        metrics.assert("smallest", all.iter().map(|z| z.abs()).fold(1.0, f64::min));
        metrics.assert(
            "active",
            all.iter().filter(|z| **z > 0.0).count() as f64 / 720.0,
        );
    }
}

#[test]
fn only_an_exact_zero_on_a_surveyed_image_is_a_hit() {
    // The rounded product of this pixel and its weight cancels the first unit's bias.
    let [weights, biases] = &layers()[0];
    let value = |pixel: usize| -biases[0] / weights[pixel];
    let pixel = (0..9)
        .find(|&pixel| value(pixel) * weights[pixel] + biases[0] == 0.0)
        .expect("an exact quotient");

    for (row, axes, hit) in [
        (0, "", 1.0),
        (47, "", 1.0),
        (48, "", 0.0),
        (47, "bias=added-first", 0.0),
        (19, "percent-of-images=40", 1.0),
        (20, "percent-of-images=40", 0.0),
    ] {
        let mut images = images();
        images[row].fill(0.0);
        images[row][pixel] = f64::from(value(pixel));
        survey(&images, axes).assert("hit", hit);
    }
}
