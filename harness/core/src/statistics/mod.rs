//! The statistics behind every verdict, bit-identical across platforms.
//!
//! `docs/methodology.md` says where each formula is used. Sums follow the order of the slice. NaN propagates, and
//! infinities are valid inputs. The routines are tested against known values and `statrs`, and simulations check their
//! coverage and the rates of false verdicts.

pub mod best;
mod intervals;

pub use harness_numerics::line::{Line, fit_line};
pub use harness_numerics::statistics::{median, quantile};
pub(crate) use intervals::first_satisfying;
pub use intervals::{
    Interval, Target, binomial_interval, incomplete_beta, inverse_incomplete_beta, mean_interval,
    median_interval, median_is_bounded, replicates_for_mean, replicates_for_median,
    replicates_for_share, student_t_quantile,
};

/// Returns the arithmetic mean; NaN if the slice is empty, contains NaN or contains both infinities.
pub fn mean(values: &[f64]) -> f64 {
    let n = values.len() as f64;
    let sum: f64 = values.iter().sum();
    let estimate = if sum.is_finite() {
        sum / n
    } else {
        // Finite values may overflow in the sum though their mean is finite.
        values.iter().map(|value| value / n).sum()
    };
    if !estimate.is_finite() {
        return estimate;
    }

    // A second pass recovers most of the sum's rounding error.
    let correction = values.iter().map(|value| value - estimate).sum::<f64>() / n;
    if correction.is_finite() {
        estimate + correction
    } else {
        estimate
    }
}

/// Returns the standard deviation with divisor n − 1; NaN for fewer than two values or any non-finite value.
pub fn standard_deviation(values: &[f64]) -> f64 {
    let centre = mean(values);
    if values.len() < 2 || !centre.is_finite() {
        return f64::NAN;
    }

    let largest = values
        .iter()
        .map(|value| (value - centre).abs())
        .fold(0.0, f64::max);
    if largest <= 0.0 {
        return 0.0;
    }

    // Scale so that the squares neither overflow nor underflow.
    let squares: f64 = values
        .iter()
        .map(|value| (value - centre) / largest)
        .map(|deviation| deviation * deviation)
        .sum();
    largest * (squares / (values.len() - 1) as f64).sqrt()
}

/// Returns the factor by which the overlap of training sets widens the standard error of a mean over `runs` results of
/// cross-validation with this many folds. Source: Nadeau and Bengio (2003), corrected resampled t-test.
pub fn fold_correction(runs: usize, folds: usize) -> f64 {
    (1.0 + runs as f64 / (folds as f64 - 1.0)).sqrt()
}

/// Returns the values in ascending total order: −0 before 0, and NaN at the ends.
pub fn sorted(values: &[f64]) -> Vec<f64> {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted
}
