//! Reference values of the fact sheet, invariants, and naive second versions.

mod measurements;
mod reference;

use asng_nas::PAPER;
use asng_nas::distribution::{Distribution, Pair};
use asng_nas::search::{Method, Search};
use asng_nas::toy::Toy;
use harness_numerics::normal::fill_inverted;
use harness_testkit::near;
use harness_testkit::one::{point, refuses_nonsense};
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

/// The features of an architecture whose variables have K categories each.
fn features(count: usize, categories: &[usize], numbers: &[f64]) -> Vec<f64> {
    let rows = (0..count).flat_map(|row| {
        categories
            .iter()
            .map(move |c| f64::from(u8::from(*c == row)))
    });
    let squares = numbers.iter().map(|y| y * y);
    rows.chain(numbers.iter().copied()).chain(squares).collect()
}

#[test]
fn two_steps_have_their_reference_values() {
    let mut distribution = Distribution::new(&[3; 4], 0, None);
    let third = 1.0 / 3.0;
    let rows = [
        [0.5, 0.2, third, 0.4],
        [0.3, 0.2, third, 0.4],
        [0.2, 0.6, third, 0.2],
    ];
    distribution.theta = rows.concat();
    let mut search = Search::new(distribution, Method::Adaptive, 0.5);
    let pair = [[0, 2, 1, 1], [1, 0, 1, 2]].map(|chosen| features(3, &chosen, &[]));
    search.learn(&pair, [1.0, 2.0]);
    let theta = [0, 4, 8, 1, 5, 9].map(|index| search.distribution.theta[index]);
    let expected = [
        0.613_227_7,
        0.186_772_3,
        0.2,
        0.125,
        0.195_677_08,
        0.679_322_92,
    ];
    near(&theta, &expected, 1e-7);
    near(&[search.step_size()], &[0.490_593_65], 1e-8);
    // The worse one first.
    let pair = [[0, 1, 2, 0], [0, 2, 0, 0]].map(|chosen| features(3, &chosen, &[]));
    search.learn(&pair, [2.0, 1.0]);
    near(&[search.step_size()], &[0.478_261_68], 1e-8);
}

#[test]
fn an_integer_has_its_reference_values() {
    let mut search = Search::new(Distribution::new(&[2; 3], 1, None), Method::Adaptive, 0.5);
    let pair = [([0, 1, 0], 10.0), ([0, 0, 1], 20.0)];
    search.learn(
        &pair.map(|(chosen, y)| features(2, &chosen, &[y])),
        [0.0, 1.0],
    );
    let [mean, deviation] = search.distribution.normal(0);
    let variance = deviation * deviation;
    near(&[mean, variance], &[13.776_589_33, 239.003_266_33], 1e-7);
    near(&[search.step_size()], &[0.485_413_71], 1e-8);
}

const SIZES: [usize; 5] = [4, 2, 3, 4, 2];

fn searching(method: Method, step_size: f64) -> (Search, Pair, ChaCha8Rng) {
    let distribution = Distribution::new(&SIZES, 0, None);
    let pair = distribution.pair();
    let search = Search::new(distribution, method, step_size);
    (search, pair, ChaCha8Rng::seed_from_u64(1))
}

#[test]
fn probabilities_keep_their_limits() {
    for method in [Method::Adaptive, Method::Fixed, Method::Adam, Method::Plain] {
        let (mut search, mut pair, mut rng) = searching(method, 0.7);
        for step in 0..300 {
            search.distribution.draw(&mut pair, &mut rng);
            search.learn(&pair, [f64::from(step % 3), 1.0]);
            for (variable, size) in SIZES.iter().enumerate() {
                let own = search.distribution.theta.iter().skip(variable).step_by(5);
                let own: Vec<f64> = own.copied().skip(4 - size).collect();
                near(&[own.iter().sum()], &[1.0], 1e-12);
                let lower_bound = 1.0 / (5 * (size - 1)) as f64;
                assert!(
                    own.iter().all(|theta| *theta >= lower_bound - 1e-12),
                    "{own:?}"
                );
            }
        }
    }
}

#[test]
fn a_step_has_its_length() {
    for method in [Method::Adaptive, Method::Fixed, Method::Plain] {
        // So short that no limit is met.
        let (mut search, mut pair, mut rng) = searching(method, 1e-6);
        search.distribution.draw(&mut pair, &mut rng);
        let before = search.distribution.theta.clone();
        search.learn(&pair, [0.0, 1.0]);
        let moves = search.distribution.theta.iter().zip(&before);
        let squares = moves.filter(|(_, old)| **old > 0.0).map(|(new, old)| {
            let weight = if method == Method::Plain {
                1.0
            } else {
                1.0 / old
            };
            (new - old) * (new - old) * weight
        });
        near(&[squares.sum::<f64>().sqrt()], &[1e-6], 1e-14);
    }
}

#[test]
fn nothing_is_learnt_from_equals() {
    let (mut search, mut pair, mut rng) = searching(Method::Adaptive, 1.0);
    search.distribution.draw(&mut pair, &mut rng);
    let before = search.distribution.theta.clone();
    search.learn(&pair, [1.0, 1.0]);
    pair[1] = pair[0].clone();
    search.learn(&pair, [1.0, 2.0]);
    near(&search.distribution.theta, &before, 0.0);
    near(&[search.step_size()], &[1.0], 0.0);
}

#[test]
fn architectures_have_their_expected_features() {
    for mirrored in [false, true] {
        let mut distribution = Distribution::new(&SIZES, 2, None);
        distribution.mirrored = mirrored;
        let (mut pair, mut rng) = (distribution.pair(), ChaCha8Rng::seed_from_u64(2));
        let mut means = vec![0.0; pair[0].len()];
        for _ in 0..20_000 {
            distribution.draw(&mut pair, &mut rng);
            for (mean, (one, other)) in means.iter_mut().zip(pair[0].iter().zip(&pair[1])) {
                *mean += (one + other) / 40_000.0;
            }
        }
        let (chances, numbers) = means.split_at(20);
        near(chances, &distribution.theta[..20], 0.01);
        near(&numbers[..2], &distribution.theta[20..22], 0.3);
        near(&numbers[2..], &distribution.theta[22..], 10.0);
    }
}

/// f(x, c) written out, for the shifts K z.
fn slow_loss(weights: &[f64], features: &[f64], shifts: &[f64]) -> f64 {
    let part = |(variable, size): (usize, &usize)| {
        let own = |row: &usize| features[row * 5 + variable] > 0.5;
        let row = (0..4).find(own).expect("one category is chosen");
        let error = weights[row * 5 + variable] - shifts[variable] / 4.0;
        (row + size - 4) as f64 / 4.0 + error * error
    };
    SIZES.iter().enumerate().map(part).sum()
}

#[test]
fn the_toy_problem_is_as_written_out() {
    let (mut search, mut pair, mut rng) = searching(Method::Adaptive, 1.0);
    let mut toy = Toy::new(&SIZES, 0, &mut rng);
    search.distribution.draw(&mut pair, &mut rng);
    let mut shifts = vec![0.0; 5];
    fill_inverted(&mut rng.clone(), &mut shifts);
    let loss = |weights: &[f64], index: usize| slow_loss(weights, &pair[index], &shifts);
    let losses = toy.losses(&pair, &mut rng.clone());
    near(
        &losses,
        &[0, 1].map(|index| loss(&toy.weights, index)),
        1e-12,
    );
    let before = toy.weights.clone();
    toy.learn(&pair, &mut rng);
    for index in 0..20 {
        let mean = |change: f64| {
            let mut weights = before.clone();
            weights[index] += change;
            0.5 * (loss(&weights, 0) + loss(&weights, 1))
        };
        let slope = (mean(1e-4) - mean(-1e-4)) / 2e-4;
        let expected = before[index] - toy.learning_rate * slope;
        near(&[toy.weights[index]], &[expected], 1e-9);
    }
    toy.weights.fill(0.0);
    // Of each variable the last category, and then the first, which is the best.
    let is_last = |index: usize| f64::from(u8::from(index / 5 == 3));
    let is_first = |index: usize| f64::from(u8::from(index / 5 + SIZES[index % 5] == 4));
    pair = [0, 1].map(|_| (0..20).map(is_last).collect());
    assert!(!toy.is_solved(&pair));
    pair[1] = (0..20).map(is_first).collect();
    assert!(toy.is_solved(&pair));
}

/// Proposition 2, for two binary variables: a step with εJ = 1 never lowers the expected utility J.
#[test]
fn an_exact_natural_gradient_step_never_lowers_the_utility() {
    let rng = &mut ChaCha8Rng::seed_from_u64(1);
    for _ in 0..1000 {
        let [p, q, utilities @ ..] = [(); 6].map(|()| harness_numerics::random::unit(rng));
        let terms = |p: f64, q: f64| {
            let probabilities = [p * q, p * (1.0 - q), (1.0 - p) * q, (1.0 - p) * (1.0 - q)];
            [0, 1, 2, 3].map(|c| probabilities[c] * utilities[c])
        };
        let [both, first, second, neither] = terms(p, q);
        let before = both + first + second + neither;
        let after = terms((both + first) / before, (both + second) / before);
        assert!(after.iter().sum::<f64>() >= before);
    }
}

#[test]
fn nonsense_is_refused_by_name() {
    refuses_nonsense(
        &PAPER,
        &[
            ("initial-step", &[0.0, -1.0]),
            ("variables", &[2.0, 3.5, 1001.0]),
            ("categories", &[1.0, 101.0]),
            ("sizes", &[0.0, 101.0]),
            ("integers", &[-1.0, 101.0]),
            ("noise", &[-1.0]),
            ("rate", &[0.0, -1.0]),
            ("searches", &[0.0, 11.0]),
            ("most-steps", &[0.0, 1e8]),
            ("batch-steps", &[0.0, 1e10]),
            ("threshold", &[0.0, -1.0]),
            ("steps", &[0.0, -1.0]),
            ("hidden", &[0.0, 1001.0]),
            ("search-steps", &[0.0, 1e6]),
            ("training-steps", &[0.0, 1e6]),
        ],
    );
    let runner = PAPER.runner("solve").expect("the code has it");
    let refused = (runner.validate)(&point(&PAPER, "integers", &[("method", "plain")]), None);
    let axis = refused.err().and_then(|error| error.axis);
    assert_eq!(axis.as_deref(), Some("integers"));
}
