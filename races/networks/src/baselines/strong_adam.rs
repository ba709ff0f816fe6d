//! The best recipe that we found for Adam, and further changes to it that measure the race's resolution.

use kit_race::{Settings, Stop};
use optimisers::{LayerKind, Oracle};

use super::{EPSILON, clipping_factor, iterate_from, momentum};
use crate::workloads::{Scales, scale_of};

/// The settings that are not tuned. Lengths are fractions of the steps.
#[derive(Clone, Copy)]
pub(super) struct Recipe {
    beta_2: f64,
    warm_up: f64,
    /// The length of the linear decay at the end.
    decay: f64,
    /// The fraction of the learning rate at which the decay ends.
    floor: f64,
    /// The time constant of the moving average that is returned; 0 for the last iterate.
    averaging: f64,
    /// Applies to the weight matrices.
    weight_decay: f64,
    rate_factors: &'static [(LayerKind, f64)],
    initial_scales: Scales,
}

impl Recipe {
    const STRONG: Self = Self {
        beta_2: 0.95,
        warm_up: 0.01,
        decay: 0.5,
        floor: 0.0,
        averaging: 0.0,
        weight_decay: 0.0,
        rate_factors: &[],
        initial_scales: &[],
    };

    pub(super) const AVERAGED: Self = Self {
        floor: 0.5,
        averaging: 0.08,
        ..Self::STRONG
    };

    pub(super) const LAYERWISE: Self = Self {
        rate_factors: &[(LayerKind::Embedding, 1.5), (LayerKind::Gain, 0.4)],
        ..Self::AVERAGED
    };

    /// The result of a joint search over all of these settings.
    pub(super) const SEARCHED: Self = Self {
        beta_2: 0.88,
        warm_up: 0.005,
        decay: 0.65,
        floor: 0.3,
        averaging: 0.09,
        weight_decay: 0.015,
        rate_factors: &[
            (LayerKind::Embedding, 1.7),
            (LayerKind::Head, 0.55),
            (LayerKind::Gain, 0.6),
        ],
        initial_scales: &[
            ("query", 0.45),
            ("key", 0.45),
            ("value", 1.15),
            ("output", 0.6),
            ("up", 0.8),
            ("down", 0.8),
            (".gain", 1.45),
            ("gain", 1.25),
            ("head", 0.25),
        ],
    };

    /// Returns the factor of the learning rate at step t = 0, 1, ….
    fn schedule(&self, t: f64, steps: f64) -> f64 {
        let rise = (t + 1.0) / (self.warm_up * steps).floor().max(1.0);
        let fall = self.floor + (1.0 - self.floor) * (steps - t) / (self.decay * steps);
        rise.min(fall).min(1.0)
    }

    fn rate_factor(&self, kind: LayerKind) -> f64 {
        self.rate_factors
            .iter()
            .find(|(listed, _)| *listed == kind)
            .map_or(1.0, |(_, factor)| *factor)
    }

    pub(super) fn run(
        &self,
        oracle: &mut dyn Oracle,
        settings: &Settings<'_>,
    ) -> Result<Vec<f64>, Stop> {
        let peak = settings["rate"];
        let beta_1 = momentum(settings);
        let beta_2 = self.beta_2;
        let steps = oracle.budget() as f64;
        let layers = oracle.layers();

        let mut start = oracle.start();
        for layer in &layers {
            let scale = scale_of(self.initial_scales, &layer.name);
            start[layer.range.clone()]
                .iter_mut()
                .for_each(|x| *x *= scale);
        }

        let mut first_moment = vec![0.0; start.len()];
        let mut second_moment = vec![0.0; start.len()];
        let mut beta_1_power = 1.0;
        let mut beta_2_power = 1.0;
        let mut average = start.clone();
        let weight = 1.0 / (self.averaging * steps).max(1.0);

        iterate_from(
            oracle,
            start,
            #[inline(always)]
            |t, x, gradient| {
                beta_1_power *= beta_1;
                beta_2_power *= beta_2;
                let clip = clipping_factor(gradient);
                // Nesterov's mixture of the momentum and the gradient, with Dozat's bias corrections.
                let m_weight = beta_1 / (1.0 - beta_1_power * beta_1);
                let g_weight = (1.0 - beta_1) / (1.0 - beta_1_power);
                let correction = 1.0 / (1.0 - beta_2_power);

                for layer in &layers {
                    let rate = peak * self.schedule(t as f64, steps) * self.rate_factor(layer.kind);
                    let kept = 1.0 - rate * self.weight_decay * f64::from(layer.shape.len() > 1);
                    let range = || layer.range.clone();
                    let moments = first_moment[range()]
                        .iter_mut()
                        .zip(&mut second_moment[range()]);
                    for ((m, v), (x, g)) in
                        moments.zip(x[range()].iter_mut().zip(&gradient[range()]))
                    {
                        let g = clip * g;
                        *m += (1.0 - beta_1) * (g - *m);
                        *v += (1.0 - beta_2) * (g * g - *v);
                        let direction = m_weight * *m + g_weight * g;
                        *x = kept * *x - rate * direction / ((*v * correction).sqrt() + EPSILON);
                    }
                }

                for (average, x) in average.iter_mut().zip(x) {
                    *average = (1.0 - weight) * *average + weight * *x;
                }
            },
        )?;
        Ok(average)
    }
}

/// Adam with Nesterov momentum (Dozat 2016), β₂ = 0.95 and clipping. The learning rate warms up for 1 % of the steps
/// and decays over their second half.
pub fn strong_adam(oracle: &mut dyn Oracle, settings: &Settings<'_>) -> Result<Vec<f64>, Stop> {
    Recipe::STRONG.run(oracle, settings)
}
