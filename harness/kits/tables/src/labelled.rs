//! Multiclass datasets.

use harness_cell::Dataset;

/// A feature matrix with a class label for each row.
#[derive(Clone, Debug, PartialEq)]
pub struct Labelled {
    /// The number of features per row.
    pub width: usize,
    /// The features in row-major order.
    pub inputs: Vec<f64>,
    /// The zero-based class of each row.
    pub classes: Vec<u32>,
}

impl Labelled {
    /// Converts a dataset whose last column is the class, dividing the features by `scale`.
    pub fn of(data: &Dataset, scale: f64) -> Self {
        let mut inputs = Vec::with_capacity(data.rows * (data.columns - 1));
        for row in 0..data.rows {
            inputs.extend(data.features(row).iter().map(|x| x / scale));
        }
        Self {
            width: data.columns - 1,
            inputs,
            classes: (0..data.rows).map(|row| data.label(row) as u32).collect(),
        }
    }

    /// Returns the number of rows.
    pub const fn rows(&self) -> usize {
        self.classes.len()
    }

    /// Returns the features of a row.
    pub fn row(&self, index: usize) -> &[f64] {
        &self.inputs[index * self.width..(index + 1) * self.width]
    }

    /// Returns the given rows in the given order.
    #[must_use]
    pub fn select(&self, rows: &[u32]) -> Self {
        let inputs: Vec<&[f64]> = rows.iter().map(|row| self.row(*row as usize)).collect();
        let classes = rows.iter().map(|row| self.classes[*row as usize]);
        Self {
            width: self.width,
            inputs: inputs.concat(),
            classes: classes.collect(),
        }
    }

    /// Applies `side` × `side` average pooling to each row, viewed as a square image. The image's
    /// side length must be a multiple of `side`.
    #[must_use]
    pub fn pooled(&self, side: usize) -> Self {
        let from = self.width.isqrt();
        let to = from / side;
        let mut inputs = Vec::with_capacity(self.rows() * to * to);
        for image in self.inputs.chunks_exact(self.width) {
            for index in 0..to * to {
                let (row, column) = (index / to * side, index % to * side);
                let lines = (row..row + side).map(|line| line * from + column);
                let sum: f64 = lines.flat_map(|start| &image[start..start + side]).sum();
                inputs.push(sum / (side * side) as f64);
            }
        }

        Self {
            width: to * to,
            inputs,
            classes: self.classes.clone(),
        }
    }
}

/// One-hot encodes `classes` as a row-major matrix with `count` columns.
pub fn one_hot(classes: &[u32], count: usize) -> Vec<f64> {
    let mut rows = vec![0.0; classes.len() * count];
    for (row, class) in rows.chunks_exact_mut(count).zip(classes) {
        row[*class as usize] = 1.0;
    }
    rows
}
