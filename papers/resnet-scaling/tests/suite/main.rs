//! Tests against reference values, closed forms and naive implementations, and of invalid axis values.

mod demo;
mod limits;
mod measurements;
mod method;
mod plain;
mod reference;
mod vectors;

use harness_cell::Dataset;
use harness_numerics::random::uniform;
use harness_testkit::one::{point, refuses_nonsense, run};
use kit_optimisers::{Adam, Betas};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use resnet_scaling::PAPER;
use resnet_scaling::experiments::depths::depths;
use resnet_scaling::fast::diagnostics::Diagnostics;
use resnet_scaling::fast::network::{
    Activation, Delta, Identity, Network, Relu, Smoothing, Softplus, Tanh,
};
use resnet_scaling::fast::passes::{BATCH, Method, Panel, Passes};
use resnet_scaling::problems::data::{Samples, convolution, target};

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

#[track_caller]
fn near(found: f64, expected: f64, tolerance: f64) {
    let error = (found - expected).abs();
    assert!(error <= tolerance, "{found} is not {expected}");
}

#[test]
fn no_axis_takes_nonsense() {
    const COUNT: &[f64] = &[-1.0, 0.0, 2.5, 1e300, 4_294_967_296.0];
    refuses_nonsense(
        &PAPER,
        &[
            ("tolerance", &[0.0, -1.0, f64::INFINITY]),
            ("learning-rate", &[0.0, -1.0, f64::INFINITY]),
            ("initial-deviation", &[0.0, -1.0, f64::INFINITY]),
            ("depth", COUNT),
            ("width", COUNT),
            ("epochs", &[-1.0, 2.5, 1e300]),
            ("max-epochs", &[-1.0, 2.5, 1e300]),
            ("depth-ratio", &[-1.0, 0.0, 1.0, 1.001, 1e300]),
            ("depth-divisor", COUNT),
            ("min-depth", &[-1.0, 0.0, 2.5, 3e6]),
            ("max-depth", &[-1.0, 0.0, 2.5, 3e6]),
            ("group", &[0.0, 3.0, 8.0]),
            ("paths", COUNT),
            ("fine-grid", &[0.0, 1.0, 2.5, 65.0]),
            ("alpha", &[-0.1, f64::INFINITY]),
            ("excess", &[-1.5, f64::INFINITY]),
            ("entry", &[-1.0, 2.5, 100.0]),
        ],
    );
}

#[test]
fn what_two_axes_make_impossible_is_refused() {
    let refusal = |experiment: &str, runs: &str, axes: &[(&str, &str)]| {
        let runner = PAPER.runner(runs).expect("bound");
        let axes = point(&PAPER, experiment, axes);
        let error = (runner.validate)(&axes, Some("max-depth")).expect_err("impossible");
        error.to_string()
    };
    assert_eq!(
        refusal("deep", "study", &[("min-depth", "17"), ("max-depth", "31")]),
        "axis `min-depth`: no power of 2 lies between 17 and 31; change `depth-ratio` or `max-depth`"
    );
    assert_eq!(
        refusal("scalar", "scalar", &[("min-depth", "12")]),
        "axis `min-depth`: 12 is not a power of two up to max-depth, 64"
    );
}

#[test]
fn depths_are_those_of_the_released_runs() {
    let thirds = [
        3, 4, 5, 6, 8, 10, 12, 16, 20, 25, 32, 40, 50, 64, 80, 101, 128, 161, 203, 256, 322, 406,
        512, 645, 812, 1024, 1290, 1625, 2048, 2580, 3250, 4096, 5160, 6501, 8192, 10321,
    ];
    assert_eq!(depths(1.259_921_05, 3, 10_321), thirds);
    assert_eq!(depths(1.259_921_05, 3, 645), thirds[..24]);
    let fifths = depths(1.2, 3, 9100);
    assert_eq!(fifths.len(), 44);
    assert_eq!(fifths[..9], [3, 4, 5, 6, 7, 8, 10, 12, 15]);
    assert_eq!(fifths[41..], [6319, 7583, 9100]);
}

// ── Data ─────────────────────────────────────────────────────────────────────────────────────────

#[test]
fn samples_come_from_the_raw_inputs_and_have_unit_length() {
    let mut z = [0.3, -0.7];
    target(&mut z);
    near(z[0], 2.599_350_042_243_779, 1e-13);
    near(z[1], 1.430_103_766_115_79, 1e-13);
    let samples = Samples::<10>::synthetic(3, &mut seeded_rng(5));
    let mut again = seeded_rng(5);
    let mut raw: Vec<f64> = (0..10).map(|_| uniform(&mut again, -1.0, 1.0)).collect();
    for part in 0..2 {
        let length = raw.iter().map(|x| x * x).sum::<f64>().sqrt();
        for (found, x) in samples.0[0][part].iter().zip(&raw) {
            near(f64::from(*found), x / length, 1e-7);
        }
        target(&mut raw);
    }
}

#[test]
fn images_pass_convolutions_and_labels_become_unit_vectors() {
    let image: Vec<f64> = (0..16).map(f64::from).collect();
    assert_eq!(
        convolution(&image, &[0.0, 1.0, 0.0, 0.0], 2),
        [1.0, 3.0, 9.0, 11.0]
    );
    for (side, layers) in [(8, &[[4, 1]][..]), (28, &[[5, 2], [3, 2]])] {
        let columns = side * side + 1;
        let value = |index: usize| match index % columns {
            last if last == side * side => (index / columns % 10) as f64,
            pixel => ((index * 7 + pixel * 3) % 17) as f64,
        };
        let images = Dataset {
            name: "images".into(),
            rows: 40,
            columns,
            values: (0..40 * columns).map(value).collect(),
        };
        let samples = Samples::<25>::embedded(&images, 32, layers, &mut seeded_rng(5));
        assert_eq!(samples.0.len(), 32);
        for [x, y] in &samples.0 {
            near(f64::from(x.iter().map(|x| x * x).sum::<f32>()), 1.0, 1e-6);
            near(f64::from(y[..10].iter().sum::<f32>()), 1.0, 0.0);
        }
    }
}

// ── Passes ───────────────────────────────────────────────────────────────────────────────────────

/// The reference network of width 2, padded with three inactive neurons: losses and gradients are
/// 2/5 of the reference values.
fn golden(delta: Delta, scales: &[f64]) -> Network<f64, 5> {
    let mut network = Network::draw(delta, 3, &mut seeded_rng(0));
    network.weights.fill(0.0);
    for k in 0..3 {
        let block = &mut network.weights[k * Network::<f64, 5>::BLOCK..];
        for i in 0..2 {
            for j in 0..2 {
                block[i * 5 + j] = 0.1 * libm::sin((1 + 4 * k + 2 * i + j) as f64);
            }
            block[25 + i] = 0.1 * libm::cos((2 * k + i) as f64);
        }
    }
    network.scales = scales.to_vec();
    network
}

/// Two samples, each sixteen times.
fn golden_batch() -> [Panel<f64, 5>; 2] {
    let mut batch = [[[0.0; BATCH]; 5]; 2];
    for lane in 0..BATCH {
        let samples = [[[1.0, 0.0], [0.0, 1.0]], [[0.6, -0.8], [1.0, 0.0]]];
        for (panel, values) in batch.iter_mut().zip(samples[lane % 2]) {
            (panel[0][lane], panel[1][lane]) = (values[0], values[1]);
        }
    }
    batch
}

/// Layers with zero weights are the identity, so they only move the others within and across the
/// groups that are updated together.
#[test]
fn a_layer_gets_the_same_update_at_any_index() {
    const BLOCK: usize = Network::<f64, 5>::BLOCK;
    let updated = |before: usize, after: usize| {
        let mut network = golden(Delta::Held, &[0.3]);
        let [front, back] = [before, after].map(|layers| vec![0.0; layers * BLOCK]);
        network.weights = [front, network.weights, back].concat();
        let adam = Adam::new(network.weights.len() + 1, 0.01, Betas::DEFAULT, 1e-8);
        let mut passes = Passes::<f64, 5, 16>::new(network.depth());
        passes.step::<Tanh>(&mut network, &golden_batch(), &mut Method::Adam(adam));
        let weights = network.weights[before * BLOCK..][..3 * BLOCK].iter();
        weights.map(|weight| weight.to_bits()).collect::<Vec<_>>()
    };
    for (before, after) in [(29, 0), (31, 0), (62, 40)] {
        assert_eq!(updated(before, after), updated(0, 0));
    }
}

fn check_golden<A: Activation>(
    (delta, scales): (Delta, &[f64]),
    losses: [f64; 3],
    in_weights: [f64; 4],
    in_scales: &[f64],
) {
    let (start, batch) = (golden(delta, scales), golden_batch());
    let mut passes = Passes::<f64, 5, 16>::new(3);
    let mut end = start.clone();
    let loss = passes.step::<A>(&mut end, &batch, &mut Method::Descent(1.0));
    near(loss, 0.4 * losses[0], 1e-14);
    for (index, expected) in [0, 1, 5, 6].into_iter().zip(in_weights) {
        near(
            start.weights[index] - end.weights[index],
            0.4 * expected,
            1e-14,
        );
    }
    for ((before, after), expected) in start.scales.iter().zip(&end.scales).zip(in_scales) {
        near(before - after, 0.4 * expected, 1e-14);
    }
    let count = start.weights.len() + start.scales.len();
    let mut adam = Method::Adam(Adam::new(count, 0.01, Betas::DEFAULT, 1e-8));
    let mut network = start;
    // A smaller gradient is slightly more sensitive to the 1e-8 in Adam's denominator.
    for expected in losses {
        near(
            passes.step::<A>(&mut network, &batch, &mut adam),
            0.4 * expected,
            1e-7,
        );
    }
}

#[test]
fn passes_have_the_golden_values() {
    check_golden::<Tanh>(
        (Delta::Shared, &[0.5]),
        [
            0.698_958_706_952_045,
            0.656_852_978_875_448,
            0.615_820_161_456_240,
        ],
        [
            0.195_951_242_351_792,
            -0.371_359_995_750_656,
            0.067_797_211_110_818,
            0.154_917_142_969_422,
        ],
        &[-0.008_113_220_142_799],
    );
    check_golden::<Tanh>(
        (Delta::One, &[1.0]),
        [
            0.691_876_049_160_474,
            0.610_254_257_922_983,
            0.537_746_515_041_722,
        ],
        [
            0.412_301_531_602_819,
            -0.757_654_303_913_641,
            0.116_349_925_350_144,
            0.304_230_915_669_456,
        ],
        &[0.0],
    );
    check_golden::<Relu>(
        (Delta::Shared, &[-0.5]),
        [
            0.660_396_900_252_218,
            0.640_160_067_019_432,
            0.621_255_300_106_138,
        ],
        [
            0.227_879_495_951_253,
            -0.331_751_142_692_362,
            0.060_185_188_478_461,
            0.133_161_519_134_713,
        ],
        &[0.059_837_335_899_626],
    );
    check_golden::<Relu>(
        (Delta::Layered, &[0.5, -0.4, 0.3]),
        [
            0.663_600_057_037_898,
            0.645_525_214_107_758,
            0.628_025_372_022_512,
        ],
        [
            0.226_113_333_939_724,
            -0.334_683_677_293_047,
            0.062_540_071_160_499,
            0.137_071_565_268_960,
        ],
        &[-0.046_397_349_934_004, 0.0, -0.016_118_803_112_730],
    );
}

/// The mean squared error by the formula, neuron by neuron.
fn naive_loss<A: Activation, const D: usize>(
    network: &Network<f64, D>,
    [x, y]: &[Panel<f64, D>; 2],
) -> f64 {
    let mut sum = 0.0;
    for sample in 0..BATCH {
        let mut h: Vec<f64> = (0..D).map(|i| x[i][sample]).collect();
        for layer in 0..network.depth() {
            let block = network.block(layer);
            let z = |j: usize| (0..D).fold(block[D * D + j], |z, i| z + h[i] * block[i * D + j]);
            let steps: Vec<f64> = (0..D).map(|j| A::value(z(j))).collect();
            let scale = network.scale(layer);
            h.iter_mut().zip(&steps).for_each(|(h, s)| *h += scale * s);
        }
        sum += (0..D)
            .map(|i| (h[i] - y[i][sample]) * (h[i] - y[i][sample]))
            .sum::<f64>();
    }
    sum / (BATCH * D) as f64
}

fn check_gradient<A: Activation, const D: usize, const P: usize>(delta: Delta) {
    let mut start = Network::<f64, D>::draw(delta, 4, &mut seeded_rng(3));
    let samples = Samples::<D>::synthetic(BATCH, &mut seeded_rng(4));
    let mut batch = [[[0.0; BATCH]; D]; 2];
    samples.gather(&(0..BATCH as u32).collect::<Vec<u32>>(), &mut batch);
    for weight in &mut start.weights {
        *weight *= 300.0;
    }
    let mut end = start.clone();
    let loss = Passes::<f64, D, P>::new(4).step::<A>(&mut end, &batch, &mut Method::Descent(1.0));
    near(loss, naive_loss::<A, D>(&start, &batch), 1e-14);
    let difference = |change: &dyn Fn(&mut Network<f64, D>, f64)| {
        let at = |size: f64| {
            let mut moved = start.clone();
            change(&mut moved, size);
            naive_loss::<A, D>(&moved, &batch)
        };
        (at(1e-5) - at(-1e-5)) / 2e-5
    };
    // The first and the last weight and bias of a layer, and some between.
    for index in [0, D - 1, 2 * D + 3, D * D - 1, D * D, D * D + D - 1] {
        let index = Network::<f64, D>::BLOCK + index;
        let expected = difference(&|network, size| network.weights[index] += size);
        near(start.weights[index] - end.weights[index], expected, 1e-9);
    }
    if matches!(delta, Delta::Shared | Delta::Layered) {
        let expected = difference(&|network, size| network.scales[0] += size);
        near(start.scales[0] - end.scales[0], expected, 1e-9);
    }
}

#[test]
fn gradients_are_those_of_a_plain_loop() {
    check_gradient::<Softplus, 10, 16>(Delta::Shared);
    check_gradient::<Identity, 10, 16>(Delta::Held);
    check_gradient::<Tanh, 25, 32>(Delta::Layered);
    check_gradient::<Relu, 25, 32>(Delta::One);
}

// ── What is read from weights ────────────────────────────────────────────────────────────────────

#[test]
fn norms_have_the_golden_values() {
    let norms = golden(Delta::One, &[1.0]).norms();
    near(norms.largest, 0.155_179_570_699, 1e-12);
    near(
        norms.largest_increment,
        0.351_677_085_226 / libm::pow(3.0, 0.2),
        1e-12,
    );
    near(norms.root_sum_of_squares, 0.250_785_197_789, 1e-12);
    near(norms.variation, 0.149_934_696_166, 1e-12);
    // The magnitude of each δₖ enters.
    let scaled = golden(Delta::Layered, &[0.0, -2.0, 0.0]).norms();
    near(scaled.root_sum_of_squares, scaled.largest, 1e-15);
    near(
        scaled.variation,
        2.0 * scaled.largest * scaled.largest,
        1e-15,
    );
}

/// A network that has learnt nothing, with weights that matter.
fn wild(delta: Delta, depth: usize) -> Network<f64, 10> {
    let mut network = Network::<f64, 10>::draw(delta, depth, &mut seeded_rng(6));
    let factor = 100.0 * depth as f64;
    for weight in &mut network.weights {
        *weight *= factor;
    }
    network
}

#[test]
fn readings_know_the_networks_for_which_they_are_exact() {
    let samples = Samples::<10>::synthetic(256, &mut seeded_rng(7));
    let network = wild(Delta::Shared, 64);
    let linear = Diagnostics::of::<Identity, 10>(&network, &samples);
    near(linear.linear, 0.0, 1e-12);
    near(
        Diagnostics::of::<Relu, 10>(&network, &samples).neural,
        0.0,
        1e-12,
    );
    let tanh = Diagnostics::of::<Tanh, 10>(&network, &samples);
    assert!(
        tanh.linear > 1e-3 && tanh.neural < 1e-12,
        "δ is 1/L at first: {tanh:?}"
    );
    let mut scaled = network.clone();
    scaled.scales = vec![0.5];
    assert!(Diagnostics::of::<Tanh, 10>(&scaled, &samples).neural > 1e-2);
    // Independent layers turn by √2.
    near(tanh.bend, 2.0_f64.sqrt(), 0.15);

    // Only a bias, and targets at its end: an even straight path.
    let mut straight = Network::<f64, 10>::draw(Delta::One, 64, &mut seeded_rng(8));
    straight.weights.fill(0.0);
    for block in straight.weights.chunks_exact_mut(Network::<f64, 10>::BLOCK) {
        block[100] = 1.0 / 64.0;
    }
    let mut ends = samples;
    for [x, y] in &mut ends.0 {
        *y = *x;
        y[0] += 1.0;
    }
    let readings = Diagnostics::of::<Relu, 10>(&straight, &ends);
    near(readings.path_variation, 1.0 / 64.0, 1e-7);
    near(readings.bend, 0.0, 1e-12);
}

#[test]
fn a_trend_keeps_equal_layers_and_averages_others() {
    let samples = Samples::<10>::synthetic(256, &mut seeded_rng(9));
    let mut equal = wild(Delta::Shared, 70);
    let first = equal.block(0).to_vec();
    for block in equal.weights.chunks_exact_mut(first.len()) {
        block.copy_from_slice(&first);
    }
    for ratio in Diagnostics::of::<Tanh, 10>(&equal, &samples).trend {
        near(ratio, 1.0, 1e-12);
    }
    let network = wild(Delta::Layered, 96);
    for smoothing in Smoothing::ALL {
        let signed = smoothing == Smoothing::Signed;
        let smooth = network.trend(smoothing);
        let product = |layer: usize| {
            let scale = network.scales[layer];
            network.block(layer)[7] * if signed { scale } else { scale.abs() }
        };
        let sign = |layer: usize| network.scales[layer].signum();
        // Layers 3, 4 and 5 are one window.
        let together =
            |layer: &usize| smoothing != Smoothing::BySign || (sign(*layer) - sign(4)).abs() < 0.5;
        let products: Vec<f64> = (3..6).filter(together).map(product).collect();
        let mean = products.iter().sum::<f64>() / products.len() as f64;
        near(smooth.block(4)[7], mean, 1e-15);
        near(smooth.scales[4], if signed { 1.0 } else { sign(4) }, 0.0);
    }
}

#[test]
fn one_depth_above_the_target_leaves_no_numbers() {
    let run = run(&PAPER, "balanced-steps", &[("tolerance", "1e-9")]);
    let scalars = &run.records.scalars;
    assert!(scalars["alpha"].is_nan() && scalars["neural-over-linear"].is_nan());
    near(scalars["unconverged"], 2.0, 0.0);
    assert!(run.records.curves["max-norm"].values[0] > 0.0);
}
