//! Counts κ of pairs of a row and a column, and how alike two rows or two columns are.

use harness_numerics::kernels::vectorised_call;
use harness_numerics::random::{below, unit};
use libm::pow;
use rand::Rng;

use crate::weighted::Weighted;

/// The place of the rows in arrays that have something for each side.
pub const ROWS: usize = 0;
/// The place of the columns.
pub const COLUMNS: usize = 1;

/// The matrix κ.
#[derive(Clone, Debug)]
pub struct Associations {
    /// Every pair of a row and a column `κ_ij` times, in order.
    pub pairs: Vec<[u32; 2]>,
    /// The rows and the columns.
    pub sides: [Side; 2],
}

/// All rows, or all columns.
#[derive(Clone, Debug)]
pub struct Side {
    /// For each entity those of the other side with κ > 0, and κ.
    pub partners: Vec<Vec<(u32, f64)>>,
    /// The largest κ of each entity.
    pub largest: Vec<f64>,
    /// Draws entities in proportion to it.
    pub by_largest: Weighted,
    /// Draws negative samples: in proportion to the sum of κ to the power ¾.
    pub negatives: Weighted,
}

impl Side {
    fn new(partners: Vec<Vec<(u32, f64)>>) -> Self {
        let counts = |entity: &Vec<(u32, f64)>| entity.iter().map(|(_, count)| *count).collect();
        let counts: Vec<Vec<f64>> = partners.iter().map(counts).collect();
        let largest = counts
            .iter()
            .map(|of| of.iter().copied().fold(0.0, f64::max));
        let largest: Vec<f64> = largest.collect();
        let sums = counts.iter().map(|of| of.iter().sum::<f64>());
        Self {
            by_largest: Weighted::new(largest.iter().copied()),
            negatives: Weighted::new(sums.map(|sum| pow(sum, 0.75))),
            partners,
            largest,
        }
    }
}

impl Associations {
    /// From pairs, each as often as it was seen, for so many rows and columns.
    pub fn new(mut pairs: Vec<[u32; 2]>, sizes: [usize; 2]) -> Self {
        pairs.sort_unstable();
        let mut partners = sizes.map(|size| vec![Vec::new(); size]);
        for equal in pairs.chunk_by(|one, other| one == other) {
            let [row, column] = equal[0];
            partners[ROWS][row as usize].push((column, equal.len() as f64));
            partners[COLUMNS][column as usize].push((row, equal.len() as f64));
        }
        Self {
            sides: partners.map(Side::new),
            pairs,
        }
    }
}

// ── Similarity ───────────────────────────────────────────────────────────────────────────────────

/// How often each entity of a side was seen with each of the other.
#[derive(Clone, Debug)]
pub struct Counts {
    partners: usize,
    values: Vec<u32>,
}

impl Counts {
    /// Counts pairs for the rows or the columns.
    pub fn new(side: usize, sizes: [usize; 2], pairs: impl IntoIterator<Item = [u32; 2]>) -> Self {
        let partners = sizes[1 - side];
        let mut values = vec![0; sizes[side] * partners];
        for pair in pairs {
            values[pair[side] as usize * partners + pair[1 - side] as usize] += 1;
        }
        Self { partners, values }
    }

    /// Σ min and Σ max over the partners of two entities. Their ratio is the weighted Jaccard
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

/// Associations with classes that are alike.
#[derive(Clone, Debug)]
pub struct Instance {
    /// κ, with as many columns as rows.
    pub associations: Associations,
    /// The class of every row and of every column.
    pub classes: [Vec<usize>; 2],
}

/// `entities` places, of which each class has as many that follow each other.
fn consecutive(entities: usize, classes: usize) -> Vec<usize> {
    let size = entities / classes;
    (0..entities).map(|place| place / size).collect()
}

impl Instance {
    /// Every row draws `degree` columns: nine of ten from its own class, the others from all.
    pub fn blocks(entities: usize, classes: usize, degree: usize, rng: &mut impl Rng) -> Self {
        let class = consecutive(entities, classes);
        let size = (entities / classes) as u32;
        let mut pairs = Vec::with_capacity(entities * degree);
        for (row, class) in (0..).zip(&class) {
            for _ in 0..degree {
                let column = if unit(rng) < 0.9 {
                    *class as u32 * size + below(rng, size)
                } else {
                    below(rng, entities as u32)
                };
                pairs.push([row, column]);
            }
        }
        Self {
            associations: Associations::new(pairs, [entities; 2]),
            classes: [class.clone(), class],
        }
    }

    /// Users with mixed tastes choose items: each draws `degree` times a topic by taste, then a
    /// column of it by popularity, and κ is 1 for what was drawn. The class of a user is the
    /// favourite topic.
    pub fn ratings(entities: usize, topics: usize, degree: usize, rng: &mut impl Rng) -> Self {
        let size = entities / topics;
        let popularity = Weighted::new((1..=size).map(|rank| 1.0 / rank as f64));
        let (mut pairs, mut favourites) = (Vec::new(), Vec::new());
        for row in 0..entities as u32 {
            let tastes = tastes(topics, rng);
            let larger = |one: usize, other| {
                if tastes[other] > tastes[one] {
                    other
                } else {
                    one
                }
            };
            favourites.push((0..topics).fold(0, larger));
            let topic = Weighted::new(tastes);
            let draw = |_| [row, topic.draw(rng) * size as u32 + popularity.draw(rng)];
            let mut drawn: Vec<[u32; 2]> = (0..degree).map(draw).collect();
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

/// Dirichlet(0.1, …, 0.1), up to a factor: powers 1/0.1 of uniform numbers, given that their sum is
/// at most 1 (Jöhnk 1964).
pub fn tastes(topics: usize, rng: &mut impl Rng) -> Vec<f64> {
    loop {
        let tastes: Vec<f64> = (0..topics).map(|_| pow(unit(rng), 10.0)).collect();
        let sum: f64 = tastes.iter().sum();
        if sum > 0.0 && sum <= 1.0 {
            return tastes;
        }
    }
}
