//! Real data: least-squares regression from the pixels of handwritten digits to the indicator of
//! one digit.

use harness_cell::ranges::BoundedInt;
use harness_cell::{
    AxisError, CellContext, CellError, CellResult, Dataset, Experiment, Outcome, Setup, Shared,
};
use harness_numerics::dense::{cholesky, solve_lower};
use harness_numerics::kernels::{dot, norm, transposed_vector};
use harness_numerics::random::uniform_below;
use serde::Deserialize;

use crate::network::inner_products;
use crate::parameters::Choice as MethodChoice;
use crate::rates::NetworkWithBaselines;
use crate::setup::{InitialisedNetwork, check_size, extreme_eigenvalues};
use crate::start::{Architecture, Data};

/// A regression problem with d features, condensed to d examples with the same gradient as all n.
struct CondensedProblem {
    /// The concatenated examples: the columns of R, where R Rᵀ = X Xᵀ/σ₁² and σ₁ is the largest
    /// singular value of the features X.
    examples: Vec<f64>,
    /// Their responses, R⁻¹Xy/σ₁².
    target: Vec<f64>,
    /// The condition number κ.
    condition: f64,
}

impl CondensedProblem {
    /// Condenses the problem. `features` holds the rows of X, each as long as y.
    fn new(features: &[f64], responses: &[f64]) -> Result<Self, CellError> {
        let order = features.len() / responses.len();
        let mut products = inner_products(features, responses.len());
        let [smallest, largest] = extreme_eigenvalues(&products)?;
        products.iter_mut().for_each(|entry| *entry /= largest);

        let factor = cholesky(&products, order)
            .ok_or_else(|| CellError::Bug("the features are linearly dependent".into()))?;
        let rows = features.chunks_exact(responses.len());
        let mut target: Vec<f64> = rows.map(|row| dot(row, responses) / largest).collect();
        solve_lower(&factor, &mut target);

        let columns = (0..order).flat_map(|column| factor[column..].iter().step_by(order));
        Ok(Self {
            examples: columns.copied().collect(),
            target,
            condition: largest / smallest,
        })
    }
}

/// Returns the values centred and scaled to unit norm, or an empty vector if they are constant.
fn standardised(values: impl Iterator<Item = f64>) -> Vec<f64> {
    let mut values: Vec<f64> = values.collect();
    let mean = values.iter().sum::<f64>() / values.len() as f64;
    values.iter_mut().for_each(|value| *value -= mean);

    let length = norm(&values);
    if length == 0.0 || length.is_nan() {
        return Vec::new();
    }
    values.iter_mut().for_each(|value| *value /= length);
    values
}

/// Returns the standardised values of each pixel that varies, one pixel after another.
fn pixels(images: &Dataset) -> Vec<f64> {
    let pixel = |index: usize| (0..images.rows).map(move |row| images.features(row)[index]);
    let columns = (0..images.columns - 1).flat_map(|index| standardised(pixel(index)));
    columns.collect()
}

/// Refuses a user's images whose pixels are linearly dependent: the rates need a finite κ.
#[derive(Debug, Deserialize)]
pub(crate) struct DataCheck {}

impl Experiment for DataCheck {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let images = cell.dataset("digits")?;
        let pixels = pixels(images);
        if !pixels.is_empty() {
            let [smallest, largest] = extreme_eigenvalues(&inner_products(&pixels, images.rows))?;
            if smallest > 1e-12 * largest {
                return Ok(Outcome::Done);
            }
        }

        let reason = "its least-squares problem needs linearly independent pixels, but some are \
                      copies or combinations of others";
        Ok(Outcome::Skipped {
            reason: reason.to_owned(),
        })
    }
}

/// A set-up for comparing methods on digits. Each replicate draws the target digit and the weights.
#[derive(Debug, Deserialize)]
pub(crate) struct DigitsSetup {
    architecture: Architecture,
    /// The depth L.
    depth: BoundedInt<1, 64>,
    /// The width m.
    width: BoundedInt<1, 4096>,
}

impl Shared for DigitsSetup {
    const STREAMS: &'static [&'static str] = &["data", "weights"];

    type Made = NetworkWithBaselines;

    fn validate(&self) -> Result<(), AxisError> {
        check_size(self.depth.size(), self.width.size())
    }

    fn datasets(&self) -> Vec<&'static str> {
        vec!["digits"]
    }

    fn make(&self, setup: &Setup<'_, '_>) -> Result<NetworkWithBaselines, CellError> {
        let images = setup.dataset("digits")?;
        let classes = (0..images.rows)
            .map(|row| images.label(row) as u32 + 1)
            .max();
        let digit = uniform_below(&mut setup.stream("data")?, classes.unwrap_or(1));
        let is_target = |row| f64::from(images.label(row) as u32 == digit);
        let problem = CondensedProblem::new(
            &pixels(images),
            &standardised((0..images.rows).map(is_target)),
        )?;

        // Build the network for X = I, then multiply its first matrix by R.
        let input_dimension = problem.target.len();
        let identity_data = Data {
            inputs: input_dimension,
            outputs: 1,
            singular_values: vec![1.0; input_dimension],
            target: problem.target,
        };
        let (depth, width) = (self.depth.size(), self.width.size());
        let mut rng = setup.stream("weights")?;
        let mut network = self
            .architecture
            .network(&identity_data, depth, width, 1.0, &mut rng);

        // `network.inputs` holds that first matrix, with one column per example.
        let first_layer = network.inputs.clone();
        let columns = network.inputs.chunks_exact_mut(network.widths[0]);
        for (example, column) in problem.examples.chunks_exact(input_dimension).zip(columns) {
            transposed_vector(&first_layer, example, column);
        }

        InitialisedNetwork::new(network, self.architecture, width, problem.condition)
            .map(NetworkWithBaselines::new)
    }

    fn bytes(with_baselines: &NetworkWithBaselines) -> usize {
        with_baselines.initial.bytes()
    }
}

/// Measures the number of steps that a method needs on real data.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DigitsRegression {
    method: MethodChoice,
}

impl Experiment for DigitsRegression {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let with_baselines = cell.shared::<DigitsSetup>()?;
        cell.scalar(
            "condition-number",
            with_baselines.initial.spectral_info.condition,
        )?;
        with_baselines.run(cell, self.method)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn condensed_examples_have_the_gradient_of_all() {
        // X Xᵀ = ((2, 1), (1, 2)), with the eigenvalues 1 and 3.
        let features = [1.0, 1.0, 0.0, 0.0, 1.0, 1.0];
        let problem = CondensedProblem::new(&features, &[1.0, -2.0, 4.0]).expect("independent");
        assert!((problem.condition - 3.0).abs() < 1e-9);
        // At w = (2, −1) the residuals are (1, 3, −5), so the gradient is (4, −2)/3.
        let examples = problem.examples.chunks(2).zip(&problem.target);
        let residuals: Vec<f64> = examples.map(|(x, y)| dot(x, &[2.0, -1.0]) - y).collect();
        let mut gradient = [0.0; 2];
        transposed_vector(&problem.examples, &residuals, &mut gradient);
        assert!(norm(&[gradient[0] - 4.0 / 3.0, gradient[1] + 2.0 / 3.0]) < 1e-9);
    }

    #[test]
    fn a_constant_pixel_is_left_out() {
        assert!(standardised([3.0; 5].into_iter()).is_empty());
        let values = standardised([1.0, 1.0, 5.0, 5.0].into_iter());
        assert_eq!(values, [-0.5, -0.5, 0.5, 0.5]);
    }
}
