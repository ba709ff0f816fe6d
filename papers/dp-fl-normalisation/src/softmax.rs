//! Clients that train a softmax regression on their own images.

use harness_numerics::real::Real;
use kit_layers::product::{Matrix, add_product, multiply};
use kit_vision::Images;

use crate::server::Bound;

/// Images as rows of a matrix X, with a last column of ones for the bias.
pub(crate) struct Examples {
    inputs: Vec<f32>,
    labels: Vec<u8>,
}

impl Examples {
    pub(crate) fn gather(images: &Images<'_>, rows: &[u32]) -> Self {
        let mut inputs = Vec::with_capacity(rows.len() * (images.pixels() + 1));
        for row in rows {
            inputs.extend(images.image(*row as usize));
            inputs.push(1.0);
        }
        let labels = rows.iter().map(|row| images.label(*row as usize));
        Self {
            inputs,
            labels: labels.collect(),
        }
    }

    fn matrix(&self) -> Matrix<'_> {
        let rows = self.labels.len();
        Matrix::new(&self.inputs, rows, self.inputs.len() / rows)
    }

    /// Returns the fraction of examples whose class has a larger logit than every other class.
    pub(crate) fn accuracy(&self, weights: Matrix<'_>, classes: usize) -> f64 {
        let mut logits = vec![0.0; self.labels.len() * classes];
        multiply(self.matrix(), weights, &mut logits);
        let rows = logits.chunks_exact(classes).zip(&self.labels);
        let correct = rows.filter(|(logits, label)| {
            let true_logit = logits[usize::from(**label)];
            logits.iter().filter(|other| **other < true_logit).count() + 1 == classes
        });
        correct.count() as f64 / self.labels.len() as f64
    }
}

/// A client's examples and their Gram matrix `G = XXᵀ`.
pub(crate) struct Client {
    examples: Examples,
    gram: Vec<f32>,
}

impl Client {
    pub(crate) fn new(examples: Examples) -> Self {
        let mut gram = vec![0.0; examples.labels.len().pow(2)];
        multiply(examples.matrix(), examples.matrix().t(), &mut gram);
        Self { examples, gram }
    }
}

/// Local gradient descent on the mean cross-entropy, for clients with equally many examples.
///
/// A gradient is `XᵀR` for the residuals R, so the steps update the logits through G, and the sum of
/// the gradients is `XᵀS` for the sum S of the residuals.
pub(crate) struct LocalDescent {
    steps: usize,
    classes: usize,
    logits: Vec<f32>,
    residuals: Vec<f32>,
    sums: Vec<f32>,
}

impl LocalDescent {
    pub(crate) fn new(steps: usize, rows: usize, classes: usize) -> Self {
        let zeros = vec![0.0; rows * classes];
        Self {
            steps,
            classes,
            logits: zeros.clone(),
            residuals: zeros.clone(),
            sums: zeros,
        }
    }

    /// Adds the client's bounded update to `total`. The weights are inputs × classes.
    pub(crate) fn add_update(
        &mut self,
        client: &Client,
        weights: Matrix<'_>,
        step_size: f32,
        bound: Bound,
        total: &mut [f32],
    ) {
        let examples = &client.examples;
        let classes = self.classes;
        let rows = examples.labels.len();
        let gram = Matrix::new(&client.gram, rows, rows);

        multiply(examples.matrix(), weights, &mut self.logits);
        self.sums.fill(0.0);
        for _ in 0..self.steps {
            self.accumulate_residuals(&examples.labels);
            let residuals = Matrix::new(&self.residuals, rows, classes);
            add_product(-step_size, gram, residuals, &mut self.logits);
        }

        // ‖XᵀS‖² = ⟨S, GS⟩.
        let sums = Matrix::new(&self.sums, rows, classes);
        multiply(gram, sums, &mut self.residuals);
        let terms = self.sums.iter().zip(&self.residuals);
        let squared_norm = terms.map(|(s, gs)| f64::from(s * gs)).sum();
        let factor = bound.factor(squared_norm) as f32;
        add_product(factor, examples.matrix().t(), sums, total);
    }

    /// Sets the residuals to the gradient with respect to the logits, and adds them to the sums.
    fn accumulate_residuals(&mut self, labels: &[u8]) {
        let rows = self.residuals.chunks_exact_mut(self.classes);
        for (residuals, logits) in rows.zip(self.logits.chunks_exact(self.classes)) {
            let max = logits.iter().copied().fold(f32::NEG_INFINITY, f32::max);
            for (residual, logit) in residuals.iter_mut().zip(logits) {
                *residual = logit - max;
            }
        }
        f32::exp_in_place(&mut self.residuals);

        let scale = 1.0 / labels.len() as f32;
        for (residuals, label) in self.residuals.chunks_exact_mut(self.classes).zip(labels) {
            let factor = scale / residuals.iter().sum::<f32>();
            residuals.iter_mut().for_each(|p| *p *= factor);
            residuals[usize::from(*label)] -= scale;
        }

        for (sum, residual) in self.sums.iter_mut().zip(&self.residuals) {
            *sum += residual;
        }
    }
}

#[cfg(test)]
mod tests {
    use harness_testkit::near;

    use super::*;

    const SHAPE: [usize; 3] = [4, 5, 3];

    /// Returns the sum of the gradients of three steps of size 0.3, by forming the weights.
    fn naive_update(examples: &Examples, start: &[f32]) -> Vec<f64> {
        let [rows, width, classes] = SHAPE;
        let mut sum = vec![0.0; start.len()];
        for _ in 0..3 {
            let weights = start.iter().zip(&sum).map(|(w, u)| f64::from(*w) - 0.3 * u);
            let weights: Vec<f64> = weights.collect();
            for (x, label) in examples.inputs.chunks(width).zip(&examples.labels) {
                let logit = |c: usize| -> f64 {
                    let terms = (0..width).map(|j| f64::from(x[j]) * weights[j * classes + c]);
                    terms.sum()
                };
                let total: f64 = (0..classes).map(|c| libm::exp(logit(c))).sum();
                for (index, sum) in sum.iter_mut().enumerate() {
                    let (j, c) = (index / classes, index % classes);
                    let residual =
                        libm::exp(logit(c)) / total - f64::from(c == usize::from(*label));
                    *sum += f64::from(x[j]) * residual / rows as f64;
                }
            }
        }
        sum
    }

    #[test]
    fn an_update_is_the_bounded_sum_of_the_local_gradients() {
        let [rows, width, classes] = SHAPE;
        let wave = |count, rate: f32| (0..count).map(move |i| libm::sinf(rate * (i * i) as f32));
        let client = Client::new(Examples {
            inputs: wave(rows * width, 0.7).collect(),
            labels: vec![0, 2, 2, 1],
        });
        let start: Vec<f32> = wave(width * classes, 1.3).collect();
        let update = naive_update(&client.examples, &start);
        let norm = harness_numerics::kernels::norm(&update);
        for (bound, factor) in [
            (Bound::clip(2.0 * norm), 1.0),
            (Bound::clip(0.5 * norm), 0.5),
            (Bound::normalise(2.0 * norm), 2.0),
        ] {
            let (weights, mut total) =
                (Matrix::new(&start, width, classes), vec![0.0; start.len()]);
            LocalDescent::new(3, rows, classes)
                .add_update(&client, weights, 0.3, bound, &mut total);
            let found: Vec<f64> = total.iter().map(|x| f64::from(*x) / factor).collect();
            near(&found, &update, 1e-5);
        }
    }
}
