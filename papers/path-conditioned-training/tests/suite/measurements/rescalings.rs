//! The size of the rescaling, and its predictions.

use harness_numerics::kernels::norm;
use harness_numerics::random::unit;
use harness_testkit::{Cells, near};
use path_conditioned_training::PAPER;
use path_conditioned_training::criterion::Criterion;
use path_conditioned_training::network::{Initial, ReluNetwork, Rescaling};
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
