//! Deprecated names from earlier releases.

use kit_files::sparse::SparseRows;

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
