//! The counts κ of (row, column) pairs, and similarities between rows or between columns.

use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::{uniform_below, unit};
use libm::pow;
use rand::Rng;

use crate::weighted::Weighted as WeightedSampler;

/// The index of the rows in per-side arrays.
pub const ROWS: usize = 0;
/// The index of the columns in per-side arrays.
pub const COLUMNS: usize = 1;

/// The association matrix κ.
#[derive(Clone, Debug)]
pub struct Associations {
    /// The sorted (row, column) pairs, each repeated `κ_ij` times, or once if κ is weighted.
    pub pairs: Vec<[u32; 2]>,
    /// A sampler of `pairs`, if κ is weighted.
    by_weight: Option<WeightedSampler>,
    /// The rows and the columns.
    pub sides: [Side; 2],
}

/// One side of the matrix: all rows or all columns.
#[derive(Clone, Debug)]
pub struct Side {
    /// For each entity, its partners on the other side with κ > 0, and their κ.
    pub partners: Vec<Vec<(u32, f32)>>,
    /// The largest κ of each entity.
    pub largest: Vec<f64>,
    /// A sampler of entities in proportion to their largest κ.
    pub by_largest: WeightedSampler,
    /// A sampler of the paper's negatives, in proportion to Σ κ (Equation 1).
    pub by_sum: WeightedSampler,
    /// A sampler of word2vec's negatives, in proportion to (Σ κ)^¾.
    pub negatives: WeightedSampler,
}

impl Side {
    fn new(partners: Vec<Vec<(u32, f32)>>) -> Self {
        let largest: Vec<f64> = partners
            .iter()
            .map(|entries| {
                entries
                    .iter()
                    .map(|(_, count)| f64::from(*count))
                    .fold(0.0, f64::max)
            })
            .collect();
        let sums: Vec<f64> = partners
            .iter()
            .map(|entries| entries.iter().map(|(_, count)| f64::from(*count)).sum())
            .collect();

        Self {
            by_largest: WeightedSampler::new(largest.iter().copied()),
            negatives: WeightedSampler::new(sums.iter().map(|sum| pow(*sum, 0.75))),
            by_sum: WeightedSampler::new(sums),
            partners,
            largest,
        }
    }
}

impl Associations {
    /// Creates the matrix from observed pairs, with repetitions. `sizes` holds the numbers of rows
    /// and columns.
    pub fn new(pairs: Vec<[u32; 2]>, sizes: [usize; 2]) -> Self {
        Self::with_entries(pairs, sizes, |_| 1.0)
    }

    /// Creates the matrix from distinct pairs, each with a positive κ that need not be an integer.
    pub fn weighted(
        pairs: Vec<[u32; 2]>,
        sizes: [usize; 2],
        weight: impl Fn([u32; 2]) -> f64,
    ) -> Self {
        let mut matrix = Self::with_entries(pairs, sizes, &weight);
        matrix.by_weight = Some(WeightedSampler::new(
            matrix.pairs.iter().copied().map(weight),
        ));
        matrix
    }

    fn with_entries(
        mut pairs: Vec<[u32; 2]>,
        sizes: [usize; 2],
        weight: impl Fn([u32; 2]) -> f64,
    ) -> Self {
        pairs.sort_unstable();
        // Growing the lists would touch twice as much memory, which dominates the time at the paper's size.
        let mut lengths = sizes.map(|size| vec![0; size]);
        for equal in pairs.chunk_by(|one, other| one == other) {
            lengths[ROWS][equal[0][ROWS] as usize] += 1;
            lengths[COLUMNS][equal[0][COLUMNS] as usize] += 1;
        }
        let mut partners: [Vec<_>; 2] =
            lengths.map(|side| side.into_iter().map(Vec::with_capacity).collect());
        for equal in pairs.chunk_by(|one, other| one == other) {
            let [row, column] = equal[0];
            let entry = (equal.len() as f64 * weight(equal[0])) as f32;
            partners[ROWS][row as usize].push((column, entry));
            partners[COLUMNS][column as usize].push((row, entry));
        }
        Self {
            sides: partners.map(Side::new),
            pairs,
            by_weight: None,
        }
    }

    /// Draws an index of `pairs`, so that each pair's probability is proportional to κ.
    pub fn draw_index(&self, rng: &mut impl Rng) -> usize {
        match &self.by_weight {
            Some(sampler) => sampler.draw(rng) as usize,
            None => uniform_below(rng, self.pairs.len() as u32) as usize,
        }
    }
}

// ── Similarity ───────────────────────────────────────────────────────────────────────────────────

/// The co-occurrence counts of each entity on one side with each entity on the other.
#[derive(Clone, Debug)]
pub struct Counts {
    partners: usize,
    values: Vec<u32>,
}

impl Counts {
    /// Counts `pairs` for the given side.
    pub fn new(side: usize, sizes: [usize; 2], pairs: impl IntoIterator<Item = [u32; 2]>) -> Self {
        let partners = sizes[1 - side];
        let mut values = vec![0; sizes[side] * partners];
        for pair in pairs {
            values[pair[side] as usize * partners + pair[1 - side] as usize] += 1;
        }
        Self { partners, values }
    }

    /// Returns Σ min and Σ max of two entities' counts. Their ratio is the weighted Jaccard
    /// similarity J.
    pub fn overlap(&self, entities: [usize; 2]) -> [f64; 2] {
        let [one, other] = entities.map(|entity| {
            let first = entity * self.partners;
            &self.values[first..first + self.partners]
        });

        let sums = vectorised_call(
            #[inline(always)]
            || {
                let mut sums = [0; 2];
                for (x, y) in one.iter().zip(other) {
                    sums[0] += *x.min(y);
                    sums[1] += *x.max(y);
                }
                sums
            },
        );
        sums.map(f64::from)
    }
}

// ── Generated data ───────────────────────────────────────────────────────────────────────────────

/// Synthetic associations with classes of similar entities.
#[derive(Clone, Debug)]
pub struct Instance {
    /// The square matrix κ.
    pub associations: Associations,
    /// The class of every row and of every column.
    pub classes: [Vec<usize>; 2],
}

/// Assigns `entities` entities to equally large classes of consecutive indices.
fn consecutive(entities: usize, classes: usize) -> Vec<usize> {
    let size = entities / classes;
    (0..entities).map(|index| index / size).collect()
}

impl Instance {
    /// Draws the paper's stochastic blocks (Section 6.1), with `entities · degree` interactions. Each has a uniform
    /// row, and a column inside its block with probability 0.7, and otherwise outside it.
    pub fn stochastic_blocks(
        entities: usize,
        classes: usize,
        degree: usize,
        rng: &mut impl Rng,
    ) -> Self {
        let (count, size) = (entities as u32, (entities / classes) as u32);
        let mut draws = vec![0; entities];
        for _ in 0..entities * degree {
            draws[uniform_below(rng, count) as usize] += 1;
        }

        // Sorting row by row is several times faster than sorting all pairs.
        let mut pairs = Vec::with_capacity(entities * degree);
        let mut columns = Vec::new();
        for (row, draws) in (0..).zip(draws) {
            let first = row / size * size;
            columns.clear();
            columns.extend((0..draws).map(|_| {
                let (offset, range) = if unit(rng) < 0.7 {
                    (0, size)
                } else {
                    (size, count - size)
                };
                (first + offset + uniform_below(rng, range)) % count
            }));
            columns.sort_unstable();
            pairs.extend(columns.iter().map(|column| [row, *column]));
        }

        Self {
            associations: Associations::new(pairs, [entities; 2]),
            classes: [(); 2].map(|()| consecutive(entities, classes)),
        }
    }

    /// Draws our own block data. Each row draws `degree` columns, from its own class with probability 0.9
    /// and otherwise from all.
    pub fn blocks(entities: usize, classes: usize, degree: usize, rng: &mut impl Rng) -> Self {
        let class = consecutive(entities, classes);
        let size = (entities / classes) as u32;

        let mut pairs = Vec::with_capacity(entities * degree);
        for (row, class) in (0..).zip(&class) {
            for _ in 0..degree {
                let column = if unit(rng) < 0.9 {
                    *class as u32 * size + uniform_below(rng, size)
                } else {
                    uniform_below(rng, entities as u32)
                };
                pairs.push([row, column]);
            }
        }

        Self {
            associations: Associations::new(pairs, [entities; 2]),
            classes: [class.clone(), class],
        }
    }

    /// Draws ratings by users with mixed tastes. Each user draws `degree` times a topic by taste
    /// and then an item of that topic by popularity. κ is 1 for every item drawn, and a user's
    /// class is their favourite topic.
    pub fn ratings(entities: usize, topics: usize, degree: usize, rng: &mut impl Rng) -> Self {
        let size = entities / topics;
        let popularity = WeightedSampler::new((1..=size).map(|rank| 1.0 / rank as f64));

        let mut pairs = Vec::new();
        let mut favourites = Vec::new();
        for row in 0..entities as u32 {
            let tastes = tastes(topics, rng);
            favourites.push(favourite_topic(&tastes));

            let topic = WeightedSampler::new(tastes);
            let mut drawn: Vec<[u32; 2]> = (0..degree)
                .map(|_| [row, topic.draw(rng) * size as u32 + popularity.draw(rng)])
                .collect();
            drawn.sort_unstable();
            drawn.dedup();
            pairs.append(&mut drawn);
        }

        Self {
            associations: Associations::new(pairs, [entities; 2]),
            classes: [favourites, consecutive(entities, topics)],
        }
    }
}

/// Returns the index of the strongest taste, or the first such index in a tie.
fn favourite_topic(tastes: &[f64]) -> usize {
    let mut favourite = 0;
    for (topic, taste) in tastes.iter().enumerate() {
        if *taste > tastes[favourite] {
            favourite = topic;
        }
    }
    favourite
}

/// Draws an unnormalised Dirichlet(0.1, …, 0.1) sample: uniform samples raised to the exponent
/// 1/0.1, conditioned on their sum being at most 1 (Jöhnk 1964).
pub fn tastes(topics: usize, rng: &mut impl Rng) -> Vec<f64> {
    loop {
        let tastes: Vec<f64> = (0..topics).map(|_| pow(unit(rng), 10.0)).collect();
        let sum: f64 = tastes.iter().sum();
        if sum > 0.0 && sum <= 1.0 {
            return tastes;
        }
    }
}
