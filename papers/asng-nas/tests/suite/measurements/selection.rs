//! The ways of choosing image blocks, and the test error of the network that is then trained on them.

use std::ops::Range;

use asng_nas::PAPER;
use asng_nas::distribution::Distribution;
use asng_nas::search::{Method, Search};
use harness_numerics::random::uniform_below;
use harness_testkit::synthetic::{run_with_scalars, statistic};
use harness_testkit::{Cells, near};
use rand_chacha::ChaCha8Rng;

use super::cells;
use super::digits::Digits;
use super::naive_network::{HIDDEN, Network, RATE, draw_batch};

const TRAINING: Range<usize> = 0..200;
const VALIDATION: Range<usize> = 200..400;
const SEARCH_STEPS: u32 = 30;
const TRAINING_STEPS: u32 = 14;

struct Problem {
    digits: Digits,
    cells: Cells,
    axes: String,
}

/// Inpainting has a continuous error, which reveals smaller mistakes than a count of wrong classes.
fn problems() -> [Problem; 2] {
    [
        Problem::new("classify", "means"),
        Problem::new("paint", "pixels"),
    ]
}

impl Problem {
    fn new(task: &str, detail: &str) -> Self {
        let digits = Digits::new(task, detail);
        Self {
            cells: cells()
                .with_tolerance(2e-6, 0.0)
                .with_rows("digits", &digits.rows),
            axes: format!(
                "task={task} detail={detail} hidden={HIDDEN} rate={RATE} search-steps={SEARCH_STEPS} \
                 training-steps={TRAINING_STEPS}"
            ),
            digits,
        }
    }

    fn assert_error(&self, choice: &str, expected: f64) {
        let axes = format!("{} choice={choice}", self.axes);
        self.cells
            .run("choose", &axes, &[])
            .assert("error", expected);
    }

    fn train(
        &self,
        mask: &[f64],
        rows: &Range<usize>,
        decay: f64,
        rng: &mut ChaCha8Rng,
    ) -> Network<'_> {
        let mut network = Network::new(&self.digits, decay, rng);
        for step in 0..TRAINING_STEPS {
            network.step(
                &[mask],
                rows,
                f64::from(step) / f64::from(TRAINING_STEPS),
                rng,
            );
        }
        network
    }

    /// Returns the mean error of two new networks, trained on the training and validation rows together.
    fn error(&self, mask: &[f64], decay: f64, rng: &mut ChaCha8Rng) -> f64 {
        let [first, second] =
            [(); 2].map(|()| self.train(mask, &(0..400), decay, rng).test_error(mask));
        f64::midpoint(first, second)
    }

    fn random_mask(&self, rng: &mut ChaCha8Rng) -> Vec<f64> {
        (0..self.digits.blocks)
            .map(|_| f64::from(uniform_below(rng, 2)))
            .collect()
    }

    /// Trains shared weights, and returns them with the probability of each block.
    fn one_shot(
        &self,
        updates_distribution: bool,
        rng: &mut ChaCha8Rng,
    ) -> (Network<'_>, Vec<f64>) {
        let blocks = self.digits.blocks;
        let mut network = Network::new(&self.digits, 0.0, rng);
        let mut search = Search::new(
            Distribution::new(&vec![2; blocks], 0, None),
            Method::Adaptive,
            1.0,
        );
        let mut pair = search.distribution.pair();

        for step in 0..SEARCH_STEPS {
            search.distribution.draw(&mut pair, rng);
            let masks = [&pair[0][blocks..], &pair[1][blocks..]];
            network.step(
                &masks,
                &TRAINING,
                f64::from(step) / f64::from(SEARCH_STEPS),
                rng,
            );

            if updates_distribution {
                search.distribution.draw(&mut pair, rng);
                let batch = draw_batch(64, &VALIDATION, rng);
                search.learn(
                    &pair,
                    [0, 1].map(|i| network.loss(&pair[i][blocks..], batch.clone())),
                );
            }
        }
        (network, search.distribution.theta[blocks..].to_vec())
    }
}

/// Returns the index of the minimum loss, which must be neither the first nor the last.
fn best(losses: &[f64]) -> usize {
    let index = losses
        .iter()
        .position(|loss| losses.iter().all(|other| loss <= other))
        .expect("no loss is NaN");
    assert!(0 < index && index < losses.len() - 1, "{losses:?}");
    index
}

#[test]
fn baselines_without_a_search_differ_in_their_mask_and_weight_decay() {
    for problem in problems() {
        for (choice, distractors, decay) in [
            ("all", 1.0, 0.0),
            ("own", 0.0, 0.0),
            ("rescaled", 0.5, 0.01),
        ] {
            let mut mask = vec![1.0; problem.digits.blocks / 3];
            mask.resize(problem.digits.blocks, distractors);
            problem.assert_error(
                choice,
                problem.error(&mask, decay, &mut cells().stream("training")),
            );
        }

        let rng = &mut cells().stream("training");
        problem.assert_error("random", problem.error(&problem.random_mask(rng), 0.0, rng));
    }
}

#[test]
fn asng_retrains_the_most_likely_masks_of_two_searches() {
    for problem in problems() {
        let rng = &mut cells().stream("training");
        let [first, second] = [(); 2].map(|()| {
            let (_, probabilities) = problem.one_shot(true, rng);
            let mask: Vec<f64> = probabilities.into_iter().map(libm::round).collect();
            problem.error(&mask, 0.0, rng)
        });
        problem.assert_error("asng", f64::midpoint(first, second));
    }
}

#[test]
fn separate_training_keeps_the_best_of_nine_masks_on_the_validation_rows() {
    // A wrong split can choose the same mask by chance, so this test has more problems.
    let others = [
        Problem::new("classify", "pixels"),
        Problem::new("paint", "means"),
    ];
    for problem in problems().iter().chain(&others) {
        let rng = &mut cells().stream("training");
        let mut masks = Vec::new();
        let mut losses = Vec::new();
        for _ in 0..9 {
            let mask = problem.random_mask(rng);
            losses.push(
                problem
                    .train(&mask, &TRAINING, 0.0, rng)
                    .loss(&mask, VALIDATION),
            );
            masks.push(mask);
        }
        problem.assert_error("separate", problem.error(&masks[best(&losses)], 0.0, rng));
    }
}

#[test]
fn random_search_keeps_the_best_of_a_hundred_masks_under_shared_weights() {
    let problem = Problem::new("paint", "means");
    let rng = &mut cells().stream("training");
    let (network, _) = problem.one_shot(false, rng);

    let masks: Vec<_> = (0..100).map(|_| problem.random_mask(rng)).collect();
    let losses: Vec<_> = masks
        .iter()
        .map(|mask| network.loss(mask, VALIDATION))
        .collect();
    problem.assert_error("shared", problem.error(&masks[best(&losses)], 0.0, rng));
}

#[test]
fn the_gap_runs_from_all_blocks_to_the_own_blocks() {
    for (error, closed) in [(0.2, 0.75), (0.6, -0.25), (0.06, 1.1)] {
        let runs = [
            ("own", 0.1),
            ("separate", 0.33),
            ("asng", error),
            ("all", 0.5),
        ]
        .map(|(choice, error)| run_with_scalars(&format!("choice={choice}"), &[("error", error)]));
        near(&[statistic(&PAPER, "gap-closed", &runs)], &[closed], 1e-12);
    }
}
