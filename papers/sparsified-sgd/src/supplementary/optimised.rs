//! The paper's Figure 3 with the optimised form, which is timed against a Python peer.

use harness_cell::{CellContext, CellResult, Experiment};
use serde::Deserialize;

use crate::experiments::training::Training;
use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::Method;
use crate::problems::tasks::{Batches, NODES, TaskSetup};

#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub(crate) struct OptimisedFigure3(Training);

impl Experiment for OptimisedFigure3 {
    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let Self(training) = self;
        let task = &*cell.shared::<TaskSetup>()?;
        let mut batches = Batches::new(task, training.batch.size(), cell.stream("batch")?);
        let method = match (training.random_entries, training.error_feedback) {
            (false, true) => Method::TopkEf,
            (false, false) => Method::TopkNoef,
            (true, true) => Method::RandkEf,
            (true, false) => Method::RandkNoef,
        };

        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let nodes = (0..NODES as u32).map(|p| vec![p]).collect::<Vec<_>>();
        let (start, k) = (vec![0.0; task.parameters()], task.kept(*training.percent));
        let mut cluster = Cluster::new(start, &nodes, method, k, streams)?;

        let mut iterates = Vec::new();
        let mut epoch = 0;
        for &checkpoint in cell.checkpoints() {
            while epoch < checkpoint {
                cell.check_stop()?;
                for alpha in training.step_sizes(epoch) {
                    cluster.step(&mut batches, alpha);
                }
                epoch += 1;
            }
            iterates.push(cluster.parameters.clone());
        }

        for (&epoch, loss) in cell.checkpoints().iter().zip(task.losses(&iterates)) {
            cell.at(epoch, &[("loss", loss)])?;
        }
        Ok(cluster.outcome())
    }
}
