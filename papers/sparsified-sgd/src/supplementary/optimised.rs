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
        cell.run_steps(
            &mut cluster,
            |cluster| {
                for alpha in training.step_sizes(cluster.steps / *training.epoch_steps) {
                    cluster.step(&mut batches, alpha);
                }
            },
            |cluster, _| [("loss", task.loss(&cluster.parameters))],
        )?;
        Ok(cluster.outcome())
    }
}
