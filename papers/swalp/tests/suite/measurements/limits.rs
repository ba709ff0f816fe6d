//! The exact limiting errors in one dimension. Section numbers refer to the fact sheet.

use std::f64::consts::TAU;

use harness_numerics::random::{uniform, unit};
use harness_testkit::Cells;
use libm::{exp, exp10, ldexp, tanh};
use swalp::PAPER;
use swalp::theory::{Chain, Slope, added_noise_variance, small_step_variance};

use super::minimum;
use crate::near;

/// Returns the random function of `noise-balls`, at the smallest step size.
fn skewed_chain(cells: &Cells, spacing: f64) -> Chain {
    let mut rng = cells.stream("instance");
    let [linear, bend, rate, shift] = [(0.3, 1.0), (0.2, 0.6), (0.5, 2.0), (0.4, 1.2)]
        .map(|(low, high)| uniform(&mut rng, low, high));
    let minimiser = unit(&mut rng);
    let noise = uniform(&mut rng, 0.5, 1.5);
    let shift = shift.copysign(unit(&mut rng) - 0.5);

    let slope = Slope {
        linear,
        bend,
        rate,
        shift,
    };
    Chain {
        slope,
        minimiser,
        step: ldexp(1.0, -12),
        noise,
        spacing,
    }
}

/// Returns σδ/(f″√(2π)), as in 4.3.
fn floor(chain: &Chain) -> f64 {
    chain.noise * chain.spacing / (chain.slope.curvature() * TAU.sqrt())
}

/// Returns the fixed point of v = (1 − αλ)²v + α²σ², the variance without rounding.
fn unrounded_variance(chain: &Chain, step: f64) -> f64 {
    let rho = 1.0 - step * chain.slope.curvature();
    step * step * chain.noise * chain.noise / (1.0 - rho * rho)
}

#[test]
fn a_transition_is_a_noisy_step_followed_by_stochastic_rounding() {
    let slope = Slope {
        linear: 0.4,
        bend: 0.5,
        rate: 1.2,
        shift: -0.9,
    };
    let chain = Chain {
        slope,
        minimiser: 0.37,
        step: 0.3,
        noise: 0.7,
        spacing: 0.25,
    };
    // The grid point 5δ lies 0.88 above the minimiser.
    let gradient = 0.4 * 0.88 + 0.5 * (tanh(1.2 * 0.88 - 0.9) + tanh(0.9));

    let (first, row) = chain.transition(5);
    let mut expected = vec![0.0; row.len()];
    for index in -7000..=7000 {
        let z = 1e-3 * f64::from(index);
        let mass = 1e-3 * exp(-0.5 * z * z) / TAU.sqrt();
        let position = (1.25 - 0.3 * (gradient + 0.7 * z)) / 0.25 - first as f64;
        expected[position as usize] += mass * (1.0 - position.fract());
        expected[position as usize + 1] += mass * position.fract();
    }
    harness_testkit::near(&row, &expected, 1e-6);

    // The gradient is steepest where the argument of tanh is 0.
    let steepest = (slope.at(0.7501) - slope.at(0.7499)) / 2e-4;
    near(slope.smoothness(), steepest, 1e-7);
}

#[test]
fn the_predicted_variances_hold_at_any_curvature_and_noise() {
    let exact = |step| {
        let chain = Chain {
            slope: Slope::quadratic(0.6),
            minimiser: 0.37,
            step,
            noise: 1.7,
            spacing: 0.125,
        };
        chain.stationary(8.0).square
    };
    near(small_step_variance(0.6, 1.7, 0.125), exact(1e-4), 1e-5);

    let added = 0.125 * 0.125 / 6.0;
    near(added_noise_variance(0.6, 1.7, 0.2, added), exact(0.2), 1e-7);
}

#[test]
fn noise_balls_give_the_average_its_worst_small_step_and_the_iterate_its_best_step() {
    for (replicate, spacing) in [(0, 0.125), (1, 0.0625), (2, 0.25), (3, 0.125)] {
        let cells = Cells::new(&PAPER)
            .with_replicate(replicate)
            .with_tolerance(1e-6, 0.0);
        let run = |axes| cells.run("noise-balls", &format!("spacing={spacing} {axes}"), &[]);
        let chain = skewed_chain(&cells, spacing);

        let mut largest_bias = 0.0_f64;
        let mut squares = Vec::new();
        for step in (-12..0).map(|power| ldexp(1.0, power)) {
            let moments = Chain { step, ..chain }.stationary(8.0);
            squares.push(moments.square);
            if step <= spacing / chain.noise {
                largest_bias = largest_bias.max(moments.bias.abs());
            }
        }
        // 4.6.
        let bias = -chain.slope.third() * floor(&chain) / (2.0 * chain.slope.curvature());

        let average = run("estimate=average rounding=stochastic");
        average.assert("limit", largest_bias * largest_bias);
        average.assert("limit-predicted", bias * bias);
        average.assert("bias-ratio", chain.stationary(8.0).bias / bias);

        let iterate = run("estimate=iterate rounding=stochastic");
        iterate.assert("floor-ratio", squares[0] / floor(&chain));
        iterate.assert("limit", minimum(squares));
        iterate.assert("limit-predicted", floor(&chain));

        let unrounded = run("estimate=iterate rounding=none");
        let variance = unrounded_variance(&chain, chain.step);
        unrounded.assert("limit", variance);
        unrounded.assert("floor-ratio", variance / floor(&chain));
        unrounded.assert("bias-ratio", variance / floor(&chain));
    }
}

#[test]
fn the_best_of_seventeen_step_sizes_is_compared_with_the_floor() {
    let cells = Cells::new(&PAPER).with_tolerance(1e-8, 0.0);
    let mut rng = cells.stream("instance");
    let [curvature, minimiser, noise] =
        [(0.3, 1.0), (0.0, 1.0), (0.3, 2.0)].map(|(low, high)| uniform(&mut rng, low, high));

    // Only on a coarse grid does the position of the minimiser matter.
    for (rounding, ratio) in [("stochastic", 0.2), ("stochastic", 0.9), ("none", 0.2)] {
        let chain = Chain {
            slope: Slope::quadratic(curvature),
            minimiser,
            step: 1e-4 / curvature,
            noise,
            spacing: ratio * noise,
        };
        let variance = |step| match rounding {
            "none" => unrounded_variance(&chain, step),
            _ => Chain { step, ..chain }.stationary(9.0).square,
        };
        let best = minimum((0..=16).map(|k| variance(chain.step * exp10(f64::from(k) / 4.0))));

        let axes = format!("relative-spacing={ratio} rounding={rounding}");
        let metrics = cells.run("best-step", &axes, &[]);
        metrics.assert("floor-constant", best / floor(&chain));
        metrics.assert("smaller-step", variance(chain.step) / variance(ratio / 4.0));
    }
}
