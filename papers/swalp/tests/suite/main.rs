//! Closed forms, naive reference implementations and input validation.
#![expect(clippy::float_cmp, reason = "rounded numbers are exact, to the bit")]

mod measurements;
mod reference;

use harness_numerics::newton::Smooth;
use harness_numerics::normal::normal_vector;
use harness_numerics::random::uniform_below;
use harness_testkit::one;
use kit_nets::Targets;
use kit_training::Examples;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;
use swalp::PAPER;
use swalp::descent::{Descent, LowPrecision};
use swalp::logistic::{BatchDescent, Logistic};
use swalp::network::{Training, scheduled_step};
use swalp::regression::{Regression, SampleDescent};
use swalp::rounding::{Grid, Rounder, Rounding};
use swalp::theory::{self, Chain, Slope};

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

fn normals(count: usize, seed: u64) -> Vec<f64> {
    normal_vector(&mut seeded_rng(seed), 1.0, count)
}

#[track_caller]
fn near(found: f64, expected: f64, tolerance: f64) {
    let is_near = (found - expected).abs() <= tolerance * expected.abs();
    assert!(is_near, "{found} is not {expected}");
}

// ── Rounding ─────────────────────────────────────────────────────────────────────────────────────

#[test]
fn numbers_go_to_a_neighbour_on_the_grid_with_the_right_chance() {
    let (values, grid) = (normals(101, 2), Grid::word(0.25, 4));
    let (mut nearest, mut means) = (values.clone(), vec![0.0; 101]);
    Rounder::new(Rounding::Nearest, seeded_rng(3)).onto_grid(&grid, &mut nearest);
    let mut rounder = Rounder::new(Rounding::Stochastic, seeded_rng(3));
    for _ in 0..10_000 {
        let mut seen = values.clone();
        rounder.onto_grid(&grid, &mut seen);
        for ((mean, seen), value) in means.iter_mut().zip(&seen).zip(&values) {
            let below = 0.25 * (value / 0.25).floor();
            let neighbours = [below, below + 0.25].map(|x| x.clamp(-2.0, 1.75));
            assert!(neighbours.contains(seen), "{value} became {seen}");
            *mean += seen / 10_000.0;
        }
        let once = seen.clone();
        rounder.onto_grid(&grid, &mut seen);
        assert_eq!(seen, once, "grid points stay");
    }
    for ((value, mean), nearest) in values.iter().zip(&means).zip(&nearest) {
        // Five standard errors.
        assert!(
            (mean - value.clamp(-2.0, 1.75)).abs() < 0.007,
            "{value}: {mean}"
        );
        assert_eq!(*nearest, grid.nearest(*value));
    }
}

#[test]
fn blocks_have_the_exponent_of_their_largest_entry() {
    let rounded = |rounding, mut values: [f64; 3]| {
        Rounder::new(rounding, seeded_rng(5)).block(4, &mut values);
        values
    };
    // The upper end is −lower − one spacing: a block just below a power of two is cut.
    let cut = rounded(Rounding::Nearest, [1.99, -2.0 + 1e-9, 0.5]);
    assert_eq!(cut, [1.75, -2.0, 0.5]);
    let ties = rounded(Rounding::Nearest, [1.0, 0.125, 0.375]);
    assert_eq!(ties, [1.0, 0.0, 0.5], "halves go to even");
    for exact in [[1.0, 0.25, -0.75], [0.0; 3]] {
        assert_eq!(rounded(Rounding::Stochastic, exact), exact);
    }
    // Columns are blocks of their own.
    let mut matrix = normals(39, 7);
    matrix.iter_mut().step_by(3).for_each(|x| *x *= 100.0);
    let mut blocks = [0, 1, 2].map(|k| matrix.iter().copied().skip(k).step_by(3).collect());
    Rounder::new(Rounding::Nearest, seeded_rng(0)).columns(5, 3, &mut matrix);
    for (column, block) in blocks.iter_mut().enumerate() {
        let block: &mut Vec<f64> = block;
        Rounder::new(Rounding::Nearest, seeded_rng(0)).block(5, block);
        assert!(matrix.iter().skip(column).step_by(3).eq(block.iter()));
    }
}

// ── Descent ──────────────────────────────────────────────────────────────────────────────────────

#[test]
fn a_fine_grid_is_no_grid_and_the_minimiser_has_no_gradient() {
    let data = Regression::draw(64, 9, &mut seeded_rng(8)).expect("full rank");
    let residual = |row: usize, weights: &[f64]| {
        let input = &data.inputs[9 * row..9 * row + 9];
        let product: f64 = input.iter().zip(weights).map(|(x, w)| x * w).sum();
        (product - data.targets[row], input)
    };
    let chain = |spacing, rounding| {
        let mut low = LowPrecision {
            descent: SampleDescent {
                data: &data,
                step_size: 0.5,
                order: seeded_rng(9),
            },
            weights: vec![0.0; 9],
            grid: Grid {
                spacing,
                limit: 8.0,
            },
            rounder: Rounder::new(rounding, seeded_rng(10)),
        };
        low.steps(1000, |_| {});
        low.weights
    };
    let fine = chain(libm::pow(2.0, -40.0), Rounding::Stochastic);
    let free = chain(0.25, Rounding::None);
    let (mut plain, mut order) = ([0.0; 9], seeded_rng(9));
    for _ in 0..1000 {
        let (residual, input) = residual(uniform_below(&mut order, 64) as usize, &plain);
        let steps = plain.iter_mut().zip(input);
        steps.for_each(|(w, x)| *w -= 0.5 * residual * x);
    }
    let mut gradient = [0.0; 9];
    for (residual, input) in (0..64).map(|row| residual(row, &data.minimiser)) {
        let sums = gradient.iter_mut().zip(input);
        sums.for_each(|(sum, x)| *sum += residual * x);
    }
    for k in 0..9 {
        assert!((fine[k] - free[k]).abs() < 1e-9 && (plain[k] - free[k]).abs() < 1e-12);
        assert!(gradient[k].abs() < 1e-10, "{gradient:?}");
    }
}

#[test]
fn logistic_derivatives_are_differences_and_a_batch_goes_down_their_mean() {
    // Eight equal rows: every batch is the whole.
    let mut logistic = Logistic {
        rows: normals(8, 16).repeat(8).as_chunks().0.to_vec(),
        dimension: 8,
        penalty: 0.3,
    };
    let point = [0.4, -0.2, 0.1, 0.7, 0.0, -0.5, 0.3, 0.2];
    let (mut slope, mut hessian) = ([0.0; 8], [0.0; 64]);
    logistic.gradient(&point, &mut slope);
    logistic.hessian(&point, &mut hessian);
    for k in 0..8 {
        let mut sides = [1e-5, -1e-5].map(|by| {
            let (mut moved, mut slope) = (point, [0.0; 8]);
            moved[k] += by;
            logistic.gradient(&moved, &mut slope);
            (logistic.value(&moved), slope)
        });
        sides[0].0 -= sides[1].0;
        assert!((sides[0].0 / 2e-5 - slope[k]).abs() < 1e-9);
        for other in 0..8 {
            let difference = (sides[0].1[other] - sides[1].1[other]) / 2e-5;
            assert!((difference - hessian[8 * k + other]).abs() < 1e-9);
        }
    }
    let mut weights = point;
    let mut descent = BatchDescent {
        data: &logistic,
        step_size: 0.5,
        order: seeded_rng(17),
    };
    descent.descend(&mut weights);
    for k in 0..8 {
        near(weights[k], point[k] - 0.5 * slope[k], 1e-13);
    }
}

// ── Theory ───────────────────────────────────────────────────────────────────────────────────────

const QUADRATIC: Chain = Chain {
    slope: Slope::quadratic(1.0),
    minimiser: 0.0,
    step: 1e-4,
    noise: 1.0,
    spacing: 0.25,
};

#[test]
fn stationary_laws_on_quadratics_have_the_known_variance() {
    for (power, expected) in [
        (-2, 0.41933),
        (-4, 0.40395),
        (-6, 0.40019),
        (-8, 0.39925),
        (-10, 0.39902),
    ] {
        let spacing = libm::ldexp(1.0, power);
        let variance = theory::small_step_variance(1.0, 1.0, spacing);
        near(variance / spacing, expected, 2e-5);
        let exact = Chain {
            spacing,
            ..QUADRATIC
        };
        let exact = exact.stationary(8.0);
        near(exact.square / spacing, expected, 3e-5);
        assert!(exact.bias.abs() < 1e-9 && exact.edge < 1e-10, "{exact:?}");
    }
    let large = Chain {
        step: 0.2,
        spacing: 0.125,
        ..QUADRATIC
    };
    let predicted = theory::added_noise_variance(1.0, 1.0, 0.2, 0.125 * 0.125 / 6.0);
    near(large.stationary(8.0).square, predicted, 3e-9);
}

#[test]
fn the_stationary_law_of_a_skewed_function_is_a_fixed_point() {
    let slope = Slope {
        linear: 0.4,
        bend: 0.5,
        rate: 1.2,
        shift: -0.9,
    };
    let (above, below) = (slope.at(1e-4), slope.at(-1e-4));
    near(slope.curvature(), (above - below) / 2e-4, 1e-6);
    near(slope.third(), (above + below) / 1e-8, 1e-5);
    let chain = Chain {
        slope,
        minimiser: 0.37,
        step: 0.3,
        ..QUADRATIC
    };
    // Powers of the whole matrix, on a grid that is wider than any excursion.
    let mut distribution = vec![1.0 / 121.0; 121];
    for _ in 0..400 {
        let mut next = vec![0.0; 121];
        for (mass, from) in distribution.iter().zip(-60..) {
            let (first, row) = chain.transition(from);
            for (probability, to) in row.iter().zip(first + 60..) {
                if let Some(sum) = next.get_mut(to as usize) {
                    *sum += mass * probability;
                }
            }
        }
        distribution = next;
    }
    let mean = |values: fn(f64) -> f64| {
        let terms = distribution.iter().zip(-60..);
        let sum: f64 = terms
            .map(|(mass, k)| mass * values(0.25 * f64::from(k) - 0.37))
            .sum();
        sum / distribution.iter().sum::<f64>()
    };
    let exact = chain.stationary(7.5);
    near(exact.bias, mean(|error| error), 1e-8);
    near(exact.square, mean(|error| error * error), 1e-8);
}

// ── Network ──────────────────────────────────────────────────────────────────────────────────────

#[test]
fn the_step_follows_the_published_schedule() {
    let steps = [0, 8, 11, 14, 15, 16, 23].map(|epoch| scheduled_step(epoch, 16, 0.1, 0.05));
    assert_eq!(steps[..2], [0.1, 0.1]);
    // 11/16 is 0.1875/0.4 of the way down.
    near(steps[2], 0.1 * (1.0 - 0.99 * 0.1875 / 0.4), 1e-12);
    assert!(steps[3] < 0.1 * 0.08 && steps[3] > 0.001);
    near(steps[4], 0.001, 1e-12);
    assert_eq!(steps[5..], [0.05, 0.05]);
}

/// A network 3-4-2 with weight decay 0.1, after steps of 0.2 on five examples; and the mean
/// cross-entropy of these in naive loops. `then` sees the weights after each step.
fn train(precision: (u32, Rounding), steps: usize, mut then: impl FnMut(&[f64], &[f64])) {
    let (inputs, classes) = (normals(15, 14), [0, 1, 1, 0, 1]);
    let examples = Examples {
        width: 3,
        inputs: &inputs,
        targets: Targets::Classes(&classes),
    };
    let mut training = Training::new(
        &[3, 4, 2],
        precision,
        0.1,
        &mut seeded_rng(12),
        seeded_rng(13),
    );
    for _ in 0..steps {
        let before = training.weights.clone();
        training.step(examples, 0.2);
        then(&before, &training.weights);
    }
}

/// The loss in [`train`]; weights are inputs × outputs, then the biases, layer by layer.
fn naive_loss(weights: &[f64]) -> f64 {
    let inputs = normals(15, 14);
    let losses = inputs.chunks(3).zip([0, 1, 1, 0, 1]).map(|(input, class)| {
        let hidden = [0, 1, 2, 3].map(|unit| {
            let sum: f64 = (0..3).map(|k| input[k] * weights[4 * k + unit]).sum();
            (sum + weights[12 + unit]).max(0.0)
        });
        let outputs = [0, 1].map(|unit| {
            let sum: f64 = (0..4).map(|k| hidden[k] * weights[16 + 2 * k + unit]).sum();
            sum + weights[24 + unit]
        });
        libm::log(outputs.map(libm::exp).iter().sum::<f64>()) - outputs[class]
    });
    losses.sum::<f64>() / 5.0
}

#[test]
fn without_rounding_a_step_is_momentum_with_decay() {
    let mut momentum = [0.0; 26];
    train((64, Rounding::None), 3, |before, after| {
        for index in 0..26 {
            let loss = |by: f64| {
                let mut moved = before.to_vec();
                moved[index] += by;
                naive_loss(&moved)
            };
            let slope = (loss(1e-5) - loss(-1e-5)) / 2e-5;
            momentum[index] = 0.9 * momentum[index] + slope + 0.1 * before[index];
            let expected = before[index] - 0.2 * momentum[index];
            assert!((after[index] - expected).abs() < 1e-8);
        }
    });
}

#[test]
fn every_weight_has_few_bits() {
    train((4, Rounding::Stochastic), 20, |_, weights| {
        // Four bits: the entries into a unit are whole multiples, −8 to 7, of one power of two.
        for unit in 0..4 {
            let is_multiple = |power: i32| {
                let count = |k: usize| libm::ldexp(weights[4 * k + unit], -power);
                let mut counts = [0, 1, 2].map(count).into_iter();
                counts.all(|count| count.fract() == 0.0 && (-8.0..=7.0).contains(&count))
            };
            assert!((-40..8).any(is_multiple), "{weights:?}");
        }
    });
}

// ── What is refused ──────────────────────────────────────────────────────────────────────────────

#[test]
fn values_without_sense_are_refused() {
    let counts: &[f64] = &[0.0, 1.5, 1e10];
    let table = [
        ("rows", &[0.0, 1.5][..]),
        ("dimension", counts),
        ("word-length", &[1.0, 4.5, 65.0]),
        ("averaged-steps", counts),
        ("spacing", &[0.0, 0.3, -0.25]),
        ("step-size", &[0.0, -0.5]),
        ("fractional-bits", &[-1.0, 1.5, 16.0]),
        ("steps", &[0.0, 1.5]),
        ("steps-per-iteration", &[0.0, 1.5, 1001.0]),
        ("relative-spacing", &[0.0, 1.0]),
        ("hidden-width", counts),
        ("epochs", counts),
        ("average-from", counts),
        ("averaging-step", &[-0.1]),
    ];
    one::refuses_nonsense(&PAPER, &table);
    let manifest = harness_testkit::conformance::valid_manifest(&PAPER);
    for (experiment, axis, value) in [
        ("regression", "step-size", "1.5"),
        ("regression", "rows", "7"),
        ("figure-2-left", "step-size", "0.5"),
        ("network", "word-length", "20"),
        ("network", "word-length", "8"),
        ("network", "average-from", "1000"),
        ("network", "averaging-step", "0.1"),
        ("network", "estimate", "average"),
    ] {
        let spec = manifest.experiment(experiment).expect("it is declared");
        let runner = PAPER.runner(&spec.runs).expect("the code has it");
        let point = one::point(&PAPER, experiment, &[(axis, value)]);
        let refusal = (runner.validate)(&point, spec.schedule_axis());
        assert_eq!(refusal.expect_err(value).axis.as_deref(), Some(axis));
    }
}
