//! The stochastic baselines SGD and SVRG, with tuned step sizes.

pub(crate) mod sampling;
pub mod svrg;

use std::hint::black_box;

use harness_numerics::fused::{mul_add, sigmoid};
use harness_numerics::kernels::inlined::axpy;
use harness_numerics::kernels::{vectorised_call, widest_call};
use libm::pow;
use rand_chacha::ChaCha8Rng;

use self::sampling::{DRAWS, Draws, Source};
use crate::problems::logistic::Rows;

/// The terms of the mean loss, for sampling.
#[derive(Clone, Debug)]
pub struct Terms {
    /// The features and labels of the compressed points.
    pub rows: Rows,
    /// For each data point, the index of its row.
    pub order: Vec<u32>,
}

/// The number of schedules that run in SIMD lanes on the same samples.
const LANES: usize = 8;
/// The batch size of the last schedule, whose step size is 1/L.
const BATCH: u64 = 16;
/// The values of a in the step size a/(bL + cμt).
const SIZES: [f64; LANES] = [2.0, 8.0, 1.0, 0.3, 0.1, 0.03, 0.01, 0.0];
/// The values of b.
const OFFSETS: [f64; LANES] = [4.0, 16.0, 1.0, 1.0, 1.0, 1.0, 1.0, 1.0];
/// The values of c.
const DECAY_RATES: [f64; LANES] = [1.0, 1.0, 0.0, 0.0, 0.0, 0.0, 0.0, 0.0];
/// The index, for [`Sgd::iterate`], of the last iterate with step size 1/L.
pub const UNTUNED: usize = 2;
/// The number of iterates of an [`Sgd`]: the last and the averaged one of each schedule.
pub const ITERATES: usize = 2 * LANES;

/// One parameter under every schedule, and the sum of t times its value after step t.
#[derive(Clone, Copy, Debug, Default)]
#[repr(align(64))]
struct State {
    theta: [f64; LANES],
    sum: [f64; LANES],
}

/// The coefficients of one step, which all runs share.
#[derive(Clone, Copy, Default)]
#[repr(align(64))]
struct Schedule {
    /// The step sizes η.
    rates: [f64; LANES],
    /// The factors 1 − ημ.
    decay: [f64; LANES],
    /// The weight of the new iterate in the sum.
    weight: f64,
}

impl Schedule {
    #[inline(always)]
    fn new([smoothness, convexity]: [f64; 2], calls: u64) -> Self {
        let t = calls as f64;
        let mut rates = SIZES;
        let mut decay = [1.0; LANES];
        for lane in 0..LANES {
            rates[lane] /= OFFSETS[lane] * smoothness + DECAY_RATES[lane] * convexity * t;
            decay[lane] -= rates[lane] * convexity;
        }
        Self {
            rates,
            decay,
            weight: t + 1.0,
        }
    }
}

/// SGD from θ = 0 with eight step-size schedules: 2/(μ(t + 4σ)), 8/(μ(t + 16σ)), five constants,
/// and 1/L with batches of 16.
#[derive(Clone, Debug)]
pub struct Sgd {
    rng: ChaCha8Rng,
    /// L and μ.
    constants: [f64; 2],
    calls: u64,
    states: Vec<State>,
    /// The accumulated batch gradient of the last schedule.
    batch: Vec<f64>,
}

impl Sgd {
    /// Creates the method for the constants L and μ and p parameters.
    pub fn new(rng: ChaCha8Rng, constants: [f64; 2], parameters: usize) -> Self {
        Self {
            rng,
            constants,
            calls: 0,
            states: vec![State::default(); parameters],
            batch: vec![0.0; parameters],
        }
    }

    /// Runs until the total number of oracle calls is `calls`.
    pub fn run_to(&mut self, terms: &Terms, calls: u64) {
        Self::run_all_to(std::slice::from_mut(self), Source::Plain(terms), calls);
    }

    /// Like [`Sgd::run_to`], for runs with equal constants and calls. Their steps are interleaved,
    /// because each step of one run waits for the previous one.
    pub(crate) fn run_all_to(runs: &mut [Self], terms: Source<'_>, calls: u64) {
        let mut samples = vec![Draws::default(); runs.len()];
        let mut values = vec![[0.0; LANES]; runs.len()];
        let features = terms.features();

        while runs[0].calls < calls {
            let count = (calls - runs[0].calls).min(DRAWS as u64) as usize;
            vectorised_call(
                #[inline(always)]
                || {
                    for (run, samples) in runs.iter_mut().zip(&mut samples) {
                        terms.draw_block(&mut run.rng, count, samples);
                    }
                },
            );

            with_width(
                runs[0].states.len(),
                #[inline(always)]
                |width| {
                    let row = |row: u32| &features[row as usize * width..][..width];
                    Self::take_steps(runs, &samples, count, row, &mut values);
                },
            );
        }
    }

    /// Takes `count` steps in every run. `row` returns a term's features, and `values` is a buffer
    /// for each run's margins and then their sigmoids.
    #[inline(always)]
    fn take_steps<'a>(
        runs: &mut [Self],
        samples: &[Draws],
        count: usize,
        row: impl Fn(u32) -> &'a [f64],
        values: &mut [[f64; LANES]],
    ) {
        for ((run, draws), margins) in runs.iter().zip(samples).zip(&mut *values) {
            *margins = run.margins(row(draws.rows[0]));
        }

        let mut schedules = [Schedule::default(); DRAWS];
        for (schedule, calls) in schedules[..count].iter_mut().zip(runs[0].calls..) {
            // Without the barrier, the compiler vectorises across the steps instead of the lanes.
            *schedule = Schedule::new(runs[0].constants, black_box(calls));
        }

        for (step, schedule) in schedules[..count].iter().enumerate() {
            // A loop of its own lets the long chains of the runs' sigmoids overlap.
            for margins in &mut *values {
                for margin in black_box(margins) {
                    *margin = sigmoid(*margin);
                }
            }

            // The last step has no next sample, and its margins are not used.
            let next = (step + 1).min(count - 1);
            for ((run, draws), values) in runs.iter_mut().zip(samples).zip(&mut *values) {
                let current = row(draws.rows[step]);
                let label = draws.labels[step];
                let next = row(draws.rows[next]);
                *values = run.step(current, label, values, schedule, next);
            }
        }
    }

    /// Returns ⟨φ, θ⟩ under every schedule.
    #[inline(always)]
    fn margins(&self, row: &[f64]) -> [f64; LANES] {
        let mut margins = [0.0; LANES];
        for (feature, State { theta, .. }) in row.iter().zip(&self.states) {
            for lane in 0..LANES {
                margins[lane] = mul_add(*feature, theta[lane], margins[lane]);
            }
        }
        margins
    }

    /// Takes one step on a row of features and its label. Returns the [`Sgd::margins`] of
    /// `next_row`, which it computes in the same pass over θ.
    #[inline(always)]
    fn step(
        &mut self,
        row: &[f64],
        label: f64,
        predictions: &[f64; LANES],
        schedule: &Schedule,
        next_row: &[f64],
    ) -> [f64; LANES] {
        let [smoothness, convexity] = self.constants;
        let width = next_row.len();
        let states = &mut self.states[..width];
        let batch = &mut self.batch[..width];
        self.calls += 1;

        let Schedule {
            rates,
            decay,
            weight,
        } = *schedule;
        let mut increment = rates;
        for lane in 0..LANES {
            increment[lane] *= predictions[lane] - label;
        }

        // The last schedule moves only at the end of a batch.
        short_axpy(predictions[LANES - 1] - label, row, batch);
        if self.calls.is_multiple_of(BATCH) {
            for (State { theta, .. }, batch) in states.iter_mut().zip(batch) {
                let gradient = *batch / BATCH as f64 + convexity * theta[LANES - 1];
                theta[LANES - 1] -= gradient / smoothness;
                *batch = 0.0;
            }
        }

        let mut margins = [0.0; LANES];
        for (state, (&feature, &next)) in states.iter_mut().zip(row.iter().zip(next_row)) {
            let State { mut theta, mut sum } = *state;
            for lane in 0..LANES {
                theta[lane] = mul_add(-increment[lane], feature, decay[lane] * theta[lane]);
            }
            for lane in 0..LANES {
                margins[lane] = mul_add(next, theta[lane], margins[lane]);
            }
            for lane in 0..LANES {
                sum[lane] = mul_add(weight, theta[lane], sum[lane]);
            }
            *state = State { theta, sum };
        }
        margins
    }

    /// Returns one iterate. The last iterates of all schedules come first, then their averages.
    pub fn iterate(&self, index: usize) -> Vec<f64> {
        let states = self.states.iter();
        match index.checked_sub(LANES) {
            None => states.map(|state| state.theta[index]).collect(),
            Some(lane) => states.map(|state| self.average(state, lane)).collect(),
        }
    }

    /// Returns the average of one parameter under one schedule, in which step t has the weight t.
    fn average(&self, state: &State, lane: usize) -> f64 {
        let t = self.calls.max(1) as f64;
        state.sum[lane] / (0.5 * t * (t + 1.0))
    }
}

/// Runs `code` with the widest SIMD. The widths of the built-in losses become constants, so that
/// loops over the features unroll.
#[inline(always)]
fn with_width(width: usize, mut code: impl FnMut(usize)) {
    widest_call(
        #[inline(always)]
        || match width {
            5 => code(5),
            10 => code(10),
            _ => code(width),
        },
    );
}

/// Like [`axpy`], but reads each pair before writing it, so that it vectorises when unrolled.
#[inline(always)]
fn short_axpy(a: f64, x: &[f64], y: &mut [f64]) {
    let (x_pairs, x_rest) = x.as_chunks::<2>();
    let (y_pairs, y_rest) = y.as_chunks_mut::<2>();
    for (y, x) in y_pairs.iter_mut().zip(x_pairs) {
        *y = [y[0] + a * x[0], y[1] + a * x[1]];
    }
    axpy(a, x_rest, y_rest);
}

/// Returns the call counts at which SGD is evaluated: round(10^(k/8)) from k = 16 up to the budget.
pub fn checkpoints(budget: u64) -> impl Iterator<Item = u64> {
    (16..100)
        .map(|k| pow(10.0, f64::from(k) / 8.0).round() as u64)
        .take_while(move |calls| *calls <= budget)
}

#[cfg(test)]
mod tests {
    use harness_numerics::random::uniform_below;
    use rand::SeedableRng;

    use super::sampling::Compressed;
    use super::*;
    use crate::problems::logistic::GroupedRows;

    const CONSTANTS: [f64; 2] = [1.1, 0.01];

    /// Returns the last and the averaged iterate of one schedule, by scalar code.
    fn naive_sgd(terms: &Terms, seed: u64, lane: usize, calls: u64) -> [Vec<f64>; 2] {
        let ([smoothness, convexity], width) = (CONSTANTS, terms.rows.width);
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let [mut theta, mut mean, mut batch] = [0; 3].map(|_| vec![0.0; width]);
        for call in 1..=calls {
            let t = (call - 1) as f64;
            let index =
                terms.order[uniform_below(&mut rng, terms.order.len() as u32) as usize] as usize;
            let row = &terms.rows.features[index * width..][..width];
            let margin = row.iter().zip(&theta).fold(0.0, |sum, (x, y)| sum + x * y);
            let residual = sigmoid(margin) - terms.rows.labels[index];
            let rate =
                SIZES[lane] / (OFFSETS[lane] * smoothness + DECAY_RATES[lane] * convexity * t);
            for j in 0..width {
                batch[j] += residual * row[j];
                if lane == LANES - 1 && call.is_multiple_of(BATCH) {
                    let gradient = std::mem::take(&mut batch[j]) / BATCH as f64;
                    theta[j] -= (gradient + convexity * theta[j]) / smoothness;
                }
                theta[j] = (1.0 - rate * convexity) * theta[j] - rate * residual * row[j];
                mean[j] += 2.0 / (t + 2.0) * (theta[j] - mean[j]);
            }
        }
        [theta, mean]
    }

    #[test]
    fn interleaved_runs_agree_with_scalar_runs() {
        for width in [1, 3, 5, 10, 19] {
            let row = |i: usize| (0..width).map(move |j| libm::cos((i * width + j) as f64) / 3.0);
            let rows = Rows {
                width,
                features: [0, 0, 0, 1, 2, 2].into_iter().flat_map(row).collect(),
                labels: vec![0.1, 0.9, 0.4, 0.7, 0.2, 0.6],
            };
            let copies = [1, 2, 29, 1, 70, 1];
            let groups = GroupedRows {
                width,
                features: (0..3).flat_map(row).collect(),
                lengths: vec![3, 1, 2],
                labels: rows.labels.clone(),
            };
            let compressed = Compressed::new(groups, &copies).unwrap();
            let order = (0..)
                .zip(copies)
                .flat_map(|(index, copies)| vec![index; copies as usize])
                .collect();
            let terms = Terms { rows, order };
            for source in [Source::Plain(&terms), Source::Compressed(&compressed)] {
                let start = |seed| Sgd::new(ChaCha8Rng::seed_from_u64(seed), CONSTANTS, width);
                let mut runs = [0, 1, 2].map(start);
                for calls in [1, 16, 150, 161] {
                    Sgd::run_all_to(&mut runs, source, calls);
                    for (seed, run) in (0..).zip(&runs) {
                        for lane in 0..LANES {
                            let found = [lane, LANES + lane].map(|index| run.iterate(index));
                            let expected = naive_sgd(&terms, seed, lane, calls);
                            harness_testkit::near(&found.concat(), &expected.concat(), 1e-12);
                        }
                    }
                }
            }
        }
    }
}
