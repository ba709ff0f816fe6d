//! The quality that our own trainer reaches, and the examples that it needs.

use harness_testkit::Cells;
use harness_testkit::synthetic::{run_with_scalars, statistic};
use self_similar_epochs::PAPER;
use self_similar_epochs::arrangements::{Arrangement, Examples};
use self_similar_epochs::associations::Associations;
use self_similar_epochs::embeddings::{Embeddings, Update};

use super::tasks::{SHAPE, Vectors, class_contrast, instance};
use crate::near;

const TRAINER: &str = "rate=0.08 dimension=5 trainings=2";
/// Evaluations after every 600 of 2080 examples, so that the last interval is shorter.
const CHECKPOINTS: [u64; 4] = [600, 1200, 1800, 2080];

/// Returns the mean quality of two trainings, at the start and at each checkpoint.
fn curve(
    cells: &Cells,
    data: &Associations,
    arrangement: Arrangement,
    moves: &str,
    quality: &dyn Fn([&Vectors; 2]) -> f64,
) -> [f64; 5] {
    let sizes = data.sides.each_ref().map(|side| side.partners.len());
    let mut curve = [0.0; 5];
    for training in ["training=0", "training=1"] {
        let negatives = &mut cells.substream("negatives", training);
        let examples = Examples::new(
            data,
            arrangement,
            2080,
            cells.substream("examples", training),
        );
        let updates: Vec<_> = examples
            .take(2080)
            .map(|example| Update::new(example, data, negatives))
            .collect();

        for (mean, count) in curve.iter_mut().zip([0].into_iter().chain(CHECKPOINTS)) {
            let mut embeddings =
                Embeddings::random(sizes, 5, &mut cells.substream("starts", training));
            embeddings.learn(&updates[..count as usize], 0.08, moves == "two");
            let [rows, columns] = embeddings.sides.map(|side| {
                side.chunks(embeddings.width)
                    .map(<[_]>::to_vec)
                    .collect::<Vec<_>>()
            });
            *mean += quality([&rows, &columns]) / 2.0;
        }
    }
    curve
}

#[test]
fn the_examples_needed_invert_the_mean_quality_curve() {
    let cells = Cells::new(&PAPER).with_tolerance(1e-5, 1e-6);
    let instance = instance(&cells, "blocks");
    for (name, arrangement, moves) in [
        ("coordinated", Arrangement::Coordinated, "one"),
        ("permuted", Arrangement::Permuted, "two"),
        ("shuffled-runs", Arrangement::ShuffledRuns, "one"),
        ("independent", Arrangement::Independent, "one"),
    ] {
        let quality = curve(
            &cells,
            &instance.associations,
            arrangement,
            moves,
            &|sides| class_contrast(&instance, sides),
        );
        assert!(quality.is_sorted(), "{quality:?}");

        let axes =
            format!("{SHAPE} {TRAINER} examples=2080 data=blocks arrangement={name} moves={moves}");
        let metrics = cells.run("curve", &axes, &CHECKPOINTS);
        for (step, quality) in CHECKPOINTS.into_iter().zip(&quality[1..]) {
            metrics.assert_at(step, "quality", *quality);
        }

        let run =
            |level: f64| cells.run("training", &format!("{axes} every=600 level={level}"), &[]);
        for (interval, needed) in [(0, 480.0), (2, 1680.0), (3, 2024.0)] {
            let level = 0.2 * quality[interval] + 0.8 * quality[interval + 1];
            run(level).assert("needed", needed);
            run(1.5 * level).assert("needed-early", needed);
        }
        run(quality[4] + 0.001).assert("needed", 2080.0);
    }
}

#[test]
fn rows_and_columns_of_ratings_are_scored_by_their_own_classes() {
    let cells = Cells::new(&PAPER).with_tolerance(1e-5, 1e-6);
    let ratings = instance(&cells, "ratings");
    assert_ne!(ratings.classes[0], ratings.classes[1]);
    let quality = curve(
        &cells,
        &ratings.associations,
        Arrangement::Independent,
        "one",
        &|sides| class_contrast(&ratings, sides),
    );

    let axes =
        format!("{SHAPE} {TRAINER} examples=2080 data=ratings arrangement=independent moves=one");
    cells
        .run("curve", &axes, &[2080])
        .assert_at(2080, "quality", quality[4]);
}

#[test]
fn a_level_that_is_crossed_twice_counts_the_first_time() {
    let cells = Cells::new(&PAPER);
    let axes = format!(
        "{SHAPE} {TRAINER} rate=0.6 examples=300 data=blocks arrangement=independent moves=one"
    );
    let metrics = cells.run("curve", &axes, &(1..=300).collect::<Vec<_>>());
    let quality = &metrics.records.curves["quality"].values;

    // Find a new record that the next example loses again.
    let is_record = |i: usize| quality[..i].iter().all(|earlier| *earlier < quality[i]);
    let peak = (100..200)
        .find(|&i| is_record(i) && quality[i + 1] < quality[i])
        .unwrap();
    assert!(quality[299] > quality[peak]);

    let level = 1.5 * (quality[peak] - 1e-13);
    let metrics = cells.run("training", &format!("{axes} every=1 level={level}"), &[]);
    metrics.assert("needed-early", peak as f64 + 1.0);
}

#[test]
fn the_growth_of_the_saving_ignores_intermediate_rates() {
    let mut runs = Vec::new();
    for (name, needed) in [
        ("coordinated", [140.0, 20.0, 45.0]),
        ("independent", [200.0, 80.0, 50.0]),
    ] {
        for (rate, needed) in [0.1, 0.2, 0.4].into_iter().zip(needed) {
            runs.push(run_with_scalars(
                &format!("arrangement={name} rate={rate}"),
                &[("needed", needed)],
            ));
        }
    }
    near(
        statistic(&PAPER, "growth-of-the-saving", &runs),
        0.1 - 0.3,
        1e-12,
    );
}
