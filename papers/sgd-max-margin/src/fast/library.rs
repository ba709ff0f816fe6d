//! SGD and the exact maximum-margin classifier on a user's data.

use harness_numerics::kernels::norm;
use harness_numerics::spectrum::largest_singular_value;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::extremes::min_or_nan;
use crate::fast::active_set::ActiveSet;
use crate::fast::matrix::Matrix;
use crate::problems::losses::Loss;
use crate::problems::sampler::{Order, Sampler};
use crate::problems::separator::{NoSeparator, Rows};
use crate::problems::theory::practical_step;

/// A binary classification dataset. Classifiers have no bias; add a column of ones for one.
#[derive(Clone, Debug)]
pub struct Dataset {
    rows: Rows,
    /// The largest singular value σ of the inputs.
    sigma: f64,
}

/// The reason why [`Dataset::new`] failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum DatasetError {
    /// The inputs do not form one non-empty row per label.
    #[error("expected one non-empty row of inputs per label")]
    Shape,
    /// The inputs have no positive, finite spectral norm.
    #[error("expected finite inputs that are not all zero")]
    Values,
}

impl Dataset {
    /// Creates a dataset from row-major inputs and one label per row.
    ///
    /// # Errors
    /// If the shapes do not match, or the inputs are not finite or are all zero.
    pub fn new(inputs: &[f64], labels: &[bool]) -> Result<Self, DatasetError> {
        if inputs.is_empty() || !inputs.len().is_multiple_of(labels.len()) {
            return Err(DatasetError::Shape);
        }
        if !norm(inputs).is_normal() {
            return Err(DatasetError::Values);
        }

        let dimension = inputs.len() / labels.len();
        let rows = inputs.chunks_exact(dimension).zip(labels);
        let signed = rows.flat_map(|(row, label)| row.iter().map(|x| if *label { *x } else { -x }));
        let values: Vec<f64> = signed.collect();
        let sigma = largest_singular_value(&values, labels.len(), dimension);
        Ok(Self {
            sigma: sigma.map_err(|_| DatasetError::Values)?,
            rows: Rows { dimension, values },
        })
    }

    /// Returns the hard-margin SVM, ŵ = argmin ‖w‖² subject to yₙ w·xₙ ≥ 1.
    ///
    /// # Errors
    /// If no hyperplane through the origin separates the classes, or rounding prevents a decision.
    pub fn max_margin_weights(&self) -> Result<Vec<f64>, NoSeparator> {
        let mut solver = ActiveSet::new(self.matrix());
        while !solver.step(self.matrix())? {}
        Ok(solver.weights().to_vec())
    }

    fn matrix(&self) -> Matrix<'_> {
        Matrix::Dense {
            dimension: self.rows.dimension,
            values: &self.rows.values,
        }
    }

    /// Returns the normalised margin minₙ yₙ w·xₙ/‖w‖, which is negative if a point is misclassified.
    ///
    /// # Panics
    /// If there is not one weight per column.
    pub fn margin(&self, weights: &[f64]) -> f64 {
        assert_eq!(
            weights.len(),
            self.rows.dimension,
            "expected one weight per column"
        );
        let margins = self.rows.margins(weights).into_iter();
        margins.fold(f64::INFINITY, min_or_nan) / norm(weights)
    }
}

/// The settings of minibatch SGD with a constant step size. Every epoch is reshuffled.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct Sgd {
    /// The loss; logistic by default.
    pub loss: Loss,
    /// The batch size; 1 by default. The last batch of an epoch takes the remaining rows.
    pub batch: usize,
    /// The step size per sample in units of 1/(βσ²); 1 by default. That is larger than the theorem's
    /// sufficient condition, and is what the experiments on real data use.
    pub step_factor: f64,
    /// The seed of the shuffles; 0 by default.
    pub seed: u64,
}

impl Default for Sgd {
    fn default() -> Self {
        Self {
            loss: Loss::Logistic,
            batch: 1,
            step_factor: 1.0,
            seed: 0,
        }
    }
}

impl Sgd {
    /// Trains from w = 0 and returns the weights.
    ///
    /// # Panics
    /// If the batch size is 0 or exceeds the number of rows.
    pub fn fit(&self, data: &Dataset, epochs: u64) -> Vec<f64> {
        let rows = data.matrix();
        let count = rows.count();
        assert!(
            (1..=count).contains(&self.batch),
            "expected a batch size from 1 to {count}"
        );

        let step = self.step_factor * practical_step(self.loss, data.sigma);
        let rng = ChaCha8Rng::seed_from_u64(self.seed);
        let mut sampler = Sampler::new(Order::Reshuffled, count, self.batch, rng);

        let mut weights = vec![0.0; rows.dimension()];
        for _ in 0..epochs {
            let order = sampler.next_epoch();
            rows.sgd_epoch(self.loss, step, self.batch, order, &mut weights);
        }
        weights
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_and_inseparable_data_are_reported() {
        let error = |inputs: &[f64], labels: &[bool]| Dataset::new(inputs, labels).err();
        assert_eq!(error(&[], &[]), Some(DatasetError::Shape));
        assert_eq!(error(&[1.0], &[]), Some(DatasetError::Shape));
        assert_eq!(error(&[1.0; 3], &[true; 2]), Some(DatasetError::Shape));
        assert_eq!(error(&[0.0], &[true]), Some(DatasetError::Values));
        assert_eq!(error(&[f64::NAN], &[true]), Some(DatasetError::Values));
        let contradictory = Dataset::new(&[1.0, 2.0], &[true, false]).expect("valid");
        assert!(matches!(
            contradictory.max_margin_weights(),
            Err(NoSeparator::Combination(_))
        ));
    }
}
