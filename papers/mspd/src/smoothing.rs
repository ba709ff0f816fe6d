//! Distributed randomised smoothing (DRS, Algorithm 1): accelerated dual averaging (Duchi, Bartlett
//! and Wainwright, arXiv:1103.4296) with subgradients at randomly moved points; and its experiments.

use harness_cell::ranges::{BoundedInt, NonNegative};
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use harness_numerics::kernels::{inlined::axpy, vectorised_call};
use harness_numerics::normal::fill_inverted;
use kit_optimisers::StepSizes;
use rand::Rng;
use serde::Deserialize;

use crate::gossip::Gossip;
use crate::method::iterates::project;
use crate::methods::{Descent, PrimalDual};
use crate::network::{Family, Graph, Network};
use crate::problems::{LocalFunctions, Shape, Tilted};

/// The state of DRS for R = `L_g` = 1.
#[derive(Clone, Debug)]
pub struct RandomisedSmoothing<'a, P> {
    problem: &'a P,
    /// `K_s`.
    samples: f64,
    /// u/α, the smoothing radius at the start.
    radius: f64,
    /// α, which falls like 2/t.
    alpha: f64,
    /// x, the point that the guarantee is for.
    pub point: Vec<f64>,
    /// z.
    anchor: Vec<f64>,
    /// y.
    query: Vec<f64>,
    /// G = Σ ḡ/α.
    gradients: Vec<f64>,
    /// The draws Z of one round, the same on all nodes; zeros without smoothing.
    draws: Vec<f64>,
    moved: Vec<f64>,
    subgradient: Vec<f64>,
    mean: Vec<f64>,
    /// t, the rounds done.
    pub rounds: u64,
}

impl<'a, P: LocalFunctions> RandomisedSmoothing<'a, P> {
    /// The method at 0. The paper's smoothing radius is d^−¼; with 0 one point stands for all.
    pub fn new(problem: &'a P, samples: u64, radius: f64) -> Self {
        let zeros = || vec![0.0; problem.dimension()];
        let points = if radius > 0.0 { samples as usize } else { 1 };
        Self {
            problem,
            samples: samples as f64,
            radius,
            alpha: 1.0,
            point: zeros(),
            anchor: zeros(),
            query: zeros(),
            gradients: zeros(),
            draws: vec![0.0; points * problem.dimension()],
            moved: zeros(),
            subgradient: zeros(),
            mean: zeros(),
            rounds: 0,
        }
    }

    /// One round: a broadcast, `K_s` subgradients of every node, a collection.
    pub fn step(&mut self, rng: &mut impl Rng) {
        if self.radius > 0.0 {
            fill_inverted(rng, &mut self.draws);
        }
        vectorised_call(
            #[inline(always)]
            || self.average(),
        );
        let alpha = self.alpha;
        axpy(1.0 / alpha, &self.mean, &mut self.gradients);
        self.alpha = 2.0 / (1.0 + (1.0 + 4.0 / (alpha * alpha)).sqrt());
        let root = (self.point.len() as f64).sqrt().sqrt();
        let growth = ((self.rounds + 2) as f64 / self.samples).sqrt();
        self.anchor.fill(0.0);
        let size = self.alpha / (root + growth);
        axpy(-size, &self.gradients, &mut self.anchor);
        project(&mut self.anchor, 1.0);
        for (x, z) in self.point.iter_mut().zip(&self.anchor) {
            *x = (1.0 - alpha) * *x + alpha * z;
        }
        self.rounds += 1;
    }

    /// ḡ: the mean of all nodes' subgradients at the points y + uZ, y = (1 − α)x + αz.
    #[inline(always)]
    #[expect(clippy::inline_always, reason = "compiled for wider vectors by `step`")]
    fn average(&mut self) {
        let alpha = self.alpha;
        for ((y, x), z) in self.query.iter_mut().zip(&self.point).zip(&self.anchor) {
            *y = (1.0 - alpha) * x + alpha * z;
        }
        self.mean.fill(0.0);
        let points = self.draws.chunks_exact(self.point.len());
        let share = 1.0 / (points.len() * self.problem.nodes()) as f64;
        for draw in points {
            self.moved.copy_from_slice(&self.query);
            axpy(self.radius * alpha, draw, &mut self.moved);
            for node in 0..self.problem.nodes() {
                self.problem
                    .subgradient(node, &self.moved, &mut self.subgradient);
                axpy(share, &self.subgradient, &mut self.mean);
            }
        }
    }

    /// f̄(x) − f*.
    pub fn error(&self) -> f64 {
        self.problem.average(&self.point) - self.problem.optimum()
    }
}

/// Theorem 2: `10d^¼/t + 5/√(t K_s)` after t rounds, in expectation, for R = `L_g` = 1.
fn bound(dimension: f64, samples: f64, rounds: f64) -> f64 {
    10.0 * dimension.sqrt().sqrt() / rounds + 5.0 / (rounds * samples).sqrt()
}

type Dimension = BoundedInt<1, 100_000>;

/// Rounds to 0.1 on a cone, or to half the floor of the largest coordinate, for 11 nodes whose
/// functions are tilted by 1 in directions that cancel.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Rounds {
    shape: ShapeName,
    dimension: Dimension,
    /// D, of how many coordinates the largest is taken; all d unless said. ε is 1/(2√D).
    coordinates: Option<Dimension>,
    method: Method,
    /// `K_s`; unless said the theorem's ⌈5/(εd^¼)⌉ for the largest coordinate, which for D = d is
    /// ⌈10d^¼⌉.
    samples: Option<BoundedInt<1, 10_000>>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum ShapeName {
    Cone,
    Largest,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Method {
    /// u = d^−¼ α.
    Drs,
    /// u = α.
    WiderSmoothing,
    /// u = 0.
    NoSmoothing,
    /// One centralised subgradient a round.
    Subgradient,
}

const NODES: usize = 11;

impl Experiment for Rounds {
    fn validate(&self) -> Result<(), AxisError> {
        let message = match (self.shape, self.coordinates) {
            (ShapeName::Cone, Some(_)) => "a cone has all coordinates",
            (_, Some(count)) if *count > *self.dimension => "there are more than `dimension`",
            _ => return Ok(()),
        };
        Err(AxisError::invalid("coordinates", message))
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let (dimension, root) = (self.dimension.size(), (*self.dimension as f64).sqrt());
        let count = self.coordinates.unwrap_or(self.dimension).size();
        let side = (count as f64).sqrt();
        let mut instance = cell.stream("instance")?;
        let (problem, target, most) = match self.shape {
            ShapeName::Cone => {
                let problem = Tilted::cones(NODES, dimension, 1.0, &mut instance);
                (problem, 0.1, 200.0)
            }
            ShapeName::Largest => {
                let shape = Shape::Largest(count);
                let problem = Tilted::in_dimension(NODES, shape, dimension, 1.0, &mut instance);
                (problem, 0.5 / side, 40.0 * side * root.sqrt())
            }
        };
        let samples = match (self.method, self.samples) {
            (Method::Subgradient, _) => 1,
            (_, Some(samples)) => *samples,
            (_, None) => (10.0 * side / root.sqrt() - 1e-9).ceil() as u64,
        };
        let mut excess = 0.0_f64;
        let rounds = if self.method == Method::Subgradient {
            subgradient_rounds(count, target, cell)?
        } else {
            let radius = match self.method {
                Method::Drs => 1.0 / root.sqrt(),
                Method::WiderSmoothing => 1.0,
                Method::NoSmoothing | Method::Subgradient => 0.0,
            };
            let mut rng = cell.stream("smoothing")?;
            let mut method = RandomisedSmoothing::new(&problem, samples, radius);
            let mut first = 1;
            // It has settled when it stayed there for three times as long again.
            while method.rounds < 4 * first && (method.rounds as f64) < most {
                cell.check_stop()?;
                method.step(&mut rng);
                let (error, t) = (method.error(), method.rounds as f64);
                excess = excess.max(error / bound(dimension as f64, samples as f64, t));
                if error > target {
                    first = method.rounds + 1;
                }
            }
            if first > method.rounds {
                f64::INFINITY
            } else {
                first as f64
            }
        };
        cell.scalars(&[
            ("rounds", rounds),
            ("samples", samples as f64),
            ("rounds-per-dimension", rounds / dimension as f64),
            ("error-over-bound", excess),
            ("inverse-accuracy", 1.0 / target),
        ])?;
        Ok(Outcome::Done)
    }
}

/// The first round at which the last iterate or the average of the centralised method on
/// `max_j θ_j` is at the target, for the best horizon `T_h` of α = `1/√T_h`.
fn subgradient_rounds(
    dimension: usize,
    target: f64,
    cell: &CellContext<'_>,
) -> Result<f64, CellError> {
    let mut unused = cell.stream("instance")?;
    let problem = Tilted::new(1, Shape::Largest(dimension), 0.0, &mut unused);
    let alone = Gossip::exact(1);
    let mut best = f64::INFINITY;
    for factor in [0.5, 1.0, 2.0, 4.0, 8.0] {
        let horizon = (factor * dimension as f64).ceil();
        let size = StepSizes::Constant(1.0 / horizon.sqrt());
        let mut method = Descent::new(&problem, &alone, 1, 1.0, size);
        while (method.iterates.count as f64) < horizon.min(best - 1.0) {
            cell.check_stop()?;
            method.step();
            if method.is_within(target) {
                best = method.iterates.count as f64;
            }
        }
    }
    Ok(best)
}

/// Last errors on 16 cones whose tilts cancel, for two methods.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Tilts {
    strength: NonNegative,
    method: Rival,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Rival {
    /// T = M = 40 on a cycle, the best of six factors of η.
    Mspd,
    /// T = 60, `K_s` = 20.
    Drs,
}

impl Experiment for Tilts {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut instance = cell.stream("instance")?;
        let problem = Tilted::cones(16, 10, *self.strength, &mut instance);
        let error = match self.method {
            Rival::Drs => {
                let radius = 1.0 / 10.0_f64.sqrt().sqrt();
                let mut rng = cell.stream("smoothing")?;
                let mut method = RandomisedSmoothing::new(&problem, 20, radius);
                for _ in 0..60 {
                    method.step(&mut rng);
                }
                method.error()
            }
            Rival::Mspd => {
                let cycle = Network::Of(Family::Cycle);
                let graph = Graph::new(&cycle, 16, &mut instance)?;
                let gossip = Gossip::chebyshev(&graph);
                let error = |factor| {
                    let mut method = PrimalDual::with_steps(&problem, &gossip, 40, factor);
                    for _ in 0..40 {
                        method.step();
                    }
                    method.iterates.errors(&problem).mean
                };
                let errors = [0.1, 0.3, 1.0, 3.0, 10.0, 30.0].map(error);
                errors.into_iter().fold(f64::INFINITY, f64::min)
            }
        };
        cell.scalar("error", error)?;
        Ok(Outcome::Done)
    }
}
