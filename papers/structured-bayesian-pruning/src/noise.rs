//! Noise that is put on a network's weights in every step, and learnt with them.

use std::ops::Range;

use harness_numerics::elementary::{exp, ln, sigmoid};
use harness_numerics::kernels::{dot, vectorised_call};
use harness_numerics::normal::fill_inverted;
use harness_numerics::random;
use kit_nets::Network;
use rand_chacha::ChaCha8Rng;

use crate::posterior::Posterior;
use crate::training::Optimiser;

/// What a step of training does to the weights before it takes their gradient.
pub trait Noise {
    /// Puts fresh noise on the weights.
    fn add_to(&mut self, weights: &mut [f64], random: &mut ChaCha8Rng);

    /// Turns the gradient in the noisy weights into that in the weights, and changes the noise by a
    /// step with `fade` times its learning rate.
    fn learn(&mut self, weights: &[f64], noisy: &[f64], gradient: &mut [f64], fade: f64);
}

/// A factor for each unit's output, which is one for its outgoing weights. Units are the inputs and
/// the hidden neurons, layer by layer. As [`Noise`] the factors are fixed: 1, or 0 for removed units.
#[derive(Clone, Debug)]
pub struct Factors {
    /// Where each unit's outgoing weights stand.
    outgoing: Vec<Range<usize>>,
    /// The factors.
    pub values: Vec<f64>,
}

impl Factors {
    /// All 1.
    pub fn ones(network: &Network<f64>) -> Self {
        let layers = network.places().iter().enumerate();
        let outgoing: Vec<_> = layers
            .flat_map(|(layer, places)| {
                let (units, width) = network.shape(layer);
                let start = places.weights.start;
                (0..units).map(move |unit| start + unit * width..start + (unit + 1) * width)
            })
            .collect();
        let values = vec![1.0; outgoing.len()];
        Self { outgoing, values }
    }

    /// 1 for the units that are kept, else 0.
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

    /// For every unit, the sum of products of its outgoing entries.
    pub fn products<'a>(&'a self, x: &'a [f64], y: &'a [f64]) -> impl Iterator<Item = f64> + 'a {
        let rows = self.outgoing.iter().cloned();
        rows.map(|outgoing| dot(&x[outgoing.clone()], &y[outgoing]))
    }
}

impl Noise for Factors {
    fn add_to(&mut self, weights: &mut [f64], _random: &mut ChaCha8Rng) {
        self.scale(weights);
    }

    fn learn(&mut self, _weights: &[f64], _noisy: &[f64], gradient: &mut [f64], _fade: f64) {
        self.scale(gradient);
    }
}

fn clip(values: &mut [f64], [least, most]: [f64; 2]) {
    for value in values {
        *value = value.clamp(least, most);
    }
}

/// The paper's noise: a random factor for each unit, drawn once for a batch.
#[derive(Clone, Debug)]
pub struct UnitNoise {
    factors: Factors,
    /// a: the lower end of ln θ.
    low: f64,
    /// What the KL divergence counts beside the mean loss: κ/N.
    divergence_weight: f64,
    /// μ of all units, then s of all units.
    pub parameters: Vec<f64>,
    /// The derivatives of ln θ in them.
    slopes: Vec<f64>,
    /// That of the objective in the last step.
    pub gradient: Vec<f64>,
    optimiser: Optimiser,
}

impl UnitNoise {
    /// Nearly none at the start: μ = 0, s = −5.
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
            parameters: [vec![0.0; units], vec![-5.0; units]].concat(),
            slopes: vec![0.0; 2 * units],
            gradient: vec![0.0; 2 * units],
            optimiser: Optimiser::new(2 * units, learning_rate),
        }
    }

    /// What was learnt about each unit.
    pub fn posteriors(&self) -> impl Iterator<Item = Posterior> + '_ {
        let (locations, deviations) = self.parameters.split_at(self.factors.values.len());
        let pairs = locations.iter().zip(deviations);
        pairs.map(|(location, deviation)| Posterior {
            location: *location,
            log_deviation: *deviation,
            low: self.low,
        })
    }

    /// Replaces uniform numbers by factors θ, and computes all derivatives but that of the loss.
    fn draw(&mut self) {
        let factors = &mut self.factors.values[..];
        let units = factors.len();
        let (locations, deviations) = self.parameters.split_at(units);
        let (location_slopes, deviation_slopes) = self.slopes.split_at_mut(units);
        let (location_gradient, deviation_gradient) = self.gradient.split_at_mut(units);
        let (low, weight) = (self.low, self.divergence_weight);
        vectorised_call(
            #[inline(always)]
            || {
                // Equal lengths that the compiler sees spare it all checks inside the loop.
                let deviations = &deviations[..units];
                let deviation_slopes = &mut deviation_slopes[..units];
                let deviation_gradient = &mut deviation_gradient[..units];
                for unit in 0..units {
                    let posterior = Posterior {
                        location: locations[unit],
                        log_deviation: deviations[unit],
                        low,
                    };
                    let (factor, slopes) = posterior.draw(factors[unit]);
                    factors[unit] = factor;
                    location_slopes[unit] = slopes[0];
                    deviation_slopes[unit] = slopes[1];
                    let slopes = posterior.divergence_slopes();
                    location_gradient[unit] = weight * slopes[0];
                    deviation_gradient[unit] = weight * slopes[1];
                }
            },
        );
    }
}

impl Noise for UnitNoise {
    fn add_to(&mut self, weights: &mut [f64], random: &mut ChaCha8Rng) {
        self.factors.values.fill_with(|| random::unit(random));
        self.draw();
        self.factors.scale(weights);
    }

    fn learn(&mut self, _weights: &[f64], noisy: &[f64], gradient: &mut [f64], fade: f64) {
        let units = self.factors.values.len();
        // ∂loss/∂ln θ of a unit.
        for (unit, slope) in self.factors.products(gradient, noisy).enumerate() {
            for place in [unit, units + unit] {
                self.gradient[place] += slope * self.slopes[place];
            }
        }
        self.factors.scale(gradient);
        self.optimiser
            .step(fade, &mut self.parameters, &self.gradient);
        let (locations, deviations) = self.parameters.split_at_mut(units);
        clip(locations, [self.low, 0.0]);
        clip(deviations, [-8.0, 5.0]);
    }
}

/// Variational dropout (Kingma, Salimans and Welling 2015; Molchanov, Ashukha and Vetrov 2017):
/// normal noise of a learnt variance eᵛ on every weight.
#[derive(Clone, Debug)]
pub struct WeightNoise {
    /// Where each layer's weights stand.
    layers: Vec<Range<usize>>,
    divergence_weight: f64,
    /// v of every weight; those of biases are not used.
    pub log_variances: Vec<f64>,
    draws: Vec<f64>,
    /// That of the objective in the last step.
    pub gradient: Vec<f64>,
    optimiser: Optimiser,
}

impl WeightNoise {
    /// Nearly none at the start: v = −8.
    pub fn new(network: &Network<f64>, divergence_weight: f64, learning_rate: f64) -> Self {
        let count = network.parameters();
        let layers = network.places().iter();
        Self {
            layers: layers.map(|places| places.weights.clone()).collect(),
            divergence_weight,
            log_variances: vec![-8.0; count],
            draws: vec![0.0; count],
            gradient: vec![0.0; count],
            optimiser: Optimiser::new(count, learning_rate),
        }
    }

    /// Sets the weights to 0 whose variance is e³ times their square or more.
    pub fn remove_noisy(&self, weights: &mut [f64]) {
        for place in self.layers.iter().cloned().flatten() {
            if log_ratio(self.log_variances[place], weights[place]) >= 3.0 {
                weights[place] = 0.0;
            }
        }
    }
}

/// λ: the logarithm of the variance over the squared weight.
#[inline]
fn log_ratio(log_variance: f64, weight: f64) -> f64 {
    log_variance - ln(weight * weight + 1e-12)
}

impl Noise for WeightNoise {
    fn add_to(&mut self, weights: &mut [f64], random: &mut ChaCha8Rng) {
        fill_inverted(random, &mut self.draws);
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

    fn learn(&mut self, weights: &[f64], noisy: &[f64], gradient: &mut [f64], fade: f64) {
        let Self {
            layers,
            log_variances,
            gradient: own,
            ..
        } = self;
        let divergence_weight = self.divergence_weight;
        vectorised_call(
            #[inline(always)]
            || {
                for layer in &*layers {
                    let (weights, noisy) = (&weights[layer.clone()], &noisy[layer.clone()]);
                    let count = weights.len();
                    let (noisy, v) = (&noisy[..count], &log_variances[layer.clone()][..count]);
                    let gradient = &mut gradient[layer.clone()][..count];
                    let own = &mut own[layer.clone()][..count];
                    for place in 0..count {
                        let weight = weights[place];
                        let ratio = log_ratio(v[place], weight);
                        let q = sigmoid(1.8732 + 1.486_95 * ratio);
                        let slope = divergence_weight
                            * (-0.635_76 * 1.486_95 * q * (1.0 - q) - 0.5 * sigmoid(-ratio));
                        own[place] = 0.5 * gradient[place] * (noisy[place] - weight) + slope;
                        gradient[place] -= 2.0 * weight / (weight * weight + 1e-12) * slope;
                    }
                }
            },
        );
        self.optimiser
            .step(fade, &mut self.log_variances, &self.gradient);
        clip(&mut self.log_variances, [-20.0, 4.0]);
    }
}
