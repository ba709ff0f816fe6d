//! Exact selection of the K entries of largest magnitude.

use harness_numerics::kernels::{Code, vectorised, vectorised_call};

/// The mask that clears the sign bit. The remaining bits order by magnitude, with infinity and NaN
/// last.
const MAGNITUDE: u64 = u64::MAX >> 1;
/// The minimum length for estimating a threshold from a sample.
const SHORT: usize = 4096;
const SAMPLE: usize = 1024;
/// The number of entries per word of the bit mask.
const WORD: usize = 64;
/// Up to this value of K · n, K linear passes are cheaper than thresholding and partitioning.
const FEW: usize = 400;

/// A selector of the K entries of largest magnitude. Ties go to the lowest index.
///
/// The order is total (magnitudes by `f64::total_cmp`, then indices), so the result is unique. The
/// threshold cached from the previous call speeds up the next one but cannot change its result.
#[derive(Clone, Debug, Default)]
pub struct Selector {
    threshold: u64,
    /// One bit per entry: whether its magnitude reaches the current threshold.
    reached: Vec<u64>,
    /// The indices of those entries in increasing order; `keys` holds their magnitudes.
    candidates: Vec<u32>,
    keys: Vec<u64>,
    ranked: Vec<u64>,
    sample: Vec<u64>,
    /// The magnitudes of a short vector, with −1 for entries that are already selected.
    remaining: Vec<i64>,
}

impl Selector {
    /// Creates a selector without a cached threshold.
    pub fn new() -> Self {
        Self::default()
    }

    /// Writes the indices of the `kept` largest entries to `chosen`, in increasing order. Takes
    /// O(n) time on average.
    pub fn select(&mut self, values: &[f64], kept: usize, chosen: &mut Vec<u32>) {
        chosen.clear();
        if kept >= values.len() {
            chosen.extend(0..values.len() as u32);
            return;
        }
        if kept == 0 {
            return;
        }
        if kept * values.len() <= FEW {
            return self.select_one_by_one(values, kept, chosen);
        }
        self.mark_candidates(values, kept);
        self.collect_candidates(values);
        let are_many = self.candidates.len() > 4 * kept + 8;
        self.ranked.clear();
        self.ranked.extend_from_slice(&self.keys);
        let position = self.ranked.len() - kept;
        let (_, smallest, above) = self.ranked.select_nth_unstable(position);
        let smallest = *smallest;
        let larger = above.iter().filter(|key| **key > smallest).count();
        // Candidates are in index order, so the result is sorted and ties go to the lowest index.
        let mut ties = kept - larger;
        // One spare slot lets the loop write every candidate unconditionally, which avoids an
        // unpredictable branch.
        chosen.resize(kept + 1, 0);
        let mut count = 0;
        for (key, index) in self.keys.iter().zip(&self.candidates) {
            let tied = *key == smallest && ties > 0;
            chosen[count] = *index;
            count += usize::from(*key > smallest || tied);
            ties -= usize::from(tied);
        }
        chosen.truncate(kept);
        if are_many || self.threshold == 0 {
            self.threshold = magnitude(0.7 * f64::from_bits(smallest));
        }
    }

    /// Selects by removing the first maximum `kept` times.
    fn select_one_by_one(&mut self, values: &[f64], kept: usize, chosen: &mut Vec<u32>) {
        self.remaining.resize(values.len(), 0);
        vectorised_call(
            #[inline(always)]
            || {
                for (key, value) in self.remaining.iter_mut().zip(values) {
                    *key = magnitude(*value) as i64;
                }
                for _ in 0..kept {
                    let largest = self.remaining.iter().fold(0, |max, key| max.max(*key));
                    let mut first = u32::MAX;
                    for (index, key) in self.remaining.iter().enumerate() {
                        first = first.min(if *key == largest {
                            index as u32
                        } else {
                            u32::MAX
                        });
                    }
                    self.remaining[first as usize] = -1;
                    chosen.push(first);
                }
            },
        );
        chosen.sort_unstable();
    }

    /// Marks at least `kept` entries, including the `kept` largest.
    fn mark_candidates(&mut self, values: &[f64], kept: usize) {
        for _ in 0..8 {
            if self.threshold > 0 && mark(values, self.threshold, &mut self.reached) >= kept {
                return;
            }
            self.threshold = magnitude(0.7 * f64::from_bits(self.threshold));
        }
        self.threshold = 0;
        if values.len() >= SHORT
            && let Some(threshold) = self.sampled_threshold(values, kept)
            && mark(values, threshold, &mut self.reached) >= kept
        {
            return;
        }
        mark(values, 0, &mut self.reached);
    }

    /// Collects the indices and magnitudes of the marked entries.
    fn collect_candidates(&mut self, values: &[f64]) {
        self.candidates.clear();
        for (position, word) in self.reached.iter().enumerate() {
            let mut word = *word;
            while word != 0 {
                let index = position * WORD + word.trailing_zeros() as usize;
                self.candidates.push(index as u32);
                word &= word - 1;
            }
        }
        self.keys.clear();
        let keys = self.candidates.iter();
        self.keys
            .extend(keys.map(|index| magnitude(values[*index as usize])));
    }

    /// Estimates from a sample a threshold that slightly more than `kept` entries reach.
    fn sampled_threshold(&mut self, values: &[f64], kept: usize) -> Option<u64> {
        let stride = values.len() / SAMPLE;
        self.sample.clear();
        let sampled = values.iter().step_by(stride);
        self.sample.extend(sampled.map(|value| magnitude(*value)));
        let count = self.sample.len();
        let expected = kept * count / values.len();
        let position = expected + expected / 4 + 8;
        if position >= count {
            return None;
        }
        let (.., key, _) = self.sample.select_nth_unstable(count - 1 - position);
        Some(*key)
    }
}

fn magnitude(value: f64) -> u64 {
    value.to_bits() & MAGNITUDE
}

/// Marks the entries whose magnitude is at least `threshold`, and returns their number.
fn mark(values: &[f64], threshold: u64, reached: &mut Vec<u64>) -> usize {
    struct Mark<'a>(&'a [f64], i64, &'a mut [u64]);
    impl Code for Mark<'_> {
        type Output = usize;
        #[expect(
            clippy::inline_always,
            reason = "must be inlined into code that is compiled for wider vectors"
        )]
        #[inline(always)]
        fn call(self) -> usize {
            let Self(values, threshold, reached) = self;
            let (blocks, rest) = values.as_chunks::<WORD>();
            let (words, last) = reached.split_at_mut(blocks.len());
            let mut count = 0;
            for (word, block) in words.iter_mut().zip(blocks) {
                let mut bits = 0;
                for (lane, value) in block.iter().enumerate() {
                    bits |= reaches(*value, threshold) << lane;
                }
                *word = bits;
                count += bits.count_ones() as usize;
            }
            if let Some(word) = last.first_mut() {
                *word = 0;
                for (lane, value) in rest.iter().enumerate() {
                    *word |= reaches(*value, threshold) << lane;
                }
                count += word.count_ones() as usize;
            }
            count
        }
    }
    reached.resize(values.len().div_ceil(WORD), 0);
    vectorised(Mark(values, threshold as i64, reached))
}

/// Returns 1 if the magnitude reaches the threshold, else 0. Without the sign bit, keys can be
/// compared as signed integers, which vectorises.
#[expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]
#[inline(always)]
fn reaches(value: f64, threshold: i64) -> u64 {
    u64::from(magnitude(value) as i64 >= threshold)
}
