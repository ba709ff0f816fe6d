//! Reference values on the first hundred digits, computed with an independent program. The network
//! is 16-6-5-10 with tanh. Parameter k is sin(1 + k), times √(2/fan-in) for weights and 0.1
//! otherwise, plus 1 for scales.

use harness_scheduler::Datasets;
use harness_testkit::conformance::datasets_folder;
use kit_nets::{Activation, Network, Normalisation, Targets, Workspace};
use kit_tables::Labelled;

use super::curvature::hessian;

fn digits() -> Labelled {
    let data = Datasets::new(datasets_folder()).load("digits");
    let all = Labelled::of(&data.expect("the data are committed"), 16.0);
    let first: Vec<u32> = (0..100).collect();
    all.select(&first).pooled(2)
}

fn parameters(network: &Network<f64>) -> Vec<f64> {
    let mut at: Vec<f64> = (0..network.parameters())
        .map(|k| libm::sin(1.0 + k as f64))
        .collect();
    for (layer, ranges) in network.parameter_ranges().iter().enumerate() {
        let scale = (2.0 / network.shape(layer).0 as f64).sqrt();
        at[ranges.weights.clone()]
            .iter_mut()
            .for_each(|x| *x *= scale);
        at[ranges.bias.start..ranges.shift.end]
            .iter_mut()
            .for_each(|x| *x *= 0.1);
        at[ranges.scale.clone()].iter_mut().for_each(|x| *x += 1.0);
    }
    at
}

#[test]
fn losses_gradients_and_hessians_have_their_golden_values() {
    let digits = digits();
    let plain = Network::dense(&[16, 6, 5, 10], Activation::Tanh);
    let batch = Normalisation {
        floor: 1e-5,
        affine: true,
    };
    let normalised = plain.clone().normalised(batch, false);
    // Parameters, loss, ‖g‖², trace and Σ λ² of the Hessian.
    let cases = [
        (
            &plain,
            false,
            197,
            [2.314_124_07, 0.035_485_502_8, 2.802_573_21, 2.562_819_87],
        ),
        (
            &normalised,
            false,
            208,
            [2.244_605_11, 0.228_074_296, 6.794_780_23, 7.482_909_02],
        ),
        (
            &normalised,
            true,
            208,
            [2.244_605_11, 0.817_917_743, 18.534_967_1, 99.428_911_4],
        ),
    ];
    for (network, held, count, expected) in cases {
        assert_eq!(network.parameters(), count);
        let at = parameters(network);
        let targets = Targets::Classes(&digits.classes);
        let mut workspace = Workspace::default();
        network.forward(&at, &digits.inputs, &mut workspace);
        workspace.hold_statistics(held);
        let loss = workspace.total_loss(targets, 10) / 100.0;
        let mut g = vec![0.0; count];
        network.add_gradient(&at, &digits.inputs, targets, 0.01, &mut workspace, &mut g);
        let square = |x: &[f64]| x.iter().map(|x| x * x).sum::<f64>();
        let h = hessian(network, &at, &digits.inputs, targets, 0.01, &mut workspace);
        let trace = h.iter().step_by(count + 1).sum();
        for (found, expected) in [loss, square(&g), trace, square(&h)].iter().zip(expected) {
            let relative = (found / expected - 1.0).abs();
            assert!(relative < 1e-7, "{found} is not {expected}");
        }
    }
}
