//! Embeddings trained with the logistic loss and negative samples.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into a loop that is compiled for wider vectors"
)]

use harness_numerics::kernels::vectorised_call;
use harness_numerics::normal::paired;
use harness_numerics::real::tanh_single;
use rand::Rng;

use crate::arrangements::Example;
use crate::associations::Associations;

/// Coordinates are padded with zeros to a multiple of this, so that loops have no rest.
const LANES: usize = 8;

/// Negative samples of each update.
pub const NEGATIVES: usize = 5;

/// An example with its negative samples.
#[derive(Clone, Copy, Debug)]
pub struct Update {
    /// The side of the entity.
    pub focus: usize,
    /// Whose embedding is updated.
    pub entity: u32,
    /// The partner, then the negative samples, all of the other side.
    pub others: [u32; 1 + NEGATIVES],
}

impl Update {
    /// Draws the negative samples of an example.
    #[inline]
    pub fn new(example: Example, associations: &Associations, rng: &mut impl Rng) -> Self {
        let Example { focus, pair } = example;
        let negatives = &associations.sides[1 - focus].negatives;
        let mut others = [pair[1 - focus]; 1 + NEGATIVES];
        for other in &mut others[1..] {
            *other = negatives.draw(rng);
        }
        Self {
            focus,
            entity: pair[focus],
            others,
        }
    }
}

/// The embeddings of rows and of columns.
#[derive(Clone, Debug, PartialEq)]
pub struct Embeddings {
    /// Coordinates of each embedding, zeros at the end included.
    pub width: usize,
    /// The embeddings of each side, one after the other.
    pub sides: [Vec<f32>; 2],
}

impl Embeddings {
    /// From the coordinates of each side, so many for each embedding.
    pub fn new(dimension: usize, sides: [Vec<f64>; 2]) -> Self {
        let width = dimension.next_multiple_of(LANES);
        let padded = |side: Vec<f64>| {
            let mut padded = vec![0.0; side.len() / dimension * width];
            for (to, from) in padded
                .chunks_exact_mut(width)
                .zip(side.chunks_exact(dimension))
            {
                for (to, from) in to.iter_mut().zip(from) {
                    *to = *from as f32;
                }
            }
            padded
        };
        Self {
            width,
            sides: sides.map(padded),
        }
    }

    /// Coordinates N(0, 1/dimension).
    pub fn random(sizes: [usize; 2], dimension: usize, rng: &mut impl Rng) -> Self {
        let deviation = 1.0 / (dimension as f64).sqrt();
        let sides = sizes.map(|size| paired(rng, deviation, size * dimension));
        Self::new(dimension, sides)
    }

    /// One update after the other. If `both_sided`, partners and negative samples move, too.
    pub fn learn(&mut self, updates: &[Update], rate: f32, both_sided: bool) {
        let (width, [rows, columns]) = (self.width, &mut self.sides);
        let mut old = vec![0.0; width];
        vectorised_call(
            #[inline(always)]
            || {
                for update in updates {
                    let (own, others) = if update.focus == 0 {
                        (&mut *rows, &mut *columns)
                    } else {
                        (&mut *columns, &mut *rows)
                    };
                    let start = update.entity as usize * width;
                    let entity = &mut own[start..start + width];
                    if both_sided {
                        old.copy_from_slice(entity);
                    }
                    let weights = step(entity, others, &update.others, rate);
                    if both_sided {
                        for (weight, place) in weights.iter().zip(&update.others) {
                            let start = *place as usize * width;
                            add(*weight, &old, &mut others[start..start + width]);
                        }
                    }
                }
            },
        );
    }

    /// The mean cosine over pairs of one class less that over pairs of different classes: the mean
    /// of the rows' and the columns' value.
    pub fn quality(&self, classes: &[Vec<usize>; 2]) -> f64 {
        let sides = self.sides.iter().zip(classes);
        0.5 * sides
            .map(|(side, of)| contrast(side, self.width, of))
            .sum::<f64>()
    }
}

/// A step of a down the gradient of −ln σ(a·b) − Σ ln σ(−a·n). Gives the weights with which b and
/// each n were added, and a must be added to them.
#[inline(always)]
fn step(a: &mut [f32], others: &[f32], places: &[u32; 1 + NEGATIVES], rate: f32) -> [f32; LANES] {
    let vectors = places.map(
        #[inline(always)]
        |place| &others[place as usize * a.len()..][..a.len()],
    );
    // As long as a vector register: the last two are not used.
    let mut weights = [0.0; LANES];
    for (weight, vector) in weights.iter_mut().zip(&vectors) {
        *weight = product(a, vector);
    }
    for weight in &mut weights {
        // −η σ(x), since σ(x) = ½ + ½ tanh(x/2).
        *weight = -0.5 * rate * (1.0 + tanh_single(0.5 * *weight));
    }
    weights[0] += rate;
    for (weight, vector) in weights.iter().zip(&vectors) {
        add(*weight, vector, a);
    }
    weights
}

/// x·y in a fixed order.
#[inline(always)]
fn product(x: &[f32], y: &[f32]) -> f32 {
    let mut sums = [0.0; LANES];
    for (x, y) in x
        .as_chunks::<LANES>()
        .0
        .iter()
        .zip(y.as_chunks::<LANES>().0)
    {
        for (sum, (x, y)) in sums.iter_mut().zip(x.iter().zip(y)) {
            *sum += x * y;
        }
    }
    let [a, b, c, d, e, f, g, h] = sums;
    ((a + e) + (c + g)) + ((b + f) + (d + h))
}

/// y ← y + a x.
#[inline(always)]
fn add(a: f32, x: &[f32], y: &mut [f32]) {
    for (x, y) in x
        .as_chunks::<LANES>()
        .0
        .iter()
        .zip(y.as_chunks_mut::<LANES>().0)
    {
        for (x, y) in x.iter().zip(y) {
            *y += a * x;
        }
    }
}

/// The quality of one side, from the sums of unit vectors of each class: |Σu|² is the sum of the
/// cosines of all ordered pairs, each entity with itself included.
fn contrast(vectors: &[f32], width: usize, classes: &[usize]) -> f64 {
    let count = classes.iter().max().map_or(0, |last| last + 1);
    let (mut sums, mut sizes) = (vec![0.0; count * width], vec![0.0; count]);
    vectorised_call(
        #[inline(always)]
        || {
            for (vector, class) in vectors.chunks_exact(width).zip(classes) {
                let sum = &mut sums[class * width..][..width];
                add(1.0 / product(vector, vector).sqrt(), vector, sum);
                sizes[*class] += 1.0;
            }
        },
    );
    let mut total = vec![0.0; width];
    let mut within = 0.0;
    for sum in sums.chunks_exact(width) {
        add(1.0, sum, &mut total);
        within += f64::from(product(sum, sum));
    }
    let all = f64::from(product(&total, &total));
    let entities = classes.len() as f64;
    let pairs_within: f64 = sizes.iter().map(|size| size * size).sum();
    (within - entities) / (pairs_within - entities)
        - (all - within) / (entities * entities - pairs_within)
}
