//! Compares the convolutional network's derivatives with PyTorch's.

use harness_cell::Dataset;
use harness_numerics::kernels::{dot, norm};
use harness_testkit::near;
use kit_vision::Images;

use super::TrainingLoss;
use super::network::Network;

const PARAMETERS: usize = 253;

/// Returns terms of an irregular sequence in (−½, ½) that is easy to repeat in Python.
fn sequence(count: usize, key: usize) -> Vec<f64> {
    let term = |i| (((i * i * key + 7 * i + key) % 1009) as f64 + 0.5) / 1009.0 - 0.5;
    (0..count).map(term).collect()
}

/// The reference values come from PyTorch's double backward pass, in double precision, on 32 images.
/// Repeating those images changes neither the batch statistics nor the mean loss.
#[test]
fn the_gradient_and_hessian_product_match_pytorch() {
    let pixels = sequence(32 * 36, 13);
    let rows = pixels.chunks(36).zip([0.0, 1.0, 2.0].into_iter().cycle());
    let data = Dataset {
        name: "toy".to_owned(),
        rows: 32,
        columns: 37,
        values: rows
            .flat_map(|(image, label)| [image, &[label]].concat())
            .collect(),
    };
    let images = Images::of(&data).unwrap();
    let two_batches: Vec<u32> = (0..128).map(|row| row % 32).collect();
    let point: Vec<f32> = sequence(PARAMETERS, 17).iter().map(|w| *w as f32).collect();
    let (direction, weights) = (sequence(PARAMETERS, 19), sequence(PARAMETERS, 23));
    let references = [
        (
            false,
            "1.2162902 -0.0388899 0.7345179 -0.0753947 0.7045809 0.0299895 0.0828507 0.0018645",
        ),
        (
            true,
            "1.6157101 0.2409054 1.2904989 -0.0272477 2.2719069 0.2597525 0.2987141 0.1806205",
        ),
    ];
    for (normalised, expected) in references {
        let network = Network::new(6, &[[3, 1], [4, 2]], 3, normalised);
        let mut loss = TrainingLoss::new(network, &images, &two_batches, PARAMETERS);
        let (mut g, mut h) = ([f64::NAN; PARAMETERS], [f64::NAN; PARAMETERS]);
        let value = loss.gradient(&point, &mut g);
        loss.hessian_product(&point, &direction, &mut h);
        let found = [
            value,
            dot(&g, &weights),
            norm(&g),
            dot(&h, &weights),
            norm(&h),
            h[0],
            h[28],
            h[252],
        ];
        let expected: Vec<f64> = expected
            .split(' ')
            .map(|word| word.parse().unwrap())
            .collect();
        near(&found, &expected, 1e-5);
    }
}
