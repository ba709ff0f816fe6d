//! The sampler that a cell's axes describe, and the evaluations that it spends.
//!
//! The Adams methods and DPM-Solver++ are reused, because they match released code.

use std::cell::Cell;

use harness_numerics::kernels::axpy;
use libm::exp;
use sa_solver::adams::Prediction;
use sa_solver::denoisers::Denoiser;
use sa_solver::methods::{Method, dpm_multistep};
use sa_solver::schedule::{Grid, noise, signal};

use crate::{adams, sampler};

/// A source of standard normal numbers, which is called once in each step.
pub(super) type Noise<'a> = &'a mut dyn FnMut(&mut [f64]);

/// Each Adams method, with the evaluations that its predictor and its corrector interpolate.
pub(super) const ADAMS_METHODS: [(&str, [usize; 2]); 11] = [
    ("p1", [1, 0]),
    ("ddim", [1, 0]),
    ("ancestral", [1, 0]),
    ("p2", [2, 0]),
    ("p3", [3, 0]),
    ("p1-c2", [1, 2]),
    ("p1-c4", [1, 4]),
    ("p2-c2", [2, 2]),
    ("p2-c3", [2, 3]),
    ("p3-c4", [3, 4]),
    ("sa-solver", [3, 4]),
];

/// The axes of the runner `sampling` that choose a sampler.
#[derive(Clone, Copy)]
pub(super) struct Settings {
    pub(super) method: &'static str,
    pub(super) mode: &'static str,
    pub(super) tau: f64,
    pub(super) steps: usize,
    /// One more axis, such as `wrong-drift=true`, or an empty string.
    pub(super) option: &'static str,
}

impl Settings {
    pub(super) fn axes(&self) -> String {
        format!(
            "method={} mode={} noise-level={} steps={} {}",
            self.method, self.mode, self.tau, self.steps, self.option
        )
    }

    pub(super) fn points(&self, grid: Grid) -> Vec<f64> {
        // n steps of Heun's method cost 2n − 1 evaluations.
        let steps = match self.method {
            "heun" => (1..=self.steps)
                .rfind(|n| 2 * n - 1 <= self.steps)
                .expect("at least one evaluation"),
            _ => self.steps,
        };
        match self.mode {
            "released" => grid.released_points(steps),
            _ => grid.points(steps),
        }
    }

    pub(super) fn sample(
        &self,
        grid: Grid,
        denoiser: &dyn Denoiser,
        draw: Noise<'_>,
        x: &mut [f64],
    ) {
        let points = self.points(grid);
        let [predictor, corrector] = match self.method {
            "nothing" => return,
            "dpm-2m" => return dpm_multistep(2, &points, denoiser, x),
            "dpm-3m" => return dpm_multistep(3, &points, denoiser, x),
            "heun" => return heun(&points, denoiser, x),
            "euler-maruyama" => return euler_maruyama(self.tau, &points, denoiser, draw, x),
            name => {
                ADAMS_METHODS
                    .iter()
                    .find(|row| row.0 == name)
                    .expect("an Adams method")
                    .1
            }
        };

        let mut solver = adams(self.tau, Prediction::Data, predictor, corrector);
        match self.option {
            "prediction=noise" => solver.prediction = Prediction::Noise,
            "wrong-drift=true" => solver.sde.pull = 0.0,
            _ => {}
        }
        solver.few_steps = self.mode == "released";
        solver.solve(&points, denoiser, draw, x);
    }
}

pub(super) fn denoised(denoiser: &dyn Denoiser, lambda: f64, x: &[f64]) -> Vec<f64> {
    let mut out = vec![0.0; x.len()];
    denoiser.denoise(lambda, x, &mut out);
    out
}

/// Returns ε = (x − αx̂)/σ.
fn predicted_noise(denoiser: &dyn Denoiser, lambda: f64, x: &[f64]) -> Vec<f64> {
    let pairs = x.iter().zip(denoised(denoiser, lambda, x));
    pairs
        .map(|(x, data)| (x - signal(lambda) * data) / noise(lambda))
        .collect()
}

/// Takes DDIM steps, and corrects all but the last by the trapezoidal rule for ε.
fn heun(points: &[f64], denoiser: &dyn Denoiser, x: &mut [f64]) {
    for n in 1..points.len() {
        let (s, t) = (points[n - 1], points[n]);
        let before = predicted_noise(denoiser, s, x);
        let data = denoised(denoiser, s, x);
        x.fill(0.0);
        axpy(signal(t), &data, x);
        axpy(noise(t), &before, x);

        if n + 1 < points.len() {
            let weight = 0.5 * noise(t) * (1.0 - exp(t - s));
            axpy(weight, &predicted_noise(denoiser, t, x), x);
            axpy(-weight, &before, x);
        }
    }
}

/// Discretises the reverse diffusion dx = ½β(x + (1 + τ²)·score)dt + τ√β dw, where β dt = 2σ²dλ.
fn euler_maruyama(
    tau: f64,
    points: &[f64],
    denoiser: &dyn Denoiser,
    draw: Noise<'_>,
    x: &mut [f64],
) {
    let mut draws = vec![0.0; x.len()];
    for step in points.windows(2) {
        let sigma = noise(step[0]);
        let beta = 2.0 * sigma * sigma * (step[1] - step[0]);
        let epsilon = predicted_noise(denoiser, step[0], x);
        draw(&mut draws);

        for i in 0..x.len() {
            let score = -epsilon[i] / sigma;
            x[i] += 0.5 * beta * (x[i] + (1.0 + tau * tau) * score) + tau * beta.sqrt() * draws[i];
        }
    }
}

/// A denoiser that counts its evaluations.
#[derive(Default)]
struct Counter(Cell<usize>);

impl Denoiser for Counter {
    fn denoise(&self, _lambda: f64, _x: &[f64], out: &mut [f64]) {
        self.0.set(self.0.get() + 1);
        out.fill(0.0);
    }
}

#[test]
fn every_sampler_spends_the_same_evaluations() {
    use Method::{Dpm2M, Dpm3M, EulerMaruyama, Heun, P1, P2C2, P3C4};

    for method in [P1, P2C2, P3C4, Dpm2M, Dpm3M, Heun, EulerMaruyama] {
        let counter = Counter::default();
        sampler(method, 0.6).sample(Grid::Time, 7, &counter, &mut |_| {}, &mut [0.3]);
        assert_eq!(counter.0.get(), 7, "{method:?}");
    }
}
