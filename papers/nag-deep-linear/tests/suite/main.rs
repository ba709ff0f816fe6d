//! Tests against closed forms, reference values and independent implementations, and of invalid
//! axis values.

mod measurements;
mod reference;

use harness_numerics::kernels::{dot, norm};
use harness_numerics::spectrum::symmetric_eigenvalues;
use harness_testkit::one::{point, refuses_nonsense};
use kit_nets::{Activation, Layer, Targets, Workspace};
use kit_optimisers::{HeavyBall, Nesterov, descend};
use libm::{cos, pow, sin};
use nag_deep_linear::PAPER;
use nag_deep_linear::descent::{Method, MomentumKind, Recursion, Training};
use nag_deep_linear::network::Network;
use nag_deep_linear::parameters::critical_momentum;
use nag_deep_linear::start::{Architecture, Data, coordinates, residual};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const ALL: [MomentumKind; 3] = [
    MomentumKind::Nesterov,
    MomentumKind::HeavyBall,
    MomentumKind::None,
];

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

const fn method(memory: MomentumKind, step_size: f64, momentum: f64) -> Method {
    Method {
        memory,
        step_size,
        momentum,
    }
}

fn near(value: f64, expected: f64, tolerance: f64) {
    assert!(
        (value - expected).abs() <= tolerance,
        "{value}, not {expected}"
    );
}

/// Returns the relative errors `e_0`, …, `e_steps`.
fn errors(network: &Network, method: Method, steps: usize) -> Vec<f64> {
    let mut training = Training::new(network, method);
    let mut errors = vec![training.error()];
    errors.extend((0..steps).map(|_| {
        training.step();
        training.error()
    }));
    errors
}

/// Returns the errors predicted by the linear recursion.
fn linear(gram: &[f64], first: &[f64], method: Method, steps: usize) -> Vec<f64> {
    let mut recursion = Recursion::new(gram, first, method);
    let mut errors = vec![1.0];
    errors.extend((0..steps).map(|_| {
        recursion.step();
        norm(&recursion.residual) / norm(first)
    }));
    errors
}

fn same(one: &[f64], other: &[f64], tolerance: f64) {
    assert_eq!(one.len(), other.len());
    let pairs = one.iter().zip(other);
    pairs.for_each(|(a, b)| near(*a, *b, tolerance));
}

fn plane() -> Data {
    Data {
        inputs: 2,
        outputs: 1,
        singular_values: vec![1.0, 0.5],
        target: vec![0.6, -0.4],
    }
}

fn data(seed: u64) -> Data {
    Data::draw(20.0, &mut seeded_rng(seed))
}

// ── Golden values, made by other code ────────────────────────────────────────────────────────────

#[test]
fn a_small_fully_connected_network_has_its_golden_values() {
    let widths = vec![2, 8, 8, 1];
    let entry = |layer: usize, row: usize, column: usize| {
        let (l, i, j) = (layer as f64, row as f64, column as f64);
        2.0_f64.sqrt() * sin(1.0 + l + 2.0 * i + 0.7 * j + 1.3 * i * j)
    };
    let weights = |layer: usize| {
        let columns = 0..widths[layer];
        columns
            .flat_map(|column| (0..widths[layer + 1]).map(move |row| (row, column)))
            .map(|(row, column)| entry(layer, row, column))
            .collect()
    };
    let network = Network {
        inputs: vec![1.0, 0.0, 0.0, 0.5],
        weights: (0..3).map(weights).collect(),
        readout: vec![0.125],
        target: plane().target,
        widths: widths.clone(),
    };
    let gram = network.gram();
    let values = symmetric_eigenvalues(&gram, 2).expect("finite");
    same(&values, &[0.777_320_32, 3.413_045_48], 1e-8);
    let golden = [
        [0.489_174_900, 0.375_604_542, 0.058_177_253, 0.000_423_086],
        [0.597_057_893, 0.463_180_470, 0.054_984_099, 0.005_545_816],
        [0.597_057_893, 0.470_412_531, 0.289_756_874, 0.032_632_991],
    ];
    for (memory, golden) in ALL.into_iter().zip(golden) {
        let errors = errors(&network, method(memory, 0.2, 0.6), 20);
        same(&[1, 2, 5, 20].map(|step| errors[step]), &golden, 1e-8);
    }
    let nesterov = method(MomentumKind::Nesterov, 0.2, 0.6);
    let first = Training::new(&network, nesterov).residual;
    near(norm(&first), 0.594_397_902_3, 1e-9);
    let errors = linear(&gram, &first, nesterov, 20);
    let golden = [0.488_671_803, 0.374_243_384, 0.038_056_114, 0.000_742_807];
    same(&[1, 2, 5, 20].map(|step| errors[step]), &golden, 1e-8);
}

#[test]
fn a_small_resnet_has_its_golden_values_at_both_widths() {
    let first = |index: usize| {
        let (i, j) = ((index % 6) as f64, (index / 6) as f64);
        (1.0_f64 / 3.0).sqrt() * sin(1.0 + i + 2.2 * j + 0.9 * i * j)
    };
    let mut vectors: Vec<f64> = (0..12).map(first).collect();
    vectors.extend((0..6).map(|j| 2.0_f64.sqrt() * cos(0.5 + 0.7 * f64::from(j))));
    let full = residual(&plane(), 4, &vectors, 6);
    let (vectors, width) = coordinates(vectors, 6);
    assert_eq!(width, 3);
    let reduced = residual(&plane(), 4, &vectors, width);
    let values = symmetric_eigenvalues(&full.gram(), 2).expect("finite");
    same(&values, &[5.223_352_2, 26.252_577_9], 1e-7);
    let nesterov = method(MomentumKind::Nesterov, 0.02, 0.7);
    let errors = [full, reduced].map(|network| errors(&network, nesterov, 20));
    let golden = [0.336_042_368, 0.184_536_263, 0.179_071_879, 0.003_236_163];
    same(&[1, 2, 5, 20].map(|step| errors[0][step]), &golden, 1e-8);
    same(&errors[0], &errors[1], 1e-10);
}

// ── The linear recursion ─────────────────────────────────────────────────────────────────────────

#[test]
fn one_layer_is_exactly_linear() {
    let data = data(1);
    let network = Architecture::FullyConnected.network(&data, 1, 99, 1.0, &mut seeded_rng(2));
    let gram = network.gram();
    for memory in ALL {
        let method = method(memory, 0.5, 0.8);
        let first = Training::new(&network, method).residual;
        let expected = linear(&gram, &first, method, 100);
        same(&errors(&network, method, 100), &expected, 1e-12);
    }
}

#[test]
fn modes_decay_as_their_roots_say() {
    // ηλ = 1/k has the double root z = 1 − 1/√k: e_t = z^t (1 + t/(√k + 1)).
    let double = method(MomentumKind::Nesterov, 1.0 / 16.0, critical_momentum(16.0));
    let errors = linear(&[1.0], &[1.0], double, 40);
    let golden = [0.9, 0.7875, 0.168_940_544_128_417_97, 9.050_926_6e-5];
    same(&[1, 2, 10, 40].map(|step| errors[step]), &golden, 1e-12);
    for (condition, momentum, rate) in [
        (10.0, 0.752_201_313_8, 0.154_67),
        (100.0, 0.914_386_053_0, 0.046_16),
    ] {
        near(critical_momentum(5.0 * condition), momentum, 1e-10);
        let nesterov = method(MomentumKind::Nesterov, 0.5, momentum);
        let e = linear(&[1.0 / condition], &[1.0], nesterov, 3);
        // For complex roots, E_{t+1}E_{t−1} − E_t² shrinks by the factor |z|² per step.
        let falls = (e[3] * e[1] - e[2] * e[2]) / (e[2] * e[0] - e[1] * e[1]);
        near(1.0 - falls.sqrt(), rate, 1e-5);
    }
}

#[test]
fn the_bounds_have_constants_below_two_and_a_half() {
    // The smallest eigenvalue is `least` over the condition number.
    for (condition, least, speed, constant) in [
        (50.0_f64, 1.0, 0.8, 1.83),
        (500.0, 1.0, 0.8, 2.10),
        (50.0, 1.2, 1.0, 2.06),
        (500.0, 1.2, 1.0, 2.32),
    ] {
        let decay = 1.0 - speed / condition.sqrt();
        let mut worst = 0.0_f64;
        for index in 0..=200 {
            let eigenvalue = 1.25 * pow(1.25 * condition / least, -f64::from(index) / 200.0);
            let nesterov = method(MomentumKind::Nesterov, 1.0, critical_momentum(condition));
            let errors = linear(&[eigenvalue], &[1.0], nesterov, 200);
            let ratios = errors.iter().enumerate();
            worst = ratios.fold(worst, |most, (t, e)| most.max(e / pow(decay, t as f64)));
        }
        near(worst, constant, 0.01);
    }
}

// ── Second implementations ───────────────────────────────────────────────────────────────────────

/// Converts a network to a `kit_nets` network without biases or activations, with its inputs and
/// weights.
fn general(network: &Network) -> (kit_nets::Network<f64>, Vec<f64>, Vec<f64>) {
    let layers = network.widths[1..].iter().map(|outputs| Layer {
        outputs: *outputs,
        bias: false,
        normalisation: None,
        activation: Activation::Identity,
    });
    let general = kit_nets::Network::new(network.widths[0], layers.collect());
    // Scaling by a after the last layer is equivalent to scaling before the first.
    let inputs = network.inputs.iter().map(|x| network.readout[0] * x);
    (general, inputs.collect(), network.weights.concat())
}

#[test]
fn training_does_what_general_networks_and_optimisers_do() {
    let network = Architecture::FullyConnected.network(&data(3), 3, 13, 1.0, &mut seeded_rng(4));
    for memory in ALL {
        let (step_size, momentum) = (0.1, 0.7);
        let mut training = Training::new(&network, method(memory, step_size, momentum));
        let (general, inputs, mut weights) = general(&network);
        let mut heavy_ball = HeavyBall::new(weights.len(), momentum);
        let mut nesterov = Nesterov::new(&weights);
        let mut workspace = Workspace::default();
        for _ in 0..20 {
            training.step();
            let mut gradient = vec![0.0; weights.len()];
            let (buffers, targets) = (&mut workspace, Targets::Values(&network.target));
            general.add_gradient(&weights, &inputs, targets, 1.0, buffers, &mut gradient);
            match memory {
                MomentumKind::None => descend(step_size, &mut weights, &gradient),
                MomentumKind::HeavyBall => heavy_ball.step(step_size, &mut weights, &gradient),
                MomentumKind::Nesterov => {
                    nesterov.step(step_size, momentum, &mut weights, &gradient);
                }
            }
        }
        same(&training.network.weights.concat(), &weights, 1e-12);
        assert!(training.error() < 0.9, "it has learnt something");
    }
}

#[test]
fn the_gram_matrix_is_that_of_the_gradients() {
    let network = Architecture::FullyConnected.network(&data(5), 4, 7, 1.0, &mut seeded_rng(6));
    let (general, inputs, weights) = general(&network);
    let mut workspace = Workspace::default();
    let order = network.target.len();
    let gradient = |index: usize| {
        let mut derivatives = vec![0.0; order];
        derivatives[index] = 1.0;
        let mut gradient = vec![0.0; weights.len()];
        general.forward(&weights, &inputs, &mut workspace);
        workspace.set_output_gradient(&derivatives);
        general.backward(&weights, &inputs, &mut workspace, &mut gradient);
        gradient
    };
    let gradients: Vec<Vec<f64>> = (0..order).map(gradient).collect();
    let products = gradients
        .iter()
        .flat_map(|a| gradients.iter().map(|b| dot(a, b)));
    same(&network.gram(), &products.collect::<Vec<_>>(), 1e-11);
}

// ── Invariances ──────────────────────────────────────────────────────────────────────────────────

#[test]
fn a_transposed_network_is_trained_alike() {
    let network = Architecture::FullyConnected.network(&data(10), 3, 11, 1.0, &mut seeded_rng(11));
    let transposed = network.transposed();
    assert_eq!(transposed.examples(), network.outputs());
    for memory in ALL {
        let method = method(memory, 0.1, 0.8);
        same(
            &errors(&network, method, 50),
            &errors(&transposed, method, 50),
            1e-12,
        );
    }
    same(
        &transposed.transposed().weights.concat(),
        &network.weights.concat(),
        0.0,
    );
}

#[test]
fn without_momentum_all_methods_are_one_and_scales_do_not_matter() {
    let data = data(7);
    for architecture in [Architecture::FullyConnected, Architecture::Residual] {
        let network = architecture.network(&data, 3, 12, 1.0, &mut seeded_rng(8));
        let step_size = 0.5 / architecture.nominal_eigenvalue(data.outputs, 3, 12);
        let [one, two, three] =
            ALL.map(|memory| errors(&network, method(memory, step_size, 0.0), 50));
        assert!(one == two && two == three);
        let mut scaled = network.clone();
        scaled.inputs.iter_mut().for_each(|x| *x *= 4.0);
        scaled.target.iter_mut().for_each(|y| *y *= 4.0);
        let nesterov = |step_size| method(MomentumKind::Nesterov, step_size, 0.6);
        let small = errors(&scaled, nesterov(step_size / 16.0), 50);
        assert_eq!(errors(&network, nesterov(step_size), 50), small);
    }
}

/// Uses X = `UΣVᵀ` with three samples of rank 2, first-layer weights `W_1Uᵀ`, and a target that no
/// network can fit exactly. The residual is that of the diagonal problem plus a constant part.
#[test]
fn rotations_and_what_cannot_be_fitted_change_nothing() {
    let network = Architecture::FullyConnected.network(&plane(), 3, 9, 1.0, &mut seeded_rng(9));
    let right = [[1.0, 2.0, 2.0], [2.0, 1.0, -2.0], [2.0, -2.0, 1.0]].map(|v| v.map(|x| x / 3.0));
    let (c, s) = (0.8, 0.6);
    let mut rotated = network.clone();
    rotated.inputs = (0..3)
        .flat_map(|sample| {
            let (x, y) = (right[0][sample], 0.5 * right[1][sample]);
            [c * x - s * y, s * x + c * y]
        })
        .collect();
    let target =
        |sample: usize| 0.6 * right[0][sample] - 0.4 * right[1][sample] + 0.7 * right[2][sample];
    rotated.target = (0..3).map(target).collect();
    let (first, second) = network.weights[0].split_at(9);
    let pairs = || first.iter().zip(second);
    let columns = pairs().map(|(a, b)| c * a - s * b);
    rotated.weights[0] = columns.chain(pairs().map(|(a, b)| s * a + c * b)).collect();
    let nesterov = method(MomentumKind::Nesterov, 0.15, 0.6);
    let mut trainings = [&network, &rotated].map(|network| Training::new(network, nesterov));
    for _ in 0..40 {
        let [plain, rotated] = trainings.each_ref().map(|training| &training.residual);
        near(dot(&right[2], rotated), -0.7, 1e-13);
        near(dot(&right[0], rotated), plain[0], 1e-13);
        near(dot(&right[1], rotated), plain[1], 1e-13);
        trainings.iter_mut().for_each(Training::step);
    }
}

// ── Experiments ──────────────────────────────────────────────────────────────────────────────────

#[test]
fn data_keep_their_draws_at_every_condition() {
    for seed in 0..50 {
        let [one, other] =
            [10.0, 1000.0].map(|condition| Data::draw(condition, &mut seeded_rng(seed)));
        let rank = one.singular_values.len();
        assert!((2..=one.inputs).contains(&rank) && one.inputs <= 6 && one.outputs <= 3);
        assert!(one.singular_values.is_sorted_by(|a, b| a >= b));
        let last = other.singular_values[rank - 1];
        near(last, 1000.0_f64.sqrt().recip(), 1e-15);
        for (a, b) in one.singular_values.iter().zip(&other.singular_values) {
            near(a * a * a, *b, 1e-14);
        }
        near(one.target[0], other.target[0], 0.0);
    }
}

#[test]
fn nonsense_is_refused_by_name() {
    refuses_nonsense(
        &PAPER,
        &[
            ("condition", &[0.0, -10.0, 1e5, f64::INFINITY]),
            ("depth", &[0.0, -1.0, 1.5, 65.0]),
            ("width", &[0.0, -1.0, 2.5, 5000.0]),
            ("widening", &[0.0, 0.5, 65.0]),
            ("draws", &[0.0, 101.0]),
            ("steps", &[0.0, -1.0]),
        ],
    );
    let runner = PAPER.runner("bound").expect("the code has it");
    let refused = |axes: &[(&str, &str)]| {
        let ended = (runner.validate)(&point(&PAPER, "bound", axes), None);
        ended.err().and_then(|error| error.axis).unwrap_or_default()
    };
    assert_eq!(refused(&[("depth", "64"), ("width", "4096")]), "width");
    assert_eq!(refused(&[("scale", "0")]), "scale");
    assert_eq!(refused(&[("scale", "2")]), "");
}
