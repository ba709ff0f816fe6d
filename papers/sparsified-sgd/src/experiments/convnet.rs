//! The experiment that trains a convolutional network on Fashion-MNIST.

use harness_cell::ranges::{BoundedInt, Positive};
use harness_cell::{CellContext, CellResult, Experiment, Outcome};
use kit_optimisers::StepSizes;
use kit_vision::Images;
use serde::Deserialize;

use crate::fast::cluster::{Cluster, Streams};
use crate::fast::compressors::{Method, Percent, kept};
use crate::problems::convnet::ConvNetModel;
use crate::problems::partition::partition_randomly;

const DATASET: &str = "fashion-mnist";
/// The number of nodes P.
const NODES: usize = 8;
/// The batch size B per node.
const BATCH: usize = 16;
/// The smallest image that can be halved between the four convolutions.
const MIN_SIDE: usize = 8;

/// Trains the network and records its loss, test accuracy and communication.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Training {
    /// The number of channels of the first convolution. Each of the other three doubles it.
    channels: BoundedInt<1, 64>,
    method: Method,
    percent: Percent,
    /// The initial step size, which falls to zero along a cosine.
    step_size: Positive,
}

impl Experiment for Training {
    fn datasets(&self) -> Vec<&'static str> {
        vec![DATASET]
    }

    fn run(&self, cell: &CellContext<'_>) -> CellResult {
        let [training, test] =
            match Images::of(cell.dataset(DATASET)?).and_then(|images| split(&images)) {
                Ok(parts) => parts,
                Err(reason) => return Ok(Outcome::Skipped { reason }),
            };
        // The loss on all training images would cost a third of an epoch at every checkpoint.
        let training_sample = training.slice(0..test.rows());

        let streams: Streams<'_> = &|label, name| cell.substream(label, name);
        let partitions = partition_randomly(training.rows(), NODES, &mut streams("split", "")?);
        let channels = [1, 2, 4, 8].map(|factor| factor * self.channels.size());
        let model = ConvNetModel::new(training, &channels);
        let start = model.initial(&mut streams("start", "")?);

        let kept = kept(*self.percent, start.len());
        let mut cluster = Cluster::new(start, &partitions, self.method, kept, streams)?;
        cluster.batch = BATCH;
        let schedule = StepSizes::Cosine {
            amplitude: 0.5 * *self.step_size,
            floor: 0.0,
            steps: cell.last_step() as f64,
        };

        let mut state = (cluster, model);
        cell.run_steps(
            &mut state,
            |(cluster, model)| cluster.step(model, schedule.at(cluster.steps)),
            |(cluster, model), _| {
                let v = &cluster.parameters;
                [
                    ("loss", model.score(v, &training_sample).loss),
                    ("accuracy", model.score(v, &test).accuracy),
                    ("megabits", 1e-6 * cluster.bits_up()),
                ]
            },
        )?;

        let (cluster, _) = state;
        cell.scalar("bits-per-step", cluster.bits_up() / cluster.steps as f64)?;
        Ok(cluster.outcome())
    }
}

/// Returns the training and test images, or the reason why they do not suit the network.
fn split<'a>(images: &Images<'a>) -> Result<[Images<'a>; 2], String> {
    let [training, test] = images.split();
    let [_, side, _] = images.shape();
    let rows = training.rows();
    if side < MIN_SIDE || rows < NODES {
        return Err(format!(
            "`{DATASET}` has {rows} training images of {side} × {side} pixels; give at least {NODES} of \
             {MIN_SIDE} × {MIN_SIDE} or more"
        ));
    }
    Ok([training, test])
}
