//! Sampling of terms in blocks.

use std::iter::repeat_n;

use harness_numerics::random::uniform_below;
use rand_chacha::ChaCha8Rng;

use super::{Terms, with_width};
use crate::problems::logistic::{Rows, run_length_encoded};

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
    /// if few features repeat, or if they or the labels have too many values.
    pub(crate) fn new(rows: &Rows, copies: &[u32]) -> Option<Self> {
        let (features, lengths) = run_length_encoded(&rows.features, rows.width)?;
        let mut points = Vec::with_capacity(copies.iter().sum::<u32>() as usize);
        let mut labels = Box::new([f64::NAN; 256]);
        let mut terms = rows.labels.iter().zip(copies);
        for (row, length) in lengths.iter().enumerate() {
            let row = u8::try_from(row).ok()?;
            for (label, copies) in terms.by_ref().take(*length as usize) {
                let level = (255.0 * label + 0.5) as u8;
                let stored = &mut labels[usize::from(level)];
                (stored.is_nan() || stored.to_bits() == label.to_bits()).then_some(())?;
                *stored = *label;
                points.extend(repeat_n([row, level], *copies as usize));
            }
        }
        Some(Self {
            points,
            features,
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

impl Terms {
    /// Returns the row-major features that [`Draws::rows`] index.
    pub(super) fn features<'a>(&'a self, compressed: Option<&'a Compressed>) -> &'a [f64] {
        compressed.map_or(&self.rows.features, |terms| &terms.features)
    }

    /// Samples `count` terms. Short loops over many samples overlap the cache misses.
    #[inline(always)]
    pub(super) fn draw_block(
        &self,
        compressed: Option<&Compressed>,
        rng: &mut ChaCha8Rng,
        count: usize,
        draws: &mut Draws,
    ) {
        let (order, labels) = (&self.order[..], &self.rows.labels[..]);
        let indices = &mut draws.rows[..count];
        for index in &mut *indices {
            *index = uniform_below(rng, order.len() as u32);
        }
        if let Some(compressed) = compressed {
            let (points, labels) = (&compressed.points[..], &*compressed.labels);
            for (label, index) in draws.labels.iter_mut().zip(indices) {
                let [row, level] = points[*index as usize];
                (*index, *label) = (u32::from(row), labels[usize::from(level)]);
            }
            return;
        }
        for index in &mut *indices {
            *index = order[*index as usize];
        }
        for (label, index) in draws.labels.iter_mut().zip(&*indices) {
            *label = labels[*index as usize];
        }
    }

    /// Samples `count` terms and writes the features and label of each to `samples`.
    pub(super) fn draw(&self, rng: &mut ChaCha8Rng, count: u64, samples: &mut Vec<f64>) {
        samples.resize(count as usize * (self.rows.width + 1), 0.0);
        let (features, mut draws) = (self.features(None), Draws::default());
        with_width(
            self.rows.width,
            #[inline(always)]
            |width| {
                for block in samples.chunks_mut(DRAWS * (width + 1)) {
                    self.draw_block(None, rng, block.len() / (width + 1), &mut draws);
                    let terms = draws.rows.iter().zip(&draws.labels);
                    for (sample, (row, label)) in block.chunks_exact_mut(width + 1).zip(terms) {
                        sample[..width]
                            .copy_from_slice(&features[*row as usize * width..][..width]);
                        sample[width] = *label;
                    }
                }
            },
        );
    }
}
