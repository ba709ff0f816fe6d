//! Sampling of terms in blocks.

use std::iter::repeat_n;

use harness_numerics::random::uniform_below;
use rand::Rng;
use rand_chacha::ChaCha8Rng;

use super::Terms;
use crate::problems::logistic::GroupedRows;

/// The number of samples that are drawn together.
pub(super) const DRAWS: usize = 64;

/// [`Terms`] with at most 256 distinct features and labels, as in a photograph. A data point then takes
/// two bytes, which keeps sampling in the cache.
#[derive(Debug)]
pub(crate) struct Compressed {
    /// For each data point, its row in `features` and its index in `labels`.
    points: Vec<[u8; 2]>,
    features: Vec<f64>,
    labels: Box<[f64; 256]>,
}

impl Compressed {
    /// Compresses the terms in which row k occurs `copies[k]` times in succession. Returns `None`
    /// if the features or the labels have too many values.
    pub(crate) fn new(rows: GroupedRows, copies: &[u32]) -> Option<Self> {
        let mut points = Vec::with_capacity(copies.iter().sum::<u32>() as usize);
        let mut labels = Box::new([f64::NAN; 256]);
        let mut terms = rows.labels.iter().zip(copies);
        for (row, length) in rows.lengths.iter().enumerate() {
            let row = u8::try_from(row).ok()?;
            for (label, copies) in terms.by_ref().take(*length as usize) {
                let level = (255.0 * label + 0.5) as u8;
                let stored = &mut labels[usize::from(level)];
                if !stored.is_nan() && stored.to_bits() != label.to_bits() {
                    return None;
                }
                *stored = *label;
                points.extend(repeat_n([row, level], *copies as usize));
            }
        }

        Some(Self {
            points,
            features: rows.features,
            labels,
        })
    }

    /// Returns the size on the heap.
    pub(crate) fn bytes(&self) -> usize {
        2 * self.points.len() + 8 * (self.features.len() + self.labels.len())
    }
}

/// Up to [`DRAWS`] sampled terms.
#[derive(Clone, Debug)]
pub(super) struct Draws {
    /// The index of each term's features.
    pub(super) rows: [u32; DRAWS],
    pub(super) labels: [f64; DRAWS],
}

impl Default for Draws {
    fn default() -> Self {
        Self {
            rows: [0; DRAWS],
            labels: [0.0; DRAWS],
        }
    }
}

/// The terms from which a method samples. Both forms give the same samples.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Source<'a> {
    Plain(&'a Terms),
    Compressed(&'a Compressed),
}

impl<'a> Source<'a> {
    /// Returns the row-major features that [`Draws::rows`] index.
    pub(super) fn features(self) -> &'a [f64] {
        match self {
            Self::Plain(terms) => &terms.rows.features,
            Self::Compressed(terms) => &terms.features,
        }
    }

    /// Samples `count` terms. Short loops over many samples overlap the cache misses.
    #[inline(always)]
    pub(super) fn draw_block(self, rng: &mut ChaCha8Rng, count: usize, draws: &mut Draws) {
        let indices = &mut draws.rows[..count];
        match self {
            Self::Plain(terms) => {
                let order = &terms.order[..];
                let labels = &terms.rows.labels[..];
                fill_uniform_below(rng, order.len() as u32, indices);
                for index in &mut *indices {
                    *index = order[*index as usize];
                }
                for (label, index) in draws.labels.iter_mut().zip(&*indices) {
                    *label = labels[*index as usize];
                }
            }
            Self::Compressed(terms) => {
                let points = &terms.points[..];
                let labels = &*terms.labels;
                fill_uniform_below(rng, points.len() as u32, indices);
                for index in &mut *indices {
                    *index = u32::from(u16::from_le_bytes(points[*index as usize]));
                }
                for (label, index) in draws.labels.iter_mut().zip(indices) {
                    let [row, level, ..] = index.to_le_bytes();
                    *index = u32::from(row);
                    *label = labels[usize::from(level)];
                }
            }
        }
    }
}

/// Writes up to [`DRAWS`] successive results of [`uniform_below`]. Rejections are rare, so one
/// vectorised pass usually suffices.
#[inline(always)]
fn fill_uniform_below(rng: &mut ChaCha8Rng, bound: u32, out: &mut [u32]) {
    let words = &mut [[0; 4]; DRAWS][..out.len()];
    rng.fill_bytes(words.as_flattened_mut());
    let product = |word: &[u8; 4]| u64::from(u32::from_le_bytes(*word)) * u64::from(bound);
    // A product whose lower half is below this limit must be rejected.
    let biased = bound.wrapping_neg() % bound;

    let mut lowest = u32::MAX;
    for (out, word) in out.iter_mut().zip(&*words) {
        *out = (product(word) >> 32) as u32;
        lowest = lowest.min(product(word) as u32);
    }

    if lowest < biased {
        let mut accepted = words.iter().map(product).filter(|x| *x as u32 >= biased);
        out.fill_with(|| match accepted.next() {
            Some(product) => (product >> 32) as u32,
            None => uniform_below(rng, bound),
        });
    }
}

impl Terms {
    /// Samples `count` terms and writes the indices of their rows to `rows`.
    pub(super) fn draw(&self, rng: &mut ChaCha8Rng, count: u64, rows: &mut Vec<u32>) {
        rows.resize(count as usize, 0);
        for block in rows.chunks_mut(DRAWS) {
            fill_uniform_below(rng, self.order.len() as u32, block);
        }
        for row in &mut *rows {
            *row = self.order[*row as usize];
        }
    }

    /// Returns the features of one row. `width` is their number, which the caller may know as a constant.
    #[inline(always)]
    pub(super) fn features(&self, row: u32, width: usize) -> &[f64] {
        &self.rows.features[row as usize * width..][..width]
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;

    #[test]
    fn blocks_equal_single_draws() {
        // The last bound rejects half of all words.
        for bound in [1, 256, 273_280, 100_000_000, (1 << 31) + 1] {
            let [mut blocks, mut single] = [1, 1].map(ChaCha8Rng::seed_from_u64);
            for count in 0..=DRAWS {
                let mut found = vec![0; count];
                fill_uniform_below(&mut blocks, bound, &mut found);
                let expected = (0..count).map(|_| uniform_below(&mut single, bound));
                assert_eq!(found, expected.collect::<Vec<_>>(), "{count} below {bound}");
            }
        }
    }
}
