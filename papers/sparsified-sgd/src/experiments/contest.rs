//! The contest on digits, in which every method may also communicate less often.

use harness_cell::ranges::{BoundedInt, OpenFraction, Positive};
use harness_cell::{CellContext, CellError, CellResult, Dataset, Experiment};
use kit_optimisers::StepSizes;
use kit_tables::every_nth;
use serde::Deserialize;

use crate::experiments::networks::{Epochs, Hidden, Images, NODES, TEST_STRIDE};
use crate::experiments::text::Split;
use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::{Method, Percent, kept};
use crate::fast::fused_classifier::FusedClassifier;
use crate::problems::local_steps::LocalSteps;
use crate::problems::partition::{partition_by_label, partition_randomly};

const IMAGES: Images = Images::Digits;

/// Trains until the loss reaches a target, and records the cost and the quality at that round.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Contest {
    hidden: Hidden,
    epochs: Epochs,
    split: Split,
    method: Method,
    percent: Percent,
    /// Whether top-k is encoded as QSGD always is.
    compact: bool,
    /// The communication rounds in a whole run. They share the epochs' mini-batches equally.
    rounds: BoundedInt<1, 1_000_000>,
    /// Whether a node takes a step after each mini-batch of a round, instead of averaging their
    /// gradients. With the method `dense`, this is local SGD.
    local: bool,
    /// The initial step size, which falls to zero along a cosine.
    step_size: Positive,
    /// A factor on a round's update, which leaves the local steps unchanged; 1 by default.
    server_step: Option<Positive>,
    /// The momentum coefficient. It acts from round to round, before compression.
    momentum: Option<OpenFraction>,
    /// The training loss at which the run stops. Without it, the run takes all rounds.
    target_loss: Option<Positive>,
}

impl Contest {
    /// Partitions the training `rows` across nodes that share the parameters `start`.
    fn create_cluster(
        &self,
        data: &Dataset,
        rows: &[u32],
        start: Vec<f64>,
        streams: Streams<'_>,
    ) -> Result<Cluster, CellError> {
        let partitions = match self.split {
            Split::Uniform => partition_randomly(rows.len(), NODES, &mut streams("split", "")?),
            Split::Sorted => {
                let labels: Vec<f64> = rows.iter().map(|row| data.label(*row as usize)).collect();
                partition_by_label(&labels, NODES)
            }
        };

        let kept = kept(*self.percent, start.len());
        let mut cluster = Cluster::new(start, &partitions, self.method, kept, streams)?;
        cluster.momentum = self.momentum.map_or(0.0, OpenFraction::get);
        if self.compact {
            cluster.encode_compactly(kept);
        }
        Ok(cluster)
    }

    /// Returns the number of mini-batches that a node reads in a round, which is at least one.
    fn batches_per_round(&self, training_rows: usize) -> u64 {
        let per_epoch = (training_rows / (NODES * IMAGES.batch())).max(1) as u64;
        (*self.epochs * per_epoch).div_ceil(*self.rounds)
    }

    /// Takes the rounds, and returns whether the run met its target, if it has one.
    fn train(
        &self,
        cluster: &mut Cluster,
        model: FusedClassifier,
        batches: u64,
        cell: &CellContext<'_>,
    ) -> Result<bool, CellError> {
        let step_sizes = StepSizes::Cosine {
            amplitude: 0.5 * *self.step_size,
            floor: 0.0,
            steps: (*self.rounds * batches) as f64,
        };
        let server_step = self.server_step.map_or(1.0, Positive::get);
        let mut local = LocalSteps::new(model, step_sizes, IMAGES.batch());
        cluster.batch = IMAGES.batch() * batches as usize;
        // An evaluation costs a third of an epoch, so there is at most one in each.
        let interval = (*self.rounds).div_ceil(*self.epochs);

        for round in 1..=*self.rounds {
            cell.check_stop()?;
            local.first_step = (round - 1) * batches;
            if self.local {
                cluster.step(&mut local, server_step);
            } else {
                let step_size = server_step * step_sizes.at(local.first_step);
                cluster.step(&mut local.model, step_size);
            }

            if let Some(target) = self.target_loss
                && (round.is_multiple_of(interval) || round == *self.rounds)
            {
                let loss = local.model.loss(&cluster.parameters);
                if loss <= *target || loss.is_nan() {
                    return Ok(!loss.is_nan());
                }
            }
        }
        Ok(self.target_loss.is_none())
    }
}

impl Experiment for Contest {
    fn datasets(&self) -> Vec<&'static str> {
        vec![IMAGES.dataset()]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let data = cell.dataset(IMAGES.dataset())?;
        let (training_rows, test_rows) = every_nth(data.rows, TEST_STRIDE);
        let [mut training, mut test] = [&training_rows, &test_rows]
            .map(|rows| FusedClassifier::of(data, IMAGES.max_pixel(), rows, self.hidden.size()));

        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let start = training.initial(&mut streams("start", "")?);
        let mut cluster = self.create_cluster(data, &training_rows, start, streams)?;
        let batches = self.batches_per_round(training_rows.len());
        let has_arrived = self.train(&mut cluster, training.clone(), batches, cell)?;

        let cost = |spent: f64| if has_arrived { spent } else { f64::INFINITY };
        let sent = cluster.bits_up();
        let loss = training.loss(&cluster.parameters);
        let accuracy = test.accuracy(&cluster.parameters);
        cell.scalars(&[
            ("kilobits-up", cost(1e-3 * sent)),
            (
                "kilobits-both",
                cost(1e-3 * (sent + cluster.bits_down as f64)),
            ),
            ("messages", cost(cluster.steps as f64)),
            ("message-bits", sent / cluster.steps as f64),
            ("loss", loss),
            ("accuracy", accuracy),
        ])?;
        Ok(cluster.outcome())
    }
}
