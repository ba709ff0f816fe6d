//! All samplers by name, and the baselines that are not Adams methods.

use harness_numerics::kernels::axpy;
use libm::{exp, expm1};
use serde::Deserialize;

use crate::adams::{Adams, Prediction, Sde};
use crate::denoisers::Denoiser;
use crate::schedule::{Grid, noise, signal};

/// A sampler. `P2C3` is the Adams method whose predictor interpolates two evaluations and whose
/// corrector interpolates three.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// No steps: the output is the initial noise.
    Nothing,
    /// The one-point predictor, which is DDIM for τ = 0 and ancestral sampling for τ = 1.
    #[serde(alias = "ddim", alias = "ancestral")]
    P1,
    /// The two-point predictor.
    P2,
    /// The three-point predictor.
    P3,
    /// The one-point predictor with the two-point corrector.
    P1C2,
    /// The one-point predictor with the four-point corrector.
    P1C4,
    /// The two-point predictor with the two-point corrector.
    P2C2,
    /// The two-point predictor with the three-point corrector.
    P2C3,
    /// The three-point predictor with the four-point corrector, which is the authors' default.
    #[serde(alias = "sa-solver")]
    P3C4,
    /// DPM-Solver++(2M), for τ = 0.
    #[serde(rename = "dpm-2m")]
    Dpm2M,
    /// DPM-Solver++(3M), for τ = 0.
    #[serde(rename = "dpm-3m")]
    Dpm3M,
    /// Heun's method in σ/α (Karras et al. 2022), for τ = 0.
    Heun,
    /// The Euler–Maruyama method.
    EulerMaruyama,
}

/// The variant of the Adams methods and of the grids.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SolverVariant {
    /// The plain Adams coefficients and the same τ in every step, on [`Grid::points`].
    #[default]
    Plain,
    /// [`Adams::few_steps`] on [`Grid::released_points`], as in the authors' code.
    Released,
}

impl SolverVariant {
    pub(crate) fn points(self, grid: Grid, steps: usize) -> Vec<f64> {
        match self {
            Self::Plain => grid.points(steps),
            Self::Released => grid.released_points(steps),
        }
    }
}

/// A method with its settings.
#[derive(Clone, Copy, Debug)]
pub struct Sampler {
    /// The method.
    pub method: Method,
    /// The equation solved.
    pub sde: Sde,
    /// See [`Adams`].
    pub prediction: Prediction,
    /// See [`Adams`].
    pub full_order: bool,
    /// The variant of the solver and of its grid.
    pub mode: SolverVariant,
}

impl Sampler {
    /// Transports x from noise to data with `steps` denoiser evaluations (one more with
    /// `full_order`). Heun's method evaluates the denoiser twice per step, so it takes half as many
    /// steps, rounded up. `fill_normal` fills a slice with standard normal numbers.
    pub fn sample(
        &self,
        grid: Grid,
        steps: usize,
        denoiser: &dyn Denoiser,
        fill_normal: &mut dyn FnMut(&mut [f64]),
        x: &mut [f64],
    ) {
        let points = self.mode.points(grid, steps);
        let (predictor, corrector) = match self.method {
            Method::Nothing => return,
            Method::Dpm2M => return dpm_multistep(2, &points, denoiser, x),
            Method::Dpm3M => return dpm_multistep(3, &points, denoiser, x),
            Method::Heun => return heun(&self.mode.points(grid, steps.div_ceil(2)), denoiser, x),
            Method::EulerMaruyama => {
                return euler_maruyama(self.sde, &points, denoiser, fill_normal, x);
            }
            Method::P1 => (1, 0),
            Method::P2 => (2, 0),
            Method::P3 => (3, 0),
            Method::P1C2 => (1, 2),
            Method::P1C4 => (1, 4),
            Method::P2C2 => (2, 2),
            Method::P2C3 => (2, 3),
            Method::P3C4 => (3, 4),
        };

        let adams = Adams {
            sde: self.sde,
            prediction: self.prediction,
            predictor,
            corrector,
            full_order: self.full_order,
            few_steps: self.mode == SolverVariant::Released,
        };
        adams.solve(&points, denoiser, fill_normal, x);
    }
}

/// Runs multistep DPM-Solver++ (Lu et al. 2022) with `order` evaluations per step, and fewer in the
/// first and last steps.
pub fn dpm_multistep(order: usize, grid: &[f64], denoiser: &dyn Denoiser, x: &mut [f64]) {
    let last = grid.len() - 1;
    let mut history = [0; 3].map(|_| vec![0.0; x.len()]);
    for n in 1..=last {
        let (s, t) = (grid[n - 1], grid[n]);
        history.rotate_right(1);
        denoiser.denoise(s, x, &mut history[0]);

        // The length of an earlier step relative to this one. The first steps do not use it.
        let ratio = |back: usize| match n.checked_sub(back + 1) {
            Some(node) => (grid[node + 1] - grid[node]) / (t - s),
            None => f64::NAN,
        };
        let (r0, r1) = (ratio(1), ratio(2));
        let h = t - s;
        let change = expm1(s - t);
        let state_factor = noise(t) / noise(s);
        let signal = signal(t);

        let order = order.min(n).min(last - n + 1);
        let [newest, older, oldest] = &history;
        for (((x, d), d_1), d_2) in x.iter_mut().zip(newest).zip(older).zip(oldest) {
            let first = (d - d_1) / r0;
            *x = state_factor * *x - signal * change * d;
            if order == 2 {
                *x -= signal * change * 0.5 * first;
            } else if order == 3 {
                let second = (d_1 - d_2) / r1;
                let slope = first + r0 * (first - second) / (r0 + r1);
                let curvature = (first - second) / (r0 + r1);
                *x += signal * (change / h + 1.0) * slope
                    - signal * ((change + h) / (h * h) - 0.5) * curvature;
            }
        }
    }
}

/// Runs Heun's method for z = x/α in r = σ/α, where dz/dr = (z − x̂)/r. The last step is an Euler
/// step.
fn heun(grid: &[f64], denoiser: &dyn Denoiser, x: &mut [f64]) {
    let last = grid.len() - 1;
    let mut data = x.to_vec();
    let mut next = x.to_vec();
    let mut next_data = x.to_vec();

    for n in 1..=last {
        let (s, t) = (grid[n - 1], grid[n]);
        let (alpha, alpha_next) = (signal(s), signal(t));
        let (r, r_next) = (exp(-s), exp(-t));

        // Take an Euler step.
        denoiser.denoise(s, x, &mut data);
        for ((next, x), data) in next.iter_mut().zip(&*x).zip(&data) {
            let z = x / alpha;
            *next = alpha_next * (z + (r_next - r) * (z - data) / r);
        }

        // Repeat it with the mean of the derivatives at both ends.
        if n < last {
            denoiser.denoise(t, &next, &mut next_data);
            let next_pairs = next.iter_mut().zip(&next_data);
            for ((x, data), (next, next_data)) in x.iter().zip(&data).zip(next_pairs) {
                let z = x / alpha;
                let derivative_sum = (z - data) / r + (*next / alpha_next - next_data) / r_next;
                *next = alpha_next * (z + 0.5 * (r_next - r) * derivative_sum);
            }
        }
        x.copy_from_slice(&next);
    }
}

/// Runs the Euler–Maruyama method for the SDE in λ.
fn euler_maruyama(
    sde: Sde,
    grid: &[f64],
    denoiser: &dyn Denoiser,
    fill_normal: &mut dyn FnMut(&mut [f64]),
    x: &mut [f64],
) {
    let mut data = x.to_vec();
    let mut draws = x.to_vec();
    for step in grid.windows(2) {
        let (signal, noise) = (signal(step[0]), noise(step[0]));
        let h = step[1] - step[0];
        denoiser.denoise(step[0], x, &mut data);
        fill_normal(&mut draws);

        let rate = 1.0 + sde.pull;
        for (x, data) in x.iter_mut().zip(&data) {
            *x += h * (noise * noise * *x - rate * (*x - signal * data));
        }
        axpy(sde.level * noise * (2.0 * h).sqrt(), &draws, x);
    }
}
