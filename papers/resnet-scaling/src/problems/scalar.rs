//! The one-dimensional case, in which the limits have closed forms.
//!
//! Each group of m layers shares one increment ΔB of a Brownian motion over a time m/L: hₖ₊₁ = hₖ +
//! σ(a ΔB/m · hₖ). The limit is the Itô equation dH = a H dB + μ H dt + c H² dt with μ = (1 − 1/m)
//! a²/2 and c = σ″(0) a²/(2m). For m = 1 this is Itô's equation with the drift from σ″(0); for m →
//! ∞ it is Stratonovich's equation without that drift.
//!
//! The solution is Hₜ = Gₜ/(1/x − c ∫₀ᵗ G) with Gₜ = exp(a Bₜ + (μ − a²/2) t), and ∂Hₜ/∂x = Hₜ²/(x²
//! Gₜ).
//!
//! L is the depth, σ the activation, a the noise scale and x the input.

use harness_numerics::elementary::exp_in_place;
use harness_numerics::kernels::{vectorised_call, widest_call};
use harness_numerics::normal::fill_inverted;
use rand::Rng;

use crate::extremes::max_or_nan;
use crate::fast::network::Activation;

/// The number of paths that are simulated in SIMD lanes.
pub(crate) const LANES: usize = 16;
pub(crate) type Lanes = [f64; LANES];

/// The noise scale a.
const NOISE_SCALE: f64 = 0.7;
/// The input x, which is negative so that no limit blows up.
const INPUT: f64 = -0.5;

/// The coefficients of a limit equation.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Equation {
    /// The linear drift μ.
    pub growth: f64,
    /// The quadratic drift c.
    pub curvature: f64,
}

impl Equation {
    /// Returns the equation for the given 1/m and σ″(0).
    pub fn of(inverse_group: f64, curvature: f64) -> Self {
        let half_variance = 0.5 * NOISE_SCALE * NOISE_SCALE;
        Self {
            growth: (1.0 - inverse_group) * half_variance,
            curvature: inverse_group * curvature * half_variance,
        }
    }
}

/// Brownian paths on a fine grid in [0, 1].
#[derive(Debug)]
pub struct Paths {
    /// a Bₜ.
    motion: Vec<Lanes>,
    /// exp(a Bₜ − a² t/2).
    martingale: Vec<Lanes>,
}

impl Paths {
    /// Draws paths with `steps` steps.
    pub fn draw(steps: usize, rng: &mut impl Rng) -> Self {
        let mut motion = vec![[0.0; LANES]; steps + 1];
        fill_inverted(rng, motion[1..].as_flattened_mut());
        let increment_scale = NOISE_SCALE / (steps as f64).sqrt();
        let half_variance = 0.5 * NOISE_SCALE * NOISE_SCALE;

        let mut martingale = motion.clone();
        let mut sums = [0.0; LANES];
        for (index, (path, exponent)) in motion.iter_mut().zip(&mut martingale).enumerate() {
            let drift = half_variance * index as f64 / steps as f64;
            for lane in 0..LANES {
                sums[lane] += increment_scale * path[lane];
                path[lane] = sums[lane];
                exponent[lane] = sums[lane] - drift;
            }
        }
        exp_in_place(martingale.as_flattened_mut());
        Self { motion, martingale }
    }

    const fn steps(&self) -> usize {
        self.motion.len() - 1
    }

    /// Returns Hₜ and ∂H₁/∂Hₜ at t = 0, 1/points, …, 1. The integral uses the trapezoidal rule on
    /// the fine grid.
    pub fn limit(&self, equation: Equation, points: usize) -> Vec<[Lanes; 2]> {
        let stride = self.steps() / points;
        let dt = 1.0 / self.steps() as f64;
        let factor = libm::exp(equation.growth * dt);

        vectorised_call(
            #[inline(always)]
            || {
                let mut limit = Vec::with_capacity(points + 1);
                limit.push([[INPUT; LANES], [1.0; LANES]]);

                // Gₜ is the martingale times the trend exp(μ t).
                let mut trend = 1.0;
                let mut integral = [0.0; LANES];
                let mut g = [1.0; LANES];
                for interval in self.martingale[1..].chunks_exact(stride) {
                    for martingale in interval {
                        trend *= factor;
                        for lane in 0..LANES {
                            let next_g = trend * martingale[lane];
                            integral[lane] += 0.5 * dt * (g[lane] + next_g);
                            g[lane] = next_g;
                        }
                    }

                    let mut values = [[0.0; LANES]; 2];
                    for lane in 0..LANES {
                        let h = g[lane] / (1.0 / INPUT - equation.curvature * integral[lane]);
                        values[0][lane] = h;
                        values[1][lane] = h * h / (INPUT * INPUT * g[lane]);
                    }
                    limit.push(values);
                }

                // Convert ∂Hₜ/∂x to ∂H₁/∂Hₜ by the chain rule.
                let end = limit[points][1];
                for [_, derivative] in &mut limit {
                    for lane in 0..LANES {
                        derivative[lane] = end[lane] / derivative[lane];
                    }
                }
                limit
            },
        )
    }

    /// Returns hₖ and ∂hₖ₊₁/∂hₖ for a network with groups of `group` layers. The last derivative is
    /// 1.
    pub fn network<A: Activation>(&self, depth: usize, group: usize) -> Vec<[Lanes; 2]> {
        let stride = self.steps() / depth * group;
        let fraction = 1.0 / group as f64;

        widest_call(
            #[inline(always)]
            || {
                let mut h = [INPUT; LANES];
                let mut layers = Vec::with_capacity(depth + 1);
                for layer in 0..depth {
                    let from = layer / group * stride;
                    let (before, after) = (&self.motion[from], &self.motion[from + stride]);
                    let mut factors = [0.0; LANES];
                    let previous = h;
                    for lane in 0..LANES {
                        let weight = fraction * (after[lane] - before[lane]);
                        let s = A::value(weight * h[lane]);
                        factors[lane] = 1.0 + weight * A::slope(s);
                        h[lane] += s;
                    }
                    layers.push([previous, factors]);
                }
                layers.push([h, [1.0; LANES]]);
                layers
            },
        )
    }
}

/// Returns the squared errors of hₖ and of ∂`h_L`/∂hₖ against their limits, maximised over the
/// group boundaries and summed over the paths. The limit's number of steps must be a multiple of
/// the depth.
pub fn squared_errors(layers: &[[Lanes; 2]], limit: &[[Lanes; 2]], group: usize) -> [f64; 2] {
    let stride = (limit.len() - 1) / (layers.len() - 1);
    let largest = vectorised_call(
        #[inline(always)]
        || {
            let mut largest = [[0.0_f64; LANES]; 2];
            let mut product = [1.0; LANES];
            for (layer, [h, factors]) in layers.iter().enumerate().rev() {
                for lane in 0..LANES {
                    product[lane] *= factors[lane];
                }
                if layer % group > 0 {
                    continue;
                }

                for (part, values) in [h, &product].into_iter().enumerate() {
                    for lane in 0..LANES {
                        let error = (values[lane] - limit[layer * stride][part][lane]).abs();
                        largest[part][lane] = max_or_nan(largest[part][lane], error);
                    }
                }
            }
            largest
        },
    );

    largest.map(|lanes| lanes.iter().map(|error| error * error).sum())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_diverged_path_makes_the_errors_nan() {
        let limit = [[[1.0; LANES]; 2]; 3];
        let mut layers = limit;
        layers[1][0][0] = f64::NAN;
        layers[1][1][0] = f64::NAN;
        let [state, derivative] = squared_errors(&layers, &limit, 1);
        assert!(state.is_nan() && derivative.is_nan());
    }
}
