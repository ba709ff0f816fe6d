//! AdaGrad-Norm, its baselines, the optimisation loop and the convergence bounds.
//!
//! Numbered comments quote the pseudo-code of the paper's page, which writes g for the stochastic
//! gradient G. See [`crate::method`] for your own training loop.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::vectorised_call;
use serde::Deserialize;

/// Optimiser state.
#[derive(Clone, Debug)]
pub struct Descent {
    /// The update rule.
    pub method: Method,
    /// The step size η.
    pub step_size: f64,
    /// The initial accumulator b₀.
    pub start: f64,
    steps: f64,
    /// b² = b₀² + Σ ‖G‖².
    square: f64,
    /// The per-coordinate accumulators, if the method uses them.
    squares: Vec<f64>,
}

impl Descent {
    /// Creates an optimiser from η and b₀.
    pub const fn new(method: Method, step_size: f64, start: f64) -> Self {
        Self {
            method,
            step_size,
            start,
            steps: 0.0,
            // 1: b ← b₀
            square: start * start,
            squares: Vec::new(),
        }
    }

    /// Takes one step, given G and ‖G‖².
    #[inline(always)]
    pub fn step(&mut self, point: &mut [f64], gradient: &[f64], square: f64) {
        let factor = self.factor(square);
        if self.method == Method::Coordinate {
            return self.step_each(point, gradient, gradient.iter().map(|g| g * g));
        }

        // 5: x ← x − (η / b)·g
        for (x, g) in point.iter_mut().zip(gradient) {
            *x -= factor * g;
        }
    }

    /// Accumulates ‖G‖² and returns the effective step size for G.
    #[inline(always)]
    pub fn factor(&mut self, square: f64) -> f64 {
        let before = self.square;
        // 4: b ← √(b² + ‖g‖²)
        self.square += square;
        self.steps += 1.0;

        match self.method {
            Method::Norm | Method::Coordinate | Method::Unit => self.step_size / self.square.sqrt(),
            Method::Late => self.step_size / before.sqrt(),
            Method::Constant => self.step_size / self.start,
            Method::Decaying => self.step_size / (self.start * self.steps.sqrt()),
            Method::Normalised if square > 0.0 => self.step_size / (self.steps * square).sqrt(),
            Method::Normalised => 0.0,
        }
    }

    /// Returns b. Every method tracks it, but only `Norm` and `Late` use it.
    pub fn root(&self) -> f64 {
        self.square.sqrt()
    }

    /// Adds `added` to the per-coordinate accumulators, then takes one step.
    #[inline(always)]
    pub fn step_each(
        &mut self,
        point: &mut [f64],
        gradient: &[f64],
        added: impl Iterator<Item = f64>,
    ) {
        self.squares.resize(point.len(), self.start * self.start);
        let sums = self.squares.iter_mut().zip(added);
        for ((x, g), (sum, added)) in point.iter_mut().zip(gradient).zip(sums) {
            *sum += added;
            *x -= self.step_size * g / sum.sqrt();
        }
    }
}

/// The update rule, for a stochastic gradient G, step size η and initial accumulator b₀.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// AdaGrad-Norm: b² ← b² + ‖G‖², then x ← x − (η/b) G.
    Norm,
    /// Like `Norm`, but b is updated after the step.
    Late,
    /// x ← x − (η/b₀) G.
    Constant,
    /// x ← x − η/(b₀√(j + 1)) G.
    Decaying,
    /// x ← x − η/√(j + 1) · G/‖G‖: normalised SGD.
    Normalised,
    /// `AdaGrad`: one accumulator per coordinate.
    Coordinate,
    /// One accumulator per neuron, as in the paper's network experiments.
    Unit,
}

/// The measurements at one iterate.
#[derive(Clone, Copy, Debug)]
pub struct Seen {
    /// ‖G‖² of the stochastic gradient.
    pub square: f64,
    /// F(x) and ‖∇F(x)‖², at the steps at which the problem evaluates them.
    pub exact: Option<[f64; 2]>,
}

/// An objective with a stochastic gradient oracle.
pub trait Problem {
    /// Returns the initial point x₀.
    fn start(&self) -> Vec<f64>;

    /// Writes the stochastic gradient G at a point, for step j = 0, 1, …
    fn sample(&mut self, step: u64, point: &[f64], gradient: &mut [f64]) -> Seen;
}

/// The steps 2ᵏ ≤ j + 1 < 2ᵏ⁺¹ of a run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Block {
    /// b at its first step.
    pub root: f64,
    /// Σ ‖∇F‖² over the steps at which it was evaluated.
    pub sum: f64,
    /// The number of these steps.
    pub count: f64,
}

impl Block {
    /// Returns the mean `M_k` of ‖∇F‖².
    pub fn level(&self) -> f64 {
        self.sum / self.count
    }
}

/// The squared gradient norm at which a run counts as diverged.
pub(crate) const DIVERGED: f64 = 1e60;

/// A finished run with its measurements.
#[derive(Clone, Debug)]
pub struct Run {
    /// The optimiser after the last step.
    pub descent: Descent,
    /// x after the last step.
    pub point: Vec<f64>,
    /// The blocks k = 0, 1, …
    pub blocks: Vec<Block>,
    /// The number of steps until ‖∇F‖² met the tolerance; infinite if it never did.
    pub steps: f64,
    /// Whether ‖∇F‖² exceeded 10⁶⁰ or was NaN.
    pub diverged: bool,
    /// F(x₀).
    pub first: f64,
    /// F at its last evaluation.
    pub last: f64,
    /// The largest F.
    pub peak: f64,
    /// The value of ‖∇F‖² that ends the run. Until the first step, it is the relative tolerance.
    target: f64,
}

impl Run {
    /// Runs until ‖∇F‖² falls below `tolerance` times its initial value, for at most `max_steps`.
    pub fn new(
        problem: &mut impl Problem,
        descent: Descent,
        tolerance: f64,
        max_steps: u64,
    ) -> Self {
        let mut point = problem.start();
        let mut gradient = vec![0.0; point.len()];
        let mut run = Self {
            descent,
            point: Vec::new(),
            blocks: Vec::new(),
            steps: f64::INFINITY,
            diverged: false,
            first: 0.0,
            last: 0.0,
            peak: f64::NEG_INFINITY,
            target: tolerance,
        };

        vectorised_call(
            #[inline(always)]
            || {
                // 2: repeat N times:
                for step in 0..max_steps {
                    // 3: g ← stochastic gradient at x
                    let observed = problem.sample(step, &point, &mut gradient);
                    if let Some(exact) = observed.exact
                        && run.record_step(step, exact)
                    {
                        return;
                    }
                    run.descent.step(&mut point, &gradient, observed.square);
                }
            },
        );

        run.point = point;
        run
    }

    /// Records the measurements before a step and returns whether the run ends.
    #[inline(always)]
    fn record_step(&mut self, step: u64, [value, square]: [f64; 2]) -> bool {
        if step == 0 {
            self.first = value;
            self.target *= square;
        }

        if (step + 1).is_power_of_two() {
            self.blocks.push(Block {
                root: self.descent.root(),
                ..Block::default()
            });
        }
        if let Some(block) = self.blocks.last_mut() {
            block.sum += square;
            block.count += 1.0;
        }

        self.last = value;
        self.peak = self.peak.max(value);
        self.diverged = square.is_nan() || square >= DIVERGED;
        if square < self.target {
            self.steps = step as f64;
        }
        self.diverged || self.steps.is_finite()
    }

    /// Returns `M_k` of the last block; infinite after a divergence.
    pub fn level(&self) -> f64 {
        let level = self.blocks.last().map_or(f64::INFINITY, Block::level);
        if self.diverged { f64::INFINITY } else { level }
    }

    /// Returns Σ ‖∇F‖² over the steps at which it was evaluated; infinite after a divergence.
    pub fn sum(&self) -> f64 {
        let sum = self.blocks.iter().map(|block| block.sum).sum();
        if self.diverged { f64::INFINITY } else { sum }
    }

    /// Estimates Σ ‖∇F‖² over a run of complete blocks from their means; infinite after a
    /// divergence.
    pub fn estimated_sum(&self) -> f64 {
        let blocks = self.blocks.iter().enumerate();
        let sum = blocks
            .map(|(k, block)| block.level() * libm::exp2(k as f64))
            .sum();
        if self.diverged { f64::INFINITY } else { sum }
    }
}

/// The constants of an objective that appear in the bounds.
#[derive(Clone, Copy, Debug)]
pub struct Facts {
    /// Δ = F(x₀) − inf F.
    pub gap: f64,
    /// L, the Lipschitz constant of ∇F.
    pub smoothness: f64,
}

impl Facts {
    /// Returns the bound η²L ln₊(ηL/b₀) on F − F(x₀) with exact gradients (SHEET.md, §4).
    pub fn rise(&self, step_size: f64, start: f64) -> f64 {
        let excess = step_size * self.smoothness / start;
        step_size * step_size * self.smoothness * libm::log(excess.max(1.0))
    }

    /// Returns the bound B on Σ ‖∇F‖² with exact gradients (SHEET.md, §4).
    pub fn batch_bound(&self, step_size: f64, start: f64) -> f64 {
        let root = start.max(step_size * self.smoothness);
        let reach = 2.0 * (self.gap + self.rise(step_size, start)) / step_size;
        root * root - start * start + reach * (root + reach)
    }

    /// Returns the bound on the mean of ‖∇F‖² that fails with probability at most δ = ½. `square`
    /// bounds the sum of ‖∇F‖² and the noise variance (SHEET.md, §4).
    pub fn stochastic_bound(
        &self,
        (step_size, start): (f64, f64),
        deviation: f64,
        square: f64,
        steps: f64,
    ) -> f64 {
        const DELTA: f64 = 0.5;
        let total = steps * square;
        let growth = libm::log1p(total / (start * start));
        let scale = 0.5 * (4.0 * deviation + step_size * self.smoothness);
        let reach = self.gap / step_size + scale * growth;
        2.0 * reach * (start * start + total).sqrt() / (steps * DELTA * DELTA.sqrt())
    }
}
