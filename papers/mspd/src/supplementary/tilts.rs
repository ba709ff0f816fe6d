//! The effect of local functions that differ but have the same average.

use harness_cell::ranges::NonNegative;
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use rand::Rng;
use serde::Deserialize;

use crate::fast::fused::PrimalDual;
use crate::fast::gossip::Gossip;
use crate::fast::smoothing::RandomisedSmoothing;
use crate::problems::Tilted;
use crate::problems::network::{Family, Graph, Network};

/// Measures the final errors of MSPD and DRS on 16 cones whose linear terms cancel.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Tilts {
    strength: NonNegative,
    method: TiltMethod,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum TiltMethod {
    /// T = M = 40 on a cycle, with the best of six factors on η.
    Mspd,
    /// T = 60, `K_s` = 20.
    Drs,
}

const NODES: usize = 16;
const DIMENSION: usize = 10;

impl Experiment for Tilts {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let rng = &mut cell.stream("instance")?;
        let problem = Tilted::cones(NODES, DIMENSION, *self.strength, rng);
        let error = match self.method {
            TiltMethod::Drs => drs_error(&problem, &mut cell.stream("smoothing")?),
            TiltMethod::Mspd => {
                let cycle = Graph::new(&Network::Of(Family::Cycle), NODES, rng)?;
                mspd_error(&problem, &Gossip::chebyshev(&cycle))
            }
        };
        cell.scalar("error", error)?;
        Ok(Outcome::Done)
    }
}

fn drs_error(problem: &Tilted, rng: &mut impl Rng) -> f64 {
    const ROUNDS: u64 = 60;
    const SAMPLES: u64 = 20;

    let radius = 1.0 / (DIMENSION as f64).sqrt().sqrt();
    let mut method = RandomisedSmoothing::new(problem, SAMPLES, radius);
    for _ in 0..ROUNDS {
        method.step(rng);
    }
    method.error()
}

fn mspd_error(problem: &Tilted, gossip: &Gossip) -> f64 {
    const ITERATIONS: u64 = 40;

    let mut best = f64::INFINITY;
    for factor in [0.1, 0.3, 1.0, 3.0, 10.0, 30.0] {
        let mut method = PrimalDual::with_steps(problem, gossip, ITERATIONS, factor);
        for _ in 0..ITERATIONS {
            method.step();
        }
        best = best.min(method.iterates.errors(problem).mean);
    }
    best
}
