//! The optimised forms against `method::plain`.

#![expect(
    deprecated,
    reason = "the slice forms call the matrix forms, so this tests both"
)]

use faer::Mat;
use harness_numerics::normal::Paired;
use harness_numerics::random::uniform;
use harness_testkit::near;
use harness_testkit::one::run;
use kit_optimisers::{Adam, Betas};
use resnet_scaling::PAPER;
use resnet_scaling::data::Samples;
use resnet_scaling::method::{Exponents, Summary, plain};
use resnet_scaling::network::{Delta, Network, Tanh};
use resnet_scaling::passes::{BATCH, Method, Passes, output};
use resnet_scaling::training::{Steps, Stop, train};

use super::seeded_rng;

const D: usize = 10;

/// Returns one batch in both forms, so that shuffling has no effect.
fn samples() -> (Samples<D>, Vec<plain::Sample>) {
    let samples = Samples::synthetic(BATCH, &mut seeded_rng(1));
    let widen = |pair: &[[f32; D]; 2]| pair.map(|row| row.map(f64::from).to_vec());
    let batch = samples.0.iter().map(widen).collect();
    (samples, batch)
}

fn to_plain(network: &Network<f64, D>) -> plain::Network {
    let blocks = || (0..network.depth()).map(|layer| network.block(layer));
    plain::Network {
        delta: network.scales[0],
        a: blocks().map(|block| block[..D * D].to_vec()).collect(),
        b: blocks().map(|block| block[D * D..][..D].to_vec()).collect(),
    }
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
    for (row, sample) in samples().1.iter().enumerate() {
        for (found, expected) in sample.iter().zip(&expected) {
            let expected: Vec<f64> = expected.row(row).iter().copied().collect();
            near(found, &expected, 1e-7);
        }
    }
}

#[test]
fn the_initialisation_agrees() {
    let found = to_plain(&Network::draw(Delta::Shared, 7, &mut seeded_rng(2)));
    let (mut normal, rng) = (Paired::default(), &mut seeded_rng(2));
    let expected = plain::ResNet::new(7, D, || normal.draw(rng));
    near(&[found.delta], &[expected.delta], 0.0);
    for layer in 0..7 {
        let a = (0..D * D).map(|index| expected.a[layer][(index / D, index % D)]);
        near(&found.a[layer], &a.collect::<Vec<f64>>(), 1e-18);
        let b = expected.b[layer].iter().copied();
        near(&found.b[layer], &b.collect::<Vec<f64>>(), 1e-18);
    }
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
        near(&found.a.concat(), &expected.a.concat(), 1e-9);
        near(&found.b.concat(), &expected.b.concat(), 1e-9);
        let outputs = output::<Tanh, D>(&fast, &panels[0]).map(|lanes| lanes[7]);
        near(&outputs, &expected.forward(&batch[7][0])[35], 1e-9);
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
        let plan = (Steps::Released, Stop::Epoch, 0.01, EPOCHS);
        let (passes, rng) = (&mut Passes::new(depth), &mut seeded_rng(4));
        assert!(train::<Tanh, D, 16>(passes, &mut network, &samples, plan, rng).converged);
        let trained = to_plain(&network.widened());
        summaries.push(Summary::new(trained.delta, trained.a));
    }
    let fit = Exponents::fit(&summaries).expect("three depths");
    let expected = plain::exponents(untrained, &[batch], EPOCHS as usize);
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
