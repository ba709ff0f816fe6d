//! The peak of a sweep, as the fact sheet defines it.

use harness_testkit::near;
use libm::pow;
use width_noise_scale::sweep::best_setting;

/// Returns the last index of the maximum.
pub(super) fn argmax(values: &[f64]) -> usize {
    let is_max = |value: &f64| values.iter().all(|other| other <= value);
    values.iter().rposition(is_max).expect("a maximum")
}

/// Returns Π gᵢ^wᵢ, where wᵢ ∝ max(0, Aᵢ − A* + tolerance).
pub(super) fn centre(scales: &[f64], accuracies: &[f64], tolerance: f64) -> f64 {
    let floor = accuracies[argmax(accuracies)] - tolerance;
    let plateau = scales.iter().zip(accuracies).filter(|(_, a)| **a > floor);
    let total: f64 = plateau.clone().map(|(_, a)| a - floor).sum();
    plateau.map(|(g, a)| pow(*g, (a - floor) / total)).product()
}

#[test]
fn only_a_peak_inside_the_grid_gives_an_estimate() {
    let best = |accuracies: [f64; 3]| best_setting(&[2.0, 4.0, 8.0], &accuracies);
    assert!(best([0.9, 0.7, 0.6]).is_nan());
    assert!(best([0.6, 0.7, 0.9]).is_nan());
    near(&[best([0.6, 0.9, 0.7])], &[4.0], 1e-12);
}
