//! Minibatch stochastic gradient descent with a fixed step: the paper's algorithm.
//!
//! w ← w + s Σ_{n ∈ batch} (−ℓ′(w·xₙ)) xₙ, all pulls of a batch at the same w, where s = η/B is the
//! step per sample. [`epoch`] is that line. [`Descent`] does the same for eight data sets side by
//! side, in the margins u = Xw instead of w: a pull p on row n adds p·xₙ·xₘ to every uₘ.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_cell::AxisError;
use harness_numerics::elementary::exp;
use harness_numerics::kernels::{axpy, dot, inlined, vectorised_call};
use harness_numerics::random::{below, select_front, shuffle, uniform};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use crate::data::{Eight, Instance, SETS};
use crate::losses::{Loss, with_pull};
use crate::separator::Rows;

/// How minibatches are chosen. All but the first two use every row once in each epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// Each step draws B distinct rows, independently of all other steps.
    WithReplacement,
    /// Row n of 0..N with weight 1 + 2n/(N − 1), one at a time: a sampler with a bias.
    Skewed,
    /// A fresh shuffle for each epoch.
    Reshuffled,
    /// The order of the rows.
    Cyclic,
    /// By decreasing margin at the beginning of the epoch, for each data set: the rows that pull
    /// hardest come last.
    Adverse,
    /// Every step uses all rows: gradient descent.
    FullBatch,
}

impl Order {
    /// How many rows a step takes of so many, if it is asked for batches of a size.
    pub(crate) fn batch(self, asked: usize, rows: usize) -> usize {
        if self == Self::FullBatch { rows } else { asked }
    }

    /// Refuses the order that only [`Descent`] makes.
    ///
    /// # Errors
    /// On axis `sampler`.
    pub(crate) fn is_not_adverse(self) -> Result<(), AxisError> {
        let message = "the adverse order is for the random data sets";
        let is_fine = self != Self::Adverse;
        is_fine
            .then_some(())
            .ok_or_else(|| AxisError::invalid("sampler", message))
    }
}

/// Draws the batches of one epoch after another.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Sampler {
    order: Order,
    batch: usize,
    arrangement: Vec<u32>,
    epoch: Vec<u32>,
    random: ChaCha8Rng,
}

impl Sampler {
    /// Batches of rows 0..count; the last one is shorter if `batch` does not divide `count`.
    pub fn new(order: Order, count: usize, batch: usize, random: ChaCha8Rng) -> Self {
        let rows: Vec<u32> = (0..count as u32).collect();
        Self {
            order,
            batch: order.batch(batch, count),
            arrangement: rows.clone(),
            epoch: rows,
            random,
        }
    }

    /// The rows of the next epoch, batch after batch.
    #[inline]
    pub fn next_epoch(&mut self) -> &[u32] {
        let count = self.epoch.len() as u32;
        let random = &mut self.random;
        match self.order {
            Order::Cyclic | Order::Adverse | Order::FullBatch => {}
            Order::WithReplacement if self.batch == 1 => {
                for row in &mut self.epoch {
                    *row = below(random, count);
                }
            }
            Order::WithReplacement => {
                for batch in self.epoch.chunks_mut(self.batch) {
                    select_front(random, &mut self.arrangement, batch.len());
                    batch.copy_from_slice(&self.arrangement[..batch.len()]);
                }
            }
            Order::Skewed => {
                let most = f64::from(count.max(2) - 1);
                for row in &mut self.epoch {
                    *row = loop {
                        let drawn = below(random, count);
                        if uniform(random, 0.0, 3.0) < 1.0 + 2.0 * f64::from(drawn) / most {
                            break drawn;
                        }
                    };
                }
            }
            Order::Reshuffled => shuffle(random, &mut self.epoch),
        }
        &self.epoch
    }
}

/// A number for each data set or unit. What goes in is copied before, so that it becomes vector code.
#[inline(always)]
pub(crate) fn each<const N: usize>(value: impl Fn(usize) -> f64) -> [f64; N] {
    let mut values = [0.0; N];
    for (index, place) in values.iter_mut().enumerate() {
        *place = value(index);
    }
    values
}

/// Descent on eight data sets, which see the same row numbers.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Descent {
    starts: Vec<Vec<f64>>,
    /// xₙ·xₘ of the rows at places n, m; N × N.
    products: Vec<Eight>,
    /// w·xₙ.
    margins: Vec<Eight>,
    /// The sum of all s(−ℓ′) on each row: w = w₀ + Σ pullsₙ xₙ.
    pulls: Vec<Eight>,
    /// Which row stands at each place.
    rows: Vec<[u32; SETS]>,
}

impl Descent {
    /// At w₀ of each data set.
    pub fn new(sets: &[Instance], starts: Vec<Vec<f64>>) -> Self {
        let count = sets[0].rows.count();
        let row = |set: usize, row: usize| sets[set].rows.row(row);
        let products = (0..count * count)
            .map(|place| each(|set| dot(row(set, place / count), row(set, place % count))));
        let margins = (0..count).map(|place| each(|set| dot(row(set, place), &starts[set])));
        Self {
            products: products.collect(),
            margins: margins.collect(),
            pulls: vec![[0.0; SETS]; count],
            rows: (0..count as u32).map(|row| [row; SETS]).collect(),
            starts,
        }
    }

    /// Makes this many epochs with a step per sample for each data set.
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
        let mut pushes = vec![[0.0; SETS]; sampler.batch];
        for _ in 0..epochs {
            if sampler.order == Order::Adverse {
                self.sort();
            }
            let epoch = sampler.next_epoch();
            if pushes.len() == 1 {
                for place in epoch {
                    self.step(*place as usize, steps, pull);
                }
            } else {
                for batch in epoch.chunks_exact(pushes.len()) {
                    self.batch_step(batch, &mut pushes, steps, pull);
                }
            }
        }
    }

    /// Adds the pull of the row at a place to its sum.
    #[inline(always)]
    fn pull(&mut self, place: usize, steps: &Eight, pull: impl Fn(f64) -> f64 + Copy) -> Eight {
        let (margins, sum) = (self.margins[place], self.pulls[place]);
        let push = each(|set| steps[set] * pull(margins[set]));
        self.pulls[place] = each(|set| sum[set] + push[set]);
        push
    }

    /// A step on one row. It waits for its own exponential, so the push stays in registers.
    #[inline(always)]
    fn step(&mut self, place: usize, steps: &Eight, pull: impl Fn(f64) -> f64 + Copy) {
        let push = self.pull(place, steps, pull);
        let count = self.margins.len();
        let products = &self.products[place * count..][..count];
        for (margin, product) in self.margins.iter_mut().zip(products) {
            let (old, product) = (*margin, *product);
            *margin = each(|set| old[set] + push[set] * product[set]);
        }
    }

    /// A step on several rows, whose pulls are all taken at the same margins.
    #[inline(always)]
    fn batch_step(
        &mut self,
        batch: &[u32],
        pushes: &mut [Eight],
        steps: &Eight,
        pull: impl Fn(f64) -> f64 + Copy,
    ) {
        for (push, place) in pushes.iter_mut().zip(batch) {
            *push = self.pull(*place as usize, steps, pull);
        }
        let products = self.products.chunks_exact(self.margins.len());
        for (margin, products) in self.margins.iter_mut().zip(products) {
            let mut sum = *margin;
            for (push, place) in pushes.iter().zip(batch) {
                let (old, push, product) = (sum, *push, products[*place as usize]);
                sum = each(|set| old[set] + push[set] * product[set]);
            }
            *margin = sum;
        }
    }

    /// Moves the rows of each data set into the order of decreasing margins: insertion sort, since
    /// little changes from one epoch to the next.
    fn sort(&mut self) {
        for end in 1..self.margins.len() {
            for set in 0..SETS {
                let mut place = end;
                while place > 0 && self.margins[place][set] > self.margins[place - 1][set] {
                    self.exchange(set, place);
                    place -= 1;
                }
            }
        }
    }

    /// Exchanges the rows at a place and the one before.
    fn exchange(&mut self, set: usize, place: usize) {
        let count = self.margins.len();
        let swap = |table: &mut [Eight], a: usize, b: usize| {
            (table[a][set], table[b][set]) = (table[b][set], table[a][set]);
        };
        swap(&mut self.margins, place, place - 1);
        swap(&mut self.pulls, place, place - 1);
        let [before, here] = [self.rows[place - 1][set], self.rows[place][set]];
        (self.rows[place - 1][set], self.rows[place][set]) = (here, before);
        let products = &mut self.products;
        for other in 0..count {
            let entry = place * count + other;
            swap(products, entry, entry - count);
        }
        for other in 0..count {
            let entry = other * count + place;
            swap(products, entry, entry - 1);
        }
    }

    /// w of one data set.
    pub fn weights(&self, set: usize, rows: &Rows) -> Vec<f64> {
        let mut weights = self.starts[set].clone();
        for (pulls, place) in self.pulls.iter().zip(&self.rows) {
            axpy(pulls[set], rows.row(place[set] as usize), &mut weights);
        }
        weights
    }

    /// L = Σ ℓ(w·xₙ) of one data set.
    pub fn loss(&self, set: usize, loss: Loss) -> f64 {
        let margins = self.margins.iter();
        margins.map(|margins| loss.value(margins[set])).sum()
    }

    /// Whether no data set has finite margins any more.
    pub fn is_lost(&self) -> bool {
        let lost = |set: usize| self.margins.iter().any(|margins| !margins[set].is_finite());
        (0..SETS).all(lost)
    }
}

/// A step of gradient descent on ln Σ e^(−w·xₙ). That is one on the exponential loss, divided by this
/// loss, so that steps do not shrink as it vanishes. `shares` is room for a number for each row.
pub fn divided_step(rows: &Rows, step: f64, shares: &mut [f64], weights: &mut [f64]) {
    vectorised_call(
        #[inline(always)]
        || {
            inlined::matrix_vector(&rows.values, weights, shares);
            let smallest = shares.iter().copied().fold(f64::INFINITY, f64::min);
            for share in &mut *shares {
                *share = exp(smallest - *share);
            }
            let sum: f64 = shares.iter().sum();
            for (share, row) in shares.iter().zip(rows.each()) {
                inlined::axpy(step * share / sum, row, weights);
            }
        },
    );
}

/// One epoch on one data set, over rows in a given order.
pub fn epoch(rows: &Rows, loss: Loss, step: f64, batch: usize, order: &[u32], weights: &mut [f64]) {
    let (values, pushes) = (&rows.values[..], &mut vec![0.0; batch]);
    with_pull!(loss, pull => vectorised_call(
        #[inline(always)]
        // Lengths that the compiler knows keep a single push, and the weights of iris, in registers.
        || match (<[f64; 4]>::try_from(&*weights), batch) {
            (Ok(mut four), 1) => {
                sweep(values, order, step, pull, &mut [0.0], &mut four);
                weights.copy_from_slice(&four);
            }
            (Ok(mut four), _) => {
                sweep(values, order, step, pull, pushes, &mut four);
                weights.copy_from_slice(&four);
            }
            (_, 1) => sweep(values, order, step, pull, &mut [0.0], weights),
            _ => sweep(values, order, step, pull, pushes, weights),
        },
    ));
}

/// [`epoch`] with batches as long as `pushes`. The pulls have a loop of their own, which becomes
/// vector code.
#[inline(always)]
fn sweep(
    rows: &[f64],
    order: &[u32],
    step: f64,
    pull: impl Fn(f64) -> f64,
    pushes: &mut [f64],
    weights: &mut [f64],
) {
    let dimension = weights.len();
    let row = |row: &u32| &rows[*row as usize * dimension..][..dimension];
    for batch in order.chunks_exact(pushes.len()) {
        for (push, place) in pushes.iter_mut().zip(batch) {
            *push = inlined::dot(row(place), weights);
        }
        for push in &mut *pushes {
            *push = step * pull(*push);
        }
        for (push, place) in pushes.iter().zip(batch) {
            inlined::axpy(*push, row(place), weights);
        }
    }
}
