//! The effect of local functions that differ but have the same average.

use harness_cell::ranges::NonNegative;
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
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

impl Experiment for Tilts {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut instance = cell.stream("instance")?;
        let problem = Tilted::cones(16, 10, *self.strength, &mut instance);
        let error = match self.method {
            TiltMethod::Drs => {
                let radius = 1.0 / 10.0_f64.sqrt().sqrt();
                let mut rng = cell.stream("smoothing")?;
                let mut method = RandomisedSmoothing::new(&problem, 20, radius);
                for _ in 0..60 {
                    method.step(&mut rng);
                }
                method.error()
            }
            TiltMethod::Mspd => {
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
