//! Our smaller version of [`crate::lotka_volterra`], with random problems and a choice of solvers.
//!
//! It is variational inference for the parameters of the Lotka–Volterra ODE `x' = x(a − by)`,
//! `y' = y(dx − c)`, with prey x and predators y observed at t = 1, …, 5.
#![expect(clippy::inline_always, reason = "compiled for wider vectors")]

use std::array::from_fn;

use harness_numerics::elementary::exp;
use harness_numerics::kernels::vectorised_call;
use harness_numerics::normal::{fill_inverted, normal_vector};
use harness_numerics::random::uniform;
use rand::Rng;

use crate::descent::{Objective, Random};

/// Means and standard deviations of the prior of `x₀`, `y₀`, a, b, c and d.
pub const PRIOR: [[f64; 6]; 2] = [
    [1.25, 0.5, 1.0, 0.5, 1.75, 0.5],
    [0.25, 0.1, 0.2, 0.1, 0.25, 0.1],
];

/// The lower bound on every parameter.
const MIN_PARAMETER: f64 = 0.05;
/// The number of times at which both populations are observed.
const TIMES: usize = 5;
/// The standard deviation of the observation noise.
const NOISE: f64 = 0.1;
/// The weight of the KL term relative to the mean squared error: 2·`NOISE`² per observation.
const WEIGHT: f64 = 0.002;
/// The number of parameter samples processed together.
const LANES: usize = 8;
/// One number per sample.
pub type Lanes = [f64; LANES];
/// The length of a state that holds only x and y.
pub const VALUES: usize = 2;
/// The length of a state that also holds their derivatives with respect to each parameter.
pub const TANGENTS: usize = 14;

/// The ODE solver.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Solver {
    /// Euler's method, with first-order error.
    Euler,
    /// The classical Runge–Kutta method, with fourth-order error.
    Rk4,
}

/// Evaluates the right-hand side of the ODE, and of the tangent equations if the state has them.
#[inline(always)]
fn slope<const N: usize>([_, _, a, b, c, d]: &[Lanes; 6], state: &[Lanes; N]) -> [Lanes; N] {
    let mut slope = [[0.0; LANES]; N];
    for i in 0..LANES {
        let (x, y) = (state[0][i], state[1][i]);
        let (growth, decline) = (a[i] - b[i] * y, d[i] * x - c[i]);
        slope[0][i] = x * growth;
        slope[1][i] = y * decline;

        // The direct derivatives of x' and y' with respect to each parameter.
        let direct = [0.0, 0.0, 0.0, 0.0, x, 0.0, -x * y, 0.0, 0.0, -y, 0.0, x * y];
        for index in (2..N).step_by(2) {
            let (u, v) = (state[index][i], state[index + 1][i]);
            slope[index][i] = growth * u - b[i] * x * v + direct[index - 2];
            slope[index + 1][i] = d[i] * y * u + decline * v + direct[index - 1];
        }
    }
    slope
}

/// Returns state + size · slope.
#[inline(always)]
fn advance<const N: usize>(
    mut state: [Lanes; N],
    step_size: f64,
    slope: &[Lanes; N],
) -> [Lanes; N] {
    for (value, slope) in state.iter_mut().zip(slope) {
        (0..LANES).for_each(|i| value[i] += step_size * slope[i]);
    }
    state
}

impl Solver {
    /// Returns the states at t = 1, …, 5, using `steps` steps per unit of time. N is [`VALUES`] or
    /// [`TANGENTS`].
    pub fn solve<const N: usize>(self, start: &[Lanes; 6], steps: usize) -> [[Lanes; N]; TIMES] {
        // Initially, ∂x/∂x₀ and ∂y/∂y₀ are 1.
        let mut state: [Lanes; N] = from_fn(|index| match index {
            0 | 1 => start[index],
            _ => [f64::from(u8::from(index == 2 || index == 5)); LANES],
        });

        let mut states = [state; TIMES];
        vectorised_call(
            #[inline(always)]
            || {
                for recorded in &mut states {
                    for _ in 0..steps {
                        state = self.step(start, state, 1.0 / steps as f64);
                    }
                    *recorded = state;
                }
            },
        );
        states
    }

    #[inline(always)]
    fn step<const N: usize>(
        self,
        start: &[Lanes; 6],
        current: [Lanes; N],
        step_size: f64,
    ) -> [Lanes; N] {
        let k1 = slope(start, &current);
        if self == Self::Euler {
            return advance(current, step_size, &k1);
        }

        let k2 = slope(start, &advance(current, step_size / 2.0, &k1));
        let k3 = slope(start, &advance(current, step_size / 2.0, &k2));
        let k4 = slope(start, &advance(current, step_size, &k3));
        let outer_sum = advance(k1, 1.0, &k4);
        let inner_sum = advance(k2, 1.0, &k3);
        advance(
            current,
            step_size / 6.0,
            &advance(outer_sum, 2.0, &inner_sum),
        )
    }
}

/// Variational inference with a Gaussian posterior. The variables are its means m and log standard
/// deviations ρ, both in units of the prior's standard deviations.
#[derive(Clone, Debug)]
pub struct Inference {
    solver: Solver,
    /// The number of steps per unit of time at level 0.
    shortest: usize,
    observed: [[f64; 2]; TIMES],
    /// The 64 fixed samples on which the loss is evaluated, in antithetic pairs.
    pub judges: Vec<[Lanes; 6]>,
}

/// Maps standard normal samples ε to posterior samples `max(0.05, μ + σ∘(m + e^ρ∘ε))`.
fn parameters(x: &[f64; 12], draws: &[Lanes; 6]) -> [Lanes; 6] {
    from_fn(|index| {
        let [mean, prior_deviation] = PRIOR.map(|prior| prior[index]);
        let deviation = exp(x[6 + index]);
        draws[index]
            .map(|draw| (mean + prior_deviation * (x[index] + deviation * draw)).max(MIN_PARAMETER))
    })
}

impl Inference {
    /// Draws true parameters and noisy observations. The shortest loop has `shortest` steps per
    /// unit of time.
    pub fn random(solver: Solver, shortest: usize, rng: &mut impl Rng) -> Self {
        // Each parameter is 0.5 to 1 standard deviations from the prior mean, on either side.
        let truth = from_fn(|index| {
            let distance = uniform(rng, -0.5, 0.5);
            let distance = distance + 0.5_f64.copysign(distance);
            [PRIOR[0][index] + PRIOR[1][index] * distance; LANES]
        });
        let states = Solver::Rk4.solve::<VALUES>(&truth, 64);
        let noise = normal_vector(rng, NOISE, 2 * TIMES);

        let evaluation_draws = (0..4).flat_map(|_| {
            let mut draws = [[0.0; LANES]; 6];
            fill_inverted(rng, draws.as_flattened_mut());
            [draws, draws.map(|lanes| lanes.map(|draw| -draw))]
        });
        Self {
            solver,
            shortest,
            observed: from_fn(|time| from_fn(|i| states[time][i][0] + noise[2 * time + i])),
            judges: evaluation_draws.collect(),
        }
    }
}

impl Objective<12> for Inference {
    /// Computes the gradients on eight samples by forward-mode differentiation.
    fn gradients(&self, x: &[f64; 12], levels: &[usize], data: &mut Random, out: &mut [[f64; 12]]) {
        let mut draws = [[0.0; LANES]; 6];
        fill_inverted(data, draws.as_flattened_mut());
        let parameters = parameters(x, &draws);

        for (level, gradient) in levels.iter().zip(out) {
            let states = self
                .solver
                .solve::<TANGENTS>(&parameters, self.shortest << level);
            for index in 0..6 {
                // The gradient of the KL term.
                let deviation = exp(x[6 + index]);
                gradient[index] = WEIGHT * x[index];
                gradient[6 + index] = WEIGHT * (deviation * deviation - 1.0);

                // Each sample adds the gradient of its squared errors.
                for lane in 0..LANES {
                    let mut derivative = 0.0;
                    for (state, observed) in states.iter().zip(&self.observed) {
                        for i in 0..2 {
                            let error = state[i][lane] - observed[i];
                            derivative += error * state[2 + 2 * index + i][lane];
                        }
                    }
                    derivative *= PRIOR[1][index] / (TIMES * LANES) as f64;
                    // A parameter clamped at its lower bound has zero gradient.
                    if derivative.is_finite() && parameters[index][lane] > MIN_PARAMETER {
                        gradient[index] += derivative;
                        gradient[6 + index] += derivative * deviation * draws[index][lane];
                    }
                }
            }
        }
    }

    /// Returns the negative ELBO, scaled to a mean squared error plus a KL term, using an accurate
    /// solver.
    fn loss(&self, x: &[f64; 12]) -> f64 {
        let mut squares = 0.0;
        for draws in &self.judges {
            let states = Solver::Rk4.solve::<VALUES>(&parameters(x, draws), 16);
            let pairs = states.iter().flatten().zip(self.observed.iter().flatten());
            let errors = pairs.flat_map(|(lanes, observed)| lanes.map(|x| x - observed));
            squares += errors.map(|error| error * error).sum::<f64>();
        }
        let mean = squares / (2 * TIMES * LANES * self.judges.len()) as f64;

        let divergences = x[..6]
            .iter()
            .zip(&x[6..])
            .map(|(m, rho)| 0.5 * (m * m + exp(2.0 * rho) - 1.0) - rho);
        mean + WEIGHT * divergences.sum::<f64>()
    }
}
