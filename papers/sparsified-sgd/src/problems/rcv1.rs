//! The sample of the RCV1 news corpus, or a user's table in its place.

use harness_cell::Dataset;

use crate::problems::documents::Csr;

/// The size of RCV1's vocabulary. Only 11,670 of its terms occur in the sample.
const TERMS: usize = 47_236;
/// The number of non-zeros in the sample, which tells it from a user's table.
const ENTRIES: usize = 117_187;

/// Returns the rows of the dataset `rcv1-sample` and their labels ±1.
///
/// # Errors
/// If the entries of a row are out of order.
pub(crate) fn rows(dataset: &Dataset) -> Result<(Csr, Vec<f64>), String> {
    if (dataset.rows, dataset.columns) == (ENTRIES, 4) {
        from_entries(dataset.values.as_chunks().0)
    } else {
        from_table(dataset)
    }
}

/// Reads entries (row, column, value, label), sorted by row and column. The values are unchanged.
fn from_entries(entries: &[[f64; 4]]) -> Result<(Csr, Vec<f64>), String> {
    let mut features = Csr::new(TERMS);
    let mut labels = Vec::new();
    for row in entries.chunk_by(|a, b| a[0].to_bits() == b[0].to_bits()) {
        let pairs = row
            .iter()
            .map(|[_, column, value, _]| (*column as u32, *value));
        features.push(&pairs.collect::<Vec<_>>())?;
        labels.push(row[0][3]);
    }
    Ok((features, labels))
}

/// Reads a dense table as class 0 against the rest. Rows are scaled to unit length, like RCV1's.
fn from_table(table: &Dataset) -> Result<(Csr, Vec<f64>), String> {
    let mut features = Csr::new(table.columns - 1);
    let mut labels = Vec::new();
    for row in 0..table.rows {
        let pairs = (0..).zip(table.features(row).iter().copied());
        let non_zeros = pairs.filter(|(_, value)| value.abs() > 0.0);
        features.push(&non_zeros.collect::<Vec<_>>())?;
        labels.push(if table.label(row) > 0.0 { 1.0 } else { -1.0 });
    }
    features.normalise_rows();
    Ok((features, labels))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_are_grouped_into_rows() {
        let entries = [
            [0.0, 3.0, 0.6, -1.0],
            [0.0, 47_235.0, 0.8, -1.0],
            [1.0, 0.0, 1.0, 1.0],
        ];
        let (features, labels) = from_entries(&entries).expect("sorted entries");
        assert_eq!(labels, [-1.0, 1.0]);
        assert_eq!(features.row(0), (&[3, 47_235][..], &[0.6, 0.8][..]));
        assert_eq!(features.row(1), (&[0][..], &[1.0][..]));
    }
}
