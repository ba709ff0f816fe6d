//! The rounds that distributed randomised smoothing (DRS) needs.

use harness_cell::ranges::BoundedInt;
use harness_cell::{AxisError, CellContext, CellError, CellResult, Experiment, Outcome};
use kit_optimisers::StepSizes;
use serde::Deserialize;

use crate::fast::fused::Descent;
use crate::fast::gossip::Gossip;
use crate::fast::smoothing::RandomisedSmoothing;
use crate::problems::{Shape, Tilted};

/// Returns Theorem 2's bound on the expected error after t rounds, `10d^¼/t + 5/√(t K_s)`, for R =
/// `L_g` = 1.
fn bound(dimension: f64, samples: f64, rounds: f64) -> f64 {
    10.0 * dimension.sqrt().sqrt() / rounds + 5.0 / (rounds * samples).sqrt()
}

type Dimension = BoundedInt<1, 100_000>;

/// Measures the rounds needed to reach an error of 0.1 on a cone, or half the lower bound on the
/// maximum coordinate. The three nodes' functions have linear terms of norm 1 that cancel.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Rounds {
    shape: ShapeName,
    dimension: Dimension,
    /// The number D of coordinates in the maximum; d by default. The accuracy is ε = 1/(2√D).
    coordinates: Option<Dimension>,
    method: Method,
    /// `K_s`. The default is the theorem's ⌈5/(εd^¼)⌉ for the maximum coordinate, which is ⌈10d^¼⌉
    /// for D = d.
    samples: Option<BoundedInt<1, 10_000>>,
    /// Whether to stop at the first round within the target, as the subgradient method does.
    #[serde(default)]
    first_hit: bool,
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
    /// Smoothing radius u = d^−¼ α.
    Drs,
    /// Smoothing radius u = α.
    WiderSmoothing,
    /// Smoothing radius u = 0.
    NoSmoothing,
    /// One centralised subgradient per round.
    Subgradient,
}

/// DRS sees only the average function, so more nodes would change nothing but the rounding errors.
const NODES: usize = 3;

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
        let root_count = (count as f64).sqrt();
        let mut instance = cell.stream("instance")?;
        let (problem, target, max_rounds) = match self.shape {
            ShapeName::Cone => {
                let problem = Tilted::cones(NODES, dimension, 1.0, &mut instance);
                (problem, 0.1, 200.0)
            }
            ShapeName::Largest => {
                let shape = Shape::Largest(count);
                let problem = Tilted::in_dimension(NODES, shape, dimension, 1.0, &mut instance);
                (problem, 0.5 / root_count, 40.0 * root_count * root.sqrt())
            }
        };
        let samples = match (self.method, self.samples) {
            (Method::Subgradient, _) => 1,
            (_, Some(samples)) => *samples,
            (_, None) => (10.0 * root_count / root.sqrt() - 1e-9).ceil() as u64,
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
            // A run has converged at round t if it stays below the target until round 4t.
            let factor = if self.first_hit { 1 } else { 4 };
            while method.rounds < factor * first && (method.rounds as f64) < max_rounds {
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

/// Returns the first round at which centralised subgradient descent on `max_j θ_j` reaches the
/// target with its last or averaged iterate. The horizon `T_h` of the step size `1/√T_h` is tuned.
fn subgradient_rounds(
    dimension: usize,
    target: f64,
    cell: &CellContext<'_>,
) -> Result<f64, CellError> {
    let mut unused = cell.stream("instance")?;
    let problem = Tilted::new(1, Shape::Largest(dimension), 0.0, &mut unused);
    let single_node = Gossip::exact(1);
    let mut best = f64::INFINITY;
    for factor in [0.5, 1.0, 2.0, 4.0, 8.0] {
        let horizon = (factor * dimension as f64).ceil();
        let size = StepSizes::Constant(1.0 / horizon.sqrt());
        let mut method = Descent::new(&problem, &single_node, 1, 1.0, size);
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
