//! The problem of Figure 1 against a naive solver, and its training loops against closed forms.

use std::array::from_fn;
use std::f64::consts::{E, TAU};

use harness_numerics::normal::normal_vector;
use harness_numerics::random::uniform_below;
use harness_testkit::{Cells, near};
use libm::{exp, log};
use rand::SeedableRng;
use randomized_telescopes::PAPER;
use randomized_telescopes::descent::{Descent, Objective, Random, StepRule};
use randomized_telescopes::greedy::Model;
use randomized_telescopes::lotka_volterra::{LotkaVolterra, Reading};
use randomized_telescopes::ode::PRIOR;
use randomized_telescopes::telescope::{Costs, Sampling, Telescope};
use randomized_telescopes::training::{Settings, Training};

const OBSERVED: [[f64; 2]; 5] = [[1.2, 0.5], [2.9, 0.2], [6.0, 0.3], [7.0, 3.0], [1.0, 4.0]];

/// Returns the loss of one sample of the parameters, without the entropy.
fn sample_loss(reading: Reading, parameters: [f64; 6], level: usize) -> f64 {
    let is_text = reading == Reading::Text;
    let steps = (1 << level) + usize::from(is_text);
    let [prey, predators, birth, predation, death, growth] = parameters;
    let barrier = |z: f64| {
        if z < 0.1 && !is_text {
            log(0.1 / z)
        } else {
            0.0
        }
    };
    let slope = |[x, y]: [f64; 2]| {
        [
            x * (birth - predation * y) + barrier(x),
            y * (growth * x - death) + barrier(y),
        ]
    };
    let (size, mut path) = (5.0 / steps as f64, vec![[prey, predators]]);
    for step in 0..steps {
        let at = |by: f64, k: [f64; 2]| slope(from_fn(|i| path[step][i] + by * size * k[i]));
        let k1 = slope(path[step]);
        let k2 = at(0.5, k1);
        let k3 = at(0.5, k2);
        let k4 = at(1.0, k3);
        path.push(from_fn(|i| {
            path[step][i] + size / 6.0 * (k1[i] + 2.0 * k2[i] + 2.0 * k3[i] + k4[i])
        }));
    }

    let mut loss = 0.0;
    for (time, i) in (0..5).flat_map(|time| [(time, 0), (time, 1)]) {
        let (before, fraction) = (time * steps / 5, (time * steps % 5) as f64 / 5.0);
        let value = match reading {
            Reading::Code => path[time * (steps + 1) / 5][i],
            _ => path[before][i] + fraction * (path[before + 1][i] - path[before][i]),
        };
        loss += (value - OBSERVED[time][i]) * (value - OBSERVED[time][i]) / 10.0;
    }
    for (index, parameter) in parameters.into_iter().enumerate() {
        let deviation = PRIOR[1][index] * if is_text { 2.0 / 12.0_f64.sqrt() } else { 1.0 };
        let z = (parameter - PRIOR[0][index]) / deviation;
        loss +=
            (0.5 * z * z + log(deviation * TAU.sqrt())) * if is_text { 0.002 } else { 0.002 / 6.0 };
    }
    loss
}

/// Returns the loss on groups of 32 samples, whose six parameters start at the given offsets of the pool.
fn naive_loss(
    reading: Reading,
    x: &[f64; 12],
    pool: &[f64],
    offsets: &[usize],
    level: usize,
) -> f64 {
    let posterior = x.map(|x| log(1.0 + exp(x)));
    let mut loss = 0.0;
    for group in offsets.chunks(6) {
        for lane in 0..32 {
            let parameters =
                from_fn(|j| (posterior[j] + posterior[6 + j] * pool[group[j] + lane]).abs());
            loss += sample_loss(reading, parameters, level) / (32 * offsets.len() / 6) as f64;
        }
    }
    let entropy: f64 = posterior[6..]
        .iter()
        .map(|deviation| log(deviation * (TAU * E).sqrt()))
        .sum();
    loss + entropy
        * if reading == Reading::Text {
            -0.002
        } else {
            0.002 / 6.0
        }
}

#[test]
fn the_loss_and_its_gradient_follow_a_naive_solver() {
    // With so few predators, samples are reflected at 0, and reach the barrier.
    let mut x = LotkaVolterra::start();
    near(
        &[log(1.0 + exp(x[4])), log(1.0 + exp(x[11]))],
        &[1.75, 0.1],
        1e-12,
    );
    x[1] = -1.8;
    let pool = normal_vector(&mut Random::seed_from_u64(1), 1.0, 65_536 + 32);
    let mut data = Random::seed_from_u64(1);
    let batch: [usize; 12] = from_fn(|_| uniform_below(&mut data, 65_536) as usize);
    let evaluation: [usize; 96] = from_fn(|index| 32 * index);
    for reading in [Reading::Code, Reading::Interpolated, Reading::Text] {
        let problem = LotkaVolterra::new(reading, OBSERVED, &mut Random::seed_from_u64(1));
        near(
            &[problem.loss(&x) / naive_loss(reading, &x, &pool, &evaluation, 9)],
            &[1.0],
            1e-4,
        );

        let mut gradients = [[0.0; 12]; 2];
        problem.gradients(&x, &[0, 7], &mut Random::seed_from_u64(1), &mut gradients);
        let shifted = |index, by| {
            naive_loss(
                reading,
                &from_fn(|j| x[j] + if j == index { by } else { 0.0 }),
                &pool,
                &batch,
                7,
            )
        };
        let expected: [f64; 12] = from_fn(|j| (shifted(j, 1e-6) - shifted(j, -1e-6)) / 2e-6);
        near(&gradients[1], &expected, 1e-3);
        // A single step makes a population negative, which the barrier turns into NaN.
        assert_eq!(
            gradients[0].iter().all(|entry| *entry == 0.0),
            reading != Reading::Text
        );
    }
}

/// Gradients that depend only on the level.
struct Constant([f64; 4]);

impl Objective<1> for Constant {
    fn gradients(&self, _: &[f64; 1], levels: &[usize], _: &mut Random, out: &mut [[f64; 1]]) {
        for (level, gradient) in levels.iter().zip(out) {
            *gradient = [self.0[*level]];
        }
    }

    fn loss(&self, _: &[f64; 1]) -> f64 {
        0.0
    }
}

/// Checks that the first step's move and compute are always one of two `outcomes`, and that both occur.
fn assert_first_step(model: Model, step_rule: StepRule, released: bool, outcomes: [[f64; 2]; 2]) {
    // The tuner keeps levels 0 and 3, whose differences are 0.2 and 0.01, and whose costs are 2 and 9.
    let objective = Constant([0.2, -0.2, -0.2, 0.21]);
    let settings = Settings {
        model: Some(model),
        horizon: 3,
        step_rule,
        released,
    };
    let mut seen = [false; 2];
    for seed in 0..400 {
        let mut training = Training::new(
            &objective,
            settings,
            [0.0],
            [0, seed].map(Random::seed_from_u64),
        );
        training.step();
        // Tuning costs 2 + 3 + 5 + 9.
        let found = [-100.0 * training.x[0], training.compute() - 19.0];
        let index = usize::from(found[1] > 2.0);
        near(&found, &outcomes[index], 1e-4);
        seen[index] = true;
    }
    assert_eq!(seen, [true; 2]);
}

#[test]
fn a_first_step_has_the_weights_and_step_size_of_its_source() {
    let masses = [0.2 / 2.0_f64.sqrt(), 0.01 / 11.0_f64.sqrt()];
    let [short, long] = masses.map(|mass| (masses[0] + masses[1]) / mass);
    let ratio = (0.04 * short + 1e-4 * long) / (0.21 * 0.21);
    for (rule, factor) in [
        (StepRule::Unscaled, 1.0),
        (StepRule::Multiplied, ratio),
        (StepRule::Divided, 1.0 / ratio),
    ] {
        let outcomes = [[factor * 0.2 * short, 2.0], [factor * 0.01 * long, 11.0]];
        assert_first_step(Model::SingleSample, rule, false, outcomes);
    }

    // The code first takes a full step, and then sums both differences.
    let outcomes = [
        [0.21 + ratio * 0.2 * short, 2.0],
        [0.21 + ratio * (0.2 * short + 0.01 * long), 11.0],
    ];
    assert_first_step(Model::SingleSample, StepRule::Multiplied, true, outcomes);

    let long = masses[0] / (0.01 / 3.0);
    let ratio = (0.04 + 1e-4 * long) / (0.21 * 0.21);
    let outcomes = [[ratio * 0.2, 2.0], [ratio * (0.2 + 0.01 * long), 11.0]];
    assert_first_step(Model::Roulette, StepRule::Multiplied, false, outcomes);

    let ratio = 0.0401 / (0.21 * 0.21);
    let outcomes = [
        [0.21 + ratio * 0.2, 2.0],
        [0.21 + (ratio * (0.2 + 0.01 * long)).min(1.0), 11.0],
    ];
    assert_first_step(
        Model::ReleasedRoulette,
        StepRule::Multiplied,
        true,
        outcomes,
    );
}

#[test]
fn the_code_clips_and_gives_a_fixed_loop_free_steps() {
    // The code tunes before steps 1, 6 and 11, after every 41 units of compute.
    for (released, distance) in [(false, 12.0 * 3.0), (true, 15.0)] {
        let settings = Settings {
            model: None,
            horizon: 3,
            step_rule: StepRule::Multiplied,
            released,
        };
        let objective = Constant([3.0; 4]);
        let mut training = Training::new(
            &objective,
            settings,
            [0.0],
            [0, 1].map(Random::seed_from_u64),
        );
        (0..12).for_each(|_| training.step());
        near(
            &[-100.0 * training.x[0], training.compute()],
            &[distance, 108.0],
            1e-12,
        );
    }
}

#[test]
fn the_step_rule_scales_a_descent_by_its_ratio_of_second_moments() {
    let (objective, costs) = (
        Constant([1.0, 1.5, 1.7, 1.75]),
        Costs {
            last: 3,
            nested: true,
        },
    );
    let distance = |step_rule| {
        let (telescope, rngs) = (
            Telescope::fixed(3, &costs),
            [0, 1].map(Random::seed_from_u64),
        );
        let mut descent = Descent::new(&objective, costs, [[1.75, -1e3, 1e3]], telescope, rngs);
        (descent.tuned, descent.step_rule) = (Some(Sampling::SingleSample), step_rule);
        descent.step();
        descent.x[0]
    };
    // These probabilities are the authors', as in `reference.rs`.
    let ratio =
        (1.0 / 0.679_702_8 + 0.25 / 0.240_311_3 + 0.04 / 0.067_970_3 + 0.0025 / 0.012_015_6)
            / (1.75 * 1.75);
    let found = [StepRule::Multiplied, StepRule::Divided]
        .map(|rule| distance(rule) / distance(StepRule::Unscaled));
    near(&found, &[ratio, 1.0 / ratio], 1e-4);
}

#[test]
fn the_scalars_summarise_the_curve() {
    let axes = "reading=code estimator=deterministic horizon=5 step-rule=multiplied";
    let checkpoints = [1, 40, 80, 120, 160, 200];
    let run = Cells::new(&PAPER).run("figure-1", axes, &checkpoints);
    let losses = checkpoints.map(|compute| run.value_at(compute, "loss"));
    assert!(losses[5] < losses[0]);
    run.assert(
        "overall-loss",
        exp(losses.map(log).iter().sum::<f64>() / 6.0),
    );
    run.assert("late-loss", 0.5 * losses[4] + 0.5 * losses[5]);
}
