//! Exact selection of the K entries of largest magnitude.

use std::array::from_fn;

use harness_numerics::kernels::{vectorised_call, widest_call};
use harness_numerics::real::Real;

/// The mask that clears the sign bit. The remaining bits order by magnitude, with infinity and NaN
/// last.
const MAGNITUDE_MASK: u64 = u64::MAX >> 1;
/// The minimum length for estimating a threshold from a sample.
const MIN_SAMPLING_LENGTH: usize = 4096;
const SAMPLE_SIZE: usize = 1024;
/// The number of entries per word of the bit mask.
const WORD_BITS: usize = 64;
/// Up to this value of K · n, K linear passes are cheaper than thresholding and partitioning.
const LINEAR_SCAN_LIMIT: usize = 400;
/// Up to this K, the maxima of blocks bound the threshold, if there are enough blocks.
const BLOCK_MAXIMA_LIMIT: usize = 24;
/// Up to this K, the block maxima alone give few enough candidates.
const FEW_ENTRIES: usize = 8;
/// The largest relative gap between the previous cutoff and the next threshold.
const MAX_GAP: f64 = 0.3;
/// The factor by which the gap narrows after a call with surplus candidates.
const NARROWING: f64 = 1.08;
/// The tightness at which the gap is about 0.5 %.
const MAX_TIGHTNESS: f64 = 60.0;
/// The number of thresholds below the previous cutoff that are tried before sampling.
const MAX_ATTEMPTS: usize = 12;

/// A selector of the K entries of largest magnitude. Ties go to the lowest index. The entries may be
/// `f32` or `f64`.
///
/// The order is total (magnitudes by `f64::total_cmp`, then indices), so the result is unique. The
/// threshold cached from the previous call speeds up the next one but cannot change its result.
#[derive(Clone, Debug, Default)]
pub struct Selector {
    /// The K-th largest magnitude of the previous call.
    cutoff: f64,
    /// The threshold lies below `cutoff` by a relative gap of [`MAX_GAP`] / (1 + `tightness`). The
    /// gap narrows while candidates abound, and doubles when they are too few.
    tightness: f64,
    /// One bit per entry: whether its magnitude reaches the current threshold.
    mask: Vec<u64>,
    /// The indices of those entries in increasing order; `keys` holds their magnitudes.
    candidates: Vec<u32>,
    keys: Vec<u64>,
    ranked: Vec<u64>,
    sample: Vec<u64>,
    /// For each word of the mask, the upper 32 bits of the largest magnitude among its entries.
    maxima: Vec<u32>,
    /// The blocks whose maximum reaches the current threshold.
    reached: Vec<u32>,
    /// The keys of a short vector, padded with zeros.
    short_keys: Vec<f64>,
}

impl Selector {
    /// Creates a selector without a cached threshold.
    pub fn new() -> Self {
        Self::default()
    }

    /// Writes the indices of the `k` largest entries to `selected`, in increasing order. Takes
    /// O(n) time on average.
    pub fn select<T: Real>(&mut self, values: &[T], k: usize, selected: &mut Vec<u32>) {
        selected.clear();
        if k >= values.len() {
            selected.extend(0..values.len() as u32);
            return;
        }
        if k == 0 {
            return;
        }

        if k * values.len() <= LINEAR_SCAN_LIMIT && self.select_one_by_one(values, k, selected) {
            return;
        }
        if k <= BLOCK_MAXIMA_LIMIT && 4 * k * WORD_BITS <= values.len() {
            self.mark_by_block_maxima(values, k);
        } else {
            self.mark_candidates(values, k);
        }
        self.select_marked(values, k, selected);
    }

    /// Adds `factor` · `x` to `values`, and then selects as [`Selector::select`] does, usually in the
    /// same pass. `k` must lie between 1 and the length.
    pub(crate) fn add_and_select<T: Real>(
        &mut self,
        factor: T,
        x: &[T],
        values: &mut [T],
        k: usize,
        selected: &mut Vec<u32>,
    ) {
        let threshold = magnitude(self.cutoff * self.gap_factor()).max(1);
        if add_and_mark(factor, x, values, threshold, &mut self.mask) < k {
            self.widen_gap();
            self.mark_candidates(values, k);
        }
        self.select_marked(values, k, selected);
    }

    /// Returns whether an earlier call left a threshold, without which
    /// [`add_and_select`](Self::add_and_select) has to rank every entry.
    pub(crate) fn has_cutoff(&self) -> bool {
        self.cutoff > 0.0
    }

    /// Selects the `k` largest of the marked entries.
    #[inline]
    fn select_marked<T: Real>(&mut self, values: &[T], k: usize, selected: &mut Vec<u32>) {
        self.collect_candidates(values);
        self.ranked.clear();
        self.ranked.extend_from_slice(&self.keys);
        let position = self.ranked.len() - k;
        let (below, &mut smallest, _) = self.ranked.select_nth_unstable(position);
        let losing_ties = below.iter().filter(|key| **key == smallest).count();
        self.keep_candidates(smallest, losing_ties, selected);

        self.cutoff = f64::from_bits(smallest);
        // This many surplus candidates cost a fraction of another pass over the values.
        if self.candidates.len() > k + 4 + values.len() / 256 {
            self.tightness = (NARROWING * (self.tightness + 1.0) - 1.0).min(MAX_TIGHTNESS);
        }
    }

    /// Selects the candidates that reach `smallest`, except the last `losing_ties` that equal it.
    fn keep_candidates(&self, smallest: u64, losing_ties: usize, selected: &mut Vec<u32>) {
        let length = self.keys.len();
        let ties = (0..length).rev().filter(|at| self.keys[*at] == smallest);
        let first_loser = ties.take(losing_ties).last().unwrap_or(length);

        selected.resize(length, 0);
        let slots = &mut selected[..];
        let mut count = 0;
        for (part, threshold) in [
            (0..first_loser, smallest),
            (first_loser..length, smallest + 1),
        ] {
            // Writing every candidate avoids an unpredictable branch.
            for (key, index) in self.keys[part.clone()].iter().zip(&self.candidates[part]) {
                slots[count] = *index;
                count += usize::from(*key >= threshold);
            }
        }
        selected.truncate(count);
    }

    /// Selects in one pass per entry, or returns false if the cutoff is nearly a tie. A key holds the
    /// leading bits of a magnitude and then the index, so one maximum finds both.
    fn select_one_by_one<T: Real>(
        &mut self,
        values: &[T],
        k: usize,
        selected: &mut Vec<u32>,
    ) -> bool {
        const LANES: usize = 8;
        const INDEX_BITS: u32 = LINEAR_SCAN_LIMIT.ilog2() + 1;
        let larger = |a: f64, b: f64| if a > b { a } else { b };
        let keys = &mut self.short_keys;
        keys.resize(values.len().next_multiple_of(LANES), 0.0);
        keys[values.len()..].fill(0.0);

        let is_decided = vectorised_call(
            #[inline(always)]
            || {
                for (index, (key, value)) in (0..).zip(keys.iter_mut().zip(values)) {
                    // The extra shift makes every key a finite number.
                    *key =
                        f64::from_bits(magnitude(*value) >> (INDEX_BITS + 1) << INDEX_BITS | index);
                }

                let mut previous = f64::INFINITY;
                loop {
                    let mut lanes = [0.0; LANES];
                    for keys in keys.as_chunks::<LANES>().0 {
                        for lane in 0..LANES {
                            let key = if keys[lane] < previous {
                                keys[lane]
                            } else {
                                0.0
                            };
                            lanes[lane] = larger(lanes[lane], key);
                        }
                    }

                    let [a, b, c, d] = from_fn(|lane| larger(lanes[lane], lanes[lane + 4]));
                    let largest = larger(larger(a, c), larger(b, d));
                    if selected.len() == k {
                        return (largest.to_bits() ^ previous.to_bits()) >> INDEX_BITS != 0;
                    }
                    selected.push(largest.to_bits() as u32 % (1 << INDEX_BITS));
                    previous = largest;
                }
            },
        );

        selected.sort_unstable();
        is_decided
    }

    /// Marks at least `k` entries, including the `k` largest, in one pass over the values. The pass finds
    /// the maximum of each block, and a threshold then only reads the blocks that reach it.
    fn mark_by_block_maxima<T: Real>(&mut self, values: &[T], k: usize) {
        block_maxima(values, &mut self.maxima);
        let bound = u64::from(self.lower_bound(k)) << 32;

        // If the largest entries share few blocks, the previous cutoff is the tighter threshold.
        let threshold = magnitude(self.cutoff * self.gap_factor());
        if k > FEW_ENTRIES && threshold > bound {
            if self.mark_in_blocks(values, threshold) >= k {
                return;
            }
            self.widen_gap();
        }

        if bound == 0 {
            return mark_non_zeros(values, k, &mut self.mask);
        }
        self.mark_in_blocks(values, bound);
    }

    /// Returns a number that at least `k` block maxima reach.
    fn lower_bound(&self, k: usize) -> u32 {
        vectorised_call(
            #[inline(always)]
            || {
                // Equal maxima count once, which can only lower the bound.
                let mut bound = u32::MAX;
                for _ in 0..k {
                    // Maxima that were counted wrap around to large gaps. Unlike a branch, this vectorises.
                    let limit = bound.saturating_sub(1);
                    let gaps = self.maxima.iter().map(|max| limit.wrapping_sub(*max));
                    bound = limit.saturating_sub(gaps.fold(u32::MAX, u32::min));
                }
                bound
            },
        )
    }

    /// Like [`mark`], but skips the blocks whose maximum is below the threshold.
    fn mark_in_blocks<T: Real>(&mut self, values: &[T], threshold: u64) -> usize {
        let (blocks, rest) = values.as_chunks::<WORD_BITS>();
        self.mask.clear();
        self.mask.resize(blocks.len() + 1, 0);
        self.reached.resize(blocks.len(), 0);
        let mask = &mut self.mask[..];
        let reached = &mut self.reached[..];

        // Listing the blocks first avoids an unpredictable branch.
        let mut length = 0;
        for (index, maximum) in self.maxima.iter().enumerate() {
            reached[length] = index as u32;
            length += usize::from(*maximum >= (threshold >> 32) as u32);
        }

        widest_call(
            #[inline(always)]
            || {
                mask[blocks.len()] = mask_word(rest, threshold as i64);
                let mut count = mask[blocks.len()].count_ones();
                for index in &reached[..length] {
                    let word = mask_word(&blocks[*index as usize], threshold as i64);
                    mask[*index as usize] = word;
                    count += word.count_ones();
                }
                count as usize
            },
        )
    }

    /// Marks at least `k` entries, including the `k` largest, in one pass per threshold.
    fn mark_candidates<T: Real>(&mut self, values: &[T], k: usize) {
        let mut threshold = self.cutoff;
        for _ in 0..MAX_ATTEMPTS {
            threshold *= self.gap_factor();
            if threshold > 0.0 && mark(values, magnitude(threshold), &mut self.mask) >= k {
                return;
            }
            self.widen_gap();
        }

        if values.len() >= MIN_SAMPLING_LENGTH
            && let Some(threshold @ 1..) = self.sampled_threshold(values, k)
            && mark(values, threshold, &mut self.mask) >= k
        {
            return;
        }
        mark_non_zeros(values, k, &mut self.mask);
    }

    /// Returns the ratio of the next threshold to the previous cutoff.
    fn gap_factor(&self) -> f64 {
        1.0 - MAX_GAP / (1.0 + self.tightness)
    }

    fn widen_gap(&mut self) {
        self.tightness = (0.5 * (self.tightness - 1.0)).max(0.0);
    }

    /// Collects the indices and magnitudes of the marked entries.
    fn collect_candidates<T: Real>(&mut self, values: &[T]) {
        set_bits(&self.mask, &mut self.reached, &mut self.candidates);
        self.keys.clear();
        self.keys.extend(
            self.candidates
                .iter()
                .map(|index| magnitude(values[*index as usize])),
        );
    }

    /// Estimates from a sample a threshold that slightly more than `k` entries reach.
    fn sampled_threshold<T: Real>(&mut self, values: &[T], k: usize) -> Option<u64> {
        // An odd stride rarely follows one column of a weight matrix.
        let stride = (values.len() / SAMPLE_SIZE) | 1;
        self.sample.clear();
        let sampled = values.iter().step_by(stride);
        self.sample.extend(sampled.map(|value| magnitude(*value)));

        let count = self.sample.len();
        let expected = k * count / values.len();
        let rank = expected + expected / 4 + 8;
        if rank >= count {
            return None;
        }
        let (.., key, _) = self.sample.select_nth_unstable(count - 1 - rank);
        Some(*key)
    }
}

/// Returns an integer that orders values by magnitude.
#[inline]
pub(super) fn magnitude<T: Real>(value: T) -> u64 {
    value.to_f64().to_bits() & MAGNITUDE_MASK
}

/// Writes the positions of the set bits to `positions`, in increasing order. `occupied` is a buffer.
fn set_bits(mask: &[u64], occupied: &mut Vec<u32>, positions: &mut Vec<u32>) {
    /// The number of positions per write. The next word overwrites any surplus, so most words take
    /// one write and the loop's branch is predictable.
    const GROUP: usize = 4;
    occupied.resize(mask.len(), 0);
    vectorised_call(
        #[inline(always)]
        || {
            let occupied = &mut occupied[..];
            let mut words = 0;
            let mut total = 0;
            for (index, word) in mask.iter().enumerate() {
                occupied[words] = index as u32;
                words += usize::from(*word != 0);
                total += word.count_ones() as usize;
            }

            positions.resize(total + GROUP, 0);
            let slots = &mut positions[..];
            let mut end = 0;
            for index in &occupied[..words] {
                let mut word = mask[*index as usize];
                let mut next = end;
                end += word.count_ones() as usize;
                while next < end {
                    for slot in &mut slots[next..next + GROUP] {
                        *slot = index * WORD_BITS as u32 + word.trailing_zeros();
                        word &= word.wrapping_sub(1);
                    }
                    next += GROUP;
                }
            }
            positions.truncate(total);
        },
    );
}

/// Writes the upper 32 bits of each block's largest magnitude.
fn block_maxima<T: Real>(values: &[T], maxima: &mut Vec<u32>) {
    let blocks = values.as_chunks::<WORD_BITS>().0;
    maxima.resize(blocks.len(), 0);
    widest_call(
        #[inline(always)]
        || {
            for (maximum, block) in maxima.iter_mut().zip(blocks) {
                let upper = block.iter().map(|value| (magnitude(*value) >> 32) as u32);
                *maximum = upper.fold(0, u32::max);
            }
        },
    );
}

/// Marks the entries whose magnitude is at least `threshold`, and returns their number.
fn mark<T: Real>(values: &[T], threshold: u64, mask: &mut Vec<u64>) -> usize {
    let (blocks, rest) = values.as_chunks::<WORD_BITS>();
    mask.resize(blocks.len() + 1, 0);
    // On long vectors, this pass is slower with AVX-512.
    vectorised_call(
        #[inline(always)]
        || {
            let mut count = 0;
            for (word, block) in mask.iter_mut().zip(blocks) {
                *word = mask_word(block, threshold as i64);
                count += word.count_ones() as usize;
            }
            mask[blocks.len()] = mask_word(rest, threshold as i64);
            count + mask[blocks.len()].count_ones() as usize
        },
    )
}

/// Adds `factor` · `x` to `values`, and then marks them as [`mark`] does.
fn add_and_mark<T: Real>(
    factor: T,
    x: &[T],
    values: &mut [T],
    threshold: u64,
    mask: &mut Vec<u64>,
) -> usize {
    const LANES: usize = 8;
    let (x_blocks, x_rest) = x.as_chunks::<WORD_BITS>();
    let (blocks, rest) = values.as_chunks_mut::<WORD_BITS>();
    mask.resize(blocks.len() + 1, 0);
    for (value, x) in rest.iter_mut().zip(x_rest) {
        *value += factor * *x;
    }
    mask[blocks.len()] = mask_word(rest, threshold as i64);

    vectorised_call(
        #[inline(always)]
        || {
            let (factor, threshold) = (factor, threshold as i64);
            for ((word, block), x) in mask.iter_mut().zip(&mut *blocks).zip(x_blocks) {
                let parts = block.as_chunks_mut::<LANES>().0.iter_mut();
                for (part, &x) in parts.zip(x.as_chunks::<LANES>().0) {
                    // Copies cannot overlap, which lets this vectorise.
                    let mut sums = *part;
                    for lane in 0..LANES {
                        sums[lane] += factor * x[lane];
                    }
                    *part = sums;
                }
                *word = mask_word(block, threshold);
            }
            mask.iter().map(|word| word.count_ones() as usize).sum()
        },
    )
}

/// Marks the non-zero entries and the first `k`, which include the zeros that win a tie.
fn mark_non_zeros<T: Real>(values: &[T], k: usize, mask: &mut Vec<u64>) {
    mark(values, 1, mask);
    mask[..k / WORD_BITS].fill(u64::MAX);
    mask[k / WORD_BITS] |= (1 << (k % WORD_BITS)) - 1;
}

/// Returns one bit per entry of a block: whether its magnitude reaches the threshold. Without the
/// sign bit, keys can be compared as signed integers, which vectorises.
#[expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]
#[inline(always)]
fn mask_word<T: Real>(block: &[T], threshold: i64) -> u64 {
    let mut word = 0;
    for (lane, value) in block.iter().enumerate() {
        word |= u64::from(magnitude(*value) as i64 >= threshold) << lane;
    }
    word
}
