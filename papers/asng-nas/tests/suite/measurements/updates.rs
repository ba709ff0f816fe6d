//! The parts of the search that the authors' reference values do not reach.

use asng_nas::distribution::Distribution;
use asng_nas::search::{Method, Search};
use harness_numerics::random::standard_normal;
use harness_testkit::near;
use libm::{exp, sqrt};
use rand::Rng;

use super::cells;
use crate::features;

/// Returns three binary variables, and two integers with these means and variances.
fn with_integers(means: [f64; 2], variances: [f64; 2]) -> Distribution {
    let mut distribution = Distribution::new(&[2; 3], 2, None);
    for i in 0..2 {
        distribution.theta[6 + i] = means[i];
        distribution.theta[8 + i] = means[i] * means[i] + variances[i];
    }
    distribution
}

#[test]
fn only_mirrored_integers_share_their_normal_sample() {
    for mirrored in [false, true] {
        let mut distribution = with_integers([7.0, 20.0], [4.0, 9.0]);
        distribution.mirrored = mirrored;
        let mut pair = distribution.pair();
        distribution.draw(&mut pair, &mut cells().stream("search"));

        let rng = &mut cells().stream("search");
        let choices = [[0; 3]; 2].map(|row| row.map(|_| (rng.next_u32() >> 31) as usize));
        let [first, second] = [(); 2].map(|()| {
            let z = standard_normal(rng);
            [z, if mirrored { -z } else { standard_normal(rng) }]
        });
        for i in 0..2 {
            let integers = [7.0 + 2.0 * first[i], 20.0 + 3.0 * second[i]];
            near(&pair[i], &features(2, &choices[i], &integers), 1e-12);
        }
    }
}

#[test]
fn the_projection_bounds_the_mean_and_deviation_of_integers() {
    let mut distribution = with_integers([-0.1, 33.0], [0.01, 400.0]);
    distribution.project();
    near(&distribution.normal(0), &[0.0, 0.25], 1e-12);
    near(&distribution.normal(1), &[31.0, 15.5], 1e-12);
}

#[test]
fn a_probability_falls_exactly_to_its_lower_bound() {
    for (bound, expected) in [
        (None, [1.0 / 3.0, 1.0 / 6.0, 1.0 / 9.0]),
        (Some(0.01), [0.01; 3]),
    ] {
        let mut distribution = Distribution::new(&[2, 3, 4], 0, bound);
        distribution.theta[9..].fill(-0.2);
        distribution.project();
        near(&distribution.theta[9..], &expected, 1e-12);
    }
}

/// A normal distribution has the Fisher metric (dμ² + 2 dσ²)/σ².
#[test]
fn a_step_on_several_integers_has_its_fisher_length() {
    let before = with_integers([7.0, 20.0], [4.0, 9.0]);
    let mut search = Search::new(before.clone(), Method::Fixed, 1e-5);
    search.learn(
        &[[5.0, 24.0], [8.0, 19.0]].map(|y| features(2, &[0; 3], &y)),
        [1.0, 2.0],
    );

    let squares = [0, 1].map(|i| {
        let ([mu, sigma], [new_mu, new_sigma]) = (before.normal(i), search.distribution.normal(i));
        let [shift, growth] = [new_mu - mu, new_sigma - sigma].map(|change| change / sigma);
        shift * shift + 2.0 * growth * growth
    });
    near(&[sqrt(squares[0] + squares[1])], &[1e-5], 1e-9);
}

#[test]
fn the_ordinary_gradient_divides_by_the_probabilities_and_is_centred() {
    let mut distribution = Distribution::new(&[3, 2], 0, Some(0.01));
    distribution.theta = vec![0.5, 0.0, 0.2, 0.2, 0.3, 0.8];
    let mut gradient = [0.5, 0.0, -0.5, 0.5, 0.0, -0.5];
    distribution.flatten(&mut gradient);
    near(&gradient, &[1.5, 0.0, -2.0, 1.5625, 0.5, -1.5625], 1e-12);
}

/// After one step, ‖s‖² = γ = β(2 − β). These variables have N = 9 free parameters.
#[test]
fn the_rate_of_adaptation_is_the_step_size_over_root_n_and_at_most_one() {
    for (step_size, beta) in [(0.6, 0.2), (4.0, 1.0)] {
        let mut search = Search::new(
            Distribution::new(&[3, 2, 3], 2, None),
            Method::Adaptive,
            step_size,
        );
        search.learn(
            &[1, 2].map(|c| features(3, &[c; 3], &[4.0, 9.0])),
            [1.0, 2.0],
        );
        near(
            &[search.step_size()],
            &[step_size * exp(-beta * beta * (2.0 - beta) / 3.0)],
            1e-12,
        );
    }
}
