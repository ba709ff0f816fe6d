//! The initialisation, each method's gradient and the optimiser.

use deq_fixed_point::frames::Frames;
use deq_fixed_point::network::Network;
use deq_fixed_point::training::{Gradient, Method, Training};
use harness_numerics::random::standard_normal;
use harness_testkit::near;
use libm::pow;

use super::{PIXELS, scenes};
use crate::{differentiated, last_loss, seeded_rng, small_frames, small_network};

#[test]
fn initial_weights_are_scaled_by_their_fan_in() {
    let network: Network<f64> = Network::random(4, &mut seeded_rng(1));

    // Each channel has 12 kernel entries, three input weights and a bias. The read-out comes last.
    let channel = [vec![0.5 / 12.0_f64.sqrt(); 12], vec![0.3; 3], vec![0.0]].concat();
    let deviations = [channel.repeat(4), vec![0.25; 4]].concat();
    let rng = &mut seeded_rng(1);
    let expected: Vec<f64> = deviations
        .iter()
        .map(|deviation| deviation * standard_normal(rng))
        .collect();
    near(&network.parameters, &expected, 1e-14);
}

#[test]
fn each_gradient_is_a_discounted_sum_over_the_methods_losses() {
    let (network, frames) = (small_network(), small_frames());
    for (method, losses) in [
        (Method::Deq, vec![last_loss(15, 3)]),
        (Method::OneStep, vec![last_loss(21, 1)]),
        (
            Method::Corrections,
            (1..=6).map(|block| last_loss(4 * block - 1, 1)).collect(),
        ),
        (
            Method::Rnn12,
            (1..=12).map(|steps| last_loss(0, steps)).collect(),
        ),
        (
            Method::Rnn3,
            (1..=3).map(|steps| last_loss(0, steps)).collect(),
        ),
    ] {
        let mut expected = vec![0.0; network.parameters.len()];
        for loss in losses {
            for (sum, term) in expected
                .iter_mut()
                .zip(differentiated(&network, &frames, loss))
            {
                *sum = 0.8 * *sum + term;
            }
        }
        near(
            &differentiated(&network, &frames, method.gradient(18)),
            &expected,
            1e-13,
        );
    }
    assert!(matches!(
        Method::Exact.gradient(18),
        Gradient::FixedPoint(18)
    ));
}

#[test]
fn a_gradient_does_not_depend_on_the_previous_batch() {
    let network: Network<f64> = Network::random(2, &mut seeded_rng(1));
    let [first, second] = [2, 3].map(|seed| Frames::draw(&scenes(), 5, &mut seeded_rng(seed)));
    for method in [
        Method::Deq,
        Method::Corrections,
        Method::Exact,
        Method::Rnn12,
    ] {
        let mut training = Training::new(network.clone(), PIXELS, method.gradient(6));
        training.differentiate(&first);
        training.differentiate(&second);
        near(
            &training.gradient,
            &differentiated(&network, &second, method.gradient(6)),
            0.0,
        );
    }
}

#[test]
fn training_is_clipped_adam_on_new_batches_with_a_decaying_rate() {
    let method = || Method::Rnn12.gradient(6);
    let mut parameters = small_network().parameters;
    let mut moments = vec![(0.0, 0.0); parameters.len()];
    let mut clipped = 0;

    let rng = &mut seeded_rng(4);
    for (t, decay) in (1..).zip([1.0, 1.0, 1.0, 1.0, 1.0, 0.77, 0.52, 0.27]) {
        let frames = Frames::draw(&scenes(), 5, rng);
        let gradient = differentiated(&Network::new(2, parameters.clone()), &frames, method());
        let norm = gradient.iter().map(|g| g * g).sum::<f64>().sqrt();
        clipped += usize::from(norm > 1.0);

        for ((parameter, (m, v)), g) in parameters.iter_mut().zip(&mut moments).zip(gradient) {
            let g = if norm > 1.0 { g / norm } else { g };
            *m = 0.9 * *m + 0.1 * g;
            *v = 0.999 * *v + 0.001 * g * g;
            let mean = *m / (1.0 - pow(0.9, f64::from(t)));
            let variance = *v / (1.0 - pow(0.999, f64::from(t)));
            *parameter -= 0.07 * decay * mean / (variance.sqrt() + 1e-8);
        }
    }
    assert!(
        (1..8).contains(&clipped),
        "{clipped} gradients were clipped"
    );

    let mut training = Training::new(small_network(), PIXELS, method());
    training.train(&scenes(), 5, 8, 0.07, &mut seeded_rng(4));
    near(&training.network.parameters, &parameters, 1e-10);
}
