//! Real ratings, on which the quality of embeddings is measured with held-out pairs.

use harness_cell::{CellContext, CellResult, Dataset, Experiment, Outcome};
use harness_numerics::random::{shuffle, uniform_below};
use rand::Rng;
use serde::Deserialize;

use crate::associations::{Associations, COLUMNS, ROWS};
use crate::budgets::BudgetSweep;
use crate::embeddings::{Embeddings, dot};
use crate::task::Task;
use crate::word2vec::Word2Vec;

pub(crate) const DATASET: &str = "movielens-100k";

/// The lowest rating that counts as an association.
const LIKED: f64 = 3.0;

/// The smallest number of users, and of films, in a table that replaces the ratings.
const MIN_ENTITIES: usize = 20;

/// The associations of users and films, split for training and testing.
struct Ratings {
    training: Associations,
    /// The held-out associations.
    positives: Vec<[u32; 2]>,
    /// The pairs that the held-out ones are compared with.
    negatives: Vec<[u32; 2]>,
}

/// Returns the associations in rows of (user, film, rating, time), from the oldest to the newest.
pub(crate) fn liked_pairs(table: &Dataset) -> Vec<[u32; 2]> {
    let mut liked: Vec<_> = (0..table.rows)
        .map(|row| table.row(row))
        .filter(|row| row.len() >= 4 && row[2] >= LIKED)
        .collect();
    liked.sort_by(|a, b| a[a.len() - 1].total_cmp(&b[b.len() - 1]));
    liked
        .iter()
        .map(|row| [row[0] as u32, row[1] as u32])
        .collect()
}

/// Returns the distinct users and films, sorted.
pub(crate) fn entities(pairs: &[[u32; 2]]) -> [Vec<u32>; 2] {
    [ROWS, COLUMNS].map(|side| {
        let mut ids: Vec<u32> = pairs.iter().map(|pair| pair[side]).collect();
        ids.sort_unstable();
        ids.dedup();
        ids
    })
}

/// Replaces users and films by their indices in `ids`, and drops the pairs that have none.
pub(crate) fn renumber(pairs: &[[u32; 2]], ids: &[Vec<u32>; 2]) -> Vec<[u32; 2]> {
    pairs
        .iter()
        .filter_map(|[user, film]| {
            let row = ids[ROWS].binary_search(user).ok()?;
            let column = ids[COLUMNS].binary_search(film).ok()?;
            Some([row as u32, column as u32])
        })
        .collect()
}

/// Returns the mean cosine between the user's and the film's embedding in each pair.
pub(crate) fn mean_cosine(embeddings: &Embeddings, pairs: &[[u32; 2]]) -> f64 {
    let cosines = pairs.iter().map(|pair| {
        let [user, film] = [ROWS, COLUMNS].map(|side| embeddings.vector(side, pair[side]));
        let norms = (dot(user, user) * dot(film, film)).sqrt();
        // An output vector of word2vec is zero until its word is first drawn.
        f64::from(dot(user, film) / norms.max(f32::MIN_POSITIVE))
    });
    cosines.sum::<f64>() / pairs.len() as f64
}

/// Returns the pairs with their films shuffled among the users. Every user and film is as frequent as
/// before, so popularity alone gives no gap to them.
pub(crate) fn equally_popular(pairs: &[[u32; 2]], rng: &mut impl Rng) -> Vec<[u32; 2]> {
    let mut films: Vec<u32> = pairs.iter().map(|pair| pair[COLUMNS]).collect();
    shuffle(rng, &mut films);
    pairs
        .iter()
        .zip(films)
        .map(|(pair, film)| [pair[ROWS], film])
        .collect()
}

fn refusal() -> Outcome {
    let reason = format!(
        "`{DATASET}` needs rows of (user, film, rating, time), in which {MIN_ENTITIES} or more users and \
         films have a rating of at least {LIKED}, and some pairs have none"
    );
    Outcome::Skipped { reason }
}

impl Ratings {
    /// Holds out a random fifth of the associations, and draws random pairs without an association as
    /// negatives. Users and films without a training pair are
    /// dropped. Returns `None` if no pairs remain to compare.
    fn split(table: &Dataset, rng: &mut impl Rng) -> Option<Self> {
        let mut pairs = liked_pairs(table);
        shuffle(rng, &mut pairs);
        let (test, training) = pairs.split_at(pairs.len() / 5);
        let ids = entities(training);
        let positives = renumber(test, &ids);

        let mut all = renumber(&pairs, &ids);
        all.sort_unstable();
        let sizes = ids.each_ref().map(Vec::len);
        let negatives: Vec<_> = (0..positives.len())
            .map(|_| sizes.map(|n| uniform_below(rng, n as u32)))
            .filter(|pair| all.binary_search(pair).is_err())
            .collect();
        if negatives.is_empty() {
            return None;
        }

        Some(Self {
            training: Associations::new(renumber(training, &ids), sizes),
            positives,
            negatives,
        })
    }

    /// Returns the cosine gap: the mean cosine of the positive pairs minus that of the negative ones.
    fn quality(&self, embeddings: &Embeddings) -> f64 {
        mean_cosine(embeddings, &self.positives) - mean_cosine(embeddings, &self.negatives)
    }
}

impl Task for Ratings {
    fn associations(&self) -> &Associations {
        &self.training
    }

    fn word2vec_quality(&self, model: &Word2Vec) -> f64 {
        let [films_from_users, users_from_films] = model.predictors();
        0.5 * (self.quality(&films_from_users) + self.quality(&users_from_films))
    }
}

/// The released trainer on the ratings. If `IS_MATCHED`, the negatives are as popular as the held-out pairs.
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub(crate) struct OnRatings<const IS_MATCHED: bool>(BudgetSweep);

impl<const IS_MATCHED: bool> Experiment for OnRatings<IS_MATCHED> {
    fn datasets(&self) -> Vec<&'static str> {
        vec![DATASET]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let Some(mut ratings) = Ratings::split(cell.dataset(DATASET)?, &mut cell.stream("data")?)
        else {
            return Ok(refusal());
        };
        if IS_MATCHED {
            ratings.negatives = equally_popular(&ratings.positives, &mut cell.stream("compared")?);
        }
        self.0.run_on(cell, &ratings)
    }
}

/// Rejects a user's table that does not hold enough ratings.
#[derive(Debug, Deserialize)]
pub(crate) struct DataCheck {}

impl Experiment for DataCheck {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let ids = entities(&liked_pairs(cell.dataset(DATASET)?));
        let is_large = ids.iter().all(|ids| ids.len() >= MIN_ENTITIES);
        Ok(if is_large { Outcome::Done } else { refusal() })
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand_chacha::ChaCha8Rng;

    use super::*;

    /// Splits ratings in which each of 40 users likes the 20 films of their own parity.
    fn two_blocks() -> Ratings {
        let row = |index: u32| {
            let (user, film) = (index / 40, index % 40);
            [
                user + 7,
                film + 1,
                if user % 2 == film % 2 { 3 } else { 2 },
                0,
            ]
        };
        let table = Dataset {
            name: DATASET.to_owned(),
            rows: 1600,
            columns: 4,
            values: (0..1600).flat_map(row).map(f64::from).collect(),
        };
        Ratings::split(&table, &mut ChaCha8Rng::seed_from_u64(1))
            .expect("half of the pairs are liked")
    }

    #[test]
    fn held_out_pairs_are_never_trained_on() {
        let ratings = two_blocks();
        assert_eq!(
            [ratings.training.pairs.len(), ratings.positives.len()],
            [640, 160]
        );
        let mut held_out = ratings.positives.iter().chain(&ratings.negatives);
        assert!(held_out.all(|pair| !ratings.training.pairs.contains(pair)));
    }

    #[test]
    fn equally_popular_negatives_give_a_gap_to_tastes_but_not_to_popularity() {
        let mut ratings = two_blocks();
        ratings.negatives = equally_popular(&ratings.positives, &mut ChaCha8Rng::seed_from_u64(2));

        // All users are alike, and each film has its own angle to them.
        let films = (0..40).flat_map(|film| [1.0, f64::from(film)]).collect();
        let popularity = Embeddings::new(2, [[1.0, 0.0].repeat(40), films]);
        assert!(ratings.quality(&popularity).abs() < 1e-12);

        // Half of the shuffled films have the user's parity. The standard deviation is 0.5/√160.
        let side = || [1.0, 0.0, 0.0, 1.0].repeat(20);
        let tastes = Embeddings::new(2, [side(), side()]);
        assert!((ratings.quality(&tastes) - 0.5).abs() < 0.12);
    }

    #[test]
    fn orthogonal_blocks_have_a_cosine_gap_of_one() {
        let side = |length: f64| [length, 0.0, 0.0, length].repeat(20);
        let embeddings = Embeddings::new(2, [side(2.0), side(0.5)]);
        assert!((two_blocks().quality(&embeddings) - 1.0).abs() < 1e-12);
    }
}
