//! Closed forms, naive second implementations, and invalid axis values.

mod measurements;
mod reference;

use adagrad_norm::PAPER;
use adagrad_norm::digits::squares_of_units;
use adagrad_norm::landscapes::{Ripple, Robust, Tail};
use adagrad_norm::methods::{Descent, Facts, Method, Problem, Run};
use adagrad_norm::quadratics::{Diagonal, MiniBatch};
use harness_numerics::kernels::{axpy, dot, squared_norm};
use harness_numerics::normal::normal_vector;
use harness_numerics::random::select_front;
use harness_testkit::one::refuses_nonsense;
use kit_nets::{Activation, Network};
use kit_optimisers::AdaGradNorm;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

#[track_caller]
fn near(value: f64, expected: f64, tolerance: f64) {
    let error = (value - expected).abs() / expected.abs().max(1e-300);
    assert!(error <= tolerance, "{value} is not {expected}");
}

#[test]
fn nonsense_is_refused_by_name() {
    let positive = &[0.0, -1.0, f64::INFINITY][..];
    refuses_nonsense(
        &PAPER,
        &[
            ("step-size", positive),
            ("start", positive),
            ("noise", &[-0.1, f64::INFINITY]),
            ("doublings", &[0.0, 1.5, 41.0]),
            ("rows", &[0.0, 9.0, 1e7]),
            ("unknowns", &[9.0, 1e6]),
            ("tolerance", &[-1e-3, 1.1]),
            ("hidden", &[0.0, 1e6]),
            ("batch", &[0.0, 1401.0]),
            ("epochs", &[0.0, 1.5]),
            ("examples", &[0.0, 1.5]),
            ("steps", &[0.0, 1e10]),
        ],
    );
}

/// Returns x after steps along these gradients, recomputing every sum from its definition.
fn naive(method: Method, step_size: f64, start: f64, gradients: &[Vec<f64>]) -> Vec<f64> {
    let mut point = vec![0.0; gradients[0].len()];
    let sum = |upto: usize, of: &dyn Fn(&Vec<f64>) -> f64| {
        (start * start + gradients[..upto].iter().map(of).sum::<f64>()).sqrt()
    };
    for (j, gradient) in gradients.iter().enumerate() {
        let own = squared_norm(gradient).sqrt();
        let later = (j as f64 + 1.0).sqrt();
        for (i, x) in point.iter_mut().enumerate() {
            let root = match method {
                Method::Norm => sum(j + 1, &|g| squared_norm(g)),
                Method::Late => sum(j, &|g| squared_norm(g)),
                Method::Constant => start,
                Method::Decaying => start * later,
                Method::Normalised => own * later,
                _ => sum(j + 1, &|g| g[i] * g[i]),
            };
            *x -= step_size * gradient[i] / root;
        }
    }
    point
}

#[test]
fn methods_are_their_formulae() {
    let mut normal = seeded_rng(1);
    let gradients: Vec<_> = (0..9).map(|_| normal_vector(&mut normal, 0.3, 5)).collect();
    for method in [
        Method::Norm,
        Method::Late,
        Method::Constant,
        Method::Decaying,
        Method::Normalised,
        Method::Coordinate,
    ] {
        let mut descent = Descent::new(method, 0.7, 0.2);
        let mut point = vec![0.0; 5];
        for gradient in &gradients {
            descent.step(&mut point, gradient, squared_norm(gradient));
        }
        let expected = naive(method, 0.7, 0.2, &gradients);
        for (x, expected) in point.iter().zip(&expected) {
            near(*x, *expected, 1e-12);
        }
    }
    let mut kit = AdaGradNorm::new(0.7, 0.2);
    let mut point = vec![0.0; 5];
    for gradient in &gradients {
        kit.step(&mut point, gradient);
    }
    let expected = naive(Method::Norm, 0.7, 0.2, &gradients);
    near(point[3], expected[3], 1e-12);
}

#[test]
fn a_constant_gradient_gives_the_root_of_the_steps() {
    let mut descent = Descent::new(Method::Norm, 3.0, 0.0);
    let (mut point, gradient) = ([0.0], [0.01]);
    descent.step(&mut point, &gradient, 1e-4);
    near(point[0], -3.0, 1e-14);
    for _ in 1..10_000 {
        descent.step(&mut point, &gradient, 1e-4);
    }
    near(descent.root(), 1.0, 1e-9);
    // η Σ 1/√j = η(2√N + ζ(½) + …).
    near(point[0], -3.0 * (200.0 - 1.460_354_5 + 0.005), 1e-6);
}

#[test]
fn bounds_have_their_printed_numbers() {
    let facts = Facts {
        gap: 1.0,
        smoothness: 1.0,
    };
    near(facts.batch_bound(1.0, 1.0), 6.0, 1e-14);
    near(facts.batch_bound(1.0, 0.1), 51.223, 1e-5);
    // Q = 1 + (4·½ + 1)/2 · ln(1 + 3) and 2Q√(1 + 3)/(2 · 2^−1.5).
    let reach = 1.0 + 1.5 * libm::log(4.0);
    let bound = facts.stochastic_bound((1.0, 1.0), 0.5, 1.5, 2.0);
    near(bound, 2.0 * reach * 2.0 / 2.0 * 8.0_f64.sqrt(), 1e-14);
}

#[test]
fn ripples_are_their_formula() {
    let mut ripple = Ripple::draw(&mut seeded_rng(2));
    let mut gradient = [0.0; 8];
    let largest = ripple.weights.iter().fold(0.0_f64, |max, h| max.max(*h));
    near(largest, 1.0 / 2.6, 1e-14);
    ripple.weights = vec![0.0; 8];
    ripple.weights[0] = 1.0;
    let mut heights = [0.0; 8];
    let exact = ripple.gradient(&[1.0; 8], &mut gradient, &mut heights);
    near(exact[0], 0.579_578, 2e-6);
    near(gradient[0], 0.404_386, 2e-6);
    for u in [-3.3, 0.2, 47.0, -1e4, 3e6_f64] {
        let [value, square] = ripple.gradient(&[u; 8], &mut gradient, &mut heights);
        let root = (1.0 + u * u).sqrt();
        near(value, root - 1.0 + 0.1 * (1.0 - libm::cos(4.0 * u)), 1e-9);
        near(gradient[0], u / root + 0.4 * libm::sin(4.0 * u), 1e-8);
        near(square, gradient[0] * gradient[0], 1e-12);
    }
}

#[test]
fn skew_noise_has_its_moments() {
    let ripple = Ripple::draw(&mut seeded_rng(3));
    let mut noisy = ripple.noisy(2.0, seeded_rng(4));
    let (origin, mut noise) = (vec![0.0; ripple.start.len()], ripple.start.clone());
    let [mut square, mut along, mut cube, mut bent] = [0.0; 4];
    let count = 40_000;
    for step in 0..count {
        noisy.sample(step, &origin, &mut noise);
        let part = dot(&noise, &ripple.skew);
        square += dot(&noise, &noise);
        along += part;
        cube += part * part * part;
        for (x, h) in noise.iter().zip(&ripple.weights) {
            bent += 2.6 * h * x * x;
        }
    }
    let count = count as f64;
    near(square / count, 4.0, 0.05);
    near(bent / count, 4.0 * ripple.noise_curvature(), 0.05);
    assert!((along / count).abs() < 0.05, "the noise has a mean");
    // E κ³ = 2.667, and (2√½)³ = 2.828.
    near(cube / count, 2.667 * 2.828, 0.1);
}

#[test]
fn noise_that_is_shared_is_the_same() {
    let ripple = Ripple::draw(&mut seeded_rng(3));
    let drawn = ripple.noise(70, seeded_rng(4));
    let (mut own, mut shared) = (
        ripple.noisy(2.0, seeded_rng(4)),
        ripple.with_noise(2.0, &drawn),
    );
    let (mut one, mut other) = (ripple.start.clone(), ripple.start.clone());
    for step in 0..70 {
        own.sample(step, &ripple.start, &mut one);
        shared.sample(step, &ripple.start, &mut other);
        assert!(
            one.iter()
                .zip(&other)
                .all(|(a, b)| a.to_bits() == b.to_bits())
        );
    }
}

#[test]
fn the_outlier_gradient_matches_finite_differences() {
    let mut robust = Robust::draw(30, &mut seeded_rng(5), seeded_rng(6)).expect("a spectrum");
    let mut point = robust.start();
    point[..5].copy_from_slice(&[0.3, -1.0, 0.8, 2.0, 0.1]);
    let width = 1e-5;
    let value = |index: usize, by: f64| {
        let mut moved = point.clone();
        moved[index] += by;
        robust.exact(&moved)[0]
    };
    let difference = |index| (value(index, width) - value(index, -width)) / (2.0 * width);
    let differences: Vec<f64> = (0..point.len()).map(difference).collect();
    near(robust.exact(&point)[1], squared_norm(&differences), 1e-6);
    let (mut gradient, mut mean) = (point.clone(), vec![0.0; point.len()]);
    let mut evaluations = 0;
    for step in 0..32_767 {
        let seen = robust.sample(step, &point, &mut gradient);
        evaluations += u32::from(seen.exact.is_some());
        axpy(1.0 / 32_767.0, &gradient, &mut mean);
    }
    assert_eq!(
        evaluations,
        31 + 32 * 10,
        "five whole blocks, then 32 of each"
    );
    axpy(-1.0, &differences, &mut mean);
    assert!(squared_norm(&mean) < 1e-3 * squared_norm(&differences));
}

#[test]
fn a_few_evaluations_in_each_block_estimate_the_sum() {
    let robust = Robust::draw(30, &mut seeded_rng(5), seeded_rng(6)).expect("a spectrum");
    // Steps too short to move: every one of them sees the first gradient.
    let descent = Descent::new(Method::Constant, 1e-30, 1.0);
    let run = Run::new(&mut robust.clone(), descent, 0.0, 1023);
    near(
        run.estimated_sum(),
        1023.0 * robust.exact(&robust.start())[1],
        1e-12,
    );
}

#[test]
fn the_tail_has_its_printed_numbers() {
    let mut tail = Tail {
        power: 0.25,
        width: 1.0,
    };
    near(tail.facts().gap, 3.668_02, 2e-6);
    let mut gradient = [0.0];
    let seen = tail.sample(0, &[1.0], &mut gradient);
    near(seen.exact.expect("evaluated")[0], 3.668_02, 2e-6);
    tail.sample(0, &[(1.0_f64 / 1.25).sqrt()], &mut gradient);
    near(gradient[0], -0.461_70, 1e-5);
}

fn diagonal() -> Diagonal {
    Diagonal {
        eigenvalues: vec![4.0, 1.0, 0.5],
        start: vec![1.0, -2.0, 3.0],
    }
}

#[test]
fn a_constant_step_diverges_above_two_over_the_smoothness() {
    for (step, diverges) in [(0.499, false), (0.501, true)] {
        let descent = Descent::new(Method::Constant, step, 1.0);
        let run = Run::new(&mut diagonal(), descent, 1e-20, 100_000);
        assert_eq!(run.diverged, diverges);
        assert_eq!(run.steps.is_finite(), !diverges);
        assert_eq!(run.sum().is_finite(), !diverges);
    }
}

#[test]
fn blocks_and_steps_are_counted_from_the_first_look() {
    let run = |tolerance: f64, max_steps: u64| {
        let descent = Descent::new(Method::Constant, 0.1, 1.0);
        Run::new(&mut diagonal(), descent, tolerance, max_steps)
    };
    // ‖∇F‖² before step j, in closed form.
    let square = |j: i32| {
        let part = |h: f64, x: f64| h * x * libm::pow(1.0 - 0.1 * h, f64::from(j));
        squared_norm(&[part(4.0, 1.0), part(1.0, -2.0), part(0.5, 3.0)])
    };
    let mean = |from: i32, to: i32| (from..to).map(square).sum::<f64>() / f64::from(to - from);
    let blocks = run(0.0, 7).blocks;
    assert_eq!(blocks.len(), 3);
    for (block, expected) in blocks.iter().zip([mean(0, 1), mean(1, 3), mean(3, 7)]) {
        near(block.level(), expected, 1e-12);
    }
    near(run(1.000_001 * square(5) / square(0), 100).steps, 5.0, 0.0);
}

#[test]
fn by_coordinate_the_path_forgets_the_curvature() {
    let end = |eigenvalues: Vec<f64>| {
        let start = vec![1.0, -2.0, 3.0];
        let descent = Descent::new(Method::Coordinate, 0.5, 1e-12);
        Run::new(&mut Diagonal { eigenvalues, start }, descent, 0.0, 20).point
    };
    for (x, y) in end(vec![4.0, 1.0, 0.5])
        .iter()
        .zip(end(vec![0.1, 7.0, 1.0]))
    {
        near(*x, y, 1e-9);
    }
}

#[test]
fn scaling_the_objective_and_the_accumulator_keeps_the_iterates() {
    let end = |factor: f64| {
        let mut problem = diagonal();
        problem.eigenvalues.iter_mut().for_each(|h| *h *= factor);
        let descent = Descent::new(Method::Norm, 0.5, 0.1 * factor);
        Run::new(&mut problem, descent, 0.0, 20).point
    };
    harness_testkit::near(&end(1e4), &end(1.0), 1e-12);
}

#[test]
fn exact_gradients_keep_within_their_bounds() {
    let facts = Facts {
        gap: 6.25,
        smoothness: 4.0,
    };
    for (step_size, start) in [(0.1, 1.0), (1.0, 0.001), (10.0, 0.1)] {
        let descent = Descent::new(Method::Norm, step_size, start);
        let run = Run::new(&mut diagonal(), descent, 0.0, 1023);
        assert!(run.sum() <= facts.batch_bound(step_size, start));
        assert!(run.peak <= facts.gap + facts.rise(step_size, start));
    }
}

#[test]
fn mini_batches_in_residuals_are_those_in_unknowns() {
    let mut normal = seeded_rng(10);
    let rows: Vec<_> = (0..10)
        .map(|_| normal_vector(&mut normal, 1.0, 13))
        .collect();
    let residual = normal_vector(&mut normal, 1.0, 10);
    let products = |row: &Vec<f64>| rows.iter().map(|other| dot(row, other)).collect::<Vec<_>>();
    let order: Vec<u32> = (0..10).collect();
    let mut problem = MiniBatch {
        products: &rows.iter().flat_map(products).collect::<Vec<_>>(),
        residual: &residual,
        random: seeded_rng(11),
        order: order.clone(),
        image: vec![0.0; 10],
    };
    let mut change = vec![0.0; 10];
    let seen = problem.sample(0, &residual, &mut change);
    // Aᵀr over chosen rows, and over all.
    let gradient = |chosen: &[u32]| {
        let mut gradient = vec![0.0; 13];
        for row in chosen {
            let row = *row as usize;
            axpy(
                residual[row] / chosen.len() as f64,
                &rows[row],
                &mut gradient,
            );
        }
        gradient
    };
    let mut chosen = order.clone();
    select_front(&mut seeded_rng(11), &mut chosen, 2);
    let noisy = gradient(&chosen[..2]);
    near(seen.square, squared_norm(&noisy), 1e-12);
    for (row, change) in rows.iter().zip(&change) {
        near(*change, dot(row, &noisy), 1e-11);
    }
    let [value, square] = seen.exact.expect("evaluations at first");
    near(square, squared_norm(&gradient(&order)), 1e-12);
    near(value, squared_norm(&residual) / 20.0, 1e-12);
}

#[test]
fn units_share_a_sum_and_biases_add_their_own() {
    let network = Network::dense(&[2, 3, 1], Activation::Tanh);
    let gradient: Vec<f64> = (1..=13).map(f64::from).collect();
    let mut squares = vec![0.0; 13];
    squares_of_units(&network, &gradient, &mut squares);
    let last = 100.0 + 121.0 + 144.0;
    let expected = [
        [17.0, 29.0, 45.0, 17.0, 29.0, 45.0].as_slice(),
        &[17.0 + 49.0, 29.0 + 64.0, 45.0 + 81.0],
        &[last, last, last, last + 169.0],
    ];
    for (square, expected) in squares.iter().zip(expected.concat()) {
        near(*square, expected, 1e-15);
    }
}
