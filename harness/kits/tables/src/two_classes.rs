//! Binary classification tasks with labels +1 and −1.

use harness_cell::Dataset;

use crate::standardise::Moments;

/// A recipe that turns a dataset into a binary classification task.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct View {
    /// The label that becomes +1.
    pub positive: f64,
    /// The label that becomes −1, or `None` for one-versus-rest.
    pub negative: Option<f64>,
    /// The feature scaling.
    pub scaling: Scaling,
    /// Whether to append a constant feature 1.
    pub bias: bool,
}

/// A feature scaling method.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Scaling {
    /// No scaling.
    Raw,
    /// Division by a constant.
    Divided(f64),
    /// (x − mean)/std per column, using the mean and population standard deviation of the entire
    /// dataset. Constant columns become 0.
    Standardised,
}

/// A binary classification dataset, with rows in their original order.
#[derive(Clone, Debug, PartialEq)]
pub struct TwoClasses {
    /// The number of features per row.
    pub width: usize,
    /// The features in row-major order.
    pub inputs: Vec<f64>,
    /// The label of each row: +1 or −1.
    pub signs: Vec<f64>,
}

impl View {
    /// Applies the view to a dataset.
    pub fn of(&self, data: &Dataset) -> TwoClasses {
        let features = data.columns - 1;
        let width = features + usize::from(self.bias);
        let rows = (0..data.rows).map(|row| data.features(row));
        let moments = match self.scaling {
            Scaling::Raw | Scaling::Divided(_) => None,
            Scaling::Standardised => Some(Moments::of(features, rows)),
        };

        let mut inputs = Vec::new();
        let mut signs = Vec::new();
        for row in 0..data.rows {
            let Some(sign) = self.sign(data.label(row)) else {
                continue;
            };
            let start = inputs.len();
            inputs.extend_from_slice(data.features(row));
            if let Scaling::Divided(scale) = self.scaling {
                for x in &mut inputs[start..] {
                    *x /= scale;
                }
            }
            if let Some(moments) = &moments {
                moments.standardise(&mut inputs[start..]);
            }
            if self.bias {
                inputs.push(1.0);
            }
            signs.push(sign);
        }

        TwoClasses {
            width,
            inputs,
            signs,
        }
    }

    /// Maps a label to +1 or −1, or to `None` if the view excludes it.
    fn sign(&self, label: f64) -> Option<f64> {
        let is_class = |class: f64| (label - class).abs() < 0.5;
        if is_class(self.positive) {
            Some(1.0)
        } else if self.negative.is_none_or(is_class) {
            Some(-1.0)
        } else {
            None
        }
    }
}

impl TwoClasses {
    /// Returns the rows multiplied by their labels, so that every label becomes +1.
    pub fn absorbed(mut self) -> Vec<f64> {
        let rows = self.inputs.chunks_exact_mut(self.width);
        for (row, sign) in rows.zip(&self.signs) {
            for x in row {
                *x *= sign;
            }
        }
        self.inputs
    }
}
