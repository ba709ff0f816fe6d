//! The tuner that the authors' code uses for the Russian roulette estimator.
//!
//! It minimises expected cost times `Σ_j E‖Δ_j‖²` by a greedy search over the levels.
//!
//! `Δ_j` is the difference of the gradients at consecutive selected levels, and J is the drawn
//! index.

use crate::telescope::Costs;

/// The tuning problem.
pub(crate) struct RouletteTuner<'a> {
    /// The mean of `‖G_j − G_i‖²`, with one row for `G = 0` and then one for each i.
    pub(crate) squares: &'a [f64],
    pub(crate) costs: &'a Costs,
}

impl RouletteTuner<'_> {
    /// Returns the selected levels and their unnormalised probabilities: the better result of
    /// removing levels from the full set and adding levels to the last one.
    pub(crate) fn tune(&self) -> (Vec<usize>, Vec<f64>) {
        let last = self.costs.last;
        let removed = self.descend((0..=last).collect(), without_one_level);
        let added = self.descend(vec![last], |levels| with_one_more_level(levels, last));

        let is_removed_better = self.objective(&removed) < self.objective(&added);
        let kept_levels = if is_removed_better { removed } else { added };
        let masses = self.masses(&kept_levels);
        (kept_levels, masses)
    }

    /// Moves to the first neighbour with a smaller objective until there is none.
    fn descend(
        &self,
        mut kept_levels: Vec<usize>,
        neighbours: impl Fn(&[usize]) -> Vec<Vec<usize>>,
    ) -> Vec<usize> {
        loop {
            let current = self.objective(&kept_levels);
            let mut candidates = neighbours(&kept_levels).into_iter();
            match candidates.find(|other| self.objective(other) < current) {
                Some(better) => kept_levels = better,
                None => return kept_levels,
            }
        }
    }

    /// Returns `E‖Δ_j‖²`. The small constant keeps the last level's probability positive.
    fn square(&self, kept_levels: &[usize], j: usize) -> f64 {
        let row = if j == 0 { 0 } else { kept_levels[j - 1] + 1 };
        self.squares[row * (self.costs.last + 1) + kept_levels[j]] + 1e-9
    }

    /// Returns the unnormalised probabilities for which `P(J ≥ j) ∝ √(E‖Δ_j‖²/extra cost of j)`.
    fn masses(&self, kept_levels: &[usize]) -> Vec<f64> {
        let count = kept_levels.len();
        let mut tails = Vec::new();
        let mut previous_cost = 0.0;
        for j in 0..count {
            let cost = self.costs.of(&kept_levels[..=j]);
            tails.push((self.square(kept_levels, j) / (cost - previous_cost)).sqrt());
            previous_cost = cost;
        }

        // The released code compares with Python's index `-i + 1`. A running maximum would need
        // `-(i + 1)`, so the tails can still increase, and negative masses are then set to 0.
        for i in 0..count - 1 {
            tails[count - 2 - i] = tails[count - 2 - i].max(tails[(count + 1 - i) % count]);
        }

        tails.push(0.0);
        tails
            .windows(2)
            .map(|pair| (pair[0] - pair[1]).max(0.0))
            .collect()
    }

    fn objective(&self, kept_levels: &[usize]) -> f64 {
        let masses = self.masses(kept_levels);
        let weighted_cost: f64 = masses
            .iter()
            .enumerate()
            .map(|(j, mass)| mass * self.costs.of(&kept_levels[..=j]))
            .sum();
        let mean_cost = weighted_cost / masses.iter().sum::<f64>();
        let squares: f64 = (0..kept_levels.len())
            .map(|j| self.square(kept_levels, j))
            .sum();
        mean_cost * squares
    }
}

/// Returns every way to drop a level other than the last, starting with the highest.
fn without_one_level(levels: &[usize]) -> Vec<Vec<usize>> {
    (0..levels.len() - 1)
        .rev()
        .map(|index| [&levels[..index], &levels[index + 1..]].concat())
        .collect()
}

/// Returns every way to add a level below `last`, starting with the lowest.
fn with_one_more_level(levels: &[usize], last: usize) -> Vec<Vec<usize>> {
    (0..last)
        .filter(|level| !levels.contains(level))
        .map(|added| {
            (0..=last)
                .filter(|n| *n == added || levels.contains(n))
                .collect()
        })
        .collect()
}
