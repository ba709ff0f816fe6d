//! Searches on the toy problem, which is written out here one variable at a time.

use std::f64::consts::FRAC_PI_2;

use asng_nas::distribution::{Distribution, Pair};
use asng_nas::search::{Method, Search};
use harness_numerics::normal::fill_inverted;
use harness_numerics::random::uniform_below;
use harness_numerics::statistics::median;
use harness_testkit::Metrics;
use libm::{cbrt, cos, round};
use rand_chacha::ChaCha8Rng;

use super::cells;

const SIZES: [usize; D] = [2, 3, 4, 2, 3];
const D: usize = 5;
const K: usize = 4;
const RATE: f64 = 0.02;
const NOISE: f64 = 0.3;

fn normals<const N: usize>(rng: &mut ChaCha8Rng) -> [f64; N] {
    let mut values = [0.0; N];
    fill_inverted(rng, &mut values);
    values
}

struct NaiveToy {
    weights: [f64; K * D],
    velocity: [f64; K * D],
    targets: Vec<f64>,
}

impl NaiveToy {
    /// Returns f for the shifts K·z.
    fn loss(&self, features: &[f64], shifts: &[f64]) -> f64 {
        let mut loss = 0.0;
        for (d, size) in SIZES.iter().enumerate() {
            for (category, row) in (K - size..K).enumerate() {
                let error = self.weights[row * D + d] - shifts[d] / K as f64;
                loss += features[row * D + d] * (category as f64 / K as f64 + error * error);
            }
        }
        for (y, target) in features[K * D..].iter().zip(&self.targets) {
            loss += (round(y.clamp(0.0, 31.0)) - target).abs() / K as f64;
        }
        loss
    }

    fn is_solved(&self, pair: &Pair) -> bool {
        pair.iter()
            .any(|features| self.loss(features, &[0.0; D]) <= 1.0 / K as f64)
    }

    fn learn(&mut self, pair: &Pair, rate: f64, shifts: [f64; D + 2]) {
        for (index, (x, velocity)) in self.weights.iter_mut().zip(&mut self.velocity).enumerate() {
            let usage = f64::midpoint(pair[0][index], pair[1][index]);
            *velocity = 0.9 * *velocity + usage * 2.0 * (*x - shifts[index % D] / K as f64);
            *x -= rate * *velocity;
        }
    }
}

/// The axes that the tests vary.
#[derive(Clone, Copy)]
struct Setting {
    method: Method,
    integers: usize,
    pairs: &'static str,
    floor: bool,
    stops: bool,
    released: bool,
    most_steps: u32,
}

const USUAL: Setting = Setting {
    method: Method::Adaptive,
    integers: 0,
    pairs: "independent",
    floor: true,
    stops: true,
    released: false,
    most_steps: 400,
};

struct FinishedSearch {
    solved_step: Option<u32>,
    correct_integers: usize,
    deviations: Vec<f64>,
}

impl Setting {
    fn search(self, name: &str) -> FinishedSearch {
        let rng = &mut cells().substream("search", name);
        let mut toy = NaiveToy {
            weights: normals(rng),
            velocity: [0.0; K * D],
            targets: (0..self.integers)
                .map(|_| f64::from(uniform_below(rng, 32)))
                .collect(),
        };
        let mut distribution =
            Distribution::new(&SIZES, self.integers, (!self.floor).then_some(1e-6));
        distribution.mirrored = self.pairs == "mirrored";
        let [mut trained, mut compared] = [(); 2].map(|()| distribution.pair());
        let mut search = Search::new(distribution, self.method, 0.4);

        let mut solved_step = None;
        for step in 0..self.most_steps {
            let cosine = cos(FRAC_PI_2 * f64::from(step) / f64::from(self.most_steps));
            let annealing = if self.released { cosine * cosine } else { 1.0 };
            search.distribution.draw(&mut trained, rng);
            if self.released && toy.is_solved(&trained) {
                solved_step.get_or_insert(step + 1);
            }
            toy.learn(&trained, RATE * annealing, normals(rng));

            search.distribution.draw(&mut compared, rng);
            if toy.is_solved(&compared) {
                solved_step.get_or_insert(step + 1);
            }
            if self.stops && solved_step.is_some() {
                break;
            }
            let z: [f64; D + 2] = normals(rng);
            search.learn(
                &compared,
                [0, 1].map(|i| toy.loss(&compared[i], &z) + NOISE * z[D + i]),
            );
        }

        let moments: Vec<_> = (0..self.integers)
            .map(|i| search.distribution.normal(i))
            .collect();
        let is_correct = |i: &usize| round(moments[*i][0]) as i64 == toy.targets[*i] as i64;
        FinishedSearch {
            solved_step,
            correct_integers: (0..self.integers).filter(is_correct).count(),
            deviations: moments.iter().map(|[_, deviation]| *deviation).collect(),
        }
    }

    fn run(self) -> Metrics {
        let Self {
            method,
            integers,
            pairs,
            floor,
            stops,
            released,
            most_steps,
        } = self;
        let axes = format!(
            "variables={D} categories=2 sizes=3 noise={NOISE} rate={RATE} initial-step=0.4 searches=3 \
             method={method:?} integers={integers} pairs={pairs} floor={floor} stops={stops} released={released} \
             most-steps={most_steps}"
        );
        cells().run("solve", &axes.to_lowercase(), &[])
    }

    /// Compares every metric of the cell with three naive searches, and returns these.
    fn assert_matches(self) -> [FinishedSearch; 3] {
        let searches = [0, 1, 2].map(|index| self.search(&index.to_string()));
        let metrics = self.run();

        for (metric, if_unsolved) in [
            ("steps", f64::INFINITY),
            ("steps-counted", f64::from(self.most_steps)),
        ] {
            let steps = searches
                .iter()
                .map(|search| search.solved_step.map_or(if_unsolved, f64::from));
            metrics.assert(metric, cbrt(steps.product()));
        }
        if self.integers > 0 {
            let correct: usize = searches.iter().map(|search| search.correct_integers).sum();
            let deviations: Vec<f64> = searches
                .iter()
                .flat_map(|search| search.deviations.clone())
                .collect();
            metrics.assert("correct-integers", correct as f64 / deviations.len() as f64);
            metrics.assert("width", median(&deviations));
        }
        searches
    }
}

#[test]
fn steps_are_the_geometric_mean_of_the_first_steps_that_sample_a_solution() {
    for method in [Method::Adaptive, Method::Fixed, Method::Adam, Method::Plain] {
        for released in [false, true] {
            let searches = Setting {
                method,
                released,
                ..USUAL
            }
            .assert_matches();
            assert!(searches.iter().any(|search| search.solved_step.is_some()));
        }
    }
    Setting {
        stops: false,
        ..USUAL
    }
    .assert_matches();
}

#[test]
fn one_unsolved_search_counts_as_infinity_or_as_the_step_limit() {
    let steps = USUAL
        .assert_matches()
        .map(|search| search.solved_step.unwrap());
    let slowest = steps.into_iter().max().unwrap();

    for (most_steps, solved) in [(slowest, 3), (slowest - 1, 2)] {
        let searches = Setting {
            most_steps,
            ..USUAL
        }
        .assert_matches();
        assert_eq!(
            searches
                .iter()
                .filter_map(|search| search.solved_step)
                .count(),
            solved
        );
    }
}

#[test]
fn an_integer_is_correct_if_its_final_mean_rounds_to_its_target() {
    for pairs in ["independent", "mirrored"] {
        let searches = Setting {
            integers: 7,
            pairs,
            stops: false,
            ..USUAL
        }
        .assert_matches();
        let correct: usize = searches.iter().map(|search| search.correct_integers).sum();
        assert!((1..21).contains(&correct), "{pairs}: {correct}");
    }
}

/// The final deviation of an integer depends on every comparison, so it reveals small changes in the weights.
#[test]
fn stopping_annealing_and_the_floor_determine_the_final_distribution() {
    let usual = Setting {
        integers: 2,
        most_steps: 800,
        ..USUAL
    };
    assert!(
        usual
            .assert_matches()
            .iter()
            .any(|search| search.solved_step.is_some())
    );

    Setting {
        floor: false,
        ..usual
    }
    .assert_matches();
    for most_steps in [12, 40, 800] {
        Setting {
            released: true,
            stops: false,
            most_steps,
            ..usual
        }
        .assert_matches();
    }
}
