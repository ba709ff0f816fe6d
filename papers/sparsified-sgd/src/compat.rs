//! Deprecated names from earlier releases.

use kit_files::sparse::SparseRows;
use rand_chacha::ChaCha8Rng;

use crate::cluster::{Cluster, Gradients, StepMeans, partition_by_label, partition_randomly};
use crate::documents::{Csr, features};
use crate::logistic::SparseLogistic;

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
