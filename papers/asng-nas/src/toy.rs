//! The authors' toy problem: weights and architecture are learnt together on noisy losses.

use harness_numerics::kernels::inlined::dot;
use harness_numerics::kernels::vectorised_call;
use harness_numerics::normal::fill_inverted;
use harness_numerics::random::uniform_below;
use libm::round;
use rand::Rng;

use crate::distribution::{LARGEST, Pair};

/// The loss f(x, c) = Σ `c_d`/K + (x − z)² over the variables, where x is the weight of the chosen
/// category and z is fresh noise of variance 1/K². Each integer y with target t adds |y − t|/K.
/// Here `c_d` is the category of variable d, and K is the largest number of categories.
#[derive(Clone, Debug)]
pub struct Toy {
    /// The weights x, in the layout of an architecture's features.
    pub weights: Vec<f64>,
    /// The learning rate η.
    pub learning_rate: f64,
    /// The standard deviation σ of the noise that is added to each loss.
    pub noise: f64,
    velocity: Vec<f64>,
    /// The cost c/K of each category.
    costs: Vec<f64>,
    targets: Vec<f64>,
    /// The scale 1/K.
    scale: f64,
    /// Standard normal samples: K z for each variable, then two for the loss noise.
    normal: Vec<f64>,
    /// The loss term of each category of each variable.
    loss_terms: Vec<f64>,
}

impl Toy {
    /// Draws the weights and targets, for variables with the given numbers of categories.
    pub fn new(categories: &[usize], integers: usize, rng: &mut impl Rng) -> Self {
        let variables = categories.len();
        let rows = categories.iter().copied().max().unwrap_or_default();
        let scale = 1.0 / rows as f64;
        let costs = (0..rows * variables)
            .map(|index| {
                let category = index / variables + categories[index % variables];
                scale * category.saturating_sub(rows) as f64
            })
            .collect();

        let mut weights = vec![0.0; rows * variables];
        fill_inverted(rng, &mut weights);
        let targets = (0..integers)
            .map(|_| f64::from(uniform_below(rng, LARGEST as u32 + 1)))
            .collect();

        Self {
            targets,
            learning_rate: 0.005,
            noise: 0.0,
            velocity: vec![0.0; weights.len()],
            costs,
            scale,
            normal: vec![0.0; variables + 2],
            loss_terms: vec![0.0; weights.len()],
            weights,
        }
    }

    /// Takes a momentum SGD step on the mean loss of two architectures.
    pub fn learn(&mut self, [one, other]: &Pair, rng: &mut impl Rng) {
        fill_inverted(rng, &mut self.normal);
        let variables = self.normal.len() - 2;
        vectorised_call(
            #[inline(always)]
            || {
                let rows = self.weights.chunks_exact_mut(variables);
                let rows = rows.zip(self.velocity.chunks_exact_mut(variables));
                let chosen = one
                    .chunks_exact(variables)
                    .zip(other.chunks_exact(variables));
                for ((weights, velocity), (one, other)) in rows.zip(chosen) {
                    let weights = weights.iter_mut().zip(velocity).zip(&self.normal);
                    for (((x, v), shift), (one, other)) in weights.zip(one.iter().zip(other)) {
                        *v = 0.9 * *v + (one + other) * (*x - self.scale * shift);
                        *x -= self.learning_rate * *v;
                    }
                }
            },
        );
    }

    /// Returns the losses of two architectures for the same z.
    pub fn losses(&mut self, pair: &Pair, rng: &mut impl Rng) -> [f64; 2] {
        fill_inverted(rng, &mut self.normal);
        let losses = self.objective_values(pair, self.scale);
        let noise = &self.normal[self.normal.len() - 2..];
        [0, 1].map(|index| losses[index] + self.noise * noise[index])
    }

    /// Returns whether either architecture is optimal and has trained weights.
    pub fn is_solved(&mut self, pair: &Pair) -> bool {
        self.objective_values(pair, 0.0)
            .iter()
            .any(|loss| *loss <= self.scale)
    }

    /// Returns the fraction of integer variables whose rounded mean under θ equals its target.
    pub(crate) fn correct_integers(&self, theta: &[f64]) -> f64 {
        let means = theta[self.loss_terms.len()..].iter().zip(&self.targets);
        let correct = means.filter(|(mean, target)| (*mean - *target).abs() < 0.5);
        correct.count() as f64 / self.targets.len() as f64
    }

    /// Returns f for both architectures, with z equal to `scale` times the normal samples.
    fn objective_values(&mut self, [one, other]: &Pair, scale: f64) -> [f64; 2] {
        let variables = self.normal.len() - 2;
        let [first, second] = vectorised_call(
            #[inline(always)]
            || {
                let rows = self.loss_terms.chunks_exact_mut(variables);
                let rows = rows.zip(self.weights.chunks_exact(variables));
                for ((loss_terms, weights), costs) in rows.zip(self.costs.chunks_exact(variables)) {
                    let weights = weights.iter().zip(&self.normal);
                    for ((loss_term, cost), (x, shift)) in
                        loss_terms.iter_mut().zip(costs).zip(weights)
                    {
                        let error = x - scale * shift;
                        *loss_term = cost + error * error;
                    }
                }
                [dot(&self.loss_terms, one), dot(&self.loss_terms, other)]
            },
        );

        [
            first + self.integer_error(one),
            second + self.integer_error(other),
        ]
    }

    /// Returns Σ|y − t|/K.
    fn integer_error(&self, features: &[f64]) -> f64 {
        let integers = features[self.loss_terms.len()..].iter().zip(&self.targets);
        let integer_error =
            integers.map(|(y, target)| (round(*y).clamp(0.0, LARGEST) - target).abs());
        self.scale * integer_error.sum::<f64>()
    }
}
