//! Embeddings, and our simplified trainer, which has no minibatches and no biases.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into a loop that is compiled for wider vectors"
)]

use harness_numerics::kernels::vectorised_call;
use harness_numerics::normal::normal_vector;
use harness_numerics::real::tanh_single;
use rand::Rng;

use crate::arrangements::Example;
use crate::associations::Associations;

/// Embeddings are zero-padded to a multiple of this length, so that loops have no remainder.
const LANES: usize = 8;

/// The number of negative samples per update.
pub const NEGATIVES: usize = 5;

/// An example with its negative samples.
#[derive(Clone, Copy, Debug)]
pub struct Update {
    /// The side of the updated entity.
    pub focus: usize,
    /// The entity whose embedding is updated.
    pub entity: u32,
    /// The partner followed by the negative samples, all from the other side.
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
    /// The length of each embedding, including the zero padding.
    pub width: usize,
    /// The concatenated embeddings of each side.
    pub sides: [Vec<f32>; 2],
}

impl Embeddings {
    /// Creates the embeddings from each side's coordinates, `dimension` per entity.
    pub fn new(dimension: usize, sides: [Vec<f64>; 2]) -> Self {
        let width = dimension.next_multiple_of(LANES);
        Self {
            width,
            sides: sides.map(|side| pad(&side, dimension, width)),
        }
    }

    /// Draws coordinates from N(0, 1/dimension).
    pub fn random(sizes: [usize; 2], dimension: usize, rng: &mut impl Rng) -> Self {
        let deviation = 1.0 / (dimension as f64).sqrt();
        let sides = sizes.map(|size| normal_vector(rng, deviation, size * dimension));
        Self::new(dimension, sides)
    }

    /// Returns the embedding of one entity.
    #[inline]
    pub fn vector(&self, side: usize, entity: u32) -> &[f32] {
        &self.sides[side][entity as usize * self.width..][..self.width]
    }

    /// Applies the updates in order. If `both_sided` is true, also updates the partners and
    /// negative samples.
    pub fn learn(&mut self, updates: &[Update], rate: f32, both_sided: bool) {
        let width = self.width;
        let [rows, columns] = &mut self.sides;
        let mut old = vec![0.0; width];

        vectorised_call(
            #[inline(always)]
            || {
                for update in updates {
                    let (focus_side, others) = if update.focus == 0 {
                        (&mut *rows, &mut *columns)
                    } else {
                        (&mut *columns, &mut *rows)
                    };
                    let start = update.entity as usize * width;
                    let entity = &mut focus_side[start..start + width];

                    if both_sided {
                        old.copy_from_slice(entity);
                    }
                    let weights = step(entity, others, &update.others, rate);
                    if both_sided {
                        for (weight, index) in weights.iter().zip(&update.others) {
                            let start = *index as usize * width;
                            axpy(*weight, &old, &mut others[start..start + width]);
                        }
                    }
                }
            },
        );
    }

    /// Returns the mean cosine within classes minus the mean cosine between classes, averaged over
    /// rows and columns.
    pub fn quality(&self, classes: &[Vec<usize>; 2]) -> f64 {
        let sides = self.sides.iter().zip(classes);
        0.5 * sides
            .map(|(side, side_classes)| contrast(side, self.width, side_classes))
            .sum::<f64>()
    }
}

/// Rounds concatenated embeddings to `f32`, and zero-pads each from `dimension` to `width` entries.
fn pad(side: &[f64], dimension: usize, width: usize) -> Vec<f32> {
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
}

/// Takes a gradient step in a on −ln σ(a·b) − Σ ln σ(−a·n), for the partner b and the negative
/// samples n. Returns the weights with which b and each n were added to a, which are also the
/// weights for adding a to them.
#[inline(always)]
fn step(a: &mut [f32], others: &[f32], indices: &[u32; 1 + NEGATIVES], rate: f32) -> [f32; LANES] {
    let vectors = indices.map(
        #[inline(always)]
        |index| &others[index as usize * a.len()..][..a.len()],
    );

    // Padded to a full SIMD vector. The last two entries are unused.
    let mut weights = [0.0; LANES];
    for (weight, vector) in weights.iter_mut().zip(&vectors) {
        *weight = dot(a, vector);
    }
    for weight in &mut weights {
        // −η σ(x), since σ(x) = ½ + ½ tanh(x/2).
        *weight = -0.5 * rate * (1.0 + tanh_single(0.5 * *weight));
    }
    weights[0] += rate;

    for (weight, vector) in weights.iter().zip(&vectors) {
        axpy(*weight, vector, a);
    }
    weights
}

/// Returns x·y with a fixed summation order.
#[inline(always)]
pub(crate) fn dot(x: &[f32], y: &[f32]) -> f32 {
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

/// Computes y ← y + a x.
#[inline(always)]
pub(crate) fn axpy(a: f32, x: &[f32], y: &mut [f32]) {
    for (x, y) in x
        .as_chunks::<LANES>()
        .0
        .iter()
        .zip(y.as_chunks_mut::<LANES>().0)
    {
        // The compiler cannot tell that x and y are disjoint, and vectorises only if both are read first.
        let (x, old) = (*x, *y);
        *y = std::array::from_fn(|lane| old[lane] + a * x[lane]);
    }
}

/// Returns the quality of one side from the per-class sums of unit vectors. |Σu|² is the sum of the
/// cosines over all ordered pairs, including each entity with itself.
fn contrast(vectors: &[f32], width: usize, classes: &[usize]) -> f64 {
    let count = classes.iter().max().map_or(0, |last| last + 1);
    let mut sums = vec![0.0; count * width];
    let mut sizes = vec![0.0; count];
    vectorised_call(
        #[inline(always)]
        || {
            for (vector, class) in vectors.chunks_exact(width).zip(classes) {
                let sum = &mut sums[class * width..][..width];
                axpy(1.0 / dot(vector, vector).sqrt(), vector, sum);
                sizes[*class] += 1.0;
            }
        },
    );

    let mut total = vec![0.0; width];
    let mut within = 0.0;
    for sum in sums.chunks_exact(width) {
        axpy(1.0, sum, &mut total);
        within += f64::from(dot(sum, sum));
    }
    let all = f64::from(dot(&total, &total));

    let entities = classes.len() as f64;
    let pairs_within: f64 = sizes.iter().map(|size| size * size).sum();
    (within - entities) / (pairs_within - entities)
        - (all - within) / (entities * entities - pairs_within)
}
