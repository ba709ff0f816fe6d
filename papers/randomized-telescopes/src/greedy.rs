//! The greedy tuner of Algorithms 3 to 6 and of the authors' code.
//!
//! It selects the levels that minimise an estimator's expected cost times its second moment. `Δ_j`
//! is the difference of the gradients at consecutive selected levels, and J is the drawn index.

/// The estimator whose probabilities, cost and second moment the tuner assumes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Model {
    /// Single sampling, as in Theorem 5.2.
    SingleSample,
    /// Russian roulette with independent differences, as in Theorem 5.4.
    Roulette,
    /// Russian roulette in the authors' code, whose second moment `Σ_j E‖Δ_j‖²` ignores the probabilities.
    ReleasedRoulette,
}

/// The tuning problem.
pub(crate) struct GreedyTuner<'a> {
    pub(crate) model: Model,
    /// The last level H.
    pub(crate) last: usize,
    /// The mean of `‖G_j − G_i‖²`, with one row for `G = 0` and then one for each i.
    pub(crate) squares: &'a [f64],
    /// The cost of the gradients at some ascending levels.
    pub(crate) cost: &'a dyn Fn(&[usize]) -> f64,
}

impl GreedyTuner<'_> {
    /// Returns the selected levels and their unnormalised probabilities: the better result of
    /// removing levels from the full set and adding levels to the last one.
    pub(crate) fn tune(&self) -> (Vec<usize>, Vec<f64>) {
        let last = self.last;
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
        self.squares[row * (self.last + 1) + kept_levels[j]] + 1e-9
    }

    /// Returns the cost of a step that draws index j.
    fn term_cost(&self, kept_levels: &[usize], j: usize) -> f64 {
        let first = if self.model == Model::SingleSample {
            j.saturating_sub(1)
        } else {
            0
        };
        (self.cost)(&kept_levels[first..=j])
    }

    /// Returns the unnormalised probabilities: `√(E‖Δ_j‖²/cost of j)` for single sampling, and for
    /// roulette those with `P(J ≥ j) ∝ √(E‖Δ_j‖²/extra cost of j)`.
    fn masses(&self, kept_levels: &[usize]) -> Vec<f64> {
        let count = kept_levels.len();
        if self.model == Model::SingleSample {
            let mass =
                |j| (self.square(kept_levels, j) / self.term_cost(kept_levels, j)).sqrt() + 1e-7;
            return (0..count).map(mass).collect();
        }

        let mut tails = Vec::new();
        let mut previous_cost = 0.0;
        for j in 0..count {
            let cost = self.term_cost(kept_levels, j);
            tails.push((self.square(kept_levels, j) / (cost - previous_cost)).sqrt());
            previous_cost = cost;
        }

        // The released code compares with Python's index `-i + 1`. A running maximum would need
        // `-(i + 1)`, so the tails can still increase, and negative masses are then set to 0.
        if self.model == Model::ReleasedRoulette {
            for i in 0..count - 1 {
                tails[count - 2 - i] = tails[count - 2 - i].max(tails[(count + 1 - i) % count]);
            }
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
            .map(|(j, mass)| mass * self.term_cost(kept_levels, j))
            .sum();
        let mean_cost = weighted_cost / masses.iter().sum::<f64>();
        mean_cost * self.second_moment(kept_levels, &masses)
    }

    fn second_moment(&self, kept_levels: &[usize], masses: &[f64]) -> f64 {
        let total: f64 = masses.iter().sum();
        let weight = |j: usize| match self.model {
            Model::SingleSample => total / masses[j],
            Model::Roulette => total / masses[j..].iter().sum::<f64>(),
            Model::ReleasedRoulette => 1.0,
        };
        (0..masses.len())
            .map(|j| weight(j) * self.square(kept_levels, j))
            .sum()
    }

    /// Returns the estimator's second moment divided by that of the last level.
    pub(crate) fn moment_ratio(&self, kept_levels: &[usize]) -> f64 {
        self.second_moment(kept_levels, &self.masses(kept_levels)) / self.square(&[self.last], 0)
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
