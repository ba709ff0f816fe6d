//! Reference values of the fact sheet, closed forms and identities.

mod measurements;
mod reference;

use harness_numerics::kernels::{dot, norm};
use harness_numerics::normal::normal_vector;
use harness_testkit::near;
use harness_testkit::one::refuses_nonsense;
use kit_nets::{Targets, Workspace};
use libm::{exp, sin};
use path_conditioned_training::PAPER;
use path_conditioned_training::criterion::Criterion;
use path_conditioned_training::kernel::{path_kernel, symmetries, unevenness};
use path_conditioned_training::methods::{Method, equal_norms, random_factors};
use path_conditioned_training::network::{Initial, ReluNetwork, Rescaling};
use path_conditioned_training::prediction::from_expected_energies;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn random_network(widths: &[usize], seed: u64) -> ReluNetwork {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    ReluNetwork::random(widths, Initial::Uniform, 1.0, &mut rng)
}

/// The sheet's net A, whose parameters are sines.
fn sines() -> ReluNetwork {
    let mut network = random_network(&[2, 3, 3, 2], 1);
    for (layer, ranges) in (1..).zip(network.shape.parameter_ranges()) {
        let width = network.widths[layer];
        for (index, weight) in network.parameters[ranges.weights.clone()]
            .iter_mut()
            .enumerate()
        {
            *weight = sin((1 + layer + 2 * (index % width) + 3 * (index / width)) as f64);
        }
        for (neuron, bias) in network.parameters[ranges.bias.clone()]
            .iter_mut()
            .enumerate()
        {
            *bias = 0.5 * sin(layer as f64 - neuron as f64);
        }
    }
    network
}

fn hidden(z: &Rescaling) -> Vec<f64> {
    z[1..z.len() - 1].concat()
}

// ── Reference values of the fact sheet ───────────────────────────────────────────────────────────

#[test]
fn the_criterion_has_its_reference_values() {
    let network = sines();
    let criterion = Criterion::of(&network);
    let [start, one, best] = [(0, 0.0), (1, 0.0), (1000, 1e-12)]
        .map(|(sweeps, tolerance)| criterion.minimise(sweeps, tolerance));
    near(
        &[criterion.parameters, criterion.trace(&start)],
        &[27.0, 25.232_168_5],
        1e-7,
    );
    let values = [&start, &one, &best].map(|z| criterion.value(z));
    near(
        &values,
        &[-1.828_363_25, -4.869_293_22, -5.179_556_67],
        1e-8,
    );
    let expected = [-0.40245, -0.08109, 0.35068, -0.03470, -0.76450, -0.41925];
    near(&hidden(&best), &expected, 1e-5);
    let expected = [-0.50717, -0.18327, 0.27089, 0.17016, -0.90051, -0.36306];
    near(&hidden(&equal_norms(&network)), &expected, 1e-4);
}

#[test]
fn kernel_and_outputs_have_their_reference_values() {
    let network = sines();
    near(
        &network.outputs(&[0.5, -1.0]),
        &[-1.195_591_97, -0.845_997_39],
        1e-8,
    );
    let best = Criterion::of(&network).minimise(1000, 1e-12);
    let values = [
        unevenness(&network),
        unevenness(&network.rescaled(&best)),
        unevenness(&network.rescaled(&equal_norms(&network))),
    ];
    near(&values, &[0.263_959_21, 0.162_179_30, 0.174_279_46], 1e-5);
}

#[test]
fn predictions_have_their_reference_values() {
    for (widths, initial, scale, expected) in [
        (
            [2, 32, 32, 32, 32, 2],
            Initial::Uniform,
            1.0,
            [2.66196, 1.41532, 0.25985, -0.74043],
        ),
        (
            [32, 8, 32, 8, 32, 32],
            Initial::He,
            1.0,
            [0.76571, 0.14150, 0.98806, 0.47175],
        ),
        (
            [32; 6],
            Initial::He,
            0.25,
            [0.45488, 0.99162, 1.48972, 1.50094],
        ),
    ] {
        let z = from_expected_energies(&widths, initial, scale);
        near(&z[1..5], &expected, 1e-5);
    }
}

// ── The path kernel ──────────────────────────────────────────────────────────────────────────────

/// The parameters on each path from an input or a bias to an output.
fn paths(network: &ReluNetwork) -> Vec<Vec<usize>> {
    let mut ending: Vec<Vec<Vec<usize>>> = vec![vec![Vec::new()]; network.widths[0]];
    for (layer, ranges) in (1..).zip(network.shape.parameter_ranges()) {
        let width = network.widths[layer];
        let into = |neuron: usize| {
            let mut paths: Vec<Vec<usize>> = Vec::new();
            for (row, before) in ending.iter().enumerate() {
                let weight = ranges.weights.start + row * width + neuron;
                paths.extend(
                    before
                        .iter()
                        .map(|path| [path.as_slice(), &[weight]].concat()),
                );
            }
            paths.extend(ranges.bias.clone().nth(neuron).map(|bias| vec![bias]));
            paths
        };
        ending = (0..width).map(into).collect();
    }
    ending.concat()
}

#[test]
fn the_kernel_is_that_of_all_paths() {
    let network = sines();
    let (kernel, count) = (path_kernel(&network), network.parameters.len());
    let mut expected = vec![0.0; count * count];
    for path in paths(&network) {
        let derivative = |parameter: usize| {
            let others = path.iter().filter(|other| **other != parameter);
            others
                .map(|other| network.parameters[*other])
                .product::<f64>()
        };
        for row in &path {
            for column in path.iter().filter(|column| *column <= row) {
                expected[row * count + column] += derivative(*row) * derivative(*column);
            }
        }
    }
    near(&kernel, &expected, 1e-12);
    let criterion = Criterion::of(&network);
    let trace: f64 = kernel.iter().step_by(count + 1).sum();
    near(&[trace], &[criterion.trace(&network.no_rescaling())], 1e-12);
    // Rescaling does not change the path-lifting.
    let entry = |row: usize, column: usize| kernel[row.max(column) * count + row.min(column)];
    for direction in symmetries(&network).chunks_exact(count) {
        for row in 0..count {
            let entries: Vec<f64> = (0..count).map(|column| entry(row, column)).collect();
            assert!(dot(&entries, direction).abs() < 1e-12);
        }
    }
}

// ── The criterion ────────────────────────────────────────────────────────────────────────────────

#[test]
fn sweeps_lower_the_criterion_until_its_gradient_is_zero() {
    for (seed, widths) in [(1, [2, 9, 7, 3]), (2, [20, 5, 12, 10])] {
        let criterion = Criterion::of(&random_network(&widths, seed));
        let mut z = criterion.minimise(0, 0.0);
        for _ in 0..1000 {
            let before = criterion.value(&z);
            criterion.sweep(&mut z);
            assert!(criterion.value(&z) <= before + 1e-12);
        }
        assert!(norm(&criterion.gradient(&z).concat()) < 1e-9);
        // Any other point has a higher value, consistent with the gradient.
        let mut moved = z.clone();
        moved[1][0] += 1e-3;
        let derivative = (criterion.value(&moved) - criterion.value(&z)) / 1e-3;
        assert!(derivative > 0.0);
        near(
            &[derivative],
            &[0.5 * criterion.gradient(&moved)[1][0]],
            1e-5,
        );
    }
}

#[test]
fn a_minimiser_stays_and_does_not_depend_on_the_copy() {
    let network = random_network(&[10, 8, 9, 4], 3);
    let minimise =
        |network: &ReluNetwork| network.rescaled(&Criterion::of(network).minimise(10_000, 1e-13));
    let best = minimise(&network);
    let again = Criterion::of(&best).path_cond().concat();
    assert!(norm(&again) < 1e-10);
    let factors = random_factors(&network, 8.0, &mut ChaCha8Rng::seed_from_u64(4));
    let other = minimise(&network.rescaled(&factors));
    near(&other.parameters, &best.parameters, 1e-10);
}

#[test]
fn a_dead_neuron_is_left_alone() {
    let mut network = random_network(&[3, 2, 2], 5);
    let ranges = network.shape.parameter_ranges()[1].weights.clone();
    network.parameters[ranges][..2].fill(0.0);
    for z in [Criterion::of(&network).path_cond(), equal_norms(&network)] {
        near(&z[1][..1], &[0.0], 0.0);
        assert!(z[1][1].is_finite() && z[1][1].abs() > 0.0);
    }
}

// ── Symmetries and training ──────────────────────────────────────────────────────────────────────

#[test]
fn renamed_neurons_keep_the_function() {
    let network = random_network(&[3, 7, 6, 2], 6);
    let mut rng = ChaCha8Rng::seed_from_u64(7);
    let inputs = normal_vector(&mut rng, 1.0, 30);
    let renamed = Method::Renamed.start(&network, 1.0, &mut rng);
    assert!(
        network
            .parameters
            .iter()
            .zip(&renamed.parameters)
            .any(|(a, b)| (a - b).abs() > 0.1)
    );
    near(&renamed.outputs(&inputs), &network.outputs(&inputs), 1e-13);
}

/// Losses of gradient descent with a step size for each parameter.
fn losses(network: &ReluNetwork, step_sizes: &[f64]) -> Vec<f64> {
    let inputs = normal_vector(&mut ChaCha8Rng::seed_from_u64(8), 1.0, 40);
    let classes: Vec<u32> = inputs
        .iter()
        .step_by(2)
        .map(|x| u32::from(*x > 0.0))
        .collect();
    let targets = Targets::Classes(&classes);
    let (mut network, mut workspace) = (network.clone(), Workspace::default());
    let mut losses = Vec::new();
    for _ in 0..100 {
        let mut gradient = vec![0.0; step_sizes.len()];
        let parameters = &mut network.parameters;
        let shape = &network.shape;
        shape.add_gradient(
            parameters,
            &inputs,
            targets,
            0.05,
            &mut workspace,
            &mut gradient,
        );
        losses.push(workspace.total_loss(targets, 2));
        for ((parameter, step_size), derivative) in
            parameters.iter_mut().zip(step_sizes).zip(gradient)
        {
            *parameter -= step_size * derivative;
        }
    }
    losses
}

#[test]
fn training_a_rescaled_network_is_training_with_other_step_sizes() {
    let network = random_network(&[2, 6, 5, 2], 9);
    let z = random_factors(&network, 2.0, &mut ChaCha8Rng::seed_from_u64(10));
    let mut step_sizes = vec![0.3; network.parameters.len()];
    for (ranges, z_pair) in network.shape.parameter_ranges().iter().zip(z.windows(2)) {
        for (index, step_size) in step_sizes[ranges.weights.clone()].iter_mut().enumerate() {
            let width = z_pair[1].len();
            *step_size *= exp(z_pair[0][index / width] - z_pair[1][index % width]);
        }
        for (step_size, into) in step_sizes[ranges.bias.clone()].iter_mut().zip(&z_pair[1]) {
            *step_size *= exp(-into);
        }
    }
    let rescaled = losses(&network.rescaled(&z), &vec![0.3; step_sizes.len()]);
    assert!(rescaled[99] < 0.9 * rescaled[0]);
    near(&rescaled, &losses(&network, &step_sizes), 1e-10);
}

// ── Experiments ──────────────────────────────────────────────────────────────────────────────────

#[test]
fn nonsense_is_refused_by_name() {
    refuses_nonsense(
        &PAPER,
        &[
            ("width", &[0.0, 1.5, 1e4]),
            ("examples", &[1.0, 2.5]),
            ("instances", &[0.0, 1.5]),
            ("copy", &[-1.0, 0.5]),
            ("start", &[0.0, 1.5, 4.0]),
            ("largest-factor", &[0.0, -1.0]),
            ("step-size", &[0.0, -1.0]),
            ("most-steps", &[0.0, 1.5]),
            ("steps", &[0.0, 1.5]),
            ("last-loss", &[0.0, 1.0]),
            ("networks", &[0.0, 1.5]),
            ("hidden-layers", &[0.0, 1.5, 101.0]),
            ("least-width", &[0.0, 1.5, 21.0]),
            ("most-width", &[0.0, 1.5, 21.0]),
            ("least-hidden-layers", &[0.0, 1.5, 21.0]),
            ("most-hidden-layers", &[0.0, 1.5, 21.0]),
            ("scale", &[0.0, -1.0]),
        ],
    );
}
