//! The metrics and limits of noise that only a long run on MNIST would reach.

use harness_cell::Axes;
use harness_numerics::elementary::ln;
use harness_testkit::near;
use kit_vision::Images;

use super::{Terms, UNITS, WIDTHS, dataset, start};
use crate::mnist::batch::Batch;
use crate::mnist::network::Network;
use crate::mnist::training::{Regulariser, Trained, initial_noise, posteriors, train_epoch};
use crate::mnist::{DenseMnist, State};
use crate::posterior::Posterior;

/// Returns the state after one epoch with this noise.
fn after_an_epoch(mut noise: Trained<f64>, images: &Images<'_>) -> State {
    let mut weights = Trained::new(start());
    let regulariser = Regulariser::Divergence {
        weight: 2.0,
        noise: &mut noise,
        rng: Terms(0),
    };
    train_epoch(
        &mut Network::new(&WIDTHS),
        &Batch::all(images),
        &mut weights,
        regulariser,
        1.0,
    );
    State {
        epoch: 2,
        weights,
        noise,
    }
}

#[test]
fn the_metrics_describe_the_network_without_its_noisy_units() {
    // The signal-to-noise ratios are about 2.17, 0.97, 1.03, 0.41 and 1.38.
    let kinds = [
        (-1.0, 0.5),
        (0.0, 2.7),
        (0.0, 2.5),
        (-5.0, 3.0),
        (-0.4, 1.5),
    ];
    let kinds = kinds.map(|(location, sigma)| Posterior {
        location,
        log_deviation: ln(sigma),
        low: -20.0,
    });
    near(
        &kinds.map(Posterior::signal_to_noise),
        &[2.17, 0.97, 1.03, 0.41, 1.38],
        0.02,
    );

    let data = dataset();
    let images = Images::of(&data).unwrap();
    let mut state = after_an_epoch(initial_noise(UNITS), &images);
    let mut means = [0.0; UNITS];
    let mut masked = [0.0; UNITS];
    for unit in 0..UNITS {
        let posterior = kinds[unit % 5];
        state.noise.values[unit] = posterior.location;
        state.noise.values[UNITS + unit] = posterior.log_deviation;
        means[unit] = posterior.mean();
        masked[unit] = posterior.mean() * [1.0, 0.0, 1.0, 0.0, 1.0][unit % 5];
    }
    // Larger weights make the predictions depend on the images, and not only on the biases.
    state
        .weights
        .values
        .iter_mut()
        .for_each(|weight| *weight *= 8.0);

    let mut network = Network::new(&WIDTHS);
    let [unpruned, pruned] =
        [means, masked].map(|factors| network.score(&state.weights.values, &factors, &images));
    assert!((pruned.accuracy - unpruned.accuracy).abs() > 0.001);
    let mut pretraining = [unpruned; 2];
    pretraining[0].accuracy = 0.9;
    pretraining[1].accuracy = 0.8;

    let axes = Axes::new()
        .with("epochs", 2)
        .with("pretraining-epochs", 1)
        .with("pretraining-penalty", 1)
        .with("divergence-weight", 2);
    let experiment: DenseMnist = axes.fill().unwrap();
    let metrics = experiment.evaluate(&state, &mut network, &pretraining, &images, &WIDTHS);
    for (name, expected) in [
        ("error", 1.0 - pruned.accuracy),
        ("loss", pruned.loss),
        ("pretrained-error", 0.2),
        ("error-increase", 0.8 - pruned.accuracy),
        ("change", pruned.accuracy - unpruned.accuracy),
        // The widths fall from 9-70-5-3 to 5-42-3-3.
        ("factor", (630.0 + 350.0 + 15.0) / (210.0 + 126.0 + 9.0)),
        ("pixels", 5.0),
        ("first-width", 42.0),
        ("second-width", 3.0),
        ("hidden-removed", 30.0 / 75.0),
        ("separation", 17.0 / 67.0),
    ] {
        let (_, found) = metrics.iter().find(|metric| metric.0 == name).unwrap();
        assert!(
            (found - expected).abs() < 1e-12,
            "{name} is {found}, not {expected}"
        );
    }
}

#[test]
fn noise_parameters_beyond_the_authors_limits_are_clipped_and_frozen() {
    let clipped =
        posteriors(&[-21.0, 6.0, 6.0, -21.0]).flat_map(|q| [q.location, q.log_deviation, q.low]);
    near(
        &clipped.collect::<Vec<_>>(),
        &[-20.0, 5.0, -20.0, 5.0, -20.0, -20.0],
        0.0,
    );

    let cases = [
        (0, -20.1, false),
        (1, -19.9, true),
        (UNITS + 2, 5.1, false),
        (UNITS + 3, 4.9, true),
    ];
    let mut noise = Trained::new(vec![-1.0; 2 * UNITS]);
    for (index, value, _) in cases {
        noise.values[index] = value;
    }

    let state = after_an_epoch(noise, &Images::of(&dataset()).unwrap());
    for (index, value, is_free) in cases {
        assert_eq!(
            (state.noise.values[index] - value).abs() > 0.0,
            is_free,
            "at {value}"
        );
    }
}
