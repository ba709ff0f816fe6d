//! The adaptive stochastic natural gradient method (ASNG) on your own categorical search space.
//!
//! For integer variables, use [`Search`] and [`Distribution`] directly.
//!
#![doc = include_str!("../EXAMPLE.md")]

use harness_numerics::order::nan_first;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use crate::distribution::{Distribution, Pair};
use crate::search::{Method, Search};

/// A search over architectures, each of which chooses one category per variable.
#[derive(Clone, Debug)]
pub struct Asng {
    categories: Vec<usize>,
    search: Search,
    pair: Pair,
    rng: ChaCha8Rng,
}

impl Asng {
    /// Starts from the uniform distribution, with the authors' initial step size of 1. Variable i has
    /// `categories[i]` choices.
    ///
    /// The authors bound each probability below by 1/(D(K − 1)) for D variables with K categories.
    /// That keeps a small space close to uniform, so for D < 10 the bound is 0.1/(max K − 1) instead.
    ///
    /// # Panics
    /// If there is no variable, or a variable has fewer than two categories.
    pub fn new(categories: &[usize], seed: u64) -> Self {
        let widest = categories.iter().copied().max().unwrap_or_default();
        assert!(
            !categories.is_empty() && categories.iter().all(|count| *count >= 2),
            "expected at least one variable, each with at least two categories"
        );

        let lower_bound = (categories.len() < 10).then(|| 0.1 / (widest - 1) as f64);
        let distribution = Distribution::new(categories, 0, lower_bound);
        Self {
            categories: categories.to_vec(),
            pair: distribution.pair(),
            search: Search::new(distribution, Method::Adaptive, 1.0),
            rng: ChaCha8Rng::seed_from_u64(seed),
        }
    }

    /// Samples two architectures from the current distribution.
    pub fn ask(&mut self) -> [Vec<usize>; 2] {
        self.search.distribution.draw(&mut self.pair, &mut self.rng);
        self.pair.each_ref().map(|features| self.argmax(features))
    }

    /// Updates the distribution with the losses of the pair from the latest [`ask`](Self::ask). Only
    /// their order matters; a tie or a NaN changes nothing.
    pub fn tell(&mut self, losses: [f64; 2]) {
        self.search.learn(&self.pair, losses);
    }

    /// Returns the most likely architecture.
    pub fn most_likely(&self) -> Vec<usize> {
        self.argmax(&self.search.distribution.theta)
    }

    /// Returns the probabilities of one variable's categories.
    pub fn probabilities(&self, variable: usize) -> Vec<f64> {
        self.column(&self.search.distribution.theta, variable)
            .collect()
    }

    /// Returns one variable's entries of `features`, a row-major matrix with one column per variable.
    /// They occupy the last rows of its column.
    fn column(&self, features: &[f64], variable: usize) -> impl Iterator<Item = f64> {
        let variables = self.categories.len();
        let unused_rows = features.len() / variables - self.categories[variable];
        features[unused_rows * variables + variable..]
            .iter()
            .copied()
            .step_by(variables)
    }

    fn argmax(&self, features: &[f64]) -> Vec<usize> {
        (0..self.categories.len())
            .map(|variable| {
                self.column(features, variable)
                    .enumerate()
                    .max_by(|a, b| nan_first(&a.1, &b.1))
                    .map_or(0, |(category, _)| category)
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_and_uneven_spaces_are_searched() {
        for (categories, target) in [
            (&[2][..], &[0][..]),
            (&[2, 5], &[1, 2]),
            (&[3, 7, 2], &[0, 6, 1]),
        ] {
            let loss = |choices: Vec<usize>| {
                choices
                    .iter()
                    .zip(target)
                    .map(|(a, b)| a.abs_diff(*b))
                    .sum::<usize>() as f64
            };
            for seed in 0..10 {
                let mut search = Asng::new(categories, seed);
                for _ in 0..500 {
                    let losses = search.ask().map(loss);
                    search.tell(losses);
                }
                assert_eq!(search.most_likely(), target);
                let probabilities = search.probabilities(0);
                assert_eq!(probabilities.len(), categories[0]);
                assert!((probabilities.iter().sum::<f64>() - 1.0).abs() < 1e-12);
            }
        }
    }
}
