//! The distributions that are fitted to gradients, and their distances from the entries.

use std::f64::consts::SQRT_2;

use co3_compression::laws::Family;
use harness_numerics::kernels::norm;
use harness_numerics::random::unit;
use harness_testkit::near;
use libm::{log, pow, tgamma};

use super::gradients::{AXES, MATRICES, geometric_means, sample};
use super::{cells, mean};

fn rms(values: &[f64]) -> f64 {
    norm(values) / (values.len() as f64).sqrt()
}

/// Returns the entries in ascending order, with mean 0 and variance 1.
fn standardised(entries: &[f64]) -> Vec<f64> {
    let centre = mean(entries);
    let mut centred: Vec<f64> = entries.iter().map(|x| x - centre).collect();
    centred.sort_by(f64::total_cmp);
    let deviation = rms(&centred);
    centred.iter().map(|x| x / deviation).collect()
}

#[test]
fn each_family_matches_the_moments_of_the_non_zero_entries() {
    // Powers of evenly spaced numbers range from light to very heavy tails.
    for exponent in [1.4, 3.0, 25.0] {
        let sizes: Vec<f64> = (1..=200)
            .map(|k| pow(f64::from(k) / 190.0, exponent))
            .collect();
        let entries: Vec<f64> = sizes.iter().flat_map(|x| [*x, 0.0, -x]).collect();
        let fit = |family: Family| {
            family
                .fit(&entries)
                .map(|law| [law.power, law.scale])
                .unwrap()
        };
        let moments = [mean(&sizes), rms(&sizes) * rms(&sizes)];

        let [beta, alpha] = fit(Family::Gennorm);
        let moment = |n| pow(alpha, n) * tgamma((n + 1.0) / beta) / tgamma(1.0 / beta);
        near(&[1.0, 2.0].map(moment), &moments, 1e-9);

        let [k, alpha] = fit(Family::Weibull);
        let moment = |n| pow(alpha, n) * tgamma(1.0 + n / k);
        near(&[1.0, 2.0].map(moment), &moments, 1e-9);

        near(&fit(Family::Laplace), &[1.0, rms(&sizes) / SQRT_2], 1e-12);
        near(&fit(Family::Normal), &[2.0, rms(&sizes) * SQRT_2], 1e-12);
    }
}

#[test]
fn a_fitted_exponent_stops_at_the_nearer_bound() {
    let mut spike = [1e-6; 100];
    spike[0] = 3.0;
    let power = |entries: &[f64]| Family::Gennorm.fit(entries).expect("they differ").power;
    near(&[power(&spike), power(&[0.9, -1.1])], &[0.2, 5.0], 1e-12);
}

#[test]
fn weibull_quantiles_and_lloyd_max_levels_follow_the_inverse_distribution_function() {
    let law = Family::Weibull.law(0.7, 1.6);
    let size = |tail: f64| 1.6 * pow(-log(tail), 1.0 / 0.7);
    near(&law.quantiles([0.05, 0.8]), &[-size(0.1), size(0.4)], 2e-3);

    // Each level is the mean of the magnitudes that are nearest to it.
    let levels = law.lloyd_max(2);
    let boundary = mean(&levels);
    let (small, large): (Vec<f64>, Vec<f64>) = (0..50_000)
        .map(|i| size((f64::from(i) + 0.5) / 50_000.0))
        .partition(|x| *x < boundary);
    near(&levels, &[mean(&small), mean(&large)], 2e-3);
}

/// Returns the r.m.s. distance from the fitted quantiles, without the two extreme entries.
fn distance(family: Family, entries: &[f64]) -> f64 {
    let (sorted, n) = (standardised(entries), entries.len());
    let midpoints = (0..n).map(|i| (2 * i + 1) as f64 / (2 * n) as f64);
    let quantiles = family
        .fit(&sorted)
        .expect("they differ")
        .quantiles(midpoints);
    let gaps: Vec<f64> = sorted.iter().zip(quantiles).map(|(x, q)| x - q).collect();
    rms(&gaps[1..n - 1])
}

#[test]
fn the_distance_of_a_fit_is_a_geometric_mean_over_standardised_matrices() {
    assert!(MATRICES.len() > 4, "only one layer is sampled");
    let cells = cells();
    for (name, family) in [
        ("gennorm", Family::Gennorm),
        ("weibull", Family::Weibull),
        ("laplace", Family::Laplace),
        ("normal", Family::Normal),
    ] {
        let [expected] = geometric_means(&MATRICES, |entries| [distance(family, entries)]);
        let metrics = cells.run("laws", &format!("{AXES} law={name}"), &[]);
        metrics.assert("distance", expected);
    }
}

#[test]
fn early_gradients_come_from_random_networks_without_their_small_matrices() {
    let (mut depths, mut dropped) = (Vec::new(), 0);
    for replicate in 0..4 {
        let cells = cells().with_replicate(replicate);
        let early = sample(&cells, &[10, 20, 40, 70, 100]);
        depths.push(early.hidden_layers);
        dropped += 5 * (early.hidden_layers + 1) - early.matrices.len();

        let [expected] = geometric_means(&early.matrices, |x| [distance(Family::Gennorm, x)]);
        let metrics = cells.run("laws", &format!("{AXES} phase=early law=gennorm"), &[]);
        metrics.assert("distance", expected);
    }
    assert!(depths.contains(&2) && depths.contains(&3) && dropped > 0);
}

#[test]
fn the_control_replaces_the_entries_with_draws_from_another_family() {
    let cells = cells();
    let mut rng = cells.stream("draws");
    let [expected] = geometric_means(&MATRICES, |entries| {
        let probabilities = entries.iter().map(|_| unit(&mut rng));
        let draws = Family::Laplace.law(1.0, 1.0).quantiles(probabilities);
        [distance(Family::Gennorm, &draws)]
    });

    let axes = format!("{AXES} law=gennorm drawn-from=laplace");
    cells.run("laws", &axes, &[]).assert("distance", expected);
}
