//! Variational inference of the parameters of an ODE: prey x and predators y (Lotka and Volterra)
//! with `x' = x(a − by)`, `y' = y(dx − c)`, observed at t = 1, …, 5.
#![expect(clippy::inline_always, reason = "compiled for wider vectors")]

use std::array::from_fn;

use harness_numerics::elementary::exp;
use harness_numerics::kernels::vectorised_call;
use harness_numerics::normal::{fill_inverted, paired};
use harness_numerics::random::uniform;
use rand::Rng;

use crate::descent::{Objective, Random};

/// Means and standard deviations of the prior of `x₀`, `y₀`, a, b, c and d.
pub const PRIOR: [[f64; 6]; 2] = [
    [1.25, 0.5, 1.0, 0.5, 1.75, 0.5],
    [0.25, 0.1, 0.2, 0.1, 0.25, 0.1],
];

/// No parameter is smaller.
const LEAST: f64 = 0.05;
/// Times at which both populations are observed.
const TIMES: usize = 5;
/// Deviation of the noise in what is observed.
const NOISE: f64 = 0.1;
/// Of the divergence from the prior beside the mean of squares: 2·`NOISE`² by observation.
const WEIGHT: f64 = 0.002;
/// Draws of the parameters that are worked on side by side.
const LANES: usize = 8;
/// One number for each draw.
pub type Lanes = [f64; LANES];
/// The length of a state of x and y alone.
pub const VALUES: usize = 2;
/// With the derivatives of both by each parameter.
pub const TANGENTS: usize = 14;

/// How the equation is solved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Solver {
    /// Error like the step.
    Euler,
    /// The classical method of Runge and Kutta: error like the step's fourth power.
    Rk4,
}

/// The right side of the equation, and that of the tangents if there are any.
#[inline(always)]
fn slope<const N: usize>([_, _, a, b, c, d]: &[Lanes; 6], state: &[Lanes; N]) -> [Lanes; N] {
    let mut slope = [[0.0; LANES]; N];
    for i in 0..LANES {
        let (x, y) = (state[0][i], state[1][i]);
        let (growth, decline) = (a[i] - b[i] * y, d[i] * x - c[i]);
        slope[0][i] = x * growth;
        slope[1][i] = y * decline;
        // What a change of a parameter itself adds to x' and y'.
        let own = [0.0, 0.0, 0.0, 0.0, x, 0.0, -x * y, 0.0, 0.0, -y, 0.0, x * y];
        for place in (2..N).step_by(2) {
            let (u, v) = (state[place][i], state[place + 1][i]);
            slope[place][i] = growth * u - b[i] * x * v + own[place - 2];
            slope[place + 1][i] = d[i] * y * u + decline * v + own[place - 1];
        }
    }
    slope
}

/// state + size · slope.
#[inline(always)]
fn moved<const N: usize>(mut state: [Lanes; N], size: f64, slope: &[Lanes; N]) -> [Lanes; N] {
    for (value, slope) in state.iter_mut().zip(slope) {
        (0..LANES).for_each(|i| value[i] += size * slope[i]);
    }
    state
}

impl Solver {
    /// The states at t = 1, …, 5 from so many steps a unit of time, of [`VALUES`] or [`TANGENTS`].
    pub fn solve<const N: usize>(self, start: &[Lanes; 6], steps: usize) -> [[Lanes; N]; TIMES] {
        // At first, ∂x/∂x₀ and ∂y/∂y₀ are 1.
        let mut state: [Lanes; N] = from_fn(|place| match place {
            0 | 1 => start[place],
            _ => [f64::from(u8::from(place == 2 || place == 5)); LANES],
        });
        let mut states = [state; TIMES];
        vectorised_call(
            #[inline(always)]
            || {
                for seen in &mut states {
                    for _ in 0..steps {
                        state = self.step(start, state, 1.0 / steps as f64);
                    }
                    *seen = state;
                }
            },
        );
        states
    }

    #[inline(always)]
    fn step<const N: usize>(self, start: &[Lanes; 6], at: [Lanes; N], size: f64) -> [Lanes; N] {
        let first = slope(start, &at);
        if self == Self::Euler {
            return moved(at, size, &first);
        }
        let second = slope(start, &moved(at, size / 2.0, &first));
        let third = slope(start, &moved(at, size / 2.0, &second));
        let fourth = slope(start, &moved(at, size, &third));
        let (ends, middle) = (moved(first, 1.0, &fourth), moved(second, 1.0, &third));
        moved(at, size / 6.0, &moved(ends, 2.0, &middle))
    }
}

/// Finds a normal posterior of the parameters. The unknowns are its means m and the logarithms ρ
/// of its deviations, both in units of the prior's deviations.
#[derive(Clone, Debug)]
pub struct Inference {
    solver: Solver,
    /// Steps a unit of time at level 0.
    shortest: usize,
    observed: [[f64; 2]; TIMES],
    /// The draws on which the loss is judged: 64, half of them the negatives of the others.
    pub judges: Vec<[Lanes; 6]>,
}

/// Parameters for normal draws ε from the posterior: `max(0.05, μ + σ∘(m + e^ρ∘ε))`.
fn parameters(x: &[f64; 12], draws: &[Lanes; 6]) -> [Lanes; 6] {
    from_fn(|place| {
        let ([mean, width], spread) = (PRIOR.map(|prior| prior[place]), exp(x[6 + place]));
        draws[place].map(|draw| (mean + width * (x[place] + spread * draw)).max(LEAST))
    })
}

impl Inference {
    /// Random parameters, observed with noise. The shortest loop has so many steps a unit of time.
    pub fn random(solver: Solver, shortest: usize, rng: &mut impl Rng) -> Self {
        // Between half a deviation and a whole one from the mean, on either side.
        let truth = from_fn(|place| {
            let distance = uniform(rng, -0.5, 0.5);
            let distance = distance + 0.5_f64.copysign(distance);
            [PRIOR[0][place] + PRIOR[1][place] * distance; LANES]
        });
        let states = Solver::Rk4.solve::<VALUES>(&truth, 64);
        let noise = paired(rng, NOISE, 2 * TIMES);
        let judges = (0..4).flat_map(|_| {
            let mut draws = [[0.0; LANES]; 6];
            fill_inverted(rng, draws.as_flattened_mut());
            [draws, draws.map(|lanes| lanes.map(|draw| -draw))]
        });
        Self {
            solver,
            shortest,
            observed: from_fn(|time| from_fn(|i| states[time][i][0] + noise[2 * time + i])),
            judges: judges.collect(),
        }
    }
}

impl Objective<12> for Inference {
    /// Of the loss on eight draws, by forward tangents.
    fn gradients(&self, x: &[f64; 12], levels: &[usize], data: &mut Random, out: &mut [[f64; 12]]) {
        let mut draws = [[0.0; LANES]; 6];
        fill_inverted(data, draws.as_flattened_mut());
        let parameters = parameters(x, &draws);
        for (level, gradient) in levels.iter().zip(out) {
            let states = self
                .solver
                .solve::<TANGENTS>(&parameters, self.shortest << level);
            for place in 0..6 {
                let spread = exp(x[6 + place]);
                gradient[place] = WEIGHT * x[place];
                gradient[6 + place] = WEIGHT * (spread * spread - 1.0);
                for lane in 0..LANES {
                    let mut slope = 0.0;
                    for (state, observed) in states.iter().zip(&self.observed) {
                        for i in 0..2 {
                            let error = state[i][lane] - observed[i];
                            slope += error * state[2 + 2 * place + i][lane];
                        }
                    }
                    slope *= PRIOR[1][place] / (TIMES * LANES) as f64;
                    // Where the least value is taken, nothing changes it.
                    if slope.is_finite() && parameters[place][lane] > LEAST {
                        gradient[place] += slope;
                        gradient[6 + place] += slope * spread * draws[place][lane];
                    }
                }
            }
        }
    }

    /// The negative evidence bound, scaled to a mean of squares and a rest, with a fine solver.
    fn loss(&self, x: &[f64; 12]) -> f64 {
        let mut squares = 0.0;
        for draws in &self.judges {
            let states = Solver::Rk4.solve::<VALUES>(&parameters(x, draws), 16);
            let seen = states.iter().flatten().zip(self.observed.iter().flatten());
            let errors = seen.flat_map(|(lanes, observed)| lanes.map(|x| x - observed));
            squares += errors.map(|error| error * error).sum::<f64>();
        }
        let mean = squares / (2 * TIMES * LANES * self.judges.len()) as f64;
        let divergence = |(m, rho): (&f64, &f64)| 0.5 * (m * m + exp(2.0 * rho) - 1.0) - rho;
        let divergences = x[..6].iter().zip(&x[6..]).map(divergence);
        mean + WEIGHT * divergences.sum::<f64>()
    }
}
