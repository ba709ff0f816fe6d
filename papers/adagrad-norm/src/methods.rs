//! AdaGrad-Norm, the methods that it is compared with, a run of any of them, and what is proven.

#![expect(
    clippy::inline_always,
    reason = "must be inlined into loops that are compiled for wider vectors"
)]

use harness_numerics::kernels::vectorised_call;
use serde::Deserialize;

/// How x moves against a stochastic gradient G, with a step size η and a start b₀.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Method {
    /// AdaGrad-Norm: b² ← b² + ‖G‖², then x ← x − (η/b) G.
    Norm,
    /// The same with the step before the update of b.
    Late,
    /// x ← x − (η/b₀) G.
    Constant,
    /// x ← x − η/(b₀√(j + 1)) G.
    Decaying,
    /// x ← x − η/√(j + 1) · G/‖G‖: its own norm in the place of the sum.
    Normalised,
    /// `AdaGrad`: a sum for every coordinate.
    Coordinate,
    /// A sum for every unit of a network, as in the authors' released code.
    Unit,
}

/// A method on its way.
#[derive(Clone, Debug)]
pub struct Descent {
    /// How it moves.
    pub method: Method,
    /// η.
    pub step_size: f64,
    /// b₀.
    pub start: f64,
    steps: f64,
    /// b² = b₀² + Σ ‖G‖².
    square: f64,
    /// The same for every coordinate, where the method has one for each.
    squares: Vec<f64>,
}

impl Descent {
    /// From η and b₀.
    pub const fn new(method: Method, step_size: f64, start: f64) -> Self {
        Self {
            method,
            step_size,
            start,
            steps: 0.0,
            square: start * start,
            squares: Vec::new(),
        }
    }

    /// b, which every method adds up and two use.
    pub fn root(&self) -> f64 {
        self.square.sqrt()
    }

    /// What the next G is multiplied by, given ‖G‖².
    #[inline(always)]
    pub fn factor(&mut self, square: f64) -> f64 {
        let before = self.square;
        self.square += square;
        self.steps += 1.0;
        match self.method {
            Method::Late => self.step_size / before.sqrt(),
            Method::Constant => self.step_size / self.start,
            Method::Decaying => self.step_size / (self.start * self.steps.sqrt()),
            Method::Normalised if square > 0.0 => self.step_size / (self.steps * square).sqrt(),
            Method::Normalised => 0.0,
            _ => self.step_size / self.square.sqrt(),
        }
    }

    /// One step along G, given ‖G‖².
    #[inline(always)]
    pub fn step(&mut self, point: &mut [f64], gradient: &[f64], square: f64) {
        let factor = self.factor(square);
        if self.method == Method::Coordinate {
            return self.step_each(point, gradient, gradient.iter().map(|g| g * g));
        }
        for (x, g) in point.iter_mut().zip(gradient) {
            *x -= factor * g;
        }
    }

    /// One step with a sum for every coordinate, to which `added` is added first.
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

/// What is seen at a point.
#[derive(Clone, Copy, Debug)]
pub struct Seen {
    /// ‖G‖² of the stochastic gradient.
    pub square: f64,
    /// F(x) and ‖∇F(x)‖², at the steps at which the problem tells them.
    pub exact: Option<[f64; 2]>,
}

/// A function to be minimised, with its noise.
pub trait Problem {
    /// x₀.
    fn start(&self) -> Vec<f64>;

    /// gradient ← G at a point, for step j = 0, 1, …
    fn sample(&mut self, step: u64, point: &[f64], gradient: &mut [f64]) -> Seen;
}

/// The steps 2ᵏ ≤ j + 1 < 2ᵏ⁺¹ of a run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Block {
    /// b at its first step.
    pub root: f64,
    /// Σ ‖∇F‖² over the steps at which it was told.
    pub sum: f64,
    /// The number of these steps.
    pub count: f64,
}

impl Block {
    /// `M_k`: the mean of ‖∇F‖².
    pub fn level(&self) -> f64 {
        self.sum / self.count
    }
}

/// A run and what was seen of it.
#[derive(Clone, Debug)]
pub struct Run {
    /// The method after the last step.
    pub descent: Descent,
    /// x after the last step.
    pub point: Vec<f64>,
    /// The blocks k = 0, 1, …
    pub blocks: Vec<Block>,
    /// Steps until ‖∇F‖² was small enough; infinite if it never was.
    pub steps: f64,
    /// Whether ‖∇F‖² exceeded 10⁶⁰ or was no number.
    pub diverged: bool,
    /// F(x₀).
    pub first: f64,
    /// F at the last look.
    pub last: f64,
    /// The largest F.
    pub peak: f64,
    target: f64,
}

impl Run {
    /// At most so many steps of a method, until ‖∇F‖² is below `share` of what it was.
    pub fn new(problem: &mut impl Problem, descent: Descent, share: f64, most: u64) -> Self {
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
            target: share,
        };
        vectorised_call(
            #[inline(always)]
            || {
                for step in 0..most {
                    let seen = problem.sample(step, &point, &mut gradient);
                    if seen.exact.is_some_and(|exact| run.ends(step, exact)) {
                        return;
                    }
                    run.descent.step(&mut point, &gradient, seen.square);
                }
            },
        );
        run.point = point;
        run
    }

    /// Whether the run ends with what is seen before a step.
    #[inline(always)]
    fn ends(&mut self, step: u64, [value, square]: [f64; 2]) -> bool {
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
        self.diverged = square.is_nan() || square >= 1e60;
        if square < self.target {
            self.steps = step as f64;
        }
        self.diverged || self.steps.is_finite()
    }

    /// `M_k` of the last block; infinite after a divergence.
    pub fn level(&self) -> f64 {
        let level = self.blocks.last().map_or(f64::INFINITY, Block::level);
        if self.diverged { f64::INFINITY } else { level }
    }

    /// Σ ‖∇F‖² over the steps at which it was told; infinite after a divergence.
    pub fn sum(&self) -> f64 {
        let sum = self.blocks.iter().map(|block| block.sum).sum();
        if self.diverged { f64::INFINITY } else { sum }
    }

    /// Σ ‖∇F‖² over all steps of a run of whole blocks, from the level of each; infinite after a
    /// divergence.
    pub fn estimated_sum(&self) -> f64 {
        let blocks = self.blocks.iter().enumerate();
        let sum = blocks
            .map(|(k, block)| block.level() * libm::exp2(k as f64))
            .sum();
        if self.diverged { f64::INFINITY } else { sum }
    }
}

/// What bounds need to know of a function.
#[derive(Clone, Copy, Debug)]
pub struct Facts {
    /// Δ = F(x₀) − inf F.
    pub gap: f64,
    /// L, the Lipschitz constant of ∇F.
    pub smoothness: f64,
}

impl Facts {
    /// What F can rise above F(x₀) with exact gradients: η²L ln₊(ηL/b₀) (sheet, §4).
    pub fn rise(&self, step_size: f64, start: f64) -> f64 {
        let excess = step_size * self.smoothness / start;
        step_size * step_size * self.smoothness * libm::log(excess.max(1.0))
    }

    /// B, which Σ ‖∇F‖² never exceeds with exact gradients (sheet, §4, batch).
    pub fn batch_bound(&self, step_size: f64, start: f64) -> f64 {
        let root = start.max(step_size * self.smoothness);
        let reach = 2.0 * (self.gap + self.rise(step_size, start)) / step_size;
        root * root - start * start + reach * (root + reach)
    }

    /// What the mean of ‖∇F‖² over so many steps exceeds with a probability of at most δ = ½,
    /// where ‖∇F‖² and the noise's variance add up to at most `square` (sheet, §4, stochastic).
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
