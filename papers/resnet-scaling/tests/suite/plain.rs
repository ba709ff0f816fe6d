//! The optimised forms against `method::plain`.

use faer::{Mat, RowRef};
use harness_numerics::normal::Paired;
use harness_numerics::random::uniform;
use harness_testkit::near;
use harness_testkit::one::run;
use kit_optimisers::{Adam, Betas};
use resnet_scaling::PAPER;
use resnet_scaling::fast::network::{Delta, Network, Tanh};
use resnet_scaling::fast::passes::{BATCH, Method, Passes, output};
use resnet_scaling::fast::training::{Steps, train};
use resnet_scaling::method::{Exponents, Summary, plain};
use resnet_scaling::problems::data::Samples;

use super::seeded_rng;

const D: usize = 10;

/// Returns one batch in both forms, so that shuffling has no effect.
fn samples() -> (Samples<D>, plain::Batch) {
    let samples = Samples::synthetic(BATCH, &mut seeded_rng(1));
    let batch = [0, 1].map(|part| Mat::from_fn(BATCH, D, |i, j| f64::from(samples.0[i][part][j])));
    (samples, batch)
}

fn to_plain(network: &Network<f64, D>) -> plain::ResNet {
    let mut plain = plain::ResNet::new(network.depth(), D, || 0.0);
    plain.delta = network.scales[0];
    for layer in 0..network.depth() {
        let block = network.block(layer);
        plain.a[layer] = Mat::from_fn(D, D, |i, j| block[i * D + j]);
        plain.b[layer] = block[D * D..][..D].iter().copied().collect();
    }
    plain
}

fn row_major(matrix: &Mat<f64>) -> Vec<f64> {
    matrix.row_iter().flat_map(RowRef::iter).copied().collect()
}

/// Returns the entries of all weight matrices and biases.
fn parameters(network: &plain::ResNet) -> Vec<f64> {
    let biases = network.b.iter().flat_map(|b| b.iter().copied());
    network.a.iter().flat_map(row_major).chain(biases).collect()
}

#[test]
fn every_line_of_the_pseudocode_is_quoted() {
    let source = include_str!("../../src/method/plain.rs");
    let (_, rest) = PAPER
        .manifest
        .split_once("pseudocode = '''\n")
        .expect("pseudo-code");
    let lines = rest.lines().take_while(|line| *line != "'''");
    for (number, line) in (1..).zip(lines) {
        let code = line.split('#').next().unwrap_or_default();
        let words: Vec<&str> = code.split_whitespace().collect();
        let comment = format!("// {number}: {}\n", words.join(" "));
        assert!(source.contains(&comment), "missing: {comment}");
    }
}

#[test]
fn the_synthetic_task_agrees() {
    let rng = &mut seeded_rng(1);
    let x: Vec<f64> = (0..BATCH * D).map(|_| uniform(rng, -1.0, 1.0)).collect();
    let expected = plain::synthetic_batch(&Mat::from_fn(BATCH, D, |i, j| x[i * D + j]));
    for (found, expected) in samples().1.iter().zip(&expected) {
        near(&row_major(found), &row_major(expected), 1e-7);
    }
}

#[test]
fn the_initialisation_agrees() {
    let found = to_plain(&Network::draw(Delta::Shared, 7, &mut seeded_rng(2)));
    let (mut normal, rng) = (Paired::default(), &mut seeded_rng(2));
    let expected = plain::ResNet::new(7, D, || normal.draw(rng));
    near(&[found.delta], &[expected.delta], 0.0);
    near(&parameters(&found), &parameters(&expected), 1e-18);
}

/// The depth spans two groups of fused updates, and δ takes both signs.
#[test]
fn the_passes_agree() {
    let (samples, batch) = samples();
    let mut panels = [[[0.0; BATCH]; D]; 2];
    samples.gather(&(0..BATCH as u32).collect::<Vec<u32>>(), &mut panels);
    for delta in [0.03, -0.03] {
        let mut fast = Network::<f64, D>::draw(Delta::Shared, 35, &mut seeded_rng(2));
        fast.scales[0] = delta;
        let mut expected = to_plain(&fast);
        expected.train(std::slice::from_ref(&batch), 5);
        let mut adam = Method::Adam(Adam::new(
            fast.weights.len() + 1,
            0.01,
            Betas::DEFAULT,
            1e-8,
        ));
        let mut passes = Passes::<f64, D, 16>::new(35);
        for _ in 0..5 {
            passes.step::<Tanh>(&mut fast, &panels, &mut adam);
        }
        let found = to_plain(&fast);
        near(&[found.delta], &[expected.delta], 1e-9);
        near(&parameters(&found), &parameters(&expected), 1e-9);
        let outputs = output::<Tanh, D>(&fast, &panels[0]).map(|lanes| lanes[7]);
        let expected = row_major(&expected.forward(&batch[0])[35]);
        near(&outputs, &expected[7 * D..][..D], 1e-9);
    }
}

/// The optimised training loop uses single precision, and here it stops at the target loss.
#[test]
fn training_and_the_exponents_agree() {
    const EPOCHS: u64 = 200;
    let (samples, batch) = samples();
    let (mut untrained, mut summaries) = (Vec::new(), Vec::new());
    for depth in [3, 6, 12] {
        let mut network = Network::draw(Delta::Shared, depth, &mut seeded_rng(3));
        untrained.push(to_plain(&network.widened()));
        let plan = (Steps::Released, 0.01, EPOCHS);
        let (passes, rng) = (&mut Passes::new(depth), &mut seeded_rng(4));
        assert!(train::<Tanh, D, 16>(passes, &mut network, &samples, plan, rng).converged);
        let trained = to_plain(&network.widened());
        summaries.push(Summary::new(trained.delta, trained.a.iter().map(row_major)));
    }
    let fit = Exponents::fit(&summaries).expect("three depths");
    let expected = plain::scaling_exponents(untrained, &[batch], EPOCHS as usize);
    near(&[fit.alpha, fit.beta_of_sum, fit.beta], &expected, 1e-3);
}

/// Untrained weights are independent with size 1/L, so their sum falls as 1/√L.
#[test]
fn the_experiment_finds_the_exponents_of_the_initialisation() {
    let axes = [
        ("max-depth", "256"),
        ("max-epochs", "0"),
        ("activation", "tanh"),
        ("delta", "shared"),
    ];
    let scalars = run(&PAPER, "power-laws", &axes).records.scalars;
    let found =
        ["alpha-of-all", "beta-of-sum", "beta-of-all", "scale-fit"].map(|name| scalars[name]);
    near(&found, &[1.0, 1.5, 1.0, 1.0], 0.05);
}
