//! Randomized telescopes. Gradients `G_0`, `G_1`, …, `G_H` cost ever more and come ever closer to
//! the wanted one, `G_H`. It is a sum of differences `Δ_j = G_{i_j} − G_{i_{j−1}}` over any kept
//! levels that end with H, and an estimate evaluates only some of them, drawn at random.

use harness_numerics::random::unit;
use libm::exp2;
use rand::Rng;

/// What gradients cost: the loop of level n takes `2^n` steps.
#[derive(Clone, Copy, Debug)]
pub struct Costs {
    /// H.
    pub last: usize,
    /// Whether a loop passes all shorter ones on its way, so that they come free.
    pub nested: bool,
}

impl Costs {
    /// Of the gradients of some levels, in ascending order, on the same random data.
    pub fn of(&self, levels: &[usize]) -> f64 {
        let passed = if self.nested { levels.len() - 1 } else { 0 };
        let paid = levels[passed..].iter();
        paid.map(|n| exp2(*n as f64)).sum()
    }

    /// The unit of compute: one evaluation of the full loop.
    pub fn full(&self) -> f64 {
        self.of(&[self.last])
    }
}

/// Which differences an estimate holds.
#[derive(Clone, Copy, Debug)]
pub enum Sampling {
    /// The drawn one: `Δ_j/q_j`.
    SingleSample,
    /// Russian roulette, all up to the drawn one: `Σ_{i≤j} Δ_i/P(J ≥ i)`.
    Roulette,
}

/// One of the estimates that can be drawn: a weighted sum of gradients.
#[derive(Clone, Debug)]
pub struct Term {
    /// `q_j`.
    pub probability: f64,
    /// The levels of its gradients, ascending.
    pub levels: Vec<usize>,
    /// The factor of each.
    pub weights: Vec<f64>,
    /// What they cost.
    pub cost: f64,
}

/// An unbiased estimate of the last kept level's gradient: a term for each kept level.
#[derive(Clone, Debug)]
pub struct Telescope(pub Vec<Term>);

impl Telescope {
    /// Over some kept levels, ascending, drawn in proportion to `law`.
    pub fn new(sampling: Sampling, kept: &[usize], law: &[f64], costs: &Costs) -> Self {
        let total: f64 = law.iter().sum();
        let single = |j: usize| total / law[j];
        let roulette = |j: usize| total / law[j..].iter().sum::<f64>();
        let term = |j: usize| {
            let weights = match sampling {
                Sampling::SingleSample if j == 0 => vec![single(0)],
                Sampling::SingleSample => vec![-single(j), single(j)],
                Sampling::Roulette => {
                    let shorter = (0..j).map(|i| roulette(i) - roulette(i + 1));
                    shorter.chain([roulette(j)]).collect()
                }
            };
            let levels = kept[j + 1 - weights.len()..=j].to_vec();
            Term {
                probability: law[j] / total,
                cost: costs.of(&levels),
                levels,
                weights,
            }
        };
        Self((0..kept.len()).map(term).collect())
    }

    /// Single samples over all levels, with probabilities that fall like `2^(−power·n)`.
    pub fn geometric(power: f64, costs: &Costs) -> Self {
        let kept: Vec<usize> = (0..=costs.last).collect();
        let law: Vec<f64> = kept.iter().map(|n| exp2(-power * *n as f64)).collect();
        Self::new(Sampling::SingleSample, &kept, &law, costs)
    }

    /// Always the gradient of one level: a fixed loop.
    pub fn fixed(level: usize, costs: &Costs) -> Self {
        Self::new(Sampling::SingleSample, &[level], &[1.0], costs)
    }

    /// Draws an estimate.
    pub fn draw(&self, rng: &mut impl Rng) -> &Term {
        let mut left = unit(rng);
        let is_drawn = |term: &&Term| {
            left -= term.probability;
            left < 0.0
        };
        // Rounding may leave a little of the last one.
        let last = &self.0[self.0.len() - 1];
        self.0.iter().find(is_drawn).unwrap_or(last)
    }

    /// The expected cost of an estimate.
    pub fn mean_cost(&self) -> f64 {
        self.0.iter().map(|term| term.probability * term.cost).sum()
    }
}

/// Adapts telescopes to gradients that it is shown now and then.
#[derive(Clone, Debug, Default)]
pub struct Tuner {
    /// Running means of `‖G_j − G_i‖²` up to a factor: a row for `G = 0`, then one for each i.
    squares: Vec<f64>,
}

impl Tuner {
    /// Takes another look at the gradients of all levels.
    pub fn look<const N: usize>(&mut self, gradients: &[[f64; N]]) {
        let rows = [&[[0.0; N]], gradients].concat();
        self.squares.resize(rows.len() * gradients.len(), 0.0);
        let pairs = rows
            .iter()
            .flat_map(|from| gradients.iter().map(move |to| (from, to)));
        for (mean, (from, to)) in self.squares.iter_mut().zip(pairs) {
            let squares = from.iter().zip(to).map(|(a, b)| (a - b) * (a - b));
            *mean = 0.9 * *mean + 0.1 * squares.sum::<f64>();
        }
    }

    /// The telescope that makes progress per compute largest for single samples.
    ///
    /// Expected cost times expected square is `(Σ_j √(E‖Δ_j‖² cost_j))²` with the best law,
    /// `q_j ∝ √(E‖Δ_j‖²/cost_j)`. So the best levels lie on the shortest path from none to the last.
    pub fn best(&self, sampling: Sampling, costs: &Costs) -> Telescope {
        let levels = costs.last + 1;
        // Of the difference between a level and that of a row.
        let square_and_cost = |row: usize, to: usize| {
            let cost = if row == 0 {
                costs.of(&[to])
            } else {
                costs.of(&[row - 1, to])
            };
            (self.squares[row * levels + to], cost)
        };
        // For each row the length of the shortest path to it, and the row before.
        let mut paths = vec![(0.0, 0)];
        for to in 0..levels {
            let path = |row: usize| {
                let (square, cost) = square_and_cost(row, to);
                (paths[row].0 + (square * cost).sqrt(), row)
            };
            let shortest = (0..=to).map(path).min_by(|a, b| a.0.total_cmp(&b.0));
            paths.extend(shortest);
        }
        let (mut kept, mut law, mut row) = (Vec::new(), Vec::new(), levels);
        while row > 0 {
            let (square, cost) = square_and_cost(paths[row].1, row - 1);
            kept.insert(0, row - 1);
            // The small number keeps every term possible.
            law.insert(0, (square / cost).sqrt() + 1e-7);
            row = paths[row].1;
        }
        Telescope::new(sampling, &kept, &law, costs)
    }
}
