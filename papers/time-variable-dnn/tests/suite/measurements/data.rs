//! The training and test sets, with the loss and error of one example.

use std::sync::LazyLock;

use harness_cell::Dataset;
use harness_numerics::random::{standard_normal, uniform};
use harness_testkit::conformance::dataset;
use kit_tables::shuffled;
use libm::{exp, log, sqrt};
use rand_chacha::ChaCha8Rng;
use time_variable_dnn::waves::reflections;

/// The training examples come first. Batches of 4 leave two of them out of each epoch.
pub(super) const EXAMPLES: usize = 14;
pub(super) const TESTS: usize = 37;

pub(super) struct Example {
    pub(super) input: Vec<f64>,
    /// A one-hot class, or six permittivities.
    pub(super) target: Vec<f64>,
    class: Option<usize>,
}

impl Example {
    /// Returns the gradient of the loss with respect to the outputs: the prediction minus the target.
    pub(super) fn residuals(&self, outputs: &[f64]) -> Vec<f64> {
        let total: f64 = outputs.iter().map(|z| exp(*z)).sum();
        let prediction = |z: f64| {
            if self.class.is_some() {
                exp(z) / total
            } else {
                z
            }
        };
        outputs
            .iter()
            .zip(&self.target)
            .map(|(z, y)| prediction(*z) - y)
            .collect()
    }

    pub(super) fn loss(&self, outputs: &[f64]) -> f64 {
        match self.class {
            Some(class) => log(outputs.iter().map(|z| exp(z - outputs[class])).sum()),
            None => self.residuals(outputs).iter().map(|r| r * r / 2.0).sum(),
        }
    }

    pub(super) fn error(&self, outputs: &[f64]) -> f64 {
        match self.class {
            Some(class) => f64::from(outputs.iter().any(|z| *z > outputs[class])),
            None => self.residuals(outputs).iter().map(|r| r * r / 6.0).sum(),
        }
    }
}

pub(super) fn digits(rng: &mut ChaCha8Rng) -> Vec<Example> {
    static DIGITS: LazyLock<Dataset> = LazyLock::new(|| dataset("digits"));

    shuffled(DIGITS.rows, rng)[..EXAMPLES + TESTS]
        .iter()
        .map(|row| {
            let row = DIGITS.row(*row as usize);
            let class = row[64] as usize;
            Example {
                input: row[..64].iter().map(|pixel| pixel / 16.0).collect(),
                target: (0..10).map(|digit| f64::from(digit == class)).collect(),
                class: Some(class),
            }
        })
        .collect()
}

/// Returns noisy reflections, standardised by the moments of the training examples alone.
pub(super) fn waves(rng: &mut ChaCha8Rng) -> Vec<Example> {
    let mut examples = Vec::new();
    for _ in 0..EXAMPLES + TESTS {
        // A uniform variable on [−1, 1] has the variance 1/3.
        let draws = [(); 6].map(|()| uniform(rng, -1.0, 1.0));
        let exact = reflections(&draws.map(|u| 3.75 + 2.25 * u)).concat();
        examples.push(Example {
            input: exact
                .iter()
                .map(|x| x + 0.003 * standard_normal(rng))
                .collect(),
            target: draws.map(|u| sqrt(3.0) * u).to_vec(),
            class: None,
        });
    }

    for feature in 0..16 {
        let column = examples[..EXAMPLES]
            .iter()
            .map(|example| example.input[feature]);
        let mean = column.clone().sum::<f64>() / EXAMPLES as f64;
        let variance = column.map(|x| (x - mean) * (x - mean)).sum::<f64>() / EXAMPLES as f64;
        for example in &mut examples {
            example.input[feature] = (example.input[feature] - mean) / sqrt(variance);
        }
    }
    examples
}
