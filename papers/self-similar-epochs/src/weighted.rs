//! Weighted sampling.

use harness_numerics::random::uniform_below;
use rand::Rng;

/// A constant-time sampler of indices in proportion to their weights, using the alias method
/// (Walker 1977) with the table construction of Vose (1991).
#[derive(Clone, Debug)]
pub struct Weighted {
    /// For each index, its acceptance probability in units of 2⁻³², and its alias.
    columns: Vec<(u32, u32)>,
}

impl Weighted {
    /// Builds the sampler. The weights must be non-negative and not all zero.
    pub fn new(weights: impl IntoIterator<Item = f64>) -> Self {
        let weights: Vec<f64> = weights.into_iter().collect();
        let mean = weights.iter().sum::<f64>() / weights.len() as f64;
        let mut scaled: Vec<f64> = weights.iter().map(|weight| weight / mean).collect();
        let mut columns: Vec<(u32, u32)> = (0..scaled.len() as u32)
            .map(|index| (u32::MAX, index))
            .collect();

        // Fill up each index whose weight is below the mean from one whose weight is above it.
        let (mut small, mut large): (Vec<usize>, Vec<usize>) =
            (0..scaled.len()).partition(|index| scaled[*index] < 1.0);
        while let (Some(index), Some(alias)) = (small.pop(), large.last().copied()) {
            columns[index] = ((scaled[index] * 4_294_967_296.0) as u32, alias as u32);
            scaled[alias] -= 1.0 - scaled[index];
            if scaled[alias] < 1.0 {
                large.pop();
                small.push(alias);
            }
        }
        Self { columns }
    }

    /// Draws an index.
    #[inline]
    pub fn draw(&self, rng: &mut impl Rng) -> u32 {
        let index = uniform_below(rng, self.columns.len() as u32);
        let (threshold, alias) = self.columns[index as usize];
        if rng.next_u32() < threshold {
            index
        } else {
            alias
        }
    }
}
