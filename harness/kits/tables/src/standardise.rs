//! Column standardisation and row normalisation.

use harness_numerics::kernels;

/// The mean and standard deviation of each column of a row-major table.
#[derive(Clone, Debug, PartialEq)]
pub struct Moments {
    /// The column means.
    pub means: Vec<f64>,
    /// The population standard deviations, or 1 for a constant column.
    pub deviations: Vec<f64>,
}

impl Moments {
    /// Computes the moments of the first `width` columns.
    pub fn of<'a>(width: usize, rows: impl ExactSizeIterator<Item = &'a [f64]> + Clone) -> Self {
        let count = rows.len() as f64;
        let mut means = vec![0.0; width];
        for row in rows.clone() {
            for (mean, x) in means.iter_mut().zip(row) {
                *mean += x;
            }
        }
        for mean in &mut means {
            *mean /= count;
        }

        // The rounding error of a constant column's mean would otherwise count as its deviation.
        if let Some(first) = rows.clone().next() {
            for (column, (mean, x)) in means.iter_mut().zip(first).enumerate() {
                if rows.clone().all(|row| row.get(column) == Some(x)) {
                    *mean = *x;
                }
            }
        }

        let mut deviations = vec![0.0; width];
        for row in rows {
            for ((square, x), mean) in deviations.iter_mut().zip(row).zip(&means) {
                *square += (x - mean) * (x - mean);
            }
        }
        for deviation in &mut deviations {
            let variance = *deviation / count;
            *deviation = if variance > 0.0 { variance.sqrt() } else { 1.0 };
        }
        Self { means, deviations }
    }

    /// Subtracts the means from every row.
    pub fn centre(&self, table: &mut [f64]) {
        for row in table.chunks_exact_mut(self.means.len().max(1)) {
            for (x, mean) in row.iter_mut().zip(&self.means) {
                *x -= mean;
            }
        }
    }

    /// Subtracts the means from every row and divides by the standard deviations.
    pub fn standardise(&self, table: &mut [f64]) {
        self.centre(table);
        for row in table.chunks_exact_mut(self.means.len().max(1)) {
            for (x, deviation) in row.iter_mut().zip(&self.deviations) {
                *x /= deviation;
            }
        }
    }
}

/// Scales each row of `width` entries to unit Euclidean norm. Zero rows are unchanged.
pub fn unit_rows(table: &mut [f64], width: usize) {
    for row in table.chunks_exact_mut(width) {
        let length = kernels::squared_norm(row).sqrt();
        if length > 0.0 {
            for x in row {
                *x /= length;
            }
        }
    }
}
