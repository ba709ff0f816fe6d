//! The task's generator: whitening a frame must recover the normal draws behind it.

use deq_fixed_point::frames::Frames;
use deq_fixed_point::lanes::Lanes;
use harness_numerics::normal::fill_inverted;
use harness_numerics::random::unit;
use harness_testkit::near;
use rand::Rng;

use super::{PIXELS, scenes};
use crate::seeded_rng;

fn lane(values: &[Lanes<f64>], frame: usize) -> [f64; PIXELS] {
    std::array::from_fn(|pixel| values[pixel][frame])
}

/// Asserts that a flow has the covariance 0.25·exp(−|i − j|/5), given its normal draws.
fn assert_flow(flow: [f64; PIXELS], rng: &mut impl Rng) {
    let mut draws = [0.0; PIXELS];
    fill_inverted(rng, &mut draws);

    let conditional_variance = 0.25 * (1.0 - libm::exp(-2.0 / 5.0));
    let mut whitened = vec![flow[0] / 0.5];
    for pair in flow.windows(2) {
        whitened.push((pair[1] - libm::exp(-1.0 / 5.0) * pair[0]) / conditional_variance.sqrt());
    }
    near(&whitened, &draws, 1e-12);
}

/// Asserts that only textured pixels are observed, with new noise of standard deviation 0.1.
fn assert_observations(frames: &Frames<f64>, frame: usize, rng: &mut impl Rng) {
    let mut draws = [0.0; PIXELS];
    fill_inverted(rng, &mut draws);

    for (pixel, draw) in draws.into_iter().enumerate() {
        let seen = frames.seen[pixel][frame];
        if frames.texture[pixel][frame] > 0.0 {
            near(&[seen - frames.flow[pixel][frame]], &[0.1 * draw], 1e-12);
        } else {
            near(&[seen], &[0.0], 0.0);
        }
    }
}

#[test]
fn a_cut_renews_the_texture_the_flow_and_the_noise() {
    let mut frames: Frames<f64> = Frames::draw(&scenes(), 3, &mut seeded_rng(1));
    frames.cut(&scenes(), &mut seeded_rng(2));

    let rng = &mut seeded_rng(2);
    for pixel in &frames.texture {
        near(
            &pixel[..3],
            &[(); 3].map(|()| f64::from(unit(rng) < 0.4)),
            0.0,
        );
    }
    for frame in 0..3 {
        assert_flow(lane(&frames.flow, frame), rng);
        assert_observations(&frames, frame, rng);
    }
}

#[test]
fn drift_keeps_the_texture_and_the_variance_of_the_flow() {
    let before: Frames<f64> = Frames::draw(&scenes(), 3, &mut seeded_rng(1));
    let mut after = before.clone();
    after.drift(&scenes(), 0.6, &mut seeded_rng(2));
    assert_eq!(after.texture, before.texture);

    // The old flow has the weight 0.8, because 0.6² + 0.8² = 1.
    let rng = &mut seeded_rng(2);
    for frame in 0..3 {
        let (old, new) = (lane(&before.flow, frame), lane(&after.flow, frame));
        assert_flow(std::array::from_fn(|i| (new[i] - 0.8 * old[i]) / 0.6), rng);
        assert_observations(&after, frame, rng);
    }
}

#[test]
fn the_posterior_mean_satisfies_the_normal_equations_in_every_lane() {
    let frames: Frames<f64> = Frames::draw(&scenes(), 8, &mut seeded_rng(3));
    let mean = frames.posterior_mean(&scenes());

    // u = C (y − m u)/σ².
    for frame in 0..8 {
        let [u, m, y] = [&mean, &frames.texture, &frames.seen].map(|values| lane(values, frame));
        for i in 0..PIXELS {
            let covariance = |j: usize| 0.25 * libm::exp(-(i.abs_diff(j) as f64) / 5.0);
            let terms = (0..PIXELS).map(|j| covariance(j) * (y[j] - m[j] * u[j]) / 0.01);
            near(&[u[i]], &[terms.sum()], 1e-11);
        }
    }
}
