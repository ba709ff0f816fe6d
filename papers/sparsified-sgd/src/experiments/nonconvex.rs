//! The squared gradient norm during training on a non-convex objective.

use harness_cell::{CellContext, CellResult, Experiment};
use kit_optimisers::StepSizes;
use serde::Deserialize;

use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::{Method, kept};
use crate::problems::nonconvex::Nonconvex;
use crate::problems::partition::partition_randomly;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Data {
    Cancer,
    Random,
}

pub(crate) const CANCER: &str = "breast-cancer";
/// The number of nodes P.
pub(crate) const NODES: usize = 8;
/// The smallest and the largest dimension of a random problem.
const DIMENSIONS: [u32; 2] = [32, 96];
/// The ratio n/K, at which a node sends one entry on the cancer data.
const SPARSITY: f64 = 30.0;
/// The number of steps between evaluations of the full gradient.
const INTERVAL: u64 = 8;

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum StepSchedule {
    /// α = 8/√(1 + t/10).
    Diminishing,
    /// α = 8.
    Constant,
}

impl StepSchedule {
    const fn step_sizes(self) -> StepSizes {
        const FIRST: f64 = 8.0;
        match self {
            Self::Diminishing => StepSizes::InverseRoot {
                first: FIRST,
                decay: 10.0,
            },
            Self::Constant => StepSizes::Constant(FIRST),
        }
    }
}

/// Measures ‖∇f(v)‖² during a run.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Stationary {
    data: Data,
    method: Method,
    step_sizes: StepSchedule,
}

impl Experiment for Stationary {
    fn datasets(&self) -> Vec<&'static str> {
        match self.data {
            Data::Cancer => vec![CANCER],
            Data::Random => Vec::new(),
        }
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let mut model = match self.data {
            Data::Cancer => Nonconvex::cancer(cell.dataset(CANCER)?),
            Data::Random => Nonconvex::drawn(DIMENSIONS, &mut cell.stream("instance")?),
        };

        let kept = kept(100.0 / SPARSITY, model.dimension);
        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let partitions = partition_randomly(model.rows(), NODES, &mut cell.stream("split")?);
        let start = vec![0.0; model.dimension];
        let mut cluster = Cluster::new(start, &partitions, self.method, kept, streams)?;
        let step_sizes = self.step_sizes.step_sizes();

        let mut squares = Vec::new();
        let mut gradient = Vec::new();
        for &checkpoint in cell.checkpoints() {
            while cluster.steps < checkpoint {
                cell.check_stop()?;
                if cluster.steps.is_multiple_of(INTERVAL) {
                    squares.push(model.squared_gradient(&cluster.parameters, &mut gradient));
                }
                cluster.step(&mut model, step_sizes.at(cluster.steps));
            }

            // Earlier checkpoints would all repeat the gradient at step 0.
            if checkpoint <= INTERVAL && checkpoint < cell.last_step() {
                continue;
            }
            let second_half = &squares[squares.len() / 2..];
            let mean = second_half.iter().sum::<f64>() / second_half.len() as f64;
            cell.at(checkpoint, &[("squared-gradient", mean)])?;
        }
        Ok(cluster.outcome())
    }
}
