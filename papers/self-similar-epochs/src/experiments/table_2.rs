//! The protocol of Table 2 (Section 6.5), on `MovieLens` 100K instead of 1M. As for Table 1, a cell's steps
//! are the targets, in per cent of the peak quality.

use std::collections::BTreeSet;

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Dataset, End, Experiment, Outcome};
use harness_numerics::random::{uniform_below, unit};
use libm::{log, pow};
use rand::Rng;
use serde::Deserialize;

use super::Dimension;
use super::protocol::Training;
use crate::associations::{Associations, COLUMNS, ROWS};
use crate::embeddings::Embeddings;
use crate::minibatches::Scheme;
use crate::movielens::{DATASET, entities, equally_popular, liked_pairs, mean_cosine, renumber};

/// How a pair's row sum and column sum are combined. The text can be read either way.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Reweighting {
    Sum,
    Product,
}

impl Reweighting {
    /// Returns κ for a pair with the given row and column sums.
    fn weight(self, [row, column]: [usize; 2]) -> f64 {
        let combined = match self {
            Self::Sum => row + column,
            Self::Product => row * column,
        };
        pow(combined as f64, -0.75)
    }
}

struct Split {
    training: Associations,
    /// The held-out pairs of active users.
    positives: Vec<[u32; 2]>,
    /// Random pairs of active users without an association.
    negatives: Vec<[u32; 2]>,
}

impl Split {
    /// Holds out a fifth of the associations, in proportion to κ. Returns `None` if no pairs remain to compare.
    fn new(
        table: &Dataset,
        reweighting: Reweighting,
        active: usize,
        rng: &mut impl Rng,
    ) -> Option<Self> {
        let liked = liked_pairs(table);
        let ids = entities(&liked);
        let sizes = ids.each_ref().map(Vec::len);
        let mut pairs = renumber(&liked, &ids);
        let mut associated = BTreeSet::new();
        pairs.retain(|pair| associated.insert(*pair));
        let mut sums = sizes.map(|size| vec![0; size]);
        for pair in &pairs {
            sums[ROWS][pair[ROWS] as usize] += 1;
            sums[COLUMNS][pair[COLUMNS] as usize] += 1;
        }
        let weight = |pair: [u32; 2]| {
            reweighting.weight([ROWS, COLUMNS].map(|side| sums[side][pair[side] as usize]))
        };

        // The smallest exponential variables with the rates κ are a sample without replacement.
        let mut keyed: Vec<_> = pairs
            .iter()
            .map(|&pair| (-log(1.0 - unit(rng)) / weight(pair), pair))
            .collect();
        keyed.sort_by(|a, b| a.0.total_cmp(&b.0));
        let shuffled: Vec<_> = keyed.iter().map(|(_, pair)| *pair).collect();
        let (test, training) = shuffled.split_at(pairs.len() / 5);

        let is_active = |pair: &[u32; 2]| sums[ROWS][pair[ROWS] as usize] >= active;
        let positives: Vec<_> = test.iter().copied().filter(is_active).collect();
        let negatives: Vec<_> = (0..test.len())
            .map(|_| sizes.map(|size| uniform_below(rng, size as u32)))
            .filter(|pair| is_active(pair) && !associated.contains(pair))
            .collect();
        (!positives.is_empty() && !negatives.is_empty()).then(|| Self {
            training: Associations::weighted(training.to_vec(), sizes, weight),
            positives,
            negatives,
        })
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Table2 {
    arrangement: Scheme,
    reweighting: Reweighting,
    /// The smallest number of associations of a user who is evaluated.
    active: BoundedInt<1, 1_000_000>,
    rate: Positive,
    dimension: Dimension,
    initial: Positive,
    /// The number of examples times the learning rate.
    length: Positive,
    /// The number of runs per split, whose curves are averaged.
    trainings: BoundedInt<1, 1000>,
}

impl Experiment for Table2 {
    fn datasets(&self) -> Vec<&'static str> {
        vec![DATASET]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (active, rng) = (self.active.size(), &mut cell.stream("data")?);
        let Some(split) = Split::new(cell.dataset(DATASET)?, self.reweighting, active, rng) else {
            let reason = format!(
                "`{DATASET}` needs users who gave {active} or more films, but not all, a rating of at least 3"
            );
            return Ok(Outcome::Skipped { reason });
        };
        let training = Training {
            associations: &split.training,
            scheme: self.arrangement,
            rate: *self.rate,
            dimension: self.dimension.size(),
            initial: *self.initial,
            runs: *self.trainings,
        };

        // The second gap is our own: popularity alone leaves it at zero, so it measures tastes.
        let matched = equally_popular(&split.positives, &mut cell.stream("compared")?);
        let measure = |embeddings: &Embeddings| {
            let held_out = mean_cosine(embeddings, &split.positives);
            [&split.negatives, &matched].map(|others| held_out - mean_cosine(embeddings, others))
        };
        let Some([gap, tastes]) = training.compare(cell, *self.length, &measure)? else {
            return Ok(End::Diverged.at(cell.last_step()));
        };

        for &percent in cell.checkpoints() {
            let values = [
                ("gap-saving", gap.saving(percent)),
                ("taste-saving", tastes.saving(percent)),
                ("gap-baseline", gap.baseline(percent)),
                ("taste-baseline", tastes.baseline(percent)),
            ];
            cell.at(percent, &values)?;
        }
        cell.scalars(&[
            ("peak", gap.arranged.peak()),
            ("baseline-peak", gap.independent.peak()),
            ("taste-peak", tastes.arranged.peak()),
            ("baseline-taste-peak", tastes.independent.peak()),
        ])?;
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;

    /// Users 0 to 19 like the films 0 to 39, and users 20 to 99 the films 40 to 49.
    #[test]
    fn the_split_reweights_and_favours_heavy_pairs_and_evaluates_active_users() {
        let is_liked = |user: u32, film: u32| (user < 20) == (film < 40);
        let row = |index: u32| {
            [
                index / 50,
                index % 50,
                2 + u32::from(is_liked(index / 50, index % 50)),
                0,
            ]
        };
        let table = Dataset {
            name: DATASET.to_owned(),
            rows: 5000,
            columns: 4,
            values: (0..5000).flat_map(row).map(f64::from).collect(),
        };

        for (reweighting, combined) in [(Reweighting::Sum, 60.0), (Reweighting::Product, 800.0)] {
            let split =
                Split::new(&table, reweighting, 20, &mut ChaCha8Rng::seed_from_u64(1)).unwrap();
            assert_eq!(split.training.pairs.len(), 1280);
            assert!((split.training.sides[ROWS].largest[0] - pow(combined, -0.75)).abs() < 1e-8);
            assert!(
                split
                    .positives
                    .iter()
                    .all(|pair| pair[ROWS] < 20 && !split.training.pairs.contains(pair))
            );
            assert!(
                split
                    .negatives
                    .iter()
                    .all(|[user, film]| *user < 20 && *film >= 40)
            );
        }

        // The active users' 800 pairs are 1.5^¾ times as heavy as the other 800. With q = exp(−t), the held-out
        // fractions 1 − q^1.355 and 1 − q sum to 0.4 at q = 0.827, which gives 181.6 of the former.
        let held_out = (0..50).map(|seed| {
            let split = Split::new(
                &table,
                Reweighting::Sum,
                20,
                &mut ChaCha8Rng::seed_from_u64(seed),
            );
            split.unwrap().positives.len() as f64
        });
        assert!((held_out.sum::<f64>() / 50.0 - 181.6).abs() < 4.5);
    }
}
