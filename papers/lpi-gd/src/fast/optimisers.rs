//! First-order methods for strongly convex objectives, starting from θ = 0. The caller supplies the
//! gradient, which may be exact or interpolated.

use kit_optimisers::Nesterov;

/// The update rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// Gradient descent.
    Gd,
    /// Accelerated gradient descent with constant momentum.
    Agd,
    /// The method of similar triangles.
    Stm,
    /// Accelerated gradient descent for convex objectives, restarted every ⌈√(8σ)⌉ steps.
    Ragd,
}

/// The cap on the weight A of the similar-triangles method. Beyond it, all ratios have converged to
/// machine precision.
const LARGEST_WEIGHT: f64 = 1e200;

/// Optimiser state.
#[derive(Clone, Debug)]
pub struct Method {
    rule: Rule,
    smoothness: f64,
    convexity: f64,
    /// The number of gradient evaluations so far.
    pub steps: u64,
    /// The sequence t that defines the momentum of [`Rule::Ragd`].
    t: f64,
    /// Holds the iterate θ for every rule.
    nesterov: Nesterov<f64>,
    query: Vec<f64>,
    gradient: Vec<f64>,
    /// The point u of the similar-triangles method.
    centre: Vec<f64>,
    /// The cumulative weight A of the similar-triangles method.
    weight: f64,
}

impl Method {
    /// Creates an optimiser for the constants L and μ, which may differ from the objective's.
    pub fn new(rule: Rule, [smoothness, convexity]: [f64; 2], parameters: usize) -> Self {
        let zero = vec![0.0; parameters];
        Self {
            rule,
            smoothness,
            convexity,
            steps: 0,
            t: 1.0,
            nesterov: Nesterov::new(&zero),
            query: zero.clone(),
            gradient: zero.clone(),
            centre: zero,
            weight: 0.0,
        }
    }

    /// Returns the current iterate θ.
    pub fn iterate(&self) -> &[f64] {
        &self.nesterov.point
    }

    /// Takes one step. `oracle(point, out)` must write the gradient at `point` to `out`.
    pub fn step(&mut self, mut oracle: impl FnMut(&[f64], &mut [f64])) {
        self.steps += 1;
        if self.rule == Rule::Stm {
            return self.similar_triangles_step(oracle);
        }

        oracle(&self.query, &mut self.gradient);
        let momentum = self.momentum();
        let step_size = 1.0 / self.smoothness;
        self.nesterov
            .step(step_size, momentum, &mut self.query, &self.gradient);
    }

    /// Returns the momentum β in θ⁺ = y − g(y)/L, y⁺ = θ⁺ + β (θ⁺ − θ).
    fn momentum(&mut self) -> f64 {
        let condition = self.smoothness / self.convexity;
        let epoch = (8.0 * condition).sqrt().ceil() as u64;
        match self.rule {
            Rule::Agd => (condition.sqrt() - 1.0) / (condition.sqrt() + 1.0),
            Rule::Ragd if self.steps.is_multiple_of(epoch) => {
                self.t = 1.0;
                0.0
            }
            Rule::Ragd => {
                let before = self.t;
                self.t = 0.5 * (1.0 + (1.0 + 4.0 * before * before).sqrt());
                (before - 1.0) / self.t
            }
            Rule::Gd | Rule::Stm => 0.0,
        }
    }

    /// Takes a step of the similar-triangles method for a strongly convex objective with an inexact
    /// oracle.
    fn similar_triangles_step(&mut self, mut oracle: impl FnMut(&[f64], &mut [f64])) {
        let mu = self.convexity;
        let old = self.weight;
        let c = 1.0 + mu * old;
        // √c · √(c + 4LA) equals √(c² + 4LAc) but does not overflow.
        let root = c.sqrt() * (c + 4.0 * self.smoothness * old).sqrt();
        let added = (c + root) / (2.0 * self.smoothness);
        let new = old + added;

        let theta = &mut self.nesterov.point;
        for (query, (u, x)) in self.query.iter_mut().zip(self.centre.iter().zip(&*theta)) {
            *query = (added * u + old * x) / new;
        }
        oracle(&self.query, &mut self.gradient);

        let queries = self.query.iter().zip(&self.gradient);
        for ((u, x), (y, g)) in self.centre.iter_mut().zip(theta).zip(queries) {
            *u = (c * *u + mu * added * y - added * g) / (c + mu * added);
            *x = (added * *u + old * *x) / new;
        }

        self.weight = if old <= LARGEST_WEIGHT { new } else { old };
    }
}
