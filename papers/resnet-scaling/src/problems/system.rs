//! The three-dimensional case, in which the weights' noise has random loadings and reverts to its
//! mean.
//!
//! The weights are a constant trend (Ā, b̄) plus increments of dWᴬ = −Wᴬ dt + v(t) q dB and dWᵇ =
//! v(t) r dB′, with v(t) = 1 + ½ sin 2πt. For joint noise, B′ = B. The network hₖ₊₁ = hₖ + σ(Aₖ
//! hₖ + bₖ) converges to dH = (Ā H + b̄) dt + dWᴬ H + dWᵇ + ½ σ″(0) Q dt. For joint noise Qᵢ = v²
//! Σₗ ((q H)ᵢₗ + rᵢₗ)²; independent noise has no cross terms.
//!
//! q and r are the loadings, B and B′ are Brownian motions, and σ is the activation.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into code that is compiled for wider vectors"
)]
#![expect(
    clippy::needless_range_loop,
    reason = "several arrays are read at one index, as in the formulas"
)]

use harness_numerics::kernels::vectorised_call;
use harness_numerics::normal::normal_vector;
use rand::Rng;
use serde::Deserialize;

use crate::fast::network::{Activation, Softplus};

const D: usize = 3;
/// The number of Brownian motions that drive the weights. The biases have as many.
pub(crate) const MOTIONS: usize = 4;
/// The number of paths that are simulated in SIMD lanes.
pub(crate) const LANES: usize = 8;
pub(crate) type Lanes = [f64; LANES];
type Vector = [Lanes; D];

/// Sets sum ← sum + factor · x.
#[inline(always)]
fn add(sum: &mut Lanes, factor: f64, x: &Lanes) {
    for lane in 0..LANES {
        sum[lane] += factor * x[lane];
    }
}

/// The coefficients of the system, which all paths share.
#[derive(Clone, Debug, PartialEq)]
pub struct Coefficients {
    /// The loadings qᵢⱼₗ, at `[i][j][l]`.
    pub weights: [[[f64; MOTIONS]; D]; D],
    /// The loadings rᵢₗ.
    pub biases: [[f64; MOTIONS]; D],
    /// The augmented matrix (Ā | b̄).
    pub trend: [[f64; D + 1]; D],
    /// The input x.
    pub start: [f64; D],
}

impl Coefficients {
    /// Draws q from N(0, 1/48), plus ½ on the diagonal for the first motion, and sets r = q x.
    /// Draws Ā from N(0, 1/3), b̄ from N(0, 1/4), and x with norm 0.6 √3.
    pub fn draw(rng: &mut impl Rng) -> Self {
        let loadings = normal_vector(rng, 0.5 / 12.0_f64.sqrt(), D * D * MOTIONS);
        let trend = normal_vector(rng, 1.0, D * (D + 1));
        let direction = normal_vector(rng, 1.0, D);
        let length = direction.iter().map(|x| x * x).sum::<f64>().sqrt();
        let start: [f64; D] = std::array::from_fn(|i| 0.6 * 3.0_f64.sqrt() / length * direction[i]);

        let mut weights = [[[0.0; MOTIONS]; D]; D];
        weights
            .as_flattened_mut()
            .as_flattened_mut()
            .copy_from_slice(&loadings);
        for i in 0..D {
            weights[i][i][0] += 0.5;
        }
        let biases =
            weights.map(|q| std::array::from_fn(|l| (0..D).map(|j| q[j][l] * start[j]).sum()));

        let deviation = |j: usize| if j < D { 1.0 / 3.0_f64.sqrt() } else { 0.5 };
        let trend =
            std::array::from_fn(|i| std::array::from_fn(|j| deviation(j) * trend[i * (D + 1) + j]));
        Self {
            weights,
            biases,
            trend,
            start,
        }
    }

    /// Simulates the weights and all equations on one fine grid, with joint or independent noise.
    /// Returns their states at t = 0, 1/points, …, 1.
    pub fn simulate(
        &self,
        noise: &[[Lanes; 2 * MOTIONS]],
        joint: bool,
        points: usize,
    ) -> Vec<State> {
        let stride = noise.len() / points;
        let dt = 1.0 / noise.len() as f64;

        vectorised_call(
            #[inline(always)]
            || {
                let mut state = State {
                    weights: [[[0.0; LANES]; D + 1]; D],
                    solutions: [self.start.map(|x| [x; LANES]); 4],
                };
                let mut states = vec![state.clone()];
                for (index, noise) in noise.iter().enumerate() {
                    let angle = 2.0 * std::f64::consts::PI * index as f64 * dt;
                    let v = 1.0 + 0.5 * libm::sin(angle);
                    self.advance(&mut state, noise, joint, dt, v);
                    if (index + 1) % stride == 0 {
                        states.push(state.clone());
                    }
                }
                states
            },
        )
    }

    /// Takes one Euler–Maruyama step for the weights and all equations.
    #[inline(always)]
    fn advance(
        &self,
        state: &mut State,
        noise: &[Lanes; 2 * MOTIONS],
        joint: bool,
        dt: f64,
        v: f64,
    ) {
        // The increment (dWᴬ | dWᵇ).
        let mut change = [[[0.0; LANES]; D + 1]; D];
        let bias_offset = if joint { 0 } else { MOTIONS };
        for i in 0..D {
            for l in 0..MOTIONS {
                for j in 0..D {
                    add(&mut change[i][j], v * self.weights[i][j][l], &noise[l]);
                }
                add(
                    &mut change[i][D],
                    v * self.biases[i][l],
                    &noise[bias_offset + l],
                );
            }
            for j in 0..D {
                add(&mut change[i][j], -dt, &state.weights[i][j]);
            }
        }

        // dH = ½ v² drift dt + (b̄ dt + dWᵇ) + (Ā dt + dWᴬ) H.
        for (h, equation) in state.solutions.iter_mut().zip(Equation::ALL) {
            let drift = self.drift(equation, joint, h);
            let mut next = *h;
            for i in 0..D {
                add(&mut next[i], 0.5 * v * v * dt, &drift[i]);
                for lane in 0..LANES {
                    next[i][lane] += dt * self.trend[i][D] + change[i][D][lane];
                }
                for j in 0..D {
                    for lane in 0..LANES {
                        let weight = dt * self.trend[i][j] + change[i][j][lane];
                        next[i][lane] += weight * h[j][lane];
                    }
                }
            }
            *h = next;
        }

        for (weights, change) in state.weights.iter_mut().zip(&change) {
            for (weights, change) in weights.iter_mut().zip(change) {
                add(weights, 1.0, change);
            }
        }
    }

    /// Returns an equation's drift beyond the trend, divided by ½ v².
    #[inline(always)]
    fn drift(&self, equation: Equation, joint: bool, h: &Vector) -> Vector {
        let mut drift = [[0.0; LANES]; D];
        if matches!(equation, Equation::DriftFree) {
            return drift;
        }

        // Only joint noise has the cross term in (q H + r)².
        let cross = if joint && !matches!(equation, Equation::Uncrossed) {
            2.0
        } else {
            0.0
        };
        for l in 0..MOTIONS {
            let mut diffusion = [[0.0; LANES]; D];
            for i in 0..D {
                let bias = self.biases[i][l];
                for j in 0..D {
                    add(&mut diffusion[i], self.weights[i][j][l], &h[j]);
                }
                for lane in 0..LANES {
                    let diffusion = diffusion[i][lane];
                    let square = diffusion * diffusion + bias * bias + cross * diffusion * bias;
                    drift[i][lane] += Softplus::CURVATURE * square;
                }
            }

            // Stratonovich's correction is the diffusion coefficient times its derivative q.
            if matches!(equation, Equation::Stratonovich) {
                for i in 0..D {
                    for j in 0..D {
                        let bias = if joint { self.biases[j][l] } else { 0.0 };
                        for lane in 0..LANES {
                            drift[i][lane] += self.weights[i][j][l] * (diffusion[j][lane] + bias);
                        }
                    }
                }
            }
        }
        drift
    }

    /// Returns the network's squared distance from each equation, maximised over the layers and
    /// summed over the paths.
    pub fn squared_errors(&self, states: &[State], depth: usize) -> [f64; 4] {
        let stride = (states.len() - 1) / depth;
        let step = 1.0 / depth as f64;
        let mut h: Vector = self.start.map(|x| [x; LANES]);
        let mut largest = [[0.0_f64; LANES]; 4];

        for layer in 1..=depth {
            let (before, after) = (&states[(layer - 1) * stride], &states[layer * stride]);
            let mut next = h;
            for i in 0..D {
                for lane in 0..LANES {
                    let weight = |j: usize| {
                        let change = after.weights[i][j][lane] - before.weights[i][j][lane];
                        step * self.trend[i][j] + change
                    };
                    let pre_activation =
                        weight(D) + (0..D).map(|j| weight(j) * h[j][lane]).sum::<f64>();
                    next[i][lane] += Softplus::value(pre_activation);
                }
            }
            h = next;

            for (largest, solution) in largest.iter_mut().zip(&after.solutions) {
                for lane in 0..LANES {
                    let differences = (0..D).map(|i| h[i][lane] - solution[i][lane]);
                    let square: f64 = differences.map(|difference| difference * difference).sum();
                    // A diverged solution has an infinite error.
                    let square = if square.is_nan() {
                        f64::INFINITY
                    } else {
                        square
                    };
                    largest[lane] = largest[lane].max(square);
                }
            }
        }
        largest.map(|lanes| lanes.iter().sum())
    }
}

/// The simulation state: the noise processes and all solutions at one time.
#[derive(Clone, Debug)]
pub struct State {
    /// The augmented matrix (Wᴬ | Wᵇ).
    pub weights: [[Lanes; D + 1]; D],
    /// The solutions H, in the order of [`Equation`].
    solutions: [Vector; 4],
}

/// The equation to compare with.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Equation {
    /// The true limit.
    Own,
    /// The limit without the cross terms of Q, as for independent noise.
    Uncrossed,
    /// The limit with the Stratonovich correction.
    Stratonovich,
    /// The limit without ½ σ″(0) Q.
    DriftFree,
}

impl Equation {
    const ALL: [Self; 4] = [
        Self::Own,
        Self::Uncrossed,
        Self::Stratonovich,
        Self::DriftFree,
    ];
}
