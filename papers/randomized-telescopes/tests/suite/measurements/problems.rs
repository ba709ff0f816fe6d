//! The random problems, against their definitions.

use std::array::from_fn;

use harness_numerics::kernels::dot;
use harness_numerics::normal::{fill_inverted, normal_vector};
use harness_numerics::random::{uniform, unit};
use harness_testkit::near;
use libm::{exp, log, pow};
use rand::Rng;
use randomized_telescopes::descent::{Objective, sign};
use randomized_telescopes::linear::LinearLoop;
use randomized_telescopes::ode::{Inference, Solver, VALUES};
use randomized_telescopes::rates::RateTuning;

use crate::{is_gradient, seeded_rng};

#[test]
fn each_random_sign_reads_its_own_bit() {
    for index in 0..64 {
        let bit = 1 << (63 - index);
        near(&[sign(bit, index), sign(!bit, index)], &[-1.0, 1.0], 0.0);
    }
}

#[test]
fn a_linear_loop_is_least_squares_with_a_partly_converged_matrix() {
    let rng = &mut seeded_rng(1);
    let modes = normal_vector(rng, pow(12.0, -0.5), 27 * 48);
    let truth = normal_vector(rng, 1.0, 4);
    let errors = normal_vector(rng, 1.0, 12);

    let predict = |x: &[f64], steps: f64, output: usize| -> f64 {
        let terms = (0..).zip(modes.chunks(48)).map(|(index, mode)| {
            let speed = pow(0.5, f64::from(index));
            let row = [0, 12, 24, 36].map(|offset| mode[offset + output]);
            pow(speed, 0.6) * (1.0 - pow(1.0 - speed, steps)) * dot(&row, x)
        });
        terms.sum()
    };
    let loss = |x: &[f64], steps: f64, noise: Option<u64>| {
        let residuals: [f64; 12] = from_fn(|i| {
            let observed = predict(&truth, f64::INFINITY, i)
                + errors[i]
                + noise.map_or(0.0, |bits| sign(bits, i));
            predict(x, steps, i) - observed
        });
        0.5 * dot(&residuals, &residuals)
    };

    let mut problem = LinearLoop::random(0.6, 3, &mut seeded_rng(1));
    let x = [0.3, -1.2, 0.7, 2.0];
    let minimiser = problem.minimiser(3);
    is_gradient(&[0.0; 4], &minimiser, |x| loss(x, 8.0, None));
    near(
        &[problem.loss(&x)],
        &[loss(&x, 8.0, None) - loss(&minimiser, 8.0, None)],
        1e-11,
    );

    let data = &mut seeded_rng(2);
    let [first, second] = [(); 2].map(|()| Some(data.next_u64()));
    for [short_noise, long_noise] in [[first, first], [first, second], [None, None]] {
        problem.noise = short_noise.is_some();
        problem.shared_data = short_noise == long_noise;
        let mut gradients = [[0.0; 4]; 2];
        problem.gradients(&x, &[1, 3], &mut seeded_rng(2), &mut gradients);
        is_gradient(&gradients[0], &x, |x| loss(x, 2.0, short_noise));
        is_gradient(&gradients[1], &x, |x| loss(x, 8.0, long_noise));
    }
}

#[test]
fn a_random_quadratic_has_the_expected_loss_of_its_bias_and_variance() {
    let rng = &mut seeded_rng(3);
    let power = uniform(rng, 0.8, 1.5);
    let noise = 0.15 * pow(4.0, unit(rng));
    let squares = [(); 16].map(|()| uniform(rng, 0.5, 2.0));
    let curvatures: [f64; 16] = from_fn(|i| pow(i as f64 + 1.0, -power));
    let initial_loss = 0.5 * dot(&curvatures, &squares);

    // With κ = 0, the learning rate stays at 0.4, and the variance is a geometric sum.
    let final_squares: [f64; 16] = from_fn(|i| {
        let ratio = pow(1.0 - 0.4 * curvatures[i], 2.0);
        let stationary = pow(0.4 * noise, 2.0) * curvatures[i] / (1.0 - ratio);
        stationary + pow(ratio, 8.0) * (squares[i] / initial_loss - stationary)
    });
    let problem = RateTuning::random([4, 8], &mut seeded_rng(3));
    near(
        &[problem.loss(&[log(0.4), 0.0])],
        &[0.5 * dot(&curvatures, &final_squares)],
        1e-12,
    );
}

/// Returns both populations at the five times, for parameters in units of the prior's standard deviations.
fn populations(standardised: [f64; 6], solver: Solver, steps: usize) -> Vec<f64> {
    let prior = [
        (1.25, 0.25),
        (0.5, 0.1),
        (1.0, 0.2),
        (0.5, 0.1),
        (1.75, 0.25),
        (0.5, 0.1),
    ];
    let parameters = from_fn(|i| [f64::max(0.05, prior[i].0 + prior[i].1 * standardised[i]); 8]);
    let states = solver.solve::<VALUES>(&parameters, steps);
    states.iter().flatten().map(|lanes| lanes[0]).collect()
}

#[test]
fn an_euler_step_follows_the_initial_derivative() {
    let expected = [1.25 + 1.25 * (1.0 - 0.25), 0.5 + 0.5 * (0.625 - 1.75)];
    near(
        &populations([0.0; 6], Solver::Euler, 1)[..2],
        &expected,
        1e-15,
    );
}

/// Draws eight standard normal samples of the six parameters.
fn draw_samples(rng: &mut impl Rng) -> [[f64; 6]; 8] {
    let mut draws = [0.0; 48];
    fill_inverted(rng, &mut draws);
    from_fn(|sample| from_fn(|parameter| draws[8 * parameter + sample]))
}

#[test]
fn the_ode_loss_is_the_negative_elbo_with_an_accurate_solver_and_gradients_use_the_chosen_one() {
    let rng = &mut seeded_rng(4);
    let truth = [(); 6]
        .map(|()| unit(rng))
        .map(|u| if u < 0.5 { u - 1.0 } else { u });
    let exact = populations(truth, Solver::Rk4, 64);
    let noise = normal_vector(rng, 0.1, 10);
    let samples = (0..4).flat_map(|_| draw_samples(rng));
    let antithetic: Vec<_> = samples
        .flat_map(|sample| [sample, sample.map(|x| -x)])
        .collect();

    let loss = |x: &[f64; 12], samples: &[[f64; 6]], solver, steps| {
        let mut negative_elbo: f64 = (0..6)
            .map(|i| (x[i] * x[i] + pow(exp(x[6 + i]), 2.0) - 1.0) / 2.0 - x[6 + i])
            .sum();
        for sample in samples {
            let predicted =
                populations(from_fn(|i| x[i] + exp(x[6 + i]) * sample[i]), solver, steps);
            let scores: [f64; 10] = from_fn(|i| (predicted[i] - exact[i] - noise[i]) / 0.1);
            negative_elbo += 0.5 * dot(&scores, &scores) / samples.len() as f64;
        }
        // This scale turns the likelihood of the ten observations into a mean squared error.
        negative_elbo * 2.0 * 0.1 * 0.1 / 10.0
    };

    // The third parameter's mean is at its lower bound, so about half of its samples are clamped.
    let x = [
        0.3, -0.5, -4.75, 0.2, 0.6, -0.1, -1.0, -0.7, -0.2, -1.5, -0.9, -1.2,
    ];
    let problem = Inference::random(Solver::Euler, 3, &mut seeded_rng(4));
    near(
        &[problem.loss(&x)],
        &[loss(&x, &antithetic, Solver::Rk4, 16)],
        1e-12,
    );

    let mut gradients = [[0.0; 12]; 2];
    problem.gradients(&x, &[0, 2], &mut seeded_rng(5), &mut gradients);
    let batch = draw_samples(&mut seeded_rng(5));
    for (gradient, steps) in gradients.iter().zip([3, 12]) {
        is_gradient(gradient, &x, |x| loss(x, &batch, Solver::Euler, steps));
    }
}
