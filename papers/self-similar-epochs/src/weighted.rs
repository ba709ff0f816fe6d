//! Draws in proportion to weights.

use harness_numerics::random::below;
use rand::Rng;

/// Draws places in proportion to their weights in constant time, by the alias method of Walker
/// (1977) with the tables of Vose (1991).
#[derive(Clone, Debug)]
pub struct Weighted {
    /// For each place: its share of its own column, in units of 2⁻³², and whose the rest is.
    columns: Vec<(u32, u32)>,
}

impl Weighted {
    /// For weights of 0 or above, some of them above 0.
    pub fn new(weights: impl IntoIterator<Item = f64>) -> Self {
        let weights: Vec<f64> = weights.into_iter().collect();
        let mean = weights.iter().sum::<f64>() / weights.len() as f64;
        let mut shares: Vec<f64> = weights.iter().map(|weight| weight / mean).collect();
        let mut columns: Vec<(u32, u32)> = (0..shares.len() as u32)
            .map(|place| (u32::MAX, place))
            .collect();
        let places = 0..shares.len();
        let (mut small, mut large): (Vec<usize>, Vec<usize>) =
            places.partition(|place| shares[*place] < 1.0);
        while let (Some(one), Some(other)) = (small.pop(), large.last().copied()) {
            columns[one] = ((shares[one] * 4_294_967_296.0) as u32, other as u32);
            shares[other] -= 1.0 - shares[one];
            if shares[other] < 1.0 {
                large.pop();
                small.push(other);
            }
        }
        Self { columns }
    }

    /// A place.
    #[inline]
    pub fn draw(&self, rng: &mut impl Rng) -> u32 {
        let place = below(rng, self.columns.len() as u32);
        let (share, other) = self.columns[place as usize];
        if rng.next_u32() < share { place } else { other }
    }
}
