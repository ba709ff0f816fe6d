//! Numbers computed by the authors' code: `instadeepai/scaling-resnets` at commit 01716a2, run with
//! `PyTorch` 2.13.

use harness_testkit::near;
use kit_optimisers::{Adam, Betas};
use libm::{cos, sin};
use resnet_scaling::fast::network::{Activation, Delta, Network, Relu, Tanh};
use resnet_scaling::fast::passes::{Method, Panel, Passes};
use resnet_scaling::problems::data::target;

/// Returns the loss before each of five Adam steps, and the final weight norms.
///
/// The network has four layers of width 5. Entry n of layer k (A row by row, then b) is
/// 0.3 sin(1 + k + n²). Sample s has xᵢ = sin(1 + 5s + i) and yᵢ = cos(2s + 3i).
fn train<A: Activation>(delta: Delta, scales: &[f64]) -> ([f64; 5], [f64; 4]) {
    const BLOCK: usize = Network::<f64, 5>::BLOCK;
    let entry = |index: usize| match (index / BLOCK, index % BLOCK) {
        (k, n @ ..30) => 0.3 * sin((1 + k + n * n) as f64),
        _ => 0.0,
    };
    let mut network = Network::<f64, 5> {
        delta,
        weights: (0..4 * BLOCK).map(entry).collect(),
        scales: scales.to_vec(),
    };
    let panel = |entry: fn(usize, usize) -> f64| -> Panel<f64, 5> {
        std::array::from_fn(|i| std::array::from_fn(|sample| entry(sample, i)))
    };
    let batch = [
        panel(|s, i| sin((1 + 5 * s + i) as f64)),
        panel(|s, i| cos((2 * s + 3 * i) as f64)),
    ];
    let count = network.weights.len() + scales.len();
    let mut adam = Method::Adam(Adam::new(count, 0.01, Betas::DEFAULT, 1e-8));
    let mut passes = Passes::<f64, 5, 16>::new(4);
    let losses = std::array::from_fn(|_| passes.step::<A>(&mut network, &batch, &mut adam));
    let norms = network.norms();
    let norms = [
        norms.largest,
        norms.largest_increment,
        norms.root_sum_of_squares,
        norms.variation,
    ];
    (losses, norms)
}

/// `FinalResNet` with `torch.optim.Adam` in double precision, then `compute_statistics` with
/// `Maximum`, `Increment`, `Root SSQ` and `QuadraticVariation`.
#[test]
fn training_and_norms_match_the_authors_code() {
    let (losses, norms) = train::<Tanh>(Delta::Shared, &[0.5]);
    let expected = [
        1.191_067_744_480,
        1.115_123_945_983,
        1.048_623_735_846,
        0.990_632_671_018,
        0.940_209_461_633,
    ];
    near(&losses, &expected, 5e-12);
    let expected = [
        1.120_324_752_734,
        1.032_806_014_188,
        2.106_685_742_652,
        3.019_201_909_720,
    ];
    near(&norms, &expected, 5e-12);

    let (losses, norms) = train::<Relu>(Delta::Layered, &[0.5, -0.4, 0.3, 0.2]);
    let expected = [
        1.010_439_764_822,
        0.980_540_687_083,
        0.953_513_303_528,
        0.928_983_678_401,
        0.906_326_455_593,
    ];
    near(&losses, &expected, 5e-12);
    let expected = [
        0.524_484_312_654,
        0.517_416_895_401,
        0.794_404_325_263,
        0.521_940_917_406,
    ];
    near(&norms, &expected, 5e-12);
}

/// The first sample of `generate_data_ODE(3, sin, cos, 0, 1, 1, scale=False)` with seed 0, in single
/// precision.
#[test]
fn synthetic_targets_match_the_authors_code() {
    let mut z = [-0.007_486_820, 0.536_443_591, -0.823_045_135];
    target(&mut z);
    near(&z, &[2.324_913_979, 2.799_444_199, 1.169_952_869], 5e-6);
}
