//! The runner `figure-4`, against a network that is trained one example at a time.

use harness_numerics::kernels::norm;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::shuffle;
use harness_testkit::Cells;
use kit_nets::{Activation, Network, Targets, Workspace};
use kit_optimisers::{Adam, Betas};
use lipschitz_seqlip::PAPER;
use lipschitz_seqlip::chain::Chain;
use lipschitz_seqlip::interface::Interface;
use lipschitz_seqlip::networks::{Perceptron, gaussian_process};
use lipschitz_seqlip::released::released_function;

use super::naive::{autolip, estimate, searchless, seqlip};
use super::trained::all_active;

/// One batch of 128 and a partial one.
const SAMPLES: usize = 150;

/// Trains three hidden layers of six units for four epochs.
fn train(cells: &Cells, inputs: &[f64], values: &[f64]) -> Perceptron {
    let rng = &mut cells.substream("weights", "hidden=3");
    let network = Network::dense(&[2, 6, 6, 6, 1], Activation::Relu { slope_at_zero: 0.0 });
    let mut parameters = network.uniform(rng);
    let mut adam = Adam::new(parameters.len(), 1e-3, Betas::DEFAULT, 1e-8);
    let mut order: Vec<usize> = (0..SAMPLES).collect();

    for _ in 0..4 {
        shuffle(rng, &mut order);
        for rows in order.chunks(128) {
            let mut gradient = vec![0.0; parameters.len()];
            for &row in rows {
                let (x, y) = (&inputs[2 * row..][..2], Targets::Values(&values[row..=row]));
                let (factor, workspace) = (2.0 / rows.len() as f64, &mut Workspace::default());
                network.add_gradient(&parameters, x, y, factor, workspace, &mut gradient);
            }
            adam.begin();
            adam.update_as_printed(0, &mut parameters, &gradient);
        }
    }
    Perceptron {
        network,
        parameters,
    }
}

#[test]
fn each_metric_follows_its_definition_however_the_layers_are_counted() {
    let cells = Cells::new(&PAPER).with_tolerance(1e-8, 1e-9);
    let rng = &mut cells.stream("data");
    let inputs = normal_vector(rng, 4.0, 2 * SAMPLES);
    let values = gaussian_process(&inputs, rng);
    let model = train(&cells, &inputs, &values);

    let mut workspace = Workspace::default();
    model
        .network
        .forward(&model.parameters, &inputs, &mut workspace);
    let residuals = workspace.outputs().iter().zip(&values).map(|(f, y)| f - y);
    let squared_error = residuals.map(|r| r * r).sum::<f64>() / SAMPLES as f64;
    let maps = model.maps();
    let [autolip, seqlip, searchless] = [autolip, seqlip, searchless].map(|bound| bound(&maps));
    let released = released_function(&Chain::new(&maps)).expect("full rank");
    let exact = model.lipschitz_on_square();

    let run = |axes: &str| {
        let axes = format!("width=6 samples={SAMPLES} epochs=4 {axes}");
        cells.run("figure-4", &axes, &[])
    };
    let greedy: fn(&Interface) -> f64 = Interface::greedy;
    for (axes, search) in [
        ("layers=4 counted=matrices is-searched=true", greedy),
        (
            "layers=3 counted=hidden-layers is-searched=false",
            all_active,
        ),
    ] {
        let metrics = run(&format!("{axes} bases=own"));
        for (metric, expected) in [
            ("squared-error", squared_error),
            (
                "frobenius",
                maps.iter().map(|map| norm(&map.entries)).product(),
            ),
            ("autolip", autolip),
            ("seqlip", seqlip),
            ("lipschitz", exact),
            ("on-data", model.largest_gradient(&inputs)),
            ("gain", autolip / seqlip),
            ("released-gain", autolip / released),
            ("autolip-over-lipschitz", autolip / exact),
            ("seqlip-over-lipschitz", seqlip / exact),
            ("searchless-over-seqlip", searchless / seqlip),
            ("search-loss", 1.0 - estimate(&maps, 6, search) / seqlip),
        ] {
            metrics.assert(metric, expected);
        }
        run(&format!("{axes} bases=aligned")).assert("gain", 1.0);
    }
}
