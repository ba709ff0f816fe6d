//! The quality that our own trainer reaches, and the examples that it needs.

use harness_testkit::Cells;
use self_similar_epochs::PAPER;
use self_similar_epochs::arrangements::{Arrangement, Examples};
use self_similar_epochs::associations::Instance;
use self_similar_epochs::embeddings::{Embeddings, Update};

use super::tasks::{SHAPE, class_contrast, instance};

const TRAINER: &str = "rate=0.08 dimension=5 trainings=2";
/// Evaluations after every 600 of 2080 examples, so that the last interval is shorter.
const CHECKPOINTS: [u64; 4] = [600, 1200, 1800, 2080];

/// Returns the mean quality of two trainings, at the start and at each checkpoint.
fn curve(
    cells: &Cells,
    instance: &Instance,
    arrangement: Arrangement,
    moves: &str,
    rate: f32,
    checkpoints: &[u64],
) -> Vec<f64> {
    let data = &instance.associations;
    let sizes = data.sides.each_ref().map(|side| side.partners.len());
    let mut curve = vec![0.0; checkpoints.len() + 1];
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

        for (mean, &count) in curve.iter_mut().zip([0].iter().chain(checkpoints)) {
            let mut embeddings =
                Embeddings::random(sizes, 5, &mut cells.substream("starts", training));
            embeddings.learn(&updates[..count as usize], rate, moves == "two");
            let [rows, columns] = embeddings.sides.map(|side| {
                side.chunks(embeddings.width)
                    .map(<[_]>::to_vec)
                    .collect::<Vec<_>>()
            });
            *mean += class_contrast(instance, [&rows, &columns]) / 2.0;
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
        let quality = curve(&cells, &instance, arrangement, moves, 0.08, &CHECKPOINTS);
        assert!(quality.is_sorted(), "{quality:?}");

        let axes =
            format!("{SHAPE} {TRAINER} examples=2080 data=blocks arrangement={name} moves={moves}");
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
        &ratings,
        Arrangement::Independent,
        "one",
        0.08,
        &[2080],
    );

    let axes =
        format!("{SHAPE} {TRAINER} examples=2080 data=ratings arrangement=independent moves=one");
    let level = 0.2 * quality[0] + 0.8 * quality[1];
    cells
        .run("training", &format!("{axes} every=2080 level={level}"), &[])
        .assert("needed", 0.8 * 2080.0);
}

#[test]
fn a_level_that_is_crossed_twice_counts_the_first_time() {
    // The second crossing is more than one example later.
    let cells = Cells::new(&PAPER).with_tolerance(0.0, 0.5);
    let axes = format!(
        "{SHAPE} {TRAINER} rate=0.6 examples=300 data=blocks arrangement=independent moves=one"
    );
    let blocks = instance(&cells, "blocks");
    let checkpoints: Vec<u64> = (1..=300).collect();
    let quality = curve(
        &cells,
        &blocks,
        Arrangement::Independent,
        "one",
        0.6,
        &checkpoints,
    );

    // Find a new record that the next example loses again.
    let is_record = |i: usize| quality[..i].iter().all(|earlier| *earlier < quality[i]);
    let peak = (100..200)
        .find(|&i| is_record(i) && quality[i + 1] < quality[i])
        .unwrap();
    assert!(quality[300] > quality[peak]);

    let level = 1.5 * (quality[peak] - 1e-6);
    let metrics = cells.run("training", &format!("{axes} every=1 level={level}"), &[]);
    metrics.assert("needed-early", peak as f64);
}
