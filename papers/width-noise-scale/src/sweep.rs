//! A single training run, and the evaluation of a learning-rate sweep.

use libm::{exp, log};

use crate::network::Network;
use crate::tasks::{Examples, place_of_largest as argmax};

/// Accuracies within this distance of the best belong to the plateau of a sweep.
const PLATEAU_TOLERANCE: f64 = 0.02;

/// Trains the network and returns the mean test accuracy after 80, 90 and 100 % of the run. Once an
/// output is not finite, the accuracy counts as chance level.
pub fn train<const C: usize>(
    mut network: Network<C>,
    [examples, tests]: &[Examples; 2],
    order: &[usize],
    batch: usize,
    rates: [f64; 2],
) -> f64 {
    let mut finite = true;
    let mut sum = 0.0;
    for (tenth, order) in (1..=10).zip(order.chunks(order.len() / 10)) {
        finite = finite && network.learn(examples, order, batch, rates);
        if tenth >= 8 {
            let accuracy = if finite {
                network.accuracy(tests)
            } else {
                None
            };
            finite = accuracy.is_some();
            sum += accuracy.unwrap_or(1.0 / C as f64);
        }
    }
    sum / 3.0
}

/// Returns the best setting: the centre of the plateau on a logarithmic scale, which is less noisy
/// than the location of the maximum.
///
/// Returns NaN if the maximum is at either end, because the true optimum may then lie outside the
/// range.
pub fn best_setting(settings: &[f64], accuracies: &[f64]) -> f64 {
    let index = argmax(accuracies);
    if index == 0 || index + 1 == accuracies.len() {
        return f64::NAN;
    }
    plateau_centre(settings, accuracies, PLATEAU_TOLERANCE)
}

/// Returns the geometric mean of the settings, weighted by how far their accuracy exceeds the best
/// one minus `tolerance`.
pub(crate) fn plateau_centre(settings: &[f64], accuracies: &[f64], tolerance: f64) -> f64 {
    let best = accuracies[argmax(accuracies)];
    let mut sum = 0.0;
    let mut weights = 0.0;
    for (setting, accuracy) in settings.iter().zip(accuracies) {
        let weight = (accuracy - best + tolerance).max(0.0);
        sum += weight * log(*setting);
        weights += weight;
    }
    exp(sum / weights)
}
