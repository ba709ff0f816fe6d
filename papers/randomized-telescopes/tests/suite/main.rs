//! Tests against the fact sheet's reference values, identities and independent implementations, and
//! of invalid axis values.

mod figure_1;
mod measurements;
mod reference;

use std::collections::BTreeSet;

use harness_numerics::normal::fill_inverted;
use harness_numerics::random::{standard_normal, uniform};
use harness_testkit::near;
use harness_testkit::one::{point, refuses_nonsense};
use libm::{exp, exp2, log, pow};
use rand::{Rng, SeedableRng};
use randomized_telescopes::PAPER;
use randomized_telescopes::descent::{Descent, Objective, Random, sign};
use randomized_telescopes::linear::{FREE, LinearLoop, reached};
use randomized_telescopes::ode::{Inference, PRIOR, Solver, TANGENTS, VALUES};
use randomized_telescopes::rates::RateTuning;
use randomized_telescopes::telescope::{Costs, Sampling, Telescope, Tuner};

fn seeded_rng(seed: u64) -> Random {
    Random::seed_from_u64(seed)
}

/// Compares values with reference values as written in the fact sheet.
#[track_caller]
fn is(values: &[f64], expected: &str, tolerance: f64) {
    let words = expected.split(' ');
    let expected = words.map(|word| word.parse().expect("a number"));
    near(values, &expected.collect::<Vec<_>>(), tolerance);
}

/// Returns an estimator's mean, its expected cost times its second moment, and the minimum of that
/// product over all single-sample distributions, `(Σ_j ‖Δ_j‖√cost_j)²`.
fn moments(telescope: &Telescope, gradients: &[f64]) -> [f64; 3] {
    let (mut mean, mut square, mut root) = (0.0, 0.0, 0.0);
    for term in &telescope.0 {
        let weighted = term.weights.iter().zip(&term.levels);
        let estimate: f64 = weighted.map(|(w, level)| w * gradients[*level]).sum();
        mean += term.probability * estimate;
        square += term.probability * estimate * estimate;
        root += term.probability * estimate.abs() * term.cost.sqrt();
    }
    [mean, telescope.mean_cost() * square, root * root]
}

fn tuned(gradients: &[f64], costs: &Costs) -> Telescope {
    let mut tuner = Tuner::default();
    tuner.look(&gradients.iter().map(|g| [*g]).collect::<Vec<_>>());
    tuner.best(Sampling::SingleSample, costs)
}

#[test]
fn tuning_has_its_reference_values() {
    for (nested, expected) in [
        (true, "0.679703 0.240311 0.067970 0.012016 5.055879"),
        (false, "0.722147 0.208466 0.058963 0.010423 6.396491"),
    ] {
        let gradients = [1.0, 1.5, 1.7, 1.75];
        let telescope = tuned(&gradients, &Costs { last: 3, nested });
        let probabilities = telescope.0.iter().map(|term| term.probability);
        let value = moments(&telescope, &gradients)[1];
        is(
            &probabilities.chain([value]).collect::<Vec<_>>(),
            expected,
            1e-6,
        );
    }
    // ‖Δ_n‖ = 2^(−n): (Σ 2^(−n/2))², which tends to 11.66.
    for (last, expected) in [(6, "9.687263"), (12, "11.400695")] {
        let costs = Costs { last, nested: true };
        let telescope = Telescope::geometric(1.5, &costs);
        let gradients: Vec<f64> = (0..=last).map(|n| 2.0 - exp2(-(n as f64))).collect();
        is(&[moments(&telescope, &gradients)[1]], expected, 1e-6);
    }
}

#[test]
fn no_other_levels_or_probabilities_are_better() {
    let mut rng = seeded_rng(1);
    for round in 0..100 {
        let nested = round % 2 == 0;
        let costs = Costs { last: 4, nested };
        let mut gradient = |n| 1.0 + exp2(-f64::from(n)) * standard_normal(&mut rng);
        let gradients = [0, 1, 2, 3, 4].map(&mut gradient);
        let least = moments(&tuned(&gradients, &costs), &gradients)[1];
        for subset in 0..16_usize {
            let shorter = (0..4).filter(|n| (subset >> n) & 1 == 1);
            let kept: Vec<usize> = shorter.chain([4]).collect();
            let probabilities = [(); 5].map(|()| uniform(&mut rng, 0.01, 1.0));
            let probabilities = &probabilities[..kept.len()];
            let other = Telescope::new(Sampling::SingleSample, &kept, probabilities, &costs);
            let [_, product, bound] = moments(&other, &gradients);
            assert!(least <= bound * (1.0 + 1e-5) && bound <= product * (1.0 + 1e-12));
        }
    }
}

#[test]
fn estimates_have_no_bias_and_cost_what_their_levels_cost() {
    for (nested, sampling, last) in [
        (true, Sampling::SingleSample, 32.0),
        (true, Sampling::Roulette, 32.0),
        (false, Sampling::SingleSample, 8.0 + 32.0),
        (false, Sampling::Roulette, 1.0 + 4.0 + 8.0 + 32.0),
    ] {
        let (costs, probabilities) = (Costs { last: 5, nested }, [0.5, 0.3, 0.15, 0.05]);
        let telescope = Telescope::new(sampling, &[0, 2, 3, 5], &probabilities, &costs);
        let [mean, ..] = moments(&telescope, &[3.0, 1.0, -2.0, 0.5, 0.1, 0.2]);
        near(&[mean, telescope.0[3].cost], &[0.2, last], 1e-12);
        let mut rng = seeded_rng(2);
        let draws = (0..100_000).map(|_| telescope.draw(&mut rng).cost / 1e5);
        near(&[draws.sum()], &[telescope.mean_cost()], 0.1);
    }
}

#[test]
fn descent_finds_the_end_of_its_loop_and_pays_for_tuning() {
    let mut problem = LinearLoop::random(1.0, 4, &mut seeded_rng(4));
    problem.noise = false;
    let nested = true;
    let costs = Costs { last: 4, nested };
    let begin = |level| {
        let telescope = Telescope::fixed(level, &costs);
        let mut descent = Descent::new(&problem, costs, FREE, telescope, [5, 6].map(seeded_rng));
        descent.step_sizes = [0.2, 0.0];
        descent
    };
    for level in [1, 4] {
        let mut descent = begin(level);
        (0..5000).for_each(|_| descent.step());
        near(&descent.x, &problem.minimiser(level), 1e-9);
        near(&[descent.compute], &[5000.0 * exp2(level as f64)], 0.0);
        assert_eq!(problem.loss(&descent.x) < 1e-12, level == 4);
    }
    let mut tuned = begin(4);
    tuned.tuned = Some(Sampling::SingleSample);
    // Tuning on all levels costs 16, and the steps until the next tuning cost 5 times that.
    let tunings = (0..1000).filter(|_| {
        let before = tuned.compute;
        tuned.step();
        tuned.compute - before > 16.0
    });
    near(&[tunings.count() as f64], &[tuned.compute / 96.0], 2.0);
}

#[test]
fn a_linear_loop_converges_at_its_rate() {
    is(&[reached(3, 2)], "0.413818359375", 1e-15);
    for rate in [0.25, 1.0, 2.0] {
        let problem = LinearLoop::random(rate, 24, &mut seeded_rng(7));
        let change = |levels: [usize; 2]| {
            let mut derivatives = [[0.0; 4]; 2];
            problem.gradients(&[1.0; 4], &levels, &mut seeded_rng(8), &mut derivatives);
            let [a, b] = derivatives;
            a.iter().zip(b).map(|(a, b)| (a - b).abs()).sum::<f64>()
        };
        let derivative = log(change([8, 10]) / change([22, 24])) / log(exp2(14.0));
        near(&[derivative], &[rate], 0.15);
    }
}

/// Compares a gradient with central differences.
fn is_gradient<const N: usize>(gradient: &[f64; N], x: &[f64; N], loss: impl Fn(&[f64; N]) -> f64) {
    for (index, derivative) in gradient.iter().enumerate() {
        let [above, below] = [1e-5, -1e-5].map(|change| {
            let mut x = *x;
            x[index] += change;
            loss(&x)
        });
        near(&[*derivative], &[(above - below) / 2e-5], 1e-6);
    }
}

#[test]
fn the_ode_has_its_reference_values_and_solvers_their_order() {
    let means = PRIOR[0].map(|mean| [mean; 8]);
    let states = Solver::Rk4.solve::<TANGENTS>(&means, 4);
    let seen = [(0, 0), (0, 1), (4, 0), (4, 1), (4, 6)].map(|(t, i)| states[t][i][3]);
    is(&seen[..3], "2.88832694 0.22871948 0.85635562", 1e-8);
    is(&seen[3..], "1.04613051 0.48853082", 1e-8);
    let last = |solver: Solver, steps| solver.solve::<VALUES>(&means, steps)[4].map(|x| x[0]);
    is(&last(Solver::Rk4, 32), "0.85664654 1.04486296", 1e-8);
    for (solver, factor) in [(Solver::Euler, 2.0), (Solver::Rk4, 16.0)] {
        let [a, b, c] = [128, 256, 512].map(|steps| last(solver, steps)[0]);
        near(&[(b - a) / (c - b) / factor], &[1.0], 0.06);
    }
}

#[test]
fn tangents_of_the_ode_are_those_of_differences() {
    for seed in 0..10 {
        // Evaluate the loss on the same samples and with the same number of steps as the gradient.
        let mut draws = [[0.0; 8]; 6];
        fill_inverted(&mut seeded_rng(seed), draws.as_flattened_mut());
        let mut problem = Inference::random(Solver::Rk4, 2, &mut seeded_rng(9));
        problem.judges = vec![draws];
        let (mut x, mut gradient) = ([0.3; 12], [[0.0; 12]]);
        x[6..].fill(-1.0);
        problem.gradients(&x, &[3], &mut seeded_rng(seed), &mut gradient);
        is_gradient(&gradient[0], &x, |x| problem.loss(x));
    }
}

#[test]
fn the_expected_loss_of_sgd_has_its_reference_values() {
    for (steps, loss) in [(4, "0.24446394"), (16, "0.08140697"), (128, "0.01110895")] {
        let problem = RateTuning::new([4, steps], 1.0, &[1.0; 16], 0.3);
        is(&[problem.loss(&[0.0, 1.0])], loss, 1e-8);
    }
}

/// Returns the log mean loss of two explicitly simulated SGD runs.
fn simulated(x: &[f64; 2], steps: usize, mut data: Random) -> f64 {
    let curvatures: [f64; 32] = std::array::from_fn(|index| 1.0 / (index % 16 + 1) as f64);
    let mut weights = [(4.0 / curvatures.iter().sum::<f64>()).sqrt(); 32];
    for t in 0..steps {
        let rate = exp(x[0]) * pow(1.0 + t as f64 / 16.0, -x[1]);
        let noise = data.next_u64();
        for (index, (w, h)) in weights.iter_mut().zip(curvatures).enumerate() {
            *w -= rate * (h * *w + 0.3 * h.sqrt() * sign(noise, index));
        }
    }
    let losses = weights.iter().zip(curvatures).map(|(w, h)| h * w * w / 4.0);
    log(losses.sum())
}

#[test]
fn tangents_of_the_learning_rate_are_those_of_differences() {
    let problem = RateTuning::new([4, 128], 1.0, &[1.0; 16], 0.3);
    for seed in 0..10 {
        let (x, mut gradients) = ([-0.1, 0.2].map(|x| x * seed as f64), [[0.0; 2]; 2]);
        problem.gradients(&x, &[1, 4], &mut seeded_rng(seed), &mut gradients);
        for (steps, gradient) in [8, 64].into_iter().zip(&gradients) {
            is_gradient(gradient, &x, |x| simulated(x, steps, seeded_rng(seed)));
        }
    }
}

#[test]
fn every_method_is_another_one() {
    let all =
        "known-rate single-sample roulette released-roulette untuned growing half-the-loop full";
    let needed = |method| {
        let run = harness_testkit::run(&PAPER, "tuning", &[("method", method)]);
        run.records.scalars["needed"].to_bits()
    };
    let different: BTreeSet<u64> = all.split(' ').map(needed).collect();
    assert_eq!(different.len(), 8);
}

#[test]
fn nonsense_is_refused_by_name() {
    let nonsense: &[(&str, &[f64])] = &[
        ("rate", &[0.0, -1.0, f64::INFINITY]),
        ("rate-spread", &[-1.0]),
        ("length", &[0.0, 1.0, 100.0, 1e9]),
        ("chains", &[0.0, 1.5]),
        ("doublings", &[0.0, 25.0]),
        ("full", &[0.0, 100.0, 1.0]),
        ("step-size", &[0.0, -1.0]),
        ("step-sizes", &[0.0, 1.5, 21.0]),
        ("units", &[0.0, -1.0]),
        ("horizon", &[2.0, 4.5, 10.0]),
        ("steps", &[0.0, -1.0]),
    ];
    refuses_nonsense(&PAPER, nonsense);
    let runner = PAPER.runner("race").expect("the code has it");
    for method in ["eight-steps", "growing"] {
        let point = point(&PAPER, "euler", &[("method", method)]);
        let refused = (runner.validate)(&point, Some("units")).expect_err("no such loop");
        assert_eq!(refused.axis.as_deref(), Some("method"));
    }
}
