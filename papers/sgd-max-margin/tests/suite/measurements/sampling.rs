//! The joint distribution of the rows in two consecutive epochs.

use std::collections::BTreeMap;

use sgd_max_margin::problems::sampler::{Order, Sampler};

use super::stream;

/// Asserts that two epochs over three rows have `outcomes` possible sequences with these probabilities.
fn assert_distribution(
    order: Order,
    batch: usize,
    outcomes: usize,
    probability: fn(&[u32]) -> f64,
) {
    const DRAWS: u32 = 1_000_000;
    let mut sampler = Sampler::new(order, 3, batch, stream("order"));
    let mut counts = BTreeMap::new();
    for _ in 0..DRAWS {
        let mut rows = [0; 6];
        rows[..3].copy_from_slice(sampler.next_epoch());
        rows[3..].copy_from_slice(sampler.next_epoch());
        *counts.entry(rows).or_insert(0.0) += 1.0;
    }

    assert_eq!(counts.len(), outcomes);
    for (rows, count) in counts {
        let expected = f64::from(DRAWS) * probability(&rows);
        assert!(
            f64::abs(count - expected) < 5.0 * expected.sqrt(),
            "{rows:?}: {count}, not {expected}"
        );
    }
}

#[test]
fn reshuffling_draws_independent_uniform_permutations() {
    for batch in [1, 2] {
        assert_distribution(Order::Reshuffled, batch, 6 * 6, |_| 1.0 / 36.0);
    }
}

#[test]
fn batches_with_replacement_are_independent_and_uniform() {
    assert_distribution(Order::WithReplacement, 1, 27 * 27, |_| 1.0 / 729.0);
    // An epoch has one of 6 ordered pairs, and then one of 3 rows.
    assert_distribution(Order::WithReplacement, 2, 18 * 18, |_| 1.0 / 324.0);
}

#[test]
fn the_skewed_sampler_has_weights_from_one_to_three() {
    assert_distribution(Order::Skewed, 1, 27 * 27, |rows| {
        rows.iter().map(|row| f64::from(row + 1) / 6.0).product()
    });
}

#[test]
fn the_other_orders_are_not_random() {
    for order in [Order::Cyclic, Order::Adverse, Order::FullBatch] {
        let mut sampler = Sampler::new(order, 5, 2, stream("order"));
        for _ in 0..3 {
            assert_eq!(sampler.next_epoch(), [0, 1, 2, 3, 4]);
        }
    }
}
