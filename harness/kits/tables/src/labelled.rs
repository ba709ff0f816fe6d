//! A table whose labels are classes.

use harness_cell::Dataset;

/// Rows with their classes.
#[derive(Clone, Debug, PartialEq)]
pub struct Labelled {
    /// Numbers in a row.
    pub width: usize,
    /// The rows, one after another.
    pub inputs: Vec<f64>,
    /// The class of every row, from 0.
    pub classes: Vec<u32>,
}

impl Labelled {
    /// A data set with its entries divided by `most`; the last column is the class.
    pub fn of(data: &Dataset, most: f64) -> Self {
        let mut inputs = Vec::with_capacity(data.rows * (data.columns - 1));
        for row in 0..data.rows {
            inputs.extend(data.features(row).iter().map(|x| x / most));
        }
        Self {
            width: data.columns - 1,
            inputs,
            classes: (0..data.rows).map(|row| data.label(row) as u32).collect(),
        }
    }

    /// Number of rows.
    pub const fn rows(&self) -> usize {
        self.classes.len()
    }

    /// One row.
    pub fn row(&self, index: usize) -> &[f64] {
        &self.inputs[index * self.width..(index + 1) * self.width]
    }

    /// These rows in this order.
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

    /// Every row a square image, of which blocks of `side` × `side` are replaced by their means;
    /// an image's side must be a multiple of `side`.
    #[must_use]
    pub fn pooled(&self, side: usize) -> Self {
        let from = self.width.isqrt();
        let to = from / side;
        let mut inputs = Vec::with_capacity(self.rows() * to * to);
        for image in self.inputs.chunks_exact(self.width) {
            for place in 0..to * to {
                let (row, column) = (place / to * side, place % to * side);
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

/// A row of `count` numbers for every class: 1 at the class and 0 elsewhere.
pub fn one_hot(classes: &[u32], count: usize) -> Vec<f64> {
    let mut rows = vec![0.0; classes.len() * count];
    for (row, class) in rows.chunks_exact_mut(count).zip(classes) {
        row[*class as usize] = 1.0;
    }
    rows
}
