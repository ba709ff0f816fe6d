//! Tests against closed forms, reference values and a naive implementation.

use bn_gd_ols::descent::{Adaptive, Normalised, Plain, Run, Step, race, tuned};
use bn_gd_ols::problem::{Problem, contraction, dot, log_spaced, scaled, window_formula};
use harness_numerics::spectrum::symmetric_eigenvalues;

/// R(d, κ; 1.7, 2.3): u ∝ cos(1.7 i), w₀ ∝ sin(2.3 i + ½).
fn reference(dimension: usize, condition: f64) -> Problem {
    let wave = |f: &dyn Fn(f64) -> f64| scaled((1..=dimension).map(|i| f(i as f64)).collect(), 1.0);
    Problem {
        eigenvalues: log_spaced(dimension, condition),
        target: wave(&|i| libm::cos(1.7 * i)),
        start: wave(&|i| libm::sin(2.3 * i + 0.5)),
    }
}

fn run(problem: &Problem, rate: f64) -> Run<Normalised> {
    Run::new(Normalised::new(problem, 1.0, problem.rate(rate), 1.0))
}

fn near(value: f64, expected: f64, tolerance: f64) {
    let error = (value / expected - 1.0).abs();
    assert!(error <= tolerance, "{value} is not {expected}");
}

#[test]
fn the_reference_problem_has_its_printed_numbers() {
    let problem = reference(10, 100.0);
    near(problem.best_scale(), -1.080_004_989, 1e-9);
    near(problem.best_multiple(), -0.193_908_802_9, 1e-9);
    near(problem.omega(1.0), 60.666_660_31, 1e-9);
    let [min, largest] = problem.projected_ends();
    near(min, 1.002_614_058, 1e-9);
    near(largest, 96.027_156_61, 1e-9);
    let mut one = Normalised::new(&problem, 1.0, problem.rate(1.0), 1.0);
    for excess in [
        9.999_648_47,
        9.163_819_27,
        7.406_039_81,
        4.342_661_57,
        2.039_550_28,
        1.540_709_68,
    ] {
        near(one.step(), excess, 1e-8);
    }
    for (rate, steps) in [
        (0.01, 40_831),
        (0.1, 4146),
        (1.0, 465),
        (100.0, 602),
        (1000.0, 5974),
        (1e5, 596_624),
    ] {
        let taken = run(&problem, rate)
            .until_share(1e-10, 1_000_000)
            .expect("it arrives");
        assert!(taken.abs_diff(steps) <= 1, "{rate}: {taken}");
    }
    let target = 1e-10 * run(&problem, 1.0).first;
    assert_eq!(tuned(&problem, target), Some(334));
    let mut large_rate = run(&problem, 1000.0);
    large_rate.until_share(1e-10, 1_000_000);
    near(large_rate.method.squared_norm(), 16_567.956, 1e-7);
}

#[test]
fn the_weights_grow_and_their_scale_only_rescales_the_learning_rate() {
    let problem = reference(10, 100.0);
    let rate = problem.rate(1.0);
    let mut one = Normalised::new(&problem, 1.0, rate, 1.0);
    let mut scaled = Normalised::new(&problem.start_times(8.0), 1.0, 64.0 * rate, 1.0);
    for _ in 0..100 {
        let before = one.squared_norm();
        near(scaled.step(), one.step(), 1e-12);
        assert!(one.squared_norm() >= before);
    }
}

#[test]
fn plain_descent_contracts_as_its_condition_number_predicts() {
    let mut plain = Plain::new(&reference(10, 100.0), 2.0 / 101.0);
    let excess: Vec<f64> = (0..1000).map(|_| plain.step()).collect();
    near((excess[999] / excess[998]).sqrt(), 99.0 / 101.0, 1e-6);
}

#[test]
fn the_larger_reference_problem_has_its_window() {
    let problem = reference(50, 100.0);
    near(problem.omega(1.0), 87.693_610_89, 1e-9);
    let [_, largest] = problem.projected_ends();
    near(largest, 93.942_445_59, 1e-9);
    let target = 1e-10 * run(&problem, 1.0).first;
    let steps = tuned(&problem, target).expect("it arrives");
    assert_eq!(steps, 393);
    near(window_formula(4.0, problem.omega(1.0)), 3.147, 1e-3);
    let window = |last: i32, arrives: &dyn Fn(f64) -> bool| {
        let rates = (-8..=last).map(|index| libm::pow(10.0, f64::from(index) / 8.0));
        rates.filter(|rate| arrives(*rate)).count() as f64 / 8.0
    };
    let arrives = |rate| run(&problem, rate).until(target, 4 * steps).is_some();
    let held = |rate| {
        let method = Normalised::new(&problem, 1.0, problem.rate(rate), 1.0).held(true);
        Run::new(method).until(target, 4 * steps).is_some()
    };
    let plain = |rate| {
        let method = Plain::new(&problem, 2.0 * rate / problem.largest());
        Run::new(method).until(target, 4 * steps).is_some()
    };
    assert!((window(32, &arrives) - 3.125).abs() < 1e-12);
    assert!((window(8, &plain) - 0.5).abs() < 1e-12);
    assert!((window(32, &held) - 0.625).abs() < 1e-12);
    for (rate, expected) in [
        (3.0, 0.9927),
        (10.0, 0.9937),
        (30.0, 0.9922),
        (100.0, 0.7811),
    ] {
        let mut run = run(&problem, rate);
        run.until_share(1e-16, 10_000);
        let square = run.method.squared_norm();
        let effective = problem.effective_rate(problem.rate(rate), square);
        near(0.5 * largest * effective, expected, 2e-3);
    }
}

/// A direct implementation of the method's formulae, without fused loops.
fn naive(problem: &Problem, rate: f64, scale_rate: f64, held: bool, steps: usize) -> Vec<f64> {
    let (mut weights, mut scale) = (problem.start.clone(), problem.best_scale());
    let length = dot(&weights, &weights).sqrt();
    let mut excesses = Vec::new();
    for _ in 0..steps {
        let sigma = problem.product(&weights, &weights).sqrt();
        let gamma = problem.product(&weights, &problem.target);
        let pairs = problem.target.iter().zip(&weights);
        let error: Vec<f64> = pairs
            .map(|(u, w)| u - gamma / (sigma * sigma) * w)
            .collect();
        let gap = scale - gamma / sigma;
        excesses.push(0.5 * problem.product(&error, &error) + 0.5 * gap * gap);
        for (w, (e, l)) in weights
            .iter_mut()
            .zip(error.iter().zip(&problem.eigenvalues))
        {
            *w += rate * scale / sigma * l * e;
        }
        scale -= scale_rate * gap;
        if held {
            weights = scaled(weights, length);
        }
    }
    excesses
}

#[test]
fn one_pass_does_what_the_formulae_say() {
    for (dimension, rate, scale_rate, held) in [
        (3, 0.5, 1.0, false),
        (8, 3.0, 0.4, false),
        (13, 0.7, 0.7, true),
        (50, 200.0, 1.0, false),
    ] {
        let problem = reference(dimension, 30.0);
        let rate = problem.rate(rate);
        let mut fast = Normalised::new(&problem, 1.0, rate, scale_rate).held(held);
        for excess in naive(&problem, rate, scale_rate, held, 30) {
            near(fast.step(), excess, 1e-9);
        }
    }
}

#[test]
fn adaptive_descent_divides_by_the_gradients_so_far() {
    let problem = reference(13, 30.0);
    let mut error = problem.first_error();
    let gradient = |error: &[f64]| -> Vec<f64> {
        let pairs = error.iter().zip(&problem.eigenvalues);
        pairs.map(|(e, l)| l * e).collect()
    };
    let first = gradient(&error);
    let rate = 3.0 * 2.0 / problem.largest() * dot(&first, &first).sqrt();
    let mut fast = Adaptive::new(&problem, 3.0);
    let mut squares = 0.0;
    for _ in 0..30 {
        near(fast.step(), 0.5 * problem.product(&error, &error), 1e-9);
        let pull = gradient(&error);
        squares += dot(&pull, &pull);
        for (e, pull) in error.iter_mut().zip(pull) {
            *e -= rate / squares.sqrt() * pull;
        }
    }
}

#[test]
fn the_step_is_the_gradient_of_the_loss() {
    let problem = reference(6, 20.0);
    // J(a, w) without its constant.
    let loss = |scale: f64, weights: &[f64]| {
        let sigma = problem.product(weights, weights).sqrt();
        0.5 * scale * scale - scale * problem.product(weights, &problem.target) / sigma
    };
    let (rate, width) = (1e-3, 1e-5);
    let scale = problem.best_scale();
    for index in 0..6 {
        let moved = |by: f64| {
            let mut weights = problem.start.clone();
            weights[index] += by;
            loss(scale, &weights)
        };
        let derivative = (moved(width) - moved(-width)) / (2.0 * width);
        let sigma = problem.product(&problem.start, &problem.start).sqrt();
        let error = problem.first_error()[index];
        near(
            scale / sigma * problem.eigenvalues[index] * error,
            -derivative,
            1e-6,
        );
    }
    let mut method = Normalised::new(&problem, 0.5, rate, rate);
    let derivative = (loss(0.5 * scale + width, &problem.start)
        - loss(0.5 * scale - width, &problem.start))
        / (2.0 * width);
    method.step();
    near(method.scale - 0.5 * scale, -rate * derivative, 1e-6);
}

#[test]
fn the_mirrored_target_gives_the_mirrored_run() {
    let problem = reference(9, 50.0);
    let mut mirrored = problem.clone();
    mirrored.target.iter_mut().for_each(|u| *u = -*u);
    let (mut one, mut other) = (run(&problem, 20.0), run(&mirrored, 20.0));
    for _ in 0..100 {
        let excesses = [one.method.step(), other.method.step()].map(f64::to_bits);
        assert_eq!(excesses[0], excesses[1]);
    }
    assert_eq!(one.method.scale.to_bits(), (-other.method.scale).to_bits());
}

#[test]
fn the_projected_spectrum_is_that_of_the_dense_matrix() {
    let problem = reference(12, 40.0);
    let order = problem.target.len();
    let image: Vec<f64> = (0..order)
        .map(|i| problem.eigenvalues[i] * problem.target[i])
        .collect();
    let weight = dot(&image, &problem.target);
    let mut matrix: Vec<f64> = (0..order * order)
        .map(|entry| -image[entry / order] * image[entry % order] / weight)
        .collect();
    for i in 0..order {
        matrix[i * order + i] += problem.eigenvalues[i];
        let row = &matrix[i * order..(i + 1) * order];
        assert!(dot(row, &problem.target).abs() < 1e-12, "H*u is not 0");
    }
    let values = symmetric_eigenvalues(&matrix, order).expect("finite");
    assert!(values[0].abs() < 1e-8);
    for (index, value) in values[1..].iter().enumerate() {
        near(problem.projected_eigenvalue(index), *value, 1e-7);
    }
}

#[test]
fn special_spectra_have_closed_forms() {
    let plane = Problem {
        eigenvalues: vec![2.0, 7.0],
        target: vec![0.6, -1.1],
        start: vec![1.0, 0.3],
    };
    let weight = plane.product(&plane.target, &plane.target);
    near(
        plane.projected_eigenvalue(0),
        14.0 * dot(&plane.target, &plane.target) / weight,
        1e-14,
    );
    let mut eigenvector = reference(5, 16.0);
    eigenvector.target = vec![0.0, 0.0, 1.5, 0.0, 0.0];
    for (index, expected) in [1.0, 2.0, 8.0, 16.0].into_iter().enumerate() {
        near(eigenvector.projected_eigenvalue(index), expected, 1e-14);
    }
    let mut round = reference(7, 1.0);
    round.eigenvalues.fill(1.0);
    assert!((0..6).all(|i| (round.projected_eigenvalue(i) - 1.0).abs() < 1e-15));
    near(contraction(0.25, round.projected_ends()), 0.75, 1e-15);
    // e′ = (1 − ε̂)e, where ε̂ is the run's final effective rate.
    let mut run = run(&round, 0.3);
    run.until_share(1e-20, 1000);
    let before = run.excess;
    let rate = round.effective_rate(round.rate(0.3), run.method.squared_norm());
    near((run.method.step() / before).sqrt(), 1.0 - rate, 1e-6);
}

#[test]
fn a_race_ends_when_the_fastest_run_alone_would() {
    let problem = reference(10, 100.0);
    let rates = [0.1, 1.0, 100.0, 1e300];
    let runs = || rates.map(|rate| run(&problem, rate));
    let target = 1e-10 * runs()[0].first;
    let alone = runs().map(|mut run| run.until(target, 10_000));
    let min = alone.into_iter().flatten().min().expect("one arrives");
    assert_eq!(race(&mut runs(), target, min), Some(min));
    assert_eq!(race(&mut runs(), target, min - 1), None);
    assert_eq!(race(&mut runs()[3..], target, 10_000), None);
}

#[test]
fn tuning_finds_the_fastest_of_all_thirty_rates() {
    for condition in [1.5, 3.0, 10.0, 30.0, 1000.0] {
        let problem = reference(10, condition);
        let rates = (70..=99).map(|x| f64::from(x) / 50.0 / problem.largest());
        let steps = |rate| Run::new(Plain::new(&problem, rate)).until(1e-10, 100_000);
        assert_eq!(tuned(&problem, 1e-10), rates.filter_map(steps).min());
    }
}
