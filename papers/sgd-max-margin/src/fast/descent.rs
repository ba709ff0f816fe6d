//! Minibatch SGD on eight datasets in SIMD lanes.
//!
//! It tracks the margins u = Xw instead of w: adding p·xₙ to w adds p·xₙ·xₘ to every uₘ.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use std::array::from_mut;

use harness_numerics::fused::mul_add;
use harness_numerics::kernels::{axpy, dot, vectorised_call};
use serde::{Deserialize, Serialize};

use crate::problems::data::{Eight, Instance, SETS};
use crate::problems::losses::{Loss, with_pull};
use crate::problems::sampler::{Order, Sampler};
use crate::problems::separator::Rows;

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

/// Adds `increment` times each product to its margin.
#[inline(always)]
fn add_products(increment: Eight, products: &[Eight], margins: &mut [Eight]) {
    for (margin, product) in margins.iter_mut().zip(products) {
        let (old, product) = (*margin, *product);
        *margin = each(|set| mul_add(increment[set], product[set], old[set]));
    }
}

/// Adds a batch's increments times their products to `N` margins, which stay in registers. The rows of
/// `products` have `count` entries, and start at the first margin.
#[inline(always)]
fn add_batch<const N: usize>(
    batch: &[u32],
    increments: &[Eight],
    products: &[Eight],
    count: usize,
    margins: &mut [Eight; N],
) {
    let mut sums = *margins;
    for (&increment, position) in increments.iter().zip(batch) {
        let products = &products[*position as usize * count..][..N];
        for (sum, &product) in sums.iter_mut().zip(products) {
            let old = *sum;
            *sum = each(|set| old[set] + increment[set] * product[set]);
        }
    }
    *margins = sums;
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
                self.single_steps(epoch, steps, pull);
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

    /// Takes one step per row. Each step waits for the previous one's exponential, so the next row's
    /// margin is updated first and stays in registers.
    #[inline(always)]
    fn single_steps(&mut self, epoch: &[u32], steps: &Eight, pull: impl Fn(f64) -> f64 + Copy) {
        let Some((&first, rest)) = epoch.split_first() else {
            return;
        };
        let count = self.margins.len();
        let steps = *steps;
        let all_products = &self.products[..];
        let margins = &mut self.margins[..];
        let coefficients = &mut self.coefficients[..count];

        let mut position = first as usize;
        let mut current = margins[position];
        for index in 0..epoch.len() {
            let next = rest.get(index).map_or(position, |next| *next as usize);
            let increment: Eight = each(|set| steps[set] * pull(current[set]));
            let products = &all_products[position * count..][..count];
            let (old, product) = (margins[next], products[next]);
            current = each(|set| mul_add(increment[set], product[set], old[set]));

            let sum = coefficients[position];
            coefficients[position] = each(|set| sum[set] + increment[set]);
            let (blocks, last_margins) = margins.as_chunks_mut::<4>();
            let (product_blocks, last_products) = products.as_chunks::<4>();
            for (margins, products) in blocks.iter_mut().zip(product_blocks) {
                add_products(increment, products, margins);
            }
            add_products(increment, last_products, last_margins);
            position = next;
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

        let count = self.margins.len();
        let (blocks, rest) = self.margins.as_chunks_mut::<4>();
        for (index, margins) in blocks.iter_mut().enumerate() {
            let products = &self.products[4 * index..];
            add_batch(batch, increments, products, count, margins);
        }
        for (index, margin) in (4 * blocks.len()..).zip(rest) {
            let products = &self.products[index..];
            add_batch(batch, increments, products, count, from_mut(margin));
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

        // Swap two rows of the Gram matrix, and then two columns.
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
            let row = rows.row(position[set] as usize);
            axpy(coefficients[set], row, &mut weights);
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
