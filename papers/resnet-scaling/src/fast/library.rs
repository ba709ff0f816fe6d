//! The norms of a network's weights, in one pass over its layers, and the exponents fitted to them.

use harness_numerics::kernels::norm;
use harness_numerics::line::fit_line;

use super::network::Norms;

use crate::extremes::max_or_nan;

/// The depth, residual scale and weight norms of one trained network.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Summary {
    /// The number of layers L.
    pub depth: usize,
    /// The magnitude of the factor δ on the residual branches.
    pub scale: f64,
    /// The Frobenius norms of the weight matrices.
    pub norms: Norms,
    /// The Frobenius norm ‖Σₖ Aₖ‖ of their cumulative sum.
    pub sum_norm: f64,
}

impl Summary {
    /// Summarises a network from δ and its flattened weight matrices, first layer first.
    ///
    /// Pass δ = 1 if the network has no such factor. If each layer has its own δₖ, pass δ = 1 and the
    /// matrices |δₖ| Aₖ, as the paper does.
    ///
    /// # Panics
    /// If the matrices differ in size.
    pub fn new(scale: f64, layers: impl IntoIterator<Item = impl AsRef<[f64]>>) -> Self {
        // The layers can be read only once, so they are counted and summed on the way.
        let mut depth = 0;
        let mut sum = Vec::new();
        let layers = layers.into_iter().inspect(|matrix| {
            depth += 1;
            accumulate(&mut sum, 1.0, matrix.as_ref());
        });
        let norms = norms(layers.map(|matrix| (1.0, matrix)));

        Self {
            depth,
            scale: scale.abs(),
            norms,
            sum_norm: norm(&sum),
        }
    }
}

/// The exponents of power laws in the depth L, fitted by least squares on logarithmic axes.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Exponents {
    /// α in δ ∝ L^−α.
    pub alpha: f64,
    /// β in maxₖ ‖Aₖ‖ ∝ L^−β.
    pub beta: f64,
    /// β in ‖Σₖ Aₖ‖ ∝ L^(1−β). Noise cancels in this sum, so it measures the trend of the weights
    /// alone. It is NaN if a sum is zero.
    pub beta_of_sum: f64,
    /// The exponent of maxₖ ‖Aₖ₊₁ − Aₖ‖ / maxₖ ‖Aₖ‖: −1 for weights that are smooth in k/L, and 0 for
    /// noise. It is NaN if all layers of a network are equal.
    pub increment_slope: f64,
    /// The exponent of (Σ ‖Aₖ‖²)^½, which is 0 if the weights scale like Brownian increments.
    pub squares_slope: f64,
}

impl Exponents {
    /// Fits the exponents. Returns `None` if there are fewer than two distinct depths, or if a scale
    /// or a network's largest norm is zero or not finite.
    pub fn fit(networks: &[Summary]) -> Option<Self> {
        let exponents = Self {
            alpha: -slope(networks, |network| network.scale),
            beta: -slope(networks, |network| network.norms.largest),
            beta_of_sum: 1.0 - slope(networks, |network| network.sum_norm),
            increment_slope: slope(networks, |network| network.norms.increment_ratio()),
            squares_slope: slope(networks, |network| network.norms.root_sum_of_squares),
        };

        (exponents.alpha + exponents.beta + exponents.squares_slope)
            .is_finite()
            .then_some(exponents)
    }
}

/// Returns the exponent of a value's power law in the depth.
fn slope(networks: &[Summary], value: fn(&Summary) -> f64) -> f64 {
    log_log_slope(networks.iter().map(|n| (n.depth as f64, value(n))))
}

/// Returns the least-squares slope of ln y against ln x, or NaN if it is undefined.
pub(crate) fn log_log_slope(points: impl Iterator<Item = (f64, f64)>) -> f64 {
    let points: Vec<_> = points.map(|(x, y)| (libm::log(x), libm::log(y))).collect();
    fit_line(&points).map_or(f64::NAN, |line| line.slope)
}

/// Returns the norm of the sum of a sequence of matrices, each multiplied by its factor.
pub(crate) fn sum_norm<'a>(layers: impl Iterator<Item = (f64, &'a [f64])>) -> f64 {
    let mut sum = Vec::new();
    layers.for_each(|(factor, matrix)| accumulate(&mut sum, factor, matrix));
    norm(&sum)
}

/// Adds `factor` times a matrix to a sum, which may be empty.
fn accumulate(sum: &mut Vec<f64>, factor: f64, matrix: &[f64]) {
    sum.resize(matrix.len(), 0.0);
    for (sum, entry) in sum.iter_mut().zip(matrix) {
        *sum += factor * entry;
    }
}

/// Returns the norms of a sequence of matrices, each multiplied by its factor.
pub(crate) fn norms(layers: impl Iterator<Item = (f64, impl AsRef<[f64]>)>) -> Norms {
    // The maxima and sums are of squared norms.
    let mut largest = 0.0_f64;
    let mut squares = 0.0;
    let mut largest_increment = 0.0_f64;
    let mut variation = 0.0;
    let mut previous = Vec::new();

    for (layer, (factor, matrix)) in layers.enumerate() {
        let matrix = matrix.as_ref();
        if layer == 0 {
            previous.resize(matrix.len(), 0.0);
        }
        assert_eq!(
            matrix.len(),
            previous.len(),
            "layer {layer} differs in size from layer 0"
        );

        let mut square = 0.0;
        let mut increment = 0.0;
        for (previous, entry) in previous.iter_mut().zip(matrix) {
            let entry = factor * entry;
            square += entry * entry;
            increment += (entry - *previous) * (entry - *previous);
            *previous = entry;
        }

        largest = max_or_nan(largest, square);
        squares += square;
        if layer > 0 {
            largest_increment = max_or_nan(largest_increment, increment);
            variation += increment;
        }
    }

    Norms {
        largest: largest.sqrt(),
        largest_increment: largest_increment.sqrt(),
        root_sum_of_squares: squares.sqrt(),
        variation,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_diverged_layer_makes_the_largest_norms_nan() {
        let norms = Summary::new(1.0, [[1.0], [f64::NAN], [2.0], [4.0]]).norms;
        assert!(norms.largest.is_nan() && norms.largest_increment.is_nan());
    }

    #[test]
    fn a_fit_needs_two_depths_and_finite_weights() {
        let network =
            |depth, last| Summary::new(1.0, vec![[1.0]; depth].into_iter().chain([[last]]));
        assert_eq!(Exponents::fit(&[network(3, 2.0), network(3, 2.0)]), None);
        assert_eq!(
            Exponents::fit(&[network(3, 2.0), network(7, f64::NAN)]),
            None
        );
        let exponents = Exponents::fit(&[network(3, 2.0), network(7, 4.0)]).expect("two depths");
        assert!((exponents.beta + 1.0).abs() < 1e-12);
    }
}
