//! The paper's experiment, as on its page. Numbered comments quote the pseudo-code.
//!
//! This form is for reading, and the optimised forms are tested against it.

use libm::{log, pow, tanh};

/// An input x and its target y.
pub type Sample = [Vec<f64>; 2];

/// A residual network with the activation tanh and one residual step for all layers.
#[derive(Clone, Debug)]
pub struct Network {
    /// The residual step δ.
    pub delta: f64,
    /// The weight matrix of each layer, in row-major order.
    pub a: Vec<Vec<f64>>,
    /// The bias of each layer.
    pub b: Vec<Vec<f64>>,
}

/// Trains one network per depth, as [`Network::train`] does, and returns α, β(sum) and β(max).
pub fn exponents(networks: Vec<Network>, batches: &[Vec<Sample>], epochs: usize) -> [f64; 3] {
    let (mut deltas, mut sums, mut maxima) = (Vec::new(), Vec::new(), Vec::new());
    // 1: for each depth L of a geometric sequence:
    for mut network in networks {
        let depth = network.a.len() as f64;
        // 5: train δ, A and b to minimise the mean of (network(x) − y)²
        network.train(batches, epochs);
        // 6: record |δ|, s = ‖Σ A[k]‖ and a = max ‖A[k]‖
        let sum = (0..network.a[0].len()).map(|i| network.a.iter().map(|a| a[i]).sum());
        let norms = network.a.iter().map(|a| norm(a));
        deltas.push((depth, network.delta.abs()));
        sums.push((depth, norm(&sum.collect::<Vec<f64>>())));
        maxima.push((depth, norms.fold(0.0, f64::max)));
    }
    // 7: α ← −slope of log |δ| against log L
    let alpha = -log_log_slope(&deltas);
    // 8: β(sum) ← 1 − slope of log s against log L
    let beta_of_sum = 1.0 - log_log_slope(&sums);
    // 9: β(max) ← −slope of log a against log L
    let beta_of_max = -log_log_slope(&maxima);
    [alpha, beta_of_sum, beta_of_max]
}

impl Network {
    /// Returns the hidden states, from the input to the output.
    pub fn forward(&self, x: &[f64]) -> Vec<Vec<f64>> {
        // 2: network(x): h ← x
        let mut h = vec![x.to_vec()];
        // 3: for k = 1, …, L: h ← h + |δ|·tanh(h A[k] + b[k])
        for k in 0..self.a.len() {
            let next = |j: usize| h[k][j] + self.delta.abs() * self.branch(k, &h[k], j);
            h.push((0..x.len()).map(next).collect());
        }
        // 4: return h
        h
    }

    /// Returns entry j of tanh(h A + b) in layer k.
    fn branch(&self, k: usize, h: &[f64], j: usize) -> f64 {
        let d = h.len();
        tanh((0..d).map(|i| h[i] * self.a[k][i * d + j]).sum::<f64>() + self.b[k][j])
    }

    /// Trains with Adam at a learning rate of 0.01, until an epoch's mean loss is below 0.01. The
    /// experiments also reshuffle the samples in every epoch.
    pub fn train(&mut self, batches: &[Vec<Sample>], epochs: usize) {
        let mut moments = vec![(0.0, 0.0); self.parameters().count()];
        let mut t = 0.0;
        for _ in 0..epochs {
            let mut mean_loss = 0.0;
            for batch in batches {
                let (loss, mut gradient) = self.loss_and_gradient(batch);
                mean_loss += loss / batches.len() as f64;
                t += 1.0;
                let pairs = self.parameters().zip(gradient.parameters());
                for ((parameter, &mut g), (m, v)) in pairs.zip(&mut moments) {
                    (*m, *v) = (0.9 * *m + 0.1 * g, 0.999 * *v + 0.001 * g * g);
                    let (m, v) = (*m / (1.0 - pow(0.9, t)), *v / (1.0 - pow(0.999, t)));
                    *parameter -= 0.01 * m / (v.sqrt() + 1e-8);
                }
            }
            if mean_loss < 0.01 {
                break;
            }
        }
    }

    /// Returns the mean squared error and its gradient, by backpropagation.
    fn loss_and_gradient(&self, batch: &[Sample]) -> (f64, Self) {
        let (mut loss, mut gradient) = (0.0, self.clone());
        gradient.parameters().for_each(|entry| *entry = 0.0);
        for [x, y] in batch {
            let (h, d, depth) = (self.forward(x), x.len(), self.a.len());
            let count = (batch.len() * d) as f64;
            let error: Vec<f64> = (0..d).map(|j| h[depth][j] - y[j]).collect();
            loss += error.iter().map(|e| e * e).sum::<f64>() / count;
            // g is the gradient with respect to the hidden state.
            let mut g: Vec<f64> = error.iter().map(|e| 2.0 * e / count).collect();
            for k in (0..depth).rev() {
                for (j, above) in g.clone().into_iter().enumerate() {
                    let s = self.branch(k, &h[k], j);
                    let u = above * self.delta.abs() * (1.0 - s * s);
                    gradient.delta += above * self.delta.signum() * s;
                    gradient.b[k][j] += u;
                    for (i, g) in g.iter_mut().enumerate() {
                        gradient.a[k][i * d + j] += h[k][i] * u;
                        *g += self.a[k][i * d + j] * u;
                    }
                }
            }
        }
        (loss, gradient)
    }

    fn parameters(&mut self) -> impl Iterator<Item = &mut f64> {
        let weights = self.a.iter_mut().chain(&mut self.b).flatten();
        weights.chain([&mut self.delta])
    }
}

/// Returns the Frobenius norm.
fn norm(matrix: &[f64]) -> f64 {
    matrix.iter().map(|entry| entry * entry).sum::<f64>().sqrt()
}

/// Returns the least-squares slope of log y against log x.
fn log_log_slope(points: &[(f64, f64)]) -> f64 {
    let mean = points.iter().map(|&(x, _)| log(x)).sum::<f64>() / points.len() as f64;
    let centred = || points.iter().map(|&(x, y)| (log(x) - mean, log(y)));
    centred().map(|(x, y)| x * y).sum::<f64>() / centred().map(|(x, _)| x * x).sum::<f64>()
}
