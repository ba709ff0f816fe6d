//! The budgets of the released trainer, against a scalar implementation of gensim's algorithm.

use harness_numerics::elementary::sigmoid;
use harness_numerics::random::uniform;
use harness_testkit::Cells;
use libm::pow;
use rand::Rng;
use self_similar_epochs::PAPER;
use self_similar_epochs::arrangements::{Arrangement, Examples};
use self_similar_epochs::associations::{Associations, ROWS};

use super::tasks::{Films, SHAPE, class_contrast, instance};

/// Sums in the trainer's order, because its table of sigmoids amplifies a rounding error.
fn dot(x: &[f32], y: &[f32]) -> f32 {
    let mut sums = [0.0; 8];
    for index in 0..x.len() {
        sums[index % 8] += x[index] * y[index];
    }
    let [a, b, c, d, e, f, g, h] = sums;
    ((a + e) + (c + g)) + ((b + f) + (d + h))
}

/// The vectors of the rows, followed by those of the columns.
struct Model {
    inputs: Vec<Vec<f32>>,
    outputs: Vec<Vec<f32>>,
    /// The number of targets whose score was outside the table of sigmoids.
    saturated: usize,
}

impl Model {
    fn train(
        cells: &Cells,
        data: &Associations,
        arrangement: Arrangement,
        rate: f64,
        budget: usize,
    ) -> Self {
        let rows = data.sides[ROWS].partners.len();
        let words = data.sides.iter().flat_map(|side| &side.partners);
        let counts: Vec<f64> = words.map(|partners| partners.len() as f64).collect();
        let threshold = counts.iter().sum::<f64>() / 1000.0;
        let survival =
            |word: usize| ((counts[word] / threshold).sqrt() + 1.0) * threshold / counts[word];
        let mut cumulative = Vec::new();
        for count in &counts {
            cumulative.push(cumulative.last().unwrap_or(&0.0) + pow(*count, 0.75));
        }
        let negative = |draw: f64| {
            let quantile = (draw / f64::from(i32::MAX)).fract() * cumulative[counts.len() - 1];
            cumulative.partition_point(|sum| *sum < quantile)
        };

        let starts = &mut cells.stream("starts");
        let mut vector = || {
            (0..100)
                .map(|_| uniform(starts, -0.01, 0.01) as f32)
                .collect()
        };
        let mut model = Self {
            inputs: counts.iter().map(|_| vector()).collect(),
            outputs: vec![vec![0.0; 100]; counts.len()],
            saturated: 0,
        };

        let examples: Vec<_> = Examples::new(data, arrangement, budget, cells.stream("examples"))
            .take(budget)
            .collect();
        let mut seeds = cells.stream("negatives");
        for (index, job) in examples.chunks(5000).enumerate() {
            let progress = (5000 * index) as f64 / budget as f64;
            let rate = (1.0 - progress) * rate + progress * 0.0001;
            let mut state = u128::from(seeds.next_u64() >> 16);
            let mut draw = || {
                let output = (state >> 16) as f64;
                state = (state * 25_214_903_917 + 11) % (1 << 48);
                output
            };

            let mut sentences = Vec::new();
            for example in job {
                let mut words = vec![example.pair[0] as usize, rows + example.pair[1] as usize];
                words.retain(|word| draw() / f64::from(u32::MAX) <= survival(*word));
                sentences.push(words);
            }
            for sentence in &sentences {
                for &word in sentence {
                    let draws = [(); 5].map(|()| draw());
                    if let Some(&context) = sentence.iter().find(|other| **other != word) {
                        model.step(context, word, draws.map(negative), rate as f32);
                    }
                }
            }
        }
        model
    }

    fn step(&mut self, context: usize, word: usize, negatives: [usize; 5], rate: f32) {
        let input = &mut self.inputs[context][..];
        let mut change = [0.0; 100];
        for target in [word]
            .into_iter()
            .chain(negatives.into_iter().filter(|other| *other != word))
        {
            let output = &mut self.outputs[target][..];
            let score = dot(input, output);
            if score.abs() >= 6.0 {
                self.saturated += 1;
                continue;
            }

            let entry = f64::from((score + 6.0) * 83.0).floor();
            let weight = rate * (f32::from(target == word) - sigmoid(0.012 * entry - 6.0) as f32);
            for j in 0..100 {
                change[j] += weight * output[j];
                output[j] += weight * input[j];
            }
        }
        input
            .iter_mut()
            .zip(change)
            .for_each(|(x, change)| *x += change);
    }
}

#[test]
fn each_budget_is_a_separate_training_whose_input_vectors_are_scored() {
    let cells = Cells::new(&PAPER).with_tolerance(1e-5, 1e-6);
    let blocks = instance(&cells, "blocks");
    let mut saturated = 0;
    for (name, arrangement, rate, budgets) in [
        (
            "coordinated",
            Arrangement::Coordinated,
            0.1,
            &[5500, 7778, 11_000][..],
        ),
        (
            "shuffled-runs",
            Arrangement::ShuffledRuns,
            0.3,
            &[1833, 2593],
        ),
        (
            "independent",
            Arrangement::Independent,
            1.1,
            &[500, 707, 1000, 1414, 2000, 2828],
        ),
    ] {
        let steps: Vec<_> = (1..=budgets.len() as u64).collect();
        let axes = format!(
            "{SHAPE} data=blocks arrangement={name} rate={rate} shortest=550 budgets={} per-doubling=2 level=0.4",
            budgets.len()
        );
        let metrics = cells.run("word2vec", &axes, &steps);

        for (step, &budget) in steps.into_iter().zip(budgets) {
            let model = Model::train(&cells, &blocks.associations, arrangement, rate, budget);
            metrics.assert_at(step, "budget", budget as f64);
            metrics.assert_at(
                step,
                "quality",
                class_contrast(&blocks, model.inputs.split_at(24).into()),
            );
            saturated += model.saturated;
        }
    }
    assert!(saturated > 0);
}

#[test]
fn the_budget_needed_is_bisected_and_flagged_if_it_is_outside_the_sweep() {
    let cells = Cells::new(&PAPER).with_tolerance(1e-4, 0.0);
    let run = |level: f64| {
        let axes = format!(
            "{SHAPE} data=blocks arrangement=independent rate=0.2 shortest=2400 budgets=4 \
             per-doubling=2 level={level}"
        );
        cells.run("word2vec", &axes, &[1, 2, 3, 4])
    };
    let quality = run(0.4).records.curves["quality"].values.clone();
    assert!(quality[0] > 0.0 && quality[..3].is_sorted(), "{quality:?}");

    // The sweep has the budgets 16,971 and 24,000, and their midpoint is not on the chord.
    let blocks = instance(&cells, "blocks");
    let arrangement = Arrangement::Independent;
    let model = Model::train(&cells, &blocks.associations, arrangement, 0.2, 20_486);
    let at_midpoint = class_contrast(&blocks, model.inputs.split_at(24).into());
    let fraction = (at_midpoint - quality[1]) / (quality[2] - quality[1]);
    assert!((0.01..0.5).contains(&(fraction - 0.5).abs()), "{fraction}");

    for (level, needed, bracketed) in [
        (at_midpoint, 20_486.0, 1.0),
        (0.5 * quality[0], 12_000.0, 0.0),
        (2.0, 33_941.0, 0.0),
    ] {
        let metrics = run(level);
        metrics.assert("needed", needed);
        metrics.assert("bracketed", bracketed);
    }
}

#[test]
fn the_cosine_gap_pairs_input_with_output_vectors_in_both_directions() {
    let films = Films::new();
    let users = films.training.sides[ROWS].partners.len();
    let axes = "arrangement=coordinated rate=0.2 shortest=20 budgets=7 per-doubling=1 level=0.2";
    let metrics = films
        .cells
        .run("word2vec-movielens", axes, &(1..=7).collect::<Vec<_>>());

    // The shortest training leaves some output vectors at zero.
    for (step, budget) in [(1, 100), (7, 6400)] {
        let model = Model::train(
            &films.cells,
            &films.training,
            Arrangement::Coordinated,
            0.2,
            budget,
        );
        let from_users = films.cosine_gap([&model.inputs[..users], &model.outputs[users..]]);
        let from_films = films.cosine_gap([&model.outputs[..users], &model.inputs[users..]]);
        metrics.assert_at(step, "quality", from_users.midpoint(from_films));
    }
}
