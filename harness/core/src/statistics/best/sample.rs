//! The runs of one setting, and the standard error of the difference between two settings.

use crate::statistics::{fold_correction, mean, standard_deviation};

/// The number of runs that a chosen setting needs.
pub const MIN_RUNS: usize = 3;
/// The relative spread up to which values count as identical: a few roundings in single precision.
const ROUNDING: f64 = 1e-6;
/// The usual limits of a metric. Runs that all end there are exact, rather than copies of one random run.
const LIMITS: [f64; 3] = [0.0, 1.0, 100.0];

/// The results of one setting. Higher is better.
#[derive(Clone, Debug, Default)]
pub struct Sample {
    /// Ascending; empty for a constant.
    pub replicates: Vec<u32>,
    /// A diverged run has the setting's worst finite value, or −∞ if there is none.
    pub values: Vec<f64>,
    /// The number of runs that diverged.
    pub diverged: usize,
    /// The mean of the values.
    pub mean: f64,
    /// The worst value.
    pub min: f64,
    /// The best value.
    pub max: f64,
    /// Whether the replicates are different problems, so that only shared ones can be compared.
    pub must_pair: bool,
    /// Whether paired differences without variance give an interval of no width.
    pub(crate) trusts_constant_difference: bool,
    /// The number of folds, if the runs come from cross-validation.
    pub folds: Option<usize>,
    /// If the values are costs of reaching a target: a summary of each curve that did not diverge.
    pub curves: Option<Vec<f64>>,
}

/// The source of a difference's standard error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Method {
    Paired,
    Unpaired,
    /// As if unpaired, because the paired differences do not vary.
    ConstantDifference,
    /// One side does not vary. It counts as a single run with the other side's variance.
    ConstantSide,
}

/// The difference between the means of two settings.
#[derive(Clone, Copy, Debug)]
pub struct Difference {
    /// The estimate.
    pub mean: f64,
    /// Its standard error.
    pub error: f64,
    /// The degrees of freedom of that error.
    pub degrees: f64,
    /// The number of pairs, or the runs of the smaller side.
    pub(crate) runs: usize,
    pub(crate) method: Method,
}

impl Sample {
    /// Creates a sample. Values that are not finite belong to diverged runs.
    pub fn new(replicates: Vec<u32>, mut values: Vec<f64>) -> Self {
        let finite = || values.iter().copied().filter(|value| value.is_finite());
        let min = finite().reduce(f64::min).unwrap_or(f64::NEG_INFINITY);
        let max = finite().fold(min, f64::max);
        let diverged = values.len() - finite().count();
        for value in &mut values {
            if !value.is_finite() {
                *value = min;
            }
        }

        Self {
            replicates,
            mean: mean(&values),
            values,
            diverged,
            min,
            max,
            ..Self::default()
        }
    }

    /// Returns whether there are runs, and fewer than `count`.
    pub fn has_fewer(&self, count: usize) -> bool {
        (1..count).contains(&self.values.len())
    }

    /// Returns the numbers that tell its runs apart. Different runs often reach a target at the same checkpoint.
    pub fn observed(&self) -> &[f64] {
        self.curves.as_ref().unwrap_or(&self.values)
    }

    /// Returns whether several runs all finished with the same result.
    pub fn is_constant(&self) -> bool {
        self.values.len() > 1
            && self.diverged == 0
            && self.max - self.min <= ROUNDING * self.mean.abs()
            && self.curves.as_ref().is_none_or(|curves| {
                curves
                    .windows(2)
                    .all(|pair| (pair[0] - pair[1]).abs() <= ROUNDING * pair[0].abs())
            })
    }

    /// Returns both values of each replicate that both samples have.
    pub fn shared<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = (f64, f64)> + 'a {
        // Both lists ascend, so one pass over each is enough.
        let mut next = 0;
        self.replicates
            .iter()
            .zip(&self.values)
            .filter_map(move |(replicate, value)| {
                next += other.replicates[next..]
                    .iter()
                    .take_while(|candidate| *candidate < replicate)
                    .count();
                (other.replicates.get(next) == Some(replicate))
                    .then(|| (*value, other.values[next]))
            })
    }

    /// Returns whether only shared replicates are compared. For seeds, these must be three quarters of all.
    pub fn is_paired(&self, other: &Self) -> bool {
        let shared = self.shared(other).count();
        let all = self.values.len() + other.values.len() - shared;
        self.must_pair || (shared > 0 && 4 * shared >= 3 * all)
    }

    /// Returns this mean minus the other.
    pub fn difference(&self, other: &Self) -> Difference {
        let is_paired = self.is_paired(other);
        let (shared_a, shared_b): (Vec<f64>, Vec<f64>) = if is_paired {
            self.shared(other).unzip()
        } else {
            (Vec::new(), Vec::new())
        };
        let (a, b, centre) = if is_paired {
            (&shared_a, &shared_b, mean(&shared_a) - mean(&shared_b))
        } else {
            (&self.values, &other.values, self.mean - other.mean)
        };
        let differences: Vec<f64> = shared_a.iter().zip(&shared_b).map(|(a, b)| a - b).collect();

        let (method, (error, degrees)) =
            if b.len() > 1 && self.is_constant() && !other.is_constant() {
                (Method::ConstantSide, self.error_against(b))
            } else if a.len() > 1 && other.is_constant() && !self.is_constant() {
                (Method::ConstantSide, other.error_against(a))
            } else if !is_paired {
                (Method::Unpaired, welch(a, b))
            } else if self.is_rounding(&differences) && !self.trusts_constant_difference {
                (Method::ConstantDifference, welch(a, b))
            } else {
                (Method::Paired, standard_error(&differences))
            };

        let runs = [a.len(), b.len()]
            .into_iter()
            .filter(|n| *n > 0)
            .min()
            .unwrap_or(0);
        let correction = match self.folds.into_iter().chain(other.folds).min() {
            Some(folds) => fold_correction(a.len().max(b.len()), folds),
            None => 1.0,
        };
        Difference {
            mean: centre,
            error: error * correction,
            degrees,
            runs,
            method,
        }
    }

    /// Returns the standard error of this constant minus the mean of some values, and its degrees of freedom.
    fn error_against(&self, values: &[f64]) -> (f64, f64) {
        let (error, degrees) = standard_error(values);
        let is_exact = LIMITS
            .iter()
            .any(|limit| (self.max.abs() - limit).abs() < 1e-12);
        let error_of_constant = if is_exact {
            0.0
        } else {
            standard_deviation(values)
        };
        (libm::hypot(error, error_of_constant), degrees)
    }

    /// Returns whether differences vary only by the rounding of this sample's values.
    fn is_rounding(&self, differences: &[f64]) -> bool {
        let tolerance =
            (ROUNDING * self.min.abs().max(self.max.abs())).min(1e-3 * mean(differences).abs());
        standard_deviation(differences) <= tolerance
    }
}

/// Returns the standard error of a mean, and its degrees of freedom.
fn standard_error(values: &[f64]) -> (f64, f64) {
    let n = values.len() as f64;
    (standard_deviation(values) / n.sqrt(), n - 1.0)
}

/// Returns the standard error of the difference of two means, and the Welch–Satterthwaite degrees of freedom.
fn welch(a: &[f64], b: &[f64]) -> (f64, f64) {
    let errors = [a, b]
        .into_iter()
        .filter(|values| !values.is_empty())
        .map(standard_error);
    let total = errors
        .clone()
        .fold(0.0, |total, (error, _)| libm::hypot(total, error));

    let weights = errors.map(|(error, degrees)| libm::pow(error / total, 4.0) / degrees);
    let degrees = if total > 0.0 {
        weights.sum::<f64>().recip()
    } else {
        1.0
    };
    (total, degrees)
}
