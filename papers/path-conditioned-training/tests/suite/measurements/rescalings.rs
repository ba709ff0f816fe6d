//! The size of the rescaling, its predictions and its effect under batch normalisation.

use harness_numerics::kernels::norm;
use harness_numerics::random::unit;
use harness_testkit::conformance::dataset;
use harness_testkit::{Cells, near};
use kit_nets::Normalisation;
use kit_training::digits;
use path_conditioned_training::PAPER;
use path_conditioned_training::criterion::Criterion;
use path_conditioned_training::network::{Initial, ReluNetwork, Rescaling, outputs, shape};
use path_conditioned_training::prediction::{from_equal_norms, from_expected_energies};

use super::{INITIALISATIONS, draw_widths, mean, relative_error};
use crate::{hidden, random_network};

/// Returns a runner that allows for the error of the cells' minimisers.
fn cells() -> Cells {
    Cells::new(&PAPER).with_tolerance(0.0, 1e-3)
}

fn minimiser(network: &ReluNetwork) -> Rescaling {
    Criterion::of(network).minimise(10_000, 1e-10)
}

/// Returns the minimiser's mean in each layer.
fn layer_means(network: &ReluNetwork) -> Vec<f64> {
    minimiser(network).iter().map(|z| mean(z)).collect()
}

#[test]
fn the_rescaling_is_the_root_mean_square_of_the_hidden_log_factors() {
    let cells = cells();
    for (name, widths) in [
        ("constant", [12; 6]),
        ("wider", [18; 6]),
        ("varying", [12, 3, 12, 3, 12, 12]),
    ] {
        let network = ReluNetwork::random(&widths, Initial::He, 0.4, &mut cells.stream("networks"));
        let z = hidden(&minimiser(&network));

        // ln λ = z/2.
        let metrics = cells.run("shapes", &format!("width=12 shape={name} scale=0.4"), &[]);
        metrics.assert("rescaling", 0.5 * norm(&z) / (z.len() as f64).sqrt());
    }
}

#[test]
fn predictions_are_exact_if_each_parameter_has_its_expected_square() {
    let widths = [3, 7, 4, 6, 2];
    for (initial, weight, bias) in [
        (Initial::Uniform, 1.0 / 3.0, 1.0 / 3.0),
        (Initial::He, 2.0, 0.0),
    ] {
        let mut network = random_network(&widths, 1);
        for (ranges, fan_in) in network.shape.parameter_ranges().iter().zip(widths) {
            for (range, square) in [(&ranges.weights, weight), (&ranges.bias, bias)] {
                network.parameters[range.clone()].fill(0.6 * f64::sqrt(square / fan_in as f64));
            }
        }
        let predicted = from_expected_energies(&widths, initial, 0.6);
        near(&predicted, &layer_means(&network), 1e-7);

        let z = from_equal_norms(&widths, initial);
        near(&[z[0], z[4]], &[0.0; 2], 1e-12);
        let balanced = network.rescaled(&z.iter().zip(widths).map(|(z, n)| vec![*z; n]).collect());
        let norms = [1, 2, 3, 4].map(|layer| balanced.squares(layer)[0].iter().sum::<f64>());
        near(&norms, &[norms[0]; 4], 1e-12);
    }
}

#[test]
fn the_prediction_error_is_relative_to_the_measured_layer_means() {
    let cells = cells();
    let mut rng = cells.stream("networks");
    let (mut measured, mut energies, mut norms) = (Vec::new(), Vec::new(), Vec::new());
    for initial in INITIALISATIONS {
        let widths = draw_widths([3..=23, 2..=4, 6..=23, 2..=11], &mut rng);
        let scale = libm::pow(0.3, 1.0 - unit(&mut rng));
        let network = ReluNetwork::random(&widths, initial, scale, &mut rng);
        measured.extend(layer_means(&network));
        energies.extend(from_expected_energies(&widths, initial, scale));
        norms.extend(from_equal_norms(&widths, initial));
    }

    for (name, predicted) in [("expected-energies", energies), ("equal-norms", norms)] {
        let axes = format!("width=12 networks=5 prediction={name}");
        let found = cells
            .run("random-networks", &axes, &[])
            .value("prediction-error");
        near(&[found], &[relative_error(&predicted, &measured)], 1e-4);
    }
}

#[test]
fn each_hidden_layer_is_recorded_beside_its_predictions() {
    let cells = cells();
    let (widths, initial) = ([2, 9, 9, 9, 2], Initial::Uniform);
    let network = ReluNetwork::random(&widths, initial, 1.0, &mut cells.stream("networks"));

    let metrics = cells.run("layers", "width=9 hidden-layers=3", &[1, 2, 3]);
    for (metric, z) in [
        ("measured", layer_means(&network)),
        (
            "expected-energies",
            from_expected_energies(&widths, initial, 1.0),
        ),
        ("equal-norms", from_equal_norms(&widths, initial)),
    ] {
        for layer in 1..=3 {
            metrics.assert_at(layer, metric, z[layer as usize]);
        }
    }
}

#[test]
fn the_outputs_change_only_under_batch_normalisation() {
    let cells = Cells::new(&PAPER)
        .with_dataset(dataset("digits"))
        .with_tolerance(0.0, 1e-12);
    let [images, _] = digits(&dataset("digits"), 256, &mut cells.stream("data"));
    let widths = [64, 7, 7, 7, 10];
    let rng = &mut cells.stream("networks");
    let mut network = ReluNetwork::random(&widths, Initial::Uniform, 1.0, rng);
    for ranges in network.shape.parameter_ranges() {
        network.parameters[ranges.bias.clone()].fill(0.0);
    }

    let normalisation = Normalisation {
        floor: 1e-5,
        affine: false,
    };
    let normalised = shape(&widths, Some(normalisation));
    let logits = |network: &ReluNetwork| outputs(&normalised, &network.parameters, &images.inputs);
    let rescaled = network.rescaled(&Criterion::of(&network).path_cond());
    let change = relative_error(&logits(&rescaled), &logits(&network));
    assert!(change > 0.01);

    for (batch_norm, expected) in [(true, change), (false, 0.0)] {
        let axes = format!("width=7 batch-norm={batch_norm}");
        cells
            .run("batch-norm", &axes, &[])
            .assert("output-change", expected);
    }
}
