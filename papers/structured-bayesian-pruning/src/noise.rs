//! Noise that is applied to a network's weights in every step and learnt together with them.
//!
//! Numbered comments quote the pseudo-code of the paper's page. Its loop over batches is
//! [`Task::train`](crate::training::Task::train).

use std::ops::Range;

use harness_numerics::elementary::{exp, ln, sigmoid};
use harness_numerics::kernels::{dot, vectorised_call};
use harness_numerics::normal::fill_inverted;
use harness_numerics::random;
use kit_nets::Network;
use rand_chacha::ChaCha8Rng;

use crate::posterior::Posterior;
use crate::training::Optimiser;

/// The paper's noise: a random factor for each unit, drawn once per batch. See [`Posterior`] for
/// the factor θ and its parameters μ and s.
#[derive(Clone, Debug)]
pub struct UnitNoise {
    factors: Factors,
    /// The lower bound a of ln θ.
    low: f64,
    /// The weight of the KL divergence, divided by the number of training images.
    divergence_weight: f64,
    /// The parameters μ of all units, followed by s of all units.
    pub parameters: Vec<f64>,
    /// The derivatives of ln θ with respect to the parameters.
    derivatives: Vec<f64>,
    /// The objective's gradient with respect to the parameters in the last step.
    pub gradient: Vec<f64>,
    optimiser: Optimiser,
}

impl Noise for UnitNoise {
    fn add_to(&mut self, weights: &mut [f64], rng: &mut ChaCha8Rng) {
        // 3: u ← uniform between Φ((−20 − μ)/σ) and Φ(−μ/σ)
        // 4: θ ← exp(μ + σ·Φ⁻¹(u))
        // `Posterior::draw` maps each sample from (0, 1) to that range, and then to θ.
        self.factors.values.fill_with(|| random::unit(rng));
        self.draw();

        // 5: multiply each unit's output by its θ
        self.factors.scale(weights);
    }

    fn learn(&mut self, _weights: &[f64], noisy: &[f64], gradient: &mut [f64], rate_factor: f64) {
        let units = self.factors.values.len();

        // 6: loss ← mean cross-entropy + (κ/N)·Σ KL(μ, σ)
        // `draw` has stored the gradient of the KL term. Each product is a unit's ∂loss/∂ln θ.
        for (unit, derivative) in self.factors.products(gradient, noisy).enumerate() {
            for index in [unit, units + unit] {
                self.gradient[index] += derivative * self.derivatives[index];
            }
        }
        self.factors.scale(gradient);

        // 7: take an Adam step on the weights, μ and log σ
        // The caller updates the weights.
        self.optimiser
            .step(rate_factor, &mut self.parameters, &self.gradient);
        let (locations, deviations) = self.parameters.split_at_mut(units);
        clip(locations, [self.low, 0.0]);
        clip(deviations, [-8.0, 5.0]);
    }
}

impl UnitNoise {
    /// Folds the mean factors into the trained weights, and returns which units to keep.
    pub(crate) fn finish(&self, weights: &mut [f64]) -> Vec<bool> {
        // 8: remove each unit with mean(θ) / std(θ) ≤ 1
        let is_kept = self
            .posteriors()
            .map(|posterior| posterior.signal_to_noise() > 1.0)
            .collect();

        // 9: multiply the other units' outputs by mean(θ)
        let mut means = self.factors.clone();
        means.values = self.posteriors().map(Posterior::mean).collect();
        means.scale(weights);
        is_kept
    }

    /// Creates almost noise-free factors, with μ = 0 and s = −5.
    pub fn new(
        network: &Network<f64>,
        low: f64,
        divergence_weight: f64,
        learning_rate: f64,
    ) -> Self {
        let factors = Factors::ones(network);
        let units = factors.values.len();
        Self {
            factors,
            low,
            divergence_weight,
            // 1: μ ← 0,  log σ ← −5
            parameters: [vec![0.0; units], vec![-5.0; units]].concat(),
            derivatives: vec![0.0; 2 * units],
            gradient: vec![0.0; 2 * units],
            optimiser: Optimiser::new(2 * units, learning_rate),
        }
    }

    /// Iterates over the units' learnt posteriors.
    pub fn posteriors(&self) -> impl Iterator<Item = Posterior> + '_ {
        let (locations, deviations) = self.parameters.split_at(self.factors.values.len());
        locations
            .iter()
            .zip(deviations)
            .map(|(location, deviation)| Posterior {
                location: *location,
                log_deviation: *deviation,
                low: self.low,
            })
    }

    /// Transforms uniform samples into factors θ, and computes all derivatives except that of the
    /// loss.
    fn draw(&mut self) {
        let factors = &mut self.factors.values[..];
        let units = factors.len();
        let (locations, deviations) = self.parameters.split_at(units);
        let (location_derivatives, deviation_derivatives) = self.derivatives.split_at_mut(units);
        let (location_gradient, deviation_gradient) = self.gradient.split_at_mut(units);
        let low = self.low;
        let weight = self.divergence_weight;

        vectorised_call(
            #[inline(always)]
            || {
                // Slicing to equal lengths lets the compiler remove the bounds checks in the loop.
                let deviations = &deviations[..units];
                let deviation_derivatives = &mut deviation_derivatives[..units];
                let deviation_gradient = &mut deviation_gradient[..units];

                for unit in 0..units {
                    let posterior = Posterior {
                        location: locations[unit],
                        log_deviation: deviations[unit],
                        low,
                    };
                    let (factor, derivatives) = posterior.draw(factors[unit]);
                    factors[unit] = factor;
                    location_derivatives[unit] = derivatives[0];
                    deviation_derivatives[unit] = derivatives[1];

                    let derivatives = posterior.divergence_slopes();
                    location_gradient[unit] = weight * derivatives[0];
                    deviation_gradient[unit] = weight * derivatives[1];
                }
            },
        );
    }
}

/// A perturbation applied to the weights before each gradient is computed.
pub trait Noise {
    /// Applies fresh noise to the weights.
    fn add_to(&mut self, weights: &mut [f64], rng: &mut ChaCha8Rng);

    /// Converts the gradient with respect to the noisy weights into the gradient with respect to
    /// the weights. Also updates the noise parameters, with `rate_factor` times their learning rate.
    fn learn(&mut self, weights: &[f64], noisy: &[f64], gradient: &mut [f64], rate_factor: f64);
}

/// A factor for each unit's output, applied to its outgoing weights. The units are the inputs and
/// hidden neurons, in layer order.
///
/// Used as [`Noise`], the factors are a fixed mask: 1, or 0 for pruned units.
#[derive(Clone, Debug)]
pub struct Factors {
    /// The index range of each unit's outgoing weights.
    outgoing: Vec<Range<usize>>,
    /// The factors.
    pub values: Vec<f64>,
}

impl Factors {
    /// Creates factors that are all 1.
    pub fn ones(network: &Network<f64>) -> Self {
        let outgoing: Vec<_> = network
            .parameter_ranges()
            .iter()
            .enumerate()
            .flat_map(|(layer, ranges)| {
                let (units, width) = network.shape(layer);
                let start = ranges.weights.start;
                (0..units).map(move |unit| start + unit * width..start + (unit + 1) * width)
            })
            .collect();
        let values = vec![1.0; outgoing.len()];
        Self { outgoing, values }
    }

    /// Creates a mask that is 1 for the kept units and 0 for the others.
    pub fn of_kept(network: &Network<f64>, kept: &[bool]) -> Self {
        let values = kept.iter().map(|kept| f64::from(u8::from(*kept)));
        Self {
            values: values.collect(),
            ..Self::ones(network)
        }
    }

    /// Multiplies the outgoing weights of every unit by its factor.
    pub fn scale(&self, weights: &mut [f64]) {
        vectorised_call(
            #[inline(always)]
            || {
                // Without random noise most factors are 1.
                let units = self.outgoing.iter().zip(&self.values);
                for (outgoing, factor) in units.filter(|unit| unit.1.to_bits() != 1.0_f64.to_bits())
                {
                    for weight in &mut weights[outgoing.clone()] {
                        *weight *= factor;
                    }
                }
            },
        );
    }

    /// Yields, for each unit, the dot product of `x` and `y` over its outgoing weights.
    pub fn products<'a>(&'a self, x: &'a [f64], y: &'a [f64]) -> impl Iterator<Item = f64> + 'a {
        self.outgoing
            .iter()
            .cloned()
            .map(|outgoing| dot(&x[outgoing.clone()], &y[outgoing]))
    }
}

impl Noise for Factors {
    fn add_to(&mut self, weights: &mut [f64], _rng: &mut ChaCha8Rng) {
        self.scale(weights);
    }

    fn learn(&mut self, _weights: &[f64], _noisy: &[f64], gradient: &mut [f64], _rate_factor: f64) {
        self.scale(gradient);
    }
}

fn clip(values: &mut [f64], [min, max]: [f64; 2]) {
    for value in values {
        *value = value.clamp(min, max);
    }
}

/// Variational dropout (Kingma, Salimans and Welling 2015; Molchanov, Ashukha and Vetrov 2017):
/// Gaussian noise with a learnt variance eᵛ on every weight.
#[derive(Clone, Debug)]
pub struct WeightNoise {
    /// The index range of each layer's weights.
    layers: Vec<Range<usize>>,
    divergence_weight: f64,
    /// The log-variance v of every weight. The entries for biases are unused.
    pub log_variances: Vec<f64>,
    draws: Vec<f64>,
    /// The objective's gradient with respect to the log-variances in the last step.
    pub gradient: Vec<f64>,
    optimiser: Optimiser,
}

impl WeightNoise {
    /// Creates almost noise-free weights, with v = −8.
    pub fn new(network: &Network<f64>, divergence_weight: f64, learning_rate: f64) -> Self {
        let count = network.parameters();
        let layers = network.parameter_ranges().iter();
        Self {
            layers: layers.map(|ranges| ranges.weights.clone()).collect(),
            divergence_weight,
            log_variances: vec![-8.0; count],
            draws: vec![0.0; count],
            gradient: vec![0.0; count],
            optimiser: Optimiser::new(count, learning_rate),
        }
    }

    /// Zeroes every weight whose noise variance is at least e³ times its square.
    pub fn remove_noisy(&self, weights: &mut [f64]) {
        for index in self.layers.iter().cloned().flatten() {
            if log_ratio(self.log_variances[index], weights[index]) >= 3.0 {
                weights[index] = 0.0;
            }
        }
    }
}

/// Returns λ = ln(variance/weight²).
#[inline]
fn log_ratio(log_variance: f64, weight: f64) -> f64 {
    log_variance - ln(weight * weight + 1e-12)
}

impl Noise for WeightNoise {
    fn add_to(&mut self, weights: &mut [f64], rng: &mut ChaCha8Rng) {
        fill_inverted(rng, &mut self.draws);
        let Self {
            layers,
            log_variances,
            draws,
            ..
        } = self;

        vectorised_call(
            #[inline(always)]
            || {
                for layer in &*layers {
                    let noise = log_variances[layer.clone()]
                        .iter()
                        .zip(&draws[layer.clone()]);
                    for (weight, (v, draw)) in weights[layer.clone()].iter_mut().zip(noise) {
                        *weight += exp(0.5 * v) * draw;
                    }
                }
            },
        );
    }

    fn learn(&mut self, weights: &[f64], noisy: &[f64], gradient: &mut [f64], rate_factor: f64) {
        // The constants of Molchanov et al.'s approximation of the KL divergence.
        const K1: f64 = 0.635_76;
        const K2: f64 = 1.8732;
        const K3: f64 = 1.486_95;

        let Self {
            layers,
            log_variances,
            gradient: noise_gradient,
            ..
        } = self;
        let divergence_weight = self.divergence_weight;

        vectorised_call(
            #[inline(always)]
            || {
                for layer in &*layers {
                    let weights = &weights[layer.clone()];
                    let count = weights.len();
                    let noisy = &noisy[layer.clone()][..count];
                    let v = &log_variances[layer.clone()][..count];
                    let gradient = &mut gradient[layer.clone()][..count];
                    let noise_gradient = &mut noise_gradient[layer.clone()][..count];

                    for index in 0..count {
                        let weight = weights[index];
                        let ratio = log_ratio(v[index], weight);
                        let q = sigmoid(K2 + K3 * ratio);
                        let derivative =
                            divergence_weight * (-K1 * K3 * q * (1.0 - q) - 0.5 * sigmoid(-ratio));
                        noise_gradient[index] =
                            0.5 * gradient[index] * (noisy[index] - weight) + derivative;
                        gradient[index] -= 2.0 * weight / (weight * weight + 1e-12) * derivative;
                    }
                }
            },
        );

        self.optimiser
            .step(rate_factor, &mut self.log_variances, &self.gradient);
        clip(&mut self.log_variances, [-20.0, 4.0]);
    }
}
