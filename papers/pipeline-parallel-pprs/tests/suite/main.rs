//! Tests against closed forms and reference values from another implementation, and of invalid axis
//! values.

mod measurements;
mod reference;

use harness_numerics::normal::normal_vector;
use harness_testkit::one::{point, refuses_nonsense};
use pipeline_parallel_pprs::PAPER;
use pipeline_parallel_pprs::chains::{Chain, NonConvexChain, gate, rise, sweeps};
use pipeline_parallel_pprs::cone::Cone;
use pipeline_parallel_pprs::deep_nets::DeepNet;
use pipeline_parallel_pprs::noise::fill_normal;
use pipeline_parallel_pprs::pprs::{Momentum, Objective, Plan, Pprs, simulated_ticks, sweep_ticks};
use pipeline_parallel_pprs::regression::{Error, Regression};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const PLAIN: Momentum = Momentum::Constant(0.0);

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

fn near(value: f64, expected: f64, tolerance: f64) {
    let distance = (value - expected).abs();
    assert!(distance <= tolerance, "{value}, not {expected}");
}

#[test]
fn sweeps_take_the_ticks_of_a_schedule() {
    for (examples, stages, ticks) in [(3, 4, 12), (20, 20, 78), (5, 20, 48), (1, 7, 14)] {
        assert_eq!(sweep_ticks(examples, stages), ticks);
        assert_eq!(simulated_ticks(examples, stages as usize), ticks);
    }
}

#[test]
fn momentum_grows_from_zero() {
    let mut momentum = Momentum::GROWING;
    near(momentum.advance(), 0.0, 0.0);
    near(momentum.advance(), 0.281_754, 1e-6);
}

#[test]
fn plans_fill_their_budget() {
    let plan = |budget, stages| {
        let plan = Plan::within(budget, stages, 32, 1.0);
        (plan.sweeps, plan.copies)
    };
    assert_eq!([plan(20_000, 20), plan(2, 9)], [(188, 34), (1, 1)]);
    assert_eq!(plan(60_000, 200), (134, 24));
}

#[test]
fn without_noise_it_is_nesterovs_method() {
    let mut f = Regression::draw(Error::Mean, 9, 4, &mut seeded_rng(1));
    let mut run = Pprs::new(&[0.0; 4], 0.1, 0.3, Momentum::GROWING);
    let (mut x, mut y, mut momentum) = ([0.0; 4], [0.0; 4], Momentum::GROWING);
    for _ in 0..50 {
        run.step(&mut f, &[]);
        let mut gradient = [0.0; 4];
        f.add_subgradient(&y, 1.0, &mut gradient);
        let momentum = momentum.advance();
        for index in 0..4 {
            let moved = y[index] - 0.1 * gradient[index];
            y[index] = moved + momentum * (moved - x[index]);
            x[index] = moved;
        }
        assert_eq!(run.point(), x);
    }
}

/// The targets come from the plain product, and the errors from the blocked one.
#[test]
fn no_error_is_left_at_the_solution() {
    for (rows, columns) in [(1, 1), (16, 8), (37, 21)] {
        let mut f = Regression::draw(Error::Largest, rows, columns, &mut seeded_rng(1));
        near(f.value(&f.solution.clone()), 0.0, 0.0);
    }
}

/// Far from its minimum, a regression with a single row is a linear function.
#[test]
fn noise_does_not_change_the_gradient_of_a_linear_function() {
    let mut f = Regression::draw(Error::Largest, 1, 5, &mut seeded_rng(2));
    let [plain, noisy] = [0, 7].map(|copies| {
        let mut run = Pprs::new(&[0.0; 5], 0.5, 1e-3, PLAIN);
        run.step(&mut f, &normal_vector(&mut seeded_rng(3), 1.0, 5 * copies));
        run.point().to_vec()
    });
    let farthest = plain.iter().zip(&noisy).map(|(x, y)| (x - y).abs());
    near(farthest.fold(0.0, f64::max), 0.0, 1e-15);
}

/// |x| becomes x·erf(x/(γ√2)) + γ√(2/π)·exp(−x²/2γ²).
#[test]
fn smoothing_rounds_the_absolute_value() {
    let mut f = Regression::draw(Error::Largest, 1, 1, &mut seeded_rng(3));
    let mut noise = vec![0.0; 1_000_000];
    fill_normal(&mut seeded_rng(4), &mut noise);
    for (x, expected) in [(0.0, 0.797_885), (0.5, 0.895_593), (2.0, 2.016_982)] {
        let middle = f.solution[0] + x;
        let sum: f64 = noise.iter().map(|noise| f.value(&[middle + noise])).sum();
        near(sum / noise.len() as f64, expected, 0.004);
    }
}

#[test]
fn noise_is_normal() {
    let mut values = vec![0.0; 1_000_001];
    fill_normal(&mut seeded_rng(9), &mut values);
    let mean = |of: fn(f64) -> f64| values.iter().map(|x| of(*x)).sum::<f64>() / 1_000_001.0;
    near(mean(|x| x), 0.0, 0.004);
    near(mean(|x| x * x), 1.0, 0.006);
    near(mean(|x| x * x * x * x), 3.0, 0.04);
    let inside = |limit: f64| values.iter().filter(|x| x.abs() < limit).count() as f64;
    for (limit, fraction) in [(0.5, 0.382_925), (1.0, 0.682_689), (3.0, 0.9973)] {
        near(inside(limit) / 1_000_001.0, fraction, 0.002);
    }
    // Neighbouring samples, and the two samples of one draw, are uncorrelated.
    for distance in [1, 64] {
        let pairs = values.iter().zip(&values[distance..]);
        let sum: f64 = pairs.map(|(x, y)| x * y * (x * y).abs()).sum();
        near(sum / 1_000_001.0, 0.0, 0.015);
    }
}

fn last(count: usize, mut next_gap: impl FnMut() -> f64) -> f64 {
    (0..count).map(|_| next_gap()).last().expect("at least one")
}

#[test]
fn conjugate_gradients_are_at_the_floor_of_springs_in_series() {
    let links = normal_vector(&mut seeded_rng(5), 0.1, 41);
    let links: Vec<f64> = links.iter().map(|x| 1.0 + x).collect();
    let softness: f64 = links[..=20].iter().map(|link| 1.0 / link).sum();
    let floor = last(20, Chain::new(links, 0.0).conjugate_gradients());
    near(floor, 0.5 / softness, 1e-12);
}

#[test]
fn convex_chains_have_their_golden_ratios() {
    for (count, nag, descent) in [(1, 1.25, 1.25), (16, 1.9464, 3.3266), (64, 2.0739, 6.4514)] {
        let mut chain = Chain::new(vec![1.0; 2 * count + 1], 0.0);
        let floor = 0.5 / (count + 1) as f64;
        for (momentum, ratio) in [(Momentum::GROWING, nag), (PLAIN, descent)] {
            near(last(count, chain.descent(momentum)) / floor, ratio, 1e-4);
        }
    }
}

#[test]
fn strongly_convex_chains_take_their_golden_sweeps() {
    let mut chain = Chain::new(vec![1.0; 60], 4.0 / 99.0);
    let (first, momentum) = (chain.first_gap(), chain.momentum());
    near(first, chain.gap(&[0.0; 60]), 1e-15);
    let integers = |counts: [f64; 3]| counts.map(|count| count as u32);
    let floor = integers(sweeps(first, chain.conjugate_gradients()));
    assert_eq!(floor, [9, 21, 32]);
    assert_eq!(
        integers(sweeps(first, chain.descent(momentum))),
        [14, 34, 55]
    );
    assert_eq!(
        integers(sweeps(first, chain.descent(PLAIN))),
        [55, 206, 393]
    );
    // Use a gradient delayed by one tick, and half the step size.
    let ticks = chain.delayed_descent(1, 0.5 / chain.smoothness(), 10_000);
    assert!((400..=420).contains(&ticks), "{ticks}");
    assert_eq!(chain.delayed_descent(1, 0.5 / chain.smoothness(), 7), 7);
}

#[test]
fn non_convex_chains_take_their_golden_sweeps() {
    near(gate(1.0).0, 1.0, 0.0);
    near(rise(1.0).1, 1.0, 1e-15);
    near(rise(0.0).0, 2.066_366, 1e-6);
    for (count, descent, nag) in [(8, 515.0, 89.0), (16, 867.0, 155.0)] {
        let links = vec![1.0; count];
        let mut chain = NonConvexChain { links };
        near(chain.sweeps(PLAIN, 0.0, 10_000), descent, 0.0);
        near(chain.sweeps(Momentum::GROWING, 0.0, 10_000), nag, 0.0);
    }
}

/// The gradient is that of `Σ w_i [Ψ(−x_{i−1})Φ(−x_i) − Ψ(x_{i−1})Φ(x_i)]`.
#[test]
fn the_gradient_of_a_non_convex_chain_is_that_of_its_value() {
    let weights = [0.7, 1.2, 0.9, 1.4];
    let value = |x: &[f64; 4]| {
        let before = [1.0, x[0], x[1], x[2]];
        let term = |w, u: f64, x: f64| w * (gate(-u).0 * rise(-x).0 - gate(u).0 * rise(x).0);
        (0..4)
            .map(|i| term(weights[i], before[i], x[i]))
            .sum::<f64>()
    };
    let point = [1.3, -0.9, 0.8, 0.2];
    let mut gradient = [0.0; 4];
    let links = weights.to_vec();
    NonConvexChain { links }.add_subgradient(&point, 1.0, &mut gradient);
    for index in 0..4 {
        let moved = |by: f64| {
            let mut moved = point;
            moved[index] += by;
            value(&moved)
        };
        near(gradient[index], (moved(1e-5) - moved(-1e-5)) / 2e-5, 1e-6);
    }
}

#[test]
fn the_cone_takes_its_golden_sweeps() {
    for (dimension, short, long, unsmoothed, pprs) in [
        (16, 16.0, 47.0, 23.0, 22.0..=24.0),
        (64, 64.0, 171.0, 79.0, 67.0..=70.0),
        (256, 256.0, 621.0, f64::INFINITY, 190.0..=194.0),
    ] {
        let mut cone = Cone::new(vec![1.0; dimension]);
        let goal = 0.5 * cone.depth;
        let horizon = ((dimension as f64).sqrt().sqrt() / goal).ceil();
        let plan = Plan::new(horizon as u64, dimension, 1.0);
        let limits = (goal, 12 * plan.sweeps);
        near(cone.subgradient_sweeps(goal, limits), short, 0.0);
        near(cone.subgradient_sweeps(4.0 * goal, limits), long, 0.0);
        let start = vec![0.0; dimension];
        let mut sweeps = |copies| {
            let run = Pprs::new(&start, plan.step_size, plan.radius, Momentum::GROWING);
            cone.sweeps(run, copies, limits, &mut seeded_rng(6))
        };
        assert!(sweeps(0).total_cmp(&unsmoothed).is_eq());
        let own = sweeps(plan.copies);
        assert!(pprs.contains(&own), "{own}");
    }
}

#[test]
fn the_gradient_of_a_deep_net_is_that_of_its_loss() {
    // The second batch is not full.
    let (mut net, weights) = DeepNet::draw(7, &mut seeded_rng(7));
    let mut gradient = vec![0.0; weights.len()];
    net.add_subgradient(&weights, 1.0, &mut gradient);
    // The derivative along the gradient equals its squared norm.
    let square = gradient
        .iter()
        .map(|derivative| derivative * derivative)
        .sum::<f32>();
    let moved = |by: f32| {
        let pairs = weights.iter().zip(&gradient);
        let moved: Vec<f32> = pairs
            .map(|(weight, derivative)| weight + by * derivative)
            .collect();
        net.loss(&moved)
    };
    let by = 1e-4 / square.sqrt();
    let growth = (moved(by) - moved(-by)) / f64::from(2.0 * by * square);
    near(growth, 1.0, 0.02);
}

#[test]
fn nonsense_is_refused_by_name() {
    let invalid_counts: &[f64] = &[-1.0, 0.0, 1.5, 1e12];
    let mut table: Vec<(&str, &[f64])> = vec![("condition", &[0.0, 1.0, 1e7])];
    let counts = "sweeps links stages dimension rows budget samples";
    table.extend(counts.split_whitespace().map(|axis| (axis, invalid_counts)));
    table.push(("smallest-step", &[-1.0, 0.0]));
    table.push(("settings", &[0.0, 17.0, 63.5]));
    table.push(("refinements", &[0.0, 1.5, 11.0]));
    refuses_nonsense(&PAPER, &table);
    for (experiment, budget) in [("regression", "41"), ("deep-nets", "479")] {
        let runner = PAPER.runner(experiment).expect("the code has it");
        let mut short = point(&PAPER, experiment, &[("stages", "20"), ("budget", budget)]);
        if experiment == "deep-nets" {
            short = short.without(&["stages".to_owned()]);
        }
        let error = (runner.validate)(&short, None).expect_err("too short");
        assert_eq!(error.axis.as_deref(), Some("budget"));
    }
}
