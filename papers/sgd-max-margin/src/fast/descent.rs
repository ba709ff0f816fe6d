//! Minibatch SGD with a constant step size: the paper's algorithm.
//!
//! The update is w ← w + s Σ_{n ∈ batch} (−ℓ′(w·xₙ)) xₙ, where s = η/B is the step size per sample.
//! [`epoch`] implements it directly. [`Descent`] runs it on eight datasets in SIMD lanes and tracks
//! the margins u = Xw instead of w: a coefficient p on row n adds p·xₙ·xₘ to every uₘ.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_cell::AxisError;
use harness_numerics::elementary::exp;
use harness_numerics::fused::mul_add;
use harness_numerics::kernels::{axpy, dot, inlined, vectorised_call};
use harness_numerics::random::{select_front, shuffle, uniform, uniform_below};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use crate::data::{Eight, Instance, SETS};
use crate::losses::{Loss, with_pull};
use crate::separator::Rows;
use crate::{lookahead, speculation};

/// The sampling order. All but the first two use every row once per epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// Each step samples B distinct rows, independently of the other steps.
    WithReplacement,
    /// A biased sampler that draws one row at a time, row n with weight 1 + 2n/(N − 1).
    Skewed,
    /// A new shuffle in each epoch.
    Reshuffled,
    /// The rows in their given order.
    Cyclic,
    /// Each dataset's rows by decreasing margin at the start of the epoch, so that the largest
    /// gradients come last.
    Adverse,
    /// Every step uses all rows: gradient descent.
    FullBatch,
}

impl Order {
    /// Returns the effective batch size, given the requested one and the number of rows.
    pub(crate) fn batch(self, requested: usize, rows: usize) -> usize {
        if self == Self::FullBatch {
            rows
        } else {
            requested
        }
    }

    /// Rejects the adverse order, which only [`Descent`] implements.
    ///
    /// # Errors
    /// An error on the axis `sampler`.
    pub(crate) fn is_not_adverse(self) -> Result<(), AxisError> {
        let message = "the adverse order is for the random datasets";
        let is_valid = self != Self::Adverse;
        is_valid
            .then_some(())
            .ok_or_else(|| AxisError::invalid("sampler", message))
    }
}

/// A generator of each epoch's batches.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Sampler {
    order: Order,
    batch: usize,
    arrangement: Vec<u32>,
    epoch: Vec<u32>,
    rng: ChaCha8Rng,
}

impl Sampler {
    /// Creates a sampler for the rows `0..count`. The last batch is shorter if `batch` does not
    /// divide `count`.
    pub fn new(order: Order, count: usize, batch: usize, rng: ChaCha8Rng) -> Self {
        let rows: Vec<u32> = (0..count as u32).collect();
        Self {
            order,
            batch: order.batch(batch, count),
            arrangement: rows.clone(),
            epoch: rows,
            rng,
        }
    }

    /// Returns the rows of the next epoch, batch by batch.
    #[inline]
    pub fn next_epoch(&mut self) -> &[u32] {
        let count = self.epoch.len() as u32;
        let rng = &mut self.rng;
        match self.order {
            Order::Cyclic | Order::Adverse | Order::FullBatch => {}
            Order::WithReplacement if self.batch == 1 => {
                for row in &mut self.epoch {
                    *row = uniform_below(rng, count);
                }
            }
            Order::WithReplacement => {
                for batch in self.epoch.chunks_mut(self.batch) {
                    select_front(rng, &mut self.arrangement, batch.len());
                    batch.copy_from_slice(&self.arrangement[..batch.len()]);
                }
            }
            Order::Skewed => {
                let last_row = f64::from(count.max(2) - 1);
                for row in &mut self.epoch {
                    *row = loop {
                        let drawn = uniform_below(rng, count);
                        if uniform(rng, 0.0, 3.0) < 1.0 + 2.0 * f64::from(drawn) / last_row {
                            break drawn;
                        }
                    };
                }
            }
            Order::Reshuffled => shuffle(rng, &mut self.epoch),
        }
        &self.epoch
    }
}

/// Builds an array with one value per lane. Copy the inputs to locals first, so that the loop
/// vectorises.
#[inline(always)]
pub(crate) fn each<const N: usize>(value: impl Fn(usize) -> f64) -> [f64; N] {
    let mut values = [0.0; N];
    for (index, entry) in values.iter_mut().enumerate() {
        *entry = value(index);
    }
    values
}

/// SGD on eight datasets that share one sequence of row indices.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Descent {
    starts: Vec<Vec<f64>>,
    /// The N × N Gram matrix xₙ·xₘ, by position.
    products: Vec<Eight>,
    /// The margins w·xₙ.
    margins: Vec<Eight>,
    /// The sum of s(−ℓ′) for each row, so that w = w₀ + Σ coefficientsₙ xₙ.
    coefficients: Vec<Eight>,
    /// The row at each position, which the adverse order permutes.
    rows: Vec<[u32; SETS]>,
}

impl Descent {
    /// Starts each dataset at its w₀.
    pub fn new(sets: &[Instance], starts: Vec<Vec<f64>>) -> Self {
        let count = sets[0].rows.count();
        let row = |set: usize, row: usize| sets[set].rows.row(row);
        let products = (0..count * count).map(|position| {
            each(|set| dot(row(set, position / count), row(set, position % count)))
        });
        let margins = (0..count).map(|position| each(|set| dot(row(set, position), &starts[set])));
        Self {
            products: products.collect(),
            margins: margins.collect(),
            coefficients: vec![[0.0; SETS]; count],
            rows: (0..count as u32).map(|row| [row; SETS]).collect(),
            starts,
        }
    }

    /// Runs `epochs` epochs, with one step size per sample for each dataset.
    pub fn advance(&mut self, sampler: &mut Sampler, loss: Loss, steps: &Eight, epochs: u64) {
        with_pull!(loss, pull => vectorised_call(
            #[inline(always)]
            || self.run(sampler, steps, epochs, pull),
        ));
    }

    #[inline(always)]
    fn run(
        &mut self,
        sampler: &mut Sampler,
        steps: &Eight,
        epochs: u64,
        pull: impl Fn(f64) -> f64 + Copy,
    ) {
        let mut increments = vec![[0.0; SETS]; sampler.batch];
        for _ in 0..epochs {
            if sampler.order == Order::Adverse {
                self.sort();
            }
            let epoch = sampler.next_epoch();
            if increments.len() == 1 {
                for position in epoch {
                    self.step(*position as usize, steps, pull);
                }
            } else {
                for batch in epoch.chunks_exact(increments.len()) {
                    self.batch_step(batch, &mut increments, steps, pull);
                }
            }
        }
    }

    /// Computes s(−ℓ′) for the row at a position and adds it to that row's coefficient.
    #[inline(always)]
    fn pull(&mut self, position: usize, steps: &Eight, pull: impl Fn(f64) -> f64 + Copy) -> Eight {
        let (margins, sum) = (self.margins[position], self.coefficients[position]);
        let increment = each(|set| steps[set] * pull(margins[set]));
        self.coefficients[position] = each(|set| sum[set] + increment[set]);
        increment
    }

    /// Takes a step on one row. The next step depends on this one's exponential, so the increment
    /// stays in registers.
    #[inline(always)]
    fn step(&mut self, position: usize, steps: &Eight, pull: impl Fn(f64) -> f64 + Copy) {
        let increment = self.pull(position, steps, pull);
        let count = self.margins.len();
        let products = &self.products[position * count..][..count];
        for (margin, product) in self.margins.iter_mut().zip(products) {
            let (old, product) = (*margin, *product);
            *margin = each(|set| mul_add(increment[set], product[set], old[set]));
        }
    }

    /// Takes a step on a batch, evaluating all gradients at the same margins.
    #[inline(always)]
    fn batch_step(
        &mut self,
        batch: &[u32],
        increments: &mut [Eight],
        steps: &Eight,
        pull: impl Fn(f64) -> f64 + Copy,
    ) {
        for (increment, position) in increments.iter_mut().zip(batch) {
            *increment = self.pull(*position as usize, steps, pull);
        }
        let products = self.products.chunks_exact(self.margins.len());
        for (margin, products) in self.margins.iter_mut().zip(products) {
            let mut sum = *margin;
            for (increment, position) in increments.iter().zip(batch) {
                let (old, increment, product) = (sum, *increment, products[*position as usize]);
                sum = each(|set| old[set] + increment[set] * product[set]);
            }
            *margin = sum;
        }
    }

    /// Sorts each dataset's rows by decreasing margin. Insertion sort is fast here, because the
    /// order changes little between epochs.
    fn sort(&mut self) {
        for end in 1..self.margins.len() {
            for set in 0..SETS {
                let mut position = end;
                while position > 0 && self.margins[position][set] > self.margins[position - 1][set]
                {
                    self.exchange(set, position);
                    position -= 1;
                }
            }
        }
    }

    /// Swaps the row at a position with its predecessor.
    fn exchange(&mut self, set: usize, position: usize) {
        let count = self.margins.len();
        let swap = |table: &mut [Eight], a: usize, b: usize| {
            (table[a][set], table[b][set]) = (table[b][set], table[a][set]);
        };
        swap(&mut self.margins, position, position - 1);
        swap(&mut self.coefficients, position, position - 1);
        let [before, here] = [self.rows[position - 1][set], self.rows[position][set]];
        (self.rows[position - 1][set], self.rows[position][set]) = (here, before);
        let products = &mut self.products;
        for other in 0..count {
            let entry = position * count + other;
            swap(products, entry, entry - count);
        }
        for other in 0..count {
            let entry = other * count + position;
            swap(products, entry, entry - 1);
        }
    }

    /// Returns the weights w of one dataset.
    pub fn weights(&self, set: usize, rows: &Rows) -> Vec<f64> {
        let mut weights = self.starts[set].clone();
        for (coefficients, position) in self.coefficients.iter().zip(&self.rows) {
            axpy(
                coefficients[set],
                rows.row(position[set] as usize),
                &mut weights,
            );
        }
        weights
    }

    /// Returns the loss L = Σ ℓ(w·xₙ) of one dataset.
    pub fn loss(&self, set: usize, loss: Loss) -> f64 {
        let margins = self.margins.iter();
        margins.map(|margins| loss.value(margins[set])).sum()
    }

    /// Returns whether every dataset has diverged.
    pub fn is_lost(&self) -> bool {
        let diverged = |set: usize| self.margins.iter().any(|margins| !margins[set].is_finite());
        (0..SETS).all(diverged)
    }
}

/// Takes a gradient step on ln Σ e^(−w·xₙ). This is the exponential loss's gradient divided by the
/// loss, so steps do not shrink as the loss vanishes. `softmax` is scratch space with one value per
/// row.
pub fn divided_step(rows: &Rows, step: f64, softmax: &mut [f64], weights: &mut [f64]) {
    vectorised_call(
        #[inline(always)]
        || {
            inlined::matrix_vector(&rows.values, weights, softmax);
            let smallest = softmax.iter().copied().fold(f64::INFINITY, f64::min);
            for term in &mut *softmax {
                *term = exp(smallest - *term);
            }
            let sum: f64 = softmax.iter().sum();
            for (term, row) in softmax.iter().zip(rows.each()) {
                inlined::axpy(step * term / sum, row, weights);
            }
        },
    );
}

/// Runs one epoch on one dataset, visiting the rows in `order`.
pub fn epoch(rows: &Rows, loss: Loss, step: f64, batch: usize, order: &[u32], weights: &mut [f64]) {
    let values = &rows.values[..];
    let (order, increments) = match batch {
        1 => (
            speculation::take_steps(values, loss, step, order, weights),
            &mut Vec::new(),
        ),
        _ => (order, &mut vec![0.0; batch]),
    };
    with_pull!(loss, pull => vectorised_call(
        #[inline(always)]
        // Constant lengths let the compiler keep a single increment, and the four weights of iris,
        // in registers.
        || match (<[f64; 4]>::try_from(&*weights), batch) {
            (Ok(mut four), 1) => {
                lookahead::take_steps(values, order, step, pull, &mut four);
                weights.copy_from_slice(&four);
            }
            (Ok(mut four), _) => {
                sweep(values, order, step, pull, increments, &mut four);
                weights.copy_from_slice(&four);
            }
            (_, 1) if weights.len() <= lookahead::MAX_DIMENSION => {
                lookahead::take_steps(values, order, step, pull, weights);
            }
            (_, 1) => sweep(values, order, step, pull, &mut [0.0], weights),
            _ => sweep(values, order, step, pull, increments, weights),
        },
    ));
}

/// Implements [`epoch`] for batches as long as `increments`. The derivatives have a separate loop
/// so that it vectorises.
#[inline(always)]
fn sweep(
    rows: &[f64],
    order: &[u32],
    step: f64,
    pull: impl Fn(f64) -> f64,
    increments: &mut [f64],
    weights: &mut [f64],
) {
    let dimension = weights.len();
    let row = |row: &u32| &rows[*row as usize * dimension..][..dimension];
    for batch in order.chunks_exact(increments.len()) {
        for (increment, position) in increments.iter_mut().zip(batch) {
            *increment = inlined::dot(row(position), weights);
        }
        for increment in &mut *increments {
            *increment = step * pull(*increment);
        }
        for (increment, position) in increments.iter().zip(batch) {
            inlined::axpy(*increment, row(position), weights);
        }
    }
}
