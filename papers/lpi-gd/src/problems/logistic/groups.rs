//! Consecutive points with equal features, such as pixels with the same red value.

use super::{Logistic, Rows, Sum, products};
use crate::problems::points::Points;

/// [`Rows`] in which groups of consecutive points share their features.
#[derive(Debug)]
pub(crate) struct GroupedRows {
    pub(crate) width: usize,
    /// The features of each group, row-major.
    pub(crate) features: Vec<f64>,
    /// The number of points in each group.
    pub(crate) lengths: Vec<u32>,
    /// The label of each point.
    pub(crate) labels: Vec<f64>,
}

impl Logistic {
    /// Like [`Logistic::rows`], for features that depend on the first coordinate alone. Returns
    /// `None` unless at least half of the points repeat that of their predecessor.
    pub(crate) fn grouped_rows(&self, points: &Points) -> Option<GroupedRows> {
        let mut starts = Vec::new();
        let mut lengths = Vec::new();
        let mut previous = None;
        for (index, x) in points.iter().enumerate() {
            let first = Some(x[0].to_bits());
            if first != previous {
                previous = first;
                starts.push(index);
                lengths.push(0);
            }
            *lengths.last_mut()? += 1;
        }
        if 2 * starts.len() > points.count() {
            return None;
        }

        let Rows {
            width, features, ..
        } = self.rows(&points.select(starts.into_iter()));
        let mut labels = Vec::with_capacity(points.count());
        let mut points = points.iter();
        for (row, length) in features.chunks_exact(width).zip(&lengths) {
            let group = points.by_ref().take(*length as usize);
            labels.extend(group.map(|x| self.label.at(x, row)));
        }
        Some(GroupedRows {
            width,
            features,
            lengths,
            labels,
        })
    }

    /// Like [`Logistic::sum`], with one term per group.
    pub(crate) fn grouped_sum(&self, rows: &GroupedRows, weights: &[f64]) -> Sum {
        let labels = run_sums(&products(&rows.labels, weights), &rows.lengths);
        let group_weights = run_sums(weights, &rows.lengths);
        self.sum_of(
            &rows.features,
            &labels,
            &group_weights,
            rows.width,
            weights.iter().sum(),
        )
    }
}

/// Returns the sums of consecutive runs of `values` with the given lengths.
fn run_sums(values: &[f64], lengths: &[u32]) -> Vec<f64> {
    let mut values = values.iter();
    lengths
        .iter()
        .map(|length| values.by_ref().take(*length as usize).sum())
        .collect()
}

/// Returns the rows of a matrix without consecutive repeats, and how often each occurs. Returns
/// `None` if more than half of the rows remain.
pub(super) fn run_length_encoded(matrix: &[f64], width: usize) -> Option<(Vec<f64>, Vec<u32>)> {
    let rows = matrix.chunks_exact(width);
    let mut lengths = Vec::new();
    let mut length = 1;
    for (row, next) in rows.clone().zip(rows.skip(1)) {
        if !have_same_bits(row, next) {
            lengths.push(std::mem::take(&mut length));
            if 2 * (lengths.len() + 1) * width > matrix.len() {
                return None;
            }
        }
        length += 1;
    }
    lengths.push(length);

    let mut distinct = Vec::new();
    let mut start = 0;
    for length in &lengths {
        distinct.extend_from_slice(matrix.get(start..start + width)?);
        start += *length as usize * width;
    }
    (2 * distinct.len() <= matrix.len()).then_some((distinct, lengths))
}

/// Compares the first entries, which usually decide, and then the rest without branches.
fn have_same_bits(a: &[f64], b: &[f64]) -> bool {
    let differences = a.iter().zip(b).map(|(a, b)| a.to_bits() ^ b.to_bits());
    a[0].to_bits() == b[0].to_bits() && differences.fold(0, |all, bits| all | bits) == 0
}
