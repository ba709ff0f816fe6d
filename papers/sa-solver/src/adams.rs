//! SA-Solver: stochastic Adams steps with one evaluation of the denoiser each.
//!
//! λ = ln(α/σ), where α scales the data and σ the noise. h is a step in λ. Numbered comments quote
//! the pseudo-code of the paper's page.

use harness_numerics::kernels::axpy;
use libm::{exp, expm1};
use serde::Deserialize;

use crate::denoisers::Denoiser;
use crate::schedule::{noise, signal};

/// A stochastic Adams predictor–corrector method.
#[derive(Clone, Copy, Debug)]
pub struct Adams {
    /// The equation solved.
    pub sde: Sde,
    /// The interpolated quantity.
    pub prediction: Prediction,
    /// The number of evaluations that the predictor interpolates.
    pub predictor: usize,
    /// The number of evaluations that the corrector interpolates, including the new one. 0 disables
    /// it.
    pub corrector: usize,
    /// Whether the last steps keep the full order. Otherwise their order falls to 1, and the last
    /// step needs no evaluation.
    pub full_order: bool,
    /// Whether to follow the `few_steps` mode of the authors' code, which they recommend. It rescales
    /// two-point steps and takes the last step with τ = 0.
    pub few_steps: bool,
}

impl Adams {
    /// Integrates x along the grid. `fill_normal` fills a slice with standard normal numbers.
    pub fn solve(
        &self,
        grid: &[f64],
        denoiser: &dyn Denoiser,
        fill_normal: &mut dyn FnMut(&mut [f64]),
        x: &mut [f64],
    ) {
        // 1: history ← [denoise(x, first λ)]
        // The newest evaluation comes first.
        let mut history = vec![vec![0.0; x.len()]; self.predictor.max(self.corrector)];
        self.evaluate(grid[0], denoiser, x, &mut history[0]);

        // 2: for each step from λ = s to t = s + h:
        let last = grid.len() - 1;
        let mut base = vec![0.0; x.len()];
        for n in 1..=last {
            let (s, t) = (grid[n - 1], grid[n]);
            let max_order = if self.full_order { n } else { last - n + 1 };
            let sde = if self.few_steps && n == last {
                Sde::new(0.0)
            } else {
                self.sde
            };
            let step = Self { sde, ..*self };

            // 3: r ← exp(−τ²h)
            // 4: b ← r·(σₜ/σₛ)·x + σₜ·√(1 − r²)·(normal noise)
            let [state_factor, noise_factor] = step.factors(s, t);
            if noise_factor > 0.0 {
                fill_normal(&mut base);
            }
            for (base, x) in base.iter_mut().zip(&*x) {
                *base = state_factor * x + noise_factor * *base;
            }

            // 5: x ← b + I(3)
            let nodes = self.predictor.min(n).min(max_order);
            x.copy_from_slice(&base);
            step.add_integral(&grid[n - nodes..n], [s, t], &history, x);
            if n == last && !self.full_order {
                return;
            }

            // 6: append denoise(x, t) to history
            history.rotate_right(1);
            self.evaluate(t, denoiser, x, &mut history[0]);

            // 7: x ← b + I(4)
            if self.corrector > 0 {
                let nodes = self.corrector.min(n + 1).min(max_order + 1);
                x.copy_from_slice(&base);
                step.add_integral(&grid[n + 1 - nodes..=n], [s, t], &history, x);
            }
        }
    }

    fn evaluate(&self, lambda: f64, denoiser: &dyn Denoiser, x: &[f64], out: &mut [f64]) {
        denoiser.denoise(lambda, x, out);
        if self.prediction == Prediction::Noise {
            let (signal, noise) = (signal(lambda), noise(lambda));
            for (out, x) in out.iter_mut().zip(x) {
                *out = (x - signal * *out) / noise;
            }
        }
    }

    /// Returns the factors of x and of the new noise in a step from s to t.
    pub fn factors(&self, s: f64, t: f64) -> [f64; 2] {
        let step = t - s;
        let variance = self.sde.level * self.sde.level;
        match self.prediction {
            Prediction::Data => [
                exp(-self.sde.pull * step) * noise(t) / noise(s),
                noise(t) * (-expm1(-2.0 * variance * step)).sqrt(),
            ],
            Prediction::Noise => [
                signal(t) / signal(s),
                noise(t) * (variance * expm1(2.0 * step)).sqrt(),
            ],
        }
    }

    /// Adds the integral from s to t of the polynomial through the latest evaluations, at `nodes`.
    fn add_integral(&self, nodes: &[f64], step: [f64; 2], history: &[Vec<f64>], x: &mut [f64]) {
        for (index, values) in history[..nodes.len()].iter().rev().enumerate() {
            axpy(self.coefficient(nodes, index, step), values, x);
        }
        if self.few_steps {
            self.add_rescaling(nodes, step, history, x);
        }
    }

    /// Adds the authors' O(h³) modification of a two-point step with data prediction. It replaces the
    /// exact integral of the interpolant's linear term by its leading order in h.
    fn add_rescaling(&self, nodes: &[f64], [s, t]: [f64; 2], history: &[Vec<f64>], x: &mut [f64]) {
        if let (Prediction::Data, [older, newer]) = (self.prediction, nodes) {
            let rate = 1.0 + self.sde.pull;
            let h = t - s;
            let exact = (rate * h + expm1(-rate * h)) / (rate * rate);
            let weight = signal(t) * rate * (0.5 * h * h - exact) / (newer - older);
            axpy(weight, &history[0], x);
            axpy(-weight, &history[1], x);
        }
    }

    /// Returns the weight of the evaluation at `nodes[index]` in a step from s to t.
    pub fn coefficient(&self, nodes: &[f64], index: usize, [s, t]: [f64; 2]) -> f64 {
        // 8: I(n) = αₜ·∫₀ʰ (1 + τ²)·exp(−(1 + τ²)u)·Pₙ(t − u) du
        let rate = 1.0 + self.sde.pull;
        let integrand = |u: f64| {
            let kernel = match self.prediction {
                Prediction::Data => signal(t) * rate * exp(-rate * u),
                Prediction::Noise => -noise(t) * rate * exp(u),
            };
            lagrange_basis(nodes, index, t - u) * kernel
        };

        let half = 0.5 * (t - s);
        let rule = GAUSS_LEGENDRE.iter().map(|[node, weight]| {
            weight * (integrand(half * (1.0 - node)) + integrand(half * (1.0 + node)))
        });
        half * rule.sum::<f64>()
    }
}

/// Evaluates the polynomial that is 1 at `nodes[index]` and 0 at the other nodes.
fn lagrange_basis(nodes: &[f64], index: usize, lambda: f64) -> f64 {
    nodes
        .iter()
        .enumerate()
        .filter(|(other, _)| *other != index)
        .map(|(_, node)| (lambda - node) / (nodes[index] - node))
        .product()
}

/// The reverse SDE dx = [σ²x − (1 + pull)(x − αx̂)]dλ + level·σ√2 dw, where x̂ is the denoiser.
///
/// If pull = level², x has the distribution of the diffusion at every λ.
#[derive(Clone, Copy, Debug)]
pub struct Sde {
    /// τ: 0 for the ordinary differential equation, 1 for the usual reverse diffusion.
    pub level: f64,
    /// The rate at which earlier noise decays.
    pub pull: f64,
}

impl Sde {
    /// Creates the SDE with noise level τ that has the marginals of the diffusion.
    pub const fn new(level: f64) -> Self {
        let pull = level * level;
        Self { level, pull }
    }
}

/// The quantity that is interpolated between evaluations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Prediction {
    /// The denoiser x̂.
    #[default]
    Data,
    /// The noise (x − αx̂)/σ.
    Noise,
}

/// The positive nodes and the weights of the 16-point Gauss–Legendre rule on [−1, 1].
const GAUSS_LEGENDRE: [[f64; 2]; 8] = [
    [0.095_012_509_837_637_44, 0.189_450_610_455_068_47],
    [0.281_603_550_779_258_9, 0.182_603_415_044_923_6],
    [0.458_016_777_657_227_37, 0.169_156_519_395_002_55],
    [0.617_876_244_402_643_8, 0.149_595_988_816_576_82],
    [0.755_404_408_355_003, 0.124_628_971_256_533_95],
    [0.865_631_202_387_831_8, 0.095_158_511_682_492_9],
    [0.944_575_023_073_232_6, 0.062_253_523_938_647_776],
    [0.989_400_934_991_649_9, 0.027_152_459_411_754_058],
];
