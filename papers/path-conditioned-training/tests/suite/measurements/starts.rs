//! The initial networks, and the transformation that each method applies to them.

use harness_numerics::kernels::{dot, squared_norm};
use harness_numerics::random::{shuffle, uniform};
use harness_testkit::near;
use path_conditioned_training::criterion::Criterion;
use path_conditioned_training::kernel::symmetries;
use path_conditioned_training::methods::{Method, equal_norms};
use path_conditioned_training::network::{Initial, ReluNetwork};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::mean;
use crate::random_network;

const WIDTHS: [usize; 6] = [2, 17, 14, 16, 15, 3];

fn seeded_rng() -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(11)
}

#[test]
fn the_scale_multiplies_every_initial_parameter() {
    let shape = random_network(&WIDTHS, 1).shape;
    for (initial, unscaled) in [
        (Initial::Uniform, shape.uniform(&mut seeded_rng())),
        (Initial::He, shape.normal(2.0, &mut seeded_rng())),
    ] {
        let network = ReluNetwork::random(&WIDTHS, initial, 0.4, &mut seeded_rng());
        let expected: Vec<f64> = unscaled.iter().map(|x| 0.4 * x).collect();
        near(&network.parameters, &expected, 1e-15);
    }
}

#[test]
fn each_method_applies_its_own_factors() {
    let network = random_network(&WIDTHS, 1);
    let ten_sweeps = |network: &ReluNetwork| {
        let (criterion, mut z) = (Criterion::of(network), network.no_rescaling());
        for _ in 0..10 {
            if criterion.sweep(&mut z) < 0.01 {
                break;
            }
        }
        z
    };
    let z = ten_sweeps(&network);
    let next_change = Criterion::of(&network).sweep(&mut z.clone());
    assert!(next_change > 0.01, "ten sweeps must not converge");

    let (mut random, mut rng) = (network.no_rescaling(), seeded_rng());
    for z in random[1..5].iter_mut().flatten() {
        let factor = libm::pow(3.0, uniform(&mut rng, -1.0, 1.0));
        *z = libm::log(factor * factor);
    }
    let copy = network.rescaled(&random);

    let (mut shuffled, mut rng) = (z.clone(), seeded_rng());
    shuffled.iter_mut().for_each(|z| shuffle(&mut rng, z));
    let averaged = z.iter().map(|z| vec![mean(z); z.len()]).collect();

    for (method, expected) in [
        (Method::Original, network.clone()),
        (Method::PathCond, network.rescaled(&z)),
        (Method::EqualNorms, network.rescaled(&equal_norms(&network))),
        (Method::PathCondOfRandom, copy.rescaled(&ten_sweeps(&copy))),
        (Method::RandomFactors, copy),
        (Method::ShuffledPathCond, network.rescaled(&shuffled)),
        (Method::PathCondOfLayers, network.rescaled(&averaged)),
    ] {
        let start = method.start(&network, 3.0, &mut seeded_rng());
        near(&start.parameters, &expected.parameters, 1e-10);
    }
}

#[test]
fn the_baseline_balances_every_hidden_neuron() {
    let start = Method::EqualNorms.start(&random_network(&WIDTHS, 2), 3.0, &mut seeded_rng());

    // A neuron's symmetry holds its incoming parameters, and the negatives of its outgoing ones.
    for direction in symmetries(&start).chunks(start.parameters.len()) {
        let imbalance = dot(direction, &start.parameters) / squared_norm(direction);
        near(&[imbalance], &[0.0], 1e-4);
    }
}
