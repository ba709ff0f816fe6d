//! Tests against the fact sheet's reference values, closed forms and naive implementations.

mod measurements;
mod reference;

use dp_fl_normalisation::PAPER;
use dp_fl_normalisation::digits::Logistic;
use dp_fl_normalisation::privacy::{DELTA, Epsilon};
use dp_fl_normalisation::quadratics::{Packed, Quadratics};
use dp_fl_normalisation::server::{Bound, Clients, Round, Training};
use harness_cell::ranges::Positive;
use harness_numerics::elementary::sigmoid;
use harness_numerics::kernels::{axpy, dot};
use harness_numerics::normal::normal_vector;
use harness_testkit::near;
use harness_testkit::one::{point, refuses_nonsense};
use kit_tables::unit_rows;
use libm::{erfc, exp, log, sqrt};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

fn seeded_rng(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}

fn epsilon(value: f64) -> Epsilon {
    Epsilon::Finite(Positive::new(value).expect("positive"))
}

#[test]
fn noise_has_its_reference_values() {
    for (value, concentrated, noise, level) in [
        (0.5, 0.005_313_904_2, 0.751_369_85, 0.306_745),
        (1.0, 0.020_819_938, 0.379_595_37, 0.154_969),
        (2.0, 0.080_045_375, 0.193_594_27, 0.079_034_5),
        (4.0, 0.297_651_99, 0.100_393_65, 0.040_985_5),
        (8.0, 1.049_136_2, 0.053_474_249, 0.021_830_8),
    ] {
        let epsilon = epsilon(value);
        let rho = epsilon.concentrated();
        near(&[rho, epsilon.noise(200, 60)], &[concentrated, noise], 1e-7);
        near(&[epsilon.level(200, 20)], &[level], 1e-6);
        let round_trip = rho + 2.0 * sqrt(-rho * log(DELTA));
        near(&[round_trip], &[value], 1e-12);
    }
}

#[test]
fn the_exact_guarantee_is_better_than_the_nominal_one() {
    // All rounds together are one Gaussian mechanism with μ = √(2ρ) (Balle and Wang 2018).
    let normal = |x: f64| 0.5 * erfc(-x / sqrt(2.0));
    for (value, expected) in [
        (0.5, 1.562_57e-8),
        (1.0, 3.036_57e-8),
        (4.0, 1.041_14e-7),
        (8.0, 1.758_24e-7),
    ] {
        let mu = sqrt(2.0 * epsilon(value).concentrated());
        let (half, ratio) = (0.5 * mu, value / mu);
        let delta = normal(half - ratio) - exp(value) * normal(-half - ratio);
        near(&[delta], &[expected], 1e-12);
        assert!(delta <= DELTA);
    }
}

/// Clients with losses ½‖w − m‖².
fn spheres(dimension: usize, minimisers: &[f64]) -> Quadratics {
    Quadratics {
        dimension,
        curvatures: vec![1.0; minimisers.len()],
        minimisers: minimisers.to_vec(),
    }
}

#[test]
fn noise_moves_weights_by_its_deviation() {
    let round = Round {
        bound: Bound::normalise(3.0),
        step_size: 0.5,
        noise: 0.2,
    };
    let mut weights = [0.0; 2];
    let mut clients = Packed::new(&spheres(2, &[0.0; 6]));
    round.run(&mut clients, &mut weights, &[1.0, -2.0]);
    near(&weights, &[-0.3, 0.6], 1e-15);
}

#[test]
fn three_clients_on_a_line_have_a_known_bias() {
    let mut clients = Packed::new(&spheres(1, &[0.0, 0.0, 3.0]).after(0.5, 4));
    for (length, expected) in [(1.0, 0.266_666_7), (f64::INFINITY, 1.0)] {
        let round = Round::exact(Bound::clip(length), 0.3);
        near(&round.repeat(&mut clients, &[0.5], 500), &[expected], 1e-7);
    }
}

#[test]
fn normalising_ends_at_the_geometric_median() {
    let plane = spheres(2, &[0.0, 0.0, 2.0, 0.0, 1.0, 2.0]);
    let round = Round::exact(Bound::normalise(0.2), 1.0);
    let end = round.repeat(&mut Packed::new(&plane), &[1.0, 1.0], 5000);
    near(&end, &[1.0, 1.0 / sqrt(3.0)], 1e-9);
}

#[test]
fn five_rounds_have_their_reference_values() {
    let indices = (0..12).map(|index| (index / 3, index % 3));
    let curvatures = indices.map(|(i, j)| 1.0 / f64::from(1 + i + 2 * j));
    let quadratics = Quadratics {
        dimension: 3,
        curvatures: curvatures.collect(),
        minimisers: vec![0.0; 12],
    };
    let start = [1.0, -2.0, 3.0];
    let lengths = quadratics.each(&start).map(|(_, length)| length);
    let expected = [1.343_296_11, 0.866_025_4, 0.674_377_18, 0.560_567_67];
    near(&lengths.collect::<Vec<f64>>(), &expected, 1e-8);
    let (clip, normalise) = (Bound::clip(0.5), Bound::normalise(0.5));
    let averaging = Bound::clip(f64::INFINITY);
    let both = [0.075_639_08, -0.535_777_49, 1.228_909_14];
    for (steps, bound, expected) in [
        (1, clip, [0.071_851_06, -0.683_480_82, 1.489_942_64]),
        (1, normalise, [0.035_035_04, -0.541_072_2, 1.284_086_83]),
        (1, averaging, [0.025_259_98, -0.515_500_67, 1.264_893_35]),
        (3, clip, both),
        (3, normalise, both),
    ] {
        let mut clients = Packed::new(&quadratics.after(0.5, steps));
        let end = Round::exact(bound, 1.0).repeat(&mut clients, &start, 5);
        near(&end, &expected, 1e-8);
    }
}

/// Runs the local steps explicitly and returns the mean of the bounded updates.
fn slow_mean(
    clients: usize,
    gradient: impl Fn(usize, &[f64]) -> Vec<f64>,
    (step_size, steps): (f64, usize),
    weights: &[f64],
    bound: Bound,
) -> Vec<f64> {
    let mut mean = vec![0.0; weights.len()];
    for client in 0..clients {
        let mut own = weights.to_vec();
        (0..steps).for_each(|_| axpy(-step_size, &gradient(client, &own), &mut own));
        let message = weights.iter().zip(&own).map(|(w, v)| (w - v) / step_size);
        let message: Vec<f64> = message.collect();
        let factor = bound.factor(dot(&message, &message)) / clients as f64;
        axpy(factor, &message, &mut mean);
    }
    mean
}

fn some_quadratics(clients: usize, dimension: usize, seed: u64) -> Quadratics {
    let count = clients * dimension;
    let curvatures = normal_vector(&mut seeded_rng(seed), 0.3, count);
    Quadratics {
        dimension,
        curvatures: curvatures.iter().map(|h| h.abs().min(1.0)).collect(),
        minimisers: normal_vector(&mut seeded_rng(seed + 1), 1.0, count),
    }
}

#[test]
fn fast_quadratics_agree_with_local_steps_written_out() {
    for (clients, dimension) in [(1, 1), (15, 3), (33, 20)] {
        let quadratics = some_quadratics(clients, dimension, 1);
        let weights = normal_vector(&mut seeded_rng(3), 1.0, dimension);
        let gradient = |client: usize, own: &[f64]| {
            let indices = client * dimension..(client + 1) * dimension;
            let (h, m) = (
                &quadratics.curvatures[indices.clone()],
                &quadratics.minimisers[indices],
            );
            let derivatives = own.iter().zip(h.iter().zip(m));
            derivatives.map(|(w, (h, m))| h * (w - m)).collect()
        };
        for bound in [Bound::clip(1.5), Bound::normalise(1.5)] {
            let mut packed = Packed::new(&quadratics.after(0.5, 5));
            let slow = slow_mean(clients, gradient, (0.5, 5), &weights, bound);
            near(packed.mean_message(&weights, bound), &slow, 1e-12);
        }
    }
}

/// Creates eight clients with five unit-norm examples each.
fn learners(local_steps: usize) -> Logistic {
    let mut examples = normal_vector(&mut seeded_rng(5), 1.0, 8 * 5 * 7);
    unit_rows(&mut examples, 7);
    Logistic::new(examples, (5, 7), 4.0, local_steps)
}

#[test]
fn fast_learners_agree_with_local_steps_written_out() {
    let mut learners = learners(3);
    let examples = learners.examples.clone();
    let gradient = |client: usize, own: &[f64]| {
        let mut gradient = vec![0.0; 7];
        for example in examples.chunks_exact(7).skip(5 * client).take(5) {
            axpy(-sigmoid(-dot(example, own)) / 5.0, example, &mut gradient);
        }
        gradient
    };
    let weights = normal_vector(&mut seeded_rng(6), 1.0, 7);
    for bound in [Bound::clip(0.8), Bound::normalise(0.8)] {
        let slow = slow_mean(8, gradient, (4.0, 3), &weights, bound);
        near(learners.mean_message(&weights, bound), &slow, 1e-12);
        // Runs processed together must not affect each other.
        let rounds = [0.5, 1.0, 2.0].map(|step_size| Round::exact(bound, step_size));
        let mut trainings = rounds.map(|round| (round, weights.clone()));
        (0..3).for_each(|_| learners.rounds(&mut trainings, &[]));
        for (round, end) in trainings {
            near(&end, &round.repeat(&mut learners, &weights, 3), 1e-15);
        }
    }
    let single = slow_mean(8, gradient, (1.0, 1), &weights, Bound::clip(f64::INFINITY));
    for index in 0..7 {
        let loss = |change: f64| {
            let mut moved = weights.clone();
            moved[index] += change;
            learners.loss_and_accuracy(&moved)[0]
        };
        near(&[(loss(1e-5) - loss(-1e-5)) / 2e-5], &[single[index]], 1e-9);
    }
}

#[test]
fn the_lipschitz_constant_is_a_threshold_that_clips_nothing() {
    let mut learners = learners(5);
    let lengths = learners.lengths(&[0.0; 7]);
    assert!(lengths.iter().all(|length| *length <= 5.0));
    let mut end = |length| {
        let round = Round::exact(Bound::clip(length), 2.0);
        let end = round.repeat(&mut learners, &[0.0; 7], 50);
        end.iter().map(|w| w.to_bits()).collect::<Vec<u64>>()
    };
    assert_eq!(end(5.0), end(f64::INFINITY));
}

#[test]
fn normalising_has_one_parameter_and_equals_clipping_below_all_lengths() {
    let quadratics = some_quadratics(20, 5, 7);
    let mut clients = Packed::new(&quadratics);
    let start = [9.0; 5];
    let mut end =
        |bound, step_size| Round::exact(bound, step_size).repeat(&mut clients, &start, 30);
    let normalised = end(Bound::normalise(0.2), 1.0);
    near(&end(Bound::normalise(0.02), 10.0), &normalised, 1e-12);
    let shortest = |weights: &[f64]| {
        let lengths = quadratics.each(weights).map(|(_, length)| length);
        lengths.fold(f64::INFINITY, f64::min)
    };
    assert!(shortest(&start).min(shortest(&normalised)) > 0.2);
    near(&end(Bound::clip(0.2), 1.0), &normalised, 1e-12);
}

#[test]
fn noisy_rounds_meet_the_derived_bounds() {
    let (rounds, noise, start) = (400.0, 0.5, [3.0, 4.0]);
    // At the curvature L = 1, normalising attains its bound in expectation, so half of all runs exceed it.
    let mut quadratics = spheres(2, &[0.0; 6]);
    quadratics.curvatures.fill(0.5);
    // With C = 1 and R = 5, the best step size gives the bound R·√(added/K) of the fact sheet.
    let holds = |bound, added: f64, progress: fn(f64, f64) -> f64| {
        let round = Round {
            bound,
            step_size: 5.0 / sqrt(rounds * added),
            noise,
        };
        let (mut clients, mut weights, mut sum) = (Packed::new(&quadratics), start, 0.0);
        for z in normal_vector(&mut seeded_rng(3), 1.0, 800).chunks(2) {
            let (gap, length) = quadratics.each(&weights).next().expect("a client");
            sum += progress(gap, length);
            round.run(&mut clients, &mut weights, z);
        }
        sum / rounds <= 5.0 * sqrt(added / rounds)
    };
    assert!(holds(Bound::normalise(1.0), 1.5, |gap, _| sqrt(2.0 * gap)));
    assert!(holds(Bound::clip(1.0), 0.5, |gap, norm| gap / norm.max(1.0)));
}

#[test]
fn tuning_leaves_out_steps_that_diverge() {
    let quadratics = some_quadratics(20, 5, 9);
    let mean = quadratics.mean();
    let mut training = Training {
        clients: Packed::new(&quadratics),
        start: &[1.0; 5],
        // A bound so large that the values overflow before anything is clipped.
        bound: Bound::clip(1e300),
        noise: 0.0,
        draws: &[vec![0.0; 5 * 4000]],
    };
    let mut tune = |reaches: &[f64]| {
        let best = training.tune(reaches.iter().copied(), |weights| mean.gap(weights));
        best.map(|best| (best.reach, best.loss < 1e-20))
    };
    assert_eq!(tune(&[1e303, 1e300, 1e294]), Some((1e300, true)));
    assert_eq!(tune(&[1e303]), None);
}

#[test]
fn nonsense_is_refused_by_name() {
    refuses_nonsense(
        &PAPER,
        &[
            ("clients", &[0.0, 1.5, 1e5]),
            ("most-clients", &[0.0, 1e5]),
            ("dimension", &[0.0, 1001.0]),
            ("most-dimension", &[0.0, 1001.0]),
            ("condition", &[0.0, 1.5]),
            ("local-steps", &[0.0, 1001.0]),
            ("distance", &[0.0, -1.0]),
            ("offset", &[0.0, -1.0]),
            ("threshold", &[0.0, -1.0]),
            ("epsilon", &[0.0, -1.0]),
            ("rounds", &[0.0, 1.5, 1e6]),
            ("draws", &[0.0, 11.0]),
            ("least-reach", &[-41.0, 41.0]),
            ("most-reach", &[-41.0, 41.0]),
            ("images-per-client", &[0.0, 1001.0]),
            ("bound", &[0.0, -1.0]),
            ("step-size", &[0.0, -1.0]),
            ("participation", &[0.0, -0.1, 1.5]),
        ],
    );
    let refused = |runs, experiment, axes: &[(&str, &str)]| {
        let runner = PAPER.runner(runs).expect("the code has it");
        let ended = (runner.validate)(&point(&PAPER, experiment, axes), None);
        ended.err().and_then(|error| error.axis).unwrap_or_default()
    };
    let vague = [("method", "clip"), ("threshold", "any")];
    assert_eq!(refused("tuned", "privacy", &vague), "threshold");
    assert_eq!(refused("digits", "digits", &vague), "threshold");
    let silent = [("threshold", "noise-level"), ("method", "clip")];
    assert_eq!(refused("tuned", "privacy", &silent), "");
    let silent = [silent[0], silent[1], ("epsilon", "infinite")];
    assert_eq!(refused("tuned", "privacy", &silent), "threshold");
}
