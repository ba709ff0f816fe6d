//! Iterate averaging (Polyak and Juditsky 1992; Izmailov et al. 2018 for neural networks).

use harness_numerics::real::Real;

/// A running weighted mean of iterates.
#[derive(Clone, Debug, PartialEq)]
pub struct Average<T> {
    /// The current mean, initially 0.
    pub mean: Vec<T>,
    /// The sum of the weights.
    pub weight: T,
}

impl<T: Real> Average<T> {
    /// Creates an empty average.
    pub fn new(parameters: usize) -> Self {
        Self {
            mean: vec![T::ZERO; parameters],
            weight: T::ZERO,
        }
    }

    /// Adds an iterate: mean ← mean + weight · (w − mean)/(sum of weights).
    ///
    /// Unit weights give the arithmetic mean, and the first iterate is then copied exactly.
    #[inline(always)]
    pub fn add(&mut self, parameters: &[T], weight: T) {
        self.weight += weight;
        let total = self.weight;
        for (mean, w) in self.mean.iter_mut().zip(parameters) {
            *mean += weight * (*w - *mean) / total;
        }
    }
}
