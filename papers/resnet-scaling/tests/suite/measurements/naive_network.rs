//! A trained network as a list of layers, and the definitions of its metrics.

use resnet_scaling::fast::network::{Delta, Network};

use super::formulas::{
    Sigma, activate, add, distance, dot, maximum, mean, norm, root_mean_square, scale,
};
use super::naive_data::Sample;

/// The layer h ↦ h + δ σ(h A + b).
#[derive(Clone)]
pub(super) struct Layer {
    delta: f64,
    /// A in row-major order.
    pub(super) a: Vec<f64>,
    b: Vec<f64>,
}

impl Layer {
    /// Sets δ, and rescales A and b so that δ A and δ b stay the same.
    fn rescale(&mut self, delta: f64) {
        self.a = scale(self.delta / delta, &self.a);
        self.b = scale(self.delta / delta, &self.b);
        self.delta = delta;
    }
}

#[derive(Clone)]
pub(super) struct NaiveNetwork {
    pub(super) layers: Vec<Layer>,
    sigma: Sigma,
    has_delta_per_layer: bool,
}

/// The metrics of one network, as `experiments.toml` defines them.
#[derive(Clone, Copy)]
pub(super) struct Metrics {
    pub(super) scale: f64,
    pub(super) max_norm: f64,
    pub(super) sum_norm: f64,
    pub(super) total_norm: f64,
    pub(super) increment_ratio: f64,
    pub(super) weight_variation: f64,
    pub(super) linear_error: f64,
    pub(super) neural_error: f64,
    pub(super) path_variation: f64,
    pub(super) bend: f64,
}

impl NaiveNetwork {
    pub(super) fn new<const D: usize>(network: &Network<f32, D>, sigma: Sigma) -> Self {
        let has_delta_per_layer = network.delta == Delta::Layered;
        let mut layers = Vec::new();
        for (k, block) in network.weights.chunks(Network::<f32, D>::BLOCK).enumerate() {
            let block: Vec<f64> = block.iter().copied().map(f64::from).collect();
            let delta = if has_delta_per_layer {
                network.scales[k]
            } else {
                network.scales[0].abs()
            };
            layers.push(Layer {
                delta: delta.into(),
                a: block[..D * D].to_vec(),
                b: block[D * D..][..D].to_vec(),
            });
        }
        Self {
            layers,
            sigma,
            has_delta_per_layer,
        }
    }

    fn hidden_states(&self, x: &[f64]) -> Vec<Vec<f64>> {
        let mut h = vec![x.to_vec()];
        for (k, layer) in self.layers.iter().enumerate() {
            let mut z = layer.b.clone();
            for (input, row) in h[k].iter().zip(layer.a.chunks(x.len())) {
                for (z, weight) in z.iter_mut().zip(row) {
                    *z += input * weight;
                }
            }
            h.push(add(&h[k], layer.delta, &activate(self.sigma, &z)));
        }
        h
    }

    pub(super) fn output(&self, x: &[f64]) -> Vec<f64> {
        self.hidden_states(x).remove(self.layers.len())
    }

    /// Measures the weights, and the hidden states of the first 64 samples.
    pub(super) fn measure(&self, samples: &[Sample]) -> Metrics {
        let deltas: Vec<f64> = self.layers.iter().map(|layer| layer.delta.abs()).collect();
        let mut matrices = Vec::new();
        for (layer, &delta) in self.layers.iter().zip(&deltas) {
            let factor = if self.has_delta_per_layer { delta } else { 1.0 };
            matrices.push(scale(factor, &layer.a));
        }
        let norms: Vec<f64> = matrices.iter().map(|a| norm(a)).collect();
        let increments: Vec<f64> = matrices
            .windows(2)
            .map(|a| distance(&a[1], &a[0]))
            .collect();
        let sum = matrices[1..]
            .iter()
            .fold(matrices[0].clone(), |sum, a| add(&sum, 1.0, a));

        let samples = &samples[..64];
        let mut gaps = Vec::new();
        let mut steps = Vec::new();
        let mut second_differences = Vec::new();
        for Sample { x, y } in samples {
            let h = self.hidden_states(x);
            gaps.push(distance(x, y));
            steps.extend(h.windows(2).map(|h| distance(&h[1], &h[0])));
            for h in h.windows(3) {
                second_differences.push(distance(&add(&h[2], 1.0, &h[0]), &scale(2.0, &h[1])));
            }
        }

        Metrics {
            scale: mean(&deltas),
            max_norm: maximum(&norms),
            sum_norm: norm(&sum),
            total_norm: norm(&norms),
            increment_ratio: maximum(&increments) / maximum(&norms),
            weight_variation: dot(&increments, &increments),
            linear_error: self.distance_from(&self.linear_ode(), samples) / root_mean_square(&gaps),
            neural_error: self.neural_error(1.0, samples),
            path_variation: dot(&steps, &steps) / dot(&gaps, &gaps),
            bend: root_mean_square(&second_differences) / root_mean_square(&steps),
        }
    }

    /// Returns the relative error of the neural ODE with the constant c on the first 64 samples.
    pub(super) fn neural_error(&self, c: f64, samples: &[Sample]) -> f64 {
        let samples = &samples[..64];
        let gaps: Vec<f64> = samples.iter().map(|s| distance(&s.x, &s.y)).collect();
        self.distance_from(&self.neural_ode(c), samples) / root_mean_square(&gaps)
    }

    /// Returns the root-mean-square distance between the outputs of two networks.
    fn distance_from(&self, other: &Self, samples: &[Sample]) -> f64 {
        let distances: Vec<f64> = samples
            .iter()
            .map(|sample| distance(&self.output(&sample.x), &other.output(&sample.x)))
            .collect();
        root_mean_square(&distances)
    }

    /// Returns Euler's method for dh/dt = L δ (h A + b).
    fn linear_ode(&self) -> Self {
        Self {
            sigma: |z| z,
            ..self.clone()
        }
    }

    /// Returns Euler's method for dh/dt = c σ((L δ / c) (h A + b)).
    fn neural_ode(&self, c: f64) -> Self {
        let mut ode = self.clone();
        for layer in &mut ode.layers {
            layer.rescale(c / self.layers.len() as f64);
        }
        ode
    }

    /// Returns the factor by which smoothing raises the loss, or NaN below 64 layers.
    pub(super) fn trend_ratio(&self, smoothing: &str, samples: &[Sample]) -> f64 {
        if self.layers.len() < 64 {
            return f64::NAN;
        }
        self.smooth(smoothing).squared_error(&samples[..64]) / self.squared_error(&samples[..64])
    }

    fn squared_error(&self, samples: &[Sample]) -> f64 {
        let errors: Vec<f64> = samples
            .iter()
            .map(|sample| distance(&self.output(&sample.x), &sample.y))
            .collect();
        dot(&errors, &errors)
    }

    /// Replaces each layer by the mean of its neighbours in one of 32 windows.
    fn smooth(&self, smoothing: &str) -> Self {
        let mut rescaled = self.layers.clone();
        if self.has_delta_per_layer {
            for layer in &mut rescaled {
                let keeps_sign = smoothing != "signed";
                layer.rescale(if keeps_sign {
                    layer.delta.signum()
                } else {
                    1.0
                });
            }
        }

        let depth = rescaled.len();
        let mut layers = Vec::new();
        for index in 0..32 {
            let window = &rescaled[index * depth / 32..(index + 1) * depth / 32];
            for layer in window {
                let mut neighbours: Vec<&Layer> = window.iter().collect();
                if smoothing == "by-sign" {
                    neighbours.retain(|other| other.delta * layer.delta > 0.0);
                }
                let weight = 1.0 / neighbours.len() as f64;
                let mut a = vec![0.0; layer.a.len()];
                let mut b = vec![0.0; layer.b.len()];
                for neighbour in neighbours {
                    a = add(&a, weight, &neighbour.a);
                    b = add(&b, weight, &neighbour.b);
                }
                layers.push(Layer { a, b, ..*layer });
            }
        }
        Self { layers, ..*self }
    }
}
