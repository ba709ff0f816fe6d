//! Smooth worst-case functions: chains in which each sweep reveals only one more coordinate.
//!
//! A sweep is one forward and backward pass through the pipeline's Δ stages.

use std::f64::consts::{E, PI, SQRT_2};

use harness_cell::ranges::{BoundedInt, Within};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use harness_numerics::kernels::{axpy, dot, norm, squared_norm, vectorised_call};
use harness_numerics::random::uniform;
use libm::{erfc, exp, pow};
use rand::Rng;
use serde::Deserialize;

use crate::pprs::{Momentum, Objective, Pprs, sweep_ticks};

/// A chain of springs, fixed at 1 before the first node and free after the last:
/// `f(x) = ½ Σ w_i (x_i − x_{i−1})² + ½μ‖x‖²` with `x_0 = 1`.
#[derive(Clone, Debug)]
pub struct Chain {
    /// The stiffnesses `w_i`.
    links: Vec<f64>,
    /// The strong convexity parameter μ.
    convexity: f64,
    minimum: f64,
    /// `x_i − x_{i−1}`.
    stretches: Vec<f64>,
    /// `w_i (x_i − x_{i−1})`, followed by 0 after the last node.
    forces: Vec<f64>,
}

impl Chain {
    /// Creates a chain with the given `w_i` and μ.
    pub fn new(links: Vec<f64>, convexity: f64) -> Self {
        // The effective stiffness of the springs in series, each in parallel with its node's own μ.
        let tail_stiffness = links[1..]
            .iter()
            .rev()
            .fold(convexity, |tail_stiffness, link| {
                convexity + link * tail_stiffness / (link + tail_stiffness)
            });

        Self {
            minimum: 0.5 * links[0] * tail_stiffness / (links[0] + tail_stiffness),
            stretches: vec![0.0; links.len()],
            forces: vec![0.0; links.len() + 1],
            convexity,
            links,
        }
    }

    /// Draws a strongly convex chain whose condition number is about `nominal`.
    fn draw(nominal: f64, rng: &mut impl Rng) -> Self {
        let condition = nominal * exp(uniform(rng, -0.3, 0.3));
        let length = ((6.0 * condition.sqrt()) as usize).max(40);
        let links = draw_links(length, rng);
        let convexity = 4.0 * max_link(&links) / (condition - 1.0);
        Self::new(links, convexity)
    }

    /// Returns the initial optimality gap f(0) − f*.
    pub fn first_gap(&self) -> f64 {
        0.5 * self.links[0] - self.minimum
    }

    /// Returns the Lipschitz constant β of the gradient.
    pub fn smoothness(&self) -> f64 {
        4.0 * max_link(&self.links) + self.convexity
    }

    /// Returns the optimality gap f − f*.
    pub fn gap(&mut self, point: &[f64]) -> f64 {
        self.stretch(point);
        let energy = dot(&self.forces, &self.stretches) + self.convexity * squared_norm(point);
        0.5 * energy - self.minimum
    }

    fn stretch(&mut self, point: &[f64]) {
        vectorised_call(
            #[inline(always)]
            || {
                self.stretches[0] = point[0] - 1.0;
                let pairs = point.iter().zip(&point[1..]);
                for (stretch, (before, x)) in self.stretches[1..].iter_mut().zip(pairs) {
                    *stretch = x - before;
                }
                let springs = self.links.iter().zip(&self.stretches);
                for (force, (link, stretch)) in self.forces.iter_mut().zip(springs) {
                    *force = link * stretch;
                }
            },
        );
    }

    /// Returns a closure that runs one sweep of gradient descent or NAG with step size 1/β, and
    /// returns the new gap.
    pub fn descent(&mut self, momentum: Momentum) -> impl FnMut() -> f64 {
        let start = vec![0.0; self.links.len()];
        let mut run = Pprs::new(&start, 1.0 / self.smoothness(), 0.0, momentum);
        move || {
            run.step(self, &[]);
            self.gap(run.point())
        }
    }

    /// Returns NAG's momentum: (√κ − 1)/(√κ + 1), or the increasing schedule without strong
    /// convexity.
    pub fn momentum(&self) -> Momentum {
        if self.convexity <= 0.0 {
            return Momentum::GROWING;
        }
        let root = (self.smoothness() / self.convexity).sqrt();
        Momentum::Constant((root - 1.0) / (root + 1.0))
    }

    /// Like [`Chain::descent`], for conjugate gradients.
    ///
    /// After t sweeps, a method that stays in the span of its gradients has reached only t links,
    /// and no such method has a smaller gap than this one.
    pub fn conjugate_gradients(&mut self) -> impl FnMut() -> f64 {
        let mut point = vec![0.0; self.links.len()];
        let mut product = point.clone();
        let mut residual = point.clone();
        self.add_subgradient(&point, -1.0, &mut residual);
        let mut direction = residual.clone();

        move || {
            // Hp = ∇f(p) − ∇f(0).
            product.fill(0.0);
            self.add_subgradient(&direction, 1.0, &mut product);
            product[0] += self.links[0];

            let square = squared_norm(&residual);
            let step = square / dot(&direction, &product);
            axpy(step, &direction, &mut point);
            axpy(-step, &product, &mut residual);

            let ratio = squared_norm(&residual) / square;
            for (p, r) in direction.iter_mut().zip(&residual) {
                *p = r + ratio * *p;
            }
            self.gap(&point)
        }
    }

    /// Runs asynchronous gradient descent, in which every tick delivers one gradient evaluated 2Δ −
    /// 1 ticks earlier. Returns the ticks needed to reduce the gap by a factor of 1e-4, capped at
    /// `limit`.
    pub fn delayed_descent(&mut self, stages: usize, step_size: f64, limit: u64) -> u64 {
        let target = 1e-4 * self.first_gap();
        let mut point = vec![0.0; self.links.len()];
        let mut gradient = point.clone();
        let mut past_points = vec![point.clone(); 2 * stages];

        for tick in 0..limit {
            if self.gap(&point) <= target {
                return tick;
            }
            let oldest = &mut past_points[(tick + 1) as usize % (2 * stages)];
            gradient.fill(0.0);
            self.add_subgradient(oldest, 1.0, &mut gradient);
            axpy(-step_size, &gradient, &mut point);
            oldest.copy_from_slice(&point);
        }
        limit
    }
}

impl Objective for Chain {
    fn add_subgradient(&mut self, point: &[f64], weight: f64, sum: &mut [f64]) {
        self.stretch(point);
        vectorised_call(
            #[inline(always)]
            || {
                let forces = self.forces.iter().zip(&self.forces[1..]);
                for ((sum, x), (before, after)) in sum.iter_mut().zip(point).zip(forces) {
                    *sum += weight * (before - after + self.convexity * x);
                }
            },
        );
    }
}

fn draw_links(count: usize, rng: &mut impl Rng) -> Vec<f64> {
    (0..count).map(|_| uniform(rng, 0.5, 1.5)).collect()
}

fn max_link(links: &[f64]) -> f64 {
    links.iter().copied().fold(0.0, f64::max)
}

/// Returns the sweeps needed to reduce the gap to 1e-2, 1e-4 and 1e-6 of its initial value.
pub fn sweeps(first_gap: f64, mut next_gap: impl FnMut() -> f64) -> [f64; 3] {
    let mut gap = first_gap;
    let mut sweeps = 0.0;
    [1e-2, 1e-4, 1e-6].map(|fraction| {
        while gap > fraction * first_gap {
            gap = next_gap();
            sweeps += 1.0;
        }
        sweeps
    })
}

/// The function of Carmon, Duchi, Hinder and Sidford (2020) with random weights:
/// `f(x) = Σ w_i [Ψ(−x_{i−1})Φ(−x_i) − Ψ(x_{i−1})Φ(x_i)]` with `x_0 = 1`. Until every `x_i` has
/// moved away from 0, some partial derivative has magnitude at least `min w_i`.
#[derive(Clone, Debug)]
pub struct NonConvexChain {
    /// The weights `w_i`.
    pub links: Vec<f64>,
}

/// The smoothness constant of a [`NonConvexChain`] with unit weights.
const UNIT_SMOOTHNESS: f64 = 152.0;

/// Returns Ψ(u) = exp(1 − 1/(2u − 1)²) and its derivative. Both are 0 for u ≤ ½.
pub fn gate(u: f64) -> (f64, f64) {
    if u <= 0.5 {
        return (0.0, 0.0);
    }
    let excess = 2.0 * u - 1.0;
    let value = exp(1.0 - 1.0 / (excess * excess));
    (value, 4.0 * value / (excess * excess * excess))
}

/// Returns Φ(u) = √(2πe) · P(X ≤ u) for a standard normal X, and its derivative.
pub fn rise(u: f64) -> (f64, f64) {
    let value = 0.5 * (2.0 * PI * E).sqrt() * erfc(-u / SQRT_2);
    (value, exp(0.5 - 0.5 * u * u))
}

impl Objective for NonConvexChain {
    fn add_subgradient(&mut self, point: &[f64], weight: f64, sum: &mut [f64]) {
        let mut before = 1.0_f64;
        for (index, (x, link)) in point.iter().zip(&self.links).enumerate() {
            let (gate_value, gate_derivative) = gate(before.abs());
            if gate_value > 0.0 {
                let (rise_value, rise_derivative) = rise(x * before.signum());
                sum[index] -= weight * link * gate_value * rise_derivative;
                if index > 0 {
                    sum[index - 1] -= weight * link * gate_derivative * rise_value;
                }
            }
            before = *x;
        }
    }
}

impl NonConvexChain {
    /// Returns the sweeps needed to reduce the gradient norm to `min w_i`, or infinity if `limit`
    /// is exceeded. The step size in sweep t is `t^(−decay)/β`.
    pub fn sweeps(&mut self, momentum: Momentum, decay: f64, limit: u64) -> f64 {
        let smoothness = UNIT_SMOOTHNESS * max_link(&self.links);
        let target = self.links.iter().copied().fold(f64::INFINITY, f64::min);
        let mut gradient = vec![0.0; self.links.len()];
        let mut run = Pprs::new(&gradient, 1.0 / smoothness, 0.0, momentum);

        for sweep in 1..=limit {
            run.step_size = pow(sweep as f64, -decay) / smoothness;
            run.step(self, &[]);

            gradient.fill(0.0);
            self.add_subgradient(run.point(), 1.0, &mut gradient);
            if norm(&gradient) <= target {
                return sweep as f64;
            }
        }
        f64::INFINITY
    }
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    ConjugateGradients,
    Nag,
    GradientDescent,
}

impl Method {
    /// Returns a closure that runs one sweep and returns the new gap.
    fn gaps(self, chain: &mut Chain) -> Box<dyn FnMut() -> f64 + '_> {
        match self {
            Self::ConjugateGradients => Box::new(chain.conjugate_gradients()),
            Self::Nag => Box::new(chain.descent(chain.momentum())),
            Self::GradientDescent => Box::new(chain.descent(Momentum::Constant(0.0))),
        }
    }
}

/// Measures the sweeps needed on a strongly convex chain.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct StronglyConvex {
    condition: Within<2, 1_000_000>,
    method: Method,
}

impl Experiment for StronglyConvex {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut chain = Chain::draw(*self.condition, &mut cell.stream("instance")?);
        let [lower_bound, measured] = [Method::ConjugateGradients, self.method]
            .map(|method| sweeps(chain.first_gap(), method.gaps(&mut chain)));

        let ratios = measured
            .iter()
            .zip(lower_bound)
            .map(|(measured, lower_bound)| measured / lower_bound);
        cell.scalars(&[
            ("sweeps", measured[1]),
            // The `floor` is the lower bound: the sweeps that conjugate gradients need.
            ("most-over-floor", ratios.clone().fold(0.0, f64::max)),
            ("least-over-floor", ratios.fold(f64::INFINITY, f64::min)),
        ])?;
        Ok(Outcome::Done)
    }
}

/// Measures the gap on a convex chain after a given number of sweeps.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Convex {
    sweeps: BoundedInt<1, 100_000>,
    method: Method,
}

impl Experiment for Convex {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let links = draw_links(2 * self.sweeps.size() + 1, &mut cell.stream("instance")?);
        let mut chain = Chain::new(links, 0.0);
        let [lower_bound, measured] = [Method::ConjugateGradients, self.method].map(|method| {
            let mut next_gap = method.gaps(&mut chain);
            let mut gap = f64::NAN;
            for _ in 0..*self.sweeps {
                gap = next_gap();
            }
            gap
        });
        cell.scalar("gap-over-floor", measured / lower_bound)?;
        Ok(Outcome::Done)
    }
}

/// Tests whether delayed gradients, which do not wait for a sweep to end, save time.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct DelayedGradients {
    condition: Within<2, 1_000_000>,
    stages: BoundedInt<1, 1000>,
}

impl Experiment for DelayedGradients {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut chain = Chain::draw(*self.condition, &mut cell.stream("instance")?);
        let initial_gap = chain.first_gap();
        let momentum = chain.momentum();
        let [_, sweeps, _] = sweeps(initial_gap, chain.descent(momentum));
        let ticks = sweeps as u64 * sweep_ticks(1, *self.stages);

        let longest_step = 1.0 / (2.0 * *self.stages as f64 * chain.smoothness());
        // Try the usual winner first, so that its tick count caps the other runs.
        let mut fewest_ticks = 1000 * ticks;
        for fraction in [1.5, 1.0, 0.5, 2.0, 2.5] {
            fewest_ticks =
                chain.delayed_descent(self.stages.size(), fraction * longest_step, fewest_ticks);
        }

        cell.scalar("time-over-nag", fewest_ticks as f64 / ticks as f64)?;
        Ok(Outcome::Done)
    }
}

/// Measures the sweeps needed per link of a non-convex chain.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct NonConvex {
    links: BoundedInt<1, 10_000>,
    method: NonConvexMethod,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum NonConvexMethod {
    Nag,
    GradientDescent,
    /// Gradient descent with step sizes proportional to t^(−¼).
    ShrinkingSteps,
}

impl Experiment for NonConvex {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let links = draw_links(self.links.size(), &mut cell.stream("instance")?);
        let (momentum, decay) = match self.method {
            NonConvexMethod::Nag => (Momentum::GROWING, 0.0),
            NonConvexMethod::GradientDescent => (Momentum::Constant(0.0), 0.0),
            NonConvexMethod::ShrinkingSteps => (Momentum::Constant(0.0), 0.25),
        };
        let sweeps = NonConvexChain { links }.sweeps(momentum, decay, 400 * *self.links);
        cell.scalar("sweeps-per-link", sweeps / self.links.get() as f64)?;
        Ok(Outcome::Done)
    }
}
