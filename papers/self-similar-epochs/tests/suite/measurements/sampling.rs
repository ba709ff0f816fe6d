//! The generators and samplers that the other tests of measurements reuse.

use std::collections::BTreeSet;

use harness_numerics::normal::normal_vector;
use self_similar_epochs::arrangements::{Arrangement, Example, Examples};
use self_similar_epochs::associations::{Associations, COLUMNS, Instance, ROWS, tastes};
use self_similar_epochs::embeddings::{Embeddings, Update};
use self_similar_epochs::weighted::Weighted;

use crate::{SMALL, assert_frequency, associations, near, seeded_rng};

fn examples(data: &Associations, arrangement: Arrangement, count: usize) -> Vec<Example> {
    Examples::new(data, arrangement, count, seeded_rng(1))
        .take(count)
        .collect()
}

/// Asserts the probability that two consecutive examples have a property.
#[track_caller]
fn assert_neighbours(
    examples: &[Example],
    probability: f64,
    property: fn(Example, Example) -> bool,
) {
    let count = examples
        .windows(2)
        .filter(|two| property(two[0], two[1]))
        .count();
    assert_frequency(count as f64, examples.len() as f64 - 1.0, probability);
}

#[test]
fn a_row_of_a_block_matrix_draws_nine_tenths_of_its_columns_from_its_class() {
    let blocks = Instance::blocks(6, 2, 20_000, &mut seeded_rng(1));
    assert_eq!(blocks.classes, [[0, 0, 0, 1, 1, 1]; 2]);
    for (row, partners) in (0..).zip(&blocks.associations.sides[ROWS].partners) {
        assert_eq!(partners.len(), 6);
        near(
            partners.iter().map(|(_, count)| f64::from(*count)).sum(),
            20_000.0,
            0.0,
        );
        for &(column, count) in partners {
            let from_class = if row / 3 == column / 3 {
                0.9 / 3.0
            } else {
                0.0
            };
            assert_frequency(count.into(), 20_000.0, from_class + 0.1 / 6.0);
        }
    }
}

#[test]
fn a_user_draws_topics_by_taste_and_items_by_inverse_rank() {
    let ratings = Instance::ratings(20, 5, 7, &mut seeded_rng(2));
    let rng = &mut seeded_rng(2);
    let popularity = Weighted::new([12.0, 6.0, 4.0, 3.0]);

    let mut pairs = BTreeSet::new();
    for index in 0..20 {
        let tastes = tastes(5, rng);
        let favourite = tastes[ratings.classes[ROWS][index]];
        assert!(tastes.iter().all(|taste| *taste <= favourite));
        assert_eq!(ratings.classes[COLUMNS][index], index / 4);

        let topics = Weighted::new(tastes);
        pairs.extend((0..7).map(|_| [index as u32, 4 * topics.draw(rng) + popularity.draw(rng)]));
    }
    assert_eq!(ratings.associations.pairs, Vec::from_iter(pairs));
}

#[test]
fn negative_samples_follow_the_other_sides_counts_to_the_power_three_quarters() {
    // The rows sum to 81, 16 and 1, and the columns to 1, 81 and 16.
    let data = associations([[1, 70, 10], [0, 10, 6], [0, 1, 0]]);
    let rng = &mut seeded_rng(3);
    for (focus, entity, partner, weights) in [
        (ROWS, 2, 1, [1.0, 27.0, 8.0]),
        (COLUMNS, 1, 2, [27.0, 8.0, 1.0]),
    ] {
        let mut seen = [0.0; 3];
        for _ in 0..5000 {
            let update = Update::new(
                Example {
                    focus,
                    pair: [2, 1],
                },
                &data,
                rng,
            );
            assert_eq!(
                (update.focus, update.entity, update.others[0]),
                (focus, entity, partner)
            );
            update.others[1..]
                .iter()
                .for_each(|other| seen[*other as usize] += 1.0);
        }
        for (seen, weight) in seen.into_iter().zip(weights) {
            assert_frequency(seen, 25_000.0, weight / 36.0);
        }
    }
}

#[test]
fn initial_embeddings_have_an_expected_squared_norm_of_one() {
    let rng = &mut seeded_rng(4);
    let sides = [3, 7].map(|size| normal_vector(rng, 0.2, size * 25));
    assert_eq!(
        Embeddings::random([3, 7], 25, &mut seeded_rng(4)),
        Embeddings::new(25, sides)
    );
}

#[test]
fn microbatches_and_epochs_are_in_random_order() {
    let data = associations([[1; 40]; 40]);
    for arrangement in [Arrangement::Coordinated, Arrangement::Permuted] {
        assert_neighbours(&examples(&data, arrangement, 3200), 0.5, |a, b| {
            a.pair < b.pair
        });
    }
}

#[test]
fn only_independent_pairs_are_drawn_with_replacement() {
    // The squares of the ten counts' frequencies sum to 0.2. Without replacement, 10 of 90 ordered pairs are equal.
    let data = associations(SMALL);
    for (arrangement, repeats) in [
        (Arrangement::Independent, 0.2),
        (Arrangement::Permuted, 0.9 / 9.0 + 0.1 * 0.2),
    ] {
        let examples = examples(&data, arrangement, 10_000);
        assert_neighbours(&examples, repeats, |a, b| a.pair == b.pair);
        assert_neighbours(&examples, 0.5, |a, b| a.focus == b.focus);
    }
}

#[test]
fn separate_thresholds_admit_entities_independently() {
    let data = associations([[2, 1, 1], [1, 2, 1], [1, 1, 2]]);
    let examples = examples(&data, Arrangement::OwnThresholds, 4000);
    let sizes: Vec<_> = examples
        .chunk_by(|a, b| a.focus == b.focus)
        .map(<[_]>::len)
        .collect();
    let complete = sizes.iter().filter(|size| **size == 3).count();
    assert_frequency(complete as f64, sizes.len() as f64, 0.25);
}

#[test]
fn the_controls_shuffle_the_microbatches_of_one_epoch_or_of_eight_runs() {
    // Microbatches of 100 pairs are large enough for each to appear in the sample.
    let pairs = (0..10_000).map(|index| [index / 100, index % 100]);
    let data = Associations::new(pairs.collect(), [100; 2]);
    let microbatches = |examples: &[Example]| -> BTreeSet<_> {
        examples
            .iter()
            .map(|example| (example.focus, example.pair[1 - example.focus]))
            .collect()
    };

    for (arrangement, count, pool) in [
        (Arrangement::ShuffledEpochs, 2000, 10_000),
        (Arrangement::ShuffledRuns, 300, 8 * 300),
    ] {
        let shuffled = examples(&data, arrangement, count);
        let coordinated = examples(&data, Arrangement::Coordinated, pool);
        assert_eq!(microbatches(&shuffled), microbatches(&coordinated));
        assert_neighbours(&shuffled, 0.5, |a, b| a.focus == b.focus);
    }
}
