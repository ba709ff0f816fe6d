//! The classical Runge–Kutta method for many Lotka–Volterra ODEs at once, and its reverse-mode derivative.
#![expect(clippy::inline_always, reason = "compiled for wider vectors")]

use std::f32::consts::{FRAC_1_SQRT_2, LN_2};

use harness_numerics::kernels::widest_call;

/// The number of ODEs that are solved together.
pub(crate) const LANES: usize = 32;
pub(crate) type Lanes = [f32; LANES];
/// The prey x and the predators y.
pub(crate) type State = [Lanes; 2];
/// x₀, y₀, a, b, c and d.
pub(crate) type Parameters = [Lanes; 6];

/// The fraction of a step by which each stage's slope leads to the next stage, and its weight in the step.
const OFFSETS: [f32; 4] = [0.5, 0.5, 1.0, 0.0];
const WEIGHTS: [f32; 4] = [1.0 / 6.0, 1.0 / 3.0, 1.0 / 3.0, 1.0 / 6.0];

/// The states at the four stages of a step, aligned to cache lines.
#[derive(Clone, Copy, Debug)]
#[repr(align(64))]
struct Stages([State; 4]);

/// A solver that keeps every stage of its last solution.
#[derive(Debug)]
pub(crate) struct Solver {
    /// Below this value, the authors' code adds ln(barrier/population) to a population's growth. A
    /// negative population therefore gives NaN.
    barrier: f32,
    step_size: f32,
    steps: usize,
    stages: Vec<Stages>,
}

impl Solver {
    pub(crate) const fn new(barrier: f32) -> Self {
        Self {
            barrier,
            step_size: 0.0,
            steps: 0,
            stages: Vec::new(),
        }
    }

    /// Returns the state after `step` steps.
    pub(crate) fn state(&self, step: usize) -> &State {
        &self.stages[step].0[0]
    }

    pub(crate) fn solve(&mut self, parameters: &Parameters, step_size: f32, steps: usize) {
        (self.step_size, self.steps) = (step_size, steps);
        if self.stages.len() <= steps {
            self.stages
                .resize(steps + 1, Stages([[[0.0; LANES]; 2]; 4]));
        }

        let (barrier, stages) = (self.barrier, &mut self.stages);
        widest_call(
            #[inline(always)]
            || {
                let parameters = *parameters;
                let mut state = [parameters[0], parameters[1]];
                for Stages(stages) in &mut stages[..steps] {
                    let (start, mut current) = (state, state);
                    for (stage, stored) in stages.iter_mut().enumerate() {
                        *stored = current;
                        let slope = slope(&parameters, barrier, &current);
                        current = advance(start, step_size * OFFSETS[stage], &slope);
                        state = advance(state, step_size * WEIGHTS[stage], &slope);
                    }
                }
                stages[steps].0[0] = state;
            },
        );
    }

    /// Returns a loss's gradient in the parameters, from its gradients in the states after some steps.
    pub(crate) fn differentiate(
        &self,
        parameters: &Parameters,
        seeds: &[(usize, State)],
    ) -> Parameters {
        widest_call(
            #[inline(always)]
            || {
                let parameters = *parameters;
                let mut gradient = [[0.0; LANES]; 6];
                let mut adjoint = [[0.0; LANES]; 2];
                for step in (0..=self.steps).rev() {
                    if step < self.steps {
                        let (end, mut next) = (adjoint, [[0.0; LANES]; 2]);
                        for (stage, state) in self.stages[step].0.iter().enumerate().rev() {
                            let direct =
                                advance([[0.0; LANES]; 2], self.step_size * WEIGHTS[stage], &end);
                            let upstream = advance(direct, self.step_size * OFFSETS[stage], &next);
                            next = pull_back(
                                &parameters,
                                self.barrier,
                                state,
                                &upstream,
                                &mut gradient,
                            );
                            adjoint = advance(adjoint, 1.0, &next);
                        }
                    }
                    for (point, seed) in seeds {
                        if *point == step {
                            adjoint = advance(adjoint, 1.0, seed);
                        }
                    }
                }
                [gradient[0], gradient[1]] = adjoint;
                gradient
            },
        )
    }
}

/// Returns state + size · slope.
#[inline(always)]
fn advance(mut state: State, size: f32, slope: &State) -> State {
    for i in 0..LANES {
        state[0][i] += size * slope[0][i];
        state[1][i] += size * slope[1][i];
    }
    state
}

#[inline(always)]
fn is_any_below(population: &Lanes, barrier: f32) -> bool {
    let mut is_below = false;
    for value in population {
        is_below |= *value < barrier;
    }
    is_below
}

/// Returns ln x to about seven digits, without branches, or NaN unless x is positive.
#[inline(always)]
fn ln(x: f32) -> f32 {
    // With x = 2ᵏ·m and m near 1, ln m is 2·artanh((m − 1)/(m + 1)).
    let bits = x.to_bits().cast_signed();
    let k = bits.wrapping_sub(FRAC_1_SQRT_2.to_bits().cast_signed()) >> 23;
    let m = f32::from_bits(bits.wrapping_sub(k << 23).cast_unsigned());
    let ratio = (m - 1.0) / (m + 1.0);
    let square = ratio * ratio;
    let series =
        (2.0 + square * (2.0 / 3.0)) + square * square * (2.0 / 5.0 + square * (2.0 / 7.0));
    if x > 0.0 {
        k as f32 * LN_2 + ratio * series
    } else {
        f32::NAN
    }
}

/// Returns the right-hand side of the ODE.
#[inline(always)]
fn slope([_, _, a, b, c, d]: &Parameters, barrier: f32, state: &State) -> State {
    let [x, y] = state;
    let mut slope = [[0.0; LANES]; 2];
    for i in 0..LANES {
        slope[0][i] = x[i] * (a[i] - b[i] * y[i]);
        slope[1][i] = y[i] * (d[i] * x[i] - c[i]);
    }
    for (slope, population) in slope.iter_mut().zip(state) {
        if is_any_below(population, barrier) {
            for i in 0..LANES {
                slope[i] -= ln((population[i] * (1.0 / barrier)).min(1.0));
            }
        }
    }
    slope
}

/// Takes the gradient in a slope, adds those in a, b, c and d to `gradient`, and returns that in the state.
#[inline(always)]
fn pull_back(
    [_, _, a, b, c, d]: &Parameters,
    barrier: f32,
    state: &State,
    upstream: &State,
    gradient: &mut Parameters,
) -> State {
    let [x, y] = state;
    let mut adjoint = [[0.0; LANES]; 2];
    for i in 0..LANES {
        let (prey, predators) = (upstream[0][i] * x[i], upstream[1][i] * y[i]);
        gradient[2][i] += prey;
        gradient[3][i] -= prey * y[i];
        gradient[4][i] -= predators;
        gradient[5][i] += predators * x[i];
        adjoint[0][i] = upstream[0][i] * (a[i] - b[i] * y[i]) + predators * d[i];
        adjoint[1][i] = upstream[1][i] * (d[i] * x[i] - c[i]) - prey * b[i];
    }
    for ((adjoint, population), upstream) in adjoint.iter_mut().zip(state).zip(upstream) {
        if is_any_below(population, barrier) {
            for i in 0..LANES {
                let term = upstream[i] / population[i];
                adjoint[i] -= if population[i] < barrier { term } else { 0.0 };
            }
        }
    }
    adjoint
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_logarithm_has_single_precision() {
        for index in 1..=1000_u16 {
            let x = f32::from(index) / 1000.0;
            assert!((super::ln(x) - libm::logf(x)).abs() < 1e-6, "{x}");
        }
        assert!(super::ln(-0.5).is_nan());
    }
}
