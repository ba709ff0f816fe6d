//! Module paths and deprecated names from earlier releases.

use kit_files::sparse::SparseRows;
use rand_chacha::ChaCha8Rng;

use crate::fast::cluster::{Cluster, StepMeans};
use crate::problems::documents::{Csr, features};
use crate::problems::gradients::Gradients;
use crate::problems::logistic::SparseLogistic;
use crate::problems::partition::{partition_by_label, partition_randomly};

/// Data-parallel SGD on simulated nodes.
pub mod cluster {
    #[expect(deprecated, reason = "released names")]
    pub use super::{Seen, dealt, dealt_sorted};
    pub use crate::fast::cluster::{Cluster, Draws, Node, StepMeans, Streams};
    pub use crate::problems::gradients::{Clipped, Gradients};
    pub use crate::problems::partition::{cut, partition_by_label, partition_randomly};
}

/// Gradient compressors and their cost in bits.
pub mod compressors {
    pub use crate::fast::compressors::{
        Compressor, Everything, Message, Method, NonZeros, OneBit, Percent, Quantised, RandomK,
        RoundRobin, TopK, VALUE_BITS, index_bits, kept,
    };
}

/// Documents as sparse rows.
pub mod documents {
    #[expect(deprecated, reason = "released names")]
    pub use super::parse;
    pub use crate::problems::documents::{Csr, classes, news, read, text_like};
}

/// A problem on which top-k diverges without error feedback.
pub mod exact {
    pub use crate::problems::quadratics::Counterexample;
}

/// Logistic regression on sparse rows.
pub mod logistic {
    pub use crate::problems::logistic::SparseLogistic;
}

/// Classifiers with one hidden layer.
pub mod networks {
    pub use crate::fast::fused_classifier::FusedClassifier;
    pub use crate::problems::classifier::NetworkModel;
}

/// Logistic regression with a non-convex regulariser.
pub mod nonconvex {
    pub use crate::problems::nonconvex::Nonconvex;
}

/// The scheme of the authors' preliminary code.
pub mod preliminary {
    pub use crate::supplementary::preliminary::{Arm, LeastSquares, Preliminary};
}

/// Ridge regression.
pub mod regression {
    pub use crate::problems::regression::{Regression, solve};
}

/// Exact selection of the largest entries.
pub mod selection {
    pub use crate::fast::selection::Selector;
}

/// Measurements of the quantities in the analysis.
pub mod watch {
    pub use crate::experiments::watch::{Lemma, Reading, Watch, Watched};
}

/// Parses rows in LIBSVM format and returns them with their labels as written.
///
/// # Errors
/// If a line is malformed or an index exceeds `columns`.
#[deprecated(note = "use `kit_files::sparse::SparseRows::read`, or `documents::read` for a file")]
pub fn parse(text: &str, columns: usize) -> Result<(Csr, Vec<f64>), String> {
    let rows = SparseRows::read(text)?;
    Ok((features(&rows, columns)?, rows.labels))
}

impl SparseLogistic {
    /// Returns the minimum loss.
    #[deprecated(note = "use `value(&minimiser())`")]
    pub fn minimum(&self) -> f64 {
        self.value(&self.minimiser())
    }
}

/// The means over nodes of the vectors in one step.
#[deprecated(note = "renamed to `StepMeans`")]
pub type Seen = StepMeans;

/// Partitions rows across nodes at random.
#[deprecated(note = "renamed to `partition_randomly`")]
pub fn dealt(rows: usize, nodes: usize, rng: &mut ChaCha8Rng) -> Vec<Vec<u32>> {
    partition_randomly(rows, nodes, rng)
}

/// Partitions rows across nodes in order of their labels.
#[deprecated(note = "renamed to `partition_by_label`")]
pub fn dealt_sorted(labels: &[f64], nodes: usize) -> Vec<Vec<u32>> {
    partition_by_label(labels, nodes)
}

impl Cluster {
    /// Takes one step and writes its means over nodes to `means`.
    #[deprecated(note = "renamed to `step_with_means`")]
    pub fn seen_step(&mut self, model: &mut impl Gradients, step_size: f64, means: &mut StepMeans) {
        self.step_with_means(model, step_size, means);
    }

    /// Marks the coordinates whose residual is zero.
    #[deprecated(note = "renamed to `mark_zero_residuals`")]
    pub fn note_settled(&mut self) {
        self.mark_zero_residuals();
    }

    /// Writes the mean over nodes of everything that has not been sent to `out`.
    #[deprecated(note = "renamed to `mean_residual`")]
    pub fn withheld(&self, out: &mut Vec<f64>) {
        self.mean_residual(out);
    }
}

/// The plain method on slices.
pub(crate) mod plain {
    use faer::Col;

    use crate::method::plain::{keep_top_k, train};

    /// Runs top-k SGD with error feedback from the parameters `v`.
    #[deprecated(note = "use `train`, which takes column vectors")]
    pub fn top_k_sgd(
        v: Vec<f64>,
        nodes: usize,
        k: usize,
        steps: usize,
        alpha: impl Fn(usize) -> f64,
        mut gradient: impl FnMut(usize, &[f64]) -> Vec<f64>,
    ) -> Vec<f64> {
        let g = |p, v: &Col<f64>| to_col(&gradient(p, &to_vec(v)));
        to_vec(&train(v.into_iter().collect(), nodes, k, steps, alpha, g))
    }

    /// Keeps the `k` entries of largest absolute value and zeroes the others.
    #[deprecated(note = "use `keep_top_k`, which takes a column vector")]
    pub fn top_k(a: &[f64], k: usize) -> Vec<f64> {
        to_vec(&keep_top_k(&to_col(a), k))
    }

    fn to_col(x: &[f64]) -> Col<f64> {
        Col::from_fn(x.len(), |i| x[i])
    }

    fn to_vec(x: &Col<f64>) -> Vec<f64> {
        x.iter().copied().collect()
    }
}

#[cfg(test)]
#[expect(deprecated, reason = "tests the deprecated items")]
mod tests {
    use super::parse;

    #[test]
    fn parse_keeps_labels_and_checks_the_width() {
        let (rows, labels) = parse("3 1:0.5 2:2\n7 2:1\n", 2).expect("valid");
        assert_eq!(
            (vec![rows.dot(0, &[2.0, 1.0])], labels),
            (vec![3.0], vec![3.0, 7.0])
        );
        assert!(parse("3 1:0.5 2:2\n7 2:1\n", 1).is_err());
    }
}
